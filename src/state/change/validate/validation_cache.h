/* Validation cache: facts about stored routes, listeners and modules, cached by revision so that the
 * users of a module are not decoded for every change. Used by change/ and dgate-runtime. */
#ifndef STATE_CHANGE_VALIDATE_VALIDATION_CACHE_H
#define STATE_CHANGE_VALIDATE_VALIDATION_CACHE_H

#include "config/model/model.h"
#include "state/change/gaps/gap_terms.h"

struct validation_cache;

struct validation_cache *validation_cache_create(void);
void validation_cache_destroy(struct validation_cache *f);

/* Evict one key, or everything. Call them for every applied change. */
void validation_cache_evict(struct validation_cache *f, struct str key);
void validation_cache_clear(struct validation_cache *f);

/* Evicts everything if the cache is over its limit. Call it after each validation. */
void validation_cache_trim(struct validation_cache *f);

struct validation_cache_route {
    const struct model_route *route;
    struct model_strings canonical; /* of each path, in order (path_pattern_canonical()) */
    struct gap_terms_route terms;
};

/* Returns the route stored as value under key, or NULL if it cannot be decoded. Valid until it is
 * evicted. */
const struct validation_cache_route *validation_cache_route(struct validation_cache *f,
                                                            struct str key, struct str value);

/* Returns the cached route of that key, or NULL. It may miss a change that is not yet reported. */
const struct validation_cache_route *validation_cache_peek_route(struct validation_cache *f,
                                                                 struct str key);

/* Like validation_cache_route(), for a service. */
const struct model_resource *validation_cache_service(struct validation_cache *f, struct str key,
                                                      struct str value);

/* The same for a listener. Its certificates and its key are cut to one character. */
const struct model_listener *validation_cache_listener(struct validation_cache *f, struct str key,
                                                       struct str value);

/* An import in a module's compiled form. */
struct change_import {
    char *name;   /* as written */
    int64_t line; /* 0: unknown */
    int64_t column;
    bool knows_names;           /* false: it may use any export */
    bool takes_named;           /* "export * from" */
    struct model_strings names; /* the exports that it uses */
};
struct change_imports {
    VEC_OF(struct change_import);
};
/* The functions of a module that DGate calls, as bits. */
enum change_function {
    CHANGE_FETCH_UPSTREAM = 1,
    CHANGE_REQUEST_MODIFIER = 2,
    CHANGE_RESPONSE_MODIFIER = 4,
    CHANGE_ERROR_HANDLER = 8,
    CHANGE_REQUEST_HANDLER = 16,
    CHANGE_PROGRAM = 32, /* a default export with fetch() */
    CHANGE_REQUEST_FINISHED = 256,
};

struct change_module {
    char *file; /* the path that people see in place of its name; NULL: none */
    struct change_imports imports;
    struct model_strings dynamic_imports; /* the targets of import(); "*": a computed one */
    bool knows_functions;                 /* false: they are known only at run time */
    unsigned functions; /* enum change_function bits; called unless the module is a library */
    char *misspelt;     /* an export that looks like a typo of meant; NULL: none */
    char *meant;
    char *unusable;       /* why an export that looks like a handler cannot run; NULL: none */
    char *doubtful;       /* the same, if its author may have meant it so */
    char *without_result; /* where it returns nothing, which a guard must not; NULL: nowhere */
    struct model_strings guards;  /* the exports that may hold a guard */
    struct model_strings exports; /* all of them, if knows_exports */
    json_t *options_schema;       /* the one that it exports; NULL: none */
    bool knows_exports;
    bool chooses_upstream; /* exports fetchUpstream or fetchUpstreamUrl */
    bool exports_all;      /* has an "export * from" */
};

/* Returns the facts of the module stored as value under key; empty if it cannot be decoded. Valid
 * until it is evicted. */
const struct change_module *validation_cache_module(struct validation_cache *f, struct str key,
                                                    struct str value);

/* Reads compiled into *ret, which the caller finishes. */
void validation_cache_read_module(const json_t *compiled, struct change_module *ret);
/* Returns what a message calls the module of that name. m may be NULL. */
const char *validation_cache_label(const struct change_module *m, const char *name);
/* Sets m->file from the tags of a stored module. */
void validation_cache_read_file(const json_t *tags, struct change_module *m);
void validation_cache_finish_module(struct change_module *m);

#endif
