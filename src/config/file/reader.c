/* Every key of the table is read from the tree or gets its default. Derived values and cross-key
 * checks come last. */
#include "config/file/reader.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "config/file/keys/address.h"
#include "config/file/keys/key_names.h"
#include "config/file/keys/keys.h"
#include "config/file/keys/text_checks.h"
#include "config/model/fields/scalar.h"
#include "config/model/roles.h"
#include "config/model/routes/rate.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/http/trusted_proxies.h"
#include "core/codec/json/json_access.h"
#include "core/credentials/password_hash.h"

enum { LIST_MAX = 256, GROUPS_MAX = 1000, VALUE_MAX = 4096 };

static_assert(sizeof(enum log_level) == sizeof(unsigned) &&
                  sizeof(enum config_storage) == sizeof(unsigned) &&
                  sizeof(enum config_auth) == sizeof(unsigned),
              "WORD keys are written as unsigned");

struct reader {
    json_t *tree; /* borrowed */
    struct config *c;
    struct report *r;
};

static void *slot_of(struct config *c, const struct keys_key *k)
{
    return (char *)c + k->offset;
}

/* Reports a value of the wrong type. */
static void report_type(struct reader *d, const char *path, const char *expected,
                        const json_t *value)
{
    bool scalar = json_is_number(value) || json_is_boolean(value);
    bool quote = scalar && strcmp(expected, "a string") == 0;
    report_problem(d->r, path, "expected %s, got %s%s", expected, scalar_type_name(value),
                   quote ? "; put it in quotes" : "");
}

/* Returns a copy of a valid string, or NULL after reporting a problem. */
static char *copy_string(struct reader *d, const char *path, const json_t *value, size_t max,
                         enum err_code (*check)(struct str text, struct err *e))
{
    struct str text = json_text_str(value);
    struct err e = {0};
    if (!json_is_string(value)) {
        report_type(d, path, "a string", value);
    } else if (max > 0 && text.len > max) {
        report_problem(d->r, path, "must have at most %zu bytes", max);
    } else if (check != NULL && check(text, &e) != ERR_OK) {
        report_problem(d->r, path, "%s", e.msg);
    } else {
        return mem_dup(text.p, text.len);
    }
    return NULL;
}

/* Returns true if the file has the key, even without a value. */
static bool is_present(const struct reader *d, const struct keys_key *k)
{
    return json_object_get(keys_map_of(d->tree, k->path), keys_last_name(k->path)) != NULL;
}

static void read_map(struct reader *d, const struct keys_key *k, const json_t *value)
{
    const size_t size = json_object_size(value);
    if (value != NULL && !json_is_object(value))
        report_type(d, k->path, "a map", value);
    else if (k->min > 0 && size == 0 && is_present(d, k))
        report_warning(d->r, k->path, "has no keys, so it has no effect");
    if (k->offset != 0)
        *(bool *)slot_of(d->c, k) = json_is_object(value) && size >= (size_t)k->min;
}

static void read_string(struct reader *d, const struct keys_key *k, const json_t *value)
{
    char **slot = slot_of(d->c, k);
    *slot = mem_strdup(k->default_text == NULL ? "" : k->default_text);
    bool unset = json_is_string(value) && json_string_length(value) == 0 && **slot == '\0';
    if (value == NULL || unset)
        return;
    char *text = copy_string(d, k->path, value, (size_t)k->max, k->check);
    if (text == NULL || *text == '\0') {
        free(text);
        return;
    }
    free(*slot);
    *slot = text;
}

/* Returns true for a list that can get an element from each site. */
static bool grows_with_sites(const struct keys_key *k)
{
    return k->offset == offsetof(struct config, proxy.redirect_https) ||
           k->offset == offsetof(struct config, proxy.static_dirs) ||
           k->offset == offsetof(struct config, proxy.unix_sockets);
}

