#include "config/model/operations/hidden_fields.h"

#include <stdio.h>

#include "config/model/fields/fields.h"
#include "config/model/operations/hidden_walk.h"
#include "core/codec/http/credential_name.h"
#include "core/codec/json/json_access.h"

enum { NAME_SIZE = 32 };

static const struct fields_field *field_of(enum model_kind kind)
{
    return fields_find(kind, STR(HIDDEN_FIELDS_NAME), MODEL_FROM_STORE);
}

bool hidden_fields_exist_in(enum model_kind kind)
{
    return field_of(kind) != NULL;
}

static json_t **slot_of(struct model_resource *r)
{
    return (json_t **)(void *)((char *)r + field_of(r->kind)->offset);
}

json_t *hidden_fields_marks(const struct model_resource *r)
{
    const struct fields_field *f = field_of(r->kind);
    return f != NULL ? *(json_t *const *)(const void *)((const char *)r + f->offset) : NULL;
}

static json_t *find_credential(void *user, const struct hidden_walk_string *s)
{
    *(bool *)user |= s->is_credential;
    return NULL;
}

bool hidden_fields_has_stored(enum model_kind kind, const json_t *stored)
{
    bool found = json_object_get(stored, HIDDEN_FIELDS_NAME) != NULL;
    if (!found && hidden_fields_exist_in(kind))
        hidden_walk_each(kind, stored, find_credential, &found);
    return found;
}

bool hidden_fields_has(const struct model_resource *r)
{
    json_t *stored = hidden_fields_exist_in(r->kind) ? model_encode(r, MODEL_TO_STORE) : NULL;
    const bool found = hidden_fields_has_stored(r->kind, stored);
    json_decref(stored);
    return found;
}

/* --- marks --- */

struct search {
    const struct hidden_values *values;
    json_t *marks; /* either may be NULL */
    json_t *found; /* a set of values */
};

/* A credential needs no mark, so that older releases still read most resources. */
static json_t *find_value(void *user, const struct hidden_walk_string *s)
{
    const struct search *search = user;
    const struct str value = s->is_name || s->is_credential
                                 ? (struct str){0}
                                 : hidden_values_find(search->values, s->text);
    if (value.len > 0) {
        json_put_bool(search->marks, s->path, true);
        (void)json_object_setn_new(search->found, value.p, value.len, json_true());
    }
    return NULL;
}

json_t *hidden_fields_find(enum model_kind kind, const json_t *resource,
                           const struct hidden_values *values)
{
    struct search s = {.values = values, .marks = json_object()};
    hidden_walk_each(kind, resource, find_value, &s);
    return s.marks;
}

/* Takes ownership of marks. The old ones may be shared, so they are replaced. */
static bool add_marks(struct model_resource *r, json_t *marks)
{
    json_t **slot = slot_of(r);
    (void)json_object_update(marks, *slot);
    const bool has_new = json_object_size(marks) > json_object_size(*slot);
    json_decref(has_new ? *slot : marks);
    if (has_new)
        *slot = marks;
    return has_new;
}

bool hidden_fields_mark(struct model_resource *r, const struct hidden_values *values)
{
    if (values->n == 0 || !hidden_fields_exist_in(r->kind))
        return false;
    json_t *stored = model_encode(r, MODEL_TO_STORE);
    const bool has_new = add_marks(r, hidden_fields_find(r->kind, stored, values));
    json_decref(stored);
    return has_new;
}

void hidden_fields_mark_path(struct model_resource *r, const char *path)
{
    (void)add_marks(r, json_pack("{s:b}", path, 1));
}

void hidden_fields_unmark(struct model_resource *r)
{
    if (hidden_fields_marks(r) == NULL)
        return;
    json_decref(*slot_of(r));
    *slot_of(r) = NULL;
}

void hidden_fields_list(const struct model_resource *r, json_t *values)
{
    json_t *marks = hidden_fields_marks(r);
    json_t *stored = marks != NULL ? model_encode(r, MODEL_TO_STORE) : NULL;
    json_each_member (path, mark, marks)
        json_push_shared(values, hidden_walk_at(stored, str_of(path)));
    json_decref(stored);
}

void hidden_fields_inherit(struct model_resource *r, const struct model_resource *stored)
{
    struct hidden_values values;
    if (stored == NULL || hidden_fields_marks(stored) == NULL)
        return;
    json_t *list = json_array();
    hidden_fields_list(stored, list);
    hidden_values_init(&values, list);
    (void)hidden_fields_mark(r, &values);
    hidden_values_finish(&values);
    json_decref(list);
}

