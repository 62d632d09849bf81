#include "proxy/policy_api/policy_caller.h"

#include <assert.h>

#include "config/model/routes/rate.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_scan.h"
#include "core/codec/json/json_view.h"
#include "core/codec/url.h"

enum { TEXT_MAX = 64 * 1024, CLAIMS_MAX = 64 * 1024 * 1024, EXPIRY_MAX = 256 };

#define TOKEN_MEMBER "\"token\":"

/* Allocates size bytes for strings besides by, and sets *at to them. */
static struct policy_caller *create(struct str by, size_t size, char **at)
{
    struct policy_caller *c = mem_alloc(sizeof(*c) + by.len + size);
    *at = c->bytes;
    c->refs = 1;
    c->expires_ms = INT64_MAX;
    c->by = str_copy_to(at, by);
    return c;
}

/* Like str_copy_to(), for the string of a JSON value. */
static struct str copy_string(char **at, struct str value)
{
    const struct str s = json_view_string(value, *at);
    if (s.p != *at)
        return str_copy_to(at, s);
    *at += s.len;
    return s;
}

/* Like str_copy_to(), for an object without the member withheld. A token replaces that member. */
static struct str copy_claims(char **at, struct str rest, struct str withheld, struct str token)
{
    const char *start = *at;
    struct str name;
    (void)json_scan_enter(&rest, '{');
    *(*at)++ = '{';
    while (json_scan_key(&rest, &name)) {
        const struct str value = json_scan_value(&rest);
        if (json_view_name_is(name, withheld) ||
            (token.len > 0 && json_view_name_is(name, STR("token"))))
            continue;
        const char *from = name.p - 1;
        (void)str_copy_to(at, (struct str){from, (size_t)(value.p + value.len - from)});
        *(*at)++ = ',';
    }
    if (token.len > 0) {
        (void)str_copy_to(at, STR(TOKEN_MEMBER));
        (void)str_copy_to(at, token);
    }
    *at -= (*at)[-1] == ',' ? 1 : 0;
    *(*at)++ = '}';
    return (struct str){start, (size_t)(*at - start)};
}

/* Returns NULL if the value is absent. */
static json_t *parse(struct str value)
{
    if (json_view_is_string(value) && str_index(value, '\\', 0) == value.len)
        return json_stringn(value.p + 1, value.len - 2);
    return value.len > 0 ? json_text_parse(value, NULL) : NULL;
}

/* Any value but an array gives an empty one. */
static json_t *parse_list(struct str value)
{
    json_t *list = json_array();
    const bool is_array = json_scan_enter(&value, '[');
    while (is_array && json_scan_element(&value))
        json_push(list, parse(json_scan_value(&value)));
    return list;
}

static bool is_absent_or_null(struct str value)
{
    return value.len == 0 || str_eq(value, STR("null"));
}

/* Returns the expiry time. Modules can write unvalidated documents, so anything but an absolute
 * time counts as expired: "90d" would be relative to each read and never arrive. */
static int64_t expiry_of(const struct json_view *data)
{
    const struct str expires = json_view_get(data, STR("expires"));
    char space[EXPIRY_MAX];
    int64_t ms = 0;
    if (is_absent_or_null(expires))
        return INT64_MAX;
    const bool is_time =
        expires.len <= sizeof(space) &&
        now_parse_rfc3339(json_view_string(expires, space), NOW_PARSE_DATE | NOW_PARSE_STORED, &ms);
    return is_time ? ms : 0;
}

/* Returns 0 if the credential sets no rate limit. */
static int64_t rate_limit_of(const struct json_view *data)
{
    uint64_t n = 0;
    if (!str_to_u64(json_view_get(data, STR("rateLimit")), INT64_MAX, &n))
        return 0;
    return n < RATE_REQUESTS_MAX ? (int64_t)n : RATE_REQUESTS_MAX;
}

