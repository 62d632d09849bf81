#include "server/worker/key_revisions.h"

#include "base/hash.h"
#include "change/kv/system_entries.h"
#include "store/store.h"

/* A collision only costs a read of the store, so the hash needs no key. */
static size_t counter_of(struct str key)
{
    return hash_bytes(0, key) % KEY_REVISIONS_COUNTERS;
}

void key_revisions_note(struct key_revisions *k, uint64_t table, struct str key)
{
    const bool is_prefix = key.len == 0 || key.p[key.len - 1] == '\0';
    if (table == STORE_RESOURCES || (table == STORE_DOCUMENTS && is_prefix))
        k->all++;
    else if (table == STORE_DOCUMENTS)
        k->documents[counter_of(key)]++;
    else if (table == STORE_ENTRIES &&
             (is_prefix || system_entries_key_is(key, SYSTEM_ENTRIES_OIDC_SESSION, &key)))
        k->sessions++;
}

void key_revisions_note_all(struct key_revisions *k)
{
    k->all++;
}

uint64_t key_revisions_get(const struct key_revisions *k, struct str key)
{
    return k->all + (key.len > 0 ? k->documents[counter_of(key)] : k->sessions);
}
