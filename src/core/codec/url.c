#include "core/codec/url.h"

#include <arpa/inet.h>
#include <assert.h>
#include <netinet/in.h>
#include <string.h>

#include "core/base/container.h"
#include "core/codec/char_class.h"

enum { PORT_DIGITS_MAX = 5, PORT_MAX = 65535 };

static const char hex_digits[] = "0123456789ABCDEF";

/* Decodes the escape at p into *octet. Returns false unless two hex digits follow the "%". */
static bool read_escape(const char *p, const char *end, unsigned char *octet)
{
    if (end - p < 3)
        return false;
    uint8_t high = char_class_hex[(unsigned char)p[1]];
    uint8_t low = char_class_hex[(unsigned char)p[2]];
    if (high == 0xff || low == 0xff)
        return false;
    *octet = (unsigned char)(high << 4 | low);
    return true;
}

static void write_escape(char *to, unsigned char octet)
{
    to[0] = '%';
    to[1] = hex_digits[octet >> 4];
    to[2] = hex_digits[octet & 15];
}

/* An empty string may have no pointer, and C allows no arithmetic on NULL. */
static const char *end_of(struct str s)
{
    return s.len > 0 ? s.p + s.len : s.p;
}

/* Returns the length of the reg-name at the start of s; a ":" ends it (RFC 3986 section 3.2.2). */
static size_t reg_name_length(struct str s)
{
    const char *end = end_of(s);
    const char *p = s.p;
    unsigned char octet;
    while (p < end) {
        if (char_class_is(*p, CHAR_CLASS_REG_NAME))
            p++;
        else if (*p == '%' && read_escape(p, end, &octet))
            p += 3;
        else
            break;
    }
    return (size_t)(p - s.p);
}

static bool is_ipv6(struct str s)
{
    char text[INET6_ADDRSTRLEN];
    struct in6_addr address;
    if (s.len >= sizeof(text) || memchr(s.p, '\0', s.len) != NULL)
        return false;
    memcpy(text, s.p, s.len);
    text[s.len] = '\0';
    return inet_pton(AF_INET6, text, &address) == 1;
}

/* Parses ":" *DIGIT or an empty string (RFC 3986 section 3.2.3). *port is 0 if there is none. */
static bool read_port(struct str s, uint16_t *port)
{
    uint64_t value = 0;
    if (s.len > 1) {
        if (s.len > 1 + PORT_DIGITS_MAX || !str_to_u64(str_skip(s, 1), PORT_MAX, &value) ||
            value == 0)
            return false;
    }
    *port = (uint16_t)value;
    return s.len == 0 || s.p[0] == ':';
}

bool url_split_authority(struct str authority, struct str *host, uint16_t *port)
{
    struct str name;
    size_t end;
    if (authority.len > 0 && authority.p[0] == '[') {
        size_t close = str_index(authority, ']', 0);
        if (close == authority.len)
            return false;
        name = str_slice(authority, 1, close);
        end = close + 1;
        if (!is_ipv6(name))
            return false;
    } else {
        end = reg_name_length(authority);
        name = str_slice(authority, 0, end);
        if (end == 0)
            return false;
    }
    uint16_t number;
    if (!read_port(str_skip(authority, end), &number))
        return false;
    *host = name;
    *port = number;
    return true;
}

bool url_is_secure(struct str scheme)
{
    return str_eq_nocase(scheme, STR("https")) || str_eq_nocase(scheme, STR("wss"));
}

bool url_is_h2c(struct str scheme)
{
    return str_eq_nocase(scheme, STR("h2c"));
}

static uint16_t default_port(struct str scheme)
{
    if (str_eq_nocase(scheme, STR("http")) || str_eq_nocase(scheme, STR("ws")) ||
        url_is_h2c(scheme))
        return 80;
    return url_is_secure(scheme) ? 443 : 0;
}

