/* Policy model: the "policies" field of namespaces and routes, which consists of sections of
 * fields. The schema tables define them, as config/model/fields/fields.h does for resources, and
 * drive validation, OpenAPI and the manual. Valid input is stored as JSON under the canonical
 * names, with durations as strings. policy/ builds the runtime configuration from it. */
#ifndef CONFIG_MODEL_POLICIES_POLICIES_H
#define CONFIG_MODEL_POLICIES_POLICIES_H

#include "config/model/model.h"
#include "core/base/err.h"

enum policies_type {
    POLICIES_SECTION, /* an object; its fields are the rows whose path extends its own */
    POLICIES_STRING,
    POLICIES_STRINGS,
    POLICIES_BOOL,
    POLICIES_INT,
    POLICIES_DURATION, /* a string with a unit */
    POLICIES_MAP,      /* an object with string values */
    POLICIES_JSON,     /* any value */
    POLICIES_LIST,     /* up to max objects, each with fields like a section */
    POLICIES_PERCENT,  /* a number above 0 and up to 100, with up to four decimals */
    POLICIES_NUMBER,   /* from min to max, with up to six decimals; stored as an integer if whole */
    POLICIES_NUMBERS,  /* an object whose values are such numbers */
};

/* What a row means for a route's guards (config/model/policies/guard_settings.h). */
enum policies_guard {
    POLICIES_NO_GUARD,
    /* Sections: */
    POLICIES_FILTERS,       /* decides who gets in, before any responder */
    POLICIES_AUTHENTICATES, /* decides who gets in, after the early responders */
    POLICIES_SHIELDS, /* keeps some requests or headers from the upstream, whoever sends them */
    /* Fields of the first two: */
    POLICIES_METHOD,     /* a way to get in */
    POLICIES_SOURCE,     /* says who the callers are */
    POLICIES_RULE,       /* restricts them; another value replaces it on purpose */
    POLICIES_RULES,      /* each of its elements restricts them */
    POLICIES_ADMITS_ALL, /* true lets anyone in */
    POLICIES_IDENTITY,   /* names the headers that tell the upstream who the caller is */
};

/* A section's role as a responder. */
enum policies_response {
    POLICIES_NO_RESPONSE,
    POLICIES_RESPONDS_EARLY, /* before authentication and the route's modules */
    POLICIES_RESPONDS,       /* after its request modifiers, and before its programs */
    POLICIES_REJECTS,        /* every request gets an error */
    POLICIES_REJECTS_OTHERS, /* only listed clients get in */
};

typedef enum err_code (*policies_check_fn)(struct str text, struct err *e);

struct fields_shape;

struct policies_field {
    const char *path;  /* "cors.maxAge" */
    const char *alias; /* standard name for the last part of path, accepted on input; or NULL */
    enum policies_type type;
    bool required;
    bool is_main;     /* a site may write only its value in place of the section */
    bool is_size;     /* INT: bytes, which may be written with a unit */
    bool allows_zero; /* PERCENT */
    int64_t min;      /* INT; DURATION in ns */
    int64_t max;      /* the same; for strings, in bytes; a SECTION may be a list of so many */
    policies_check_fn check;      /* validates each string; may be NULL */
    policies_check_fn check_name; /* validates each key of a MAP */
    const char *name_pattern;     /* MAP: tells editors the same as a regular expression; or NULL */
    /* STRING: rejects a new value. Older releases accepted what it rejects, so a value that is
     * stored, restored or in the configuration file only gets a warning. May be NULL. */
    policies_check_fn check_new;
    /* JSON: read gives its members their canonical names, and schema is for editors. May be NULL. */
    const struct fields_shape *shape;
    bool allows_list;   /* STRING: also a list of them */
    bool has_variables; /* STRING, MAP: values are templates (policies_variables.h) */
    /* STRING, or STRINGS in a LIST: names a resource of this kind in the same namespace, or a shared service */
    bool is_reference;
    bool is_for_backends; /* top-level SECTION: a backend may have it (backends.h) */
    bool is_directory;    /* STRING, MAP: paths that the server must allow (directories.h) */
    enum model_kind kind;
    /* Checks the resource that the field refers to; may be NULL. */
    enum err_code (*check_target)(const struct model_resource *target, struct err *e);
    /* Older releases lacked check_target, so it only warns about references that they stored. */
    bool is_target_check_new;
    /* SECTION: a write checks its JSON Schemas (js/validator/requests.ts). At most one row has this
     * flag. */
    bool has_schemas;
    /* SECTION of a policy: what it does on a TCP route. It needs HTTP unless works_on_tcp. If such
     * a route inherits a guard that needs HTTP, it is closed. */
    bool works_on_tcp;
    bool is_http_guard;
    bool needs_server; /* SECTION of a policy: it does not work in dgate-runtime */
    enum policies_guard guard;
    /* RULE, RULES: returns true if a section enforces the rule or element by other means. May be NULL. */
    bool (*is_implied)(const json_t *section, struct str element);
    /* RULE: returns true if given admits no more by it than the section wanted. NULL: if equal. */
    bool (*is_within)(const json_t *given, const json_t *wanted);
    /* The value of an omitted field, written as a user would; ", " separates the items of a list.
     * config/model/policies/policies_fields.h reads it. NULL: zero, or empty. */
    const char *default_value;
    const char *default_text; /* for the manual: describes a default that is not a value */
    const char *doc;
    int since; /* as in struct fields_field */
};