/* Returns true if value is a list within the size limit. */
static bool is_list(struct reader *d, const struct keys_key *k, const json_t *value)
{
    if (value == NULL)
        return false;
    if (!json_is_array(value)) {
        report_type(d, k->path, "a list", value);
        return false;
    }
    if (json_array_size(value) > LIST_MAX && !grows_with_sites(k)) {
        report_problem(d->r, k->path, "must have at most %d elements", LIST_MAX);
        return false;
    }
    return true;
}

static void read_strings(struct reader *d, const struct keys_key *k, const json_t *value)
{
    struct model_strings *list = slot_of(d->c, k);
    size_t n = is_list(d, k, value) ? json_array_size(value) : 0;
    for (size_t i = 0; i < n; i++) {
        char path[KEY_NAMES_PATH_SIZE];
        (void)snprintf(path, sizeof(path), "%s[%zu]", k->path, i);
        char *text = copy_string(d, path, json_array_get(value, i), (size_t)k->max, k->check);
        if (text != NULL)
            vec_push(list, text);
    }
}

/* Adds address and takes ownership of it. */
static void add_host(struct reader *d, const struct keys_key *k, char *address, const char *path)
{
    struct model_strings *hosts = slot_of(d->c, k);
    for (size_t i = 0; i < hosts->n; i++) {
        const char *other = hosts->v[i];
        if (address_covers(other, address) || address_covers(address, other)) {
            report_problem(d->r, path, "%s and %s overlap: remove one", other, address);
            free(address);
            return;
        }
    }
    vec_push(hosts, address);
}

static void read_hosts(struct reader *d, const struct keys_key *k, json_t *value)
{
    const struct model_strings *hosts = slot_of(d->c, k);
    const bool is_list = json_is_array(value);
    const size_t n = is_list ? json_array_size(value) : value != NULL ? 1 : 0;
    if (n > CONFIG_HOSTS_MAX)
        report_problem(d->r, k->path, "must have at most %d addresses", CONFIG_HOSTS_MAX);
    for (size_t i = 0; i < n && i < CONFIG_HOSTS_MAX; i++) {
        char path[KEY_NAMES_PATH_SIZE];
        if (is_list)
            (void)snprintf(path, sizeof(path), "%s[%zu]", k->path, i);
        else
            (void)snprintf(path, sizeof(path), "%s", k->path);
        char *text = copy_string(d, path, is_list ? json_array_get(value, i) : value,
                                 (size_t)k->max, k->check);
        if (text != NULL && *text != '\0')
            add_host(d, k, address_host(str_of(text)), path);
        free(text);
    }
    if (hosts->n == 0 && k->default_text != NULL)
        add_host(d, k, mem_strdup(k->default_text), k->path);
}

static void read_bool(struct reader *d, const struct keys_key *k, const json_t *value)
{
    bool yes = k->default_int != 0;
    if (value != NULL && !scalar_bool(value, true, &yes))
        report_type(d, k->path, "true or false", value);
    if (k->type == KEYS_BOOL)
        *(bool *)slot_of(d->c, k) = yes;
}

static void read_int(struct reader *d, const struct keys_key *k, const json_t *value)
{
    int64_t n = k->default_int;
    const bool allows_auto = k->auto_offset != 0;
    const bool is_auto = value != NULL ? str_eq_nocase(str_trim(json_text_str(value)), STR("auto"))
                                       : k->is_auto_by_default;
    if (allows_auto && is_auto)
        *((bool *)d->c + k->auto_offset) = true;
    else if (value != NULL && !scalar_number(value, true, k->unit, &n))
        report_problem(d->r, k->path, "expected %s%s, got %s", scalar_number_name(k->unit),
                       allows_auto ? " or auto" : "", scalar_type_name(value));
    if (n < k->min || n > k->max) {
        report_problem(d->r, k->path, "must be %lld to %lld", scalar_number_shown(k->unit, k->min),
                       scalar_number_shown(k->unit, k->max));
        n = k->default_int;
    }
    *(int64_t *)slot_of(d->c, k) = n;
}

