#include "control/admin/diagnose/endpoint_probe.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/model/operations/hidden_fields.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/admin_share.h"
#include "control/admin/diagnose/ipv6_check.h"
#include "control/admin/diagnose/node_gather.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/io/timeout.h"
#include "http/client/raw_connect.h"
#include "http/tls/tls_client_config.h"
#include "proxy/upstream/endpoint_set.h"
#include "proxy/upstream/upstream_transport.h"
#include "proxy/upstream/upstream_url.h"

enum {
    PROBES_MAX = 8, /* requests at once */
    PROBES_PER_ACCOUNT = 2,
    TARGETS_MAX = 1000,
    CONNECTING_MAX = 64,
    CONNECT_MS = 3000,
    TOTAL_MS = 8000,
    URLS_MEMORY_MAX = 4 * 1024 * 1024,
    KEY_SIZE = 2560,
};

struct service {
    struct model_resource *resource;
    struct tls_client_config *tls_config; /* may be NULL */
};

struct target {
    struct endpoint_probe *probe;
    struct service service; /* borrowed */
    struct str text;        /* the URL as configured */
    struct upstream_url url;
    struct raw_connect *connecting;
};

struct endpoint_probe {
    struct admin_request *rq;
    struct admin *admin;
    endpoint_probe_fn done;
    json_t *results;
    struct ipv6_check *ipv6;
    struct arena arena;
    struct timeout timeout;
    struct {
        VEC_OF(struct service);
    } services;
    struct {
        VEC_OF(struct target);
    } targets;
    size_t started;
    size_t ended;
    size_t total; /* also those beyond TARGETS_MAX */
};

static const char *key_of(const struct model_ref *service, struct str url, char out[KEY_SIZE])
{
    (void)snprintf(out, KEY_SIZE, "%.*s\n%.*s\n%.*s", STR_ARG(service->ns), STR_ARG(service->name),
                   STR_ARG(url));
    return out;
}

const json_t *endpoint_probe_result(const json_t *results, const struct model_ref *service,
                                    struct str url)
{
    char key[KEY_SIZE];
    return results != NULL ? json_object_get(results, key_of(service, url, key)) : NULL;
}

static void on_service(void *user, const struct model_ref *ref, struct str value)
{
    struct endpoint_probe *p = user;
    struct service s = {.resource = admin_lookup_decode(ref->kind, value)};
    if (s.resource == NULL)
        return;
    struct endpoint_set *set = endpoint_set_current(&s.resource->service, p->admin->options.node);
    p->total += set->count;
    if (p->targets.n < TARGETS_MAX) {
        s.tls_config = upstream_transport_tls_config(&s.resource->service);
        vec_push(&p->services, s);
    } else {
        model_destroy(s.resource);
    }
    for (size_t i = 0; i < set->count && p->targets.n < TARGETS_MAX; i++) {
        struct target t = {.probe = p, .service = s};
        struct err e = {0};
        if (arena_copy(&p->arena, set->urls[i], &t.text) &&
            upstream_url_parse_endpoint(&p->arena, t.text, &t.url, &e) == ERR_OK)
            vec_push(&p->targets, t);
    }
    endpoint_set_unref(set);
}

static void start_next(struct endpoint_probe *p);

static void on_connect(void *user, struct http_wire *wire, const struct exchange_reset *why)
{
    struct target *t = user;
    struct endpoint_probe *p = t->probe;
    const struct model_ref service = model_ref_of(t->service.resource);
    char key[KEY_SIZE];
    char text[KEY_SIZE];
    char shown[HIDDEN_FIELDS_URL_SIZE];
    const struct str url = hidden_fields_show_url(&t->service.resource->service, t->text, shown);
    json_t *result = json_true();
    (void)wire;
    t->connecting = NULL;
    /* With tlsServerNameFromHost, the test does not know a name that the upstream serves. */
    if (why != NULL &&
        (why->code != EXCHANGE_TLS || !t->service.resource->service.tls_server_name_from_host)) {
        (void)snprintf(text, sizeof(text), "%s%s%s", exchange_reset_text(why->code),
                       why->detail != NULL ? ": " : "", why->detail != NULL ? why->detail : "");
        result = json_text_string(str_of(text));
    }
    (void)json_object_set_new_nocheck(p->results, key_of(&service, url, key), result);
    p->ended++;
    start_next(p);
}

