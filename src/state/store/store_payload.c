#include "state/store/store_payload.h"

#include <string.h>

#include "core/base/log.h"
#include "core/encryption/keyring.h"

#define HISTORY STR("was\0")   /* state/commit/history.h */
#define OWNER   STR("owner\0") /* state/commit/owner_history.h */
#define INIT    STR("init\0")

bool store_payload_split(enum store_table t, struct str key, struct str value, bool has_revision,
                         struct store_payload *ret)
{
    size_t head = has_revision ? STORE_U64_SIZE : 0;
    if (t == STORE_ENTRIES && str_starts(key, STR("entry\0\0"))) {
        head += STORE_U64_SIZE; /* the expiry time of a system entry */
    } else if (t == STORE_META && str_starts(key, INIT)) {
        head = 0;
    } else if (t == STORE_META && str_starts(key, OWNER) && key.len > OWNER.len + STORE_U64_SIZE &&
               str_starts(str_skip(key, OWNER.len + STORE_U64_SIZE), INIT)) {
        key = str_skip(key, OWNER.len + STORE_U64_SIZE);
        head = 0;
    } else if (t == STORE_META && str_starts(key, HISTORY) &&
               key.len > HISTORY.len + STORE_U64_SIZE) {
        key = str_slice(key, HISTORY.len, key.len - STORE_U64_SIZE - 1);
    } else if (t != STORE_RESOURCES && t != STORE_DOCUMENTS) {
        return false;
    }
    if (value.len <= head)
        return false;
    *ret = (struct store_payload){str_slice(value, 0, head), str_skip(value, head), key};
    return true;
}

bool store_payload_is_history(enum store_table t, struct str key)
{
    return t == STORE_META && str_starts(key, HISTORY);
}

static bool has_hole(struct str value)
{
    static const char HALF_SECTOR[256];
    return value.len >= sizeof(HALF_SECTOR) &&
           memmem(value.p, value.len, HALF_SECTOR, sizeof(HALF_SECTOR)) != NULL;
}

bool store_payload_is_malformed(enum store_table t, struct str key, struct str value)
{
    const size_t head = t == STORE_LOG       ? 0
                        : t == STORE_ENTRIES ? 2 * STORE_U64_SIZE
                                             : STORE_U64_SIZE;
    struct store_payload p;
    if (t == STORE_META && has_hole(value))
        return true;
    if ((t == STORE_META && !str_starts(key, HISTORY)) || value.len <= head ||
        memchr(value.p + head, '\0', value.len - head) == NULL)
        return false;
    return !store_payload_split(t, key, value, true, &p) || keyring_id_of(p.bytes).len == 0;
}

void store_payload_log_error(const struct store_payload *p, const struct err *e)
{
    char label[STORE_KEY_MAX + 1] = "";
    for (size_t i = 0; i < p->owner.len && i < STORE_KEY_MAX; i++)
        label[i] = p->owner.p[i] == '\0' ? '/' : p->owner.p[i];
    log_error("store", "cannot decrypt %s: %s", label, e->msg);
}
