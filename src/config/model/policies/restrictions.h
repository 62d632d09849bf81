/* Restrictions: the settings that decide who gets into a route. The policy table defines them
 * (policies_field.guard). Every warning and status about guards asks this file. */
#ifndef CONFIG_MODEL_POLICIES_RESTRICTIONS_H
#define CONFIG_MODEL_POLICIES_RESTRICTIONS_H

#include "config/model/policies/guard_settings.h"
#include "config/model/policies/policies.h"

/* Stands for the guard modules in place of a policy's name. Compare it by address. */
extern const char restrictions_guards[];

/* A route with this tag omits the guards of other routes on purpose. Its own cover only its paths. */
#define RESTRICTIONS_BYPASS_TAG "accept:path_bypass"
/* With this one it omits only their guard modules. */
#define RESTRICTIONS_NO_GUARD_TAG "guard:false"
/* Starts the tag of a translator's routes, whose guards do not cover each other. */
#define RESTRICTIONS_SOURCE_TAG "guard-source:"

/* A restriction that a route lacks. All members are borrowed. */
struct restrictions_lack {
    const char *policy; /* "auth"; NULL: none */
    const char *field;  /* the path of a field in it; NULL: the whole policy */
    struct str element; /* the element of that field; may be empty */
    bool is_replaced;   /* the route has chosen a policy of its own */
};

struct restrictions_query {
    struct guard_settings a;
    struct guard_settings b;
    const char *policy; /* compare only this one; NULL: all */
    /* A policy that b has chosen may admit other callers than a's, but not anyone, nor omit a rule. It has
     * chosen its own policies, except those that equal these. May be NULL. */
    const json_t *inherited;
    bool inherits_false; /* a "false" among those is not its choice either */
    /* Clients choose between the two. If a has another way to log in, b's counts as chosen. */
    bool may_be_alternative;
};

/* Returns the first restriction of a that b lacks. b lacks no policy that it sets to false, and none
 * if it rejects every request. */
struct restrictions_lack restrictions_lacking(const struct restrictions_query *q);

/* Returns true if a route without policies would lack any. */
bool restrictions_any(struct guard_settings s);

/* Returns true if the route ends one on purpose, as with "auth: false". */
bool restrictions_has_exception(const struct model_route *route);

/* Returns the name of a policy of the route that responds in that way, or NULL. */
const char *restrictions_responder(struct guard_settings s, enum policies_response way);

/* Returns true if the route rejects every request, or has a fixed response that guarded has not. */
bool restrictions_turns_away(struct guard_settings s, struct guard_settings guarded);

/* Returns true if the route's early responses wait for its limits, its login and its guard modules. */
bool restrictions_hold_responses(struct guard_settings s);

/* Returns true if the route has an access, auth or guard module of its own. */
bool restrictions_has_own(const struct model_route *route);

/* Returns true if other spellings must not bypass the route, whatever the server's settings say. */
bool restrictions_guard_spellings(const struct model_route *route);

/* Returns true if there is the tag "accept:GAP". */
bool restrictions_accepts(const struct model_strings *tags, const char *gap);

/* Returns a new array of the ways in which the route keeps anonymous clients out, such as "jwt". */
json_t *restrictions_names(struct guard_settings s) __attribute__((warn_unused_result));

/* Writes a lack as users write it: "auth.oidc.emailDomains", or "access.deny 10.0.0.0/8". */
enum { RESTRICTIONS_TEXT_SIZE = 192 };
const char *restrictions_describe(struct restrictions_lack lack, char out[RESTRICTIONS_TEXT_SIZE]);

/* Returns the name of the guard gap of a policy that replaces another and lacks one of its rules. */
const char *restrictions_gap(const char *policy);

#endif
