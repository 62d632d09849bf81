/* The fields of modules and their data: collections, documents and secrets. */
#include "config/model/fields/checks.h"
#include "config/model/fields/fields_rows.h"
#include "config/model/modules/canary_settings.h"
#include "config/model/modules/module_bindings.h"
#include "config/model/policies/policies_checks.h"
#include "core/base/time_units.h"
#include "core/codec/cron.h"

static const struct fields_choice module_types[] = {
    {"typescript", MODEL_MODULE_TYPESCRIPT},
    {"javascript", MODEL_MODULE_JAVASCRIPT},
    {"ts", MODEL_MODULE_TYPESCRIPT},
    {"js", MODEL_MODULE_JAVASCRIPT},
    {NULL, 0},
};

static const struct fields_choice module_scopes[] = {
    {"route", MODEL_MODULE_SCOPE_ROUTE},
    {"namespace", MODEL_MODULE_SCOPE_NAMESPACE},
    {NULL, 0},
};

static const struct fields_choice module_apis[] = {
#define X(name, text) {text, MODEL_MODULE_API_##name},
    MODEL_MODULE_APIS(X)
#undef X
        {NULL, 0},
};

static const struct fields_choice canary_actions[] = {
    {"auto", CANARY_SETTINGS_AUTO},
    {"rollback", CANARY_SETTINGS_ROLLBACK},
    {"warn", CANARY_SETTINGS_WARN},
    {NULL, 0},
};

static const struct fields_choice visibilities[] = {
    {"namespace", MODEL_VISIBILITY_NAMESPACE},
    {"public", MODEL_VISIBILITY_PUBLIC},
    {"private", MODEL_VISIBILITY_PRIVATE},
    {NULL, 0},
};

static const struct fields_choice collection_types[] = {{"document", 0}, {NULL, 0}};

/* A module limit; 0 selects the server's limit and is omitted from output. */
#define MODULE_LIMIT_FIELD(field, snake, member, kind, high, text)                                 \
    {                                                                                              \
        .name = "limits." field, .alias = (snake), .type = (kind), .output = FIELDS_OMIT_EMPTY,    \
        AT(module.limits.member), .max = (high), .doc = (text)                                     \
    }

/* Fields of a canary module. */
#define CANARY_SHARE_FIELD(field, snake, member, high, initial, text)                              \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_INT, .output = FIELDS_OMIT_EMPTY,        \
        AT(member), .unit = SCALAR_SHARE, .max = (int64_t)SCALAR_PERCENT * (high),                 \
        .default_int = (int64_t)SCALAR_PERCENT * (initial), .doc = (text)                          \
    }

#define CANARY_MATCH_FIELD(field, member, text)                                                    \
    {                                                                                              \
        .name = (field), .type = FIELDS_STRING, .output = FIELDS_OMIT_EMPTY, AT(member),           \
        .max = MODEL_NAME_MAX, .check = policies_checks_name_value, .doc = (text)                  \
    }

#define CANARY_ACTION_FIELD(field, snake, member, text)                                            \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_ENUM, .output = FIELDS_OMIT_EMPTY,       \
        AT(member), .choices = canary_actions, .doc = (text)                                       \
    }

