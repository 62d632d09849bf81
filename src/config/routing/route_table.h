/* Route table: the routes of a router for one host pattern, or for any host. */
#ifndef CONFIG_ROUTING_ROUTE_TABLE_H
#define CONFIG_ROUTING_ROUTE_TABLE_H

#include "config/routing/router.h"

struct path_tree_node;
struct route_choices_entry;
struct route_input;

struct route_table {
    struct path_tree_node *patterns;
    struct path_tree_node *expressions; /* "~REGEX", below its literal prefix; NULL: none */
    struct guarded_paths *guarded;      /* the router's, for the same hosts; NULL: none */
};

void route_table_init(struct route_table *t);
void route_table_finish(struct route_table *t);
bool route_table_empty(const struct route_table *t);

/* See router_add_rule() and router_remove_rule(). entry->rule may be NULL. */
bool route_table_add(struct route_table *t, const struct route_choices_entry *entry,
                     struct str method) __attribute__((warn_unused_result));
void route_table_remove(struct route_table *t, const struct path_pattern *p, struct str method,
                        const void *target);

/* Like router_select(), but NO_METHOD means only that a pattern or a prefix of an expression
 * matches the path. With strict_methods, GET does not serve HEAD. */
enum router_result route_table_select(const struct route_table *t, struct route_input *in,
                                      bool strict_methods, struct router_match *ret);

/* Calls fn for the target of each pattern that matches the path, in a table without rules. Stops at
 * the first result other than NO_PATH and returns it; or TOO_COMPLEX at the work limit. */
typedef enum router_result (*route_table_target_fn)(void *user, void *target);
enum router_result route_table_each_target(const struct route_table *t, struct route_input *in,
                                           route_table_target_fn fn, void *user);

/* Calls fn for the method of each route that matches all but the request's method. */
typedef void (*route_table_method_fn)(void *user, struct str method);
void route_table_each_method(const struct route_table *t, struct route_input *in,
                             route_table_method_fn fn, void *user);

#endif
