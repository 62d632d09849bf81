#include "control/cluster/ca_rotation.h"

#include <stdlib.h>

#include "control/cluster/cluster_secrets.h"
#include "control/cluster/join/cluster_files.h"
#include "core/base/time_units.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/certificate.h"
#include "core/codec/x509/cluster_ca.h"

enum {
    ROTATE_DAYS = 365, /* before the CA expires */
    RETIRED_MAX = 64,
    ENTRIES_MAX = 256, /* of removed nodes, and of non-voting nodes that are down */
    CSR_MAX = 16 * 1024,
};

static const json_t *state_of(const struct ca_registry_view *v)
{
    return ca_registry_get(v, "state", "");
}

static bool is_phase(const struct ca_registry_view *v, const char *phase)
{
    return strcmp(json_get_text(state_of(v), "phase"), phase) == 0;
}

static bool has(const json_t *entry, const char *name, const char *text)
{
    return strcmp(json_get_text(entry, name), text) == 0;
}

const char *ca_rotation_newest_ca(const struct ca_registry_view *v)
{
    return json_get_text(state_of(v), is_phase(v, "trust") ? "next" : "ca");
}

json_int_t ca_rotation_csr_hash(const char *csr)
{
    return (json_int_t)(str_hash(str_of(csr)) & INT32_MAX);
}

/* Returns a node whose removal has taken effect and has not requested its rotation, or NULL. */
static const char *find_new_removal(const struct ca_registry_view *v)
{
    json_each_member (key, entry, v->entries) {
        const char *name = ca_registry_name_in(key, "removed/");
        if (name != NULL && json_object_get(entry, "member") != NULL &&
            ca_registry_is_removed(v, name))
            return name;
    }
    return NULL;
}

const char *ca_rotation_phase(const struct ca_registry_view *v)
{
    if (!is_phase(v, ""))
        return json_get_text(state_of(v), "phase");
    return ca_registry_get(v, "request", "") != NULL || find_new_removal(v) != NULL ? "requested"
                                                                                    : "";
}

/* --- who takes part --- */

bool ca_rotation_has_applied(const struct ca_registry_view *v, const char *name)
{
    const json_t *record = ca_registry_get(v, "node/", name);
    return record != NULL &&
           json_get_int(record, "applied") == json_get_int(state_of(v), "revision");
}

static void add_if_behind(const struct ca_registry_view *v, const char *name, json_t *all)
{
    const json_t *record = ca_registry_get(v, "node/", name);
    const char *problem = json_get_text(record, "problem");
    if (ca_registry_is_removed(v, name) ||
        (is_phase(v, "") ? record != NULL : ca_rotation_has_applied(v, name)))
        return;
    if (json_object_get(v->live, name) == NULL)
        problem = "it is down: start it, or remove it";
    else if (record == NULL)
        problem = "its version cannot rotate: upgrade it";
    json_push(all,
              json_pack("{s:s, s:s*}", "id", name, "problem", problem[0] != '\0' ? problem : NULL));
}

json_t *ca_rotation_waiting_for(const struct ca_registry_view *v)
{
    json_t *all = json_array();
    json_each_member (name, entry, v->members) {
        add_if_behind(v, name, all);
    }
    json_each_member (name, entry, v->live) {
        if (json_object_get(v->members, name) == NULL)
            add_if_behind(v, name, all);
    }
    return all;
}

static bool is_complete(const struct ca_registry_view *v)
{
    json_t *waiting = ca_rotation_waiting_for(v);
    const bool is_empty = json_array_size(waiting) == 0;
    json_decref(waiting);
    return is_empty;
}

/* --- keys and certificates for other nodes --- */

static bool can_get_key(const struct ca_registry_view *v, const char *name, const char *ca)
{
    const json_t *record = ca_registry_get(v, "node/", name);
    const json_t *grant = ca_registry_get(v, "key/", name);
    if (has(record, "key", ca) && !is_phase(v, "trust"))
        return true; /* it has saved the key */
    const struct cluster_ca_fingerprint cert =
        cluster_ca_fingerprint(str_of(json_get_text(record, "certificate")));
    return has(grant, "ca", ca) && has(grant, "for", cert.text);
}