static const struct fields_field module_fields[] = {
    NAME_FIELD(module.name, "module"),
    NS_FIELD(module.ns),
    {.name = "payload",
     .type = FIELDS_SOURCE,
     .flags = FIELDS_REQUIRED,
     AT(module.payload),
     .max = MODEL_SOURCE_MAX,
     .doc = "source in base64; payloadRaw takes plain text"},
    {.name = "payloadRaw",
     .alias = "payload_raw",
     .type = FIELDS_RAW_SOURCE,
     .output = FIELDS_INPUT_ONLY,
     AT(module.payload),
     .max = MODEL_SOURCE_MAX,
     .doc = "source as plain text, instead of payload"},
    {.name = "payloadFile",
     .alias = "payload_file",
     .type = FIELDS_REJECTED,
     .output = FIELDS_INPUT_ONLY,
     .reject_reason =
         "only a configuration file can name a source file; give payload or payloadRaw",
     .doc = "in a configuration file: path of the source, relative to that file, instead "
            "of payload"},
    {.name = "moduleType",
     .alias = "module_type",
     .type = FIELDS_ENUM,
     AT(module.type),
     .default_int = MODEL_MODULE_TYPESCRIPT,
     .choices = module_types,
     .doc = "source language"},
    {.name = "moduleApi",
     .alias = "module_api",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(module.api),
     .default_int = MODEL_MODULE_API_AUTO,
     .choices = module_apis,
     .doc = "version of the ctx API; auto: detected from the source"},
    {.name = "scope",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(module.scope),
     .default_int = MODEL_MODULE_SCOPE_ROUTE,
     .choices = module_scopes,
     .doc = "route: each route has its own instance of the module, with its own top-level "
            "variables; namespace: all routes share one. Without it, a file that a site lists has "
            "one per site"},
    BOOL_FIELD("background", NULL, module.background, .output = FIELDS_OMIT_EMPTY,
               .doc = "its timers outlive their request, and end with the module's instance"),
    BOOL_FIELD("workersMode", "workers_mode", module.is_worker, .output = FIELDS_OMIT_EMPTY,
               .doc = "runs the module as Cloudflare Workers would: with bindings, the service "
                      "worker syntax and CF-Connecting-IP"),
    {.name = "bindings",
     .type = FIELDS_JSON,
     .output = FIELDS_OMIT_EMPTY,
     AT(module.bindings),
     .shape = &module_bindings_shape,
     .doc = "with workersMode: the members of env by name, each {value}, {kv}, {service}, "
            "{hyperdrive}, {rateLimit} or {assets}"},
    MODULE_LIMIT_FIELD("cpu", "limits.cpu_ms", cpu_ns, FIELDS_DURATION, NS_PER_HOUR,
                       "CPU time limit of one call; 0: limits.module_cpu_ms"),
    MODULE_LIMIT_FIELD("wall", "limits.wall_ms", wall_ns, FIELDS_DURATION, NS_PER_HOUR,
                       "wall time limit of one call; 0: limits.module_wall_ms"),
    {.name = "limits.body",
     .type = FIELDS_INT,
     .unit = SCALAR_BYTES,
     .output = FIELDS_OMIT_EMPTY,
     AT(module.limits.body),
     .max = (int64_t)256 * 1024 * 1024,
     .doc = "maximum size in bytes of a body that is read or written; 0: limits.module_body_max"},
    MODULE_LIMIT_FIELD("fetches", NULL, fetches, FIELDS_INT, 10000,
                       "maximum fetch() calls per request; 0: limits.module_fetches"),
    MODULE_LIMIT_FIELD("timers", NULL, timers, FIELDS_INT, 10000,
                       "maximum active timers per request; 0: limits.module_timers"),
    MODULE_LIMIT_FIELD("logRate", "limits.log_rate", log_rate, FIELDS_INT, 1000 * 1000,
                       "maximum log lines per second; 0: limits.module_log_rate"),
    {.name = "schedules",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(module.schedules),
     .max = CRON_TEXT_MAX,
     .check = cron_check,
     .doc = "cron expressions (five fields, UTC) at which the module's scheduled() is called; at "
            "most 16"},
    {.name = "versionOf",
     .standard = "canaryOf",
     .alias = "version_of",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(module.version_of),
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .doc = "makes this module a canary of another one in the same namespace, on all its "
            "routes"},
    {.name = "share",
     .standard = "percent",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     AT(module.share),
     .unit = SCALAR_SHARE,
     .max = INT64_C(100) * SCALAR_PERCENT,
     .doc = "percentage of callers (or client addresses, without authentication) that get "
            "the canary; the assignment is sticky"},
    CANARY_MATCH_FIELD("header", module.header,
                       "requests with this header also get the canary: NAME or NAME=VALUE"),
    CANARY_MATCH_FIELD("cookie", module.cookie,
                       "requests with this cookie also get the canary: NAME or NAME=VALUE"),
    CANARY_SHARE_FIELD("maxErrors", "max_errors", module.max_errors, 100, 5,
                       "percentage points by which the canary's error rate may exceed the stable "
                       "module's before it is rolled back"),
    CANARY_SHARE_FIELD("maxCpu", "max_cpu", module.max_cpu, 100000, 300,
                       "maximum CPU time of the canary, in percent of the stable module's; 0: no "
                       "limit"),
    CANARY_ACTION_FIELD("onClientErrors", "on_client_errors", module.on_client_errors,
                        "reaction to a jump in the canary's 4xx other than 401, 403 and 429; auto: "
                        "rollback"),
    CANARY_ACTION_FIELD("onLatency", "on_latency", module.on_latency,
                        "reaction to a jump in the canary's median latency; auto: rollback"),
    CANARY_ACTION_FIELD("onRejections", "on_rejections", module.on_rejections,
                        "reaction to a jump in the canary's 401, 403 and 429; auto: warn"),
    {.name = "optionsSchema",
     .alias = "options_schema",
     .type = FIELDS_JSON,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_NULL_CLEARS,
     AT(module.options_schema),
     .doc = "JSON Schema of the module's options on a route; null removes it, and omitting it "
            "keeps the stored one"},
    {.name = "compiled",
     .type = FIELDS_JSON,
     .output = FIELDS_INTERNAL,
     AT(module.compiled),
     .doc = "compiled form of the source"},
    TAGS_FIELD(module.tags),
    HIDDEN_FIELDS_FIELD(module.hidden_fields),
};
const struct fields_table fields_module_table = {module_fields, ARRAY_LEN(module_fields)};

