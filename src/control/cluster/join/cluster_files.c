#include "control/cluster/join/cluster_files.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/private_file.h"
#include "core/codec/json/json.h"
#include "core/codec/x509/certificate_request.h"
#include "core/codec/x509/cluster_ca.h"
#include "state/store/store_dir.h"

enum { TEXT_MAX = 64 * 1024, NFTW_FDS_MAX = 16 };

/* Returns NULL if the file is missing or empty. */
static char *read_file(const char *dir, const char *name)
{
    struct buf text;
    char path[PATH_MAX];
    buf_init(&text, TEXT_MAX);
    const bool ok = file_join(path, dir, name) && file_read(path, &text, NULL) == ERR_OK;
    char *ret = ok && text.len > 0 ? buf_take(&text, NULL) : NULL;
    buf_finish(&text);
    return ret;
}

static enum err_code write_file(const struct cluster_files *f, const char *name, struct str text,
                                struct err *e)
{
    char *path = mem_printf("%s/%s", f->dir, name);
    const bool ok = private_file_write(path, text);
    free(path);
    return ok ? ERR_OK
              : err_set(e, err_from_errno(errno), "cannot write %s/%s: %s", f->dir, name,
                        strerror(errno));
}

static bool has_file(const char *dir, const char *name)
{
    char path[PATH_MAX];
    return file_join(path, dir, name) && access(path, F_OK) == 0;
}

/* A power cut must not undo a rename or a removal in dir. */
static void sync_dir(const char *dir)
{
    struct err e = {0};
    if (store_dir_sync(dir, &e) != ERR_OK)
        log_warn("cluster", "%s", e.msg);
}

static void delete_file(const struct cluster_files *f, const char *name)
{
    char *path = mem_printf("%s/%s", f->dir, name);
    if (unlink(path) == 0)
        sync_dir(f->dir);
    else if (errno != ENOENT)
        log_warn("cluster", "cannot remove %s: %s", path, strerror(errno));
    free(path);
}

/* Writes the files that the journal "replacement" lists, {NAME: TEXT}, and deletes it. */
static enum err_code apply_replacement(struct cluster_files *f, struct err *e)
{
    static const char *const names[] = {"ca.pem", "node.key", "node.pem"};
    char **const texts[] = {&f->ca_cert, &f->key, &f->cert};
    char *journal = read_file(f->dir, "replacement");
    if (journal == NULL)
        return ERR_OK;
    json_t *files = json_text_parse(str_of(journal), NULL);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(names) && code == ERR_OK; i++) {
        const struct str text = json_text_member(files, names[i]);
        if (text.len > 0 && !str_eq(text, str_of(*texts[i])))
            code = write_file(f, names[i], text, e);
    }
    for (size_t i = 0; i < ARRAY_LEN(names) && code == ERR_OK && files != NULL; i++) {
        const struct str text = json_text_member(files, names[i]);
        free(*texts[i]);
        *texts[i] = text.len > 0 ? mem_dup(text.p, text.len) : NULL;
    }
    if (code == ERR_OK)
        delete_file(f, "replacement");
    json_decref(files);
    free(journal);
    return code;
}

static enum err_code open_dir(struct cluster_files *f, const char *storage_dir, const char *name,
                              struct err *e)
{
    char *found = realpath(storage_dir, NULL);
    if (found == NULL)
        return err_set(e, err_from_errno(errno), "%s: %s", storage_dir, strerror(errno));
    char *dir = mem_printf("%s/%s", found, name);
    free(found);
    const enum err_code code = store_dir_create(dir, e);
    if (code != ERR_OK) {
        free(dir);
        return code;
    }
    *f = (struct cluster_files){.dir = dir,
                                .ca_cert = read_file(dir, "ca.pem"),
                                .ca_key = read_file(dir, "ca.key"),
                                .cert = read_file(dir, "node.pem"),
                                .key = read_file(dir, "node.key"),
                                .members = read_file(dir, "others"),
                                .first_ca = read_file(dir, "first-ca.pem"),
                                .is_joining = has_file(dir, "joining"),
                                .is_revoked = has_file(dir, "revoked"),
                                .has_data = has_file(dir, "data/member/wal")};
    if (f->members == NULL)
        f->members = mem_strdup("");
    return apply_replacement(f, e);
}

