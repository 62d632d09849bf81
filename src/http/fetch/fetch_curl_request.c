#include "http/fetch/fetch_curl_request.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/http/http_auth.h"
#include "http/fetch/fetch_curl.h"
#include "http/tls/tls_client_config.h"

/* LIFETIME_S limits how long a connection outlives a DNS change. */
enum { LINE_MAX_BYTES = 128 * 1024, HOST_MAX_BYTES = 300, LIFETIME_S = 60 };

struct request {
    CURL *easy;
    const struct fetch_curl_options *options;
    struct curl_slist *fields;
};

/* libcurl needs "name;" for a header with an empty value; "name:" removes the header. */
static bool add_header(struct request *q, struct str name, struct str value)
{
    struct buf line;
    buf_init(&line, LINE_MAX_BYTES);
    bool ok = buf_add(&line, name) && buf_addf(&line, value.len > 0 ? ": " : ";") &&
              buf_add(&line, value);
    if (ok) {
        struct curl_slist *longer = curl_slist_append(q->fields, buf_cstr(&line));
        if (longer == NULL)
            abort();
        q->fields = longer;
    }
    buf_finish(&line);
    return ok;
}

/* Framing and hop-by-hop headers, which libcurl manages. */
static const bool MANAGED_BY_CURL[HTTP_HEADER_COUNT] = {
    [HTTP_HEADER_CONNECTION] = true, [HTTP_HEADER_CONTENT_LENGTH] = true,
    [HTTP_HEADER_EXPECT] = true,     [HTTP_HEADER_HOST] = true,
    [HTTP_HEADER_KEEP_ALIVE] = true, [HTTP_HEADER_PROXY_CONNECTION] = true,
    [HTTP_HEADER_TE] = true,         [HTTP_HEADER_TRAILER] = true,
    [HTTP_HEADER_UPGRADE] = true,    [HTTP_HEADER_TRANSFER_ENCODING] = true,
};

static bool set_headers(struct request *q, const struct http_head *head)
{
    static const char *const curl_defaults[] = {"Expect:", "Accept:", "Content-Type:"};
    bool ok = http_head_is_value(head->authority) && add_header(q, STR("Host"), head->authority);
    for (uint32_t i = 0; ok && i < head->headers.n; i++) {
        const struct http_header *f = &head->headers.v[i];
        if (!MANAGED_BY_CURL[f->id])
            ok = http_head_is_token(f->name) && http_head_is_value(f->value) &&
                 add_header(q, f->name, f->value);
    }
    for (size_t i = 0; i < ARRAY_LEN(curl_defaults); i++) {
        const struct str name = {curl_defaults[i], strlen(curl_defaults[i]) - 1};
        if (http_head_find_name(&head->headers, name) == NULL) {
            q->fields = curl_slist_append(q->fields, curl_defaults[i]);
            if (q->fields == NULL)
                abort();
        }
    }
    return ok;
}

static void set_long(struct request *q, CURLoption option, long value)
{
    if (curl_easy_setopt(q->easy, option, value) != CURLE_OK)
        abort();
}

static bool set_string(struct request *q, CURLoption option, struct str s)
{
    char *copy = mem_dup(s.p, s.len);
    const bool ok = curl_easy_setopt(q->easy, option, copy) == CURLE_OK;
    free(copy);
    return ok;
}

static bool set_url(struct request *q, const struct http_client_request *r)
{
    struct buf url;
    const bool v6 = str_contains(r->host, STR(":"));
    buf_init(&url, HOST_MAX_BYTES + r->head->target.len);
    const bool ok = buf_addf(&url, "%.*s://%s%.*s%s:%u", STR_ARG(r->head->scheme), v6 ? "[" : "",
                             STR_ARG(r->host), v6 ? "]" : "", (unsigned)r->port) &&
                    buf_add(&url, r->head->target) && set_string(q, CURLOPT_URL, buf_str(&url));
    buf_finish(&url);
    return ok;
}

/* Only a new connection keeps libcurl from sending a non-idempotent request twice. */
static bool set_method(struct request *q, const struct http_head *head)
{
    if (!http_head_method_idempotent(head->method) && head->no_body)
        set_long(q, CURLOPT_FRESH_CONNECT, 1);
    if (str_eq(head->method, STR("HEAD"))) {
        set_long(q, CURLOPT_NOBODY, 1);
        return true;
    }
    if (!head->no_body || str_eq(head->method, STR("POST"))) {
        set_long(q, CURLOPT_POST, 1);
        if (curl_easy_setopt(q->easy, CURLOPT_POSTFIELDSIZE_LARGE,
                             (curl_off_t)head->content_length) != CURLE_OK)
            abort();
    }
    return set_string(q, CURLOPT_CUSTOMREQUEST, head->method);
}

static void set_limits(struct request *q, const struct http_client_request *r)
{
    const struct fetch_curl_options *o = q->options;
    set_long(q, CURLOPT_NOSIGNAL, 1);
    set_long(q, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1);
    set_long(q, CURLOPT_PATH_AS_IS, 1);
    set_long(q, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1);
    set_long(q, CURLOPT_FOLLOWLOCATION, 0);
    set_long(q, CURLOPT_CONNECTTIMEOUT_MS, (long)r->connect_timeout_ms);
    set_long(q, CURLOPT_MAXAGE_CONN, (long)((o->keepalive_ms + MS_PER_S - 1) / MS_PER_S));
    set_long(q, CURLOPT_MAXLIFETIME_CONN, LIFETIME_S);
    if (http_auth_binds_connection(&r->head->headers))
        set_long(q, CURLOPT_FORBID_REUSE, 1);
}

/* SSL_CERT_FILE replaces the system's CA bundle, as in OpenSSL and the curl command. */
static bool set_ca_bundle(const struct request *q, const struct tls_client_config *tls)
{
    if (tls != NULL && tls_client_config_has_ca(tls)) {
        char *pem = mem_strdup(tls_client_config_ca_pem(tls));
        struct curl_blob blob = {.data = pem, .len = strlen(pem), .flags = CURL_BLOB_COPY};
        const bool ok = curl_easy_setopt(q->easy, CURLOPT_CAINFO_BLOB, &blob) == CURLE_OK &&
                        curl_easy_setopt(q->easy, CURLOPT_CAINFO, NULL) == CURLE_OK &&
                        curl_easy_setopt(q->easy, CURLOPT_CAPATH, NULL) == CURLE_OK;
        free(pem);
        return ok;
    }
    const char *path = getenv("SSL_CERT_FILE");
    return path == NULL || path[0] == '\0' ||
           curl_easy_setopt(q->easy, CURLOPT_CAINFO, path) == CURLE_OK;
}

bool fetch_curl_request_set(CURL *easy, const struct http_client_request *r,
                            const struct fetch_curl_options *o, struct curl_slist **fields)
{
    struct request q = {.easy = easy, .options = o};
    const bool ok = set_url(&q, r) && set_headers(&q, r->head) && set_method(&q, r->head) &&
                    set_ca_bundle(&q, r->tls_config) &&
                    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK &&
                    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, q.fields) == CURLE_OK;
    set_limits(&q, r);
    *fields = q.fields;
    return ok;
}
