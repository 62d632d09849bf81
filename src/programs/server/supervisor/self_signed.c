#include "programs/server/supervisor/self_signed.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/private_file.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/certificate.h"
#include "core/codec/x509/local_ca.h"
#include "process/server_keys.h"
#include "programs/server/supervisor/dev_mode.h"

/* Browsers reject longer lifetimes. The certificate is replaced DAYS_LEFT before it expires. */
enum { DAYS = 397, DAYS_LEFT = 14, PEM_MAX = 64 * 1024 };

#define CERTIFICATE "tls-certificate.pem"
#define KEY         "tls-key.pem"

struct ca_files {
    enum local_ca_kind kind;
    const char *cert;
    const char *key;
    const char *names;
};

static const struct ca_files LOCALHOST = {LOCAL_CA_LOCALHOST, "local-ca.pem", "local-ca-key.pem",
                                          "*.localhost"};
static const struct ca_files PRIVATE = {LOCAL_CA_PRIVATE, LOCAL_CA_PRIVATE_FILE,
                                        "private-ca-key.pem", "private names"};

enum { NAMES_MAX = 2 * CONFIG_HOSTS_MAX + 4 };

struct names {
    const char *v[NAMES_MAX];
    size_t n;
    /* Names that a saved certificate must cover. Excludes the host name, which some containers
     * change on every start. */
    size_t required;
    char hostname[HOST_NAME_MAX + 1];
};

static bool read_file(const char *dir, const char *name, struct buf *text)
{
    char path[PATH_MAX];
    struct err e = {0};
    return file_join(path, dir, name) && file_read(path, text, &e) == ERR_OK;
}

/* Adds the hosts, except wildcard addresses. */
static void add_hosts(struct names *names, const struct model_strings *hosts)
{
    for (size_t i = 0; i < hosts->n; i++) {
        if (strspn(hosts->v[i], "0.:*") < strlen(hosts->v[i]))
            names->v[names->n++] = hosts->v[i];
    }
}

static void collect_names(const struct config *c, struct names *ret)
{
    *ret = (struct names){.v = {"localhost", "127.0.0.1", "::1"}, .n = 3};
    add_hosts(ret, &c->proxy.hosts);
    add_hosts(ret, &c->admin.hosts);
    ret->required = ret->n;
    if (gethostname(ret->hostname, sizeof(ret->hostname)) == 0 && ret->hostname[0] != '\0')
        ret->v[ret->n++] = ret->hostname;
}

static bool covers_names(const struct certificate *c, const struct names *names)
{
    for (size_t i = 0; i < names->required; i++) {
        if (!certificate_matches_host(c, names->v[i]))
            return false;
    }
    return true;
}

static bool load_saved(const struct config *c, struct config_tls *t, const char *dir,
                       const struct names *names)
{
    struct buf cert;
    struct buf key;
    char path[PATH_MAX];
    struct err e = {0};
    struct certificate *saved = NULL;
    buf_init(&cert, PEM_MAX);
    buf_init(&key, PEM_MAX);
    const bool usable =
        read_file(dir, CERTIFICATE, &cert) && file_join(path, dir, KEY) &&
        server_keys_read_file(c, path, &key, &e) == ERR_OK &&
        certificate_read(buf_str(&cert), buf_str(&key), &saved, NULL) == ERR_OK &&
        certificate_expires_ms(saved) > now_wall_ms() + (int64_t)DAYS_LEFT * MS_PER_DAY &&
        covers_names(saved, names);
    if (usable)
        config_set_certificate(t, buf_cstr(&cert), buf_cstr(&key));
    certificate_unref(saved);
    buf_finish(&cert);
    buf_finish(&key);
    return usable;
}

static enum err_code write_file(const char *dir, const char *name, const char *text, struct err *e)
{
    char path[PATH_MAX];
    if (!file_join(path, dir, name))
        return err_set(e, ERR_IO, "%s: the path is too long", dir);
    if (private_file_write(path, str_of(text)))
        return ERR_OK;
    return err_set(e, err_from_errno(errno), "cannot write %s: %s", path, strerror(errno));
}

static enum err_code generate(const struct config *c, struct config_tls *t, const char *dir,
                              const struct names *names, struct err *e)
{
    char *cert = NULL;
    char *key = NULL;
    enum err_code rc = certificate_self_sign(names->v, names->n, DAYS, &cert, &key, e);
    if (rc != ERR_OK)
        return rc;
    config_set_certificate(t, cert, key);
    struct err saved = {0};
    char path[PATH_MAX];
    if (dir != NULL && ((file_join(path, dir, KEY) &&
                         server_keys_write_file(c, path, str_of(key), &saved) != ERR_OK) ||
                        write_file(dir, CERTIFICATE, cert, &saved) != ERR_OK))
        log_warn("server", "cannot save the generated certificate: %s", saved.msg);
    free(cert);
    free(key);
    return ERR_OK;
}

