#include "config/file/sites/site_modules.h"

#include "config/file/sites/site_address.h"
#include "config/file/sites/site_short.h"
#include "config/file/sites/site_target.h"
#include "config/file/wrangler_file.h"
#include "config/model/fields/fields.h"
#include "config/model/modules/module_file.h"
#include "core/codec/json/json_access.h"

/* One entry of a setting. */
struct use {
    const struct site_direct_reader *d;
    const char *place;
    const char *name; /* of its module; NULL: it follows from the file */
    bool is_guard;
};

static json_t *key_of(struct str ns, struct str name)
{
    return json_sprintf("%s/%.*s", ns.len > 0 ? ns.p : "default", STR_ARG(name));
}

static json_t *key_beside(const json_t *module, struct str name)
{
    return key_of(json_text_str(fields_member(module, "namespace")), name);
}

static json_t *key_of_module(const json_t *module)
{
    return key_beside(module, json_text_str(fields_member(module, "name")));
}

/* Returns the module of that name, which its first use adds. */
static struct site_output_entry module_of(const struct use *u, const char *name, json_t *file)
{
    struct site_output *out = u->d->out;
    const struct str ns = json_text_str(u->d->ns != NULL ? u->d->ns->value : NULL);
    json_t *key = key_of(ns, str_of(name));
    const json_t *known = json_object_get(out->modules, json_string_value(key));
    const size_t index = known != NULL ? (size_t)json_integer_value(known)
                                       : json_array_size(json_object_get(out->document, "modules"));
    if (known == NULL) {
        const struct site_output_entry e =
            site_output_add(out, "modules", name, u->d->ns, u->place);
        site_output_set(&e, "payloadFile", json_incref(file), u->place);
        site_output_origin(&e, u->place, "payload");
        site_output_origin(&e, u->place, "payloadRaw");
        json_put_int(out->modules, json_string_value(key), (json_int_t)index);
    }
    json_decref(key);
    return site_output_at(out, "modules", index);
}

static void check_same_file(const struct use *u, const struct site_output_entry *e, json_t *file)
{
    const struct str first = json_text_member(e->fields, "payloadFile");
    json_t *a = site_target_absolute(e->out->dir, first);
    json_t *b = site_target_absolute(e->out->dir, json_text_str(file));
    if (json_equal(a, b) == 0) {
        report_problem(e->out->r, u->place, "the module %s is already %s: choose another name",
                       json_text_member(e->fields, "name").p, first.p);
    }
    json_decref(a);
    json_decref(b);
}

static void add_field(const struct use *u, const struct site_output_entry *e, const char *key,
                      json_t *value)
{
    const struct fields_field *f = fields_find(MODEL_MODULE, str_of(key), MODEL_FROM_CONFIG);
    const json_t *before = json_object_get(e->fields, key);
    json_t *joined = json_sprintf("%s.%s", u->place, key);
    const char *place = json_string_value(joined);
    if (f != NULL && (f->flags & FIELDS_NS) != 0)
        report_problem(e->out->r, place, "belongs to the site: move it there");
    else if (f != NULL && strcmp(f->name, "versionOf") == 0)
        report_problem(e->out->r, place, "list a canary under the file's top-level modules");
    else if (before != NULL && json_equal(before, value) == 0)
        report_problem(e->out->r, place, "differs from another use of this module: keep one value");
    else
        site_output_set(e, key, json_incref(value), place);
    json_decref(joined);
}

/* Removes a member in one spelling. A second one stays, so that its resource rejects it. */
static json_t *take(json_t *map, const char *name)
{
    json_t *value = json_incref(site_output_member(map, name, &name));
    (void)json_object_del(map, name);
    return value;
}

/* Returns the name of the module, borrowed from the output. given may be NULL. */
static json_t *add_module(const struct use *u, json_t *file, const json_t *given, json_t *fields)
{
    const struct str text = json_text_str(file);
    char derived[SITE_ADDRESS_NAME_SIZE];
    site_address_path_name(u->d->site, u->is_guard ? STR("/guard") : STR("/module"),
                           str_skip(text, str_starts(text, STR("./")) ? 2 : 0), derived);
    const char *name = u->name != NULL ? u->name : derived;
    const struct site_output_entry e =
        module_of(u, given != NULL ? json_string_value(given) : name, file);
    check_same_file(u, &e, file);
    json_auto_t *named = given != NULL ? key_of_module(e.fields) : NULL;
    if (named != NULL)
        json_put_bool(e.out->named, json_string_value(named), true);
    json_each_member (key, value, fields)
        add_field(u, &e, key, value);
    return json_object_get(e.fields, "name");
}

