#include "config/model/policies/restrictions.h"

#include <stdio.h>
#include <string.h>

#include "config/model/modules/guard_modules.h"
#include "core/codec/json/json_access.h"

typedef const struct policies_field *const *row_cursor;

const char restrictions_guards[] = "guards";

/* One policy on two routes. */
struct comparison {
    const char *policy;
    const json_t *wanted;
    const json_t *given;
    bool is_chosen;
};

static bool decides_admission(const struct policies_field *f)
{
    return f->guard == POLICIES_FILTERS || f->guard == POLICIES_AUTHENTICATES;
}

/* Returns a row's value in a section of the policy, or NULL. */
static json_t *value_in(const char *policy, const json_t *section, const struct policies_field *f)
{
    const size_t len = strlen(policy);
    return strncmp(f->path, policy, len) == 0 && f->path[len] == '.'
               ? policies_value_at(section, f->path + len + 1)
               : NULL;
}

static bool admits_all(const char *policy, const json_t *section)
{
    for (row_cursor f = guard_settings_rows(); section != NULL && *f != NULL; f++) {
        if ((*f)->guard == POLICIES_ADMITS_ALL && json_is_true(value_in(policy, section, *f)))
            return true;
    }
    return json_is_false(section);
}

/* Returns the route's section of that row if it restricts callers, or NULL. */
static const json_t *restricting(struct guard_settings s, const struct policies_field *f)
{
    const json_t *section = decides_admission(f) ? guard_settings_section(s, f->path) : NULL;
    return admits_all(f->path, section) ? NULL : section;
}

/* Returns false if the sections name their callers below that path, and share none of them. A rule
 * for staff accounts says nothing about API keys. */
static bool share_callers(const struct comparison *c, struct str parent)
{
    bool has_sources = false;
    for (row_cursor f = guard_settings_rows(); *f != NULL; f++) {
        const json_t *wanted = value_in(c->policy, c->wanted, *f);
        if (wanted == NULL || (*f)->guard != POLICIES_SOURCE ||
            !str_starts(str_of((*f)->path), parent))
            continue;
        if (json_equal(wanted, value_in(c->policy, c->given, *f)) != 0)
            return true;
        has_sources = true;
    }
    return !has_sources;
}

static bool is_implied(const struct comparison *c, const struct policies_field *f,
                       struct str element)
{
    return f->is_implied != NULL && f->is_implied(c->given, element);
}

static bool lacks_field(const struct comparison *c, const struct policies_field *f,
                        struct str *element)
{
    const json_t *wanted = value_in(c->policy, c->wanted, f);
    json_t *given = value_in(c->policy, c->given, f);
    const struct str path = str_of(f->path);
    if (f->guard == POLICIES_METHOD)
        return !c->is_chosen && given != NULL && wanted == NULL;
    if (f->guard == POLICIES_SOURCE)
        return !c->is_chosen && given != NULL && json_equal(wanted, given) == 0;
    if (f->guard == POLICIES_RULE && wanted != NULL) {
        const bool is_kept = c->is_chosen           ? given != NULL || is_implied(c, f, STR(""))
                             : f->is_within != NULL ? f->is_within(c->given, c->wanted)
                                                    : json_equal(wanted, given) != 0;
        return !is_kept && share_callers(c, str_slice(path, 0, str_after_last(path, '.')));
    }
    for (size_t i = 0; f->guard == POLICIES_RULES && i < json_array_size(wanted); i++) {
        const struct str text = json_text_str(json_array_get(wanted, i));
        if (!json_text_has_name(given, text) && !is_implied(c, f, text)) {
            *element = text;
            return true;
        }
    }
    return false;
}

static bool has_other_method(const struct comparison *c)
{
    for (row_cursor f = guard_settings_rows(); *f != NULL; f++) {
        if ((*f)->guard == POLICIES_METHOD && value_in(c->policy, c->wanted, *f) != NULL &&
            value_in(c->policy, c->given, *f) == NULL)
            return true;
    }
    return false;
}

