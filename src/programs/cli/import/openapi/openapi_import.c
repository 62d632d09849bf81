/* Each route holds a copy of the schemas and examples that it shares with others, so the output
 * could grow with operations times schemas. A pass therefore stops at a budget that is linear in
 * the specification. The next pass omits the schemas' descriptions, and gives each route as much
 * less as the share of the converted paths suggests. */
#include "programs/cli/import/openapi/openapi_import.h"

#include "config/model/policies/restrictions.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/apply/plan_takeover.h"
#include "programs/cli/import/openapi/openapi_escape.h"
#include "programs/cli/import/openapi/openapi_route.h"
#include "programs/cli/import/openapi/openapi_security.h"

enum { OUTPUT_MIN = 8 * 1024 * 1024, OUTPUT_FACTOR = 4, WORK_FACTOR = 4, TITLE_SIZE = 33 };
enum { TAG_TITLE_MAX = 80 };

static const char FIELDS[] =
    "openapi info jsonSchemaDialect servers paths components security tags externalDocs $schema";
static const char COMPONENTS_FIELDS[] = "schemas responses parameters examples requestBodies "
                                        "headers securitySchemes links callbacks pathItems";

bool openapi_import_detect(const json_t *root)
{
    return json_object_get(root, "openapi") != NULL || json_object_get(root, "swagger") != NULL;
}

/* YAML reads an unquoted 3.1 as a number. */
static enum err_code read_version(const json_t *root, bool *is_3_0, struct err *e)
{
    const json_t *given = json_object_get(root, "openapi");
    json_t *number = json_sprintf("%.1f", json_number_value(given));
    const struct str text = json_text_str(json_is_number(given) ? number : given);
    const struct str minor = text.len > 3 && text.p[3] == '.' ? str_slice(text, 0, 3) : text;
    enum err_code rc = ERR_OK;
    *is_3_0 = str_eq(minor, STR("3.0"));
    if (given == NULL) {
        rc = err_set(e, ERR_INVALID,
                     "Swagger 2.0 is not supported; convert it to OpenAPI 3 first, for example "
                     "with npx swagger2openapi");
    } else if (!*is_3_0 && !str_eq(minor, STR("3.1"))) {
        rc = err_set(e, ERR_INVALID, "openapi: version \"%.*s\" is not supported, only 3.0 and 3.1",
                     STR_ARG(text));
    }
    json_decref(number);
    return rc;
}

static size_t output_max(const struct openapi_pass *pass)
{
    const size_t linear = OUTPUT_FACTOR * openapi_file_size(pass->file);
    return linear > OUTPUT_MIN ? linear : OUTPUT_MIN;
}

static void finish_pass(struct openapi_pass *pass)
{
    import_report_finish(&pass->report);
    json_decref(pass->routes);
    json_decref(pass->services);
    json_decref(pass->names);
    json_decref(pass->matches);
    json_decref(pass->wildcards);
}

static json_t *read_wildcards(const char *list)
{
    json_t *names = json_object();
    for (struct str rest = list != NULL ? str_of(list) : STR(""); rest.len > 0;) {
        const size_t end = str_index(rest, ',', 0);
        (void)json_object_setn_new_nocheck(names, rest.p, end, json_false());
        rest = str_skip(rest, end < rest.len ? end + 1 : end);
    }
    return names;
}

/* Returns the number of paths that were converted within the budget. */
static size_t run_pass(struct openapi_pass *pass, struct openapi_node paths)
{
    const struct openapi_node root = openapi_file_root(pass->file);
    const struct openapi_node components =
        openapi_file_resolve(pass->file, openapi_file_member(root, "components"), NULL);
    size_t done = 0;
    pass->routes = json_array();
    pass->services = json_object();
    pass->names = json_object();
    pass->matches = json_object();
    pass->wildcards = read_wildcards(pass->options->wildcards);
    pass->is_closed = !openapi_route_check_fields(pass, "specification", root.json, FIELDS);
    if (!openapi_route_check_fields(pass, "components", components.json, COMPONENTS_FIELDS))
        pass->is_closed = true;
    openapi_security_begin(pass);
    json_each_member (template, value, paths.json) {
        const struct openapi_node item = {value, paths.file};
        pass->work_max = WORK_FACTOR * output_max(pass);
        if (str_starts(str_of(template), STR("x-")))
            import_report_differs(&pass->report, "extensions", "%s is ignored", template);
        else
            openapi_route_add_all(pass, template, item);
        if (pass->size > output_max(pass) || pass->work > pass->work_max)
            break;
        done++;
    }
    return done;
}

/* Sets the mode last, because openapi_escape_restrict() adds policies too. */
static void set_report_mode(const struct openapi_pass *pass)
{
    json_each (route, pass->routes) {
        const json_t *policies = json_object_get(route, "policies");
        json_t *validate = json_object_get(policies, "validate");
        if (validate != NULL)
            json_put_string(validate, "mode", "report");
    }
}

static void report_unused_wildcards(struct openapi_pass *pass)
{
    json_each_member (name, value, pass->wildcards) {
        if (json_is_false(value))
            import_report_unsupported(&pass->report, "--wildcard", "no path ends with {%s}", name);
    }
}

