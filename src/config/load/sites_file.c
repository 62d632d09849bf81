#include "config/load/sites_file.h"

#include <stdlib.h>

#include "codec/json/json.h"
#include "config/file_text.h"

struct sites sites_file_expand(json_t *tree, const char *path, struct report *r)
{
    char *dir = file_text_directory(path != NULL ? path : "");
    char *real = realpath(*dir != '\0' ? dir : ".", NULL);
    const struct sites s = sites_expand(tree, real != NULL ? real : dir, r);
    if (real == NULL && s.document != NULL)
        report_problem(r, "sites", "cannot find the directory of the file");
    sites_merge(tree, &s);
    r->origins = s.origins;
    free(real);
    free(dir);
    return s;
}

json_t *sites_file_finish(struct sites *s, struct report *r)
{
    const char *path = NULL;
    json_t *place = NULL;
    json_t *located = s->origins != NULL ? json_object() : NULL;
    r->origins = NULL;
    json_object_foreach(s->origins, path, place)
    {
        char *location = report_location(r, json_string_value(place));
        (void)json_object_set_new(located, path, json_text_string(str_of(location)));
        free(location);
    }
    sites_finish(s);
    return located;
}
