#include "config/routing/guard_source.h"

#include <string.h>

#include "config/model/policies/restrictions.h"

/* Returns the rest of the first tag that begins with start, or NULL. */
static const char *tag_after(const struct model_strings *tags, const char *start)
{
    for (size_t i = 0; i < tags->n; i++) {
        if (strncmp(tags->v[i], start, strlen(start)) == 0)
            return tags->v[i] + strlen(start);
    }
    return NULL;
}

const char *guard_source_provider(const struct model_strings *tags)
{
    if (tag_after(tags, "docker:Container/") != NULL)
        return "docker";
    for (size_t i = 0; i < tags->n; i++) {
        const struct str tag = str_of(tags->v[i]); /* kubernetes:KIND/NAMESPACE/NAME */
        if (str_starts(tag, STR("kubernetes:")) && str_contains(tag, STR("/")))
            return "kubernetes";
    }
    return NULL;
}

const char *guard_source_implied(const struct model_strings *tags)
{
    return tag_after(tags, RESTRICTIONS_SOURCE_TAG) == NULL ? guard_source_provider(tags) : NULL;
}

bool guard_source_decides(const struct model_route *route, const struct model_strings *tags)
{
    const char *own = tag_after(&route->tags, RESTRICTIONS_SOURCE_TAG);
    const char *other = tag_after(tags, RESTRICTIONS_SOURCE_TAG);
    other = other != NULL ? other : guard_source_implied(tags);
    return own != NULL ? other != NULL && strcmp(own, other) == 0
                       : guard_source_implied(&route->tags) != NULL;
}

const char *guard_source_site(const struct model_route *route)
{
    return tag_after(&route->tags, "from-site:");
}

bool guard_source_is_translated(const struct model_route *route)
{
    return tag_after(&route->tags, RESTRICTIONS_SOURCE_TAG) != NULL;
}
