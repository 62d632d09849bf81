#include "programs/cli/client/client.h"

#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "core/base/ca_file.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/version.h"
#include "core/codec/json/json.h"
#include "programs/cli/client/credentials.h"
#include "programs/cli/term/diag.h"

enum { CONNECT_TIMEOUT_S = 10, IDLE_TIMEOUT_S = 120, REDIRECTS_MAX = 10, USER_AGENT_MAX = 256 };

#define RESPONSE_MAX ((size_t)1 << 30)
#define REQUEST_MAX  ((size_t)256 << 20)

struct client {
    struct target *target;
    bool verbose;
    CURL *easy;
    char error[CURL_ERROR_SIZE];
    uint64_t start_ns;
    unsigned shown_s;           /* seconds in the progress line; 0: there is none */
    struct curl_slist *headers; /* valid from client_begin() to client_end() */
    char *url;                  /* likewise */
    unsigned expected_s;        /* expected duration of the request */
};

static void clear_progress(struct client *c)
{
    if (c->shown_s > 0)
        (void)fputs("\r\x1b[K", stderr);
    c->shown_s = 0;
}

/* Shows the elapsed time on a terminal, after the first second. */
static int on_progress(void *user, curl_off_t to_get, curl_off_t got, curl_off_t to_send,
                       curl_off_t sent)
{
    struct client *c = user;
    (void)to_get;
    (void)to_send;
    (void)sent;
    const unsigned seconds = (unsigned)((now_mono_ns() - c->start_ns) / NS_PER_S);
    if (seconds > c->shown_s && seconds > c->expected_s && isatty(STDERR_FILENO) != 0) {
        (void)fprintf(stderr, "\r\x1b[K%s %s, %u s", got > 0 ? "reading from" : "waiting for",
                      c->target->url, seconds);
        (void)fflush(stderr);
        c->shown_s = seconds;
    }
    return 0;
}

static size_t on_body(const char *bytes, size_t size, size_t n, void *user)
{
    return buf_add(user, (struct str){bytes, size * n}) ? size * n : 0;
}

struct client *client_create(struct target *t, bool verbose)
{
    char agent[USER_AGENT_MAX];
    struct utsname machine = {0};
    struct client *c = mem_alloc(sizeof(*c));
    *c = (struct client){.target = t, .verbose = verbose, .easy = curl_easy_init()};
    if (c->easy == NULL)
        abort(); /* out of memory */
    (void)uname(&machine);
    (void)snprintf(agent, sizeof(agent), "DGate CLI %s;os=linux;arch=%s", version_text(),
                   machine.machine);
    (void)curl_easy_setopt(c->easy, CURLOPT_ERRORBUFFER, c->error);
    (void)curl_easy_setopt(c->easy, CURLOPT_USERAGENT, agent);
    (void)curl_easy_setopt(c->easy, CURLOPT_PROTOCOLS_STR, "http,https");
    (void)curl_easy_setopt(c->easy, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_TIMEOUT_S);
    (void)curl_easy_setopt(c->easy, CURLOPT_LOW_SPEED_LIMIT, 1L);
    (void)curl_easy_setopt(c->easy, CURLOPT_LOW_SPEED_TIME, (long)IDLE_TIMEOUT_S);
    (void)curl_easy_setopt(c->easy, CURLOPT_WRITEFUNCTION, on_body);
    (void)curl_easy_setopt(c->easy, CURLOPT_XFERINFOFUNCTION, on_progress);
    (void)curl_easy_setopt(c->easy, CURLOPT_XFERINFODATA, c);
    (void)curl_easy_setopt(c->easy, CURLOPT_NOPROGRESS, 0L);
    const char *ca_file = getenv("SSL_CERT_FILE");
    if (ca_file == NULL || *ca_file == '\0')
        ca_file = ca_file_find(curl_version_info(CURLVERSION_NOW)->cainfo);
    if (ca_file != NULL)
        (void)curl_easy_setopt(c->easy, CURLOPT_CAINFO, ca_file);
    return c;
}

void client_destroy(struct client *c)
{
    if (c == NULL)
        return;
    curl_easy_cleanup(c->easy);
    free(c);
}

void client_response_finish(struct client_response *a)
{
    json_decref(a->json);
    buf_finish(&a->text);
    free(a->etag);
    free(a->challenge);
    *a = (struct client_response){0};
}