static const struct fields_field collection_fields[] = {
    NAME_FIELD(collection.name, "collection"),
    NS_FIELD(collection.ns),
    {.name = "schema",
     .type = FIELDS_JSON,
     AT(collection.schema),
     .doc = "JSON Schema of the documents, or null"},
    /* Format 16 stores every value, and reads a missing one as public. So the default needs no
     * newer format. */
    {.name = "visibility",
     .flags = FIELDS_STORED_IF_SET,
     .role = FIELDS_RESTRICTS,
     .type = FIELDS_ENUM,
     AT(collection.visibility),
     .default_int = MODEL_VISIBILITY_NAMESPACE,
     .choices = visibilities,
     .doc = "who reads the documents: the namespace's modules and the admin API; with public, "
            "also the modules of other namespaces; with private, only its own modules"},
    {.name = "type",
     .type = FIELDS_ENUM,
     AT(collection.type),
     .choices = collection_types,
     .doc = "collection type"},
    TAGS_FIELD(collection.tags),
    HIDDEN_FIELDS_FIELD(collection.hidden_fields),
};
const struct fields_table fields_module_collections = {collection_fields,
                                                       ARRAY_LEN(collection_fields)};

static const struct fields_field document_fields[] = {
    {.name = "id",
     .type = FIELDS_STRING,
     .flags = FIELDS_REQUIRED,
     AT(document.id),
     .max = MODEL_DOCUMENT_ID_MAX,
     .check = checks_document_id,
     .doc = "ID, unique within the collection"},
    TIME_FIELD("createdAt", "created_at", document.created_at,
               "creation time; set by the server, ignored on input"),
    TIME_FIELD("updatedAt", "updated_at", document.updated_at,
               "time of the last update; set by the server, ignored on input"),
    NS_ALIAS_FIELD(document.ns, "NamespaceName"),
    {.name = "collection",
     .config_alias = "CollectionName",
     .type = FIELDS_STRING,
     .flags = FIELDS_REQUIRED,
     AT(document.collection),
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .doc = "collection it belongs to"},
    {.name = "data",
     .type = FIELDS_JSON,
     .flags = FIELDS_REQUIRED,
     AT(document.data),
     .doc = "any JSON value"},
};
const struct fields_table fields_module_documents = {document_fields, ARRAY_LEN(document_fields)};

static const struct fields_field secret_fields[] = {
    NAME_FIELD(secret.name, "secret"),
    NS_ALIAS_FIELD(secret.ns, "NamespaceName"),
    {.name = "data",
     .type = FIELDS_STRING,
     .output = FIELDS_REDACTED,
     .flags = FIELDS_REQUIRED,
     AT(secret.data),
     .max = SECRET_MAX,
     .check = checks_secret,
     .doc = "the secret text; never shown again"},
    {.name = "dataFile",
     .alias = "data_file",
     .type = FIELDS_REJECTED,
     .output = FIELDS_INPUT_ONLY,
     .flags = FIELDS_CONFIG_ONLY,
     .reject_reason = "only a configuration file can name a file; give data instead",
     .doc = "path of a file with the text; a final newline is dropped"},
    TIME_FIELD("createdAt", "created_at", secret.created_at,
               "creation time; set by the server, ignored on input"),
    TIME_FIELD("updatedAt", "updated_at", secret.updated_at,
               "time of the last update; set by the server, ignored on input"),
    TAGS_FIELD(secret.tags),
};
const struct fields_table fields_module_secrets = {secret_fields, ARRAY_LEN(secret_fields)};
