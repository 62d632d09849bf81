/* After each change of a listener, the job sends the supervisor all ports that must be open. It
 * waits for the reply within the same turn, so the port accepts connections before the admin API
 * responds. If the supervisor is slower than that, the reply is read when it arrives. */
#include "programs/server/jobs/listener_ports.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "config/file/reload/reload_result.h"
#include "config/model/fields/fields.h"
#include "config/model/model_listener.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/prometheus.h"
#include "core/io/poller.h"
#include "core/io/timeout.h"
#include "process/port_channel.h"
#include "process/sockets.h"
#include "state/commit/engine.h"
#include "state/commit/job.h"
#include "state/store/store.h"

#define PREFIX STR("listener\0")

enum { WAIT_MS = 2000, RELOAD_WAIT_MS = 20000, RETRY_MS = 1000, LABELS_MAX = 1024 };

_Static_assert((int)MODEL_LISTENER_PORTS_MAX <= SOCKETS_PORTS_MAX, "every valid state fits");

enum state { PENDING, LISTENING, FAILED };

struct port {
    uint16_t number;
    enum state state;
    bool is_requested; /* it is in the last request */
    struct port_channel_result result;
    bool has_udp; /* for HTTP/3 */
    enum state udp_state;
    struct port_channel_result udp_result;
};

struct entry {
    char *name;
    uint64_t revision;
    int64_t protocol;
    bool has_http3;
    size_t port; /* index in ports */
};

struct table {
    VEC_OF(struct entry);
    struct {
        VEC_OF(struct port);
    } ports;
};

struct listener_ports {
    struct loop *loop;
    struct store *store;
    const struct config *config;
    struct table table;
    bool is_stale;         /* the store could not be read */
    struct poller *poller; /* NULL: no reply is awaited */
    int reply;
    struct timeout retry;
    uint64_t failures;
    struct port_channel_result results[SOCKETS_REQUEST_MAX]; /* of the last reply */
};

static void table_finish(struct table *t)
{
    for (size_t i = 0; i < t->n; i++)
        free(t->v[i].name);
    vec_finish(&t->ports);
    vec_finish(t);
}

/* Returns t->ports.n if the port is absent. */
static size_t position(const struct table *t, int64_t number)
{
    size_t i = 0;
    while (i < t->ports.n && t->ports.v[i].number != number)
        i++;
    return i;
}

struct loader {
    struct table *fresh;
    const struct table *old; /* sorted by name, like the store */
    size_t next;             /* in old */
    bool enable_http3;
};

/* Copies the name, and sets the index of the port. */
static void add_entry(struct table *t, struct entry entry, int64_t port)
{
    const size_t at = position(t, port);
    if (at == t->ports.n)
        vec_push(&t->ports, ((struct port){.number = (uint16_t)port}));
    t->ports.v[at].has_udp |= entry.has_http3;
    entry.name = mem_strdup(entry.name);
    entry.port = at;
    vec_push(t, entry);
}

/* Decodes only the listeners that changed, because their certificates are large. */
static bool add_stored(void *user, struct str key, struct str value)
{
    struct loader *l = user;
    struct err e = {0};
    struct model_ref ref = {0};
    const uint64_t revision = store_value_revision(value);
    const bool has_name = model_key_parse(key, &ref);
    while (has_name && l->next < l->old->n &&
           str_cmp(str_of(l->old->v[l->next].name), ref.name) <= 0) {
        const struct entry *old = &l->old->v[l->next++];
        if (old->revision == revision && str_eq(str_of(old->name), ref.name)) {
            add_entry(l->fresh, *old, l->old->ports.v[old->port].number);
            return true;
        }
    }
    struct model_resource *r = model_decode_stored(MODEL_LISTENER, store_value_json(value), &e);
    if (r == NULL)
        return true; /* the workers log it */
    const struct entry entry = {.name = r->listener.name,
                                .revision = revision,
                                .protocol = r->listener.protocol,
                                .has_http3 =
                                    l->enable_http3 && model_listener_has_http3(&r->listener)};
    if (model_listener_opens_port(&r->listener))
        add_entry(l->fresh, entry, r->listener.port);
    model_destroy(r);
    return true;
}

