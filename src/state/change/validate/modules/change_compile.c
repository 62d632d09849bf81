#include "state/change/validate/modules/change_compile.h"

#include <stdio.h>

#include "config/model/modules/module_bindings.h"
#include "config/model/modules/module_source.h"
#include "config/model/modules/module_wasm.h"
#include "config/model/policies/policies.h"
#include "core/base/log.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"
#include "state/change/validate/change_check.h"
#include "state/change/validate/modules/change_trial.h"

/* Returns true if the JSON text exceeds max bytes. */
static bool is_larger(const json_t *json, size_t max)
{
    struct buf text;
    buf_init(&text, max);
    bool fits = json_text_write(&text, json);
    buf_finish(&text);
    return !fits;
}

/* Rejects schedules if the module certainly has no scheduled(). "handlers" is absent if the exports
 * are known only at run time. */
static void check_scheduled(const struct change_compile *c, const struct change_part *e)
{
    const struct model_module *m = &e->resource->module;
    if (e->ref.kind != MODEL_MODULE || m->schedules.n == 0 ||
        !json_is_array(json_object_get(m->compiled, "handlers")) ||
        str_contains(json_text_member(m->compiled, "js"), STR("scheduled")))
        return;
    change_check_problem(&c->result->problems, e->path, "schedules",
                         "has no effect: the module does not export scheduled()");
}

static void check_wasm_size(const struct change_compile *c, const struct change_part *e)
{
    const json_int_t bytes = json_get_int(e->resource->module.compiled, "wasmBytes");
    if ((size_t)bytes > c->options->wasm_max) {
        change_check_problem(&c->result->problems, e->path, "payload",
                             "its WebAssembly files have %lld bytes, and at most %zu are allowed "
                             "(limits.module_wasm_max)",
                             (long long)bytes, c->options->wasm_max);
    }
}

/* A library that finds Function in top-level code may use it in requests, where it throws. So a
 * module that was stored without Function keeps its other path until it is uploaded again. */
static void keep_function_off(const struct change_part *e, const json_t *old, json_t *fresh)
{
    if (e->resource->was_stored && old != NULL && json_object_get(old, "mayUseFunction") == NULL)
        (void)json_object_del(fresh, "mayUseFunction");
}

/* The compiled form of a stored module depends on its earlier one. */
static void keep_for_apply(struct change_compile *c, const struct change_part *e)
{
    if (!c->is_dry_run || e->resource->was_stored)
        return;
    if (!c->has_planned)
        planned_modules_clear(c->planned);
    c->has_planned = true;
    planned_modules_add(c->planned, e->resource);
}

/* Gives a module the compiled form from its plan. Returns false if there is none. */
static bool take_planned(struct change_compile *c, const struct change_part *e)
{
    if (c->is_dry_run || !change_part_is(e, CHANGE_PUT, MODEL_MODULE) || e->resource->was_stored)
        return false;
    json_t *compiled = planned_modules_take(c->planned, e->resource);
    if (compiled == NULL)
        return false;
    json_decref(e->resource->module.compiled);
    e->resource->module.compiled = compiled;
    change_twins_add(&c->twins, &e->resource->module);
    return true;
}

static void on_tried(void *user, const json_t *problems, const struct err *error)
{
    struct change_compile *c = user;
    struct change_part *e = &c->parts->v[c->at - 1];
    change_trial_record(e, problems, error);
    if (e->load_problem == NULL) { /* a problem may name its module */
        change_twins_add(&c->twins, &e->resource->module);
        keep_for_apply(c, e);
    }
    change_compile_run(c);
}

