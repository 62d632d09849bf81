#include "config/model/model.h"

#include <assert.h>
#include <string.h>

#include "config/model/fields/field_groups.h"
#include "config/model/fields/fields.h"
#include "config/model/modules/module_options.h"
#include "config/model/routes/rate_limits.h"
#include "config/model/routes/route_match.h"
#include "config/model/site_credentials.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"

static const char *const kind_names[MODEL_ALL_COUNT] = {
#define X(name, text) [MODEL_##name] = (text),
    MODEL_KINDS(X) MODEL_ACCOUNTS(X)
#undef X
};

const char *model_kind_name(enum model_kind kind)
{
    assert(kind < MODEL_ALL_COUNT);
    return kind_names[kind];
}

static bool parse_kind(struct str text, enum model_kind end, enum model_kind *ret)
{
    for (enum model_kind kind = 0; kind < end; kind++) {
        if (str_eq(text, str_of(kind_names[kind]))) {
            *ret = kind;
            return true;
        }
    }
    return false;
}

bool model_kind_parse(struct str text, enum model_kind *ret)
{
    return parse_kind(text, MODEL_KIND_COUNT, ret);
}

bool model_kind_parse_all(struct str text, enum model_kind *ret)
{
    return parse_kind(text, MODEL_ALL_COUNT, ret);
}

bool model_name_valid(struct str text, size_t max)
{
    if (text.len == 0 || text.len > max || !utf8_is_valid(text))
        return false;
    for (size_t i = 0; i < text.len; i++) {
        unsigned char c = (unsigned char)text.p[i];
        if (c < 0x20 || c == 0x7f)
            return false;
        /* U+0080 to U+009F are control characters too */
        if (c == 0xc2 && (unsigned char)text.p[i + 1] < 0xa0)
            return false;
    }
    return true;
}

static void destroy_field(struct model_resource *r, const struct fields_field *f)
{
    void *slot = (char *)r + f->offset;
    if (f->output == FIELDS_INPUT_ONLY)
        return;
    switch (f->type) {
    case FIELDS_STRING:
    case FIELDS_SOURCE:
        free(*(char **)slot);
        break;
    case FIELDS_STRINGS: {
        struct model_strings *list = slot;
        for (size_t i = 0; i < list->n; i++)
            free(list->v[i]);
        vec_finish(list);
        break;
    }
    case FIELDS_INTS:
        vec_finish((struct model_ints *)slot);
        break;
    case FIELDS_JSON:
    case FIELDS_ROLES:
    case FIELDS_POLICIES:
        json_decref(*(json_t **)slot);
        break;
    case FIELDS_BOOL:
    case FIELDS_INT:
    case FIELDS_DURATION:
    case FIELDS_ENUM:
    case FIELDS_RAW_SOURCE:
    case FIELDS_REJECTED:
    default:
        break;
    }
}

void model_destroy(struct model_resource *r)
{
    if (r == NULL)
        return;
    struct fields_table table = fields_of(r->kind);
    for (size_t i = 0; i < table.n; i++)
        destroy_field(r, &table.v[i]);
    if (r->kind == MODEL_ROUTE)
        json_decref(r->route.given_options);
    if (r->kind == MODEL_NAMESPACE)
        json_decref(r->namespace.given_options);
    free(r);
}

/* Copies the field from stored, or gives it its default if stored is NULL. */
static void inherit_field(struct model_resource *r, const struct model_resource *stored,
                          const struct fields_field *f)
{
    void *slot = (char *)r + f->offset;
    const void *from = stored != NULL ? (const char *)stored + f->offset : NULL;
    destroy_field(r, f);
    if (f->type == FIELDS_STRINGS) {
        const struct model_strings *list = from;
        for (size_t i = 0; list != NULL && i < list->n; i++)
            vec_push((struct model_strings *)slot, mem_strdup(list->v[i]));
    } else if (f->type == FIELDS_INTS) {
        const struct model_ints *list = from;
        for (size_t i = 0; list != NULL && i < list->n; i++)
            vec_push((struct model_ints *)slot, list->v[i]);
    } else if (f->type == FIELDS_STRING) {
        *(char **)slot = mem_strdup(from != NULL ? *(char *const *)from : "");
    } else if (f->type == FIELDS_JSON) {
        *(json_t **)slot = from != NULL ? json_incref(*(json_t *const *)from) : NULL;
    } else if (f->type == FIELDS_BOOL) {
        *(bool *)slot = from != NULL ? *(const bool *)from : f->default_int != 0;
    } else {
        assert(f->type == FIELDS_INT || f->type == FIELDS_DURATION || f->type == FIELDS_ENUM);
        *(int64_t *)slot = from != NULL ? *(const int64_t *)from : f->default_int;
    }
}

void model_inherit_omitted(struct model_resource *r, const struct model_resource *stored)
{
    const struct fields_table table = fields_of(r->kind);
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        if ((r->omitted >> i & 1) != 0 && field_groups_may_keep(r->kind, f))
            inherit_field(r, stored != NULL && field_groups_keeps(r, stored, f) ? stored : NULL, f);
    }
    module_options_inherit(r, stored);
    if (r->kind == MODEL_ROUTE)
        r->route.match.digest = route_match_digest(r->route.match.when);
    if (r->kind == MODEL_ROUTE)
        rate_limits_drop_unused(&r->route);
}