static void keep_state(struct port *fresh, const struct port *old)
{
    const bool has_udp = fresh->has_udp;
    *fresh = *old;
    fresh->has_udp = has_udp;
    if (!has_udp)
        fresh->udp_state = PENDING;
}

/* Ports that stay keep their state. */
static bool load(struct listener_ports *p)
{
    struct store_read *read = NULL;
    struct table fresh = {0};
    struct err e = {0};
    if (store_read_begin(p->store, &read, &e) == ERR_OK) {
        store_each(read, STORE_RESOURCES, PREFIX, STR(""), add_stored,
                   &(struct loader){&fresh, &p->table, 0, p->config->proxy.enable_http3});
    }
    if (read == NULL || store_read_end(read, &e) != ERR_OK) {
        log_warn("server", "cannot read the listeners: %s", e.msg);
        table_finish(&fresh);
        return false;
    }
    for (size_t i = 0; i < p->table.ports.n; i++) {
        const struct port *old = &p->table.ports.v[i];
        const size_t at = position(&fresh, old->number);
        if (at < fresh.ports.n)
            keep_state(&fresh.ports.v[at], old);
        else if (old->state == LISTENING)
            log_info("server", "closing port %u: it has no listener", old->number);
    }
    job_failures_clear_job(JOB_FAILURES_LISTENER); /* the next reply sets them again */
    table_finish(&p->table);
    p->table = fresh;
    return true;
}

static void report(const struct listener_ports *p, size_t at, const char *error, int64_t retry_ms)
{
    for (size_t i = 0; i < p->table.n; i++) {
        const struct job_failures_subject subject = {
            .job = JOB_FAILURES_LISTENER, .kind = "listener", .name = str_of(p->table.v[i].name)};
        if (p->table.v[i].port == at && error[0] == '\0')
            job_failures_clear(&subject);
        else if (p->table.v[i].port == at)
            job_failures_set(&subject, retry_ms, "%s", error);
    }
}

/* Logs only changes. error is "" if the port is open. */
static void set_state(struct listener_ports *p, size_t at, const char *error)
{
    struct port *port = &p->table.ports.v[at];
    const enum state state = error[0] == '\0' ? LISTENING : FAILED;
    p->failures += state == FAILED;
    report(p, at, error, port->is_requested ? RETRY_MS : JOB_FAILURES_NO_RETRY);
    if (state == port->state && strcmp(error, port->result.error) == 0)
        return;
    port->state = state;
    (void)snprintf(port->result.error, sizeof(port->result.error), "%s", error);
    for (size_t i = 0; i < p->table.n; i++) {
        const char *name = p->table.v[i].name;
        if (p->table.v[i].port == at && state == LISTENING)
            log_info("server", "listener %s: listening on port %u", name, port->number);
        else if (p->table.v[i].port == at)
            log_error("server", "listener %s: cannot bind port %u: %s", name, port->number, error);
    }
}

static void forget_reply(struct listener_ports *p)
{
    if (p->poller == NULL)
        return;
    poller_destroy(p->poller);
    p->poller = NULL;
    (void)close(p->reply);
}

/* The supervisor logs these, and reports their failures. k is the index of the first result. */
static void read_udp_results(struct listener_ports *p, size_t k, size_t count)
{
    for (size_t i = 0; i < p->table.ports.n; i++) {
        struct port *port = &p->table.ports.v[i];
        if (!port->is_requested || !port->has_udp)
            continue;
        if (k < count) {
            port->udp_result = p->results[k];
            port->udp_state = port->udp_result.error[0] == '\0' ? LISTENING : FAILED;
        }
        if (k++ >= count || port->udp_state != LISTENING)
            timeout_set(&p->retry, RETRY_MS);
    }
}