struct policies_table {
    const struct policies_field *v;
    size_t n;
};
/* Usual values of policies_field.max. */
enum { POLICIES_NAME_MAX = 100, POLICIES_STRING_MAX = 2048 };

struct policies_rules;

/* path is that of the field, with the index if it is in a list. */
typedef void (*policies_reference_fn)(void *user, enum model_kind kind, const char *name,
                                      const char *path);

/* For rules that involve a section's route, or other routes of its namespace. */
struct policies_route_check {
    const struct model_route *route;
    /* Returns the route as it is after the change, or NULL. It is valid until the next call. */
    const struct model_route *(*find_route)(void *user, const char *name);
    void (*report)(void *user, const char *path, const char *text);
    void (*warn)(void *user, const char *path, const char *text);
    void *user;
};

/* The configuration schema of one policy. */
struct policy_schema {
    const struct policies_field *fields; /* the first row is the policy's section */
    size_t field_count;
    /* Checks the rules between fields (config/model/policies/policies_rules.h). It runs only if the
     * section is present and each field is valid. May be NULL. */
    void (*check)(struct policies_rules *r, const json_t *section);
    /* Checks a valid section of a route that is put. May be NULL. */
    void (*check_route)(const struct policies_route_check *c, const json_t *section);
    /* Calls fn for the references inside the section's JSON fields. May be NULL. */
    void (*each_reference)(const json_t *section, policies_reference_fn fn, void *user);
    /* Appends a name, such as "jwt", for each way in which the section keeps anonymous clients out.
     * Its METHOD rows need none. May be NULL. */
    void (*add_guards)(const json_t *section, json_t *names);
    /* NULL: the policy is no responder. */
    enum policies_response (*response)(const json_t *section);
};

/* All schemas, ending with NULL. Defined by proxy/policies/policy_schemas.c, which is built into
 * this library. */
extern const struct policy_schema *const policy_schemas[];

/* Returns the rows of all schemas. */
struct policies_table policies_fields(void);

/* Returns the row with that path, which must exist. The path may have a list index, or lead into a
 * JSON field. */
const struct policies_field *policies_field_at(const char *path);

/* Returns the value at a path such as "cors.maxAge", or NULL. policies may be NULL. */
json_t *policies_value_at(const json_t *policies, const char *path);

/* Returns the section whose row is marked has_schemas, or NULL. Sets *path to the path of that row. */
json_t *policies_section_with_schemas(const json_t *policies, const char **path);

/* Returns the field that key names, in any spelling or by its alias, directly in the section at
 * that path ("" for the top level). Returns NULL if there is none. */
const struct policies_field *policies_find(const char *section, struct str key);

/* Returns the stored name of f if it is directly in the section at that path, else NULL. */
const char *policies_name_in(const char *section, const struct policies_field *f);

enum { POLICIES_LIST_MAX = 256, POLICIES_PATH_SIZE = 512 };

/* The value of 100 percent in the unit of policies_fields_share(). */
enum { POLICIES_SHARE_ALL = 1000000 };

struct policies_input {
    const char *base; /* path of the field: "routes[0].policies" */
    bool loose;       /* accept numbers and booleans as strings, as in configuration files */
    bool of_route;    /* a section may be false, which disables the namespace's section */
    bool of_backend;  /* only sections with is_for_backends are allowed */
    struct model_problems *problems;
};

/* Validates value and returns its stored form as a new object. On failure, returns NULL and adds at
 * least one problem. */
json_t *policies_read(json_t *value, const struct policies_input *in)
    __attribute__((warn_unused_result));

/* Calls fn for each resource that policies (may be NULL) refers to. */
void policies_each_reference(const json_t *policies, policies_reference_fn fn, void *user);

/* Returns the highest "since" of the policy fields that r sets, or 0. */
int policies_format(struct policies_table table, const struct model_resource *r);

/* Returns the JSON Schema of the field. Only input has aliases. */
json_t *policies_schema(bool with_aliases) __attribute__((warn_unused_result));

/* The same with aliases, and with the structure of JSON fields. */
json_t *policies_schema_for_editors(void) __attribute__((warn_unused_result));

/* Returns the JSON Schema of a backend's policies. */
json_t *policies_schema_of_backends(void) __attribute__((warn_unused_result));

/* Returns the address of r's policies, or NULL if its kind has none. */
json_t **policies_of(struct model_resource *r);

/* If r's input omitted policies, which differs from empty policies, policies_inherit_omitted()
 * copies those of stored (may be NULL). policies_reset_to_omitted() resets them to omitted. */
void policies_inherit_omitted(struct model_resource *r, const struct model_resource *stored);
void policies_reset_to_omitted(struct model_resource *r);

#endif