enum err_code cluster_files_open(struct cluster_files *f, const char *storage_dir, struct err *e)
{
    char *dir = mem_printf("%s/cluster", storage_dir);
    char *next = mem_printf("%s/cluster.next", storage_dir);
    char *cert = read_file(next, "node.pem");
    enum err_code code = ERR_OK;
    if (cert != NULL) {
        (void)cluster_files_leave(storage_dir);
        if (rename(next, dir) != 0)
            code = err_set(e, err_from_errno(errno), "cannot rename %s: %s", next, strerror(errno));
        else
            code = store_dir_sync(storage_dir, e);
    }
    free(cert);
    free(next);
    free(dir);
    return code == ERR_OK ? open_dir(f, storage_dir, "cluster", e) : code;
}

enum err_code cluster_files_open_next(struct cluster_files *f, const char *storage_dir,
                                      struct err *e)
{
    return open_dir(f, storage_dir, "cluster.next", e);
}

void cluster_files_finish(struct cluster_files *f)
{
    char *const all[] = {f->dir, f->ca_cert, f->ca_key, f->cert, f->key, f->members, f->first_ca};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        free(all[i]);
    *f = (struct cluster_files){0};
}

static int remove_one(const char *path, const struct stat *s, int type, struct FTW *at)
{
    (void)s;
    (void)type;
    (void)at;
    if (remove(path) != 0)
        log_warn("cluster", "cannot remove %s: %s", path, strerror(errno));
    return 0;
}

/* Renames first, so that an interrupted removal does not leave a partial node directory. */
bool cluster_files_leave(const char *storage_dir)
{
    char *dir = mem_printf("%s/cluster", storage_dir);
    char *left = mem_printf("%s/cluster.left", storage_dir);
    (void)nftw(left, remove_one, NFTW_FDS_MAX, FTW_DEPTH | FTW_PHYS);
    char *key = mem_printf("%s/node.key", dir); /* without it, the directory is not DGate's */
    const bool existed = access(key, F_OK) == 0 && rename(dir, left) == 0;
    free(key);
    if (existed) {
        sync_dir(storage_dir);
        (void)nftw(left, remove_one, NFTW_FDS_MAX, FTW_DEPTH | FTW_PHYS);
    }
    free(dir);
    free(left);
    return existed;
}

void cluster_files_drop_old_data(const struct cluster_files *f)
{
    char *old = mem_printf("%s/data.old", f->dir);
    (void)nftw(old, remove_one, NFTW_FDS_MAX, FTW_DEPTH | FTW_PHYS);
    free(old);
}

enum err_code cluster_files_set_data_aside(struct cluster_files *f, struct err *e)
{
    char *data = mem_printf("%s/data", f->dir);
    char *aside = mem_printf("%s/data.old", f->dir);
    enum err_code code = ERR_OK;
    cluster_files_drop_old_data(f);
    if (rename(data, aside) == 0 || errno == ENOENT)
        f->has_data = false;
    else
        code = err_set(e, err_from_errno(errno), "cannot rename %s: %s", data, strerror(errno));
    sync_dir(f->dir);
    free(aside);
    free(data);
    return code;
}

/* The certificate is written last, so it marks a complete set. */
bool cluster_files_is_admitted(const struct cluster_files *f)
{
    return f->ca_cert != NULL && f->cert != NULL && f->key != NULL;
}

static void replace(char **to, struct str text)
{
    free(*to);
    *to = mem_dup(text.len > 0 ? text.p : "", text.len);
}

enum err_code cluster_files_sign(const struct cluster_files *f, struct str csr, const char *node,
                                 const char *host, char **cert, struct err *e)
{
    const struct cluster_ca_pem ca = {str_of(f->ca_cert), str_of(f->ca_key)};
    const char *const hosts[] = {host, "localhost", "127.0.0.1", "::1"};
    /* A cluster's first certificate lasts as long as its CA, so a wrong clock cannot fail the
     * bootstrap. */
    const uint32_t days = f->cert == NULL ? CLUSTER_FILES_CA_DAYS : CLUSTER_FILES_NODE_DAYS;
    const struct cluster_ca_subject subject = {
        .name = node, .hosts = hosts, .host_count = ARRAY_LEN(hosts), .days = days};
    if (f->ca_key == NULL) {
        return err_set(e, ERR_UNAVAILABLE,
                       "this node has no CA key, because it is non-voting or has only just "
                       "joined: use another member, or try again");
    }
    return cluster_ca_sign(&ca, csr, &subject, cert, e);
}

enum err_code cluster_files_create_csr(struct cluster_files *f, const char *node, struct buf *csr,
                                       struct err *e)
{
    struct buf key;
    buf_init(&key, TEXT_MAX);
    const bool ok = certificate_request_generate(&node, 1, &key, csr);
    if (ok)
        replace(&f->key, buf_str(&key));
    buf_finish(&key);
    return ok ? ERR_OK
              : err_set(e, ERR_INVALID, "cannot create a certificate request for \"%s\"", node);
}