static void on_reply(void *user, int events)
{
    struct listener_ports *p = user;
    struct port_channel_fds none;
    (void)events;
    const ssize_t len = port_channel_receive(p->reply, p->results, sizeof(p->results), &none);
    if (len < 0 && errno == EAGAIN)
        return;
    forget_reply(p);
    const size_t count = len > 0 ? (size_t)len / sizeof(p->results[0]) : 0;
    size_t k = 0;
    for (size_t i = 0; i < p->table.ports.n; i++) {
        const struct port *port = &p->table.ports.v[i];
        if (!port->is_requested)
            continue;
        if (k < count)
            set_state(p, i, p->results[k].error);
        if (k++ >= count || port->state != LISTENING)
            timeout_set(&p->retry, RETRY_MS);
    }
    read_udp_results(p, k + 1, count);
}

/* Appends to the n TCP ports of a request, and returns its new length. */
static size_t add_udp_ports(const struct table *t, uint16_t numbers[SOCKETS_REQUEST_MAX], size_t n)
{
    size_t end = n + 1;
    numbers[n] = 0;
    for (size_t i = 0; i < t->ports.n; i++) {
        if (t->ports.v[i].is_requested && t->ports.v[i].has_udp)
            numbers[end++] = t->ports.v[i].number;
    }
    return end > n + 1 ? end : n;
}

/* A newer request replaces one that has no reply yet. The supervisor handles them in order. */
static void request(struct listener_ports *p)
{
    uint16_t numbers[SOCKETS_REQUEST_MAX] = {0};
    size_t n = 0;
    forget_reply(p);
    timeout_clear(&p->retry);
    p->is_stale = p->is_stale && !load(p);
    for (size_t i = 0; i < p->table.ports.n; i++) {
        struct port *port = &p->table.ports.v[i];
        const bool is_allowed =
            model_listener_in_ranges(&p->config->proxy.listener_ports, port->number);
        port->is_requested = is_allowed && n < SOCKETS_PORTS_MAX;
        if (port->is_requested)
            numbers[n++] = port->number;
        else
            set_state(p, i, is_allowed ? "too many ports" : "it is not in proxy.listener_ports");
    }
    n = add_udp_ports(&p->table, numbers, n);
    p->reply =
        p->is_stale ? -1 : port_channel_request(sockets_of_channel(LAUNCH_CONTROL), numbers, n);
    if (p->reply < 0) {
        timeout_set(&p->retry, RETRY_MS);
        return;
    }
    p->poller = poller_create(p->loop, p->reply, on_reply, p);
    poller_watch(p->poller, POLLER_READ);
}

static void on_retry(struct timeout *t)
{
    request(container_of(t, struct listener_ports, retry));
}

static void await_reply(struct listener_ports *p, int ms)
{
    if (p->poller != NULL && poll(&(struct pollfd){.fd = p->reply, .events = POLLIN}, 1, ms) > 0)
        on_reply(p, POLLER_READ);
}

static void update(struct listener_ports *p)
{
    const bool had_listeners = p->table.n > 0;
    p->is_stale = true;
    request(p);
    if (had_listeners || p->table.n > 0)
        await_reply(p, WAIT_MS);
}

static const char *const STATES[] = {
    [PENDING] = "pending", [LISTENING] = "listening", [FAILED] = "failed"};

/* A port that is not bound for TCP fails for the same reason. */
static void add_http3_status(json_t *row, const struct entry *l, const struct port *port)
{
    const enum state state = port->state == FAILED ? FAILED : port->udp_state;
    const char *error = port->state == FAILED ? port->result.error : port->udp_result.error;
    json_put(row, "http3", json_string(l->has_http3 ? STATES[state] : "off"));
    json_put_str(row, "http3Error", str_of(l->has_http3 && state == FAILED ? error : ""));
}

json_t *listener_ports_status(const struct listener_ports *p)
{
    json_t *rows = json_array();
    for (size_t i = 0; p != NULL && i < p->table.n; i++) {
        const struct entry *l = &p->table.v[i];
        const struct port *port = &p->table.ports.v[l->port];
        json_t *row = json_pack(
            "{s:o, s:i, s:s, s:s, s:o}", "name", json_text_string(str_of(l->name)), "port",
            (int)port->number, "protocol", model_listener_protocol_name(l->protocol), "state",
            STATES[port->state], "error", json_text_string(str_of(port->result.error)));
        if (p->config->proxy.enable_http3)
            add_http3_status(row, l, port);
        json_push(rows, row);
    }
    return rows;
}

