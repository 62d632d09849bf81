#include "config/file/sites/site_headers.h"

#include "core/base/container.h"
#include "core/codec/json/json_access.h"

static const char *const SIDES[] = {"request", "response"};
static const char *const RULES[] = {"add", "set", "remove", "secrets"};

static void append(json_t *side, const char *rule, json_t *element)
{
    if (json_object_get(side, rule) == NULL)
        json_put(side, rule, json_array());
    else /* it may still be the file's list */
        json_put(side, rule, json_copy(json_object_get(side, rule)));
    json_push(json_object_get(side, rule), element);
}

/* Returns the entry for "Bearer {secret.NAME}", or NULL for any other form. */
static json_t *secret_of(const char *name, struct str text)
{
    const struct str mark = STR("{secret.");
    const size_t open = str_index(text, '{', 0);
    if (!str_starts(str_skip(text, open), mark) || str_index(text, '}', open) + 1 != text.len)
        return NULL;
    return json_pack("{s:s, s:o, s:o*}", "name", name, "secret",
                     json_text_string(str_slice(text, open + mark.len, text.len - 1)), "prefix",
                     open > 0 ? json_text_string(str_slice(text, 0, open)) : NULL);
}

static void read_side(json_t *side, bool is_request)
{
    json_t *set = json_object_get(side, "set");
    const char *name = NULL;
    json_t *value = NULL;
    void *next = NULL;
    json_object_foreach_safe(set, next, name, value)
    {
        json_t *secret = is_request ? secret_of(name, json_text_str(value)) : NULL;
        if (secret == NULL && !json_is_false(value))
            continue;
        append(side, secret != NULL ? "secrets" : "remove",
               secret != NULL ? secret : json_string(name));
        (void)json_object_del(set, name);
    }
    if (json_is_object(set) && json_object_size(set) == 0)
        (void)json_object_del(side, "set");
}

void site_headers_read(json_t *headers, json_t *given, const char *place, struct report *r)
{
    for (size_t i = 0; i < ARRAY_LEN(RULES); i++) {
        if (site_output_member(given, RULES[i], NULL) != NULL) {
            report_problem(r, place,
                           "%s needs a direction; write headers: {X-Frame-Options: DENY, Server: "
                           "false, request: {X-Tenant: shop}}",
                           RULES[i]);
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(SIDES); i++)
        read_side(json_object_get(headers, SIDES[i]), i == 0);
    json_each_member (name, value, given) {
        const size_t word = strspn(name, "abcdefghijklmnopqrstuvwxyz");
        if (word > 0 && name[word] >= 'A' && name[word] <= 'Z' && strcmp(name, "byStatus") != 0) {
            report_problem(r, place,
                           "%s would be sent as a header of that name; write real names, such as "
                           "X-Frame-Options: DENY, and indent a setting like headers",
                           name);
        } else if (word == strlen(name) && str_has_item(STR("access, auth, guard"), str_of(name))) {
            report_problem(r, place,
                           "%s would be sent as a header, and guard nothing: indent it "
                           "like headers, or capitalize it if it is a header",
                           name);
        }
    }
}

void site_headers_origins(const struct site_output_entry *route, const struct site_block_setting *s)
{
    for (size_t i = 0; i < ARRAY_LEN(SIDES); i++) {
        json_t *set = json_object_get(json_object_get(s->value, SIDES[i]), "set");
        json_each_member (name, value, set) {
            json_t *place = json_sprintf("%s.%s%s", s->place, i == 0 ? "request." : "", name);
            site_output_origin(route, json_string_value(place), "policies.headers.%s.set.%s",
                               SIDES[i], name);
            json_decref(place);
        }
    }
}