static struct restrictions_lack compare(const struct restrictions_query *q,
                                        const struct policies_field *policy)
{
    const json_t *own = json_object_get(q->b.route->policies, policy->path);
    struct comparison c = {.policy = policy->path,
                           .wanted = restricting(q->a, policy),
                           .given = restricting(q->b, policy),
                           .is_chosen =
                               own != NULL &&
                               json_equal(own, json_object_get(q->inherited, policy->path)) == 0};
    if (c.wanted == NULL || (json_is_false(own) && (c.is_chosen || !q->inherits_false)) ||
        json_equal(c.wanted, c.given) != 0)
        return (struct restrictions_lack){0};
    struct restrictions_lack lack = {.policy = c.policy, .is_replaced = c.is_chosen};
    if (c.given == NULL)
        return lack;
    c.is_chosen |= q->may_be_alternative && has_other_method(&c);
    for (row_cursor f = guard_settings_rows(); *f != NULL; f++) {
        if (lacks_field(&c, *f, &lack.element)) {
            lack.field =
                (*f)->guard == POLICIES_RULE || (*f)->guard == POLICIES_RULES ? (*f)->path : NULL;
            return lack;
        }
    }
    return (struct restrictions_lack){0};
}

/* A response such as "403 unless from the office" is an allow list. */
static bool lacks_response(const struct restrictions_query *q, const char *policy)
{
    return guard_settings_section(q->a, policy) != NULL &&
           str_eq(str_of(restrictions_responder(q->a, POLICIES_REJECTS_OTHERS)), str_of(policy)) &&
           !json_is_false(json_object_get(q->b.route->policies, policy)) &&
           restrictions_responder(q->b, POLICIES_REJECTS_OTHERS) == NULL;
}

/* Other options are b's choice. */
static struct restrictions_lack lacking_module(const struct restrictions_query *q)
{
    for (size_t i = 0; i < guard_modules_count(q->a.route); i++) {
        const char *name = guard_modules_name(q->a.route, i);
        if (!guard_modules_has(q->b.route, name) &&
            !model_strings_has(&q->b.route->tags, RESTRICTIONS_NO_GUARD_TAG) &&
            !model_strings_has(&q->b.route->tags, RESTRICTIONS_BYPASS_TAG))
            return (struct restrictions_lack){.policy = restrictions_guards,
                                              .element = str_of(name)};
    }
    return (struct restrictions_lack){0};
}

struct restrictions_lack restrictions_lacking(const struct restrictions_query *q)
{
    struct restrictions_lack lack = {0};
    for (row_cursor f = guard_settings_rows(); lack.policy == NULL && *f != NULL; f++) {
        if ((*f)->guard > POLICIES_SHIELDS ||
            (q->policy != NULL && strcmp(q->policy, (*f)->path) != 0))
            continue;
        if (decides_admission(*f))
            lack = compare(q, *f);
        else if (lacks_response(q, (*f)->path))
            lack.policy = (*f)->path;
    }
    if (lack.policy == NULL && (q->policy == NULL || q->policy == restrictions_guards))
        lack = lacking_module(q);
    return lack.policy != NULL && restrictions_responder(q->b, POLICIES_REJECTS) == NULL
               ? lack
               : (struct restrictions_lack){0};
}

bool restrictions_any(struct guard_settings s)
{
    static const struct model_route open;
    return restrictions_lacking(&(struct restrictions_query){.a = s, .b.route = &open}).policy !=
           NULL;
}

bool restrictions_has_exception(const struct model_route *route)
{
    for (row_cursor f = guard_settings_rows(); *f != NULL; f++) {
        if (decides_admission(*f) && json_is_false(json_object_get(route->policies, (*f)->path)))
            return true;
    }
    return model_strings_has(&route->tags, RESTRICTIONS_NO_GUARD_TAG);
}

