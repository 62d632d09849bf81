/* Variables: the table of request variables, and their names in braces in a template, such as
 * "/movies/{id}". Braces around anything but a name are literal. */
#ifndef CONFIG_MODEL_POLICIES_POLICIES_VARIABLES_H
#define CONFIG_MODEL_POLICIES_POLICIES_VARIABLES_H

#include <jansson.h>

#include "core/base/str.h"

enum variable_id {
    VARIABLE_NONE, /* a path parameter, or unknown */
#define X(id, ...) VARIABLE_##id,
#include "config/model/policies/policies_variables.def"
#undef X
    VARIABLE_COUNT,
};

enum variable_flag {
    VARIABLE_ENCODED = 1, /* the value can stand in a path as it is */
    VARIABLE_CHOSEN = 2,  /* the client chooses it, independently of the path */
    VARIABLE_NAMES_HOST = 4,
    VARIABLE_AFTER_AUTH = 8, /* it has no value before authentication */
    VARIABLE_IDENTITY = 16,  /* it says who the caller is */
    VARIABLE_RESERVED = 32,  /* it precedes a path parameter of the same name */
};

struct variable_row {
    const char *name;
    const char *doc;
    unsigned flags;
};

/* A resolved name. */
struct variable {
    enum variable_id id;
    bool is_upstream;    /* HEADER, COOKIE: with the changes of modules and policies */
    struct str argument; /* NAME of request.header.NAME */
};

const struct variable_row *policies_variables_row(enum variable_id id);

static inline bool policies_variables_is(enum variable_id id, enum variable_flag flag)
{
    return (policies_variables_row(id)->flags & (unsigned)flag) != 0;
}

/* The result borrows from name. */
struct variable policies_variables_find(struct str name);

/* Returns true if error pages have the variable. Other names may be part of a page's scripts. */
bool policies_variables_is_for_pages(enum variable_id id);

/* Consumes *rest up to and including its next variable, and sets the text before it and its name.
 * Returns false, with no change, if there is none. {brace.open} stands for "{": the text then ends
 * with that brace, and the name is empty. */
bool policies_variables_next(struct str *rest, struct str *literal, struct str *name);

/* Returns true if the template has a variable with that flag. */
bool policies_variables_has(struct str template, enum variable_flag flag);

#endif
