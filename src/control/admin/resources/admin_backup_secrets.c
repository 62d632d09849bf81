#include "control/admin/resources/admin_backup_secrets.h"

#include <stdio.h>

#include "core/codec/json/json.h"
#include "state/change/change_secrets.h"
#include "state/store/store.h"

enum { TEXT_MAX = 16 * 1024 * 1024, PATH_SIZE = 64, LIST_SIZE = 24 };

/* Stands for the list "acme" in place of a kind. */
#define ACME MODEL_ALL_COUNT

static bool write_context(struct buf *out, const struct model_ref *ref)
{
    return ref->kind == ACME ? buf_addf(out, "acme %.*s %.*s", STR_ARG(ref->ns), STR_ARG(ref->name))
                             : model_key(out, ref);
}

static json_t *encrypt_item(const struct keyring_key *key, const struct model_ref *ref,
                            json_t *resource)
{
    struct buf context;
    struct buf plain;
    struct buf text;
    if (key == NULL)
        return json_incref(resource);
    buf_init(&context, STORE_KEY_MAX);
    buf_init(&plain, TEXT_MAX);
    buf_init(&text, 2 * (size_t)TEXT_MAX);
    const bool fits = write_context(&context, ref) && json_text_write(&plain, resource) &&
                      keyring_encrypt_text(key, buf_str(&context), buf_str(&plain), &text);
    assert(fits); /* it was stored */
    json_t *entry = json_pack("{s:o, s:o*, s:o}", "name", json_text_string(ref->name), "namespace",
                              ref->ns.len > 0 ? json_text_string(ref->ns) : NULL, "encrypted",
                              json_text_string(buf_str(&text)));
    if (ref->kind == MODEL_DOCUMENT)
        (void)json_object_set_new(entry, "collection", json_text_string(ref->collection));
    buf_finish(&context);
    buf_finish(&plain);
    buf_finish(&text);
    return entry;
}

json_t *admin_backup_secrets_encrypt(const struct keyring_key *key, const struct model_ref *ref,
                                     json_t *resource)
{
    const bool is_secret = change_secrets_in_resource(ref->kind, resource) ||
                           change_secrets_in_document(ref, resource);
    return encrypt_item(is_secret ? key : NULL, ref, resource);
}

json_t *admin_backup_secrets_encrypt_acme(const struct keyring_key *key, json_t *item)
{
    const struct model_ref ref = {ACME, json_text_member(item, "namespace"),
                                  .name = json_text_member(item, "name")};
    return encrypt_item(key, &ref, item);
}

/* Returns the resource, or NULL with e set. */
static json_t *decrypt(const struct keyring *keys, enum model_kind kind, const json_t *entry,
                       struct err *e)
{
    struct buf context;
    struct buf plain;
    json_t *resource = NULL;
    const struct str text = json_text_member(entry, "encrypted");
    const struct model_ref ref = {.kind = kind,
                                  .ns = json_text_member(entry, "namespace"),
                                  .collection = json_text_member(entry, "collection"),
                                  .name = json_text_member(entry, "name")};
    buf_init(&context, STORE_KEY_MAX);
    buf_init(&plain, TEXT_MAX);
    if (!write_context(&context, &ref))
        (void)err_set(e, ERR_INVALID, "the name is too long");
    else if (keyring_decrypt_text(keys, buf_str(&context), text, &plain, e) == ERR_OK)
        resource = json_text_parse(buf_str(&plain), e);
    buf_finish(&context);
    buf_finish(&plain);
    return resource;
}

static void decrypt_list(json_t *file, enum model_kind kind, const struct keyring *keys,
                         struct model_problems *problems)
{
    char path[PATH_SIZE];
    char name[LIST_SIZE] = "acme";
    if (kind != ACME)
        (void)snprintf(name, sizeof(name), "%ss", model_kind_name(kind));
    json_t *list = json_object_get(file, name);
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct err e = {0};
        if (json_object_get(json_array_get(list, i), "encrypted") == NULL)
            continue;
        if (json_array_set_new(list, i, decrypt(keys, kind, json_array_get(list, i), &e)) != 0) {
            (void)snprintf(path, sizeof(path), "%s[%zu].encrypted", name, i);
            model_problems_add(problems, path, "%s", e.msg);
        }
    }
}

void admin_backup_secrets_decrypt(json_t *file, const struct keyring *own,
                                  const struct keyring *given, struct model_problems *problems)
{
    const struct str id = json_text_member(file, "encryptionKeyId");
    const struct keyring *keys = keyring_find(given, id) != NULL ? given : own;
    if (id.len == 0)
        return;
    if (keyring_find(keys, id) == NULL) {
        model_problems_add(problems, "encryptionKeyId",
                           "the backup is encrypted with the key %.*s, which this server lacks: "
                           "pass it with dgate restore --key-file",
                           STR_ARG(id));
        return;
    }
    for (enum model_kind kind = 0; kind <= ACME; kind++)
        decrypt_list(file, kind, keys, problems);
    (void)json_object_del(file, "encryptionKeyId");
}
