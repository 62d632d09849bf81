/* Packed text is the target. For a long target it is "#", a letter each for its first slot and its
 * number of parts, its hash, and its path. The parts are in base64url, in consecutive slots of a
 * ring. */
#include "proxy/policies/oidc/oidc_target.h"

#include <stdio.h>

#include "core/codec/base64.h"
#include "core/codec/http/cookie.h"
#include "core/codec/url.h"

enum {
    SHORT_MAX = 2000,
    PART_BYTES = 2850, /* 3800 in base64; browsers keep 4096 per cookie */
    PARTS_MAX = 12,
    LONG_MAX_BYTES = PART_BYTES * PARTS_MAX,
    COOKIE_MAX = 8192,
    HASH_AT = 3, /* in packed text */
};

struct range {
    unsigned first;
    unsigned count; /* 0: the target is short */
};

/* Percent-encodes what a Location must not have. Browsers send backslashes in a query as they
 * are. */
static struct str encode(struct str prefix, struct str target, struct arena *a)
{
    static const struct url_class in_path = {.first = '!', .last = '~', .except = {['\\'] = true}};
    static const struct url_class in_query = {.first = '!', .last = '~'};
    const size_t query = str_index(target, '?', 0);
    struct str text = {0};
    struct buf b;
    buf_init(&b, LONG_MAX_BYTES);
    const bool fits =
        buf_add(&b, prefix) && url_encode_as(&b, str_slice(target, 0, query), &in_path) &&
        url_encode_as(&b, str_skip(target, query), &in_query) && arena_copy(a, buf_str(&b), &text);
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

static unsigned slot_of(struct range r, unsigned i)
{
    return (r.first + i) % PARTS_MAX;
}

static unsigned mask_of(struct range r)
{
    unsigned mask = 0;
    for (unsigned i = 0; i < r.count; i++)
        mask |= 1U << slot_of(r, i);
    return mask;
}

static struct range range_of(struct str packed)
{
    if (packed.len < HASH_AT || packed.p[0] != '#')
        return (struct range){0};
    const struct range r = {(unsigned)(packed.p[1] - 'a'), (unsigned)(packed.p[2] - 'a')};
    return r.first < PARTS_MAX && r.count <= PARTS_MAX ? r : (struct range){0};
}

unsigned oidc_target_slots(struct str packed)
{
    return mask_of(range_of(packed));
}

/* Tabs that load at the same moment do not see each other's attempts, so the search begins at a
 * slot that depends on the target. Without free slots, it takes those of another attempt. */
static struct range find_range(struct str target, struct str hash, unsigned taken)
{
    struct range r = {.count = (unsigned)((target.len + PART_BYTES - 1) / PART_BYTES)};
    for (size_t i = 0; i < hash.len; i++)
        r.first = (r.first + (unsigned char)hash.p[i]) % PARTS_MAX;
    for (unsigned i = 0; i < PARTS_MAX && (mask_of(r) & taken) != 0; i++)
        r.first = slot_of(r, 1);
    return r;
}

bool oidc_target_pack(struct str target, const struct oidc_target_cookies *c, struct arena *a,
                      struct str *ret)
{
    char id[CREDENTIAL_ID_SIZE];
    const struct str path = str_slice(target, 0, str_index(target, '?', 0));
    *ret = target;
    if (target.len <= SHORT_MAX)
        return true;
    const struct str hash = credential_id(target, id);
    const struct range r = find_range(target, hash, c->taken);
    bool fits = arena_printf(a, ret, "#%c%c%.*s%.*s", 'a' + (int)r.first, 'a' + (int)r.count,
                             STR_ARG(hash), STR_ARG(path.len <= SHORT_MAX ? path : STR("/")));
    for (unsigned i = 0; fits && i < r.count; i++) {
        const struct str rest = str_skip(target, (size_t)i * PART_BYTES);
        fits = set_part(slot_of(r, i),
                        rest.len > PART_BYTES ? str_slice(rest, 0, PART_BYTES) : rest, c, a);
    }
    return fits;
}

/* Initializes out and reads the long target into it. Returns false unless packed has its hash. */
static bool read_parts(struct str packed, const struct http_headers *request, struct buf *out)
{
    const struct range r = range_of(packed);
    char name[OIDC_CONFIG_NAME_SIZE];
    char hash[CREDENTIAL_ID_SIZE];
    struct str value;
    buf_init(out, LONG_MAX_BYTES + 3);
    for (unsigned i = 0; i < r.count; i++) {
        if (!cookie_find(request, part_name(slot_of(r, i), name), &value) ||
            !base64_decode_url(out, value))
            return false;
    }
    return r.count > 0 && str_starts(str_skip(packed, HASH_AT), credential_id(buf_str(out), hash));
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

bool oidc_target_delete(struct str packed, const struct oidc_target_cookies *c, struct arena *a)
{
    const unsigned slots = oidc_target_slots(packed) & ~c->taken;
    bool fits = true;
    for (unsigned i = 0; fits && i < PARTS_MAX; i++)
        fits = (slots >> i & 1) == 0 || set_part(i, STR(""), c, a);
    return fits;
}