static void read_ms(struct reader *d, const struct keys_key *k, const json_t *value)
{
    int64_t n = k->default_int;
    int64_t ns = 0;
    if (value != NULL && scalar_duration(value, true, NS_PER_MS, &ns))
        n = ns / NS_PER_MS + (ns % NS_PER_MS > 0 ? 1 : 0);
    else if (value != NULL)
        report_type(d, k->path, "milliseconds, or a duration such as \"1.5s\"", value);
    if (n < k->min || n > k->max || ns < 0) {
        report_problem(d->r, k->path, "must be %lldms to %lldms", (long long)k->min,
                       (long long)k->max);
        n = k->default_int;
    }
    *(int64_t *)slot_of(d->c, k) = n;
}

static const struct keys_word *find_word(const struct keys_key *k, const json_t *value)
{
    const char *boolean = json_is_true(value) ? "true" : "false";
    const struct str text =
        json_is_boolean(value) ? str_of(boolean) : str_trim(json_text_str(value));
    for (const struct keys_word *w = k->words; w->text != NULL; w++) {
        if (str_eq_nocase(text, str_of(w->text)))
            return w;
    }
    return NULL;
}

static void read_word(struct reader *d, const struct keys_key *k, const json_t *value)
{
    unsigned number = (unsigned)k->default_int;
    const struct keys_word *found = find_word(k, value);
    bool given = value != NULL && (!json_is_string(value) || json_string_length(value) > 0);
    if (found != NULL) {
        number = found->value;
    } else if (given) {
        struct buf allowed;
        buf_init(&allowed, KEY_NAMES_PATH_SIZE);
        bool ok = true;
        for (const struct keys_word *w = k->words; w->text != NULL; w++) {
            if (strcmp(w->text, keys_word_text(k, w->value)) == 0)
                ok = ok && buf_addf(&allowed, "%s%s", allowed.len > 0 ? ", " : "", w->text);
        }
        assert(ok);
        report_problem(d->r, k->path, "must be one of %s", buf_cstr(&allowed));
        buf_finish(&allowed);
    }
    memcpy(slot_of(d->c, k), &number, sizeof(number));
}

static void read_pairs(struct reader *d, const struct keys_key *k, json_t *value)
{
    struct config_pairs *pairs = slot_of(d->c, k);
    if (value != NULL && !json_is_object(value)) {
        report_type(d, k->path, "a map of header names to values", value);
        return;
    }
    if (json_object_size(value) > LIST_MAX) {
        report_problem(d->r, k->path, "must have at most %d entries", LIST_MAX);
        return;
    }
    for (void *it = json_object_iter(value); it != NULL; it = json_object_iter_next(value, it)) {
        struct str name = {json_object_iter_key(it), json_object_iter_key_len(it)};
        char path[KEY_NAMES_PATH_SIZE];
        (void)key_names_join(path, k->path, name);
        struct err e = {0};
        if (name.len > MODEL_NAME_MAX || text_checks_response_header(name, &e) != ERR_OK) {
            report_problem(d->r, path, "%s", e.code == ERR_OK ? "is too long" : e.msg);
            continue;
        }
        char *text =
            copy_string(d, path, json_object_iter_value(it), VALUE_MAX, text_checks_header_value);
        if (text != NULL)
            vec_push(pairs, ((struct config_pair){mem_dup(name.p, name.len), text}));
    }
}

static char *read_credential(struct reader *d, const char *user, json_t *entry, const char *name)
{
    char path[KEY_NAMES_PATH_SIZE];
    (void)key_names_join(path, user, str_of(name));
    json_t *value = json_object_get(entry, name);
    if (value != NULL && !json_is_null(value))
        return copy_string(d, path, value, VALUE_MAX, text_checks_credential);
    report_problem(d->r, path, "is required");
    return NULL;
}

static void warn_if_plain_password(struct reader *d, const char *user, struct str password)
{
    char path[KEY_NAMES_PATH_SIZE];
    (void)key_names_join(path, user, STR("password"));
    if (password_hash_is_valid(password))
        return;
    report_warning(
        d->r, path, "%s: replace it with the output of dgate hash-password",
        password_hash_has_prefix(password)
            ? "looks like a hash but is malformed, so it is used as a plain-text password"
            : "is in plain text");
}

