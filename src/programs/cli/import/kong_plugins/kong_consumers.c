#include "programs/cli/import/kong_plugins/kong_consumers.h"

#include <string.h>

#include "config/model/routes/rate.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "core/codec/jws_algorithm.h"
#include "core/credentials/credential.h"
#include "core/credentials/password_hash.h"
#include "core/credentials/signature.h"
#include "programs/cli/import/kong_file/kong_json.h"
#include "programs/cli/import/kong_file/kong_placeholder.h"
#include "programs/cli/import/kong_plugins/kong_identity.h"
#include "programs/cli/import/kong_plugins/kong_options.h"
#include "programs/cli/import/kong_plugins/kong_plugin_info.h"
#include "programs/cli/import/kong_plugins/kong_plugin_traffic.h"

enum { WHERE_SIZE = 300 };

#define NOT_IMPORTED "; the credential is not imported"

static bool is_named(const json_t *plugin, const char *name)
{
    return str_eq(json_text_member(plugin, "name"), str_of(name));
}

static bool affects_requests(const struct kong_consumers *c, const json_t *plugin)
{
    return kong_plugin_info_is_enabled(c->file, plugin) && !kong_plugin_info_is_harmless(plugin);
}

/* --- consumer groups --- */

static bool group_restricts(const struct kong_consumers *c, const json_t *group)
{
    json_each (plugin, kong_file_children(c->file, group, "plugins")) {
        if (affects_requests(c, plugin))
            return true;
    }
    return kong_file_is_invalid(c->file, group);
}

static void restrict_consumer(const struct kong_consumers *c, const json_t *consumer)
{
    json_put_bool(c->restricted, kong_file_key(consumer, "").text, true);
}

/* Membership may be declared in the group or in the consumer. */
static void read_groups(const struct kong_consumers *c)
{
    json_each (entity, kong_file_list(c->file, "consumer_groups")) {
        char where[WHERE_SIZE];
        if (!group_restricts(c, entity))
            continue;
        restrict_consumer(c, entity);
        json_each (member, json_object_get(entity, "consumers"))
            restrict_consumer(c, kong_file_find(c->file, "consumers", member));
        json_each (plugin, kong_file_children(c->file, entity, "plugins")) {
            (void)snprintf(where, sizeof(where), "consumer group %s: plugin %s",
                           kong_file_name(entity), kong_file_name(plugin));
            if (affects_requests(c, plugin))
                import_report_unsupported(c->report, where, "policies cannot differ per caller");
        }
    }
    json_each (entity, kong_file_list(c->file, "consumers")) {
        const json_t *groups = json_object_get(entity, "groups");
        if (!json_is_array(groups) && !kong_json_is_empty(groups))
            restrict_consumer(c, entity);
        json_each (member, groups) {
            const json_t *group = kong_file_find(c->file, "consumer_groups", member);
            if (group == NULL ||
                json_object_get(c->restricted, kong_file_key(group, "").text) != NULL)
                restrict_consumer(c, entity);
        }
    }
}

static bool is_restricted(const struct kong_consumers *c, const json_t *consumer)
{
    return json_object_get(c->restricted, kong_file_key(consumer, "").text) != NULL ||
           kong_file_is_invalid(c->file, consumer);
}

/* --- consumer plugins --- */

/* Reads the limit of a consumer's plugin. Returns false unless a credential can hold it. */
static bool read_limit(const struct kong_consumers *c, const json_t *plugin,
                       struct kong_plugin_traffic_limit *ret)
{
    struct import_report unused = {0};
    const json_t *config = json_object_get(plugin, "config");
    const bool ok = is_named(plugin, "rate-limiting") && !kong_file_is_invalid(c->file, plugin) &&
                    kong_schema_check(kong_options_rate, config, &unused, "") &&
                    kong_plugin_traffic_limit(config, ret);
    import_report_finish(&unused);
    return ok;
}

void kong_consumers_init(struct kong_consumers *c, const struct kong_file *f,
                         struct import_report *report)
{
    *c = (struct kong_consumers){.file = f, .report = report, .restricted = json_object()};
    read_groups(c);
    json_each (plugin, kong_file_list(f, "plugins")) {
        struct kong_plugin_traffic_limit limit;
        if (c->limit_seconds == 0 && json_object_get(plugin, "consumer") != NULL &&
            affects_requests(c, plugin) && read_limit(c, plugin, &limit)) {
            c->limit_seconds = limit.seconds;
            c->limit_plugin = plugin;
        }
    }
}

void kong_consumers_finish(struct kong_consumers *c)
{
    json_decref(c->restricted);
}

