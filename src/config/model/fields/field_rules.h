/* Field rules: collects the violations of rules between the fields of one resource. */
#ifndef CONFIG_MODEL_FIELDS_FIELD_RULES_H
#define CONFIG_MODEL_FIELDS_FIELD_RULES_H

#include <stdbool.h>

struct model_problems;

struct field_rules {
    const char *base; /* path of the resource; may be empty */
    struct model_problems *problems;
    bool broken;
};

/* Adds a problem at base.field, and sets broken. */
void field_rules_report(struct field_rules *r, const char *field, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The same for a valid value that does not fit the other fields. */
void field_rules_conflict(struct field_rules *r, const char *field, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

#endif