static bool has_user(const struct config_users *users, const char *name)
{
    for (size_t i = 0; i < users->n; i++) {
        if (strcmp(users->v[i].username, name) == 0)
            return true;
    }
    return false;
}

static void read_users(struct reader *d, const struct keys_key *k, const json_t *value)
{
    struct config_users *users = slot_of(d->c, k);
    size_t n = is_list(d, k, value) ? json_array_size(value) : 0;
    for (size_t i = 0; i < n; i++) {
        char path[KEY_NAMES_PATH_SIZE];
        (void)snprintf(path, sizeof(path), "%s[%zu]", k->path, i);
        json_t *entry = json_array_get(value, i);
        if (!json_is_object(entry)) {
            report_type(d, path, "a map with username and password", entry);
            continue;
        }
        struct config_user user = {read_credential(d, path, entry, "username"),
                                   read_credential(d, path, entry, "password")};
        bool complete = user.username != NULL && user.password != NULL;
        bool duplicate = complete && has_user(users, user.username);
        if (complete && strchr(user.username, ':') != NULL)
            report_problem(d->r, path, "a username must not contain ':'");
        if (duplicate)
            report_problem(d->r, path, "the username is listed twice");
        if (complete && !duplicate) {
            warn_if_plain_password(d, path, str_of(user.password));
            vec_push(users, user);
        } else {
            free(user.username);
            free(user.password);
        }
    }
}

static void read_roles(struct reader *d, const struct keys_key *k, json_t *value)
{
    json_t *by_group = json_object();
    *(json_t **)slot_of(d->c, k) = by_group;
    if (value != NULL && !json_is_object(value)) {
        report_type(d, k->path, "a map of groups to roles", value);
        return;
    }
    if (json_object_size(value) > GROUPS_MAX) {
        report_problem(d->r, k->path, "must have at most %d groups", GROUPS_MAX);
        return;
    }
    json_each_member (group, given, value) {
        char path[KEY_NAMES_PATH_SIZE];
        struct err e = {0};
        json_t *roles = roles_read(given, &e);
        (void)key_names_join(path, k->path, str_of(group));
        if (roles == NULL)
            report_problem(d->r, path, "%s", e.msg);
        else if (*group == '\0' || strlen(group) > MODEL_NAME_MAX)
            report_problem(d->r, path, "a group name must have 1 to %d bytes", MODEL_NAME_MAX);
        else
            json_put_shared(by_group, group, roles);
        json_decref(roles);
    }
}

/* Rejects a guard that is null, such as a list with all entries commented out. */
static void check_null_guard(struct reader *d, const struct keys_key *k)
{
    const json_t *map = keys_map_of(d->tree, k->path);
    const bool is_open = k->type == KEYS_STRINGS || (k->type == KEYS_MAP && map != d->tree);
    if (is_open && keys_is_guard(k) &&
        json_is_null(json_object_get(map, keys_last_name(k->path)))) {
        report_problem(d->r, k->path,
                       "has no value, so it would restrict nothing; add its entries, or remove the "
                       "key");
    }
}

static void read_key(struct reader *d, const struct keys_key *k)
{
    json_t *value = keys_value_at(d->tree, k->path);
    if (value == NULL)
        check_null_guard(d, k);
    switch (k->type) {
    case KEYS_MAP:
        read_map(d, k, value);
        break;
    case KEYS_STRING:
        read_string(d, k, value);
        break;
    case KEYS_STRINGS:
        read_strings(d, k, value);
        break;
    case KEYS_BOOL:
    case KEYS_IGNORED:
        read_bool(d, k, value);
        break;
    case KEYS_INT:
        read_int(d, k, value);
        break;
    case KEYS_MS:
        read_ms(d, k, value);
        break;
    case KEYS_HOSTS:
        read_hosts(d, k, value);
        break;
    case KEYS_WORD:
        read_word(d, k, value);
        break;
    case KEYS_PAIRS:
        read_pairs(d, k, value);
        break;
    case KEYS_USERS:
        read_users(d, k, value);
        break;
    case KEYS_ROLES:
        read_roles(d, k, value);
        break;
    case KEYS_RESOURCES:
        *(json_t **)slot_of(d->c, k) = value == NULL ? json_null() : json_incref(value);
        break;
    case KEYS_RENAMED:
    case KEYS_SET_ZERO:
    case KEYS_UNUSED:
    case KEYS_REJECTED:
    case KEYS_TRANSLATED:
    default:
        break; /* see config/file/keys/legacy_keys.h */
    }
}