static void on_compiled(void *user, json_t *json, struct model_problems *problems,
                        const struct err *error)
{
    struct change_compile *c = user;
    const struct change_part *e = &c->parts->v[c->at++];
    struct model_module *m = &e->resource->module;
    if (json != NULL) {
        keep_function_off(e, m->compiled, json);
        json_decref(m->compiled);
        m->compiled = json;
        module_bindings_adapt_compiled(m);
        check_scheduled(c, e);
        check_wasm_size(c, e);
        if (is_larger(json, c->options->compiled_max)) {
            change_check_problem(&c->result->problems, e->path, "payload",
                                 "the compiled form exceeds %zu bytes (limits.module_compiled_max)",
                                 c->options->compiled_max);
        }
    } else if (problems != NULL && problems->n > 0 && c->is_restore && m->compiled != NULL) {
        log_warn("change", "%s: keeping the compiled form from an earlier version: %s", e->label.p,
                 problems->v[0].text);
    } else if (problems != NULL && problems->n > 0) {
        for (const struct model_problem *p = problems->v; p < problems->v + problems->n; p++) {
            CHANGE_CHECK_PROBLEM_AS(&c->result->problems, MODEL_PROBLEM_COMPILE_ERROR, e->path,
                                    p->path, "%s", p->text);
            model_problems_set_position(&c->result->problems, p->line, p->column);
        }
    } else if (c->result->error.code == ERR_OK) {
        const char *why = error != NULL ? error->msg : "no compiler is available";
        enum err_code code = error != NULL && error->code != ERR_OK ? error->code : ERR_UNAVAILABLE;
        (void)err_set(&c->result->error, code, "%s: %s", e->label.p, why);
    }
    buf_finish(&c->source);
    if (json != NULL && c->host->try_load != NULL && c->result->problems.n == 0) {
        c->host->try_load(c->host->user, m, on_tried, c);
        return;
    }
    if (json != NULL)
        change_twins_add(&c->twins, m);
    change_compile_run(c);
}

static void on_policy_checked(void *user, const json_t *problems, const struct err *error)
{
    struct change_compile *c = user;
    const struct change_part *e = &c->parts->v[c->at++];
    if (problems == NULL)
        (void)err_set(&c->result->error, error->code, "%s", error->msg);
    json_each (problem, problems) {
        const char *path = json_get_text(problem, "path");
        const char *text = json_get_text(problem, "text");
        if (c->is_restore)
            log_warn("change", "%s: restored, although %s: %s", e->label.p, path, text);
        else
            CHANGE_CHECK_PROBLEM_AS(&c->result->problems, MODEL_PROBLEM_COMPILE_ERROR, e->path,
                                    path, "%s", text);
    }
    change_compile_run(c);
}

/* Returns false, with a problem, for new WebAssembly that the namespace may not use. What was stored
 * before is compiled, and then cannot load. */
static bool check_wasm_permission(const struct change_compile *c, const struct change_part *e,
                                  bool uses_wasm)
{
    if (!uses_wasm || !change_part_is_new(e, CHANGE_FROM_STORE) ||
        module_wasm_is_allowed(c->options->wasm_namespaces, e->ref.ns))
        return true;
    change_check_problem(&c->result->problems, e->path, "payload", MODULE_WASM_NOT_ALLOWED,
                         STR_ARG(e->ref.ns));
    return false;
}

static bool has_wasm(struct str source)
{
    return module_source_code_size(source) < module_source_without_map(source).len;
}

/* Gives a module the compiled form of its twin. Returns false if it has none. */
static bool copy_twin(const struct change_compile *c, const struct change_part *e)
{
    if (!change_part_is(e, CHANGE_PUT, MODEL_MODULE))
        return false;
    struct model_module *m = &e->resource->module;
    const struct model_module *twin = change_twins_find(&c->twins, m);
    if (twin == NULL)
        return false;
    json_decref(m->compiled);
    m->compiled = json_copy(twin->compiled);
    (void)check_wasm_permission(c, e, module_wasm_files(m->compiled) != NULL);
    check_scheduled(c, e);
    return true;
}