/* scheme = ALPHA *( ALPHA / DIGIT / "+" / "-" / "." ), RFC 3986 section 3.1. */
static bool is_scheme(struct str s)
{
    for (size_t i = 0; i < s.len; i++) {
        char c = (char)(s.p[i] | 0x20);
        bool letter = c >= 'a' && c <= 'z';
        bool other =
            (s.p[i] >= '0' && s.p[i] <= '9') || s.p[i] == '+' || s.p[i] == '-' || s.p[i] == '.';
        if (!letter && (i == 0 || !other))
            return false;
    }
    return s.len > 0;
}

/* Reports why url_split_authority() rejected an authority. */
static enum err_code authority_error(struct str authority, struct err *e)
{
    struct str host = authority;
    size_t colon = authority.len;
    while (colon > 0 && authority.p[colon - 1] != ':' && authority.p[colon - 1] != ']')
        colon--;
    if (colon > 0 && authority.p[colon - 1] == ':')
        host = str_slice(authority, 0, colon - 1);
    uint16_t port;
    if (host.len == 0)
        return err_set(e, ERR_INVALID, "host is missing");
    if (str_ends(authority, STR(" ")))
        return err_set(e, ERR_INVALID, "remove the space after the address");
    if (host.len < authority.len && url_split_authority(host, &host, &port))
        return err_set(e, ERR_INVALID, "port must be 1 to 65535");
    return err_set(e, ERR_INVALID, "host is not a legal name or address");
}

static enum err_code check_path_and_query(struct str rest, struct err *e)
{
    unsigned char octet;
    const char *end = end_of(rest);
    for (const char *p = rest.p; p < end; p++) {
        if (*p == '#')
            return err_set(e, ERR_INVALID, "a fragment (#...) is not allowed");
        if (!char_class_is(*p, CHAR_CLASS_TARGET))
            return err_set(e, ERR_INVALID, "a space or control character is not allowed");
        if (*p == '%' && !read_escape(p, end, &octet))
            return err_set(e, ERR_INVALID, "%% is not followed by two hexadecimal digits");
    }
    return ERR_OK;
}

enum err_code url_parse(struct str text, struct url *ret, struct err *e)
{
    struct url u = {0};
    size_t colon = str_index(text, ':', 0);
    u.scheme = str_slice(text, 0, colon);
    if (!str_starts(str_skip(text, colon), STR("://")) || !is_scheme(u.scheme))
        return err_set(e, ERR_INVALID, "scheme is missing (such as http://)");

    size_t begin = colon + 3;
    size_t end = begin;
    while (end < text.len && memchr("/?#", text.p[end], 3) == NULL)
        end++;
    struct str authority = str_slice(text, begin, end);
    if (str_index(authority, '@', 0) < authority.len)
        return err_set(e, ERR_INVALID, "user information (user@) is not allowed");
    if (!url_split_authority(authority, &u.host, &u.port))
        return authority_error(authority, e);
    u.host_is_ipv6 = authority.p[0] == '[';
    u.has_port = u.port != 0;
    if (!u.has_port)
        u.port = default_port(u.scheme);

    struct str rest = str_skip(text, end);
    enum err_code code = check_path_and_query(rest, e);
    if (code != ERR_OK)
        return code;
    url_split_target(rest, &u.path, &u.query, &u.has_query);
    *ret = u;
    return ERR_OK;
}

void url_split_target(struct str target, struct str *path, struct str *query, bool *has_query)
{
    size_t mark = str_index(target, '?', 0);
    *has_query = mark < target.len;
    *path = str_slice(target, 0, mark);
    *query = str_skip(target, *has_query ? mark + 1 : mark);
}

/* Returns true if the segment after the "/" at p is "." or "..". */
static bool is_dot_segment(const char *p, const char *end)
{
    if (end - p < 2 || p[1] != '.')
        return false;
    p += end - p > 2 && p[2] == '.' ? 3 : 2;
    return p == end || *p == '/';
}

/* Returns true if a path may not contain the octet, even encoded. */
static bool is_forbidden(unsigned char octet, unsigned flags)
{
    return octet == '\0' || (octet == '\\' && (flags & URL_PATH_BACKSLASH) == 0);
}

