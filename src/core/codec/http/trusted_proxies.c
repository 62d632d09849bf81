#include "core/codec/http/trusted_proxies.h"

#include <assert.h>
#include <string.h>

#include "core/base/container.h"
#include "core/codec/http/forwarded.h"
#include "core/codec/http/forwarded_element.h"

bool trusted_proxies_is_no_header(struct str name)
{
    return str_eq_nocase(name, STR("none"));
}

enum err_code trusted_proxies_check_header(struct str name, struct err *e)
{
    if (name.len == 0)
        return ERR_OK;
    const enum http_header_id id = http_head_header_id(name);
    if (name.len <= TRUSTED_PROXIES_HEADER_MAX && http_head_is_token(name) &&
        (id == HTTP_HEADER_OTHER || id == HTTP_HEADER_X_FORWARDED_FOR ||
         id == HTTP_HEADER_FORWARDED || id == HTTP_HEADER_X_REAL_IP))
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "must be one header that holds the client address, such as X-Forwarded-For, "
                   "Forwarded, X-Real-IP or CF-Connecting-IP; or none");
}

void trusted_proxies_init(struct trusted_proxies *t, char *const *ranges, size_t n,
                          struct str header)
{
    assert(header.len <= TRUSTED_PROXIES_HEADER_MAX);
    *t = (struct trusted_proxies){0};
    for (size_t i = 0; i < n; i++)
        (void)!ip_address_list_add(&t->ranges, str_of(ranges[i]));
    if (trusted_proxies_is_no_header(header))
        return;
    if (header.len == 0)
        header = STR("X-Forwarded-For");
    memcpy(t->header, header.p, header.len);
    t->header_id = http_head_header_id(header);
}

void trusted_proxies_finish(struct trusted_proxies *t)
{
    ip_address_list_finish(&t->ranges);
    *t = (struct trusted_proxies){0};
}

static bool list_has(const struct ip_address_list *list, struct str address)
{
    struct ip_address a;
    return ip_address_parse(address, &a) && ip_address_in_list(&a, list);
}

bool trusted_proxies_has(const struct trusted_proxies *t, struct str address)
{
    return t->ranges.n > 0 && list_has(&t->ranges, address);
}

/* A position in the list, which may span several header lines. It moves backward. */
struct cursor {
    const struct trusted_proxies *trust;
    const struct http_headers *headers;
    uint32_t line;   /* the lines before this one are unread */
    struct str rest; /* the unread start of that line */
};

static bool load_previous_line(struct cursor *c)
{
    const struct trusted_proxies *t = c->trust;
    while (c->line > 0) {
        const struct http_header *f = &c->headers->v[--c->line];
        if (f->id == t->header_id &&
            (f->id != HTTP_HEADER_OTHER || str_eq_nocase(f->name, str_of(t->header)))) {
            c->rest = f->value;
            return true;
        }
    }
    return false;
}

/* Returns false at the start of the list. Empty entries are skipped (RFC 9110 section 5.6.1.2). */
static bool read_previous(struct cursor *c, struct forwarded_element *ret)
{
    struct str text = {0};
    while (text.len == 0) {
        if (c->rest.len == 0 && !load_previous_line(c))
            return false;
        text = forwarded_element_take_last(&c->rest);
    }
    *ret = c->trust->header_id == HTTP_HEADER_FORWARDED
               ? forwarded_element_parse(text)
               : (struct forwarded_element){.client = text};
    return true;
}

bool trusted_proxies_find_client(const struct trusted_proxies *t, struct str peer,
                                 const struct http_headers *headers,
                                 struct trusted_proxies_client *ret)
{
    struct cursor c = {.trust = t, .headers = headers, .line = headers->n};
    struct forwarded_element element;
    uint64_t hops = 0;
    *ret = (struct trusted_proxies_client){0};
    if (t->header[0] == '\0' || !trusted_proxies_has(t, peer))
        return false;
    while (hops < TRUSTED_PROXIES_HOPS_MAX && read_previous(&c, &element)) {
        hops++;
        ret->scheme = element.scheme.len > 0 ? element.scheme : ret->scheme;
        ret->host = element.host.len > 0 ? element.host : ret->host;
        if (!ip_address_parse(element.client, &ret->address))
            break;
        ret->entry = element.client;
        ret->hops++;
        if (!ip_address_in_list(&ret->address, &t->ranges))
            break;
    }
    /* A proxy that writes Forwarded passes on the X-Forwarded-* that its client made up. */
    if (t->header_id != HTTP_HEADER_FORWARDED) {
        hops += hops == 0;
        ret->scheme = forwarded_entry(headers, HTTP_HEADER_X_FORWARDED_PROTO, hops);
        ret->host = forwarded_entry(headers, HTTP_HEADER_X_FORWARDED_HOST, hops);
    }
    return true;
}

/* Appends the claims in one header. */
static void read_claims(struct cursor *c, struct str client, struct trusted_proxies_claims *ret)
{
    struct forwarded_element element;
    struct ip_address sender;
    if (!read_previous(c, &element) || !ip_address_parse(client, &sender))
        return;
    while (ret->n < TRUSTED_PROXIES_HOPS_MAX && ip_address_is_private(&sender)) {
        /* An element of Forwarded need not name a client. */
        if (element.client.len > 0) {
            const bool is_valid =
                ret->n + 1 < TRUSTED_PROXIES_HOPS_MAX && ip_address_parse(element.client, &sender);
            ret->v[ret->n++] = is_valid ? element.client : STR("0.0.0.0");
            if (!is_valid)
                return;
        }
        if (!read_previous(c, &element))
            return;
    }
}

const struct http_header *trusted_proxies_find_claiming_header(const struct http_headers *headers)
{
    const struct http_header *other = NULL;
    for (uint32_t i = 0; i < headers->n; i++) {
        const struct http_header *f = &headers->v[i];
        if (f->id == HTTP_HEADER_X_FORWARDED_FOR)
            return f;
        if (f->id == HTTP_HEADER_X_REAL_IP || f->id == HTTP_HEADER_FORWARDED)
            other = f;
    }
    return other;
}

void trusted_proxies_find_claims(struct str client, const struct http_headers *headers,
                                 uint32_t skipped, struct trusted_proxies_claims *ret)
{
    static const struct trusted_proxies formats[] = {{.header_id = HTTP_HEADER_X_FORWARDED_FOR},
                                                     {.header_id = HTTP_HEADER_X_REAL_IP},
                                                     {.header_id = HTTP_HEADER_FORWARDED}};
    /* A proxy that writes one of them passes on the others, so none may hide another. Once a
     * trusted proxy has named the client, the others may name that proxy or the one before it. */
    const size_t count = skipped == 0 ? ARRAY_LEN(formats) : 1;
    ret->n = 0;
    for (size_t i = 0; i < count; i++) {
        struct cursor c = {.trust = &formats[i], .headers = headers, .line = headers->n};
        struct forwarded_element element;
        for (uint32_t k = 0; k < skipped; k++)
            (void)read_previous(&c, &element);
        read_claims(&c, client, ret);
    }
}

bool trusted_proxies_list_has_all(const struct ip_address_list *list, struct str client,
                                  const struct trusted_proxies_claims *claims)
{
    bool has_all = list_has(list, client);
    for (uint32_t i = 0; has_all && claims != NULL && i < claims->n; i++)
        has_all = list_has(list, claims->v[i]);
    return has_all;
}
