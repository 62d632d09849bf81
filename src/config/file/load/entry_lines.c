/* Every process has the origins in its memory. So an entry's lines stay JSON text until they are
 * needed, and omit the fields on the entry's own line. */
#include "config/file/load/entry_lines.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/file/origins.h"
#include "config/model/fields/fields.h"
#include "core/codec/json/json_access.h"

#define MEMBER "entry lines"

enum { NAME_SIZE = 384, ENTRY_PATH_SIZE = 64 };

static bool is_disabled;

struct entry {
    const struct report *r;
    enum model_kind kind;
    char path[ENTRY_PATH_SIZE]; /* "routes[3]" */
    int line;
    json_t *fields;
};

/* Returns the API's name of what a key sets: "payload" for payloadRaw and for payload_file. */
static const char *field_of(enum model_kind kind, const char *key)
{
    const struct fields_table table = fields_of(kind);
    struct str name = str_of(key);
    if (str_ends(name, STR("File")))
        name.len -= strlen("File");
    else if (str_ends(name, STR("_file")))
        name.len -= strlen("_file");
    const struct fields_field *f = fields_find(kind, name, MODEL_FROM_CONFIG);
    for (size_t i = 0; f != NULL && i < table.n; i++) {
        if (table.v[i].offset == f->offset && table.v[i].output != FIELDS_INPUT_ONLY)
            return table.v[i].name;
    }
    return key;
}

static void add_field(const struct entry *e, const char *key)
{
    char path[ENTRY_PATH_SIZE + NAME_SIZE];
    (void)snprintf(path, sizeof(path), "%s.%s", e->path, key);
    int line = report_line(e->r, path);
    if (line == e->line) { /* a site may have origins only for the elements of a list */
        (void)snprintf(path, sizeof(path), "%s.%s[0]", e->path, key);
        line = report_line(e->r, path);
    }
    if (line != e->line)
        json_put_int(e->fields, field_of(e->kind, key), line);
}

static void add_fields(const struct entry *e, json_t *entry)
{
    json_each_member (key, value, entry) {
        add_field(e, key);
        for (void *it = json_object_iter(value); it != NULL;
             it = json_object_iter_next(value, it)) {
            char name[NAME_SIZE];
            (void)snprintf(name, sizeof(name), "%s.%s", key, json_object_iter_key(it));
            add_field(e, name);
        }
    }
}

/* Returns the key of the entry's site, or NULL. Its place is "sites.KEY" or "sites.KEY.MORE", and a
 * key has dots too. A listener belongs to all sites of its port. */
static json_t *site_of(const struct entry *e, const json_t *sites)
{
    json_t *site = NULL;
    char *place = origins_translate(e->r->origins, str_of(e->path));
    if (e->kind != MODEL_LISTENER && place != NULL && str_starts(str_of(place), STR("sites."))) {
        const char *key = place + strlen("sites.");
        for (size_t len = strlen(key); site == NULL && len > 0; len--) {
            if (strchr(".[", key[len]) != NULL && json_object_getn(sites, key, len) != NULL)
                site = json_stringn(key, len);
        }
    }
    free(place);
    return site;
}

static json_t *locate(struct entry *e, json_t *entry, const json_t *sites)
{
    struct buf text;
    e->line = report_line(e->r, e->path);
    e->fields = json_object();
    add_fields(e, entry);
    json_t *lines = json_pack("{s:i, s:o*, s:o}", "line", e->line, "site", site_of(e, sites),
                              "fields", e->fields);
    buf_init(&text, SIZE_MAX / 4);
    json_t *packed = json_text_write(&text, lines) ? json_text_string(buf_str(&text)) : json_null();
    buf_finish(&text);
    json_decref(lines);
    return packed;
}

void entry_lines_disable(void)
{
    is_disabled = true;
}

void entry_lines_add(json_t **origins, const char *root, json_t *lists, const json_t *sites,
                     const struct report *r)
{
    if (is_disabled || !json_is_object(lists) || r->problems.n > 0)
        return;
    if (*origins == NULL)
        *origins = json_object();
    json_t *all = json_ensure_object(*origins, MEMBER);
    json_each_member (name, list, lists) {
        struct entry e = {.r = r};
        if (json_array_size(list) == 0 ||
            !model_kind_parse((struct str){name, strlen(name) - 1}, &e.kind) ||
            e.kind == MODEL_DOCUMENT)
            continue;
        json_t *located = json_array();
        for (size_t i = 0; i < json_array_size(list); i++) {
            (void)snprintf(e.path, sizeof(e.path), "%s%s[%zu]", root, name, i);
            json_push(located, locate(&e, json_array_get(list, i), sites));
        }
        (void)snprintf(e.path, sizeof(e.path), "%s%s", root, name);
        json_put(all, e.path, located);
    }
}

json_t *entry_lines_get(const json_t *origins, const char *list, size_t index)
{
    const json_t *text =
        json_array_get(json_object_get(json_object_get(origins, MEMBER), list), index);
    return json_is_string(text) ? json_text_parse(json_text_str(text), NULL) : NULL;
}

int entry_lines_of(const json_t *lines, struct str field)
{
    char name[NAME_SIZE];
    (void)snprintf(name, sizeof(name), "%.*s", STR_ARG(field));
    const json_t *line = fields_member(json_object_get(lines, "fields"), name);
    return (int)json_integer_value(line != NULL ? line : json_object_get(lines, "line"));
}
