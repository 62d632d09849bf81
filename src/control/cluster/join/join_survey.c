#include "control/cluster/join/join_survey.h"

#include <stdlib.h>

#include "config/file/keys/address.h"
#include "control/cluster/join/join_request.h"
#include "control/cluster/join/own_address.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"
#include "core/credentials/secret_hmac.h"
#include "core/io/resolver.h"
#include "core/io/timeout.h"
#include "http/client/http_client.h"
#include "proxy/setup/http_setup.h"
#include "proxy/upstream/upstream_url.h"
#include "state/replication/log_session.h"

enum { TEXT_MAX = 128 * 1024, TIMEOUT_MS = 6000 };

/* One name lookup or one request. */
struct call {
    struct join_survey *owner;
    struct resolver_query query;
    struct join_request *request;
    uint16_t port;
    bool is_lookup; /* it has resolved a name: other calls have the outcomes */
    struct join_survey_response response;
};

struct join_survey {
    struct join_survey_options in;
    struct http_client *http;
    json_t *body;
    struct {
        VEC_OF(struct call *);
    } calls;
    size_t pending;
    struct timeout end;
};

/* --- messages --- */

/* The HMAC covers the direction, the cluster name, the request's nonce and the state, if any. */
enum { PARTS = 4 };
static void get_parts(const struct join_messages *self, const json_t *request,
                      const json_t *response, struct str parts[PARTS])
{
    parts[0] = response != NULL ? STR("state") : STR("survey");
    parts[1] = str_of(self->cluster);
    parts[2] = json_text_member(request, "survey");
    parts[3] = json_text_member(response, "state");
}

static void sign(const struct join_messages *self, json_t *message, const struct str parts[PARTS])
{
    char mac[SECRET_HMAC_SIZE];
    secret_hmac_sign(str_of(self->token), parts, PARTS, mac);
    json_put(message, "proof", json_string(mac));
}

static bool verify(const struct join_messages *self, const json_t *request, const json_t *response)
{
    struct str parts[PARTS];
    get_parts(self, request, response, parts);
    return secret_hmac_verify(str_of(self->token), parts, PARTS,
                              json_text_member(response != NULL ? response : request, "proof"));
}

bool join_survey_is_request(const json_t *request)
{
    return json_object_get(request, "survey") != NULL;
}

json_t *join_survey_respond(const struct join_messages *self, const json_t *request, bool is_local,
                            json_t *state, struct err *e)
{
    const bool may_ask =
        self->token[0] != '\0' || (is_local && address_is_loopback(str_of(self->host)));
    json_t *response = NULL;
    struct str parts[PARTS];
    struct buf text;
    buf_init(&text, TEXT_MAX);
    if (!may_ask || !verify(self, request, NULL)) {
        (void)err_set(e, ERR_FORBIDDEN, "cluster.token or cluster.name does not match this node's");
    } else if (!json_text_write(&text, state)) {
        (void)err_set(e, ERR_INTERNAL, "the node's state is too large");
    } else {
        response = json_pack("{s:o}", "state", json_text_string(buf_str(&text)));
        get_parts(self, request, response, parts);
        sign(self, response, parts);
    }
    buf_finish(&text);
    json_decref(state);
    return response;
}

/* --- calls --- */

static struct call *add_call(struct join_survey *s, size_t index, struct str entry)
{
    struct call *c = mem_alloc(sizeof(*c));
    *c = (struct call){.owner = s, .response = {.index = index, .entry = entry}};
    vec_push(&s->calls, c);
    s->pending++;
    return c;
}

static void end_call(struct call *c)
{
    if (--c->owner->pending == 0)
        timeout_set(&c->owner->end, 0);
}

static void on_response(void *user, const json_t *response, const struct err *e)
{
    struct call *c = user;
    c->request = NULL;
    c->response.responded = e->code != ERR_UNAVAILABLE && e->code != ERR_TIMEOUT;
    if (response != NULL && verify(&c->owner->in.self, c->owner->body, response))
        c->response.state = json_text_parse(json_text_member(response, "state"), NULL);
    end_call(c);
}