/* Decodes a module's source. Returns true if there is one to compile. */
static bool read_source(struct change_compile *c, const struct change_part *e)
{
    const size_t max = c->options->source_max;
    if (!change_part_is(e, CHANGE_PUT, MODEL_MODULE))
        return false;
    buf_init(&c->source, MODEL_SOURCE_MAX);
    if (!base64_decode(&c->source, str_of(e->resource->module.payload), NULL) ||
        module_source_code_size(buf_str(&c->source)) > max) {
        change_check_problem(
            &c->result->problems, e->path, "payload",
            "is not base64, or decodes to more than %zu bytes (limits.module_source_max)", max);
    } else if (check_wasm_permission(c, e, has_wasm(buf_str(&c->source)))) {
        return true;
    }
    buf_finish(&c->source);
    return false;
}

/* Returns the policy section with schemas, or NULL. Sets *path to its path. */
static json_t *section_of(const struct change_part *e, const char **path)
{
    if (!change_part_is(e, CHANGE_PUT, MODEL_ROUTE) &&
        !change_part_is(e, CHANGE_PUT, MODEL_NAMESPACE))
        return NULL;
    return policies_section_with_schemas(*policies_of(e->resource), path);
}

static void check_document(const struct change_compile *c, const struct change_part *e)
{
    size_t max = c->options->document_max;
    if (change_part_is(e, CHANGE_PUT, MODEL_DOCUMENT) && is_larger(e->resource->document.data, max))
        change_check_problem(&c->result->problems, e->path, "data",
                             "it has more than %zu bytes (limits.document_max)", max);
}

static void check_schema(const struct change_compile *c, const struct change_part *e)
{
    size_t max = c->options->schema_max;
    if (change_part_is(e, CHANGE_PUT, MODEL_COLLECTION) &&
        !json_is_null(e->resource->collection.schema) &&
        is_larger(e->resource->collection.schema, max))
        change_check_problem(&c->result->problems, e->path, "schema",
                             "it has more than %zu bytes (limits.schema_max)", max);
    if (change_part_is(e, CHANGE_PUT, MODEL_MODULE) && e->resource->module.options_schema != NULL &&
        is_larger(e->resource->module.options_schema, max)) {
        change_check_problem(&c->result->problems, e->path, "optionsSchema",
                             "it has more than %zu bytes (limits.schema_max)", max);
    }
    const char *policy = NULL;
    const json_t *section = section_of(e, &policy);
    if (section != NULL && is_larger(section, max)) {
        char field[POLICIES_PATH_SIZE];
        (void)snprintf(field, sizeof(field), "policies.%s", policy);
        change_check_problem(&c->result->problems, e->path, field,
                             "it has more than %zu bytes (limits.schema_max)", max);
    }
}

static void check_sizes(const struct change_compile *c)
{
    for (size_t i = 0; i < c->parts->n; i++) {
        check_document(c, &c->parts->v[i]);
        check_schema(c, &c->parts->v[i]);
    }
}

void change_compile_run(struct change_compile *c)
{
    if (c->at == 0)
        check_sizes(c);
    for (; c->at < c->parts->n && c->result->error.code == ERR_OK; c->at++) {
        const struct change_part *e = &c->parts->v[c->at];
        if (copy_twin(c, e) || take_planned(c, e))
            continue;
        if (read_source(c, e)) {
            c->host->compile(c->host->user, &e->resource->module, buf_str(&c->source), on_compiled,
                             c);
            return;
        }
        const char *policy = NULL;
        const json_t *section = section_of(e, &policy);
        if (section != NULL) {
            const struct str ns = e->ref.kind == MODEL_NAMESPACE ? e->ref.name : e->ref.ns;
            c->host->check_policy(c->host->user, ns, e->label.p, section, on_policy_checked, c);
            return;
        }
    }
    change_twins_clear(&c->twins);
    c->done(c->user);
}

void change_compile_finish(struct change_compile *c)
{
    buf_finish(&c->source);
    change_twins_clear(&c->twins);
}
