/* Known mistakes: settings that are valid one by one, but do not do what they say. They depend only on
 * a resource and its namespace. A write rejects them, and the requests of a stored resource with one
 * fail. The tag "accept:NAME" says that one is intended. docs/guides/security/guards.md names each. */
#ifndef CONFIG_ROUTING_KNOWN_MISTAKES_H
#define CONFIG_ROUTING_KNOWN_MISTAKES_H

#include "config/model/policies/guard_settings.h"

enum { KNOWN_MISTAKES_FIELD_SIZE = 256, KNOWN_MISTAKES_TEXT_SIZE = 1100 };

struct known_mistake {
    const char *name;
    bool unless_certificate; /* it is none for a client with a verified certificate */
    char field[KNOWN_MISTAKES_FIELD_SIZE];
    char text[KNOWN_MISTAKES_TEXT_SIZE]; /* names the fix, and the tag */
};

/* These return true after they have described the first mistake. */

/* Leaves out those of the namespace alone. One with unless_certificate comes last. */
bool known_mistakes_of_route(struct guard_settings s, struct known_mistake *ret);

/* For a namespace or a service. Other kinds have no mistakes of their own. */
bool known_mistakes_of_resource(const struct model_resource *r, struct known_mistake *ret);

/* Finds a mistake that fails the route's requests: its own, or one in a policy that it inherits. A
 * route of the Docker provider or the Kubernetes controller has none, because those translate what
 * another system has accepted. */
bool known_mistakes_in_effect(struct guard_settings s, struct known_mistake *ret);

/* Returns the name of a secret header of the route that lists no services, or NULL. */
const char *known_mistakes_unbound_secret(struct guard_settings s);

#endif