static bool is_in_file(const struct config *c, const char *name)
{
    json_t *listeners = json_object_get(c->init_resources, "listeners");
    json_each (listener, listeners) {
        if (str_eq(json_text_str(fields_member(listener, "name")), str_of(name)))
            return true;
    }
    return false;
}

void listener_ports_add_to_reload(struct listener_ports *p)
{
    if (p != NULL && p->table.n > 0)
        await_reply(p, RELOAD_WAIT_MS);
    for (size_t i = 0; p != NULL && i < p->table.n; i++) {
        const struct entry *l = &p->table.v[i];
        const struct port *port = &p->table.ports.v[l->port];
        if (port->state == LISTENING || !is_in_file(p->config, l->name))
            continue;
        json_auto_t *text =
            json_sprintf("listener %s: port %u is not open: %s", l->name, port->number,
                         port->state == FAILED ? port->result.error : "it is still pending");
        log_warn("server", "the file is not in effect: %s", json_string_value(text));
        reload_result_add("notInEffect", json_incref(text));
    }
}

/* The job (state/commit/job.h). */

static void *create_job(const struct job_env *env)
{
    struct listener_ports *p = mem_calloc(1, sizeof(*p));
    p->loop = env->loop;
    p->store = env->store;
    p->config = env->config;
    timeout_init(&p->retry, env->loop, on_retry);
    update(p);
    return p;
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    bool affected = applied->reset;
    for (size_t i = 0; i < applied->key_count && !affected; i++) {
        const struct engine_key *k = &applied->keys[i];
        affected = k->table == STORE_RESOURCES && str_starts(k->key, PREFIX);
    }
    struct listener_ports *p = job;
    /* Another store may have the same revisions. No stored value has revision 0. */
    for (size_t i = 0; applied->reset && i < p->table.n; i++)
        p->table.v[i].revision = 0;
    if (affected)
        update(p);
}

static bool write_up(struct buf *out, const struct entry *l, const struct port *port)
{
    char number[sizeof("65535")];
    struct buf labels;
    (void)snprintf(number, sizeof(number), "%u", port->number);
    buf_init(&labels, LABELS_MAX);
    const bool ok =
        prometheus_add_label(&labels, "listener", str_of(l->name)) &&
        prometheus_add_label(&labels, "port", str_of(number)) &&
        prometheus_number(out, "dgate_listener_up", "", buf_str(&labels), port->state == LISTENING);
    buf_finish(&labels);
    return ok;
}

static bool write_metrics(const void *job, struct buf *out)
{
    static const char failures[] = "dgate_listener_bind_failures_total";
    const struct listener_ports *p = job;
    if (p->table.n == 0)
        return true;
    bool ok = prometheus_family(out, "dgate_listener_up", PROMETHEUS_GAUGE,
                                "1 if the listener's port is bound on this node, otherwise 0.");
    for (size_t i = 0; i < p->table.n && ok; i++)
        ok = write_up(out, &p->table.v[i], &p->table.ports.v[p->table.v[i].port]);
    return ok &&
           prometheus_family(out, failures, PROMETHEUS_COUNTER,
                             "Failed attempts to bind the port of a listener.") &&
           prometheus_sample(out, failures, NULL, p->failures);
}

static void destroy_job(void *job)
{
    struct listener_ports *p = job;
    forget_reply(p);
    timeout_finish(&p->retry);
    table_finish(&p->table);
    free(p);
}

/* It starts late, so that a configuration that control rejects closes no port. */
const struct job_type listener_ports_job = {
    .name = "listener_ports",
    .start_when = JOB_START_READY,
    .create = create_job,
    .applied = on_applied,
    .write_metrics = write_metrics,
    .destroy = destroy_job,
};