static void normalize_host(char **host)
{
    char *address = address_host(str_of(*host));
    free(*host);
    *host = address;
}

/* Settings copied from other exporters often have these. They would misdescribe the request. */
static void check_otlp_headers(struct reader *d)
{
    struct config_pairs *headers = &d->c->otlp.headers;
    size_t kept = 0;
    for (size_t i = 0; i < headers->n; i++) {
        const struct config_pair h = headers->v[i];
        const struct str name = str_of(h.name);
        const bool is_type = str_eq_nocase(name, STR("Content-Type"));
        if (!is_type && !str_eq_nocase(name, STR("Host")) &&
            !str_eq_nocase(name, STR("Content-Encoding"))) {
            headers->v[kept++] = h;
            continue;
        }
        if (!is_type || !str_eq_nocase(str_of(h.value), STR("application/json"))) {
            report_problem(d->r, "otlp.headers",
                           "remove %s: DGate sends uncompressed JSON to the host of otlp.endpoint",
                           h.name);
        }
        free(h.name);
        free(h.value);
    }
    headers->n = kept;
}

static void derive(struct reader *d)
{
    struct config *c = d->c;
    if (c->debug && keys_value_at(d->tree, "log_level") == NULL)
        c->log_level = LOG_DEBUG;
    if (keys_value_at(d->tree, "proxy.console_log_level") == NULL)
        c->proxy.console_log_level = c->log_level;
    normalize_host(&c->test_server.host);
    check_otlp_headers(d);
    size_t len = strlen(c->storage_dir);
    while (len > 1 && c->storage_dir[len - 1] == '/')
        c->storage_dir[--len] = '\0';
}

/* Returns true if auth_method is an unknown word, which was already reported. */
static bool is_bad_method(struct reader *d)
{
    const json_t *method = keys_value_at(d->tree, "admin.auth_method");
    const struct keys_key *k = keys_find(STR("admin.auth_method"));
    return json_string_length(method) > 0 && find_word(k, method) == NULL;
}

/* Credentials without their method protect nothing, and a method without credentials locks everyone
 * out. */
static void check_credentials(struct reader *d)
{
    const struct config *c = d->c;
    bool basic = c->admin.auth == CONFIG_AUTH_BASIC;
    bool key = c->admin.auth == CONFIG_AUTH_KEY;
    bool named = *c->admin.key_header != '\0' || *c->admin.key_query != '\0';
    if (basic && c->admin.users.n == 0)
        report_problem(d->r, "admin.auth_method", "basic needs admin.basic_auth.users");
    if (key && c->admin.keys.n == 0)
        report_problem(d->r, "admin.auth_method", "key needs admin.key_auth.keys");
    if (!basic && c->admin.users.n > 0)
        report_problem(d->r, "admin.basic_auth", "has no effect without admin.auth_method: basic");
    if (!key && (c->admin.keys.n > 0 || named))
        report_problem(d->r, "admin.key_auth", "has no effect without admin.auth_method: key");
}

static void check_oidc(struct reader *d)
{
    static const char *const required[] = {"admin.oidc.issuer", "admin.oidc.client_id",
                                           "admin.oidc.redirect_uri", "admin.oidc.roles"};
    if (!d->c->admin.oidc.enabled)
        return;
    for (size_t i = 0; i < ARRAY_LEN(required); i++) {
        const json_t *value = keys_value_at(d->tree, required[i]);
        if (value == NULL || (json_is_string(value) && json_string_length(value) == 0) ||
            (json_is_object(value) && json_object_size(value) == 0))
            report_problem(d->r, required[i], "is required");
    }
    if (d->c->admin.auth == CONFIG_AUTH_NONE) {
        report_problem(d->r, "admin.oidc",
                       "needs admin.auth_method, whose accounts work without the provider");
    }
}

