#include "config/model/policies/variable_key.h"

#include "config/model/model.h"
#include "core/codec/http/http_head.h"

#define OR_VARIABLE                                                                                \
    ", or one variable such as \"{request.client}\", \"{request.cookie.NAME}\" or "                \
    "\"{request.query.NAME}\""

struct short_name {
    const char *text; /* a final ":" takes an argument; NULL ends the list */
    enum variable_id id;
    bool is_upstream;
};

static const struct short_name limit_names[] = {
    {"client", VARIABLE_CLIENT, false},
    {MODEL_LIMIT_BY_CALLER, VARIABLE_CALLER, false},
    {MODEL_LIMIT_BY_HEADER, VARIABLE_HEADER, false},
    {0},
};

static const struct short_name hash_names[] = {
    {"ip", VARIABLE_CLIENT, false},
    {"path", VARIABLE_PATH, false},
    {"header:", VARIABLE_HEADER, true},
    {"cookie:", VARIABLE_COOKIE, true},
    {0},
};

static struct variable parse(struct str text, const struct short_name *names)
{
    struct str literal;
    struct str name;
    if (text.len == 0)
        return (struct variable){.id = VARIABLE_CLIENT};
    for (const struct short_name *n = names; n->text != NULL; n++) {
        const struct str known = str_of(n->text);
        if (str_ends(known, STR(":")) ? str_starts(text, known) : str_eq(text, known)) {
            return (struct variable){
                .id = n->id, .is_upstream = n->is_upstream, .argument = str_skip(text, known.len)};
        }
    }
    if (!policies_variables_next(&text, &literal, &name) || literal.len + text.len > 0)
        return (struct variable){0};
    const struct variable v = policies_variables_find(name);
    return v.id == VARIABLE_SHORT_CLIENT ? (struct variable){.id = VARIABLE_CLIENT} : v;
}

struct variable variable_key_of_limit(struct str text)
{
    return parse(text, limit_names);
}

struct variable variable_key_of_hash(struct str text)
{
    return parse(text, hash_names);
}

static bool has_invalid_name(struct variable v)
{
    return (v.id == VARIABLE_HEADER || v.id == VARIABLE_COOKIE) && !http_head_is_token(v.argument);
}

enum err_code variable_key_check_limit(struct str text, struct err *e)
{
    const struct variable v = variable_key_of_limit(text);
    if (str_eq(text, STR("route")))
        return ERR_OK;
    if (text.len == 0 || v.id == VARIABLE_NONE || has_invalid_name(v))
        return err_set(e, ERR_INVALID, "must be client, route, caller or header:NAME" OR_VARIABLE);
    if (v.id == VARIABLE_ID)
        return err_set(e, ERR_INVALID, "would limit nothing: each request has its own ID");
    return ERR_OK;
}

enum err_code variable_key_check_hash(struct str text, struct err *e)
{
    const struct variable v = variable_key_of_hash(text);
    if (v.id == VARIABLE_NONE)
        return err_set(e, ERR_INVALID, "must be ip, path, header:NAME or cookie:NAME" OR_VARIABLE);
    if (has_invalid_name(v))
        return err_set(e, ERR_INVALID, "the header or cookie name is not valid");
    return ERR_OK;
}