bool model_field_was_omitted(const struct model_resource *r, const char *name)
{
    const struct fields_field *f = fields_find(r->kind, str_of(name), MODEL_FROM_STORE);
    assert(f != NULL);
    return (r->omitted >> (f - fields_of(r->kind).v) & 1) != 0;
}

static const char *text_at(const struct model_resource *r, const char *field)
{
    const struct fields_field *f = fields_find(r->kind, str_of(field), MODEL_FROM_STORE);
    return f == NULL ? NULL : *(char *const *)(const void *)((const char *)r + f->offset);
}

struct model_ref model_ref_of(const struct model_resource *r)
{
    bool document = r->kind == MODEL_DOCUMENT;
    return (struct model_ref){
        .kind = r->kind,
        .ns = str_of(text_at(r, "namespace")),
        .collection = str_of(document ? text_at(r, "collection") : NULL),
        .name = str_of(text_at(r, document ? "id" : "name")),
    };
}

/* Appends as much of text as fits after the n bytes of out. Returns the new length. */
static size_t label_add(char out[MODEL_LABEL_SIZE], size_t n, struct str text)
{
    struct str part = utf8_cut(text, MODEL_LABEL_SIZE - 1 - n);
    if (part.len > 0)
        memcpy(out + n, part.p, part.len);
    out[n + part.len] = '\0';
    return n + part.len;
}

void model_ref_label(const struct model_ref *ref, char out[MODEL_LABEL_SIZE])
{
    char space[SITE_CREDENTIALS_NAME_SIZE];
    size_t n = label_add(out, 0, str_of(model_kind_name(ref->kind)));
    n = label_add(out, n, STR(" "));
    if (model_kind_has_namespace(ref->kind)) {
        n = label_add(out, n, ref->ns);
        n = label_add(out, n, STR("/"));
    }
    if (ref->kind == MODEL_DOCUMENT) {
        n = label_add(out, n, ref->collection);
        n = label_add(out, n, STR("/"));
    }
    (void)label_add(out, n, ref->name.len > 0 ? site_credentials_name(ref, NULL, space) : STR("*"));
}

/* A key has up to four parts. The namespace part is empty for kinds without one. */
enum { PARTS_MAX = 4 };

static size_t ref_parts(const struct model_ref *ref, struct str parts[PARTS_MAX])
{
    size_t n = 0;
    parts[n++] = str_of(model_kind_name(ref->kind));
    parts[n++] = model_kind_has_namespace(ref->kind) ? ref->ns : (struct str){0};
    if (ref->kind == MODEL_DOCUMENT)
        parts[n++] = ref->collection;
    parts[n++] = ref->name;
    return n;
}

bool model_key(struct buf *out, const struct model_ref *ref)
{
    struct str parts[PARTS_MAX];
    size_t n = ref_parts(ref, parts);
    size_t size = n - 1;
    for (size_t i = 0; i < n; i++)
        size += parts[i].len;
    if (size > buf_available(out))
        return false;
    bool ok = true;
    for (size_t i = 0; i < n && ok; i++)
        ok = (i == 0 || buf_add(out, STR("\0"))) && buf_add(out, parts[i]);
    return ok;
}

bool model_key_parse_all(struct str key, struct model_ref *ret)
{
    struct str parts[PARTS_MAX] = {0};
    size_t n = 0;
    size_t from = 0;
    while (n < PARTS_MAX) {
        size_t to = str_index(key, '\0', from);
        parts[n++] = str_slice(key, from, to);
        if (to == key.len)
            break;
        from = to + 1;
    }
    struct model_ref ref = {0};
    if (!model_kind_parse_all(parts[0], &ref.kind))
        return false;
    struct str last = parts[n - 1];
    size_t expected = ref.kind == MODEL_DOCUMENT ? PARTS_MAX : PARTS_MAX - 1;
    if (n != expected || last.len == 0 || last.p + last.len != key.p + key.len)
        return false;
    if (model_kind_has_namespace(ref.kind) != (parts[1].len > 0))
        return false;
    ref.ns = parts[1];
    ref.name = last;
    if (ref.kind == MODEL_DOCUMENT) {
        ref.collection = parts[2];
        if (ref.collection.len == 0)
            return false;
    }
    *ret = ref;
    return true;
}

bool model_key_parse(struct str key, struct model_ref *ret)
{
    struct model_ref ref = {0};
    if (!model_key_parse_all(key, &ref) || model_kind_is_account(ref.kind))
        return false;
    *ret = ref;
    return true;
}

uint64_t model_ns_to_ms(int64_t ns)
{
    assert(ns >= 0);
    return ((uint64_t)ns + NS_PER_MS - 1) / NS_PER_MS;
}

bool model_ints_has(const struct model_ints *list, int64_t n)
{
    for (size_t i = 0; i < list->n; i++) {
        if (list->v[i] == n)
            return true;
    }
    return false;
}

bool model_strings_has(const struct model_strings *list, const char *text)
{
    for (size_t i = 0; i < list->n; i++)
        if (strcmp(list->v[i], text) == 0)
            return true;
    return false;
}

void model_strings_finish(struct model_strings *list)
{
    for (size_t i = 0; i < list->n; i++)
        free(list->v[i]);
    vec_finish(list);
}

json_t *model_strings_encode(const struct model_strings *list)
{
    json_t *array = json_array();
    for (size_t i = 0; i < list->n; i++)
        json_push(array, json_text_string(str_of(list->v[i])));
    return array;
}
