#include "process/server_keys.h"

#include <errno.h>

#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/private_file.h"
#include "process/launch_store.h"
#include "state/change/change_secrets.h"
#include "state/store/store_encryption.h"

enum { FILE_MAX = 256 * 1024 };

struct keyring server_keys_of(const struct config *c)
{
    struct keyring keys = {0};
    (void)!keyring_parse(str_of(c->encryption.keys), &keys, NULL); /* validated when loaded */
    return keys;
}

static const struct keyring_key *wanted_key(const struct config *c, const struct keyring *keys)
{
    return keys->n > 0 && !c->encryption.decrypt ? &keys->v[0] : NULL;
}

struct keyring_id server_keys_wanted(const struct config *c)
{
    const struct keyring keys = server_keys_of(c);
    const struct keyring_key *key = wanted_key(c, &keys);
    return key != NULL ? key->id : (struct keyring_id){""};
}

uint32_t server_keys_fingerprint(const struct config *c)
{
    return (uint32_t)str_hash(str_of(c->encryption.keys)) << 2 | (c->encryption.decrypt ? 3U : 1U);
}

enum err_code server_keys_attach(const struct config *c, struct store *s, struct err *e)
{
    struct store_read *r = NULL;
    const struct keyring keys = server_keys_of(c);
    store_set_keys(s, &keys, change_secrets_in_value);
    const enum err_code code = store_read_begin(s, &r, e);
    if (code != ERR_OK)
        return code;
    const struct keyring_id active = store_encryption_active(r);
    if (store_read_end(r, e) != ERR_OK)
        return ERR_IO;
    if (active.text[0] == '\0' || keyring_find(&keys, str_of(active.text)) != NULL)
        return ERR_OK;
    if (keys.n == 0) {
        return err_set(e, ERR_INVALID,
                       "the store is encrypted with the key %s, and no key is configured: set "
                       "storage.encryption_key_file",
                       active.text);
    }
    return err_set(e, ERR_INVALID,
                   "the store is encrypted with the key %s, but %s has only the key %s%s: add the "
                   "missing key after the first one",
                   active.text,
                   c->encryption.key_file[0] != '\0' ? c->encryption.key_file
                                                     : "storage.encryption_key",
                   keys.v[0].id.text, keys.n > 1 ? " and others" : "");
}

enum err_code server_keys_check(const struct config *c, const struct launch *l, struct err *e)
{
    struct store *s = NULL;
    struct err why = {0};
    if (l->store_dir == NULL || launch_store_open(l, STORE_READ_ONLY, &s, &why) != ERR_OK)
        return ERR_OK;
    const enum err_code code = server_keys_attach(c, s, &why);
    store_close(s);
    return code == ERR_INVALID ? err_set(e, code, "%s", why.msg) : ERR_OK;
}

static struct str name_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return str_of(slash != NULL ? slash + 1 : path);
}

enum err_code server_keys_write_file(const struct config *c, const char *path, struct str text,
                                     struct err *e)
{
    struct buf content;
    enum err_code code = ERR_OK;
    const struct keyring keys = server_keys_of(c);
    buf_init(&content, FILE_MAX);
    if (!keyring_encrypt_text(wanted_key(c, &keys), name_of(path), text, &content))
        code = err_set(e, ERR_TOO_LARGE, "cannot write %s: the key is too large", path);
    else if (!private_file_write(path, buf_str(&content)))
        code = err_set(e, err_from_errno(errno), "cannot write %s: %s", path, strerror(errno));
    buf_finish(&content);
    return code;
}

enum err_code server_keys_read_file(const struct config *c, const char *path, struct buf *out,
                                    struct err *e)
{
    struct buf content;
    struct err why = {0};
    const struct keyring keys = server_keys_of(c);
    const size_t start = out->len;
    buf_init(&content, FILE_MAX);
    enum err_code code = file_read(path, &content, e);
    if (code == ERR_OK)
        code = keyring_decrypt_text(&keys, name_of(path), buf_str(&content), out, e);
    if (code == ERR_OK && !keyring_text_has_key(buf_str(&content), wanted_key(c, &keys)) &&
        server_keys_write_file(c, path, str_skip(buf_str(out), start), &why) != ERR_OK)
        log_warn("server", "%s", why.msg);
    buf_finish(&content);
    return code;
}
