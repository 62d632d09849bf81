#include "config/model/operations/hidden_walk.h"

#include "config/model/fields/fields.h"
#include "config/model/modules/builtin_modules.h"
#include "core/codec/http/credential_name.h"
#include "core/codec/json/json_access.h"

#define NAMES                                                                                      \
    STR("name,namespace,hosts,patterns,methods,modules,skipModules,listeners,namespaces,"          \
        "sharedLimits,sharedWith,versionOf,certFrom")
#define SERVICES     STR("service,services")
#define DESTINATIONS STR("urls,backupUrls,discover,healthHost,issuer,provider")
#define UNSENT       STR("tags,summary,description,paths,when,sticky,mcp,respond,redirect,response")
#define SCHEMAS      STR("validate,schema,optionsSchema,parameters")

struct position {
    struct str key;
    size_t depth;
    bool is_chosen;  /* the user chose key: a header, a query parameter or a module's option */
    bool has_chosen; /* the same holds for the keys of its members */
    bool in_headers; /* a key above it holds headers, cookies or query parameters */
    bool in_options; /* of a module that is not built in; those take secrets by name */
    bool in_schema;
    bool is_destination;
    bool is_unsent;
    bool is_element;
};

struct walk {
    enum model_kind kind;
    hidden_walk_fn fn;
    void *user;
    struct buf path;
};

/* --- the rule --- */

/* "{header.X-Key}" and "Bearer {claim.token}" have no value of their own. */
static bool is_template(struct str text)
{
    if (credential_name_hides(STR(""), text))
        text = str_skip(text, str_index(text, ' ', 0) + 1);
    return text.len == 0 || (text.p[0] == '{' && str_index(text, '}', 0) == text.len - 1 &&
                             !str_contains(text, STR("\"")));
}

static bool is_credential(const struct position *at, struct str text)
{
    const size_t equals = str_index(text, '=', 0);
    if (credential_name_in_text(text))
        return true;
    if (at->in_schema || is_template(text))
        return false;
    if (at->is_chosen)
        return credential_name_hides(at->key, text);
    if (equals < text.len && str_has_item(STR("header,cookie"), at->key)) /* selects a canary */
        return credential_name_hides(str_slice(text, 0, equals), str_skip(text, equals + 1));
    return str_ends_nocase(at->key, STR("salt"));
}

static bool holds_headers(const struct position *parent, struct str key)
{
    if (str_eq(parent->key, STR("auth"))) /* its headers name claims */
        return false;
    return str_ends_nocase(key, STR("headers")) ||
           str_has_item(STR("query,cookies,authParams"), key);
}

static bool holds_options(const struct position *parent, const json_t *object, struct str key)
{
    if (parent->depth == 1 && str_eq(parent->key, STR("moduleOptions")))
        return !builtin_modules_has_prefix(key);
    return str_eq(key, STR("options")) &&
           !builtin_modules_has_prefix(json_text_member(object, "name"));
}

/* Returns the position of a member of the object at parent. */
static struct position enter(const struct position *parent, const json_t *object, const char *name)
{
    /* All below a credential's name belongs to it, such as the operators of a condition. */
    if (parent->is_chosen && credential_name_is_hidden(parent->key))
        return *parent;
    const struct str key = str_of(name);
    const bool is_headers = holds_headers(parent, key);
    const bool is_variable = parent->depth == 1 && str_eq(parent->key, STR("bindings")) &&
                             json_object_get(json_object_get(object, name), "value") != NULL;
    struct position at = *parent;
    at.key = key;
    at.depth++;
    at.is_chosen = parent->has_chosen || is_variable;
    at.in_headers |= is_headers;
    at.in_options |= is_variable || holds_options(parent, object, key);
    at.in_schema |= at.depth <= 2 && !at.is_chosen && !at.in_options && str_has_item(SCHEMAS, key);
    at.has_chosen =
        is_headers || at.in_options || (at.in_headers && str_has_item(STR("set,add"), key));
    at.is_destination |= !at.in_schema && (at.in_options || !at.is_chosen) &&
                         (str_has_item(DESTINATIONS, key) || str_ends_nocase(key, STR("url")) ||
                          str_ends_nocase(key, STR("endpoint")));
    at.is_unsent |= at.depth <= 3 && !at.in_options && str_has_item(UNSENT, key);
    return at;
}