static bool is_key_lost(const struct ca_registry_view *v)
{
    const struct cluster_ca_fingerprint ca =
        cluster_ca_fingerprint(str_of(ca_rotation_newest_ca(v)));
    json_each_member (name, member, v->members) {
        if (can_get_key(v, name, ca.text))
            return false;
    }
    return true;
}

/* The receiver's certificate alone is not enough, because its key lies next to etcd's files. */
static void grant_key(const struct cluster_files *files, json_t *changes, const char *name,
                      const char *cert, const char *ca, const char *key)
{
    const struct cluster_ca_fingerprint to = cluster_ca_fingerprint(str_of(cert));
    char *for_certificate = cluster_ca_seal(str_of(cert), str_of(key));
    char *sealed = cluster_secrets_encrypt(files, name, for_certificate);
    free(for_certificate);
    if (sealed != NULL) {
        ca_registry_change(
            changes, "key/", name,
            json_pack("{s:s, s:s, s:s}", "ca", ca, "for", to.text, "sealed", sealed));
    }
    free(sealed);
}

/* Only etcd members get the key. */
static void grant_keys(const struct ca_registry_view *v, const struct ca_rotation_node *self,
                       json_t *changes)
{
    const struct cluster_ca_fingerprint ca =
        cluster_ca_fingerprint(str_of(ca_rotation_newest_ca(v)));
    json_each_member (name, member, v->members) {
        const char *cert = json_get_text(ca_registry_get(v, "node/", name), "certificate");
        if (cert[0] != '\0' && ca_registry_get(v, "removed/", name) == NULL &&
            !can_get_key(v, name, ca.text))
            grant_key(self->files, changes, name, cert, ca.text, self->key);
    }
}

static void sign_csr(const struct ca_registry_view *v, const struct cluster_files *files,
                     const char *name, json_t *changes)
{
    const json_t *record = ca_registry_get(v, "node/", name);
    const json_t *given = ca_registry_get(v, "cert/", name);
    const char *text = json_get_text(record, "csr");
    if (text[0] == '\0' || ca_registry_get(v, "removed/", name) != NULL)
        return;
    const struct cluster_ca_fingerprint ca =
        cluster_ca_fingerprint(str_of(json_get_text(state_of(v), "ca")));
    const json_int_t hash = ca_rotation_csr_hash(text);
    struct buf csr;
    struct err e = {0};
    char *cert = NULL;
    buf_init(&csr, CSR_MAX);
    if ((!has(given, "ca", ca.text) || json_get_int(given, "for") != hash) &&
        base64_decode(&csr, str_of(text), NULL) &&
        cluster_files_sign(files, buf_str(&csr), name, json_get_text(record, "host"), &cert, &e) ==
            ERR_OK) {
        ca_registry_change(
            changes, "cert/", name,
            json_pack("{s:s, s:I, s:s}", "ca", ca.text, "for", hash, "certificate", cert));
    }
    free(cert);
    buf_finish(&csr);
}

static void sign_one_csr(const struct ca_registry_view *v, const struct cluster_files *files,
                         json_t *changes)
{
    json_each_member (key, entry, v->entries) {
        const char *name = ca_registry_name_in(key, "node/");
        if (name != NULL && json_object_size(changes) == 0)
            sign_csr(v, files, name, changes);
    }
}

/* --- phases --- */

static json_t *create_state(const char *phase, const char *ca, const char *trust, json_t *retired)
{
    return json_pack("{s:s, s:s, s:s, s:o}", "phase", phase, "ca", ca, "trust", trust, "retired",
                     retired != NULL ? retired : json_array());
}

json_t *ca_rotation_first_state(const char *ca)
{
    return create_state("", ca, ca, NULL);
}

static json_t *copy_retired(const struct ca_registry_view *v)
{
    return json_deep_copy(json_object_get(state_of(v), "retired"));
}

/* The new key exists only sealed, at first for this node alone. */
static void begin(const struct ca_registry_view *v, const struct ca_rotation_node *self,
                  json_t *changes)
{
    const char *ca = json_get_text(state_of(v), "ca");
    char *next = NULL;
    char *key = NULL;
    struct err e = {0};
    if (cluster_ca_generate(self->cluster, CLUSTER_FILES_CA_DAYS, &next, &key, &e) != ERR_OK)
        return;
    json_t *trust = json_sprintf("%s%s", ca, next);
    json_t *state = create_state("trust", ca, json_string_value(trust), copy_retired(v));
    const struct cluster_ca_fingerprint fingerprint = cluster_ca_fingerprint(str_of(next));
    json_put(state, "next", json_string(next));
    ca_registry_change(changes, "state", "", state);
    ca_registry_change(changes, "request", "", NULL);
    grant_key(self->files, changes, self->name, self->files->cert, fingerprint.text, key);
    json_decref(trust);
    free(next);
    free(key);
}

