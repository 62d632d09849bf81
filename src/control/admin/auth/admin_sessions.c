#include "control/admin/auth/admin_sessions.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/auth/admin_authn.h"
#include "control/admin/auth/admin_sso_sessions.h"
#include "core/base/container.h"
#include "core/base/fair_pool.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/vec.h"
#include "core/codec/hex.h"
#include "core/codec/json/json.h"

enum {
    SESSIONS_MAX = 1000, /* beyond it, the account with the most loses its oldest */
    TTL_S = 12 * 60 * 60,
    SECRET_DIGITS = ADMIN_SESSIONS_SECRET_DIGITS,
    SECRET_BYTES = SECRET_DIGITS / 2,
    NAME_SIZE = 32,
    COOKIE_SIZE = 256,
    PORT_DIGITS = 5,
};

struct session {
    unsigned char digest[SHA256_DIGEST_LENGTH]; /* of the cookie and the key */
    enum admin_sessions_kind kind;
    char *author;
    char *fingerprint;
    int64_t expires_ms;
};

struct admin_sessions {
    VEC_OF(struct session);
};

struct admin_sessions *admin_sessions_create(void)
{
    struct admin_sessions *s = mem_alloc(sizeof(*s));
    *s = (struct admin_sessions){0};
    return s;
}

static void remove_at(struct admin_sessions *s, size_t i)
{
    free(s->v[i].author);
    free(s->v[i].fingerprint);
    for (size_t k = i + 1; k < s->n; k++)
        s->v[k - 1] = s->v[k];
    s->n--;
}

void admin_sessions_destroy(struct admin_sessions *s)
{
    if (s == NULL)
        return;
    while (s->n > 0)
        remove_at(s, s->n - 1);
    vec_finish(s);
    free(s);
}

/* --- finding a request's session --- */

/* Browsers send cookies to all ports of a host, so the cookie name includes the port. */
static struct str cookie_name(const struct http_head *head, char ret[NAME_SIZE])
{
    const struct str authority = head->authority;
    size_t colon = authority.len;
    while (colon > 0 && authority.p[colon - 1] >= '0' && authority.p[colon - 1] <= '9')
        colon--;
    const bool has_port = colon > 0 && colon < authority.len && authority.p[colon - 1] == ':' &&
                          authority.len - colon <= PORT_DIGITS;
    const struct str port = str_skip(authority, has_port ? colon : authority.len);
    (void)snprintf(ret, NAME_SIZE, "dgate_session%s%.*s", has_port ? "_" : "", STR_ARG(port));
    return str_of(ret);
}

/* Searches "name=value; name=value" (RFC 6265 section 4.2.1). Returns an empty string if the cookie
 * is absent. */
static struct str find_cookie(struct str cookies, struct str name)
{
    while (cookies.len > 0) {
        const size_t end = str_index(cookies, ';', 0);
        const struct str pair = str_trim(str_slice(cookies, 0, end));
        const size_t equals = str_index(pair, '=', 0);
        if (equals < pair.len && str_eq(str_slice(pair, 0, equals), name))
            return str_skip(pair, equals + 1);
        cookies = str_skip(cookies, end < cookies.len ? end + 1 : end);
    }
    return (struct str){0};
}

static void make_digest(struct str cookie, struct str key, unsigned char ret[SHA256_DIGEST_LENGTH])
{
    char both[2 * SECRET_DIGITS];
    assert(cookie.len == SECRET_DIGITS && key.len == SECRET_DIGITS);
    memcpy(both, cookie.p, SECRET_DIGITS);
    memcpy(both + SECRET_DIGITS, key.p, SECRET_DIGITS);
    if (SHA256((const unsigned char *)both, sizeof(both), ret) == NULL)
        abort();
    OPENSSL_cleanse(both, sizeof(both));
}

bool admin_sessions_read_secrets(const struct http_head *head, struct str *cookie, struct str *key)
{
    char name[NAME_SIZE];
    const struct http_header *f = http_head_find_name(&head->headers, STR(ADMIN_SESSIONS_HEADER));
    const struct http_header *cookies = http_head_find(&head->headers, HTTP_HEADER_COOKIE);
    if (f == NULL || cookies == NULL)
        return false;
    *cookie = find_cookie(cookies->value, cookie_name(head, name));
    *key = f->value;
    return cookie->len == SECRET_DIGITS && key->len == SECRET_DIGITS;
}

/* Returns the index of the request's unexpired session, or s->n. */
static size_t find(struct admin_sessions *s, const struct http_head *head)
{
    unsigned char digest[SHA256_DIGEST_LENGTH];
    struct str cookie = {0};
    struct str key = {0};
    const int64_t now = now_wall_ms();
    size_t found = s->n;
    if (!admin_sessions_read_secrets(head, &cookie, &key))
        return found;
    make_digest(cookie, key, digest);
    for (size_t i = 0; i < s->n; i++) {
        if (CRYPTO_memcmp(s->v[i].digest, digest, sizeof(digest)) == 0 && s->v[i].expires_ms > now)
            found = i;
    }
    return found;
}

bool admin_sessions_find(struct admin_sessions *s, const struct http_head *head,
                         struct admin_sessions_info *ret)
{
    const size_t i = find(s, head);
    if (i == s->n)
        return false;
    *ret = (struct admin_sessions_info){s->v[i].kind, str_of(s->v[i].author),
                                        str_of(s->v[i].fingerprint), s->v[i].expires_ms};
    return true;
}