const char *restrictions_responder(struct guard_settings s, enum policies_response way)
{
    for (const struct policy_schema *const *p = policy_schemas; *p != NULL; p++) {
        const char *name = (*p)->fields[0].path;
        const json_t *section = (*p)->response != NULL ? guard_settings_section(s, name) : NULL;
        if (section != NULL && (*p)->response(section) == way)
            return name;
    }
    return NULL;
}

bool restrictions_turns_away(struct guard_settings s, struct guard_settings guarded)
{
    const char *fixed = restrictions_responder(s, POLICIES_RESPONDS_EARLY);
    return restrictions_responder(s, POLICIES_REJECTS) != NULL ||
           (fixed != NULL && json_equal(guard_settings_section(s, fixed),
                                        guard_settings_section(guarded, fixed)) == 0);
}

bool restrictions_has_own(const struct model_route *route)
{
    for (row_cursor f = guard_settings_rows(); route->policies != NULL && *f != NULL; f++) {
        if (decides_admission(*f) && json_is_object(json_object_get(route->policies, (*f)->path)))
            return true;
    }
    return guard_modules_count(route) > 0;
}

bool restrictions_hold_responses(struct guard_settings s)
{
    for (row_cursor f = guard_settings_rows(); s.ns != NULL && *f != NULL; f++) {
        if ((*f)->guard == POLICIES_AUTHENTICATES && guard_settings_section(s, (*f)->path) != NULL)
            return true;
    }
    return s.route->guards != NULL || restrictions_has_own(s.route);
}

bool restrictions_guard_spellings(const struct model_route *route)
{
    return route->guards != NULL ||
           (restrictions_has_own(route) && !restrictions_accepts(&route->tags, "guard_spelling"));
}

bool restrictions_accepts(const struct model_strings *tags, const char *gap)
{
    for (size_t i = 0; i < tags->n; i++) {
        if (str_starts(str_of(tags->v[i]), STR("accept:")) &&
            strcmp(tags->v[i] + strlen("accept:"), gap) == 0)
            return true;
    }
    return false;
}

static const char *public_name(const struct policies_field *f)
{
    return f->alias != NULL ? f->alias : f->path + str_after_last(str_of(f->path), '.');
}

json_t *restrictions_names(struct guard_settings s)
{
    json_t *names = json_array();
    for (const struct policy_schema *const *p = policy_schemas; *p != NULL; p++) {
        const struct policies_field *policy = (*p)->fields;
        const json_t *section = restricting(s, policy);
        if (section == NULL)
            continue;
        if ((*p)->add_guards != NULL)
            (*p)->add_guards(section, names);
        for (row_cursor f = guard_settings_rows(); *f != NULL; f++) {
            if ((*f)->guard == POLICIES_METHOD && value_in(policy->path, section, *f) != NULL)
                json_push(names, json_string(public_name(*f)));
        }
    }
    if (guard_modules_count(s.route) > 0)
        json_push(names, json_string("guard"));
    return names;
}

const char *restrictions_describe(struct restrictions_lack lack, char out[RESTRICTIONS_TEXT_SIZE])
{
    const char *method = "";
    const char *rest = lack.field != NULL ? lack.field + strlen(lack.policy) : "";
    for (row_cursor f = guard_settings_rows(); lack.field != NULL && *f != NULL; f++) {
        if ((*f)->guard == POLICIES_METHOD && str_starts(str_of(lack.field), str_of((*f)->path))) {
            method = public_name(*f);
            rest = lack.field + strlen((*f)->path);
        }
    }
    (void)snprintf(out, RESTRICTIONS_TEXT_SIZE, "%s%s%s%s%s%.*s", lack.policy,
                   method[0] != '\0' ? "." : "", method, rest, lack.element.len > 0 ? " " : "",
                   STR_ARG(lack.element));
    return out;
}

const char *restrictions_gap(const char *policy)
{
    return policies_field_at(policy)->guard == POLICIES_AUTHENTICATES ? "groups_replaced"
                                                                      : "access_replaced";
}
