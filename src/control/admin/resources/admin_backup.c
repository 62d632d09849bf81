/* A backup is a JSON object:
 *
 *   {"dgateBackup": 1, "version": "0.1.0", "revision": 812, "time": "...",
 *    "namespaces": [...], ..., "users": [...], "tokens": [...],
 *    "members": [...], "storage": [...], "usage": [...], "history": [...], "digest": "..."}
 *
 * Resources are in their stored form, with secrets, hashes and timestamps. Compiled module code is
 * omitted and compiled again on restore, unless it comes from an earlier compiler. "members"
 * records set membership, "storage" holds the modules' stored values, and "usage" the counts of
 * quotas. "history" is the tail of the change log, for information only. "digest" is the SHA-256 of
 * everything before it, so that a truncated or modified file restores nothing.
 *
 * "fileRecords" is described in state/change/apply/change_restored.h, and "acme" in
 * change_acme.h beside it.
 *
 * The backup of an encrypted store has format 2 and an "encryptionKeyId"; see
 * admin_backup_secrets.h. */
#include "control/admin/resources/admin_backup.h"

#include <openssl/sha.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "config/model/operations/hidden_fields.h"
#include "control/admin/admin_authz.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_backup_secrets.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/hex.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"
#include "state/change/apply/change_acme.h"
#include "state/change/apply/change_members.h"
#include "state/change/apply/change_restored.h"
#include "state/change/apply/change_storage.h"
#include "state/change/apply/change_usage.h"
#include "state/change/kv/kv_value.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"
#include "state/store/store_checksum.h"
#include "state/store/store_encryption.h"

enum {
    LIST_NAME_SIZE = 32,
    HISTORY_MAX = 32 * 1024 * 1024 /* change log bytes, newest entries first */
};

void admin_backup_digest(struct str text, char ret[ADMIN_BACKUP_DIGEST_SIZE])
{
    unsigned char digest[SHA256_DIGEST_LENGTH];
    if (SHA256((const unsigned char *)text.p, text.len, digest) == NULL)
        abort();
    *hex_encode(ret, (struct str){(const char *)digest, sizeof(digest)}) = '\0';
}

/* The thread owns every member except rq until it is done. */
struct admin_backup {
    struct admin_request *rq;
    struct store *store;
    bool has_acme;
    char *version;
    const char *compiler;
    const struct keyring_key *key; /* the store's; NULL: it is not encrypted */
    pthread_mutex_t read_lock;     /* held while the thread reads the store */
    atomic_bool is_canceled;
    struct buf text;
    struct err error;
};

/* --- serializing, without a JSON tree of the whole state --- */

/* Returns fits, and sets the error if it is false. */
static bool check_fits(struct admin_backup *b, bool fits)
{
    if (!fits && b->error.code == ERR_OK) {
        (void)err_set(&b->error, ERR_INTERNAL,
                      "the state exceeds %d MiB: use dgate-server --backup instead",
                      ADMIN_BACKUP_MAX / 1024 / 1024);
    }
    return fits;
}

static void begin_list(struct admin_backup *b, const char *name)
{
    (void)check_fits(b, buf_addf(&b->text, ",\"%s\":[", name));
}

static void end_list(struct admin_backup *b)
{
    (void)check_fits(b, buf_add(&b->text, STR("]")));
}

/* Appends an item to the current list. Returns false to stop. */
static bool on_item(void *user, json_t *item)
{
    struct admin_backup *b = user;
    const struct str text = buf_str(&b->text);
    const bool is_first = text.p[text.len - 1] == '[';
    if (atomic_load(&b->is_canceled)) {
        (void)err_set(&b->error, ERR_CANCELED, "the server is stopping");
        return false;
    }
    return check_fits(b,
                      (is_first || buf_add(&b->text, STR(","))) && json_text_write(&b->text, item));
}

struct listing {
    struct admin_backup *backup;
    enum model_kind kind;
};