/* --- opening and closing --- */

static void generate_secret(char ret[SECRET_DIGITS + 1])
{
    char bytes[SECRET_BYTES];
    if (getrandom(bytes, sizeof(bytes), 0) != (ssize_t)sizeof(bytes))
        abort();
    *hex_encode(ret, (struct str){bytes, sizeof(bytes)}) = '\0';
}

void admin_sessions_generate(struct admin_sessions_secrets *ret)
{
    generate_secret(ret->cookie);
    generate_secret(ret->key);
}

/* Returns the index of the session to evict for a new session of author. */
static size_t find_victim(const struct admin_sessions *s, struct str author)
{
    struct fair_pool by_account;
    struct fair_pool_item *items = mem_calloc(s->n, sizeof(*items));
    fair_pool_init(&by_account, SIZE_MAX);
    for (size_t i = 0; i < s->n; i++)
        fair_pool_add(&by_account, &items[i], str_of(s->v[i].author), 1);
    const size_t victim = (size_t)(fair_pool_oldest_of_largest(&by_account, author) - items);
    fair_pool_finish(&by_account);
    free(items);
    return victim;
}

static void add(struct admin_sessions *s, const struct admin_sessions_info *info, struct str cookie,
                struct str key)
{
    struct session new = {.kind = info->kind,
                          .author = mem_dup(info->author.p, info->author.len),
                          .fingerprint = mem_dup(info->fingerprint.p, info->fingerprint.len),
                          .expires_ms = info->expires_ms};
    const int64_t now = now_wall_ms();
    make_digest(cookie, key, new.digest);
    for (size_t i = s->n; i > 0; i--) {
        if (s->v[i - 1].expires_ms <= now)
            remove_at(s, i - 1);
    }
    if (s->n == SESSIONS_MAX)
        remove_at(s, find_victim(s, info->author));
    vec_push(s, new);
}

/* Returns true if the browser uses TLS, possibly to a proxy in front. */
static bool is_secure(const struct exchange *x)
{
    const struct http_header *f =
        http_head_find(&x->request->headers, HTTP_HEADER_X_FORWARDED_PROTO);
    return x->secure || (f != NULL && str_eq_nocase(f->value, STR("https")));
}

static void reply(struct admin_request *rq, uint16_t status, struct str cookie, int ttl_s,
                  json_t *data)
{
    char name[NAME_SIZE];
    char text[COOKIE_SIZE];
    (void)cookie_name(rq->x->request, name);
    (void)snprintf(text, sizeof(text), "%s=%.*s; Path=/; Max-Age=%d; HttpOnly; SameSite=Strict%s",
                   name, STR_ARG(cookie), ttl_s, is_secure(rq->x) ? "; Secure" : "");
    struct http_header header = {STR("Set-Cookie"), str_of(text), HTTP_HEADER_SET_COOKIE};
    struct http_headers extra = {.v = &header, .n = 1, .cap = 1};
    admin_response_json(
        rq, status, &extra,
        json_pack("{s:o, s:i, s:b}", "data", data, "status_code", (int)status, "success", 1));
    OPENSSL_cleanse(text, sizeof(text));
}

void admin_sessions_reply_opened(struct admin_request *rq, const struct admin_sessions_secrets *s,
                                 struct str author, int64_t expires_ms)
{
    char time[NOW_RFC3339_SIZE];
    const int64_t left_s = (expires_ms - now_wall_ms()) / MS_PER_S;
    now_rfc3339(expires_ms, time);
    reply(rq, 201, str_of(s->cookie), left_s > TTL_S ? (int)left_s : TTL_S,
          json_pack("{s:o, s:s, s:s}", "author", json_text_string(author), "key", s->key,
                    "expiresAt", time));
}

void admin_sessions_reply_closed(struct admin_request *rq)
{
    reply(rq, 200, STR(""), 0, json_null());
}

void admin_sessions_post(struct admin_request *rq)
{
    struct admin_sessions_secrets secrets;
    struct admin_sessions_info info = {0};
    if (!admin_request_allow_params(rq, 0))
        return;
    if (!admin_authn_identify(rq, &info)) {
        admin_response_error(rq, ADMIN_CODE_SESSION_NOT_APPLICABLE,
                             "a session requires a user name and password, a key or a token");
        return;
    }
    const int64_t latest = now_wall_ms() + (int64_t)TTL_S * MS_PER_S;
    if (info.expires_ms == 0 || info.expires_ms > latest)
        info.expires_ms = latest;
    admin_sessions_generate(&secrets);
    add(admin_authn_sessions(rq->admin->authn), &info, str_of(secrets.cookie), str_of(secrets.key));
    admin_sessions_reply_opened(rq, &secrets, info.author, info.expires_ms);
    OPENSSL_cleanse(&secrets, sizeof(secrets));
}

void admin_sessions_delete(struct admin_request *rq)
{
    struct admin_sessions *s = admin_authn_sessions(rq->admin->authn);
    if (!admin_request_allow_params(rq, 0))
        return;
    const size_t i = find(s, rq->x->request);
    if (i < s->n)
        remove_at(s, i);
    if (admin_sso_sessions_is_author(rq->author))
        admin_sso_sessions_close(rq);
    else
        admin_sessions_reply_closed(rq);
}
