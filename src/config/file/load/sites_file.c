#include "config/file/load/sites_file.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/file/load/file_canaries.h"
#include "config/file/load/file_tree.h"
#include "config/file/load/wrangler_projects.h"
#include "config/file/origins.h"
#include "config/file/sites/site_hints.h"
#include "config/model/fields/fields.h"
#include "core/base/file.h"
#include "core/codec/json/json_access.h"

/* Every process has the origins in its memory. */
enum { LOCATED_ROUTES_MAX = 2000 };

static json_t *locate_routes(const json_t *routes, const struct report *r)
{
    json_t *lines = routes != NULL ? json_object() : NULL;
    for (size_t i = 0; i < json_array_size(routes) && i < LOCATED_ROUTES_MAX; i++) {
        char path[32];
        json_t *route = json_array_get(routes, i);
        (void)snprintf(path, sizeof(path), "routes[%zu]", i);
        char *location = report_join(r->file, report_line(r, path), "");
        origins_add_route(lines, json_text_str(fields_member(route, "namespace")),
                          json_text_str(fields_member(route, "name")), str_of(location));
        free(location);
    }
    return lines;
}

struct sites sites_file_expand(json_t *tree, const char *path, struct report *r)
{
    char *dir = file_directory(path != NULL ? path : "");
    char *real = realpath(*dir != '\0' ? dir : ".", NULL);
    struct sites s = sites_expand(tree, real != NULL ? real : dir, file_tree_substitute, r);
    if (real == NULL && s.document != NULL)
        report_problem(r, "sites", "cannot find the directory of the file");
    s.given = json_copy(tree);
    const bool has_dirs = fields_member(fields_member(tree, "proxy"), "static_dirs") != NULL;
    if (r->is_applied)
        sites_add_late_tags(tree, &s);
    sites_merge(tree, &s);
    r->origins = s.origins;
    file_canaries_expand(tree, real != NULL ? real : dir, s.origins);
    file_canaries_tag(tree, s.file_tags);
    wrangler_projects_expand(tree, !has_dirs, r);
    s.route_count = json_array_size(fields_member(tree, "routes"));
    s.lines = locate_routes(fields_member(tree, "routes"), r);
    free(real);
    free(dir);
    return s;
}

json_t *sites_file_finish(struct sites *s, struct report *r)
{
    json_t *located =
        s->lines == NULL && s->origins != NULL ? json_object() : json_incref(s->lines);
    r->origins = NULL;
    json_each_member (path, place, s->origins) {
        char *location = report_location(r, json_string_value(place));
        json_put_str(located, path, str_of(location));
        free(location);
    }
    site_hints_add(s->given, r);
    sites_finish(s);
    return located;
}

static int line_of(const void *user, const char *place)
{
    return report_line(user, place);
}

json_t *sites_file_finish_packed(struct sites *s, struct report *r)
{
    r->origins = NULL;
    if (s->origins != NULL) {
        if (s->lines == NULL)
            s->lines = json_object();
        origins_pack(s->lines, s->origins, line_of, r);
        (void)json_object_clear(s->origins);
        json_put_shared(s->lines, SITES_LATE_TAGS, s->late_tags);
        if (json_object_size(s->file_tags) > 0)
            json_put_shared(s->lines, SITES_FILE_TAGS, s->file_tags);
    }
    return sites_file_finish(s, r);
}