static bool is_skipped(enum model_kind kind, const char *name)
{
    const struct fields_field *f = fields_find(kind, str_of(name), MODEL_FROM_STORE);
    if (f == NULL)
        return false;
    const bool has_text = f->type == FIELDS_STRING || f->type == FIELDS_STRINGS ||
                          f->type == FIELDS_JSON || f->type == FIELDS_POLICIES;
    return !has_text || f->output == FIELDS_REDACTED || f->output == FIELDS_INTERNAL ||
           (f->flags & (FIELDS_PEM | FIELDS_SERVER_SET)) != 0;
}

/* --- the walk --- */

static json_t *visit_string(struct walk *w, const struct position *at, struct str text)
{
    const bool is_service = !at->is_chosen && !at->in_schema && str_has_item(SERVICES, at->key);
    const bool is_name = is_service || (at->depth == 1 && str_has_item(NAMES, at->key));
    const struct hidden_walk_string s = {.path = buf_cstr(&w->path),
                                         .text = text,
                                         .is_credential = !is_name && is_credential(at, text),
                                         .is_name = is_name,
                                         .is_destination = is_service || at->is_destination,
                                         .is_sent = !at->is_destination && !at->is_unsent,
                                         .is_element = at->is_element};
    return w->fn(w->user, &s);
}

static void add_segment(struct buf *path, struct str name)
{
    bool fits = buf_add(path, STR("/"));
    for (size_t i = 0; i < name.len && fits; i++) {
        const char c = name.p[i];
        fits = buf_add(path, c == '~'   ? STR("~0")
                             : c == '/' ? STR("~1")
                                        : str_slice(name, i, i + 1));
    }
    assert(fits);
}

/* Returns a changed copy of value, or NULL. */
/* NOLINTNEXTLINE(misc-no-recursion): the JSON parser limits the depth */
static json_t *visit(struct walk *w, const struct position *at, json_t *value)
{
    json_t *copy = NULL;
    const size_t len = w->path.len;
    if (json_is_string(value))
        return visit_string(w, at, json_text_str(value));
    for (size_t i = 0; i < json_array_size(value); i++) {
        char digits[STR_DIGITS_MAX];
        struct position element = *at;
        element.is_element = true;
        add_segment(&w->path, str_from_u64(i, digits));
        json_t *changed = visit(w, &element, json_array_get(value, i));
        w->path.len = len;
        if (changed == NULL)
            continue;
        copy = copy != NULL ? copy : json_copy(value);
        (void)json_array_set_new(copy, i, changed);
    }
    json_each_member (name, member, value) {
        if (json_is_number(member) || json_is_boolean(member) ||
            (at->depth == 0 && is_skipped(w->kind, name)))
            continue;
        const struct position inner = enter(at, value, name);
        add_segment(&w->path, str_of(name));
        json_t *changed = visit(w, &inner, member);
        w->path.len = len;
        if (changed == NULL)
            continue;
        copy = copy != NULL ? copy : json_copy(value);
        json_put(copy, name, changed);
    }
    return copy;
}

json_t *hidden_walk_map(enum model_kind kind, const json_t *resource, hidden_walk_fn fn, void *user)
{
    struct walk w = {.kind = kind, .fn = fn, .user = user};
    buf_init(&w.path, SIZE_MAX / 4);
    json_t *copy = json_is_object(resource)
                       ? visit(&w, &(struct position){.key = STR("")}, json_text_unconst(resource))
                       : NULL;
    buf_finish(&w.path);
    return copy != NULL ? copy : json_share(resource);
}

void hidden_walk_each(enum model_kind kind, const json_t *resource, hidden_walk_fn fn, void *user)
{
    json_decref(hidden_walk_map(kind, resource, fn, user));
}

static json_t *child_at(const json_t *value, struct str segment)
{
    uint64_t index = 0;
    struct buf name;
    if (json_is_array(value))
        return str_to_u64(segment, SIZE_MAX, &index) ? json_array_get(value, index) : NULL;
    buf_init(&name, segment.len + 1);
    for (size_t i = 0; i < segment.len; i++) {
        const bool is_escape = segment.p[i] == '~' && i + 1 < segment.len;
        (void)!buf_add(&name, !is_escape                ? str_slice(segment, i, i + 1)
                              : segment.p[i + 1] == '1' ? STR("/")
                                                        : STR("~"));
        i += is_escape ? 1 : 0;
    }
    json_t *child = json_object_get(value, buf_cstr(&name));
    if (child == NULL)
        child = fields_member(value, buf_cstr(&name));
    buf_finish(&name);
    return child;
}

json_t *hidden_walk_at(const json_t *resource, struct str path)
{
    json_t *value = json_text_unconst(resource);
    while (value != NULL && path.len > 0) {
        const size_t end = str_index(path, '/', 1);
        value = child_at(value, str_slice(path, 1, end));
        path = str_skip(path, end);
    }
    return value;
}