static void advance(const struct ca_registry_view *v, json_t *changes)
{
    const char *ca = ca_rotation_newest_ca(v);
    json_t *retired = copy_retired(v);
    json_t *state = NULL;
    if (is_phase(v, "trust")) {
        const struct cluster_ca_fingerprint old =
            cluster_ca_fingerprint(str_of(json_get_text(state_of(v), "ca")));
        json_push(retired, json_string(old.text));
        if (json_array_size(retired) > RETIRED_MAX)
            (void)json_array_remove(retired, 0);
        state = create_state("issue", ca, json_get_text(state_of(v), "trust"), retired);
    } else {
        state = create_state(is_phase(v, "issue") ? "retire" : "", ca, ca, retired);
    }
    ca_registry_change(changes, "state", "", state);
}

static bool is_due(const struct ca_registry_view *v, int64_t now_ms)
{
    int64_t expires_ms = 0;
    return ca_registry_get(v, "request", "") != NULL || is_key_lost(v) ||
           (certificate_read_expiry(str_of(ca_rotation_newest_ca(v)), &expires_ms) &&
            expires_ms - now_ms < (int64_t)ROTATE_DAYS * MS_PER_DAY);
}

static void step_phase(const struct ca_registry_view *v, const struct ca_rotation_node *self,
                       json_t *changes)
{
    const bool is_idle = is_phase(v, "");
    if (is_idle ? is_complete(v) && is_due(v, self->now_ms)
                : is_phase(v, "trust") && is_key_lost(v))
        begin(v, self, changes);
    else if (!is_idle && is_complete(v))
        advance(v, changes);
}

/* --- cleaning up --- */

static void forget_node(json_t *changes, const char *name)
{
    ca_registry_change(changes, "node/", name, NULL);
    ca_registry_change(changes, "key/", name, NULL);
    ca_registry_change(changes, "cert/", name, NULL);
}

/* Returns the oldest name in folder of a node that is gone, if there are too many; else NULL. */
static const char *find_surplus(const struct ca_registry_view *v, const char *folder)
{
    const char *oldest = NULL;
    json_int_t revision = INT64_MAX;
    size_t count = 0;
    json_each_member (key, entry, v->entries) {
        const char *name = ca_registry_name_in(key, folder);
        if (name == NULL || json_object_get(v->members, name) != NULL ||
            json_object_get(v->live, name) != NULL)
            continue;
        count++;
        if (json_get_int(entry, "revision") < revision) {
            revision = json_get_int(entry, "revision");
            oldest = name;
        }
    }
    return count > ENTRIES_MAX ? oldest : NULL;
}

static void clean_up(const struct ca_registry_view *v, json_t *changes)
{
    const char *removed = find_surplus(v, "removed/");
    const char *gone = find_surplus(v, "node/");
    if (removed != NULL)
        ca_registry_change(changes, "removed/", removed, NULL);
    if (gone != NULL)
        forget_node(changes, gone);
    /* Nodes of earlier versions need the plain key, and have no record. */
    if (json_is_string(v->plain_key) && is_complete(v))
        ca_registry_change(changes, CA_REGISTRY_PLAIN_KEY, "", NULL);
}

json_t *ca_rotation_step(const struct ca_registry_view *v, const struct ca_rotation_node *self)
{
    json_t *changes = json_object();
    const char *removed = find_new_removal(v);
    if (removed != NULL) {
        ca_registry_change(changes, "removed/", removed, json_object());
        ca_registry_change(changes, "request", "", json_object());
        forget_node(changes, removed);
        return changes;
    }
    if (self->key != NULL)
        grant_keys(v, self, changes);
    if (self->key != NULL && !is_phase(v, "trust"))
        sign_one_csr(v, self->files, changes);
    if (json_object_size(changes) == 0)
        step_phase(v, self, changes);
    if (json_object_size(changes) == 0)
        clean_up(v, changes);
    return changes;
}