/* Returns true if a path that begins with "/" is already normalized. */
static bool is_normalized(struct str path, unsigned flags)
{
    const bool merge_slashes = (flags & URL_PATH_MERGE_SLASHES) != 0;
    const char *end = end_of(path);
    for (const char *p = path.p; p < end; p++) {
        if (*p == '/') {
            if (is_dot_segment(p, end) || (merge_slashes && end - p > 1 && p[1] == '/'))
                return false;
        } else if (*p == '%') {
            unsigned char octet;
            if (!read_escape(p, end, &octet) || is_forbidden(octet, flags) ||
                char_class_is((char)octet, CHAR_CLASS_UNRESERVED) || p[1] >= 'a' || p[2] >= 'a')
                return false;
            p += 2;
        } else if (!char_class_is(*p, CHAR_CLASS_PATH)) {
            return false;
        }
    }
    return true;
}

/* Rejects invalid paths, and sets *bound to an upper bound of the normalized length. */
static bool validate_path(struct str raw, unsigned flags, size_t *bound)
{
    const char *end = end_of(raw);
    size_t size = raw.len;
    for (const char *p = raw.p; p < end; p++) {
        unsigned char octet;
        if (*p == '%') {
            if (!read_escape(p, end, &octet) || is_forbidden(octet, flags))
                return false;
            p += 2;
        } else if (!char_class_is(*p, CHAR_CLASS_PATH)) {
            octet = (unsigned char)*p;
            if (octet < ' ' || octet == 0x7f || octet == '\\')
                return false;
            size += 2;
        }
    }
    *bound = size;
    return true;
}

/* Writes one normalized segment and returns the end of the output. */
static char *write_segment(char *to, const char *p, const char *end)
{
    while (p < end) {
        unsigned char octet = (unsigned char)*p;
        bool encoded = octet == '%' && read_escape(p, end, &octet);
        p += encoded ? 3 : 1;
        if (char_class_is((char)octet, encoded ? CHAR_CLASS_UNRESERVED : CHAR_CLASS_PATH)) {
            *to++ = (char)octet;
        } else {
            write_escape(to, octet);
            to += 3;
        }
    }
    return to;
}

/* Normalizes each segment. Dot segments are detected after decoding (RFC 3986 sections 5.2.4 and
 * 6.2.2). */
static size_t write_normalized(char *to, struct str raw, unsigned flags)
{
    const bool merge_slashes = (flags & URL_PATH_MERGE_SLASHES) != 0;
    char *out = to;
    const char *end = end_of(raw);
    const char *p = raw.p;
    while (p < end) {
        const char *segment = p + 1;
        p = memchr(segment, '/', (size_t)(end - segment));
        if (p == NULL)
            p = end;
        if (merge_slashes && p == segment && p < end)
            continue;
        char *begin = out;
        *out++ = '/';
        out = write_segment(out, segment, p);
        struct str written = {begin, (size_t)(out - begin)};
        bool parent = str_eq(written, STR("/.."));
        if ((!parent && !str_eq(written, STR("/."))) || (flags & URL_PATH_KEEP_DOTS) != 0)
            continue;
        out = begin;
        while (parent && out > to && *--out != '/') {
        }
        if (p == end)
            *out++ = '/';
    }
    return (size_t)(out - to);
}

enum url_path_error url_path_normalize(struct str raw, unsigned flags, struct arena *a,
                                       struct str *ret)
{
    if (raw.len == 0 || raw.p[0] != '/')
        return URL_PATH_BAD;
    if (is_normalized(raw, flags)) {
        *ret = raw;
        return URL_PATH_OK;
    }
    size_t bound;
    if (!validate_path(raw, flags, &bound))
        return URL_PATH_BAD;
    char *to = arena_alloc(a, bound);
    if (to == NULL)
        return URL_PATH_TOO_LARGE;
    size_t len = write_normalized(to, raw, flags);
    assert(len > 0 && len <= bound);
    *ret = (struct str){to, len};
    return URL_PATH_OK;
}

