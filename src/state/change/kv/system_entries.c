#include "state/change/kv/system_entries.h"

#include <assert.h>

#include "core/base/container.h"
#include "core/codec/json/json.h"
#include "state/change/change_log.h"
#include "state/change/kv/kv_value.h"
#include "state/store/store_clock.h"
#include "state/store/store_encryption.h"

enum { VALUE_MAX = 1024 * 1024 };

static const char *const prefixes[] = {
    [SYSTEM_ENTRIES_ACME_ACCOUNT] = "account ",
    [SYSTEM_ENTRIES_HTTP_CHALLENGE] = "answer ",
    [SYSTEM_ENTRIES_ALPN_CHALLENGE] = "proof ",
    [SYSTEM_ENTRIES_CERTIFICATE] = "certificate ",
    [SYSTEM_ENTRIES_JWKS] = "keys ",
    [SYSTEM_ENTRIES_ACME_FAILURE] = "failure ",
    [SYSTEM_ENTRIES_ACME_ARI] = "renewal ",
    [SYSTEM_ENTRIES_ACME_LEASE] = "lease ",
    [SYSTEM_ENTRIES_OIDC_SESSION] = "session ",
    [SYSTEM_ENTRIES_IDEMPOTENCY] = "once ",
    [SYSTEM_ENTRIES_SERVING] = "serving ",
    [SYSTEM_ENTRIES_INIT_HASH] = "file ",
    [SYSTEM_ENTRIES_SCHEDULE] = "schedule ",
    [SYSTEM_ENTRIES_USAGE] = "usage ",
    [SYSTEM_ENTRIES_CONSOLE_SESSION] = "console ",
    [SYSTEM_ENTRIES_ACME_RECORDS] = "records ",
    [SYSTEM_ENTRIES_NAMESPACE_OWNER] = "owner ",
    [SYSTEM_ENTRIES_CANARY] = "canary ",
    [SYSTEM_ENTRIES_QUOTA_WRITER] = "writer ",
    [SYSTEM_ENTRIES_WATCHED_FILES] = "watched ",
    [SYSTEM_ENTRIES_FENCING] = "fencing ",
};

bool system_entries_key(struct buf *out, enum system_entries_kind kind, struct str name)
{
    return kv_value_key(out, STR(""), str_of(prefixes[kind])) && buf_add(out, name);
}

json_t *system_entries_get(struct store_read *read, enum system_entries_kind kind, struct str name,
                           uint64_t *revision)
{
    struct buf key;
    struct str value = {0};
    buf_init(&key, STORE_KEY_MAX);
    const bool found = system_entries_key(&key, kind, name) &&
                       store_get(read, STORE_ENTRIES, buf_str(&key), &value);
    buf_finish(&key);
    if (revision != NULL)
        *revision = found ? store_value_revision(value) : 0;
    return found && kv_value_is_live(value, store_clock_now_ms(read))
               ? json_text_parse(kv_value_json(value), NULL)
               : NULL;
}

bool system_entries_key_is(struct str key, enum system_entries_kind kind, struct str *name)
{
    struct buf prefix;
    buf_init(&prefix, STORE_KEY_MAX);
    const bool is = system_entries_key(&prefix, kind, STR("")) && str_starts(key, buf_str(&prefix));
    if (is)
        *name = str_skip(key, prefix.len);
    buf_finish(&prefix);
    return is;
}

struct walk {
    size_t skipped; /* the bytes before a name */
    store_each_fn fn;
    void *user;
};

static bool on_entry(void *user, struct str key, struct str value)
{
    const struct walk *w = user;
    return w->fn(w->user, str_skip(key, w->skipped), value);
}

void system_entries_each(struct store_read *read, enum system_entries_kind kind, struct str prefix,
                         store_each_fn fn, void *user)
{
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    if (system_entries_key(&key, kind, prefix)) {
        store_each(read, STORE_ENTRIES, buf_str(&key), STR(""), on_entry,
                   &(struct walk){key.len - prefix.len, fn, user});
    }
    buf_finish(&key);
}

bool system_entries_op(enum system_entries_kind kind, struct str name, const json_t *value,
                       struct engine_op *ret)
{
    struct buf key;
    struct buf text;
    buf_init(&key, STORE_KEY_MAX);
    buf_init(&text, VALUE_MAX);
    const bool fits =
        system_entries_key(&key, kind, name) &&
        (value == NULL || (kv_value_write(&text, 0, STR("")) && json_text_write(&text, value)));
    *ret = (struct engine_op){.type = value != NULL ? ENGINE_PUT : ENGINE_DELETE,
                              .table = STORE_ENTRIES};
    if (fits)
        ret->key.p = buf_take(&key, &ret->key.len);
    if (fits && value != NULL)
        ret->value.p = buf_take(&text, &ret->value.len);
    buf_finish(&key);
    buf_finish(&text);
    return fits;
}

static void ignore(void *user, const struct engine_result *result)
{
    (void)user;
    (void)result;
}

static uint64_t expiry(struct store *store, uint64_t ttl_ms)
{
    struct store_read *read = NULL;
    if (ttl_ms == 0 || store_read_begin(store, &read, NULL) != ERR_OK)
        return 0;
    const uint64_t now_ms = store_clock_now_ms(read);
    store_read_close(read);
    return now_ms + ttl_ms;
}

/* A delete may be a logout, new JWKS may withdraw a key, and a revocation may wait for all nodes. */
static enum store_disk_priority priority_of(const struct system_entries_write *w)
{
    if (w->value == NULL)
        return STORE_DISK_DELETE;
    return w->kind == SYSTEM_ENTRIES_JWKS || w->kind == SYSTEM_ENTRIES_SERVING ? STORE_DISK_UPDATE
                                                                               : STORE_DISK_NORMAL;
}

void system_entries_write(struct engine *engine, struct store *store,
                          const struct system_entries_write *w, engine_done_fn done, void *user)
{
    char id[CHANGE_LOG_ID_SIZE];
    struct buf key;
    struct buf json;
    struct buf value;
    struct str encrypted = {0};
    buf_init(&key, STORE_KEY_MAX);
    buf_init(&json, VALUE_MAX);
    buf_init(&value, VALUE_MAX);
    const bool fits =
        system_entries_key(&key, w->kind, w->name) &&
        (w->value == NULL || (json_text_write(&json, w->value) &&
                              kv_value_write(&value, expiry(store, w->ttl_ms), buf_str(&json)))) &&
        store_encryption_prepare(store, STORE_ENTRIES, buf_str(&key), buf_str(&value), &encrypted,
                                 NULL) == ERR_OK;
    change_log_new_id(id);
    const struct engine_op op = {.type = w->value != NULL ? ENGINE_PUT : ENGINE_DELETE,
                                 .table = STORE_ENTRIES,
                                 .key = fits ? buf_str(&key) : STR(""), /* gets rejected */
                                 .value = encrypted.len > 0 ? encrypted : buf_str(&value)};
    const struct engine_guard guard = {.type = ENGINE_GUARD_REVISION,
                                       .table = STORE_ENTRIES,
                                       .key = op.key,
                                       .revision = w->revision};
    const struct engine_proposal p = {.id = str_of(id),
                                      .ops = &op,
                                      .op_count = 1,
                                      .guards = &guard,
                                      .guard_count = w->guarded ? 1 : 0,
                                      .priority = priority_of(w)};
    engine_propose(engine, &p, done != NULL ? done : ignore, user);
    str_free(encrypted);
    buf_finish(&value);
    buf_finish(&json);
    buf_finish(&key);
}
