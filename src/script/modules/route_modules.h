/* Route modules: the linked modules of a route. */
#ifndef SCRIPT_MODULES_ROUTE_MODULES_H
#define SCRIPT_MODULES_ROUTE_MODULES_H

#include <JavaScriptCore/JavaScript.h>

#include "core/base/ilist.h"
#include "script/jsc/heap_owner.h"
#include "script/limits/script_discard.h"
#include "script/modules/script_module.h"
#include "script/modules/script_reload.h"
#include "script/script.h"

struct realm;
struct js_engine;

struct route_modules {
    unsigned refs;
    struct script_vm *vm;
    struct ilist_node node; /* in the programs of its struct js_engine */
    struct ilist runs;      /* of struct script_run */
    struct realm *realm;    /* NULL: its JavaScript engine instance was destroyed */
    uint64_t number;        /* unique in the VM */
    char *route;
    char *handler; /* the only export that is called; NULL: the modules form a chain */
    /* template for VM entries; ns points into the realm, route into this program */
    struct script_call_site site;
    struct script_module *modules; /* in the route's order */
    size_t module_count;
    size_t namespace_end; /* the index after the last module of the namespace; 0: none */
    size_t upstream_end;  /* the same for those that a site lists beside an upstream */
    uint64_t cpu_ms;      /* the highest limit of its modules */
    uint64_t startup_ms;  /* CPU limit of its top-level code; 0 once that has ended */
    JSObjectRef object;   /* the runtime library's Program; held by root */
    struct heap_root root;
    uint32_t first[SCRIPT_FUNCTION_COUNT]; /* index of the module whose function is called first */
    uint32_t functions;                    /* a bit for each enum script_function */
    struct script_segment *segments;       /* in place of those two; NULL: no middleware */
    struct script_start *start;            /* NULL unless top-level code is awaiting */
    struct err *start_error;               /* NULL unless the start failed */
    uint64_t start_failed_ns;
    json_t *unread_types; /* route_modules_unread_types() */
    struct script_discard_state discard;
    struct script_reload reload;
    bool start_awaits; /* the top-level code of a module has "await" */
    enum script_body_need body_need;
    bool may_await;   /* the code of a module mentions promises */
    bool has_service; /* the route has a service */
    bool is_kept;     /* never discarded: the test runner, whose variables hold the tests */
    /* a module has a default export with fetch(), or middleware; its runs may outlive the request */
    bool has_fetch_handler;
    bool is_tracked; /* every "await" in its modules restores the request's context */
    bool reads_request;
    bool reads_response;
    bool needs_whole_response;
    bool may_fetch_route;    /* a module mentions ctx.fetchRoute() or ctx.fetchService() */
    bool has_wasm;           /* a module has WebAssembly files */
    bool may_retry;          /* the same for ctx.retry() */
    bool may_read_json;      /* the same for readJson() */
    bool may_edit_response;  /* route_modules_may_edit_response() */
    bool may_read_messages;  /* route_modules_may_read_messages() */
    bool lacks_state;        /* see script_state_fault.h */
    uint32_t finisher_count; /* modules with a requestFinished function */
};

/* Removes the program from a JavaScript engine instance that is being destroyed. Its runs fail with
 * SCRIPT_HEAP; the caller must report them. */
void route_modules_abandon(struct route_modules *p);

/* Releases the instances of a program that has no runs, and removes it from its realm. */
void route_modules_unload(struct route_modules *p);

/* Evaluates the modules. Links them too, unless their top-level code awaits. */
enum err_code route_modules_load(struct route_modules *p, const struct model_module *const *modules,
                                 size_t count, struct err *e) __attribute__((warn_unused_result));

/* Runs the remaining top-level code of the modules and looks up their functions. */
enum err_code route_modules_link(struct route_modules *p, struct err *e)
    __attribute__((warn_unused_result));

/* Returns the module of that name, or NULL. */
struct script_module *route_modules_find_module(struct route_modules *p, struct str name);

/* Logs how many log lines each module dropped. */
void route_modules_housekeep(struct js_engine *engine);

#endif
