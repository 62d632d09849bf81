/* Resource help: the usage of "dgate KIND" and "dgate KIND ACTION", generated from
 * config/model/fields/fields.h. */
#ifndef PROGRAMS_CLI_KIND_USAGE_H
#define PROGRAMS_CLI_KIND_USAGE_H

#include "config/model/model.h"
#include "core/base/usage.h"

struct action;
struct kind_usage;

struct kind_usage *kind_usage_create(enum model_kind kind);
void kind_usage_destroy(struct kind_usage *u);

/* Returns the usage of "dgate route", whose commands are the actions. */
const struct usage *kind_usage_top(const struct kind_usage *u);

/* Returns the usage of "dgate route create", whose options are the accepted fields. */
const struct usage *kind_usage_action(const struct kind_usage *u, const struct action *a);

#endif