enum kong_consumers_access kong_consumers_anonymous(const struct kong_consumers *c,
                                                    const json_t *consumer, const json_t *route)
{
    bool restricts = is_restricted(c, consumer);
    json_each (plugin, kong_file_children(c->file, consumer, "plugins")) {
        if (!affects_requests(c, plugin) || !kong_plugin_info_applies_to(plugin, route))
            continue;
        if (is_named(plugin, "request-termination"))
            return KONG_CONSUMERS_REJECTED;
        restricts = true;
    }
    return restricts ? KONG_CONSUMERS_RESTRICTED : KONG_CONSUMERS_SERVED;
}

void kong_consumers_add_route(struct kong_consumers *c, struct kong_target *t)
{
    const json_t *service = json_object_get(t->source, "service");
    json_int_t seconds = t->rate_seconds;
    if (seconds == 0 && c->limit_seconds > 0) { /* a credential's limit replaces the route's */
        seconds = c->limit_seconds;
        kong_plugin_traffic_set_limit(
            t->route, (struct kong_plugin_traffic_limit){RATE_REQUESTS_MAX, seconds});
        json_put_string(t->route, "limitBy", "caller");
        t->rate_plugin = c->limit_plugin;
        t->rate_windows =
            json_pack("[o]", json_sprintf("%d/%llds", RATE_REQUESTS_MAX, (long long)seconds));
    }
    if (!str_eq(json_text_member(t->route, "limitBy"), STR("caller")))
        seconds = 0;
    else if (t->limits_by_credential)
        c->limits_by_credential = true;
    else
        c->limits_by_consumer = true;
    if (json_object_get(t->route, "rateWindows") != NULL) /* no credential can replace them */
        seconds = 0;
    const bool is_first = c->routes++ == 0;
    c->only_plugin = is_first || c->only_plugin == t->rate_plugin ? t->rate_plugin : NULL;
    c->only_route = is_first ? t->source : NULL;
    c->only_service = is_first || c->only_service == service ? service : NULL;
    c->rate_seconds = is_first || c->rate_seconds == seconds ? seconds : 0;
}

/* Returns true if a limit in the credential has the same effect as this plugin. */
static bool can_enforce(const struct kong_consumers *c, const json_t *plugin,
                        struct kong_plugin_traffic_limit *limit)
{
    const json_t *route = json_object_get(plugin, "route");
    const json_t *service = json_object_get(plugin, "service");
    return read_limit(c, plugin, limit) && limit->seconds == c->rate_seconds &&
           (route == NULL || route == c->only_route) &&
           (service == NULL || service == c->only_service);
}

/* Stores the consumer's rate limit in data. Returns false if it has any other plugin. */
static bool apply_plugins(const struct kong_consumers *c, const json_t *consumer, json_t *data)
{
    bool ok = true;
    json_each (plugin, kong_file_children(c->file, consumer, "plugins")) {
        char where[WHERE_SIZE];
        struct kong_plugin_traffic_limit limit;
        if (!affects_requests(c, plugin))
            continue;
        (void)snprintf(where, sizeof(where), "consumer %s: plugin %s", kong_file_name(consumer),
                       kong_file_name(plugin));
        if (json_object_get(data, "rateLimit") == NULL && can_enforce(c, plugin, &limit)) {
            json_put_int(data, "rateLimit", limit.requests);
            if (c->only_plugin == NULL) {
                import_report_differs(c->report, where,
                                      "it has a counter for each rate limit that it replaces");
            }
        } else {
            import_report_unsupported(c->report, where, "policies cannot differ per caller");
            ok = false;
        }
    }
    return ok;
}

/* --- credentials --- */

struct account {
    const struct kong_consumers *callers;
    const json_t *consumer;
    json_t *data;      /* shared by all its credentials */
    json_t *documents; /* by id; null for a duplicate id */
    json_t *secrets;
    char where[WHERE_SIZE];
};

static json_t *groups_of(const struct kong_file *f, const json_t *consumer)
{
    json_t *groups = json_array();
    json_each (acl, kong_file_children(f, consumer, "acls")) {
        if (kong_json_string(acl, "group") != NULL && !kong_file_is_invalid(f, acl))
            json_push_shared(groups, json_object_get(acl, "group"));
    }
    return groups;
}

/* Takes ownership of id, and of own: the members for this kind of credential, or NULL. */
static void add_document(const struct account *a, json_t *id, const json_t *credential, json_t *own)
{
    struct import_report *report = a->callers->report;
    json_t *data = json_deep_copy(a->data);
    json_put(data, "kong",
             kong_identity_claims(a->consumer, credential, json_object_get(data, "groups")));
    (void)json_object_update_recursive(data, own);
    json_decref(own);
    json_t *document = json_pack("{s:o, s:s, s:o}", "id", id, "collection",
                                 KONG_CONSUMERS_COLLECTION, "data", data);
    const bool is_duplicate = json_object_get(a->documents, json_string_value(id)) != NULL;
    if (is_duplicate)
        import_report_unsupported(report, a->where, "a key or user name occurs twice" NOT_IMPORTED);
    if (import_report_check(report, a->where, MODEL_DOCUMENT, document))
        json_put_shared(a->documents, json_string_value(id), is_duplicate ? json_null() : document);
    json_decref(document);
}

