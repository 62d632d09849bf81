#include "config/file/sites/site_address.h"

#include <stdio.h>

#include "config/model/routes/route_match.h"
#include "config/routing/path_pattern.h"

enum {
    HTTP_PORT = 80,
    HTTPS_PORT = 443,
    HASH_CHARS = sizeof("-12345678") - 1,
    LONG_NAME_SIZE = 2 * SITE_ADDRESS_HOST_SIZE,
};

/* Removes the scheme from *text. */
static enum err_code take_scheme(struct str *text, struct site_address *a, struct err *e)
{
    if (str_eq(*text, STR(":443")))
        return err_set(e, ERR_INVALID, "would be plain HTTP: write https://:443 or http://:443");
    if (str_starts(*text, STR(":")))
        return ERR_OK;
    a->is_https = !str_starts_nocase(*text, STR("http://"));
    if (!a->is_https || str_starts_nocase(*text, STR("https://")))
        *text = str_skip(*text, str_index(*text, ':', 0) + STR("://").len);
    else if (str_contains(*text, STR("://")))
        return err_set(e, ERR_INVALID, "the scheme of a site must be http or https");
    return ERR_OK;
}

/* Removes the port from *text. */
static enum err_code take_port(struct str *text, struct site_address *a, struct err *e)
{
    uint64_t port = 0;
    const size_t from = str_starts(*text, STR("[")) ? str_index(*text, ']', 0) : 0;
    const size_t colon = str_index(*text, ':', from);
    if (colon == text->len)
        return ERR_OK;
    if (!str_to_u64(str_skip(*text, colon + 1), UINT16_MAX, &port) || port == 0)
        return err_set(e, ERR_INVALID,
                       "the port must be 1 to 65535; an IPv6 address needs brackets");
    a->port = port == (a->is_https ? HTTPS_PORT : HTTP_PORT) ? 0 : (uint16_t)port;
    *text = str_slice(*text, 0, colon);
    return ERR_OK;
}

static enum err_code take_host(struct str text, struct site_address *a, struct err *e)
{
    if (str_starts(text, STR("[")) && str_ends(text, STR("]")))
        text = str_slice(text, 1, text.len - 1);
    else if (str_ends(text, STR(".")))
        text.len--;
    for (size_t i = 0; i < text.len && text.len < sizeof(a->host); i++) {
        if ((unsigned char)text.p[i] >= 0x80)
            return err_set(e, ERR_INVALID,
                           "write international names in their ASCII form (xn--...)");
        a->host[i] = str_lower(text.p[i]);
    }
    if (strlen(a->host) == text.len && route_match_check_host(str_of(a->host), NULL) == ERR_OK)
        return ERR_OK;
    return err_set(
        e, ERR_INVALID,
        "expected one host, such as app.example.com, *.example.com or "
        "http://localhost:8080; several with commas between them; or :8080 for any host");
}

uint16_t site_address_port(const struct site_address *a)
{
    if (a->port != 0)
        return a->port;
    return a->is_https ? HTTPS_PORT : HTTP_PORT;
}

enum err_code site_address_parse(struct str text, struct site_address *ret, struct err *e)
{
    struct site_address a = {0};
    enum err_code rc = take_scheme(&text, &a, e);
    if (str_ends(text, STR("/")))
        text.len--;
    if (rc == ERR_OK && str_contains(text, STR("/")))
        rc = err_set(e, ERR_INVALID, "a site has no path: list its paths as keys below the host");
    const bool is_any = str_starts(text, STR(":"));
    if (rc == ERR_OK)
        rc = take_port(&text, &a, e);
    a.is_shared = !a.is_https && a.port == 0 && str_eq(text, STR("*"));
    if (rc == ERR_OK && !is_any && !a.is_shared)
        rc = take_host(text, &a, e);
    if (rc == ERR_OK)
        *ret = a;
    return rc;
}

/* Writes name, cut to leave room for the hash. */
static void with_hash(const char *name, uint64_t hash, char out[SITE_ADDRESS_NAME_SIZE])
{
    (void)snprintf(out, SITE_ADDRESS_NAME_SIZE, "%.*s-%08x", MODEL_NAME_MAX - HASH_CHARS, name,
                   (unsigned)((hash ^ hash >> 32) & UINT32_MAX));
}

static void fit(const char *name, char out[SITE_ADDRESS_NAME_SIZE])
{
    if (strlen(name) > MODEL_NAME_MAX)
        with_hash(name, str_hash(str_of(name)), out);
    else
        memcpy(out, name, strlen(name) + 1);
}

void site_address_name(const char *host, uint16_t port, char out[SITE_ADDRESS_NAME_SIZE])
{
    char name[LONG_NAME_SIZE];
    (void)snprintf(name, sizeof(name), port != 0 ? "%s-%u" : "%s", host, (unsigned)port);
    if (name[0] == '*')
        name[0] = '_';
    fit(name, out);
}

void site_address_suffixed_name(const char *name, const char *suffix,
                                char out[SITE_ADDRESS_NAME_SIZE])
{
    char joined[LONG_NAME_SIZE];
    (void)snprintf(joined, sizeof(joined), "%s-%s", name, suffix);
    fit(joined, out);
}

static bool is_name_char(char c)
{
    return (str_lower(c) >= 'a' && str_lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '-';
}

void site_address_path_name(const char *site, struct str pattern, struct str variant,
                            char out[SITE_ADDRESS_NAME_SIZE])
{
    char name[LONG_NAME_SIZE];
    const bool is_prefix = str_starts(pattern, STR("/")) && path_pattern_text_is_subtree(pattern);
    const struct str text =
        str_slice(pattern, 0, pattern.len - (is_prefix ? strlen(PATH_PATTERN_ALL) : 0));
    bool is_plain = is_prefix && variant.len == 0; /* the name determines the pattern */
    bool in_word = false;
    size_t n = strlen(site);
    memcpy(name, site, n);
    for (size_t i = 0; i < text.len; i++) {
        const bool is_kept = is_name_char(text.p[i]);
        const bool fits = n + 2 < sizeof(name);
        const bool separates = text.p[i] == '/' && i + 1 < text.len && is_name_char(text.p[i + 1]);
        is_plain = is_plain && fits && (is_kept || separates);
        if (is_kept && fits && !in_word)
            name[n++] = '_';
        if (is_kept && fits)
            name[n++] = text.p[i];
        in_word = is_kept;
    }
    name[n] = '\0';
    if (is_plain)
        fit(name, out);
    else
        with_hash(name, str_hash(pattern) ^ str_hash(variant) >> 1 ^ str_hash(str_of(site)) >> 2,
                  out);
}
