/* A record has two hashes for each grant. That of its entry shows whether it is in effect. The
 * second is its fingerprint, which stays the same when its site is renamed. */
#include "control/file_sync/init_grants.h"

#include "config/file/sites/site_members.h"
#include "config/model/site_credentials.h"
#include "core/codec/json/json_hash.h"

enum { HASH_LEN = JSON_HASH_SIZE - 1, GRANT_LEN = 2 * HASH_LEN };

static bool add_hash(void *set, struct str key, struct str hash)
{
    (void)key;
    (void)json_object_setn_new_nocheck(set, hash.p, hash.len, json_true());
    return true;
}

void init_grants_init(struct init_grants *g, struct store_read *read, struct str slot)
{
    struct str record = {0};
    json_t *applied = json_object();
    g->withheld = json_object();
    buf_init(&g->key, STORE_KEY_MAX);
    buf_init(&g->value, SIZE_MAX / 4);
    const bool fits = buf_add(&g->key, INIT_GRANTS_PREFIX) && buf_add(&g->key, slot);
    assert(fits);
    if (store_get(read, STORE_META, buf_str(&g->key), &record)) {
        store_each(read, STORE_META, STR("init\0document\0"), STR(""), add_hash, applied);
        store_each(read, STORE_META, STR("init\0route\0"), STR(""), add_hash, applied);
    }
    for (; record.len >= GRANT_LEN; record = str_skip(record, GRANT_LEN)) {
        if (json_object_getn(applied, record.p, HASH_LEN) == NULL)
            (void)add_hash(g->withheld, STR(""), str_slice(record, HASH_LEN, GRANT_LEN));
    }
    json_decref(applied);
}

void init_grants_finish(struct init_grants *g)
{
    buf_finish(&g->key);
    buf_finish(&g->value);
    json_decref(g->withheld);
}

bool init_grants_add(struct init_grants *g, const struct init_grants_entry *e)
{
    char fingerprint[JSON_HASH_SIZE];
    const bool is_credential = site_credentials_is_document(&e->ref);
    const bool is_exception = e->ref.kind == MODEL_ROUTE &&
                              (e->has_late_tag || site_members_tag_of(e->fields) != NULL) &&
                              site_members_is_exception(e->fields);
    if (g->withheld == NULL || (!is_credential && !is_exception))
        return false;
    const json_t *detail = json_object_get(e->fields, is_credential ? "data" : "paths");
    json_hash_values(is_credential ? e->ref.name : e->ref.ns, &detail, 1, fingerprint);
    (void)!buf_addf(&g->value, "%s%s", e->hash, fingerprint);
    return json_object_get(g->withheld, fingerprint) != NULL && (is_credential || !e->was_applied);
}
