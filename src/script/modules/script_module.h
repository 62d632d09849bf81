/* Module in a program: its name, limits and log rate limiter. */
#ifndef SCRIPT_MODULES_SCRIPT_MODULE_H
#define SCRIPT_MODULES_SCRIPT_MODULE_H

#include "script/script.h"

struct script_code;
struct wasm_budget;

/* As Role in js/runtime/guard.ts. */
enum script_module_role {
    SCRIPT_MODULE_LISTED, /* called, unless another module imports it */
    SCRIPT_MODULE_GUARD,  /* always called */
};

struct script_module {
    char *name;
    size_t name_len;
    char *label;    /* for people: module_file_label() */
    char *id;       /* the same in all programs that may share its instance; often the name */
    char *site_key; /* equal for the uses that share a site's instance; NULL: none do */
    enum script_module_role role;
    struct script_code *code; /* a reference; NULL once the program has left its realm */
    bool is_shared;           /* its scope is the namespace */
    bool has_background;      /* its timers outlive their request */
    bool is_worker;           /* in Workers mode, its sockets close with their request */
    bool starts_once;         /* its top-level code awaits, and other routes may share the result */
    char *options;            /* on this route, as JSON; NULL: none */
    bool reads_request;       /* it needs that body buffered, with those options */
    bool reads_response;
    bool streams_large;          /* it can do without a request body that is too large */
    struct script_limits limits; /* the server's limits with the module's overrides */
    bool has_own_cpu;            /* it sets limits.cpu, and so gets no burst allowance */
    uint64_t own_wall_ms;        /* limits.wall unless that is the server's; else 0 */
    bool bounds_work;            /* as "boundsWork" in compiler/compiler.h */
    bool may_use_function;       /* as "mayUseFunction" there */
    uint64_t credit;             /* log budget, in thousandths of a line */
    uint64_t refilled_ms;
    uint64_t dropped;                /* lines dropped since the last report */
    struct wasm_budget *wasm_budget; /* NULL until it is used */
    uint64_t memory[SCRIPT_FUNCTION_COUNT][SCRIPT_CALL_SCRATCH]; /* for struct script_call */
};

/* Initializes a module. Clamps its limits to what the server allows, and logs each clamp. */
void script_module_init(struct script_module *u, const struct model_module *m,
                        const struct script_limits *server, uint64_t now_ms);

/* Sets its options on a route, which may be NULL, and the bodies that it reads. */
void script_module_set_options(struct script_module *u, const struct model_module *m,
                               const json_t *options);
void script_module_finish(struct script_module *u);

static inline struct str script_module_name(const struct script_module *u)
{
    return (struct str){u->name, u->name_len};
}

/* Takes one line from the log budget. Returns false if the line must be dropped. */
bool script_module_may_log(struct script_module *u, uint64_t now_ms);

/* Returns the number of dropped lines and resets it. */
uint64_t script_module_take_dropped(struct script_module *u);

#endif