struct policy_caller *policy_caller_from_credential(struct str by, struct str id, struct str data,
                                                    struct str token, int64_t now_ms)
{
    struct json_view v __attribute__((uninitialized));
    const int64_t expires_ms = json_view_open_value(&v, data) ? expiry_of(&v) : INT64_MIN;
    if (expires_ms <= now_ms)
        return NULL;
    const struct str name = json_view_get(&v, STR("caller"));
    const struct str limit_key = json_view_get(&v, STR("limitKey"));
    const size_t claims_size = data.len + sizeof("{," TOKEN_MEMBER "}") + token.len;
    const size_t colon = str_index(id, ':', 0);
    char *at = NULL;
    struct policy_caller *c = create(by, id.len + name.len + limit_key.len + claims_size, &at);
    c->id = str_copy_to(&at, id);
    c->name = json_view_is_string(name) ? copy_string(&at, name)
                                        : str_skip(c->id, colon < id.len ? colon + 1 : 0);
    c->limit_key = copy_string(&at, limit_key);
    c->claims = token.len > 0 || json_view_get(&v, STR("password")).len > 0
                    ? copy_claims(&at, data, STR("password"), token)
                    : str_copy_to(&at, data);
    c->groups = parse_list(json_view_get(&v, STR("groups")));
    c->expires_ms = expires_ms;
    c->rate_limit = rate_limit_of(&v);
    c->quota = parse(json_view_get(&v, STR("quota")));
    return c;
}

/* Looks up a claim by its exact name, or else as a dotted path: "realm_access.roles". The names in
 * a path may contain dots, like the client ID in "resource_access.my.app.roles". The shortest name
 * that exists is entered. */
static struct str claim_at(struct str claims, struct str name)
{
    struct str value = json_view_find(claims, name);
    size_t dot = str_index(name, '.', 0);
    while (value.len == 0 && claims.len > 0 && dot < name.len) {
        const struct str member = json_view_find(claims, str_slice(name, 0, dot));
        if (member.len > 0) {
            claims = member;
            name = str_skip(name, dot + 1);
            value = json_view_find(claims, name);
        }
        dot = str_index(name, '.', member.len > 0 ? 0 : dot + 1);
    }
    return value;
}

/* Splits a string into a new JSON array of its trimmed, non-empty items. */
static json_t *split(struct str rest, char separator)
{
    json_t *list = json_array();
    while (rest.len > 0) {
        const size_t end = str_index(rest, separator, 0);
        const struct str item = str_trim(str_slice(rest, 0, end));
        if (item.len > 0)
            json_push(list, json_text_string(item));
        rest = str_skip(rest, end < rest.len ? end + 1 : end);
    }
    return list;
}

/* A string claim is a single group: AD FS and WSO2 send a one-item list that way. Only scopes are
 * split at spaces. */
static json_t *groups_of(struct str value, struct str name)
{
    if (!json_view_is_string(value) || json_view_equals(value, STR("")))
        return parse_list(value);
    json_t *text = parse(value);
    const bool is_scope = str_eq(name, STR("scope")) || str_eq(name, STR("scp"));
    json_t *list = is_scope ? split(json_text_str(text), ' ') : json_pack("[O]", text);
    json_decref(text);
    return list;
}

struct policy_caller *policy_caller_from_claims(struct str by, const struct json_view *claims,
                                                const char *group_claim, bool withholds_email)
{
    const struct str subject = json_view_get(claims, STR("sub"));
    const struct str issuer = json_view_get(claims, STR("iss"));
    const struct str groups = str_of(group_claim);
    char *at = NULL;
    struct policy_caller *c =
        create(by, sizeof(":#{,}") + issuer.len + subject.len + claims->text.len, &at);
    *at++ = ':'; /* the id is "BY:ISSUER#SUBJECT" */
    (void)copy_string(&at, issuer);
    *at++ = '#';
    c->name = copy_string(&at, subject);
    c->name_is_subject = json_view_is_string(subject);
    c->id = (struct str){c->bytes, (size_t)(at - c->bytes)};
    c->claims = withholds_email ? copy_claims(&at, claims->text, STR("email"), STR(""))
                                : str_copy_to(&at, claims->text);
    struct str value = STR("");
    if (group_claim != NULL) {
        value = withholds_email || str_contains(groups, STR(".")) ? claim_at(c->claims, groups)
                                                                  : json_view_get(claims, groups);
    }
    c->groups = groups_of(value, groups);
    return c;
}

