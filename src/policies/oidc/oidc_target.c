/* Packed text is the target, or "#", the hash of a long target, and its path. The parts of a long
 * target are in base64url. */
#include "policies/oidc/oidc_target.h"

#include <stdio.h>

#include "codec/base64.h"
#include "codec/http/cookie.h"

enum {
    SHORT_MAX = 2000,
    PART_BYTES = 2850, /* 3800 in base64; browsers keep 4096 per cookie */
    PARTS_MAX = 12,
    LONG_MAX_BYTES = PART_BYTES * PARTS_MAX,
    COOKIE_MAX = 8192,
};

/* Percent-encodes what a Location must not have. Browsers send backslashes in a query as they
 * are. */
static struct str encode(struct str prefix, struct str target, struct arena *a)
{
    const size_t query = str_index(target, '?', 0);
    struct str text = {0};
    struct buf b;
    buf_init(&b, LONG_MAX_BYTES);
    bool fits = buf_add(&b, prefix);
    for (size_t i = 0; fits && i < target.len; i++) {
        const unsigned char c = (unsigned char)target.p[i];
        fits = c <= ' ' || c >= 0x7f || (c == '\\' && i < query)
                   ? buf_addf(&b, "%%%02X", c)
                   : buf_add(&b, str_slice(target, i, i + 1));
    }
    fits = fits && arena_copy(a, buf_str(&b), &text);
    buf_finish(&b);
    return fits && oidc_config_is_local_target(text) ? text : STR("/");
}

struct str oidc_target_of_page(struct str target, struct arena *a)
{
    /* "//a" would name a host. Browsers resolve "/.//a" to that path. */
    return encode(str_starts(target, STR("//")) ? STR("/.") : STR(""), target, a);
}

struct str oidc_target_of_parameter(struct str target, struct arena *a)
{
    const struct str path = str_slice(target, 0, str_index(target, '?', 0));
    return str_has_control(target) || str_contains(path, STR("\\")) ? STR("/")
                                                                    : encode(STR(""), target, a);
}

static struct str part_name(size_t i, char out[OIDC_CONFIG_NAME_SIZE])
{
    (void)snprintf(out, OIDC_CONFIG_NAME_SIZE, OIDC_CONFIG_COOKIE "target-%zu", i);
    return str_of(out);
}

/* An empty part deletes the cookie. */
static bool set_part(size_t i, struct str part, const struct oidc_target_cookies *c,
                     struct arena *a)
{
    char name[OIDC_CONFIG_NAME_SIZE];
    struct str text = {0};
    struct buf b;
    buf_init(&b, COOKIE_MAX);
    const bool fits =
        buf_add(&b, part_name(i, name)) && buf_add(&b, STR("=")) &&
        base64_encode_as(&b, part, BASE64_URL | BASE64_RAW) &&
        buf_addf(&b, "; Path=%.*s; Max-Age=%u; HttpOnly; SameSite=Lax%s", STR_ARG(c->path),
                 part.len > 0 ? c->seconds : 0, c->is_secure ? "; Secure" : "") &&
        arena_copy(a, buf_str(&b), &text);
    buf_finish(&b);
    return fits && http_head_add(c->response, a, STR("Set-Cookie"), text);
}

bool oidc_target_pack(struct str target, const struct oidc_target_cookies *c, struct arena *a,
                      struct str *ret)
{
    char hash[CREDENTIAL_ID_SIZE];
    const struct str path = str_slice(target, 0, str_index(target, '?', 0));
    *ret = target;
    if (target.len <= SHORT_MAX)
        return true;
    bool fits = arena_printf(a, ret, "#%s%.*s", credential_id(target, hash).p,
                             STR_ARG(path.len <= SHORT_MAX ? path : STR("/")));
    /* A part that is not full marks the end, whatever an earlier target left behind it. */
    for (size_t at = 0; fits && at <= target.len; at += PART_BYTES) {
        const size_t end = at + PART_BYTES < target.len ? at + PART_BYTES : target.len;
        fits = set_part(at / PART_BYTES, str_slice(target, at, end), c, a);
    }
    return fits;
}

/* Initializes out and reads the long target into it. Returns false unless packed has its hash. */
static bool read_parts(struct str packed, const struct http_headers *request, struct buf *out)
{
    char name[OIDC_CONFIG_NAME_SIZE];
    char hash[CREDENTIAL_ID_SIZE];
    struct str value;
    buf_init(out, LONG_MAX_BYTES + 3);
    if (!str_starts(packed, STR("#")))
        return false;
    for (size_t i = 0; i < PARTS_MAX && out->len == i * PART_BYTES; i++) {
        if (cookie_find(request, part_name(i, name), &value) && !base64_decode_url(out, value))
            return false;
    }
    return str_starts(str_skip(packed, 1), credential_id(buf_str(out), hash));
}

struct str oidc_target_unpack(struct str packed, const struct http_headers *request,
                              struct arena *a)
{
    struct str target = packed;
    struct buf b;
    const bool is_whole = read_parts(packed, request, &b) && arena_copy(a, buf_str(&b), &target);
    buf_finish(&b);
    if (!is_whole && str_starts(packed, STR("#")))
        target = str_skip(packed, str_index(packed, '/', 0));
    return oidc_config_is_local_target(target) ? target : STR("/");
}

bool oidc_target_delete(struct str packed, const struct http_headers *request,
                        const struct oidc_target_cookies *c, struct arena *a)
{
    struct buf b;
    const size_t len = read_parts(packed, request, &b) ? b.len : 0;
    bool fits = true;
    buf_finish(&b);
    for (size_t at = 0; fits && at < len; at += PART_BYTES)
        fits = set_part(at / PART_BYTES, STR(""), c, a);
    return fits;
}
