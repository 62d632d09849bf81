#include "control/cluster/cluster_secrets.h"

#include <stdlib.h>

#include "control/cluster/cluster_internal.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "process/server_keys.h"

char *cluster_secrets_encrypt(const struct cluster_files *f, const char *context, const char *text)
{
    struct buf out;
    const struct keyring_key *key = keyring_find(&f->keys, str_of(f->key_id.text));
    buf_init(&out, CLUSTER_TEXT_MAX);
    char *ret = text != NULL && keyring_encrypt_text(key, str_of(context), str_of(text), &out)
                    ? buf_take(&out, NULL)
                    : NULL;
    buf_finish(&out);
    return ret;
}

char *cluster_secrets_decrypt(const struct cluster_files *f, const char *context, const char *text)
{
    struct buf out;
    buf_init(&out, CLUSTER_TEXT_MAX);
    char *ret = keyring_decrypt_text(&f->keys, str_of(context), str_of(text), &out, NULL) == ERR_OK
                    ? buf_take(&out, NULL)
                    : NULL;
    buf_finish(&out);
    return ret;
}

void cluster_secrets_open(struct cluster_files *f, const struct config *config)
{
    char *stored = f->ca_key;
    f->keys = server_keys_of(config);
    f->key_id = server_keys_wanted(config);
    if (stored == NULL)
        return;
    f->key_id = (struct keyring_id){""};
    for (size_t i = 0; i < f->keys.n; i++) {
        if (keyring_text_has_key(str_of(stored), &f->keys.v[i]))
            f->key_id = f->keys.v[i].id;
    }
    f->ca_key = cluster_secrets_decrypt(f, CLUSTER_FILES_CA_KEY, stored);
    if (f->ca_key == NULL)
        log_warn("cluster", "cannot decrypt %s/ca.key: another member must send it again", f->dir);
    free(stored);
}

void cluster_secrets_set_key(struct cluster *c, const struct keyring_id *active)
{
    struct cluster_files *f = &c->files;
    struct err e = {0};
    if (strcmp(f->key_id.text, active->text) == 0)
        return;
    f->key_id = *active;
    char *key = f->ca_key != NULL ? mem_strdup(f->ca_key) : NULL;
    if (key != NULL && cluster_files_save_ca_key(f, str_of(key), &e) != ERR_OK)
        log_error("cluster", "%s: keep the old encryption key, and restart", e.msg);
    free(key);
}