#define OPEN_ADMIN                                                                                 \
    "other machines could change everything through %s: set auth_method or allow_list under "      \
    "admin, or listen on 127.0.0.1"

static void check_admin(struct reader *d)
{
    const struct config *c = d->c;
    bool open = c->admin.auth == CONFIG_AUTH_NONE && c->admin.allow_list.n == 0;
    if (*c->admin.key_header != '\0' && *c->admin.key_query != '\0')
        report_problem(d->r, "admin.key_auth",
                       "only one of header_name and query_param_name can be set");
    if (is_bad_method(d))
        return;
    check_credentials(d);
    check_oidc(d);
    for (size_t i = 0; i < c->admin.hosts.n && c->admin.enabled && open; i++) {
        const char *host = c->admin.hosts.v[i];
        if (!address_is_loopback(str_of(host)))
            report_problem(d->r, "admin.host", OPEN_ADMIN, host);
    }
}

static bool share_address(const struct model_strings *a, const struct model_strings *b)
{
    for (size_t i = 0; i < a->n; i++) {
        for (size_t k = 0; k < b->n; k++) {
            if (address_covers(a->v[i], b->v[k]) || address_covers(b->v[k], a->v[i]))
                return true;
        }
    }
    return false;
}

static void check_health(struct reader *d)
{
    const struct config *c = d->c;
    const struct model_strings *hosts = config_health_hosts(c);
    const int64_t port = c->admin.health_port;
    if (port < 0 && c->admin.health_hosts.n > 0)
        report_problem(d->r, "admin.health_host", "has no effect without admin.health_port");
    if (port < 0 && c->admin.health_metrics)
        report_problem(d->r, "admin.health_metrics", "has no effect without admin.health_port");
    if (port <= 0)
        return;
    if (port == c->proxy.port && share_address(hosts, &c->proxy.hosts))
        report_problem(d->r, "admin.health_port", "is proxy.port: choose another port");
    if (port == c->admin.port && c->admin.enabled && share_address(hosts, &c->admin.hosts))
        report_problem(d->r, "admin.health_port", "is admin.port: choose another port");
}

/* Without this check, startup would report "address in use" as if another program had the port. */
static void check_tls_port(struct reader *d, const struct config_tls *t,
                           const struct model_strings *hosts, const char *path)
{
    const struct config *c = d->c;
    if (!t->enabled || t->port <= 0)
        return;
    if (t->port == c->proxy.port && share_address(hosts, &c->proxy.hosts))
        report_problem(d->r, path, "is proxy.port: choose another port");
    if (t->port == c->admin.port && c->admin.enabled && share_address(hosts, &c->admin.hosts))
        report_problem(d->r, path, "is admin.port: choose another port");
}

static void check_acme(struct reader *d)
{
    const bool id = *d->c->acme.eab_kid != '\0';
    if (id != (*d->c->acme.eab_hmac_key != '\0'))
        report_problem(d->r, id ? "acme.eab_kid" : "acme.eab_hmac_key", "also requires acme.%s",
                       id ? "eab_hmac_key" : "eab_kid");
}

/* Rejects rate limit settings that would have no effect. */
static void check_dns(struct reader *d)
{
    if (d->c->proxy.dns_domains.n > 0 && *d->c->proxy.dns_server == '\0') {
        report_problem(d->r, "proxy.client_transport.dns_domains",
                       "needs dns_server, which resolves these domains");
    }
}

