#include "state/change/gaps/gap_target.h"

#include "config/model/routes/backends.h"
#include "core/codec/json/json.h"
#include "core/codec/url_path.h"

enum { ENTRIES_COMPARED = 10 };

/* Sets the two bases to those of an endpoint that both entries have. Returns true if their paths may
 * meet there; otherwise it has tried all, and *is_shared tells whether there was one. */
static bool meet_at_endpoint(struct gap_scope *s, const struct guard_settings both[2],
                             const struct backends_entry entries[2], struct route_target ret[2],
                             bool *is_shared)
{
    json_t *a = gap_scope_endpoints(s, both[0].route->ns, entries[0].service);
    const json_t *b =
        a != NULL ? gap_scope_endpoints(s, both[1].route->ns, entries[1].service) : NULL;
    for (void *it = json_object_iter(a); it != NULL; it = json_object_iter_next(a, it)) {
        const json_t *other = json_object_get(b, json_object_iter_key(it));
        if (other == NULL)
            continue;
        *is_shared = true;
        ret[0] = route_target_of(both[0], entries[0], json_object_iter_value(it));
        ret[1] = route_target_of(both[1], entries[1], other);
        if (gap_target_may_meet(ret))
            return true;
    }
    return false;
}

bool gap_target_shared(struct gap_scope *s, const struct model_route *a,
                       const struct model_route *b, struct route_target ret[2])
{
    const struct guard_settings both[] = {{a, s->ns}, {b, s->ns}};
    bool is_shared = false;
    a = gap_scope_target(s, a);
    b = gap_scope_target(s, b);
    for (size_t i = 0; i < route_target_entry_count(a) && i < ENTRIES_COMPARED; i++) {
        for (size_t k = 0; k < route_target_entry_count(b) && k < ENTRIES_COMPARED; k++) {
            const struct backends_entry entries[] = {
                route_target_entry((struct guard_settings){a, s->ns}, i),
                route_target_entry((struct guard_settings){b, s->ns}, k)};
            if (meet_at_endpoint(s, both, entries, ret, &is_shared))
                return true;
        }
    }
    if (is_shared)
        return true;
    for (size_t i = 0; i < 2; i++) {
        const json_t *root =
            guard_settings_section((struct guard_settings){i == 0 ? a : b, s->ns}, "static.root");
        if (root == NULL)
            return false;
        ret[i] = route_target_of(both[i], (struct backends_entry){0}, root);
        ret[i].is_folder = true;
    }
    return str_starts(ret[0].base, ret[1].base) || str_starts(ret[1].base, ret[0].base);
}

/* Returns a text with which all paths that the target gets begin. */
static struct str fixed_start(const struct route_target *t, char out[GAP_TERMS_TEXT_MAX])
{
    char space[GAP_TERMS_TEXT_MAX];
    const struct str template = json_text_member(t->rewrite, "path");
    struct str rest = url_path_trim_slash(json_text_member(t->rewrite, "prefix"));
    if (template.len > 0)
        rest = str_slice(template, 0, str_index(template, '{', 0));
    else if (t->rewrite == NULL && !t->strips && t->paths->n == 1)
        rest = gap_terms_folder(t->paths->v[0], space);
    if (t->base.len + rest.len > GAP_TERMS_TEXT_MAX)
        return t->base;
    char *end = out;
    (void)str_copy_to(&end, t->base);
    (void)str_copy_to(&end, rest);
    return (struct str){out, (size_t)(end - out)};
}

bool gap_target_may_meet(const struct route_target both[2])
{
    char space[2][GAP_TERMS_TEXT_MAX];
    if (both[0].rewrite == NULL && both[1].rewrite == NULL && !both[0].strips && !both[1].strips &&
        str_eq(both[0].base, both[1].base))
        return false;
    const struct str a = fixed_start(&both[0], space[0]);
    const struct str b = fixed_start(&both[1], space[1]);
    return str_starts_nocase(a, b) || str_starts_nocase(b, a);
}