static bool needs_certificate(const struct config_tls *t)
{
    return t->enabled && t->auto_generate && t->cert[0] == '\0';
}

static void keep(struct config_tls *t, const struct config_tls *running)
{
    if (needs_certificate(t) && running->auto_generate && running->cert_file[0] == '\0')
        config_set_certificate(t, running->cert, running->key);
}

void self_signed_keep(struct config *c, const struct config *running)
{
    keep(&c->proxy.tls, &running->proxy.tls);
    keep(&c->admin.tls, &running->admin.tls);
    if (c->local_ca == NULL)
        c->local_ca = json_incref(running->local_ca);
}

static enum err_code fill(const struct config *c, struct config_tls *t, const char *dir,
                          struct err *e)
{
    struct names names;
    if (!needs_certificate(t))
        return ERR_OK;
    collect_names(c, &names);
    return dir != NULL && load_saved(c, t, dir, &names) ? ERR_OK : generate(c, t, dir, &names, e);
}

static json_t *load_ca(const struct config *c, const char *dir, const struct ca_files *f)
{
    struct buf cert;
    struct buf key;
    char path[PATH_MAX];
    struct err e = {0};
    struct certificate *saved = NULL;
    buf_init(&cert, PEM_MAX);
    buf_init(&key, PEM_MAX);
    const bool usable =
        read_file(dir, f->cert, &cert) && file_join(path, dir, f->key) &&
        server_keys_read_file(c, path, &key, &e) == ERR_OK &&
        certificate_read(buf_str(&cert), buf_str(&key), &saved, NULL) == ERR_OK &&
        certificate_expires_ms(saved) > now_wall_ms() + (int64_t)DAYS_LEFT * MS_PER_DAY;
    json_t *ca =
        usable ? json_pack("{s:s, s:s}", "cert", buf_cstr(&cert), "key", buf_cstr(&key)) : NULL;
    certificate_unref(saved);
    buf_finish(&cert);
    buf_finish(&key);
    return ca;
}

/* A CA that cannot be saved is of no use, because no client can trust it. Only local names need
 * it, so the server runs without. */
static json_t *create_ca(const struct config *c, const char *dir, const struct ca_files *f)
{
    char *cert = NULL;
    char *key = NULL;
    char path[PATH_MAX];
    struct err e = {0};
    const bool ok = file_join(path, dir, f->key) &&
                    local_ca_generate(f->kind, &cert, &key, &e) == ERR_OK &&
                    server_keys_write_file(c, path, str_of(key), &e) == ERR_OK &&
                    write_file(dir, f->cert, cert, &e) == ERR_OK;
    json_t *ca = ok ? json_pack("{s:s, s:s}", "cert", cert, "key", key) : NULL;
    if (!ok)
        log_warn("server", "no local CA for %s: %s", f->names, e.msg);
    free(cert);
    free(key);
    return ca;
}

static json_t *open_ca(const struct config *c, const char *dir, const struct ca_files *f)
{
    char path[PATH_MAX];
    if (!file_join(path, dir, f->cert))
        return NULL;
    json_t *ca = load_ca(c, dir, f);
    if (ca == NULL)
        ca = create_ca(c, dir, f);
    if (ca != NULL)
        json_put_str(ca, "file", str_of(path));
    return ca;
}

static json_t *open_both(const struct config *c, const char *dir)
{
    json_t *ca = open_ca(c, dir, &LOCALHOST);
    if (ca != NULL)
        json_put(ca, "private", open_ca(c, dir, &PRIVATE));
    return ca;
}

/* All projects of a user share these, so no project's key encrypts them. */
static json_t *open_shared(const struct config *c)
{
    char dir[PATH_MAX];
    const int lock = dev_mode_lock_state(dir);
    if (lock < 0)
        return NULL;
    struct config plain = *c;
    plain.encryption.decrypt = true;
    json_t *ca = open_both(&plain, dir);
    (void)close(lock);
    return ca;
}

static void fill_ca(struct config *c, const char *dir)
{
    if (!c->proxy.tls.enabled || dir == NULL)
        return;
    json_decref(c->local_ca);
    c->local_ca = open_shared(c);
    if (c->local_ca == NULL)
        c->local_ca = open_both(c, dir);
}

enum err_code self_signed_fill(struct config *c, const char *temporary, struct err *e)
{
    const char *dir = c->storage == CONFIG_STORAGE_FILE ? c->storage_dir : temporary;
    fill_ca(c, dir);
    enum err_code rc = fill(c, &c->proxy.tls, dir, e);
    if (rc == ERR_OK)
        rc = fill(c, &c->admin.tls, dir, e);
    if (rc != ERR_OK)
        err_context(e, "tls.auto_generate");
    return rc;
}