static void send_request(struct call *c, const char *address)
{
    const struct join_survey *s = c->owner;
    c->request = join_request_start(s->in.server->loop, s->http, address, s->body, on_response, c);
}

static void on_resolved(struct resolver_query *q, const struct resolver_answer *answer,
                        const char *error)
{
    struct call *c = container_of(q, struct call, query);
    (void)error;
    for (uint32_t i = 0; answer != NULL && i < answer->n; i++) {
        char text[RESOLVER_TEXT_SIZE];
        union resolver_address address = answer->v[i];
        if (address.any.sa_family == AF_INET6)
            address.in6.sin6_port = htons(c->port);
        else
            address.in.sin_port = htons(c->port);
        resolver_address_text(&address, text);
        send_request(add_call(c->owner, c->response.index, c->response.entry), text);
    }
    c->is_lookup = answer != NULL;
    end_call(c);
}

/* A name may stand for all nodes. TLS needs the name itself, so it reaches only one of them. */
static void ask(struct join_survey *s, size_t index, struct str entry, const char *address)
{
    struct call *c = add_call(s, index, entry);
    struct upstream_url url = {0};
    struct arena arena;
    arena_init(&arena, TEXT_MAX);
    if (upstream_url_parse(&arena, entry, &url, NULL) == ERR_OK && !url.secure &&
        !resolver_is_static(url.host)) {
        c->port = url.port;
        c->query.done = on_resolved;
        resolver_resolve(s->in.server->resolver, &c->query, url.host);
    } else {
        send_request(c, address);
    }
    arena_finish(&arena);
}

/* --- lifecycle --- */

void join_survey_cancel(struct join_survey *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->calls.n; i++) {
        resolver_cancel(&s->calls.v[i]->query);
        join_request_cancel(s->calls.v[i]->request);
        json_decref(s->calls.v[i]->response.state);
        free(s->calls.v[i]);
    }
    vec_finish(&s->calls);
    http_client_destroy(s->http);
    json_decref(s->body);
    timeout_finish(&s->end);
    free(s);
}

static void on_end(struct timeout *t)
{
    struct join_survey *s = container_of(t, struct join_survey, end);
    struct join_survey_response *all = mem_calloc(s->calls.n + 1, sizeof(*all));
    size_t n = 0;
    for (size_t i = 0; i < s->calls.n; i++) {
        if (!s->calls.v[i]->is_lookup)
            all[n++] = s->calls.v[i]->response;
    }
    s->in.done(s->in.user, all, n);
    free(all);
    join_survey_cancel(s);
}

struct join_survey *join_survey_start(const struct join_survey_options *options)
{
    const struct cluster_options *server = options->server;
    const struct http_client_options http =
        http_setup_client(&server->config->limits, server->resolver);
    struct join_survey *s = mem_alloc(sizeof(*s));
    struct str rest = str_of(server->config->cluster.join);
    struct str parts[PARTS];
    struct str entry;
    char nonce[SHARED_LOG_SESSION_LEN + 1];
    log_session_new(nonce);
    *s = (struct join_survey){.in = *options,
                              .http = http_client_create(server->loop, &http),
                              .body = json_pack("{s:s}", "survey", nonce)};
    get_parts(&options->self, s->body, NULL, parts);
    sign(&options->self, s->body, parts);
    timeout_init(&s->end, server->loop, on_end);
    for (size_t index = 0; str_next_item(&rest, &entry); index++) {
        char *address = mem_dup(entry.p, entry.len);
        if (!own_address_is(address, options->self.host, server->admin_port))
            ask(s, index, entry, address);
        free(address);
    }
    timeout_set(&s->end, s->pending > 0 ? TIMEOUT_MS : 0);
    return s;
}