/* The end runs from the timer, because a connector may not be destroyed in its callback. */
static void start_next(struct endpoint_probe *p)
{
    while (p->started < p->targets.n && p->started - p->ended < CONNECTING_MAX) {
        struct target *t = &p->targets.v[p->started++];
        const struct http_head head = {.authority = t->url.authority};
        struct http_client_request request = {.head = &head, .connect_timeout_ms = CONNECT_MS};
        upstream_transport_set(&request, &t->url, &t->service.resource->service,
                               t->service.tls_config);
        t->connecting =
            raw_connect_start(p->admin->options.client, &request, NULL, STR(""), on_connect, t);
    }
    if (p->ended == p->targets.n && ipv6_check_is_done(p->ipv6))
        timeout_set(&p->timeout, 0);
}

static void on_lookup(void *user)
{
    start_next(user);
}

static void cleanup(struct admin_request *rq)
{
    struct endpoint_probe *p = rq->probe;
    if (p == NULL)
        return;
    rq->probe = NULL;
    p->admin->probes--;
    json_put(p->results, "findings", ipv6_check_end(p->ipv6));
    for (size_t i = 0; i < p->targets.n; i++)
        raw_connect_cancel(p->targets.v[i].connecting);
    for (size_t i = 0; i < p->services.n; i++) {
        tls_client_config_release(p->services.v[i].tls_config);
        model_destroy(p->services.v[i].resource);
    }
    vec_finish(&p->targets);
    vec_finish(&p->services);
    timeout_finish(&p->timeout);
    arena_finish(&p->arena);
    json_decref(p->results);
    free(p);
}

static const struct admin_request_hooks hooks = {.on_reset = cleanup, .cleanup = cleanup};

static void on_timeout(struct timeout *t)
{
    struct endpoint_probe *p = container_of(t, struct endpoint_probe, timeout);
    struct admin_request *rq = p->rq;
    const endpoint_probe_fn done = p->done;
    json_t *results = json_incref(p->results);
    if (p->ended < p->total) {
        json_decref(rq->warnings);
        rq->warnings = json_pack(
            "[o]",
            json_sprintf("%zu of %zu endpoints were not tested: check one namespace at a time",
                         p->total - p->ended, p->total));
    }
    cleanup(rq);
    done(rq, results);
    json_decref(results);
}

static size_t probes_of(const struct admin_request *rq)
{
    return rq->probe != NULL ? 1 : 0;
}

void endpoint_probe_start(struct admin_request *rq, endpoint_probe_fn done)
{
    struct admin *a = rq->admin;
    if (a->probes >= PROBES_MAX || admin_share_held(rq, probes_of) >= PROBES_PER_ACCOUNT ||
        a->options.client == NULL) {
        admin_response_error(rq, ADMIN_CODE_BUSY, "other connection tests are running: try again");
        return;
    }
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return;
    struct endpoint_probe *p = mem_alloc(sizeof(*p));
    *p = (struct endpoint_probe){.rq = rq, .admin = a, .done = done, .results = json_object()};
    arena_init(&p->arena, URLS_MEMORY_MAX);
    json_t *args = node_gather_args(rq);
    node_gather_each(read, args, MODEL_SERVICE, on_service, p);
    p->ipv6 = ipv6_check_start(a->options.ipv6_resolver, read, args, on_lookup, p);
    json_decref(args);
    store_read_close(read);
    a->probes++;
    rq->probe = p;
    rq->hooks = &hooks;
    timeout_init(&p->timeout, a->options.loop, on_timeout);
    timeout_set(&p->timeout, TOTAL_MS);
    start_next(p);
}
