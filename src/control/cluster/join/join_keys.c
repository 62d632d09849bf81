#include "control/cluster/join/join_keys.h"

#include "core/codec/json/json_access.h"
#include "process/server_keys.h"
#include "state/store/store_encryption.h"

void join_keys_add(json_t *request, const struct config *c)
{
    const struct keyring keys = server_keys_of(c);
    json_t *ids = json_array();
    for (size_t i = 0; i < keys.n; i++)
        json_push(ids, json_string(keys.v[i].id.text));
    json_put(request, "encryption_key_ids", ids);
}

enum err_code join_keys_check(struct store *s, const json_t *request, struct err *e)
{
    const struct keyring_key *active = NULL;
    const json_t *ids = json_object_get(request, "encryption_key_ids");
    const enum err_code code = store_encryption_key(s, &active, e);
    if (code != ERR_OK || active == NULL)
        return code;
    json_each (item, ids) {
        if (str_eq(json_text_str(item), str_of(active->id.text)))
            return ERR_OK;
    }
    return err_set(e, ERR_CONFLICT,
                   "the cluster encrypts secrets with the key %s, which the joining server lacks: "
                   "give it the members' storage.encryption_key_file",
                   active->id.text);
}
