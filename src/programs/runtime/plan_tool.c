#include "programs/runtime/plan_tool.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "config/bundle/guard_rule.h"
#include "config/bundle/module_facts.h"
#include "config/file/json_file.h"
#include "config/file/reach/reach_plan.h"
#include "config/model/fields/fields.h"
#include "config/model/operations/aliases.h"
#include "config/model/policies/restrictions.h"
#include "core/codec/json/json_access.h"
#include "core/io/child.h"
#include "programs/runtime/test_session.h"

extern const char js_tool_plan[]; /* NUL-terminated: embedded by cmake/javascript.cmake */

#define RESOURCES "init_resources"

struct plan {
    json_t *input;
    json_t *resources; /* of each configuration in it */
};

static struct model_resource *decode(enum model_kind kind, const json_t *side)
{
    struct model_problems problems = {0};
    struct model_resource *r = model_decode(kind, json_object_get(side, model_kind_name(kind)),
                                            MODEL_FROM_CONFIG, "default", "", &problems);
    model_problems_finish(&problems);
    return r;
}

/* Each side is {"route","namespace"}. Returns a restriction that only the first has, "", or null
 * if a side is invalid. */
static json_t *lost_restriction(const json_t *before, const json_t *after)
{
    char text[RESTRICTIONS_TEXT_SIZE];
    json_t *result = json_null();
    struct model_resource *routes[] = {decode(MODEL_ROUTE, before), decode(MODEL_ROUTE, after)};
    struct model_resource *namespaces[] = {decode(MODEL_NAMESPACE, before),
                                           decode(MODEL_NAMESPACE, after)};
    if (routes[0] != NULL && routes[1] != NULL && namespaces[0] != NULL && namespaces[1] != NULL) {
        const struct restrictions_query q = {.a = {&routes[0]->route, &namespaces[0]->namespace},
                                             .b = {&routes[1]->route, &namespaces[1]->namespace}};
        const struct restrictions_lack lack = restrictions_lacking(&q);
        result = json_string(lack.policy != NULL ? restrictions_describe(lack, text) : "");
    }
    for (size_t i = 0; i < 2; i++) {
        model_destroy(routes[i]);
        model_destroy(namespaces[i]);
    }
    return result;
}

/* query has the "modules" of a "namespace", and "chains" of {"route","known"}. Returns the names of
 * the guards of each chain, in several lists. */
static json_t *find_guard_modules(const json_t *query)
{
    const json_t *ns = json_object_get(query, "namespace");
    json_t *facts = json_object();
    json_t *all = json_array();
    const json_t *modules = json_object_get(query, "modules");
    for (size_t i = 0; i < json_array_size(modules); i++)
        module_facts_add(facts, json_array_get(modules, i), false);
    const json_t *chains = json_object_get(query, "chains");
    json_each (chain, chains) {
        json_t *known = json_object_get(chain, "known");
        const struct guard_rule_chain inherited = {facts, ns, NULL, known};
        const struct guard_rule_chain own = {facts, json_object_get(chain, "route"), ns, known};
        json_push(all, json_pack("[O, o, o]", known, guard_rule_find(&inherited, GUARD_RULE_GUARD),
                                 guard_rule_find(&own, GUARD_RULE_GUARD)));
    }
    json_decref(facts);
    return all;
}

static void add_guard_fields(json_t *fields, enum policies_guard kind)
{
    const char *policy = NULL; /* its rows follow it */
    for (const struct policies_field *const *f = guard_settings_rows(); *f != NULL; f++) {
        const char *path = (*f)->path;
        if ((*f)->guard == kind) {
            policy = path;
            json_push(json_object_get(fields, "policies"), json_string(path));
        } else if (policy != NULL && str_starts(str_of(path), str_of(policy)) &&
                   (*f)->is_reference &&
                   ((*f)->kind == MODEL_MODULE || (*f)->guard == POLICIES_SOURCE)) {
            const char *list = (*f)->kind == MODEL_SECRET ? "secrets" : "collections";
            json_push(json_object_get(fields, (*f)->kind == MODEL_MODULE ? "modules" : list),
                      json_string(path));
        }
    }
}

/* Returns the GuardFields of js/tool/plan/guards.ts. */
static json_t *guard_fields(void)
{
    json_t *fields =
        json_pack("{s:[], s:[], s:[], s:[], s:o, s:o, s:o}", "policies", "modules", "secrets",
                  "collections", "matching", fields_names(MODEL_ROUTE, FIELDS_MATCHES), "trusting",
                  fields_names(MODEL_LISTENER, FIELDS_TRUSTS), "clientCert",
                  fields_names(MODEL_LISTENER, FIELDS_CLIENT_CERT));
    add_guard_fields(fields, POLICIES_FILTERS);
    add_guard_fields(fields, POLICIES_AUTHENTICATES);
    return fields;
}