static json_t *collect(struct openapi_pass *pass)
{
    json_t *all = json_object();
    json_t *services = json_array();
    for (size_t i = 0; i < json_array_size(pass->routes) && json_object_size(all) == 0; i++) {
        const json_t *policies = json_object_get(json_array_get(pass->routes, i), "policies");
        json_t *name = json_object_get(json_object_get(policies, "auth"), "credentials");
        if (name != NULL) {
            json_put(all, "collections",
                     json_pack("[{s:O,s:s,s:[O]}]", "name", name, "visibility", "private", "tags",
                               pass->tag));
        }
    }
    json_each_member (url, service, pass->services)
        json_push_shared(services, service);
    if (json_array_size(services) > 0)
        json_put_shared(all, "services", services);
    json_decref(services);
    json_put_shared(all, "routes", pass->routes);
    return all;
}

static void report_savings(struct openapi_pass *pass)
{
    if (pass->limit < pass->options->schema_max) {
        import_report_differs(
            &pass->report, "output",
            "many operations share large schemas, so each route gets %zu bytes of "
            "them; import fewer operations at a time for more",
            pass->limit);
    } else if (!pass->keeps_descriptions) {
        import_report_differs(&pass->report, "output",
                              "many operations share large schemas, which lose their descriptions");
    }
}

/* Prepares the next pass after one that did done of all paths. Returns false if it cannot save
 * more. */
static bool save_more(struct openapi_pass *next, size_t done, size_t all)
{
    const bool had_descriptions = next->keeps_descriptions;
    const size_t before = next->limit;
    const size_t fitting = before * done / all * 3 / 4;
    next->keeps_descriptions = false;
    if (had_descriptions && done > all / 3)
        return true;
    next->limit = fitting < before / 2 ? fitting : before / 2;
    if (next->limit < OPENAPI_IMPORT_SCHEMA_MIN)
        next->limit = OPENAPI_IMPORT_SCHEMA_MIN;
    return had_descriptions || next->limit < before;
}

static json_t *convert(struct openapi_pass next, struct openapi_node paths,
                       struct import_report *report, struct err *e)
{
    for (bool can_retry = true; can_retry;) {
        struct openapi_pass pass = next;
        const size_t done = run_pass(&pass, paths);
        if (done == json_object_size(paths.json)) {
            openapi_escape_restrict(&pass);
            if (pass.options->only_reports)
                set_report_mode(&pass);
            report_unused_wildcards(&pass);
            json_t *all = collect(&pass);
            report_savings(&pass);
            *report = pass.report;
            pass.report = (struct import_report){0};
            finish_pass(&pass);
            return all;
        }
        finish_pass(&pass);
        can_retry = save_more(&next, done, json_object_size(paths.json));
    }
    (void)err_set(e, ERR_TOO_LARGE,
                  "its references expand to more than %zu bytes; import fewer operations at a time",
                  output_max(&next));
    return NULL;
}

/* A title that does not fit into a tag ends with its hash. */
static json_t *tag_for(struct str title)
{
    const struct str shown = utf8_cut(title, TAG_TITLE_MAX);
    const bool is_valid = shown.len == 0 || model_name_valid(shown, TAG_TITLE_MAX);
    if (is_valid && shown.len == title.len)
        return json_sprintf(PLAN_TAKEOVER_TAG "%.*s", STR_ARG(title));
    return json_sprintf(PLAN_TAKEOVER_TAG "%.*s~%08x", is_valid ? (int)shown.len : 0, shown.p,
                        (unsigned)(uint32_t)str_hash(title));
}

/* The derivation of names is fixed: a new import must find the resources of an earlier one. */
static void report_lossy_name(const char *title, const char *name, struct import_report *report)
{
    char whole[2 * TITLE_SIZE];
    openapi_route_slug(title, whole, sizeof(whole));
    if (*title == '\0') {
        import_report_differs(report, "info.title",
                              "it is empty, so this API is called %s, as others may be; give a new "
                              "API its own name with --name",
                              name);
    } else if (!utf8_is_ascii(str_of(title)) || strlen(whole) != strlen(name)) {
        import_report_differs(
            report, "info.title",
            "names keep only its first %d ASCII characters, so this API is called "
            "%s, as others may be; give a new API its own name with --name",
            TITLE_SIZE - 1, name);
    }
}

json_t *openapi_import_convert(json_t *root, const char *path,
                               const struct openapi_options *options, struct import_report *report,
                               struct err *e)
{
    char slug[TITLE_SIZE];
    const char *title = json_get_text(json_object_get(root, "info"), "title");
    struct openapi_pass pass = {
        .options = options, .limit = options->schema_max, .keeps_descriptions = true};
    json_t *all = NULL;
    if (read_version(root, &pass.is_3_0, e) != ERR_OK)
        return NULL;
    openapi_route_slug(title, slug, sizeof(slug));
    for (char *c = slug; *c != '\0'; c++)
        *c = str_lower(*c);
    pass.name = *slug != '\0' ? slug : "api";
    pass.tag = tag_for(str_of(title));
    if (options->name != NULL)
        pass.name = options->name;
    pass.source = json_sprintf(RESTRICTIONS_SOURCE_TAG "openapi:%s", pass.name);
    pass.file = openapi_file_create(root, path);
    (void)err_set(e, ERR_INVALID, "it has no paths");
    const struct openapi_node paths = openapi_file_resolve(
        pass.file, openapi_file_member(openapi_file_root(pass.file), "paths"), e);
    if (json_object_size(paths.json) > 0)
        all = convert(pass, paths, report, e);
    if (all != NULL && options->name == NULL)
        report_lossy_name(title, pass.name, report);
    openapi_file_destroy(pass.file);
    json_decref(pass.tag);
    json_decref(pass.source);
    return all;
}
