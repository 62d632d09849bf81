/* Field rows: the tables of the kinds, and the macros that they share. Internal to model/fields*.c. */
#ifndef CONFIG_MODEL_FIELDS_FIELDS_ROWS_H
#define CONFIG_MODEL_FIELDS_FIELDS_ROWS_H

#include <assert.h>

#include "config/model/fields/checks.h"
#include "config/model/fields/fields.h"
#include "core/base/container.h"

extern const struct fields_table fields_namespace_table;
extern const struct fields_table fields_namespace_domains;
extern const struct fields_table fields_service_table;
extern const struct fields_table fields_route_table;
extern const struct fields_table fields_module_table;
extern const struct fields_table fields_module_collections;
extern const struct fields_table fields_module_documents;
extern const struct fields_table fields_module_secrets;
extern const struct fields_table fields_listener_table;
extern const struct fields_table fields_account_users;
extern const struct fields_table fields_account_tokens;

#define AT(member) .offset = offsetof(struct model_resource, member)

enum { TEXT_MAX = 2048, SECRET_MAX = 65536, HOST_MAX = 253 };

#define NAME_FIELD(member, what)                                                                   \
    {                                                                                              \
        .name = "name", .role = FIELDS_NEUTRAL, .works_on_tcp = true, .type = FIELDS_STRING,       \
        .flags = FIELDS_REQUIRED, AT(member), .max = MODEL_NAME_MAX, .check = checks_name,         \
        .doc = "name of the " what                                                                 \
    }
#define NS_FIELD(member) NS_ALIAS_FIELD(member, NULL)
#define NS_ALIAS_FIELD(member, in_config)                                                          \
    {                                                                                              \
        .name = "namespace", .role = FIELDS_NEUTRAL, .works_on_tcp = true,                         \
        .config_alias = (in_config), .type = FIELDS_STRING, .flags = FIELDS_REQUIRED | FIELDS_NS,  \
        AT(member), .max = MODEL_NAME_MAX, .check = checks_name, .doc = "namespace it belongs to"  \
    }
#define TAGS_FIELD(member)                                                                         \
    {                                                                                              \
        .name = "tags", .role = FIELDS_NEUTRAL, .works_on_tcp = true, .type = FIELDS_STRINGS,      \
        .output = FIELDS_OMIT_EMPTY, .flags = FIELDS_UNIQUE, AT(member), .max = MODEL_NAME_MAX,    \
        .check = checks_name, .doc = "free-form labels"                                            \
    }
/* See config/model/operations/hidden_fields.h. */
#define HIDDEN_FIELDS_FIELD(member)                                                                \
    {                                                                                              \
        .name = "hiddenFields", .role = FIELDS_NEUTRAL, .works_on_tcp = true, .type = FIELDS_JSON, \
        .output = FIELDS_INTERNAL, AT(member), .since = 17,                                        \
        .doc = "paths of the values that came from secret variables"                               \
    }
#define TIME_FIELD(field, snake, member, text)                                                     \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_STRING, .output = FIELDS_OMIT_EMPTY,     \
        .flags = FIELDS_SERVER_SET, AT(member), .max = MODEL_NAME_MAX, .doc = (text)               \
    }
#define BOOL_FIELD(field, snake, member, ...)                                                      \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_BOOL, AT(member), __VA_ARGS__            \
    }
#define BODY_MAX_FIELD(member, text)                                                               \
    {                                                                                              \
        .name = "maxRequestBody", .role = FIELDS_BODY_LIMIT, .alias = "max_request_body",          \
        .type = FIELDS_INT, .unit = SCALAR_BYTES, .output = FIELDS_OMIT_EMPTY, AT(member),         \
        .max = INT64_C(1) << 50, .doc = (text)                                                     \
    }
#define CONFIG_FILE_FIELD(field, snake, reason)                                                    \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_REJECTED, .role = FIELDS_NEUTRAL,        \
        .output = FIELDS_INPUT_ONLY, .flags = FIELDS_CONFIG_ONLY, .reject_reason = (reason),       \
        .doc = "path of a PEM file"                                                                \
    }
#define POLICIES_FIELD(member, text)                                                               \
    {                                                                                              \
        .name = "policies", .role = FIELDS_HAS_GUARDS, .works_on_tcp = true,                       \
        .type = FIELDS_POLICIES, .output = FIELDS_OMIT_EMPTY, AT(member), .doc = (text)            \
    }
#define PEM_FILE "only a configuration file can name a file; give the PEM text instead"

#endif
