#include "policies/access/access_config.h"

#include <stdlib.h>

#include "base/mem.h"
#include "codec/ip_address.h"
#include "codec/json/json.h"
#include "http/tls/tls_identity.h"
#include "route/regexp.h"

struct access_config {
    struct ip_address_list allowed; /* empty: all clients */
    struct ip_address_list denied;
    bool needs_subject;
    struct regexp *subject; /* NULL if it does not compile: no subject matches */
    uint32_t intermediates_max;
};

static void read_ranges(struct ip_address_list *list, const json_t *ranges)
{
    for (size_t i = 0; i < json_array_size(ranges); i++)
        (void)!ip_address_list_add(list, json_text_str(json_array_get(ranges, i)));
}

struct access_config *access_config_create(const json_t *section)
{
    struct access_config *c = mem_alloc(sizeof(*c));
    read_ranges(&c->allowed, json_object_get(section, "allow"));
    read_ranges(&c->denied, json_object_get(section, "deny"));
    const json_t *subject = json_object_get(section, "clientSubject");
    const json_t *intermediates = json_object_get(section, "clientIntermediates");
    struct err e;
    c->needs_subject = subject != NULL;
    if (subject != NULL)
        (void)!regexp_create(json_text_str(subject), REGEXP_WHOLE, &c->subject, &e);
    c->intermediates_max =
        intermediates != NULL ? (uint32_t)json_integer_value(intermediates) : UINT32_MAX;
    return c;
}

void access_config_destroy(struct access_config *c)
{
    ip_address_list_finish(&c->allowed);
    ip_address_list_finish(&c->denied);
    regexp_unref(c->subject);
    free(c);
}

bool access_config_allows(const struct access_config *c, struct str client)
{
    struct ip_address a;
    return ip_address_parse(client, &a) && !ip_address_in_list(&a, &c->denied) &&
           (c->allowed.n == 0 || ip_address_in_list(&a, &c->allowed));
}

bool access_config_allows_certificate(const struct access_config *c,
                                      const struct tls_identity *peer)
{
    if (peer == NULL)
        return !c->needs_subject;
    return peer->intermediates <= c->intermediates_max &&
           (!c->needs_subject ||
            (c->subject != NULL && regexp_match(c->subject, peer->subject) == REGEXP_MATCH));
}
