/* Route match fields: hosts, when and order. docs/guides/traffic/routing.md has their meaning,
 * and config/routing/route_rule.h their compiled form. */
#ifndef CONFIG_MODEL_ROUTES_ROUTE_MATCH_H
#define CONFIG_MODEL_ROUTES_ROUTE_MATCH_H

#include "config/model/fields/fields.h"

enum {
    ROUTE_MATCH_ORDER_MAX = 1024,    /* bytes */
    ROUTE_MATCH_CONDITIONS_MAX = 16, /* per source */
    ROUTE_MATCH_NAME_MAX = 256,      /* bytes */
    ROUTE_MATCH_VALUE_MAX = 4096,    /* bytes */
    /* Hosts times paths times methods, for a route with hosts, conditions or an order. */
    ROUTE_MATCH_ENTRIES_MAX = 4096,
};

/* The members of "when" that have conditions by name, in the order of their precedence. */
enum route_match_source {
    ROUTE_MATCH_HEADERS,
    ROUTE_MATCH_QUERY,
    ROUTE_MATCH_COOKIES,
    ROUTE_MATCH_SOURCES,
};

/* Returns the member's name, such as "headers". */
const char *route_match_source_name(enum route_match_source source);

/* Returns the addresses and CIDR ranges of "when.clients", or NULL. It is one condition, which
 * precedes the sources. when may be NULL. */
const json_t *route_match_clients(const json_t *when);

/* One valid condition, in any of its notations. Borrows from the JSON value. */
struct route_match_condition {
    const json_t *exact; /* a string or a list of strings; NULL: none */
    struct str regex;    /* empty: none */
    bool is_absent;      /* present: false */
    bool ignores_case;
};
struct route_match_condition route_match_condition_of(const json_t *value);

/* Returns the exact value at index i, or NULL after the last. */
const json_t *route_match_value(const struct route_match_condition *c, size_t i);

/* For the field table. The route compiler checks regular expressions. */
extern const struct fields_shape route_match_when_shape;
enum err_code route_match_check_host(struct str text, struct err *e);
enum err_code route_match_check_order(struct str text, struct err *e);

/* Returns a hash of the conditions that ignores their notation; 0 for NULL. */
uint64_t route_match_digest(const json_t *when);

/* Returns true if both have equivalent conditions. */
bool route_match_same_conditions(const struct model_route_match *a,
                                 const struct model_route_match *b);

/* Returns true if nothing but path and method could tell the routes apart: they have the same
 * conditions and order, and a common entry in hosts or no hosts. */
bool route_match_conflict(const struct model_route *a, const struct model_route *b);
bool route_match_fields_conflict(const struct model_route_match *a,
                                 const struct model_route_match *b);

#endif
