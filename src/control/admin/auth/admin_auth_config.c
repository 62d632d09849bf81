/* Keys and plain-text passwords are stored and compared as SHA-256 digests. A key is compared with
 * all keys, and every comparison takes constant time, so that response times reveal nothing. */
#include "control/admin/auth/admin_auth_config.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/model.h"
#include "control/admin/admin_query.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/codec/base64.h"
#include "core/codec/http/forwarded.h"
#include "core/codec/http/trusted_proxies.h"
#include "core/codec/ip_address.h"
#include "core/credentials/password_hash.h"
#include "http/exchange.h"

enum { CREDENTIALS_MAX = 1024 };

struct credential {
    unsigned char digest[SHA256_DIGEST_LENGTH];
    char *author;
    char *hash; /* replaces the digest; or NULL */
};

struct admin_auth_config {
    struct ip_address_list allowed;
    bool all_allowed;
    int64_t depth;
    struct trusted_proxies proxies;
    enum admin_auth_config_method method;
    struct {
        VEC_OF(struct credential);
    } credentials;
    char *key_header; /* NULL: none */
    char *key_query;  /* NULL: none */
};

static void make_digest(struct str secret, unsigned char ret[SHA256_DIGEST_LENGTH])
{
    const char *p = secret.len > 0 ? secret.p : "";
    if (SHA256((const unsigned char *)p, secret.len, ret) == NULL)
        abort();
}

static void add_credential(struct admin_auth_config *a, const char *secret, const char *author)
{
    struct credential c = {.author = mem_strdup(author)};
    if (a->method == ADMIN_AUTH_CONFIG_BASIC && password_hash_is_valid(str_of(secret)))
        c.hash = mem_strdup(secret);
    else
        make_digest(str_of(secret), c.digest);
    vec_push(&a->credentials, c);
}

static void add_keys(struct admin_auth_config *a, const struct admin_auth_config_options *options)
{
    for (size_t i = 0; options->keys != NULL && i < options->keys->n; i++) {
        char author[32];
        (void)snprintf(author, sizeof(author), "key:%zu", i + 1);
        add_credential(a, options->keys->v[i], author);
    }
}

static void add_allowed(struct admin_auth_config *a, const struct model_strings *list)
{
    a->all_allowed = list == NULL || list->n == 0;
    for (size_t i = 0; list != NULL && i < list->n; i++) {
        if (!ip_address_list_add(&a->allowed, str_of(list->v[i])))
            log_error("admin", "allow_list: \"%s\" is not an IP address or CIDR range", list->v[i]);
    }
}

static bool is_set(const char *text)
{
    return text != NULL && text[0] != '\0';
}

struct admin_auth_config *admin_auth_config_create(const struct admin_auth_config_options *options)
{
    struct admin_auth_config *a = mem_alloc(sizeof(*a));
    a->depth = options->x_forwarded_for_depth;
    if (options->trusted_proxies != NULL)
        trusted_proxies_init(&a->proxies, options->trusted_proxies->v, options->trusted_proxies->n,
                             STR(""));
    a->method = options->method;
    add_allowed(a, options->allow_list);
    for (size_t i = 0; a->method == ADMIN_AUTH_CONFIG_BASIC && i < options->user_count; i++)
        add_credential(a, options->users[i].password, options->users[i].name);
    if (a->method == ADMIN_AUTH_CONFIG_KEY)
        add_keys(a, options);
    if (is_set(options->key_query))
        a->key_query = mem_strdup(options->key_query);
    if (is_set(options->key_header))
        a->key_header = mem_strdup(options->key_header);
    else if (a->key_query == NULL)
        a->key_header = mem_strdup("X-DGate-Key");
    return a;
}

void admin_auth_config_destroy(struct admin_auth_config *a)
{
    if (a == NULL)
        return;
    for (size_t i = 0; i < a->credentials.n; i++) {
        free(a->credentials.v[i].author);
        free(a->credentials.v[i].hash);
    }
    vec_finish(&a->credentials);
    ip_address_list_finish(&a->allowed);
    trusted_proxies_finish(&a->proxies);
    free(a->key_header);
    free(a->key_query);
    free(a);
}

struct str admin_auth_config_client(const struct admin_auth_config *a, const struct exchange *x)
{
    const struct http_headers *headers = &x->request->headers;
    const struct str peer = str_of(x->peer.address);
    struct trusted_proxies_client client;
    if (!trusted_proxies_find_client(&a->proxies, peer, headers, &client) && a->depth > 0)
        client.entry = forwarded_entry(headers, HTTP_HEADER_X_FORWARDED_FOR, (uint64_t)a->depth);
    return client.entry.len > 0 ? client.entry : peer;
}

bool admin_auth_config_allows(const struct admin_auth_config *a, const struct exchange *x)
{
    const struct http_headers *headers = &x->request->headers;
    struct trusted_proxies_client trusted;
    struct trusted_proxies_claims claims = {0};
    if (a->all_allowed)
        return true;
    const struct str client = admin_auth_config_client(a, x);
    if (trusted_proxies_find_client(&a->proxies, str_of(x->peer.address), headers, &trusted) ||
        a->depth <= 0)
        trusted_proxies_find_claims(client, headers, trusted.hops, &claims);
    return trusted_proxies_list_has_all(&a->allowed, client, &claims);
}

/* --- reading credentials --- */

/* Returns true if the header uses scheme, and sets *rest to what follows it. */
static bool read_scheme(const struct http_header *f, struct str scheme, struct str *rest)
{
    if (f == NULL || !str_starts_nocase(f->value, scheme))
        return false;
    *rest = str_trim(str_skip(f->value, scheme.len));
    return true;
}

