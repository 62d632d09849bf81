/* Series as the nodes of a cluster send them to each other: with whole histograms, so that quantiles of their sum are right. */
#ifndef ADMIN_ADMIN_SUMS_H
#define ADMIN_ADMIN_SUMS_H

#include <jansson.h>

#include "admin/admin_series.h"

struct store_read;

/* A new array of those in which something is counted. kind: NODE_SERIES_KIND_COUNT for all; ns: "" for all. */
json_t *admin_sums_write(const struct admin_series *s, struct store_read *read,
                         enum node_series_kind kind, struct str ns);

/* Adds such an array to series that were opened empty. */
void admin_sums_read(struct admin_series *s, const json_t *rows);

#endif
