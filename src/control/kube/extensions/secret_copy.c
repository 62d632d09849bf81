/* A node is in the namespace of the copy. Its name is "NAMESPACE/NAME/" of the Secret, followed by
 * the entry or the format. */
#include "control/kube/extensions/secret_copy.h"

#include "config/model/reserved_name.h"
#include "control/kube/extensions/credential_document.h"
#include "control/kube/kube_json.h"
#include "control/kube/kube_name.h"
#include "core/codec/json/json_path.h"
#include "core/codec/text_encoding.h"
#include "core/credentials/credential.h"
#include "core/credentials/htpasswd.h"
#include "core/credentials/password_hash.h"

enum { CREDENTIALS_MAX = 2000 };

static const char *const FORMATS[] = {
    [SECRET_COPY_HTPASSWD] = "htpasswd",
    [SECRET_COPY_HASHES] = "hashes",
    [SECRET_COPY_CALLERS] = "callers",
};

struct copy {
    struct kube_run *t;
    const char *ns;
    struct kube_key secret;
    const char *part; /* the entry or the format */
    const char *name;
    json_t *credentials; /* the data of each document, by ID */
    size_t skipped;
    const char *rejected; /* the first document that is left out, and why; may be NULL */
};

static struct secret_copy read_copy(struct kube_run *t, struct kube_key node,
                                    struct kube_key secret, const char *part)
{
    if (strchr(secret.name, '/') != NULL || strchr(secret.ns, '/') != NULL)
        return (struct secret_copy){.error = "the name of a Secret cannot contain \"/\""};
    node.name = kube_run_format(t, "%s/%s/%s", secret.ns, secret.name, part);
    const json_t *result = kube_run_result(t, node);
    return (struct secret_copy){
        .name = json_path_text_or(result, "name", NULL),
        .error = json_path_text_or(result, "error", "the Secret is not read yet"),
        .warning = json_path_text_or(result, "warning", NULL),
    };
}

struct secret_copy secret_copy_entry(struct kube_run *t, const char *user_ns,
                                     struct kube_key secret, const char *entry)
{
    return read_copy(t, KUBE_KEY(KUBE_SECRET_ENTRY, user_ns, ""), secret, entry);
}

struct secret_copy secret_copy_credentials(struct kube_run *t, const char *user_ns,
                                           struct kube_key secret, enum secret_copy_format format)
{
    return read_copy(t, KUBE_KEY(KUBE_CREDENTIALS, user_ns, ""), secret, FORMATS[format]);
}

static void finish(const struct copy *c, const char *error, const char *warning)
{
    const char *prefix = kube_run_format(c->t, "Secret %s/%s", c->secret.ns, c->secret.name);
    json_t *result = json_object();
    if (error != NULL)
        json_put_string(result, "error", kube_run_format(c->t, "%s %s", prefix, error));
    else
        json_put_string(result, "name", c->name);
    if (warning != NULL)
        json_put_string(result, "warning", kube_run_format(c->t, "%s: %s", prefix, warning));
    kube_run_set_result(c->t, result);
}

/* Returns the Secret, or else finishes with an error. */
static const json_t *begin(struct kube_run *t, struct copy *c)
{
    const struct kube_key key = kube_run_key(t);
    const char *name = strchr(key.name, '/') + 1;
    const char *part = strchr(name, '/') + 1;
    *c = (struct copy){
        .t = t,
        .ns = key.ns,
        .secret = {KUBE_SECRET, kube_run_format(t, "%.*s", (int)(name - key.name - 1), key.name),
                   kube_run_format(t, "%.*s", (int)(part - name - 1), name)},
        .part = part,
    };
    if (strcmp(c->secret.ns, c->ns) != 0)
        name = kube_run_format(t, RESERVED_NAME_PREFIX "%s", key.name);
    c->name = kube_name_fit(t, name, MODEL_NAME_MAX);
    kube_run_set_source(t, c->secret);
    const json_t *secret = kube_run_get(t, c->secret);
    if (secret == NULL)
        finish(c, "not found", NULL);
    return secret;
}

static const char *add(const struct copy *c, enum model_kind kind, json_t *resource)
{
    json_put_string(resource, "namespace", c->ns);
    const char *error = kube_run_add(c->t, kind, resource);
    return error != NULL ? kube_run_format(c->t, "cannot be used: %s", error) : NULL;
}

static void translate_entry(struct kube_run *t, const json_t *object)
{
    struct copy c;
    (void)object;
    if (begin(t, &c) == NULL)
        return;
    const char *data = kube_json_data(t, c.secret, c.part);
    if (data == NULL)
        finish(&c, kube_run_format(t, "has no text in the entry %s", c.part), NULL);
    else
        finish(&c, add(&c, MODEL_SECRET, json_pack("{s:s, s:s}", "name", c.name, "data", data)),
               NULL);
}