static void check_rate(struct reader *d)
{
    const struct config *c = d->c;
    struct rate rate = {c->proxy.rate_limit.requests, c->proxy.rate_limit.period_ms * NS_PER_MS,
                        c->proxy.rate_limit.burst};
    struct err e = {0};
    if (rate.requests == 0 && rate.burst > 0)
        report_problem(d->r, "proxy.rate_limit.burst",
                       "has no effect without proxy.rate_limit.requests");
    int64_t default_period = keys_find(STR("proxy.rate_limit.period"))->default_int;
    if (rate.requests == 0 && c->proxy.rate_limit.period_ms != default_period)
        report_problem(d->r, "proxy.rate_limit.period",
                       "has no effect without proxy.rate_limit.requests");
    if (rate.requests == 0 && c->proxy.rate_limit.scope != RATE_NODE)
        report_problem(d->r, "proxy.rate_limit.scope",
                       "has no effect without proxy.rate_limit.requests");
    if (rate_check(&rate, &e) != ERR_OK)
        report_problem(d->r, "proxy.rate_limit.burst", "%s", e.msg);
}

static void check_trusted_proxies(struct reader *d)
{
    const struct config *c = d->c;
    const struct str header = str_of(c->proxy.client_ip_header);
    if (c->proxy.trusted_proxies.n > 0 && c->proxy.x_forwarded_for_depth > 0)
        report_problem(d->r, "proxy.x_forwarded_for_depth",
                       "cannot be combined with proxy.trusted_proxies: remove it");
    if (c->admin.trusted_proxies.n > 0 && c->admin.x_forwarded_for_depth > 0)
        report_problem(d->r, "admin.x_forwarded_for_depth",
                       "cannot be combined with admin.trusted_proxies: remove it");
    if (c->proxy.trusted_proxies.n > 0)
        return;
    if (header.len > 0 &&
        (!trusted_proxies_is_no_header(header) || c->proxy.x_forwarded_for_depth > 0))
        report_problem(d->r, "proxy.client_ip_header",
                       "has no effect without proxy.trusted_proxies");
    if (c->proxy.proxy_protocol == CONFIG_PROXY_PROTOCOL_ON) {
        report_problem(d->r, "proxy.proxy_protocol",
                       "would let any peer choose its address: list your load balancers in "
                       "proxy.trusted_proxies, and set proxy.client_ip_header to none unless they "
                       "write X-Forwarded-For");
    }
}

static void warn_if_pool_is_no_cap(struct reader *d)
{
    if (keys_value_at(d->tree, "limits.upstream_connections") == NULL ||
        keys_value_at(d->tree, "limits.upstream_long_request_ms") != NULL ||
        d->c->limits.upstream_streams == 0)
        return;
    const char *legacy = "proxy.client_transport.max_conns_per_host";
    const long long ms = d->c->limits.upstream_long_request_ms;
    report_warning(d->r,
                   keys_value_at(d->tree, legacy) != NULL ? legacy : "limits.upstream_connections",
                   "does not count requests that take over %lld ms; set "
                   "limits.upstream_long_request_ms to 0 for a hard cap, or to %lld to keep this",
                   ms, ms);
}

void reader_read(json_t *tree, struct config *c, struct report *r)
{
    struct reader d = {.tree = tree, .c = c, .r = r};
    if (tree != NULL && !json_is_object(tree) && !json_is_null(tree))
        report_type(&d, "", "a map of keys", tree);
    for (size_t i = 0; i < keys_count; i++)
        read_key(&d, &keys_all[i]);
    derive(&d);
    check_admin(&d);
    check_health(&d);
    check_acme(&d);
    check_tls_port(&d, &c->proxy.tls, &c->proxy.hosts, "proxy.tls.port");
    check_tls_port(&d, &c->admin.tls, &c->admin.hosts, "admin.tls.port");
    check_dns(&d);
    check_rate(&d);
    check_trusted_proxies(&d);
    warn_if_pool_is_no_cap(&d);
    if (c->proxy.enable_h2c && !c->proxy.enable_http2)
        report_problem(r, "proxy.enable_h2c", "is true but proxy.enable_http2 is false");
    if (*c->admin.key_header == '\0' && *c->admin.key_query == '\0') {
        free(c->admin.key_header);
        c->admin.key_header = mem_strdup("X-DGate-Key");
    }
}