struct policy_caller *policy_caller_from_forward_auth(json_t *claims, struct str name,
                                                      const char *group_header, char separator,
                                                      struct str client)
{
    const json_t *groups = group_header != NULL ? json_object_get(claims, group_header) : NULL;
    const struct str who = name.len > 0 ? name : client;
    struct buf text;
    char *at = NULL;
    buf_init(&text, CLAIMS_MAX);
    const struct str object = json_text_write(&text, claims) ? buf_str(&text) : STR("{}");
    struct policy_caller *c = create(STR("forward"), 1 + who.len + object.len, &at);
    *at++ = ':';
    c->name = str_slice(str_copy_to(&at, who), 0, name.len);
    c->id = (struct str){c->bytes, (size_t)(at - c->bytes)};
    c->claims = str_copy_to(&at, object);
    c->groups = split(json_text_str(groups), separator);
    buf_finish(&text);
    json_decref(claims);
    return c;
}

/* Copies a part of an ID and the "#" that ends it. Percent-encoding keeps the parts apart. */
static void copy_id_part(char **at, struct str part)
{
    static const struct url_class plain = {.last = UINT8_MAX,
                                           .except = {['#'] = true, ['%'] = true}};
    *at = url_encode_to(*at, part, &plain);
    *(*at)++ = '#';
}

struct policy_caller *policy_caller_from_module(struct str module, struct str identity)
{
    struct json_view v __attribute__((uninitialized));
    if (!json_view_open_value(&v, identity))
        return NULL;
    const struct str id = json_view_get(&v, STR("id"));
    const struct str issuer = json_view_get(&v, STR("issuer"));
    const struct str name = json_view_get(&v, STR("name"));
    const struct str claims = json_view_get(&v, STR("claims"));
    if (!json_view_is_string(id) || !json_view_is_string(issuer) || !json_view_is_string(name) ||
        !str_starts(claims, STR("{")))
        return NULL;
    /* The issuer is decoded at the end of the space, and then takes up to three times its size. */
    const size_t size = sizeof(":##") + (3 * (module.len + issuer.len)) + identity.len;
    char *at = NULL;
    struct policy_caller *c = create(STR("module"), size + issuer.len, &at);
    const struct str decoded = json_view_string(issuer, at + size);
    *at++ = ':'; /* the id is "module:NAME#ISSUER#ID" */
    copy_id_part(&at, module);
    copy_id_part(&at, decoded);
    (void)copy_string(&at, id);
    c->id = (struct str){c->bytes, (size_t)(at - c->bytes)};
    c->name = copy_string(&at, name);
    c->claims = str_copy_to(&at, claims);
    c->groups = parse_list(json_view_get(&v, STR("groups")));
    return c;
}

#define NAME_HEADER   STR("X-DGate-Caller")
#define GROUPS_HEADER STR("X-DGate-Caller-Groups")

static bool add_header(struct http_headers *headers, struct arena *a, struct str name,
                       struct str value)
{
    return value.len == 0 || !http_head_is_value(value) || http_head_add(headers, a, name, value);
}

bool policy_caller_set_headers(const struct policy_caller *c, struct http_headers *headers,
                               struct arena *a)
{
    if (c->is_of_guard) /* modules have run, and may have set them */
        policy_caller_remove_headers(headers);
    return add_header(headers, a, NAME_HEADER, c->name) &&
           add_header(headers, a, GROUPS_HEADER, policy_caller_groups(c, a));
}

void policy_caller_remove_headers(struct http_headers *headers)
{
    (void)http_head_remove(headers, NAME_HEADER);
    (void)http_head_remove(headers, GROUPS_HEADER);
}

bool policy_caller_is_header(struct str name)
{
    return str_eq_nocase(name, NAME_HEADER) || str_eq_nocase(name, GROUPS_HEADER);
}

struct policy_caller *policy_caller_ref(struct policy_caller *c)
{
    assert(c->refs > 0 && c->refs < UINT32_MAX);
    c->refs++;
    return c;
}