static bool has_placeholder(const struct account *a, const json_t *credential, const char *key)
{
    const struct str found =
        kong_placeholder_find_in_secret(str_of(kong_json_string(credential, key)));
    if (found.len > 0) {
        import_report_unsupported(a->callers->report, a->where,
                                  "%s contains the placeholder %.*s" NOT_IMPORTED, key,
                                  STR_ARG(found));
    }
    return found.len > 0;
}

static void add_key(const struct account *a, const json_t *credential)
{
    const char *key = kong_json_string(credential, "key");
    char id[CREDENTIAL_ID_SIZE];
    if (key == NULL) {
        import_report_unsupported(a->callers->report, a->where,
                                  "the file does not contain the key, because Kong generates it");
    } else if (!has_placeholder(a, credential, "key")) {
        add_document(a, json_string(credential_id(str_of(key), id).p), credential, NULL);
    }
}

static void add_password(const struct account *a, const json_t *credential)
{
    const char *user = kong_json_string(credential, "username");
    const struct str password = str_of(kong_json_string(credential, "password"));
    char hash[PASSWORD_HASH_SIZE];
    struct err e = {0};
    if (user == NULL || password.len == 0 || a->callers->file->has_hashes ||
        kong_placeholder_is_hash(password)) {
        import_report_unsupported(
            a->callers->report, a->where,
            "the password is missing or hashed by Kong; recreate it with dgate "
            "credential " KONG_CONSUMERS_COLLECTION " --user %s",
            user != NULL ? user : "NAME");
    } else if (password_hash_validate_password(password, &e) != ERR_OK) {
        import_report_unsupported(a->callers->report, a->where, "password: %s" NOT_IMPORTED, e.msg);
    } else if (!has_placeholder(a, credential, "username") &&
               !has_placeholder(a, credential, "password")) {
        password_hash_create(password, hash);
        add_document(a, json_sprintf("%s%s", CREDENTIAL_USER, user), credential,
                     json_pack("{s:s}", "password", hash));
    }
}

/* Documents hold no secrets, so an HMAC key becomes a secret resource. Returns its name as a new
 * string, or NULL. */
static json_t *add_hmac_secret(const struct account *a, const json_t *credential, const char *key)
{
    char id[CREDENTIAL_ID_SIZE];
    const char *data = kong_json_string(credential, "secret");
    if (data == NULL || str_contains(str_of(data), STR("-----BEGIN"))) {
        import_report_unsupported(
            a->callers->report, a->where,
            "jwt_secrets: secret is missing, or is PEM instead of an HMAC key" NOT_IMPORTED);
        return NULL;
    }
    const struct str hash = str_skip(credential_id(str_of(key), id), sizeof(CREDENTIAL_KEY) - 1);
    json_t *name = json_sprintf("jwt-%.*s", STR_ARG(hash));
    json_t *secret = json_pack("{s:O, s:s}", "name", name, "data", data);
    if (!has_placeholder(a, credential, "secret") &&
        import_report_check(a->callers->report, a->where, MODEL_SECRET, secret)) {
        json_put_shared(a->secrets, json_string_value(name), secret);
    } else {
        json_decref(name);
        name = NULL;
    }
    json_decref(secret);
    return name;
}

/* Returns the PEM key as a new string, or NULL. */
static json_t *read_public_key(const struct account *a, const json_t *credential,
                               const char *algorithm)
{
    const struct str pem = str_of(kong_json_string(credential, "rsa_public_key"));
    struct signature_key *key = signature_key_from_pem(pem);
    const bool is_usable = key != NULL && signature_key_supports(key, str_of(algorithm)) &&
                           !str_contains(pem, STR("PRIVATE KEY"));
    signature_key_destroy(key);
    if (!is_usable) {
        import_report_unsupported(a->callers->report, a->where,
                                  "jwt_secrets: rsa_public_key is not a usable public key for %s; "
                                  "RSA needs 2048 bits" NOT_IMPORTED,
                                  algorithm);
    }
    return is_usable ? json_text_string(pem) : NULL;
}