static bool on_stored(void *user, struct str key, struct str value)
{
    const struct listing *l = user;
    struct err *e = &l->backup->error;
    struct model_ref ref = {0};
    char label[MODEL_LABEL_SIZE];
    if (!model_key_parse_all(key, &ref))
        return true;
    struct model_resource *r = model_decode_stored(l->kind, store_value_json(value), e);
    if (r == NULL) {
        model_ref_label(&ref, label);
        err_context(e, "backup failed: cannot decode %s", label);
        e->code = ERR_INTERNAL;
        return false;
    }
    json_t *resource = model_encode(r, MODEL_TO_STORE);
    const json_t *compiled_by = json_object_get(json_object_get(resource, "compiled"), "compiler");
    const bool is_canary =
        json_object_get(resource, "versionOf") != NULL; /* see canary_settings.c */
    if (!is_canary && str_eq(json_text_str(compiled_by), str_of(l->backup->compiler)))
        (void)json_object_del(resource, "compiled");
    /* Stating a field of the format floor (state/commit/format_floor.h) makes a release below it
     * reject the backup. It would restore the route, and skip its middleware. */
    if (l->kind == MODEL_ROUTE)
        json_put(resource, "redirectHttpsStatus", json_integer(r->route.redirect_https_status));
    json_t *entry = admin_backup_secrets_encrypt(l->backup->key, &ref, resource);
    const bool more = on_item(l->backup, entry);
    json_decref(entry);
    json_decref(resource);
    model_destroy(r);
    return more;
}

static void add_resources(struct admin_backup *b, struct store_read *read)
{
    struct listing l = {.backup = b};
    if (store_checksum_check_table(read, STORE_RESOURCES, &b->error) != ERR_OK ||
        store_checksum_check_table(read, STORE_DOCUMENTS, &b->error) != ERR_OK)
        err_context(&b->error, "backup failed");
    for (l.kind = 0; l.kind < MODEL_ALL_COUNT && b->error.code == ERR_OK; l.kind++) {
        char name[LIST_NAME_SIZE];
        (void)snprintf(name, sizeof(name), "%ss", model_kind_name(l.kind));
        begin_list(b, name);
        stored_resource_each_of_kind(read, l.kind, on_stored, &l);
        end_list(b);
    }
}

static bool on_acme(void *user, json_t *item)
{
    struct admin_backup *b = user;
    json_t *entry = admin_backup_secrets_encrypt_acme(b->key, item);
    const bool more = on_item(b, entry);
    json_decref(entry);
    return more;
}

struct history {
    struct admin_backup *backup;
    size_t start; /* offset in the text */
};

/* Adds as much of the change log as fits; it is not part of the state. */
static bool on_log(void *user, struct str key, struct str value)
{
    const struct history *h = user;
    struct buf *text = &h->backup->text;
    const size_t before = text->len;
    const size_t end_size = 2;
    (void)key;
    if (before - h->start + value.len > HISTORY_MAX ||
        value.len + 1 + end_size > buf_available(text))
        return false;
    json_t *entry = json_text_parse(value, NULL);
    hidden_fields_hide_logged(entry);
    const bool more = entry == NULL || on_item(h->backup, entry);
    json_decref(entry);
    return more;
}

/* Entries have no checksums, and their lists skip what they cannot parse. */
static bool check_entry(void *read, struct str key, struct str value)
{
    json_t *json = json_text_parse(kv_value_json(value), NULL);
    if (json == NULL)
        store_read_reject(read, key);
    json_decref(json);
    return true;
}

static void write_state(struct admin_backup *b, struct store_read *read)
{
    char time[NOW_RFC3339_SIZE];
    now_rfc3339(now_wall_ms(), time);
    const struct keyring_id active = store_encryption_active(read);
    b->key = keyring_find(store_keys(b->store), str_of(active.text));
    json_t *head =
        json_pack("{s:i, s:s, s:I, s:s, s:s*}", "dgateBackup",
                  b->key != NULL ? ADMIN_BACKUP_FORMAT_ENCRYPTED : ADMIN_BACKUP_FORMAT, "version",
                  b->version, "revision", (json_int_t)store_revision(read), "time", time,
                  "encryptionKeyId", b->key != NULL ? b->key->id.text : NULL);
    if (check_fits(b, json_text_write(&b->text, head)))
        b->text.len--; /* remove the closing brace */
    json_decref(head);
    add_resources(b, read);
    store_each(read, STORE_ENTRIES, STR(""), STR(""), check_entry, read);
    if (b->error.code != ERR_OK)
        return;
    begin_list(b, "members");
    change_members_each(read, on_item, b);
    end_list(b);
    begin_list(b, "fileRecords");
    change_restored_each(read, on_item, b);
    end_list(b);
    begin_list(b, "storage");
    change_storage_each(read, on_item, b);
    end_list(b);
    begin_list(b, "usage");
    change_usage_each(read, on_item, b);
    end_list(b);
    if (b->has_acme) {
        begin_list(b, "acme");
        change_acme_each(read, on_acme, b);
        end_list(b);
    }
    begin_list(b, "history");
    struct history h = {b, b->text.len};
    if (b->error.code == ERR_OK)
        store_each_reverse(read, STORE_LOG, on_log, &h);
    end_list(b);
    (void)check_fits(b, buf_add(&b->text, STR("}")));
}

