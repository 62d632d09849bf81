/* The fields of users and tokens. */
#include "config/model/fields/checks.h"
#include "config/model/fields/expiry.h"
#include "config/model/fields/fields_rows.h"

#define ROLES_FIELD(member)                                                                        \
    {                                                                                              \
        .name = "roles", .type = FIELDS_ROLES, .flags = FIELDS_REQUIRED, AT(member),               \
        .doc = "role per namespace: admin, editor or viewer; * stands for all other "              \
               "namespaces"                                                                        \
    }

static const struct fields_field user_fields[] = {
    NAME_FIELD(user.name, "user"),
    {.name = "password",
     .type = FIELDS_STRING,
     .output = FIELDS_REDACTED,
     .flags = FIELDS_REQUIRED,
     AT(user.password),
     .max = MODEL_PASSWORD_MAX,
     .check = checks_secret,
     .doc = "password, or its hash from dgate hash-password; only a hash is stored"},
    ROLES_FIELD(user.roles),
    TIME_FIELD("createdAt", "created_at", user.created_at,
               "creation time; set by the server, ignored on input"),
    TIME_FIELD("updatedAt", "updated_at", user.updated_at,
               "time of the last update; set by the server, ignored on input"),
    TAGS_FIELD(user.tags),
};
const struct fields_table fields_account_users = {user_fields, ARRAY_LEN(user_fields)};

static const struct fields_field token_fields[] = {
    NAME_FIELD(token.name, "token"),
    ROLES_FIELD(token.roles),
    {.name = "expiresAt",
     .alias = "expires_at",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(token.expires_at),
     .max = MODEL_NAME_MAX,
     .check = expiry_check,
     .doc = "expiry: a time such as 2027-01-31T12:00:00Z, a date, or a duration from now "
            "such as 90d; empty: never"},
    TIME_FIELD("createdAt", "created_at", token.created_at,
               "creation time; set by the server, ignored on input"),
    TIME_FIELD("updatedAt", "updated_at", token.updated_at,
               "time of the last update; set by the server, ignored on input"),
    {.name = "lastUsedAt",
     .alias = "last_used_at",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_SERVER_SET | FIELDS_LISTED,
     AT(token.last_used_at),
     .max = MODEL_NAME_MAX,
     .doc = "time of the last use; set by the server, ignored on input"},
    {.name = "digest",
     .type = FIELDS_STRING,
     .output = FIELDS_INTERNAL,
     AT(token.digest),
     .max = MODEL_NAME_MAX,
     .doc = "SHA-256 of the token"},
    TAGS_FIELD(token.tags),
};
const struct fields_table fields_account_tokens = {token_fields, ARRAY_LEN(token_fields)};
