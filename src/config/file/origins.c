#include "config/file/origins.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

#define ROUTE "route "

/* The packed form has one string per entry, such as "routes[3]". Each of its lines has a line
 * number, a space and a place, and then the rest of each path with that place, after tabs. */
#define PACKED "packed"

enum { KEY_SIZE = 256 };

/* Returns false if path is too long to have an origin. */
static bool to_key(struct str path, char key[KEY_SIZE])
{
    size_t n = 0;
    if (path.len >= KEY_SIZE)
        return false;
    for (size_t i = 0; i < path.len; i++) {
        if (path.p[i] != '_')
            key[n++] = str_lower(path.p[i]);
    }
    key[n] = '\0';
    return true;
}

void origins_add(json_t *origins, const char *path, const char *place)
{
    char key[KEY_SIZE];
    if (to_key(str_of(path), key))
        json_put_str(origins, key, str_of(place));
}

static bool is_boundary(struct str text, size_t at)
{
    return at >= text.len || text.p[at] == '.' || text.p[at] == '[' || text.p[at] == ':';
}

/* Returns the length of the part of a key that names the entry. */
static size_t entry_length(struct str key)
{
    const size_t close = str_index(key, ']', 0);
    return close < key.len ? close + 1 : key.len;
}

static void add_without_separators(struct buf *b, struct str text)
{
    while (text.len > 0) {
        const size_t n = strcspn(text.p, "\t\n");
        (void)!buf_add(b, str_slice(text, 0, n));
        if (n < text.len)
            (void)!buf_add(b, STR(" "));
        text = str_skip(text, n < text.len ? n + 1 : n);
    }
}

static void store_entry(json_t *entries, struct str entry, struct buf *text)
{
    if (text->len == 0)
        return;
    (void)!buf_add(text, json_text_str(json_object_getn(entries, entry.p, entry.len)));
    (void)json_object_setn_new_nocheck(entries, entry.p, entry.len,
                                       json_stringn_nocheck(buf_str(text).p, text->len));
    buf_clear(text);
}

void origins_pack(json_t *packed, json_t *origins, origins_line_fn line_of, const void *user)
{
    json_t *entries = json_object();
    struct str entry = STR("");
    struct str last = STR("");
    struct buf text;
    buf_init(&text, SIZE_MAX / 4);
    for (void *it = json_object_iter(origins); it != NULL;
         it = json_object_iter_next(origins, it)) {
        const struct str key = {json_object_iter_key(it), json_object_iter_key_len(it)};
        const struct str place = json_text_str(json_object_iter_value(it));
        const struct str own = str_slice(key, 0, entry_length(key));
        if (!str_eq(own, entry))
            store_entry(entries, entry, &text);
        if (text.len == 0 || !str_eq(place, last)) {
            (void)!buf_addf(&text, "\n%d ", line_of(user, place.p));
            add_without_separators(&text, place);
        }
        (void)!buf_add(&text, STR("\t"));
        add_without_separators(&text, str_skip(key, own.len));
        entry = own;
        last = place;
    }
    store_entry(entries, entry, &text);
    buf_finish(&text);
    json_put(packed, PACKED, entries);
}

static struct str find_packed(const json_t *entries, struct str key, int *line)
{
    const size_t len = entry_length(key);
    const char *at = json_string_value(json_object_getn(entries, key.p, len));
    struct str place = STR("0 ");
    while (at != NULL && *at != '\0') {
        const struct str part = {at + 1, strcspn(at + 1, "\t\n")};
        if (*at == '\n') {
            place = part;
        } else if (str_eq(part, str_skip(key, len))) {
            *line = (int)strtol(place.p, NULL, 10);
            return str_skip(place, str_index(place, ' ', 0) + 1);
        }
        at = part.p + part.len;
    }
    return (struct str){0};
}

char *origins_locate(const json_t *origins, struct str path, int *line)
{
    char key[KEY_SIZE];
    const json_t *packed = json_object_get(origins, PACKED);
    *line = 0;
    for (size_t len = str_index(path, ':', 0); origins != NULL && len > 0; len--) {
        if (!is_boundary(path, len) || !to_key(str_slice(path, 0, len), key))
            continue;
        const struct str place = packed != NULL ? find_packed(packed, str_of(key), line)
                                                : json_text_member(origins, key);
        if (place.len == 0)
            continue;
        char *translated = mem_alloc(place.len + path.len - len + 1);
        char *at = translated;
        (void)str_copy_to(&at, place);
        (void)str_copy_to(&at, str_skip(path, len));
        return translated;
    }
    return NULL;
}

char *origins_translate(const json_t *origins, struct str path)
{
    int line = 0;
    return origins_locate(origins, path, &line);
}

const char *origins_heir(const json_t *origins, const char *path, char out[ORIGINS_HEIR_SIZE])
{
    const struct str text = str_of(path);
    char *field = origins_translate(origins, text);
    char *entry = origins_translate(origins, str_slice(text, 0, entry_length(text)));
    const struct str heir = str_of(entry);
    out[0] = '\0';
    if (str_starts(text, STR("routes[")) && heir.len > 0 && !str_starts(str_of(field), heir))
        (void)snprintf(out, ORIGINS_HEIR_SIZE, " (inherited by %.*s)", STR_ARG(heir));
    free(field);
    free(entry);
    return out;
}

void origins_append(json_t *all, json_t *origins, const json_t *before)
{
    json_each_member (path, place, origins) {
        char key[KEY_SIZE];
        uint64_t index = 0;
        const struct str text = str_of(path);
        const size_t open = str_index(text, '[', 0);
        const size_t close = str_index(text, ']', open);
        if (str_starts(text, STR(ROUTE)))
            json_put_shared(all, path, place);
        if (close == text.len || !str_to_u64(str_slice(text, open + 1, close), UINT32_MAX, &index))
            continue;
        const size_t offset = json_array_size(json_object_getn(before, path, open));
        (void)snprintf(key, sizeof(key), "%.*s[%zu%s", (int)open, path, offset + (size_t)index,
                       path + close);
        json_put_shared(all, key, place);
    }
}

void origins_add_route(json_t *origins, struct str ns, struct str name, struct str line)
{
    char key[KEY_SIZE];
    (void)snprintf(key, sizeof(key), ROUTE "%.*s/%.*s", STR_ARG(ns), STR_ARG(name));
    json_put_str(origins, key, line);
}

static const char *line_of_route(const json_t *origins, const json_t *route)
{
    char key[KEY_SIZE];
    const char *name = json_get_text(route, "name");
    (void)snprintf(key, sizeof(key), ROUTE "%s/%s", json_get_text(route, "namespace"), name);
    const char *line = json_get_string(origins, key);
    (void)snprintf(key, sizeof(key), ROUTE "/%s", name);
    return line != NULL ? line : json_get_string(origins, key);
}

const char *origins_lines(const json_t *origins, const json_t *routes, char out[ORIGINS_LINES_SIZE])
{
    const char *lines[2] = {NULL, NULL};
    size_t n = 0;
    for (size_t i = 0; n < 2 && i < json_array_size(routes); i++) {
        lines[n] = line_of_route(origins, json_array_get(routes, i));
        n += lines[n] != NULL ? 1 : 0;
    }
    (void)snprintf(out, ORIGINS_LINES_SIZE, "%s%s%s%s", n > 0 ? lines[0] : "", n > 1 ? " and " : "",
                   n > 1 ? lines[1] : "", n > 0 ? ": " : "");
    return out;
}