static void read_store(struct admin_backup *b)
{
    struct store_read *read = NULL;
    (void)pthread_mutex_lock(&b->read_lock);
    if (!atomic_load(&b->is_canceled) && store_read_begin(b->store, &read, &b->error) == ERR_OK) {
        write_state(b, read);
        if (store_read_end(read, &b->error) != ERR_OK)
            err_context(&b->error, "backup failed");
    }
    (void)pthread_mutex_unlock(&b->read_lock);
}

static void on_work(void *user)
{
    struct admin_backup *b = user;
    char digest[ADMIN_BACKUP_DIGEST_SIZE];
    read_store(b);
    if (b->error.code != ERR_OK || b->text.len == 0)
        return;
    admin_backup_digest(buf_str(&b->text), digest);
    b->text.len--;
    b->text.max = ADMIN_BACKUP_MAX;
    (void)check_fits(b, buf_addf(&b->text, ",\"digest\":\"%s\"}", digest));
}

static void on_done(void *user)
{
    struct admin_backup *b = user;
    struct admin_request *rq = b->rq;
    if (rq->admin != NULL)
        rq->admin->backup = NULL;
    if (admin_request_end_change(rq)) {
        if (b->error.code == ERR_OK)
            exchange_respond(rq->x, 200, NULL, STR("application/json"), buf_str(&b->text));
        else
            admin_response_err(rq, &b->error);
    }
    (void)pthread_mutex_destroy(&b->read_lock);
    buf_finish(&b->text);
    free(b->version);
    free(b);
}

void admin_backup_create(struct admin_request *rq)
{
    bool is_asked = false;
    if (!admin_authz_check_everywhere(rq, ROLES_ADMIN, "make a backup") ||
        !admin_request_allow_params(rq, ADMIN_REQUEST_BIT(ACME)) ||
        !admin_request_flag(rq, ADMIN_REQUEST_ACME, &is_asked) || !admin_request_check_loaded(rq))
        return;
    if (rq->admin->options.shared.store != NULL) { /* pods could not restore it either */
        admin_response_error(rq, ADMIN_CODE_INVALID_REQUEST,
                             "a backup would lack the pods' shared state: back up etcd or its "
                             "volumes, and the Secret with the encryption key; dgate export "
                             "prints the resources");
        return;
    }
    if (rq->admin->backup != NULL) {
        admin_response_error(rq, ADMIN_CODE_BUSY, "another backup is in progress: try again");
        return;
    }
    struct admin_backup *b = mem_alloc(sizeof(*b));
    b->rq = rq;
    b->has_acme = is_asked || admin_request_param(rq, ADMIN_REQUEST_ACME).len == 0;
    b->store = rq->admin->options.store;
    b->version = mem_strdup(rq->admin->version);
    b->compiler = change_compiler(rq->admin->options.changes);
    buf_init(&b->text, ADMIN_BACKUP_TEXT_MAX);
    if (pthread_mutex_init(&b->read_lock, NULL) != 0)
        abort();
    rq->admin->backup = b;
    admin_request_begin_change(rq); /* completes even if the client disconnects */
    loop_work(rq->admin->options.loop, on_work, on_done, b);
}

void admin_backup_cancel(struct admin *a)
{
    if (a->backup == NULL)
        return;
    atomic_store(&a->backup->is_canceled, true);
    (void)pthread_mutex_lock(&a->backup->read_lock);
    (void)pthread_mutex_unlock(&a->backup->read_lock);
}
