#include "state/change/change_part.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/policies/policies.h"
#include "core/base/buf.h"
#include "core/base/mem.h"
#include "state/change/stored_resource.h"
#include "state/commit/format_floor.h"

/* Returns the key's segment after the first skip separators. */
static struct str segment_of(struct str key, size_t skip)
{
    for (; skip > 0; skip--)
        key = str_skip(key, str_index(key, '\0', 0) + 1);
    return str_slice(key, 0, str_index(key, '\0', 0));
}

/* Returns a copy of ref whose strings point into key. */
static struct model_ref ref_in(struct str key, const struct model_ref *ref)
{
    struct model_ref in = {.kind = ref->kind};
    bool document = ref->kind == MODEL_DOCUMENT;
    in.ns = segment_of(key, 1);
    if (document)
        in.collection = segment_of(key, 2);
    in.name = segment_of(key, document ? 3 : 2);
    return in;
}

bool change_part_is_addressable(const struct model_ref *ref)
{
    bool document = ref->kind == MODEL_DOCUMENT;
    size_t max = document ? MODEL_DOCUMENT_ID_MAX : MODEL_NAME_MAX;
    if (model_kind_has_namespace(ref->kind) && !model_name_valid(ref->ns, MODEL_NAME_MAX))
        return false;
    if (document && !model_name_valid(ref->collection, MODEL_NAME_MAX))
        return false;
    return (document && ref->name.len == 0) || model_name_valid(ref->name, max);
}

bool change_part_init(struct change_part *e, const struct change_item *item)
{
    char label[MODEL_LABEL_SIZE];
    struct buf key;
    bool put = item->command == CHANGE_PUT;
    struct model_ref ref = put ? model_ref_of(item->resource) : item->ref;
    buf_init(&key, STORE_KEY_MAX);
    if (!change_part_is_addressable(&ref) || !model_key(&key, &ref)) {
        buf_finish(&key);
        if (put)
            model_destroy(item->resource);
        return false;
    }
    *e = (struct change_part){
        .command = item->command,
        .resource = put ? item->resource : NULL,
        .path = mem_strdup(item->path != NULL ? item->path : ""),
        .expected = item->revision,
        .table = stored_resource_table(ref.kind),
        .range = !put && ref.kind == MODEL_DOCUMENT && ref.name.len == 0,
    };
    json_t **policies = put ? policies_of(item->resource) : NULL;
    e->inherits_policies = policies != NULL && *policies == NULL;
    e->key = (struct str){mem_dup(buf_str(&key).p, key.len), key.len};
    buf_finish(&key);
    e->ref = put ? ref : ref_in(e->key, &ref);
    struct model_ref collection = {
        .kind = MODEL_COLLECTION, .ns = e->ref.ns, .name = e->ref.collection};
    model_ref_label(e->range ? &collection : &e->ref, label);
    e->label = (struct str){mem_strdup(label), strlen(label)};
    return true;
}

/* Frees an owned string. */
static void free_str(struct str *s)
{
    str_free(*s);
    *s = (struct str){.p = NULL};
}

void change_part_finish(struct change_part *e)
{
    model_destroy(e->resource);
    model_destroy(e->before);
    free(e->set);
    free(e->path);
    free(e->load_problem);
    free_str(&e->key);
    free_str(&e->label);
    *e = (struct change_part){.resource = NULL};
}

bool change_part_is(const struct change_part *e, enum change_command command, enum model_kind kind)
{
    return e->command == command && e->ref.kind == kind;
}

bool change_part_is_new(const struct change_part *e, enum change_origin tolerated)
{
    return e->origin > tolerated;
}

uint64_t change_part_format(const struct change_part *e)
{
    if (e->command != CHANGE_PUT)
        return 0;
    const uint64_t format = model_encode_format(e->resource);
    return format > FORMAT_FLOOR ? format : FORMAT_FLOOR;
}
