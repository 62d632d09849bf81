#include "config/file/sites/site_users.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "config/file/file_text.h"
#include "config/file/sites/site_address.h"
#include "config/model/site_credentials.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/codec/json/json_access.h"
#include "core/credentials/credential.h"
#include "core/credentials/htpasswd.h"
#include "core/credentials/password_hash.h"

enum { KEY_MIN = 20 }; /* wrong keys are not rate limited */
enum { FILE_MAX = 4 * 1024 * 1024 };

struct users {
    struct site_output *out;
    const struct site_block_setting *ns;
    char collection[SITE_ADDRESS_NAME_SIZE];
    json_t *ids;       /* the data of its documents, by ID */
    const char *place; /* of the key that is being read */
};

/* Returns NULL, or why the credential is rejected. */
typedef const char *(*add_fn)(struct users *u, struct str name, struct str secret);

/* Returns false if the ID is taken. Takes ownership of data. */
static bool add_document(struct users *u, const char *id, json_t *data)
{
    if (json_object_get(u->ids, id) != NULL) {
        json_decref(data);
        return false;
    }
    json_t *fields = site_output_add(u->out, "documents", id, u->ns, u->place).fields;
    json_put_shared(u->ids, id, data);
    (void)json_object_del(fields, "name");
    json_put(fields, "id", json_string(id));
    json_put_str(fields, "collection", str_of(u->collection));
    json_put(fields, "data", data);
    return true;
}

static const char *add_user(struct users *u, struct str name, struct str hash)
{
    char id[sizeof(CREDENTIAL_USER) + MODEL_NAME_MAX];
    if (!model_name_valid(name, MODEL_NAME_MAX) || str_contains(name, STR(":")))
        return "expected a user name of 1 to 100 bytes, without a colon";
    if (hash.len == 0)
        return "needs a hash: check its variable, or create one with dgate hash-password";
    if (str_contains(hash, STR(":$")))
        return "needs only the hash of dgate hash-password or htpasswd, without USER: before it";
    if (!password_hash_is_verifiable(hash)) {
        return str_starts(hash, STR("$"))
                   ? "the hash is incomplete or not supported: create one with dgate hash-password"
                   : "needs a hash, not a plain password: create one with dgate hash-password";
    }
    (void)snprintf(id, sizeof(id), CREDENTIAL_USER "%.*s", STR_ARG(name));
    return add_document(u, id, json_pack("{s:o}", "password", json_text_string(hash)))
               ? NULL
               : "the user is given twice: keep one";
}

static const char *add_key(struct users *u, struct str caller, struct str key)
{
    char id[CREDENTIAL_ID_SIZE];
    if (!model_name_valid(caller, MODEL_NAME_MAX))
        return "expected a caller name of 1 to 100 bytes";
    if (key.len < KEY_MIN)
        return "needs CALLER: KEY, with a string of at least 20 characters: create one with "
               "openssl rand -hex 32";
    if (str_has_control(key) || str_trim(key).len != key.len)
        return "a key must be one line, without spaces at either end";
    if (password_hash_is_verifiable(key))
        return "expected the key that the client sends, not a hash";
    return add_document(u, credential_id(key, id).p,
                        json_pack("{s:o}", "caller", json_text_string(caller)))
               ? NULL
               : "another caller has the same key: give each its own";
}

/* Null is what remains after the last line is deleted. */
static void read_map(struct users *u, json_t *map, add_fn add, const char *example)
{
    /* A user's problem already says how to create a hash. */
    __typeof__(report_value) *report = add == add_key ? report_value : report_problem;
    size_t number = 0;
    if (!json_is_object(map) && !json_is_null(map) &&
        !(json_is_array(map) && json_array_size(map) == 0))
        report_problem(u->out->r, u->place, "expected a map such as %s", example);
    json_each_member (name, value, map) {
        const char *why = add(u, str_of(name), json_text_str(value));
        number++;
        if (why == NULL)
            continue;
        /* The secret is in the name of {KEY: caller}, and of {user:password}. */
        if (strlen(name) >= KEY_MIN || strchr(name, ':') != NULL || json_is_null(value)) {
            report(u->out->r, u->place, "entry %zu: %s", number, why);
            continue;
        }
        json_t *place = json_sprintf("%s.%s", u->place, name);
        report(u->out->r, json_string_value(place), "%s", why);
        json_decref(place);
    }
}

static void read_users(struct users *u, json_t *value)
{
    read_map(u, value, add_user, "users: {admin: HASH}, with a hash from dgate hash-password");
}

static void read_keys(struct users *u, json_t *value)
{
    read_map(u, value, add_key, "keys: {deploy: \"${DEPLOY_KEY}\"}");
}

static void read_lines(struct users *u, const char *name, struct str text)
{
    struct htpasswd_entry entry = {0};
    while (htpasswd_next(&text, &entry)) {
        const char *why =
            entry.hash.len > 0 ? add_user(u, entry.user, entry.hash) : "a line needs USER:HASH";
        if (why != NULL)
            report_problem(u->out->r, u->place, "%s:%zu: %s", name, entry.line, why);
    }
}