static void log_request(const struct client *c, const char *method, const char *url, long status)
{
    long version = 0;
    (void)curl_easy_getinfo(c->easy, CURLINFO_HTTP_VERSION, &version);
    const uint64_t ns = now_mono_ns() - c->start_ns;
    diag_note("%s %s %s - %ld %llu.%llums",
              version == CURL_HTTP_VERSION_2_0 ? "HTTP/2" : "HTTP/1.1", method, url, status,
              (unsigned long long)(ns / NS_PER_MS),
              (unsigned long long)(ns % NS_PER_MS / (NS_PER_MS / 10)));
}

static enum exit_status fail(const struct client *c, CURLcode code, const char *url)
{
    const bool is_unreachable = code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_HOST;
    const char *why = c->error[0] != '\0' ? c->error : curl_easy_strerror(code);
    diag_error("no response from %s: %s", url, why);
    if (is_unreachable)
        diag_hint("is the server running? Set its address with --admin URL or $DGATE_ADMIN_API");
    else if (code == CURLE_PEER_FAILED_VERIFICATION)
        diag_hint("set $SSL_CERT_FILE to a file with the CA certificates to trust");
    else
        diag_hint("it is safe to retry the command");
    return EXIT_STATUS_UNREACHABLE;
}

static struct curl_slist *add_header(struct curl_slist *list, const char *name, const char *value)
{
    if (value == NULL)
        return list;
    char *line = mem_printf("%s: %s", name, value);
    list = curl_slist_append(list, line);
    free(line);
    return list;
}

/* The server's API key header is configurable, but every server accepts tokens as Bearer. */
static struct curl_slist *add_bearer(struct curl_slist *list, const char *token)
{
    char *value = mem_printf("Bearer %s", token);
    list = add_header(list, "Authorization", value);
    free(value);
    return list;
}

static struct curl_slist *make_headers(struct client *c, const struct client_request *r)
{
    const struct target *t = c->target;
    const bool is_patch = strcmp(r->method, "PATCH") == 0;
    struct curl_slist *list = curl_slist_append(NULL, "Expect:");
    if (r->body != NULL)
        list = add_header(list, "Content-Type",
                          is_patch ? "application/merge-patch+json" : "application/json");
    list = add_header(list, "If-Match", r->if_match);
    list = add_header(list, "Prefer", r->prefer);
    list = add_header(list, "Last-Event-ID", r->last_event);
    if (t->token_header == NULL && str_starts(str_of(t->token), STR("dgt_")))
        return add_bearer(list, t->token);
    return add_header(list, t->token_header != NULL ? t->token_header : "X-DGate-Key", t->token);
}

static void authenticate(struct client *c)
{
    if (c->target->user == NULL)
        return;
    (void)curl_easy_setopt(c->easy, CURLOPT_HTTPAUTH, CURLAUTH_BASIC);
    (void)curl_easy_setopt(c->easy, CURLOPT_USERNAME, c->target->user);
    (void)curl_easy_setopt(c->easy, CURLOPT_PASSWORD, c->target->password);
}

static char *read_header(CURL *easy, const char *name)
{
    struct curl_header *h = NULL;
    return curl_easy_header(easy, name, 0, CURLH_HEADER, -1, &h) == CURLHE_OK ? mem_strdup(h->value)
                                                                              : NULL;
}

/* Performs one request. Sets *next to the redirect location, or NULL. */
static enum exit_status perform(struct client *c, const struct client_request *r, const char *url,
                                struct client_response *ret, char **next)
{
    const enum exit_status status = credentials_prepare(c->target, url);
    if (status != EXIT_STATUS_OK)
        return status;
    struct curl_slist *headers = make_headers(c, r);
    authenticate(c);
    buf_clear(&ret->text);
    c->error[0] = '\0';
    c->start_ns = now_mono_ns();
    c->expected_s = r->expected_s;
    (void)curl_easy_setopt(c->easy, CURLOPT_URL, url);
    (void)curl_easy_setopt(c->easy, CURLOPT_PROXY, target_is_local(url) ? "" : NULL);
    (void)curl_easy_setopt(c->easy, CURLOPT_HTTPHEADER, headers);
    (void)curl_easy_setopt(c->easy, CURLOPT_WRITEDATA, &ret->text);
    const CURLcode code = curl_easy_perform(c->easy);
    clear_progress(c);
    curl_slist_free_all(headers);
    (void)curl_easy_getinfo(c->easy, CURLINFO_RESPONSE_CODE, &ret->status);
    if (code != CURLE_OK)
        return r->is_quiet ? EXIT_STATUS_UNREACHABLE : fail(c, code, url);
    if (c->verbose)
        log_request(c, r->method, url, ret->status);
    const char *location = NULL;
    (void)curl_easy_getinfo(c->easy, CURLINFO_REDIRECT_URL, &location);
    *next = location != NULL && c->target->follow ? mem_strdup(location) : NULL;
    return EXIT_STATUS_OK;
}

