/* Admin API client: sends requests sequentially over keep-alive connections. */
#ifndef PROGRAMS_CLI_CLIENT_CLIENT_H
#define PROGRAMS_CLI_CLIENT_CLIENT_H

#include <jansson.h>

#include "core/base/buf.h"
#include "programs/cli/client/target.h"
#include "programs/cli/term/exit_status.h"

struct client;

/* t must outlive the client. The first request resolves the credentials, which may prompt. verbose
 * logs each request to standard error. */
struct client *client_create(struct target *t, bool verbose);
void client_destroy(struct client *c);

struct client_request {
    const char *method;
    const char *path;       /* starts with "/" and includes the query */
    const json_t *body;     /* or NULL */
    const json_t *origins;  /* api_call_send() only: config/file/origins.h for errors; or NULL */
    json_t *shown;          /* api_call_send() only: warnings not to print again; or NULL */
    const char *if_match;   /* ETag for If-Match, or NULL */
    const char *prefer;     /* value of Prefer, or NULL */
    const char *last_event; /* value of Last-Event-ID, or NULL */
    bool dry_run;           /* api_call_resource() only: validates the change */
    bool is_quiet;          /* a missing response is not reported; see client_error() */
    unsigned expected_s;    /* expected duration; no progress is shown during it */
};

struct client_response {
    long status;  /* HTTP status code */
    json_t *json; /* the parsed body; NULL if it is not JSON */
    struct buf text;
    char *etag;      /* or NULL */
    char *challenge; /* WWW-Authenticate, or NULL */
};

void client_response_finish(struct client_response *a);

/* Sends a request and waits for the response, whatever its status. If there is none, reports the
 * error, leaves *ret unchanged, and returns a status other than EXIT_STATUS_OK. */
enum exit_status client_send(struct client *c, const struct client_request *r,
                             struct client_response *ret);

/* Returns why the last request got no response. */
const char *client_error(const struct client *c);

/* Streaming responses (event_stream.c): client_begin() prepares a GET that the caller performs with
 * curl; on_body is a curl write callback. client_fail() reports a transfer error. The caller must
 * call client_end() afterwards, also after client_fail(). */
typedef size_t (*client_body_fn)(const char *bytes, size_t size, size_t n, void *user);
enum exit_status client_begin(struct client *c, const struct client_request *r,
                              client_body_fn on_body, void *user, void **ret_handle);
enum exit_status client_fail(const struct client *c, int code);
void client_end(struct client *c);

#endif
