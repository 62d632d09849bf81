/* Resource field tables, one per kind: names, types, limits, defaults, output rules and help texts.
 * They drive decoding, encoding, validation, CLI help and OpenAPI. */
#ifndef CONFIG_MODEL_FIELDS_FIELDS_H
#define CONFIG_MODEL_FIELDS_FIELDS_H

#include "config/model/fields/scalar.h"
#include "config/model/model.h"
#include "core/base/err.h"
#include "core/base/str.h"

enum fields_type {
    FIELDS_STRING,   /* char * */
    FIELDS_STRINGS,  /* struct model_strings */
    FIELDS_INTS,     /* struct model_ints */
    FIELDS_BOOL,     /* bool */
    FIELDS_INT,      /* int64_t */
    FIELDS_DURATION, /* int64_t in ns; a bare number is ns under the name, ms under a *_ms alias */
    FIELDS_ENUM,     /* int64_t; one of choices */
    FIELDS_JSON,     /* json_t *, any value */
    FIELDS_ROLES,    /* json_t *; see config/model/roles.h */
    FIELDS_POLICIES, /* json_t * (config/model/policies/policies.h); NULL means omitted, which differs from empty */
    FIELDS_SOURCE,     /* char *, base64 of UTF-8 text */
    FIELDS_RAW_SOURCE, /* plain text for the FIELDS_SOURCE of the same offset */
    FIELDS_REJECTED,   /* recognized, but rejected with reject_reason; not stored */
};

enum fields_output {
    FIELDS_ALWAYS,
    FIELDS_OMIT_EMPTY, /* omitted when empty or equal to the default */
    FIELDS_REDACTED,   /* replaced by MODEL_REDACTED, except in the store */
    FIELDS_INTERNAL,   /* exists only in the store */
    FIELDS_INPUT_ONLY, /* an alternative input form of another field */
};

/* Bits of fields_field.flags. */
enum {
    FIELDS_REQUIRED = 1,     /* present and not empty */
    FIELDS_UNIQUE = 2,       /* no duplicate elements */
    FIELDS_UPPER = 4,        /* converted to upper case */
    FIELDS_SERVER_SET = 8,   /* input is type-checked and ignored, except from the store */
    FIELDS_NS = 16,          /* defaults to the default namespace */
    FIELDS_CONFIG_ONLY = 32, /* not part of the API */
    FIELDS_LISTED = 64,      /* SERVER_SET, but shown in listings for users */
    FIELDS_OMIT_UNSET = 128, /* REDACTED, and omitted when empty */
    FIELDS_PEM = 256,        /* certificates and CRLs: private keys are removed (pem_fields.h) */
    /* keeps its stored value when omitted (model_inherit_omitted()) */
    FIELDS_KEEP_IF_OMITTED = 512,
    /* omitted from the stored form when empty, although the API shows it */
    FIELDS_STORED_IF_SET = 1024,
    FIELDS_WITH_OPTIONS = 4096, /* STRINGS: an element may be {name, options} */
    FIELDS_NULL_CLEARS = 8192,  /* JSON: null removes the value, and omission keeps it */
};

/* Bits of fields_field.role: what a field means for requests. Each field of a route, namespace,
 * domain and listener must have one. */
enum {
    FIELDS_NEUTRAL = 1,       /* none of the following */
    FIELDS_MATCHES = 2,       /* selects the requests of a route */
    FIELDS_RATE = 4,          /* defines a route's own rate */
    FIELDS_LIMIT = 8,         /* another limit on the number of requests */
    FIELDS_LIMIT_OPTION = 16, /* says how a rate counts or reports; see also_for */
    FIELDS_BODY_LIMIT = 32,   /* limits the size of a request */
    FIELDS_TRUSTS = 64,       /* says who may name a client's address */
    FIELDS_CLIENT_CERT = 128, /* says which client certificates are trusted */
    FIELDS_RESTRICTS = 256,   /* any other value may allow more */
    FIELDS_HAS_GUARDS = 512,  /* policies and modules: their own rules say which are guards */
    FIELDS_EJECTS = 1024,     /* passive health checks */
    FIELDS_LIMITS = FIELDS_RATE | FIELDS_LIMIT | FIELDS_LIMIT_OPTION,
};

enum {
    FIELDS_LIST_MAX = 256,  /* elements per list */
    FIELDS_COUNT_MAX = 128, /* fields per kind: the bits of model_resource.omitted */
};

struct fields_choice {
    const char *text;
    int64_t value; /* output uses the first text of each value */
};

