#include "state/change/pipeline/change_precondition.h"

#include "config/model/site_credentials.h"

static bool revision_matches(uint64_t expected, uint64_t revision)
{
    if (expected == CHANGE_ABSENT)
        return revision == 0;
    if (expected == CHANGE_PRESENT)
        return revision != 0;
    return expected == CHANGE_ANY || revision == expected;
}

/* A set also deletes a given revision of a resource in no set. Site credentials follow their
 * collection. */
static bool may_delete(const struct change_part *e, struct str set)
{
    return str_eq(str_of(e->set), set) || site_credentials_is_document(&e->ref) ||
           (e->set == NULL && e->revision != 0 && e->expected == e->revision);
}

enum err_code change_precondition_set(const struct change_parts *p, const char *name,
                                      uint64_t expected, uint64_t revision, struct err *error)
{
    const struct str set = str_of(name);
    if (set.len == 0)
        return ERR_OK;
    if (!revision_matches(expected, revision))
        return err_set(error, ERR_CHANGED, "the members of the set %s were changed concurrently",
                       name);
    for (size_t i = 0; i < p->n; i++) {
        const struct change_part *e = &p->v[i];
        if (e->command == CHANGE_DELETE && !may_delete(e, set))
            return err_set(error, ERR_CHANGED, "%s: removed from the set concurrently", e->label.p);
    }
    return ERR_OK;
}

/* Puts the current resource into the result. */
static void show_before(const struct change_part *e, bool hides_fields,
                        struct change_result *result)
{
    if (e->before == NULL)
        return;
    result->stored = model_encode(e->before, hides_fields ? MODEL_TO_LOG : MODEL_TO_API);
    result->revision = e->revision;
}

enum err_code change_precondition_items(const struct change_parts *p, bool hides_fields,
                                        struct change_result *result)
{
    struct err *error = &result->error;
    for (size_t i = 0; i < p->n; i++) {
        const struct change_part *e = &p->v[i];
        const bool lone_delete = p->n == 1 && e->command == CHANGE_DELETE;
        if (revision_matches(e->expected, e->revision) ||
            (lone_delete && e->revision == 0)) /* reported as NOT_FOUND instead */
            continue;
        if (p->n == 1)
            show_before(e, hides_fields, result);
        if (e->revision == 0)
            return err_set(error, ERR_CHANGED, "%s: does not exist", e->label.p);
        if (e->expected == CHANGE_ABSENT)
            return err_set(error, ERR_CHANGED, "%s: already exists", e->label.p);
        return err_set(error, ERR_CHANGED, "%s: modified since it was read", e->label.p);
    }
    return ERR_OK;
}