/* Returns true if some server would treat the start of rest as the end of a segment. */
static bool may_end_segment(struct str rest)
{
    return rest.len == 0 || rest.p[0] == '/' || rest.p[0] == ';' || str_starts(rest, STR("%2F")) ||
           str_starts(rest, STR("%5C")) || str_starts(rest, STR("%3B"));
}

static bool may_start_segment(struct str before)
{
    return str_ends(before, STR("/")) || str_ends(before, STR("%2F")) ||
           str_ends(before, STR("%5C"));
}

bool url_path_has_hidden_dot_segment(struct str path)
{
    for (size_t at = str_index(path, '.', 0); at < path.len; at = str_index(path, '.', at + 1)) {
        const struct str before = str_slice(path, 0, at);
        const struct str rest = str_skip(path, at + 1);
        if (may_start_segment(before) &&
            (may_end_segment(rest) || (rest.p[0] == '.' && may_end_segment(str_skip(rest, 1)))))
            return true;
    }
    return false;
}

bool url_next_param(struct str *query, struct url_param *ret)
{
    if (query->len == 0)
        return false;
    const size_t end = str_index(*query, '&', 0);
    const struct str text = str_slice(*query, 0, end);
    const size_t equals = str_index(text, '=', 0);
    const bool has_value = equals < text.len;
    *ret = (struct url_param){.text = text,
                              .name = str_slice(text, 0, equals),
                              .value = str_skip(text, has_value ? equals + 1 : equals),
                              .has_value = has_value};
    *query = str_skip(*query, end < query->len ? end + 1 : end);
    return true;
}

bool url_decode(struct buf *b, struct str s, bool plus)
{
    char *begin = buf_reserve(b, s.len);
    if (begin == NULL)
        return false;
    char *to = begin;
    const char *end = end_of(s);
    for (const char *p = s.p; p < end; p++) {
        unsigned char octet = (unsigned char)*p;
        if (octet == '%' && read_escape(p, end, &octet))
            p += 2;
        else if (octet == '+' && plus)
            octet = ' ';
        *to++ = (char)octet;
    }
    buf_added(b, (size_t)(to - begin));
    return true;
}

const struct url_class url_class_unreserved = {.char_class = CHAR_CLASS_UNRESERVED};
const struct url_class url_class_path = {.char_class = CHAR_CLASS_PATH};

static inline bool is_kept(char c, const struct url_class *class)
{
    const unsigned char octet = (unsigned char)c;
    const bool is_in = class->char_class != 0 ? char_class_is(c, class->char_class)
                                              : (unsigned)(octet - class->first) <=
                                                    (unsigned)(class->last - class->first);
    return is_in && !class->except[octet];
}

char *url_encode_to(char *to, struct str s, const struct url_class *class)
{
    for (size_t i = 0; i < s.len; i++) {
        if (is_kept(s.p[i], class)) {
            *to++ = s.p[i];
        } else {
            write_escape(to, (unsigned char)s.p[i]);
            to += 3;
        }
    }
    return to;
}

bool url_encode_as(struct buf *b, struct str s, const struct url_class *class)
{
    size_t size = s.len;
#pragma GCC unroll 4
    for (size_t i = 0; i < s.len; i++)
        if (!is_kept(s.p[i], class))
            size += 2;
    if (size == s.len)
        return buf_add(b, s);
    char *to = buf_reserve(b, size);
    if (to == NULL)
        return false;
    buf_added(b, (size_t)(url_encode_to(to, s, class) - to));
    return true;
}

bool url_encode(struct buf *b, struct str s)
{
    return url_encode_as(b, s, &url_class_unreserved);
}

bool url_add_param(struct buf *b, const char *name, struct str value)
{
    return buf_addf(b, "&%s=", name) && url_encode(b, value);
}

struct str url_keep_local(struct str target)
{
    while (str_starts(target, STR("//")))
        target = str_skip(target, 1);
    return target;
}
