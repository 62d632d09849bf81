#include "policies/auth/jwt.h"

#include "codec/base64.h"
#include "codec/json/json.h"

enum { PART_MAX = 64 * 1024 };

#define EXPIRY_MAX INT64_C(1000000000000) /* seconds: about 30,000 years */

static json_t *read_part(struct str text)
{
    struct buf b;
    struct err e;
    buf_init(&b, PART_MAX);
    json_t *json = base64_decode_url(&b, text) ? json_text_parse(buf_str(&b), &e) : NULL;
    buf_finish(&b);
    return json;
}

/* No "crit" extension is supported, so a header with one is rejected (RFC 7515 section 4.1.11). */
static bool is_supported_header(const json_t *header)
{
    return json_is_object(header) && json_object_get(header, "crit") == NULL;
}

bool jwt_parse(struct jwt *t, struct str text)
{
    const size_t first = str_index(text, '.', 0);
    const size_t second = first < text.len ? str_index(text, '.', first + 1) : text.len;
    *t = (struct jwt){.text = text, .signed_part = str_slice(text, 0, second)};
    buf_init(&t->signature, PART_MAX);
    if (second == text.len || str_index(text, '.', second + 1) < text.len ||
        !base64_decode_url(&t->signature, str_skip(text, second + 1)))
        return false;
    t->header = read_part(str_slice(text, 0, first));
    t->claims =
        is_supported_header(t->header) ? read_part(str_slice(text, first + 1, second)) : NULL;
    t->algorithm = json_text_str(json_object_get(t->header, "alg"));
    t->key_id = json_text_str(json_object_get(t->header, "kid"));
    return json_is_object(t->claims);
}

void jwt_finish(struct jwt *t)
{
    buf_finish(&t->signature);
    json_decref(t->header);
    json_decref(t->claims);
    t->header = NULL;
    t->claims = NULL;
}

/* value is a string or an array of strings. */
static bool contains(const json_t *value, struct str wanted)
{
    bool found = str_eq(json_text_str(value), wanted) && json_is_string(value);
    for (size_t i = 0; !found && i < json_array_size(value); i++)
        found = str_eq(json_text_str(json_array_get(value, i)), wanted);
    return found;
}

static bool has_audience(const struct jwt *t, const struct jwt_rules *rules)
{
    const json_t *names = rules->audience_claims;
    const json_t *value = names == NULL ? json_object_get(t->claims, "aud") : NULL;
    for (size_t i = 0; value == NULL && i < json_array_size(names); i++)
        value = json_object_get(t->claims, json_string_value(json_array_get(names, i)));
    bool found = rules->audience.len > 0 && contains(value, rules->audience);
    for (size_t i = 0; !found && i < json_array_size(rules->audiences); i++)
        found = contains(value, json_text_str(json_array_get(rules->audiences, i)));
    return found;
}

static const struct jwt_error expires_too_late = {PROXY_CODE_TOKEN_INVALID,
                                                  "token expires too late"};
static const struct jwt_error wrong_issuer = {PROXY_CODE_TOKEN_WRONG_ISSUER,
                                              "token has the wrong issuer"};
static const struct jwt_error wrong_audience = {PROXY_CODE_TOKEN_WRONG_AUDIENCE,
                                                "token has the wrong audience"};
static const struct jwt_error no_expiry = {PROXY_CODE_TOKEN_INVALID, "token has no exp claim"};
static const struct jwt_error expired = {PROXY_CODE_TOKEN_EXPIRED, "token expired"};
static const struct jwt_error not_yet_valid = {PROXY_CODE_TOKEN_NOT_YET_VALID,
                                               "token not yet valid"};

const struct jwt_error *jwt_check_claims(const struct jwt *t, const struct jwt_rules *rules,
                                         int64_t now_s)
{
    const json_t *expires = json_object_get(t->claims, "exp");
    const json_t *not_before = json_object_get(t->claims, "nbf");
    if (rules->issuer.len > 0 &&
        !str_eq(json_text_str(json_object_get(t->claims, "iss")), rules->issuer))
        return &wrong_issuer;
    if (!rules->allows_any_audience && !has_audience(t, rules))
        return &wrong_audience;
    if (expires != NULL ? !json_is_number(expires) : !rules->allows_no_expiry)
        return &no_expiry;
    if (expires != NULL && json_number_value(expires) + (double)rules->tolerance_s <= (double)now_s)
        return &expired;
    if (rules->expires_in_max_s > 0 &&
        json_number_value(expires) > (double)(now_s + rules->expires_in_max_s + rules->tolerance_s))
        return &expires_too_late;
    if (not_before != NULL &&
        (!json_is_number(not_before) ||
         json_number_value(not_before) - (double)rules->tolerance_s > (double)now_s))
        return &not_yet_valid;
    return NULL;
}

int64_t jwt_expiry(const struct jwt *t, const struct jwt_rules *rules)
{
    const json_t *expires = json_object_get(t->claims, "exp");
    const double end = json_number_value(expires) + (double)rules->tolerance_s;
    return expires != NULL && end < EXPIRY_MAX ? (int64_t)end : EXPIRY_MAX;
}

/* value is a space-separated string or an array. */
static bool has_scope(const json_t *value, struct str wanted)
{
    struct str rest = json_text_str(value);
    while (rest.len > 0) {
        const size_t end = str_index(rest, ' ', 0);
        if (str_eq(str_slice(rest, 0, end), wanted))
            return true;
        rest = str_skip(rest, end < rest.len ? end + 1 : end);
    }
    return json_is_array(value) && contains(value, wanted);
}

bool jwt_has_scopes(const struct jwt *t, const json_t *scopes)
{
    bool all = true;
    for (size_t i = 0; all && i < json_array_size(scopes); i++) {
        const struct str wanted = json_text_str(json_array_get(scopes, i));
        all = has_scope(json_object_get(t->claims, "scope"), wanted) ||
              has_scope(json_object_get(t->claims, "scp"), wanted);
    }
    return all;
}