static void add_jwt_secret(const struct account *a, const json_t *credential)
{
    const char *key = kong_json_string(credential, "key");
    const char *given = kong_json_string(credential, "algorithm");
    const char *algorithm = given != NULL ? given : "HS256";
    const struct jws_algorithm *known = jws_algorithm_find(str_of(algorithm));
    if (key == NULL || known == NULL) {
        import_report_unsupported(a->callers->report, a->where, "jwt_secrets: %s" NOT_IMPORTED,
                                  key == NULL ? "key is missing"
                                              : "the algorithm is not supported");
        return;
    }
    if (has_placeholder(a, credential, "key"))
        return;
    const bool is_hmac = known->key == JWS_ALGORITHM_SECRET;
    json_t *value =
        is_hmac ? add_hmac_secret(a, credential, key) : read_public_key(a, credential, algorithm);
    if (value != NULL) {
        add_document(a, json_sprintf("%s%s", CREDENTIAL_JWT, key), credential,
                     json_pack("{s:s, s:o, s:{s:s}}", "algorithm", algorithm,
                               is_hmac ? "secret" : "publicKey", value, "kong", "credential", key));
    }
}

/* DGate counts each credential by itself, unless they have the same limitKey. */
static void share_limits(const struct account *a, size_t credentials, size_t position)
{
    const struct kong_consumers *c = a->callers;
    if (credentials < 2 || !c->limits_by_consumer)
        return;
    const char *username = kong_json_string(a->consumer, "username");
    /* Other names of a consumer are not unique across their kinds. */
    json_put(a->data, "limitKey",
             username != NULL ? json_sprintf("consumer:%s", username)
                              : json_sprintf("consumer#%zu", position));
    if (c->limits_by_credential) {
        import_report_differs(
            c->report, a->where,
            "its credentials share their rate limit, also with limit_by: credential");
    }
}

static void add_credentials(const struct account *a, const json_t *credentials,
                            void (*add)(const struct account *a, const json_t *credential))
{
    size_t i = 0;
    const json_t *credential = NULL;
    json_array_foreach(credentials, i, credential)
    {
        if (kong_file_is_invalid(a->callers->file, credential)) {
            import_report_unsupported(a->callers->report, a->where,
                                      "a field is not translated" NOT_IMPORTED);
        } else {
            add(a, credential);
        }
    }
}

static void add_consumer(const struct kong_consumers *c, size_t position, json_t *documents,
                         json_t *secrets)
{
    const json_t *consumer = json_array_get(kong_file_list(c->file, "consumers"), position);
    static const char *const others[] = {"hmacauth_credentials", "oauth2_credentials",
                                         "mtls_auth_credentials"};
    const json_t *keys = kong_file_children(c->file, consumer, "keyauth_credentials");
    const json_t *passwords = kong_file_children(c->file, consumer, "basicauth_credentials");
    const json_t *tokens = kong_file_children(c->file, consumer, "jwt_secrets");
    const size_t count =
        json_array_size(keys) + json_array_size(passwords) + json_array_size(tokens);
    struct account a = {
        .callers = c, .consumer = consumer, .documents = documents, .secrets = secrets};
    (void)snprintf(a.where, sizeof(a.where), "consumer %s", kong_file_name(consumer));
    for (size_t k = 0; k < ARRAY_LEN(others); k++) {
        if (kong_file_children(c->file, consumer, others[k]) != NULL) {
            import_report_differs(
                c->report, a.where,
                "%s: not supported; use API keys, passwords or JWTs from an issuer", others[k]);
        }
    }
    if (count == 0)
        return;
    json_t *groups = groups_of(c->file, consumer);
    a.data = json_pack("{s:s, s:O*}", "caller", kong_file_name(consumer), "groups",
                       json_array_size(groups) > 0 ? groups : NULL);
    if (apply_plugins(c, consumer, a.data) && !is_restricted(c, consumer)) {
        share_limits(&a, count, position);
        add_credentials(&a, tokens, add_jwt_secret);
        add_credentials(&a, keys, add_key);
        add_credentials(&a, passwords, add_password);
    } else {
        import_report_unsupported(
            c->report, a.where,
            "its credentials are not imported, because a field, plugin or consumer "
            "group of it is not translated");
    }
    json_decref(groups);
    json_decref(a.data);
}

json_t *kong_consumers_convert(const struct kong_consumers *c, json_t *secrets)
{
    json_t *by_name = json_object();
    json_t *by_id = json_object();
    json_t *documents = json_array();
    for (size_t i = 0; i < json_array_size(kong_file_list(c->file, "consumers")); i++)
        add_consumer(c, i, by_id, by_name);
    json_each_member (id, value, by_id) {
        const char *secret = kong_json_string(json_object_get(value, "data"), "secret");
        if (json_is_object(value))
            json_push_shared(documents, value);
        if (secret != NULL)
            json_push_shared(secrets, json_object_get(by_name, secret));
    }
    if (json_array_size(secrets) > 0)
        import_report_differs(c->report, "jwt_secrets",
                              "the output has their HMAC keys in plain text, as secrets");
    json_decref(by_name);
    json_decref(by_id);
    return documents;
}
