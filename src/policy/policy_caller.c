#include "policy/policy_caller.h"

#include <assert.h>

#include "base/mem.h"
#include "codec/json/json.h"
#include "model/expiry.h"
#include "model/rate.h"

enum { TEXT_MAX = 64 * 1024 };

/* Takes ownership of name, groups and claims. */
static struct policy_caller *create(struct str by, struct str id, json_t *name, json_t *groups,
                                    json_t *claims)
{
    struct policy_caller *c = mem_alloc(sizeof(*c));
    c->refs = 1;
    c->expires_ms = INT64_MAX;
    if (!json_is_array(groups)) {
        json_decref(groups);
        groups = json_array();
    }
    c->json = json_pack("{s:o, s:o, s:o, s:o, s:o}", "id", json_text_string(id), "by",
                        json_text_string(by), "name", name, "groups", groups, "claims", claims);
    c->id = json_text_str(json_object_get(c->json, "id"));
    c->name = json_text_str(json_object_get(c->json, "name"));
    c->groups = groups;
    c->claims = claims;
    return c;
}

/* Returns the expiry time. Modules can write unvalidated documents, so anything but an absolute
 * time counts as expired: "90d" would be relative to each read and never arrive. */
static int64_t expiry_of(const json_t *data)
{
    const json_t *expires = json_object_get(data, "expires");
    int64_t ms = 0;
    if (expires == NULL || json_is_null(expires))
        return INT64_MAX;
    return expiry_read_time(json_text_str(expires), &ms) ? ms : 0;
}

/* Returns 0 if the credential sets no rate limit. */
static int64_t rate_limit_of(const json_t *data)
{
    const json_int_t n = json_integer_value(json_object_get(data, "rateLimit"));
    if (n <= 0)
        return 0;
    return n < RATE_REQUESTS_MAX ? n : RATE_REQUESTS_MAX;
}

struct policy_caller *policy_caller_from_document(struct str by, struct str id, struct str text,
                                                  int64_t now_ms)
{
    struct err e;
    json_t *document = json_text_parse(text, &e);
    const json_t *data = json_object_get(document, "data");
    if (!json_is_object(data) || expiry_of(data) <= now_ms) {
        json_decref(document);
        return NULL;
    }
    json_t *name = json_object_get(data, "caller");
    json_t *claims = json_deep_copy(data);
    (void)json_object_del(claims, "password");
    const size_t colon = str_index(id, ':', 0);
    const struct str default_name = colon < id.len ? str_skip(id, colon + 1) : id;
    struct policy_caller *c =
        create(by, id, json_is_string(name) ? json_incref(name) : json_text_string(default_name),
               json_incref(json_object_get(data, "groups")), claims);
    c->expires_ms = expiry_of(data);
    c->rate_limit = rate_limit_of(data);
    c->limit_key = json_text_str(json_object_get(claims, "limitKey"));
    c->quota = json_object_get(claims, "quota");
    json_decref(document);
    return c;
}

/* Looks up a claim by its exact name, or else as a dotted path: "realm_access.roles". */
static json_t *claim_at(const json_t *claims, struct str name)
{
    json_t *value = json_object_getn(claims, name.p, name.len);
    size_t dot = str_index(name, '.', 0);
    while (value == NULL && claims != NULL && dot < name.len) {
        claims = json_object_getn(claims, name.p, dot);
        name = str_skip(name, dot + 1);
        value = json_object_getn(claims, name.p, name.len);
        dot = str_index(name, '.', 0);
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
            (void)json_array_append_new(list, json_text_string(item));
        rest = str_skip(rest, end < rest.len ? end + 1 : end);
    }
    return list;
}

/* A string claim is a single group: AD FS and WSO2 send a one-item list that way. Only scopes are
 * split at spaces. */
static json_t *groups_of(const json_t *claims, const char *name)
{
    json_t *value = name != NULL ? claim_at(claims, str_of(name)) : NULL;
    if (json_string_length(value) == 0)
        return json_incref(value);
    const bool is_scope = str_eq(str_of(name), STR("scope")) || str_eq(str_of(name), STR("scp"));
    return is_scope ? split(json_text_str(value), ' ') : json_pack("[O]", value);
}

struct policy_caller *policy_caller_from_claims(struct str by, json_t *claims,
                                                const char *group_claim)
{
    const struct str subject = json_text_str(json_object_get(claims, "sub"));
    const struct str issuer = json_text_str(json_object_get(claims, "iss"));
    json_t *id = json_sprintf("%.*s:%.*s#%.*s", STR_ARG(by), STR_ARG(issuer), STR_ARG(subject));
    struct policy_caller *c = create(by, json_text_str(id), json_text_string(subject),
                                     groups_of(claims, group_claim), claims);
    json_decref(id);
    return c;
}

struct policy_caller *policy_caller_from_forward_auth(json_t *claims, struct str name,
                                                      const char *group_header, char separator,
                                                      struct str client)
{
    const json_t *groups = group_header != NULL ? json_object_get(claims, group_header) : NULL;
    json_t *id = json_sprintf("forward:%.*s", STR_ARG(name.len > 0 ? name : client));
    struct policy_caller *c = create(STR("forward"), json_text_str(id), json_text_string(name),
                                     split(json_text_str(groups), separator), claims);
    json_decref(id);
    return c;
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
    json_decref(c->json);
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

static struct str write_json(const json_t *value, struct arena *a)
{
    struct buf b;
    struct str text = {0};
    buf_init(&b, TEXT_MAX);
    if (!json_text_write(&b, value) || !arena_copy(a, buf_str(&b), &text))
        text = (struct str){0};
    buf_finish(&b);
    return text;
}

struct str policy_caller_claim(const struct policy_caller *c, struct str name, struct arena *a)
{
    const json_t *value = claim_at(c->claims, name);
    if (value == NULL && (str_eq(name, STR("name")) || str_eq(name, STR("sub"))))
        return c->name;
    if (value == NULL && str_eq(name, STR("id")))
        return c->id;
    if (value == NULL || json_is_null(value))
        return (struct str){0};
    return json_is_string(value) ? json_text_str(value) : write_json(value, a);
}

static bool add_group(struct buf *b, struct str group)
{
    bool fits = b->len == 0 || buf_add(b, STR(","));
    for (size_t i = 0; fits && i < group.len; i++) {
        const unsigned char c = (unsigned char)group.p[i];
        const bool is_trimmed = c == ' ' && (i == 0 || i + 1 == group.len);
        fits = c == ',' || c == '%' || c < ' ' || c == 0x7f || is_trimmed
                   ? buf_addf(b, "%%%02X", c)
                   : buf_add(b, str_slice(group, i, i + 1));
    }
    return fits;
}

struct str policy_caller_groups(const struct policy_caller *c, struct arena *a)
{
    struct buf b;
    struct str text = {0};
    buf_init(&b, TEXT_MAX);
    for (size_t i = 0; i < json_array_size(c->groups); i++) {
        const struct str group = json_text_str(json_array_get(c->groups, i));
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
    return write_json(c->json, a);
}

struct str policy_caller_read_password_hash(struct str text, json_t **json)
{
    struct err e;
    *json = json_text_parse(text, &e);
    return json_text_str(json_object_get(json_object_get(*json, "data"), "password"));
}

struct str policy_caller_read_secret(struct str text, json_t **json)
{
    struct err e;
    *json = json_text_parse(text, &e);
    return json_text_str(json_object_get(*json, "data"));
}