/* Returns a new entry for a route, or NULL after a problem. */
static json_t *read_map(const struct use *u, json_t *map)
{
    json_t *rest = json_copy(map);
    json_t *file = take(rest, "payloadFile");
    json_t *name = take(rest, "name");
    json_t *entry = NULL;
    if (file == NULL && site_block_is_module_file(json_text_str(name))) {
        file = name;
        name = NULL;
    }
    if (file == NULL && json_string_length(name) > 0) {
        entry = json_copy(json_object_get(rest, "name") != NULL ? map : rest);
        json_put_shared(entry, "name", name);
    } else if (file == NULL) {
        report_problem(u->d->out->r, u->place, "%s",
                       u->is_guard
                           ? "expected a module, a list of them or false; write guard: ./staff.ts"
                           : "expected a path, or a map such as {payloadFile: ./app.ts}");
    } else if (name != NULL && !model_name_valid(json_text_str(name), MODEL_NAME_MAX)) {
        report_value(u->d->out->r, u->place, "expected a name of 1 to %d bytes", MODEL_NAME_MAX);
    } else if (site_target_check_path(u->d->out, file, u->place)) {
        json_t *options = take(rest, "options");
        const bool is_bare = options == NULL && (name != NULL || json_object_size(rest) > 0);
        json_t *module = add_module(u, file, name, rest);
        entry = is_bare ? json_incref(module)
                        : json_pack("{s:O, s:o*}", "name", module, "options", options);
    }
    json_decref(name);
    json_decref(file);
    json_decref(rest);
    return entry;
}

/* Likewise. value is NULL for an empty list. Only a guard's string may name a stored module. */
static json_t *read_entry(const struct use *u, json_t *value)
{
    if (json_is_object(value))
        return read_map(u, value);
    json_t *map = json_pack("{s:O*}", u->is_guard ? "name" : "payloadFile", value);
    json_t *entry = read_map(u, map);
    json_t *name = json_incref(json_object_get(entry, "name"));
    json_decref(entry);
    json_decref(map);
    return name;
}

static void read_list(struct use u, struct site_block *b, struct site_block_setting *s)
{
    json_t *given = site_short_list(s->value);
    json_t *list = json_array();
    u.name = json_array_size(given) > 1 ? NULL : u.name;
    for (size_t i = 0; i == 0 || i < json_array_size(given); i++) {
        const bool has_fields = json_is_object(json_array_get(s->value, i));
        json_t *place = json_sprintf(has_fields ? "%s[%zu]" : "%s", s->place, i + s->ends);
        u.place = json_string_value(place);
        json_push(list, read_entry(&u, json_array_get(given, i)));
        json_decref(place);
    }
    json_decref(given);
    site_block_replace(b, s, list);
}

void site_modules_read(const struct site_direct_reader *d, struct site_block *b, const char *name)
{
    const struct site_block_setting *s = site_block_find(b, "module");
    if (site_block_has_module(b))
        read_list((struct use){d, .name = name}, b, &b->v[s - b->v]);
}

void site_modules_read_guard(const struct site_direct_reader *d, struct site_block *b,
                             struct site_block_setting *guard)
{
    read_list((struct use){d, .is_guard = true}, b, guard);
}

/* NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth */
bool site_modules_may_be_in(json_t *value)
{
    json_each (element, value) {
        if (site_modules_may_be_in(element))
            return true;
    }
    json_each_member (key, member, value) {
        const struct str name = str_of(key);
        if (fields_is_spelling("module", name) || fields_is_spelling("modules", name) ||
            fields_is_spelling("guard", name) || site_modules_may_be_in(member))
            return true;
    }
    return json_is_string(value) && site_block_is_module_file(json_text_str(value));
}

/* --- file tags --- */

static bool has_route_scope(const json_t *module)
{
    return str_eq_nocase(json_text_str(fields_member(module, "scope")), STR("route"));
}

static void put_tag(json_t *tags, const json_t *module, enum module_file_use use)
{
    const struct str path = json_text_str(fields_member(module, "payloadFile"));
    json_auto_t *key = key_of_module(module);
    json_auto_t *tag = wrangler_file_matches(path) ? NULL : module_file_tag(use, path);
    if (key != NULL && tag != NULL)
        json_put_shared(tags, json_string_value(key), tag);
}

json_t *site_modules_tags(const struct site_output *out)
{
    json_t *tags = json_object();
    json_each (module, json_object_get(out->document, "modules")) {
        json_auto_t *key = key_of_module(module);
        const bool is_named = json_object_get(out->named, json_string_value(key)) != NULL;
        if (!has_route_scope(module))
            put_tag(tags, module, is_named ? MODULE_FILE_NAMED : MODULE_FILE_SITE);
        else if (!is_named)
            put_tag(tags, module, MODULE_FILE_ROUTE);
    }
    return tags;
}

const char *site_modules_tag_of(const json_t *tags, const json_t *module)
{
    json_auto_t *key = json_object_size(tags) > 0 ? key_of_module(module) : NULL;
    return key != NULL ? json_string_value(json_object_get(tags, json_string_value(key))) : NULL;
}

void site_modules_tag_canary(json_t *tags, const json_t *canary, struct str stable)
{
    json_auto_t *key = key_beside(canary, stable);
    const json_t *tag = json_object_get(tags, json_string_value(key));
    const enum module_file_use use = module_file_parse(json_text_str(tag)).use;
    if ((use == MODULE_FILE_SITE || use == MODULE_FILE_NAMED) && !has_route_scope(canary))
        put_tag(tags, canary, MODULE_FILE_NAMED);
}

void site_modules_add_tags(const json_t *tags, json_t *modules)
{
    json_each (module, modules) {
        const char *tag = site_modules_tag_of(tags, module);
        if (tag != NULL)
            site_output_tag(module, tag);
    }
}