static struct str without_line_end(struct str text)
{
    while (str_ends(text, STR("\n")) || str_ends(text, STR("\r")))
        text.len--;
    return str_trim(text);
}

/* The first entry of a user counts, as in nginx. */
static void add_user(struct copy *c, struct str user, struct str hash)
{
    if (!model_name_valid(user, MODEL_NAME_MAX) || !password_hash_is_verifiable(hash)) {
        c->skipped++;
        return;
    }
    const char *id = kube_run_format(c->t, CREDENTIAL_USER "%.*s", STR_ARG(user));
    if (json_object_get(c->credentials, id) == NULL)
        json_put(c->credentials, id, json_pack("{s:o}", "password", json_text_string(hash)));
}

static void add_htpasswd(struct copy *c, struct str text)
{
    struct str rest = text_encoding_strip_bom(text);
    struct htpasswd_entry entry = {0};
    while (json_object_size(c->credentials) <= CREDENTIALS_MAX && htpasswd_next(&rest, &entry))
        add_user(c, entry.user, entry.hash);
}

static void add_key(struct copy *c, const char *caller, struct str key)
{
    char id[CREDENTIAL_ID_SIZE];
    if (key.len == 0)
        c->skipped++;
    else
        json_put(c->credentials, credential_id(key, id).p, json_pack("{s:s}", "caller", caller));
}

/* A document replaces a plain entry with its key or user, which would never expire. */
static void add_documents(struct copy *c, const json_t *secret)
{
    json_t *documents = kube_run_hold(c->t, json_object());
    json_each_member (name, encoded, json_object_get(secret, "data")) {
        if (!credential_document_is_entry(name))
            continue;
        struct credential_document d = credential_document_read(c->t, c->secret, name);
        if (d.error == NULL && json_object_get(documents, d.id) != NULL)
            d.error = "another document has the same key or user";
        if (d.error == NULL)
            json_put_shared(documents, d.id, d.data);
        else if (c->rejected == NULL)
            c->rejected = kube_run_format(c->t, "the entry %s is left out: %s", name, d.error);
    }
    (void)json_object_update(c->credentials, documents);
}

static void read_credentials(struct copy *c, const json_t *secret)
{
    json_each_member (name, encoded, json_object_get(secret, "data")) {
        const struct str value = str_of(kube_json_data(c->t, c->secret, name));
        if (strcmp(c->part, FORMATS[SECRET_COPY_HASHES]) == 0)
            add_user(c, str_of(name), without_line_end(value));
        else if (strcmp(name, "auth") == 0)
            add_htpasswd(c, value);
        else if (strcmp(c->part, FORMATS[SECRET_COPY_CALLERS]) == 0 &&
                 !credential_document_is_entry(name))
            add_key(c, name, without_line_end(value));
    }
    if (strcmp(c->part, FORMATS[SECRET_COPY_CALLERS]) == 0)
        add_documents(c, secret);
}

static const char *add_collection(const struct copy *c)
{
    if (json_object_size(c->credentials) == 0)
        return "has no usable credential";
    if (json_object_size(c->credentials) > CREDENTIALS_MAX)
        return kube_run_format(c->t, "has more than %d credentials", CREDENTIALS_MAX);
    const char *error =
        add(c, MODEL_COLLECTION, json_pack("{s:s, s:s}", "name", c->name, "visibility", "private"));
    json_each_member (id, data, c->credentials) {
        if (error == NULL) {
            error =
                add(c, MODEL_DOCUMENT,
                    json_pack("{s:s, s:s, s:O}", "id", id, "collection", c->name, "data", data));
        }
    }
    return error;
}

static void translate_credentials(struct kube_run *t, const json_t *object)
{
    struct copy c;
    const json_t *secret = begin(t, &c);
    (void)object;
    if (secret == NULL)
        return;
    c.credentials = kube_run_hold(t, json_object());
    read_credentials(&c, secret);
    const char *warning = kube_run_format(t,
                                          "%zu credentials are left out; hashes must be bcrypt, "
                                          "yescrypt, SHA-2, $apr1$, $1$ or {SHA}",
                                          c.skipped);
    finish(&c, add_collection(&c),
           c.rejected != NULL ? c.rejected
           : c.skipped > 0    ? warning
                              : NULL);
}

const struct kube_kind secret_copy_entry_kind = {
    .name = "SecretEntry",
    .translate = translate_entry,
};

const struct kube_kind secret_copy_credentials_kind = {
    .name = "Credentials",
    .translate = translate_credentials,
};
