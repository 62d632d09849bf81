#include "control/file_sync/init_hash.h"

#include "core/base/container.h"
#include "core/codec/json/json_access.h"

static json_t *without_contents(json_t *entry, json_t *files)
{
    json_t *copy = json_copy(entry);
    for (void *it = json_object_iter(files); it != NULL; it = json_object_iter_next(files, it))
        json_put_bool(copy, json_object_iter_key(it), true);
    return copy;
}

struct init_hash init_hash_of_entry(json_t *entry, json_t *files)
{
    struct init_hash h;
    json_hash_value(entry, h.whole);
    memcpy(h.text, h.whole, sizeof(h.text));
    if (files != NULL) {
        json_t *bare = without_contents(entry, files);
        json_hash_value(bare, h.text);
        json_decref(bare);
    }
    return h;
}

static void hash_lists(const struct config *config, const json_t *lists, char out[JSON_HASH_SIZE])
{
    const json_t *const parts[] = {lists, config->top_level.first};
    json_t *prefix =
        json_sprintf("%d %s ", (int)config->disable_default_namespace, config->proxy.init_set);
    json_hash_values(json_text_str(prefix), parts, ARRAY_LEN(parts), out);
    json_decref(prefix);
}

struct init_hash init_hash_of_file(const struct config *config)
{
    struct init_hash h;
    hash_lists(config, config->init_resources, h.whole);
    memcpy(h.text, h.whole, sizeof(h.text));
    if (json_array_size(config->certificate_files) == 0)
        return h;
    json_t *lists = json_copy(config->init_resources);
    for (void *it = json_object_iter(lists); it != NULL; it = json_object_iter_next(lists, it))
        (void)json_object_iter_set_new(lists, it, json_copy(json_object_iter_value(it)));
    for (size_t i = 0; i < json_array_size(config->certificate_files); i++) {
        const json_t *source = json_array_get(config->certificate_files, i);
        json_t *list = json_object_get(lists, json_text_member(source, "list").p);
        const size_t at = (size_t)json_get_int(source, "index");
        (void)json_array_set_new(
            list, at, without_contents(json_array_get(list, at), json_object_get(source, "files")));
    }
    hash_lists(config, lists, h.text);
    json_decref(lists);
    return h;
}

struct init_hash init_hash_of_empty_file(const struct config *config)
{
    const struct config empty = {.disable_default_namespace = config->disable_default_namespace,
                                 .proxy.init_set = (char[]){""},
                                 .init_resources = json_null()};
    return init_hash_of_file(&empty);
}

bool init_hash_is(const struct init_hash *h, struct str stored)
{
    return str_eq(stored, str_of(h->text)) || str_eq(stored, str_of(h->whole));
}

bool init_hash_key(struct buf *out, struct str key)
{
    return buf_add(out, INIT_HASH_PREFIX) && buf_add(out, key);
}
