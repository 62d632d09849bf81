/* OpenAPI operation: the state of converting one operation to a route, and its report. */
#ifndef PROGRAMS_CLI_IMPORT_OPENAPI_OPENAPI_OPERATION_H
#define PROGRAMS_CLI_IMPORT_OPENAPI_OPENAPI_OPERATION_H

#include "programs/cli/import/openapi/openapi_file.h"
#include "programs/cli/import/report/import_report.h"

/* The options of the import. The strings are borrowed, and NULL if they are not given. */
struct openapi_options {
    const char *name; /* of the service; the prefix of all other names */
    const char *url;
    const char *issuer;
    const char *audience;
    const char *wildcards; /* names of path parameters that take the rest, with commas between */
    size_t schema_max;     /* bytes of one validate policy */
    bool mock;
    bool no_auth;
    bool only_reports; /* the mode of the validate policies */
    bool is_lenient;   /* see openapi_lenient.h */
    bool forwards_preflights;
    bool allows_encoded_slashes; /* see openapi_escape.h */
};

enum { OPENAPI_OPERATION_WHERE_SIZE = 256 };

/* One attempt to convert the whole specification. */
struct openapi_pass {
    struct openapi_file *file;
    const struct openapi_options *options;
    struct import_report report;
    const char *name; /* options->name, or derived from the title */
    json_t *tag;      /* of all resources, borrowed; see programs/cli/apply/plan_takeover.h */
    json_t *source;   /* the tag of routes, borrowed: an operation guards no other of its API */
    bool is_3_0;
    bool keeps_descriptions; /* in schemas */
    size_t limit;            /* bytes of a route's schemas, of its example and of its texts */
    size_t work;             /* bytes read or written, including discarded ones */
    size_t work_max;         /* above it the pass has failed */
    size_t size;             /* bytes of the routes */
    bool uses_groups;        /* see openapi_security_begin() */
    bool is_closed;          /* all routes are */
    json_t *routes;          /* an array */
    json_t *services;        /* by URL */
    json_t *names;           /* of the routes, as keys */
    json_t *wildcards;       /* the names of options->wildcards, each true once a path has it */
    json_t *matches;         /* the routes by method and openapi_path.key */
};

struct openapi_operation {
    struct openapi_pass *pass;
    struct openapi_node item; /* its path item */
    struct openapi_node node;
    const char *method; /* in upper case */
    char where[OPENAPI_OPERATION_WHERE_SIZE];
    json_t *route;
    json_t *policies; /* borrowed from route */
    bool is_closed;
};

/* Reports what keeps the route from serving: it will respond with 503. */
void openapi_operation_close(struct openapi_operation *op, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Resolves a $ref. If that fails, it closes the route and returns an absent node. */
struct openapi_node openapi_operation_resolve(struct openapi_operation *op,
                                              struct openapi_node node);

/* Subtracts the size of value as JSON from *left, in time proportional to the smaller of the two.
 * Returns false, with *left at 0, if it does not fit. */
bool openapi_operation_spend(struct openapi_operation *op, size_t *left, const json_t *value)
    __attribute__((warn_unused_result));

/* Returns true if word is one of the space-separated words. */
bool openapi_operation_is_among(struct str word, const char *words);

/* Returns a media type without its parameters. */
struct str openapi_operation_bare_type(const char *type);

/* Returns true for application/json and application/NAME+json, with any parameters. */
bool openapi_operation_is_json(const char *type);

#endif
