#include "upstream/sticky_cookie.h"

#include <stdio.h>
#include <string.h>

#include "auth/secret_hmac.h"
#include "base/container.h"
#include "base/time_units.h"
#include "codec/http/cookie.h"
#include "model/service_upstream.h"

struct sticky_cookie_token sticky_cookie_token_of(const struct model_service *s, struct str url)
{
    const struct str parts[] = {str_of(s->ns), str_of(s->name), url};
    struct sticky_cookie_token token;
    char mac[SECRET_HMAC_SIZE];
    secret_hmac_sign(STR("sticky"), parts, ARRAY_LEN(parts) - 1, mac);
    memcpy(token.text, mac, STICKY_COOKIE_TAG_SIZE);
    const struct str salt = str_of(s->upstream.sticky.salt);
    secret_hmac_sign(salt.len > 0 ? salt : STR("sticky"), parts, ARRAY_LEN(parts), mac);
    memcpy(token.text + STICKY_COOKIE_TAG_SIZE, mac, sizeof(token.text) - STICKY_COOKIE_TAG_SIZE);
    return token;
}

/* Iterates over the tokens in all cookies of one name. */
struct tokens {
    const struct http_headers *headers;
    struct str name;
    uint32_t next_header;
    struct str cookies; /* the rest of the current header */
    struct str value;   /* the rest of the current cookie */
};

static bool next_cookie(struct tokens *t)
{
    struct str name;
    for (;;) {
        while (cookie_next(&t->cookies, &name, &t->value))
            if (str_eq(name, t->name))
                return true;
        if (t->next_header == t->headers->n)
            return false;
        const struct http_header *h = &t->headers->v[t->next_header++];
        if (h->id == HTTP_HEADER_COOKIE)
            t->cookies = h->value;
    }
}

static bool is_token(struct str text)
{
    bool ok = text.len == STICKY_COOKIE_TOKEN_SIZE;
    for (size_t i = 0; ok && i < text.len; i++)
        ok = (text.p[i] >= '0' && text.p[i] <= '9') || (text.p[i] >= 'a' && text.p[i] <= 'f');
    return ok;
}

static bool next_token(struct tokens *t, struct sticky_cookie_token *ret)
{
    while (t->value.len > 0 || next_cookie(t)) {
        const size_t end = str_index(t->value, '.', 0);
        const struct str text = str_slice(t->value, 0, end);
        t->value = str_skip(t->value, end < t->value.len ? end + 1 : end);
        if (is_token(text)) {
            memcpy(ret->text, text.p, text.len);
            return true;
        }
    }
    return false;
}

static bool is_same_service(const struct sticky_cookie_token *a,
                            const struct sticky_cookie_token *b)
{
    return memcmp(a->text, b->text, STICKY_COOKIE_TAG_SIZE) == 0;
}

bool sticky_cookie_find(const struct model_service *s, const struct http_headers *request,
                        const struct sticky_cookie_token *own, struct sticky_cookie_token *ret)
{
    struct tokens t = {.headers = request, .name = str_of(s->upstream.sticky.cookie)};
    while (next_token(&t, ret))
        if (is_same_service(ret, own))
            return true;
    return false;
}

/* Browsers discard these cookies without Secure. */
static bool needs_secure(const struct model_sticky *c)
{
    return c->same_site == SERVICE_UPSTREAM_NONE ||
           str_starts_nocase(str_of(c->cookie), STR("__Host-")) ||
           str_starts_nocase(str_of(c->cookie), STR("__Secure-"));
}

bool sticky_cookie_build(const struct model_service *s, const struct http_headers *request,
                         const struct sticky_cookie_token *token, bool is_https, struct arena *a,
                         struct str *ret)
{
    static const char *const same_sites[] = {[SERVICE_UPSTREAM_LAX] = "Lax",
                                             [SERVICE_UPSTREAM_STRICT] = "Strict",
                                             [SERVICE_UPSTREAM_NONE] = "None"};
    const struct model_sticky *c = &s->upstream.sticky;
    struct tokens t = {.headers = request, .name = str_of(c->cookie)};
    struct sticky_cookie_token other;
    char value[STICKY_COOKIE_TOKENS_MAX * (STICKY_COOKIE_TOKEN_SIZE + 1)];
    char max_age[32] = "";
    size_t len = sizeof(token->text);
    memcpy(value, token->text, len);
    while (len + 1 + sizeof(other.text) <= sizeof(value) && next_token(&t, &other)) {
        if (is_same_service(&other, token))
            continue;
        value[len++] = '.';
        memcpy(value + len, other.text, sizeof(other.text));
        len += sizeof(other.text);
    }
    if (c->max_age_ns > 0) {
        (void)snprintf(max_age, sizeof(max_age), "; Max-Age=%lld",
                       (long long)((c->max_age_ns + NS_PER_S - 1) / NS_PER_S));
    }
    return arena_printf(a, ret, "%s=%.*s; Path=%s%s%s%s; HttpOnly; SameSite=%s%s", c->cookie,
                        (int)len, value, c->path[0] != '\0' ? c->path : "/",
                        c->domain[0] != '\0' ? "; Domain=" : "", c->domain, max_age,
                        same_sites[c->same_site], is_https || needs_secure(c) ? "; Secure" : "");
}