/* Performs the request and repeats it at each redirect location. */
static enum exit_status follow_redirects(struct client *c, const struct client_request *r,
                                         char *url, struct client_response *ret)
{
    enum exit_status status = EXIT_STATUS_OK;
    for (int hops = 0; url != NULL && status == EXIT_STATUS_OK; hops++) {
        char *next = NULL;
        if (hops > REDIRECTS_MAX) {
            diag_error("more than %d redirects, the last one to %s", REDIRECTS_MAX, url);
            status = EXIT_STATUS_FAILED;
        } else {
            status = perform(c, r, url, ret, &next);
        }
        free(url);
        url = next;
    }
    free(url);
    return status;
}

enum exit_status client_send(struct client *c, const struct client_request *r,
                             struct client_response *ret)
{
    struct client_response response = {0};
    struct buf text;
    buf_init(&response.text, RESPONSE_MAX);
    buf_init(&text, REQUEST_MAX);
    const bool ok = r->body == NULL || json_text_write(&text, r->body);
    (void)curl_easy_setopt(c->easy, CURLOPT_HTTPGET, 1L);
    if (r->body != NULL) {
        (void)curl_easy_setopt(c->easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)text.len);
        (void)curl_easy_setopt(c->easy, CURLOPT_POSTFIELDS, buf_cstr(&text));
    }
    (void)curl_easy_setopt(c->easy, CURLOPT_CUSTOMREQUEST, r->method);
    enum exit_status status =
        ok ? follow_redirects(c, r, mem_printf("%s%s", c->target->url, r->path), &response)
           : diag_usage("the input is larger than 256 MiB");
    buf_finish(&text);
    if (status != EXIT_STATUS_OK) {
        client_response_finish(&response);
        return status;
    }
    response.json = json_text_parse(buf_str(&response.text), NULL);
    response.etag = read_header(c->easy, "ETag");
    response.challenge = read_header(c->easy, "WWW-Authenticate");
    *ret = response;
    return EXIT_STATUS_OK;
}

const char *client_error(const struct client *c)
{
    return c->error;
}

enum exit_status client_begin(struct client *c, const struct client_request *r, client_body_fn body,
                              void *user, void **ret_handle)
{
    char *url = mem_printf("%s%s", c->target->url, r->path);
    const enum exit_status status = credentials_prepare(c->target, url);
    if (status != EXIT_STATUS_OK) {
        free(url);
        return status;
    }
    c->url = url;
    c->headers = make_headers(c, r);
    c->error[0] = '\0';
    authenticate(c);
    (void)curl_easy_setopt(c->easy, CURLOPT_URL, c->url);
    (void)curl_easy_setopt(c->easy, CURLOPT_PROXY, target_is_local(c->url) ? "" : NULL);
    (void)curl_easy_setopt(c->easy, CURLOPT_HTTPHEADER, c->headers);
    (void)curl_easy_setopt(c->easy, CURLOPT_FOLLOWLOCATION, c->target->follow ? 1L : 0L);
    (void)curl_easy_setopt(c->easy, CURLOPT_REDIR_PROTOCOLS_STR,
                           target_is_local(c->url) ? "http,https" : "https");
    (void)curl_easy_setopt(c->easy, CURLOPT_WRITEFUNCTION, body);
    (void)curl_easy_setopt(c->easy, CURLOPT_WRITEDATA, user);
    (void)curl_easy_setopt(c->easy, CURLOPT_LOW_SPEED_TIME, 0L);
    (void)curl_easy_setopt(c->easy, CURLOPT_NOPROGRESS, 1L);
    *ret_handle = c->easy;
    return EXIT_STATUS_OK;
}

enum exit_status client_fail(const struct client *c, int code)
{
    return fail(c, (CURLcode)code, c->url);
}

void client_end(struct client *c)
{
    curl_slist_free_all(c->headers);
    free(c->url);
    c->headers = NULL;
    c->url = NULL;
}