static void read_file(struct users *u, json_t *value)
{
    struct report *r = u->out->r;
    const struct str name = json_text_str(value);
    char path[PATH_MAX];
    struct stat st;
    struct buf text;
    struct err e = {0};
    if (name.len == 0 || str_has_control(name) || str_contains(name, STR(":$")) ||
        str_contains(name, STR(":{")) ||
        !file_join(path, name.p[0] == '/' ? "" : u->out->dir,
                   name.p + (str_starts(name, STR("./")) ? 2 : 0))) {
        report_value(r, u->place, "expected the path of an htpasswd file, such as ./htpasswd");
        return;
    }
    if (r->users_files == NULL)
        r->users_files = json_array();
    json_push(r->users_files, json_text_string(str_of(path)));
    buf_init(&text, FILE_MAX);
    if (stat(path, &st) == 0 && !S_ISREG(st.st_mode)) /* it is read more than once */
        report_value(r, u->place, "%s is not a regular file", path);
    else if (file_text_read_utf8(path, &text, &e) != ERR_OK)
        report_problem(r, u->place, "cannot read %s: %s", path, e.msg);
    else
        read_lines(u, name.p, buf_str(&text));
    buf_finish(&text);
}

static const struct source {
    const char *name;
    const char *method; /* that it implies */
    void (*read)(struct users *u, json_t *value);
    const char *doc;
} SOURCES[] = {
    {"users", "basic", read_users, "basic auth: a map of user name to hash (dgate hash-password)"},
    {"usersFile", "basic", read_file, "basic auth: an htpasswd file, relative to this file"},
    {"keys", "key", read_keys, "API keys: a map of caller to key, of at least 20 characters"},
};

static bool has_source(json_t *auth)
{
    for (size_t i = 0; i < ARRAY_LEN(SOURCES); i++) {
        if (site_output_member(auth, SOURCES[i].name, NULL) != NULL)
            return true;
    }
    return false;
}

/* Replaces the source in policy by its method. */
static void read_source(struct users *u, const struct source *s, json_t *policy, const char *place)
{
    const char *key = NULL;
    const char *method = s->method;
    json_t *value = site_output_member(policy, s->name, &key);
    if (value == NULL)
        return;
    json_t *at = json_sprintf("%s.%s", place, key);
    u->place = json_string_value(at);
    s->read(u, value);
    (void)json_object_del(policy, key);
    const json_t *given = site_output_member(policy, method, &method);
    if (given == NULL || json_is_null(given))
        json_put(policy, method, json_object());
    if (site_output_member(policy, "credentials", NULL) != NULL)
        report_problem(u->out->r, u->place, "cannot be combined with credentials: keep one");
    if (site_output_member(policy, "groups", NULL) != NULL) {
        report_problem(u->out->r, u->place,
                       "cannot be combined with groups, because these callers are in none: remove "
                       "groups, or use credentials");
    }
    json_decref(at);
}

/* Guards are compared by the names of their collections. So equal credentials of a site all use the
 * first one. Returns its name, which is borrowed. */
static json_t *first_equal(const struct users *u, const char *site, json_t *name)
{
    json_auto_t *all = json_pack("[s, O?, O]", site, u->ns != NULL ? u->ns->value : NULL, u->ids);
    char *key = json_dumps(all, JSON_COMPACT | JSON_SORT_KEYS);
    json_t *first = key != NULL ? json_object_get(u->out->credentials, key) : NULL;
    if (key != NULL && first == NULL)
        json_put_shared(u->out->credentials, key, name);
    free(key);
    return first != NULL ? first : name;
}

json_t *site_users_expand(const struct site_direct_reader *d, json_t *auth, const char *name,
                          const char *place)
{
    struct site_output *out = d->out;
    const struct site_block_setting *ns = d->ns;
    if (!has_source(auth))
        return json_incref(auth);
    char full[sizeof(SITE_CREDENTIALS_PREFIX) + MODEL_NAME_MAX];
    struct users u = {.out = out, .ns = ns, .ids = json_object()};
    json_t *policy = json_copy(auth);
    (void)snprintf(full, sizeof(full), SITE_CREDENTIALS_PREFIX "%s", name);
    site_address_name(full, 0, u.collection);
    const struct site_output_entry e = site_output_add(out, "collections", u.collection, ns, place);
    for (size_t i = 0; i < ARRAY_LEN(SOURCES); i++)
        read_source(&u, &SOURCES[i], policy, place);
    site_output_set(&e, "visibility", json_string("private"), place);
    if (json_object_size(u.ids) == 0)
        site_output_set(&e, "tags", json_pack("[s]", SITE_CREDENTIALS_EMPTY), place);
    json_put_shared(policy, "credentials",
                    first_equal(&u, d->site, json_object_get(e.fields, "name")));
    json_decref(u.ids);
    return policy;
}

void site_users_check_policies(const struct site_block_setting *policies, struct report *r)
{
    if (has_source(site_output_member(policies->value, "auth", NULL))) {
        report_problem(r, policies->place,
                       "users, usersFile and keys do not work below policies: write auth directly "
                       "under the site or path");
    }
}

void site_users_describe(json_t *properties)
{
    for (size_t i = 0; i < ARRAY_LEN(SOURCES); i++) {
        json_t *schema = SOURCES[i].read == read_file
                             ? json_pack("{s:s, s:i}", "type", "string", "minLength", 1)
                             : json_pack("{s:[s, s], s:{s:s}}", "type", "object", "null",
                                         "additionalProperties", "type", "string");
        json_put(schema, "description", json_string(SOURCES[i].doc));
        json_put(properties, SOURCES[i].name, schema);
    }
}