json_t *hidden_fields_values_in(const json_t *lists, json_t *variables)
{
    struct hidden_values values;
    json_t *secrets = hidden_values_of(variables);
    json_t *used = NULL;
    struct search s = {.values = &values, .found = json_object()};
    hidden_values_init(&values, secrets);
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT && values.n > 0; kind++) {
        char name[NAME_SIZE];
        (void)snprintf(name, sizeof(name), "%ss", model_kind_name(kind));
        const json_t *list = hidden_fields_exist_in(kind) ? json_object_get(lists, name) : NULL;
        json_each (entry, list)
            hidden_walk_each(kind, entry, find_value, &s);
    }
    json_each_member (value, is_found, s.found) {
        used = used != NULL ? used : json_array();
        json_push(used, json_string(value));
    }
    hidden_values_finish(&values);
    json_decref(s.found);
    json_decref(secrets);
    return used;
}

/* --- hiding --- */

struct hiding {
    const json_t *marks[2];
    const json_t *before; /* the resource that this one replaces, or NULL */
};

static json_t *hide_string(void *user, const struct hidden_walk_string *s)
{
    const struct hiding *h = user;
    if (!s->is_credential && json_object_get(h->marks[0], s->path) == NULL &&
        json_object_get(h->marks[1], s->path) == NULL)
        return NULL;
    const json_t *old = hidden_walk_at(h->before, str_of(s->path));
    const bool is_changed = str_eq(s->text, STR(HIDDEN_FIELDS_CHANGED)) ||
                            (old != NULL && !str_eq(json_text_str(old), s->text));
    return json_string(is_changed ? HIDDEN_FIELDS_CHANGED : HIDDEN_FIELDS_PLACEHOLDER);
}

static json_t *hide(enum model_kind kind, json_t *resource, struct hiding h)
{
    json_t *hidden = hidden_walk_map(kind, resource, hide_string, &h);
    json_decref(resource);
    return hidden;
}

json_t *hidden_fields_hide(enum model_kind kind, json_t *resource, const json_t *marks)
{
    return hidden_fields_exist_in(kind) ? hide(kind, resource, (struct hiding){.marks = {marks}})
                                        : resource;
}

json_t *hidden_fields_hide_in(const struct model_resource *r, json_t *resource)
{
    return hidden_fields_hide(r->kind, resource, hidden_fields_marks(r));
}

void hidden_fields_hide_change(enum model_kind kind, struct hidden_fields_side *before,
                               struct hidden_fields_side *after)
{
    after->resource = hide(kind, after->resource,
                           (struct hiding){.marks = {after->marks}, .before = before->resource});
    before->resource =
        hide(kind, before->resource, (struct hiding){.marks = {before->marks, after->marks}});
}

static void hide_item(json_t *item)
{
    static const char *const sides[] = {"before", "after"};
    enum model_kind kind = MODEL_NAMESPACE;
    for (size_t i = 0; i < 2 && model_kind_parse(json_text_member(item, "resource"), &kind); i++) {
        json_put(item, sides[i],
                 hidden_fields_hide(kind, json_incref(json_object_get(item, sides[i])), NULL));
    }
}

void hidden_fields_hide_logged(json_t *entry)
{
    hide_item(entry);
    json_each (item, json_object_get(entry, "items"))
        hide_item(item);
}

/* --- diagnostics --- */

/* Returns the URL's number among those of s, from 1, or 0. */
static size_t find_url(const struct model_service *s, struct str url, bool *is_marked)
{
    for (size_t i = 0; i < s->urls.n + s->upstream.backup_urls.n; i++) {
        char path[NAME_SIZE];
        const bool is_backup = i >= s->urls.n;
        const size_t index = is_backup ? i - s->urls.n : i;
        if (!str_eq(url, str_of((is_backup ? s->upstream.backup_urls.v : s->urls.v)[index])))
            continue;
        (void)snprintf(path, sizeof(path), "/%s/%zu", is_backup ? "backupUrls" : "urls", index);
        *is_marked = json_object_get(s->hidden_fields, path) != NULL;
        return i + 1;
    }
    return 0;
}

struct str hidden_fields_show_url(const struct model_service *s, struct str url,
                                  char space[HIDDEN_FIELDS_URL_SIZE])
{
    bool is_marked = false;
    const bool has_credential = credential_name_in_text(url);
    const size_t number =
        has_credential || s->hidden_fields != NULL ? find_url(s, url, &is_marked) : 0;
    if (!has_credential && !is_marked)
        return url;
    const size_t slash = str_index(url, '/', 0);
    const struct str scheme =
        str_slice(url, 0, str_starts(str_skip(url, slash), STR("//")) ? slash + 2 : 0);
    struct str host = str_slice(url, scheme.len, str_index(url, '/', scheme.len));
    host = str_slice(host, 0, str_index(host, '?', 0));
    host = str_skip(host, str_after_last(host, '@'));
    if (scheme.len + host.len == url.len) /* DNS and the upstream's address show this much */
        return url;
    (void)snprintf(space, HIDDEN_FIELDS_URL_SIZE, "%.*s%.*s/(hidden-%zu)", STR_ARG(scheme),
                   STR_ARG(host), number);
    return str_of(space);
}

bool hidden_fields_has_mark(const json_t *marks, struct str prefix)
{
    json_each_member (path, mark, marks) {
        if (str_starts(str_of(path), prefix))
            return true;
    }
    return false;
}