/* Returns some names in a folder. Those of folders end with a slash. */
static json_t *list_folder(const char *path)
{
    enum { NAMES_MAX = 200 };
    json_t *names = json_array();
    DIR *dir = opendir(path);
    if (dir == NULL)
        return names;
    for (const struct dirent *d = NULL;
         json_array_size(names) < NAMES_MAX && (d = readdir(dir)) != NULL;) {
        if (d->d_name[0] != '.')
            json_push(names, json_sprintf("%s%s", d->d_name, d->d_type == DT_DIR ? "/" : ""));
    }
    (void)closedir(dir);
    return names;
}

static json_t *proxy_keys(const json_t *config)
{
    return json_object_get(json_object_get(config, "keys"), "proxy");
}

/* The program only passes a file's resources on, so it gets their index in place of megabytes. */
static void withhold_resources(const struct plan *p, json_t *config)
{
    const json_int_t index = (json_int_t)json_array_size(p->resources);
    if (json_array_append(p->resources, json_object_get(proxy_keys(config), RESOURCES)) == 0)
        json_put_int(proxy_keys(config), RESOURCES, index);
}

static void restore_resources(void *user, json_t *config)
{
    const struct plan *p = user;
    const json_t *index = json_object_get(proxy_keys(config), RESOURCES);
    if (json_is_integer(index)) {
        json_put_shared(proxy_keys(config), RESOURCES,
                        json_array_get(p->resources, (size_t)json_integer_value(index)));
    }
}

static json_t *serve(void *user, const json_t *args)
{
    const struct plan *p = user;
    const json_t *exports = json_object_get(args, "exports");
    if (exports != NULL)
        return reach_plan_bypasses(json_array_get(exports, 0), json_array_get(exports, 1));
    const json_t *before = json_object_get(args, "before");
    const char *folder = json_get_string(args, "folder");
    if (json_object_get(args, "chains") != NULL)
        return find_guard_modules(args);
    if (before != NULL)
        return lost_restriction(before, json_object_get(args, "after"));
    return folder != NULL ? list_folder(folder) : json_incref(p->input);
}

/* The tool limits itself, and needs more than a module. */
static struct config *create_config(struct err *e)
{
    enum { HOUR_MS = 3600 * 1000, BYTES = 1 << 28, HEAP_MB = 4096 };
    struct config *c = NULL;
    json_t *defaults = json_pack("{s:{}}", "keys");
    if (config_from_json(defaults, &c, e) == ERR_OK) {
        struct config_limits *l = &c->limits;
        l->module_cpu_ms = l->module_startup_ms = l->module_wall_ms = l->module_idle_ms = HOUR_MS;
        l->module_body_max = l->module_request_memory = l->document_max = BYTES;
        l->module_heap_mb = HEAP_MB;
        l->module_queue_ms = 0;
    }
    json_decref(defaults);
    return c;
}

int plan_tool_run(char **args)
{
    (void)args;
    struct err e = {.msg = "--plan is for internal use only"};
    struct model_problems problems = {0};
    child_die_with_parent(getppid()); /* and the gateways follow */
    json_t *input = json_file_read(STDIN_FILENO);
    json_put(input, "guardFields", guard_fields());
    json_put(input, "aliases", aliases_table());
    struct plan p = {input, json_array()};
    withhold_resources(&p, json_object_get(json_object_get(input, "before"), "config"));
    withhold_resources(&p, json_object_get(input, "after"));
    const struct test_session_tool tool = {js_tool_plan, serve, restore_resources, &p};
    log_configure(&(struct log_setup){.level = LOG_ERROR, .process = "runtime", .to_stderr = true});
    struct config *c = input != NULL ? create_config(&e) : NULL;
    struct test_session *s = c != NULL ? test_session_create_tool(c, &tool, &problems) : NULL;
    json_t *result = s != NULL ? test_session_call(s, json_object(), &e) : NULL;
    const bool ok = result != NULL && json_dumpf(result, stdout, JSON_COMPACT) == 0;
    if (!ok)
        (void)fprintf(stderr, "dgate-runtime: %s\n", problems.n > 0 ? problems.v[0].text : e.msg);
    json_decref(result);
    test_session_destroy(s);
    config_destroy(c);
    json_decref(p.resources);
    json_decref(input);
    model_problems_finish(&problems);
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