enum err_code cluster_files_save_admission(struct cluster_files *f, struct str ca_cert,
                                           struct str cert, struct str members, struct err *e)
{
    enum err_code code = write_file(f, "node.key", str_of(f->key), e);
    if (code == ERR_OK && f->cert == NULL) {
        code = write_file(f, "joining", STR(""), e);
        f->is_joining = true;
    }
    if (code == ERR_OK)
        code = write_file(f, "ca.pem", ca_cert, e);
    if (code == ERR_OK)
        code = write_file(f, "others", members, e);
    if (code == ERR_OK)
        code = write_file(f, "node.pem", cert, e);
    if (code != ERR_OK)
        return code;
    replace(&f->ca_cert, ca_cert);
    replace(&f->cert, cert);
    replace(&f->members, members);
    return ERR_OK;
}

enum err_code cluster_files_save_members(struct cluster_files *f, struct str members, struct err *e)
{
    if (str_eq(members, str_of(f->members)))
        return ERR_OK;
    replace(&f->members, members);
    return write_file(f, "others", members, e);
}

enum err_code cluster_files_save_ca_key(struct cluster_files *f, struct str ca_key, struct err *e)
{
    struct buf text;
    const struct keyring_key *key = keyring_find(&f->keys, str_of(f->key_id.text));
    buf_init(&text, TEXT_MAX);
    const enum err_code code = keyring_encrypt_text(key, STR(CLUSTER_FILES_CA_KEY), ca_key, &text)
                                   ? write_file(f, CLUSTER_FILES_CA_KEY, buf_str(&text), e)
                                   : err_set(e, ERR_TOO_LARGE, "the CA key is too large");
    buf_finish(&text);
    if (code == ERR_OK)
        replace(&f->ca_key, ca_key);
    return code;
}

void cluster_files_drop_ca_key(struct cluster_files *f)
{
    delete_file(f, "ca.key");
    free(f->ca_key);
    f->ca_key = NULL;
}

enum err_code cluster_files_replace(struct cluster_files *f, const char *ca_cert, const char *cert,
                                    const char *key, struct err *e)
{
    struct buf journal;
    if (f->first_ca == NULL && strcmp(ca_cert, f->ca_cert) != 0) {
        if (write_file(f, "first-ca.pem", str_of(f->ca_cert), e) != ERR_OK)
            return e->code;
        f->first_ca = mem_strdup(f->ca_cert);
    }
    json_t *files =
        json_pack("{s:s, s:s, s:s}", "ca.pem", ca_cert, "node.pem", cert, "node.key", key);
    buf_init(&journal, TEXT_MAX);
    const enum err_code code = files != NULL && json_text_write(&journal, files)
                                   ? write_file(f, "replacement", buf_str(&journal), e)
                                   : err_set(e, ERR_INVALID, "the certificates are too large");
    buf_finish(&journal);
    json_decref(files);
    return code == ERR_OK ? apply_replacement(f, e) : code;
}

void cluster_files_end_joining(struct cluster_files *f)
{
    delete_file(f, "joining");
    f->is_joining = false;
}

void cluster_files_revoke(struct cluster_files *f)
{
    struct err e = {0};
    f->is_revoked = true;
    cluster_files_drop_ca_key(f);
    if (write_file(f, "revoked", STR(""), &e) != ERR_OK)
        log_warn("cluster", "%s", e.msg);
}

enum err_code cluster_files_bootstrap(struct cluster_files *f, const char *cluster,
                                      const char *node, const char *host, struct err *e)
{
    char *key = NULL;
    char *cert = NULL;
    struct buf csr;
    buf_init(&csr, TEXT_MAX);
    free(f->ca_cert);
    f->ca_cert = NULL;
    enum err_code code = cluster_ca_generate(cluster, CLUSTER_FILES_CA_DAYS, &f->ca_cert, &key, e);
    if (code == ERR_OK)
        code = cluster_files_save_ca_key(f, str_of(key), e);
    if (code == ERR_OK)
        code = cluster_files_create_csr(f, node, &csr, e);
    if (code == ERR_OK)
        code = cluster_files_sign(f, buf_str(&csr), node, host, &cert, e);
    if (code == ERR_OK) {
        char *ca_cert = mem_strdup(f->ca_cert);
        code = cluster_files_save_admission(f, str_of(ca_cert), str_of(cert), STR(""), e);
        free(ca_cert);
    }
    buf_finish(&csr);
    free(key);
    free(cert);
    return code;
}