/* RFC 7617: "Basic" and user-id:password in base64; RFC 6750: "Bearer" and a token. */
static void read_authorization(const struct http_headers *fs, struct admin_auth_config_claim *c)
{
    const struct http_header *f = http_head_find(fs, HTTP_HEADER_AUTHORIZATION);
    struct str rest = {0};
    if (read_scheme(f, STR("Bearer "), &rest) && buf_add(&c->text, rest)) {
        c->type = ADMIN_AUTH_CONFIG_SECRET;
        c->secret = buf_str(&c->text);
    }
    if (!read_scheme(f, STR("Basic "), &rest) || !base64_decode(&c->text, rest, NULL))
        return;
    const struct str text = buf_str(&c->text);
    const size_t colon = str_index(text, ':', 0);
    if (colon == text.len)
        return;
    c->type = ADMIN_AUTH_CONFIG_PASSWORD;
    c->user = str_slice(text, 0, colon);
    c->secret = str_skip(text, colon + 1);
}

static void read_key(const struct admin_auth_config *a, const struct http_headers *fs,
                     struct str query, struct admin_auth_config_claim *c)
{
    const struct http_header *f =
        a->key_header != NULL ? http_head_find_name(fs, str_of(a->key_header)) : NULL;
    const bool found =
        f != NULL ? buf_add(&c->text, f->value)
                  : a->key_query != NULL &&
                        admin_query_get(query, str_of(a->key_query), &c->text) == ADMIN_QUERY_FOUND;
    if (!found)
        return;
    c->type = ADMIN_AUTH_CONFIG_SECRET;
    c->secret = buf_str(&c->text);
}

void admin_auth_config_read_claim(const struct admin_auth_config *a, const struct exchange *x,
                                  struct str query, struct admin_auth_config_claim *ret)
{
    *ret = (struct admin_auth_config_claim){.type = ADMIN_AUTH_CONFIG_NO_CREDENTIAL};
    buf_init(&ret->text, CREDENTIALS_MAX);
    const struct http_headers *fs = &x->request->headers;
    if (a->method == ADMIN_AUTH_CONFIG_KEY) /* Authorization may be for a proxy in front */
        read_key(a, fs, query, ret);
    if (ret->type == ADMIN_AUTH_CONFIG_NO_CREDENTIAL)
        read_authorization(fs, ret);
    if (a->method != ADMIN_AUTH_CONFIG_KEY && ret->type == ADMIN_AUTH_CONFIG_NO_CREDENTIAL)
        read_key(a, fs, query, ret);
}

void admin_auth_config_claim_finish(struct admin_auth_config_claim *c)
{
    if (c->text.len > 0)
        OPENSSL_cleanse(c->text.base, c->text.cap);
    buf_finish(&c->text);
}

/* --- finding accounts --- */

static bool find_user(const struct admin_auth_config *a,
                      const struct admin_auth_config_claim *claim,
                      const unsigned char digest[SHA256_DIGEST_LENGTH],
                      struct admin_auth_config_account *ret)
{
    for (size_t i = 0; i < a->credentials.n; i++) {
        const struct credential *c = &a->credentials.v[i];
        if (!str_eq(claim->user, str_of(c->author)))
            continue;
        *ret = (struct admin_auth_config_account){str_of(c->author), str_of(c->hash), false};
        if (c->hash == NULL)
            ret->matches = CRYPTO_memcmp(c->digest, digest, SHA256_DIGEST_LENGTH) == 0;
        return true;
    }
    return false;
}

static bool find_key(const struct admin_auth_config *a,
                     const unsigned char digest[SHA256_DIGEST_LENGTH],
                     struct admin_auth_config_account *ret)
{
    const char *found = NULL;
    for (size_t i = 0; i < a->credentials.n; i++) {
        const struct credential *c = &a->credentials.v[i];
        if (CRYPTO_memcmp(c->digest, digest, SHA256_DIGEST_LENGTH) == 0)
            found = c->author;
    }
    if (found != NULL)
        *ret = (struct admin_auth_config_account){.author = str_of(found), .matches = true};
    return found != NULL;
}

bool admin_auth_config_find(const struct admin_auth_config *a,
                            const struct admin_auth_config_claim *claim,
                            struct admin_auth_config_account *ret)
{
    unsigned char digest[SHA256_DIGEST_LENGTH];
    make_digest(claim->secret, digest);
    if (a->method == ADMIN_AUTH_CONFIG_BASIC && claim->type == ADMIN_AUTH_CONFIG_PASSWORD)
        return find_user(a, claim, digest, ret);
    return a->method == ADMIN_AUTH_CONFIG_KEY && claim->type == ADMIN_AUTH_CONFIG_SECRET &&
           find_key(a, digest, ret);
}

bool admin_auth_config_is_enabled(const struct admin_auth_config *a)
{
    return a->method != ADMIN_AUTH_CONFIG_NONE;
}

bool admin_auth_config_has_user(const struct admin_auth_config *a, struct str name)
{
    for (size_t i = 0; a->method == ADMIN_AUTH_CONFIG_BASIC && i < a->credentials.n; i++) {
        if (str_eq(name, str_of(a->credentials.v[i].author)))
            return true;
    }
    return false;
}

bool admin_auth_config_is_key_param(const struct admin_auth_config *a, struct str name)
{
    return a->key_query != NULL && str_eq(name, str_of(a->key_query));
}

struct str admin_auth_config_challenge(const struct admin_auth_config *a)
{
    if (a->method == ADMIN_AUTH_CONFIG_NONE)
        return STR("Bearer realm=\"Access to DGate Admin API\"");
    if (a->method == ADMIN_AUTH_CONFIG_KEY) /* not a registered scheme, but in common use */
        return STR("Key realm=\"Access to DGate Admin API\"");
    return STR("Basic realm=\"Access to DGate Admin API\", charset=\"UTF-8\"");
}