/* The structure of a FIELDS_JSON value. Such a field is NULL when it is absent, null, {} or []. */
struct fields_shape {
    /* Validates input, and returns its canonical form as a new reference; or adds problems and
     * returns NULL. path is the field's. is_loose: see config/model/fields/scalar.h. */
    json_t *(*read)(json_t *value, const char *path, bool is_loose,
                    struct model_problems *problems);
    json_t *(*schema)(void); /* returns a new JSON Schema */
};

struct fields_field {
    const char *name;         /* camelCase; "group.name": member of an object */
    const char *alias;        /* snake_case; NULL if identical */
    const char *config_alias; /* case-insensitive extra name in configuration files; may be NULL */
    const char *standard;     /* standard name, accepted on input in any spelling; or NULL */
    enum fields_type type;
    enum fields_output output;
    unsigned flags;
    unsigned role;
    const char *also_for;  /* LIMIT_OPTION: the other limit that it serves; may be NULL */
    bool works_on_tcp;     /* a route without paths may have it */
    enum scalar_unit unit; /* INT; default_int, min and max are in this unit */
    size_t offset;         /* in struct model_resource */
    int64_t default_int;   /* BOOL, INT, DURATION, ENUM; strings and lists are empty */
    int64_t min;           /* INT, INTS (each element), DURATION */
    /* INT, INTS, DURATION; otherwise the bytes of a string, an element or a decoded source */
    int64_t max;
    const char *exclusive;     /* STRINGS: an element that excludes all others; may be NULL */
    const char *reject_reason; /* if set, any non-empty value is rejected with this message */
    const struct fields_choice *choices;                    /* ENUM; ends with a NULL text */
    enum err_code (*check)(struct str text, struct err *e); /* validates each string; may be NULL */
    const struct fields_shape *shape;                       /* JSON; NULL: any value */
    /* REDACTED: this is the private key for the named certificate field; each requires the other */
    const char *certificate;
    /* Without FIELDS_REQUIRED: the field is required unless this field or group is given. */
    const char *required_unless;
    int since; /* the store format that introduced it; 0 up to state/commit/format_floor.h */
    const char *doc;
};

struct fields_table {
    const struct fields_field *v;
    size_t n;
};

/* Returns the fields of a kind, in output order. */
struct fields_table fields_of(enum model_kind kind);

/* Advances *f, which starts as NULL, to the next field with one of the roles. Returns false at the
 * end. */
bool fields_next(enum model_kind kind, unsigned roles, const struct fields_field **f);

/* Returns a new array with the names of those fields. */
json_t *fields_names(enum model_kind kind, unsigned roles) __attribute__((warn_unused_result));

/* Returns the field with that name in input from source, or NULL. Except in the store, the lookup
 * ignores case, "_" and "-". */
const struct fields_field *fields_find(enum model_kind kind, struct str name,
                                       enum model_source source);

/* Returns true if name equals known, ignoring case, "_" and "-". known may be NULL. */
bool fields_is_spelling(const char *known, struct str name);

/* Returns the member of object that has the name in any spelling, or NULL. */
json_t *fields_member(const json_t *object, const char *name);

/* Returns a shallow copy of the object in which each spelling of one of names, which ends with
 * NULL, is that name. If a name is given twice, adds a problem below path and returns NULL. */
json_t *fields_respell(json_t *object, const char *const *names, const char *path,
                       struct model_problems *problems) __attribute__((warn_unused_result));

/* Returns the kind's private key field, or NULL. */
const struct fields_field *fields_private_key(enum model_kind kind);

/* Returns the key under which object has the field, by the rules of configuration files; or
 * NULL. */
const char *fields_key_in(enum model_kind kind, json_t *object, const struct fields_field *f);

/* Returns true if name is a spelling of f's alias and not of its name. */
bool fields_is_alias(const struct fields_field *f, struct str name);

/* Returns the input, a new reference, that resets a FIELDS_KEEP_IF_OMITTED field. */
json_t *fields_reset_value(const struct fields_field *f);

/* Returns true if f is required in this input, which may use any spelling. */
bool fields_is_required_in(const struct fields_field *f, json_t *input);

/* Returns true if the field of r is empty or has its default. */
bool fields_is_empty(const struct fields_field *f, const struct model_resource *r);

/* Returns the highest "since" of the fields that r sets, or 0. */
int fields_format(struct fields_table table, const struct model_resource *r);

/* Returns the canonical text of an ENUM value. */
const char *fields_choice_text(const struct fields_field *f, int64_t value);

#endif