void policy_caller_unref(struct policy_caller *c)
{
    if (c == NULL || --c->refs > 0)
        return;
    json_decref(c->groups);
    json_decref(c->quota);
    json_decref(c->session_claims);
    json_decref(c->access_token);
    free(c);
}

bool policy_caller_in_groups(const struct policy_caller *c, const json_t *groups)
{
    bool found = groups == NULL;
    for (size_t i = 0; !found && i < json_array_size(groups); i++) {
        for (size_t k = 0; !found && k < json_array_size(c->groups); k++)
            found = json_equal(json_array_get(groups, i), json_array_get(c->groups, k)) != 0;
    }
    return found;
}

/* Returns the string of a value, or else its compact form. */
static struct str text_of(struct str value, struct arena *a)
{
    if (json_view_is_string(value) && str_index(value, '\\', 0) == value.len)
        return str_slice(value, 1, value.len - 1);
    struct buf b;
    struct str text = {0};
    json_t *json = parse(value);
    buf_init(&b, TEXT_MAX);
    const bool is_string = json_is_string(json);
    if (json == NULL || (!is_string && !json_text_write(&b, json)) ||
        !arena_copy(a, is_string ? json_text_str(json) : buf_str(&b), &text))
        text = (struct str){0};
    buf_finish(&b);
    json_decref(json);
    return text;
}

struct str policy_caller_claim(const struct policy_caller *c, struct str name, struct arena *a)
{
    if (c->name_is_subject && str_eq(name, STR("sub")))
        return c->name;
    const struct str value = claim_at(c->claims, name);
    if (value.len == 0 && (str_eq(name, STR("name")) || str_eq(name, STR("sub"))))
        return c->name;
    if (value.len == 0 && str_eq(name, STR("id")))
        return c->id;
    return is_absent_or_null(value) ? (struct str){0} : text_of(value, a);
}

/* Encodes a space at either end too, because a list's reader would trim it. */
static bool add_group(struct buf *b, struct str group)
{
    static const struct url_class plain = {
        .first = ' ', .last = UINT8_MAX, .except = {[','] = true, ['%'] = true, [0x7f] = true}};
    const size_t from = group.len > 0 && group.p[0] == ' ' ? 1 : 0;
    const size_t to = group.len > from && group.p[group.len - 1] == ' ' ? group.len - 1 : group.len;
    return (b->len == 0 || buf_add(b, STR(","))) && (from == 0 || buf_add(b, STR("%20"))) &&
           url_encode_as(b, str_slice(group, from, to), &plain) &&
           (to == group.len || buf_add(b, STR("%20")));
}

struct str policy_caller_groups(const struct policy_caller *c, struct arena *a)
{
    struct buf b;
    struct str text = {0};
    buf_init(&b, TEXT_MAX);
    json_each (item, c->groups) {
        const struct str group = json_text_str(item);
        const size_t before = b.len;
        if (group.len > 0 && !add_group(&b, group))
            b.len = before; /* a part of a name could be another group */
    }
    if (b.len > 0 && !arena_copy(a, buf_str(&b), &text))
        text = (struct str){0};
    buf_finish(&b);
    return text;
}

struct str policy_caller_to_json(const struct policy_caller *c, struct arena *a)
{
    struct buf b;
    struct str text = {0};
    json_t *head =
        json_pack("{s:o, s:o, s:o, s:O}", "id", json_text_string(c->id), "by",
                  json_text_string(c->by), "name", json_text_string(c->name), "groups", c->groups);
    if (c->limit_key.len > 0)
        json_put_str(head, "limitKey", c->limit_key);
    buf_init(&b, TEXT_MAX);
    bool fits = json_text_write(&b, head);
    b.len -= fits ? 1 : 0; /* the closing brace */
    fits =
        fits && buf_add(&b, STR(",\"claims\":")) && buf_add(&b, c->claims) && buf_add(&b, STR("}"));
    if (!fits || !arena_copy(a, buf_str(&b), &text))
        text = (struct str){0};
    buf_finish(&b);
    json_decref(head);
    return text;
}

struct str policy_caller_read_secret(struct str text, json_t **json)
{
    struct err e;
    *json = json_text_parse(text, &e);
    return json_text_member(*json, "data");
}
