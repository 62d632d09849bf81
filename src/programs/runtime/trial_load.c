#include "programs/runtime/trial_load.h"

#include <signal.h>
#include <stdio.h>

#include "config/model/modules/module_file.h"
#include "core/base/arguments.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "process/sandbox/sandbox.h"
#include "programs/runtime/hang_guard.h"
#include "proxy/setup/script_setup.h"
#include "script/compiler/compiler.h"
#include "script/compiler/compiler_frame.h"
#include "script/host/host_bindings.h"
#include "script/jsc/jsc_library.h"

enum {
    SOCKET_FD = 4,
    HANG_FACTOR = 4, /* the guard also counts the threads that compile and collect */
    TEXT_MAX = 2048,
};

static json_t *problem_of(const struct model_module *m, const struct err *e)
{
    struct source_location at = {0};
    struct str text = str_of(e->msg);
    struct buf full;
    const bool is_limit = script_limit_of_link_error(e->code) != SCRIPT_LIMIT_COUNT;
    (void)source_location_parse(&text, str_of(module_file_label(m)), &at);
    buf_init(&full, TEXT_MAX);
    (void)!buf_addf(&full, "%s%.*s", is_limit ? "" : "top-level code throws: ", STR_ARG(text));
    json_t *problem = json_pack("{s:I, s:I, s:o}", "line", (json_int_t)at.line, "column",
                                (json_int_t)at.column, "text", json_text_string(buf_str(&full)));
    if (at.file.len > 0)
        json_put_str(problem, "file", at.file);
    buf_finish(&full);
    return problem;
}

static json_t *unusable_of(const struct script_trial_export *x)
{
    char text[TEXT_MAX];
    (void)snprintf(text, sizeof(text), "%s: %s",
                   x->is_certain ? "cannot run" : "may skip a handler", x->why);
    return json_pack("{s:o, s:s*}", x->is_certain ? "unusable" : "doubtful",
                     json_text_string(str_of(text)), "code",
                     x->is_undefined ? "undefined_handler" : NULL);
}

json_t *trial_load_run(struct script_trial *trial, const struct config *c,
                       const json_t *environment, const struct model_module *m)
{
    const struct script_trial_options options = {.limits = script_setup_limits(&c->limits),
                                                 .bindings = host_bindings_table(),
                                                 .environment = environment,
                                                 .wasm_namespaces = &c->proxy.wasm_namespaces};
    struct err e = {0};
    struct script_trial_export unusable = {0};
    hang_guard_set(HANG_FACTOR * (uint64_t)c->limits.hang_cpu_ms);
    const enum err_code rc = script_trial_run(trial, &options, m, &unusable, &e);
    hang_guard_set(0);
    if (unusable.why != NULL) {
        json_t *problem = unusable_of(&unusable);
        free(unusable.why);
        return problem;
    }
    return rc == ERR_OK || rc == ERR_INTERNAL ? NULL : problem_of(m, &e);
}

static json_t *respond(struct script_trial *trial, const struct config *c, const json_t *request)
{
    struct err e = {0};
    if (!jsc_library_runs_modules(&e)) {
        return json_pack("{s:O?, s:b, s:[{s:s}]}", "id", json_object_get(request, "id"), "ok", 0,
                         "problems", "text", e.msg);
    }
    const json_t *module = json_object_get(request, "module");
    const struct str name = json_text_member(module, "name");
    const struct str ns = json_text_member(module, "namespace");
    const struct model_module m = {
        .name = mem_dup(name.p, name.len),
        .ns = mem_dup(ns.p, ns.len),
        .limits.cpu_ns = json_get_int(module, "cpu"),
        .background = json_get_bool(module, "background"),
        .is_worker = json_get_bool(module, "workersMode"),
        .bindings = json_object_get(module, "bindings"),
        .compiled = json_object_get(module, "compiled"),
    };
    json_t *problem = trial_load_run(trial, c, json_object_get(request, "environment"), &m);
    free(m.name);
    free(m.ns);
    return json_pack("{s:O?, s:b, s:[o*]}", "id", json_object_get(request, "id"), "ok", 1,
                     "problems", problem);
}

/* Returns the configuration of the request, or NULL after printing why. */
static struct config *confine(const json_t *request)
{
    struct config *c = NULL;
    struct err e = {0};
    if (config_from_json(json_object_get(request, "config"), &c, &e) == ERR_OK &&
        sandbox_enter(c, &(struct sandbox_profile){.event_loop = true}, &e) == ERR_OK)
        return c;
    (void)fprintf(stderr, "dgate-runtime: %s\n", e.msg);
    config_destroy(c);
    return NULL;
}

int trial_load_serve(char **args)
{
    (void)args;
    struct config *c = NULL;
    struct script_trial trial = {0};
    struct buf frame;
    bool ok = true;
    (void)signal(SIGTERM, SIG_IGN); /* the control process stops it */
    log_configure(&(struct log_setup){.level = LOG_ERROR, .process = "runtime", .to_stderr = true});
    buf_init(&frame, COMPILER_FRAME_MAX);
    while (ok && compiler_frame_read(SOCKET_FD, &frame)) {
        json_t *request = json_text_parse(buf_str(&frame), NULL);
        if (c == NULL)
            c = confine(request);
        json_t *response = c != NULL ? respond(&trial, c, request) : NULL;
        buf_clear(&frame);
        ok = response != NULL && json_text_write(&frame, response) &&
             compiler_frame_write(SOCKET_FD, buf_str(&frame));
        json_decref(response);
        json_decref(request);
    }
    script_trial_finish(&trial);
    buf_finish(&frame);
    config_destroy(c);
    return ok ? ARGUMENTS_OK : ARGUMENTS_FAILED;
}
