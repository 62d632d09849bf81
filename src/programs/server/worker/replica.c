/* The worker connects to the control process and reports its revision. MESSAGE_WELCOME makes it
 * load the store. After that each MESSAGE_STATE lists the keys of one change; the worker reads them
 * from the store, updates the catalog (programs/server/worker/catalog_loader.h) and confirms.
 *
 * While the control process is down, the worker keeps serving its catalog and reconnects with
 * backoff. A worker that starts during that time serves from the store after control_wait_ms. A
 * malformed message closes the link; the next MESSAGE_WELCOME makes up for it. */
#include "programs/server/worker/replica.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/backoff.h"
#include "core/base/fair_pool.h"
#include "core/base/ilist.h"
#include "core/base/mem.h"
#include "core/io/ipc.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "process/launch_store.h"
#include "process/messages.h"
#include "process/server_keys.h"
#include "programs/server/worker/catalog_loader.h"
#include "programs/server/worker/key_revisions.h"
#include "programs/server/worker/shared_reader.h"
#include "programs/server/worker/state_reads.h"
#include "programs/server/worker/worker_geoip.h"
#include "proxy/catalog/catalog.h"
#include "state/change/kv/system_entries.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

enum {
    RECONNECT_FIRST_MS = 20,
    RECONNECT_MAX_MS = 1000,
    CALLS_MAX = 1024,
    STORE_RETRY_MS = 50,
    HOLD_MS = 10000, /* how long calls wait for the next control process */
    HOLD_BYTES = 16 * 1024 * 1024,
};

struct call {
    struct ilist_node node;
    struct fair_pool_item share;
    uint64_t id;
    struct buf frame; /* only while the call is held */
    script_state_done done;
    void *user;
};

struct replica {
    struct loop *loop;
    struct replica_options options;
    struct scoreboard_worker *page;
    struct store *store;          /* NULL until opened */
    bool has_keys;                /* the store is open and can decrypt */
    struct shared_reader *shared; /* NULL: the state is in store */
    struct catalog_loader *loader;
    struct key_revisions revisions;
    struct ipc *link; /* NULL while disconnected */
    struct timeout reconnect;
    struct timeout control_wait;
    struct timeout retry; /* retries a failed load */
    uint64_t backoff_ms;
    uint64_t applied;
    bool loaded;
    bool welcomed; /* MESSAGE_WELCOME was received on this link */
    struct ilist calls;
    struct fair_pool shares; /* sent and held calls, by namespace */
    uint64_t call_id;
    bool paused;       /* the control process is being replaced */
    struct ilist held; /* calls for the next control process */
    size_t held_bytes;
    struct timeout hold;
};

static bool open_store(struct replica *r, struct err *e)
{
    const struct launch *l = r->options.launch;
    if (r->has_keys)
        return true;
    if (r->store == NULL && launch_store_open(l, STORE_READ_ONLY, &r->store, e) != ERR_OK)
        return false;
    r->has_keys = server_keys_attach(l->config, r->store, e) == ERR_OK;
    return r->has_keys;
}

/* Returns a snapshot of the latest state. If there is none, schedules a reload. That is so for a
 * newer format too, which a worker meets only while an upgrade replaces it. */
static struct store_read *begin_snapshot(void *user)
{
    struct replica *r = user;
    struct err e = {0};
    struct store_read *read = replica_snapshot(r, &e);
    if (read == NULL) {
        if (r->store == NULL || !store_is_damaged(r->store, NULL)) /* the store has logged that */
            log_warn("state", "%s", e.msg);
    } else if (store_format(read) > STORE_FORMAT) {
        store_read_close(read);
        read = NULL;
    }
    if (read == NULL)
        timeout_set(&r->retry, STORE_RETRY_MS);
    return read;
}

static void retry_load(void *user)
{
    struct replica *r = user;
    timeout_set(&r->retry, STORE_RETRY_MS);
}

static void confirm(void *user, uint64_t revision)
{
    struct replica *r = user;
    r->applied = revision;
    atomic_store(&r->page->applied, revision);
    if (!r->welcomed)
        return;
    struct buf b;
    buf_init(&b, 64);
    if (ipc_write_u64(&b, revision))
        ipc_send(r->link, MESSAGE_APPLIED, buf_str(&b));
    buf_finish(&b);
}

/* Loads the whole store. If it is unreadable, schedules retries until it succeeds. */
static bool reload(struct replica *r)
{
    key_revisions_note_all(&r->revisions);
    if (!catalog_loader_load_all(r->loader)) {
        timeout_set(&r->retry, STORE_RETRY_MS);
        return false;
    }
    timeout_clear(&r->retry);
    log_debug("state", "loaded revision %" PRIu64, r->applied);
    if (!r->loaded) {
        r->loaded = true;
        timeout_clear(&r->control_wait);
        r->options.on_loaded(r->options.user);
    }
    return true;
}

/* Returns false if the list is malformed. */
static bool note_keys(struct replica *r, struct ipc_reader in, uint64_t count)
{
    for (uint64_t i = 0; i < count && !in.bad; i++) {
        const uint64_t table = ipc_read_u64(&in);
        key_revisions_note(&r->revisions, table, ipc_read_bytes(&in));
    }
    return !in.bad;
}

/* Applies a MESSAGE_STATE. Returns false if it is malformed. */
static bool apply_state(struct replica *r, struct ipc_reader *in)
{
    uint64_t revision = ipc_read_u64(in);
    bool all = ipc_read_u64(in) != 0;
    uint64_t count = ipc_read_u64(in);
    const uint64_t known = catalog_loader_last_revision(r->loader);
    if (in->bad || (!all && revision <= known))
        return !in->bad;
    if (all || !r->loaded || revision != known + 1) {
        (void)reload(r);
        return true;
    }
    if (!note_keys(r, *in, count))
        return false;
    catalog_loader_add(r->loader, revision, *in, count);
    return true;
}

/* Sends the held calls to the new control process. */
static void send_held(struct replica *r)
{
    struct ilist_node *n = NULL;
    r->paused = false;
    r->held_bytes = 0;
    timeout_clear(&r->hold);
    while ((n = ilist_pop(&r->held)) != NULL) {
        struct call *c = container_of(n, struct call, node);
        ipc_send(r->link, MESSAGE_CALL, buf_str(&c->frame));
        buf_finish(&c->frame);
        ilist_push(&r->calls, n);
    }
}

static bool on_welcome(struct replica *r, struct ipc_reader *in)
{
    uint64_t version = ipc_read_u64(in);
    (void)ipc_read_u64(in); /* the control process's revision */
    bool differs = ipc_read_u64(in) != 0;
    if (in->bad || version != MESSAGES_VERSION)
        return false;
    r->welcomed = true;
    r->backoff_ms = RECONNECT_FIRST_MS;
    send_held(r);
    if (!r->loaded || differs)
        (void)reload(r);
    else
        confirm(r, r->applied);                        /* may be newer than in MESSAGE_HELLO */
    catalog_refresh_all_endpoints(r->options.catalog); /* announcements may have been missed */
    return true;
}

static bool on_reply(struct replica *r, struct ipc_reader *in)
{
    uint64_t id = ipc_read_u64(in);
    uint64_t code = ipc_read_u64(in);
    struct str text = ipc_read_bytes(in);
    if (in->bad || code > ERR_CHANGED)
        return false;
    /* A module must see its own write, even if control has stopped waiting for this worker. */
    if (catalog_loader_last_revision(r->loader) > r->applied && !replica_catch_up(r))
        log_debug("state", "a reply comes before revision %" PRIu64 " is loaded", r->applied + 1);
    ilist_for_each (n, &r->calls) {
        struct call *c = container_of(n, struct call, node);
        if (c->id != id)
            continue;
        ilist_remove(&c->node);
        fair_pool_remove(&c->share);
        struct err e = {0};
        if (code != ERR_OK)
            (void)err_set(&e, (enum err_code)code, "%.*s", STR_ARG(text));
        c->done(c->user, code == ERR_OK ? text : (struct str){0}, code == ERR_OK ? NULL : &e);
        free(c);
        break;
    }
    return true;
}

static void fail_call(script_state_done done, void *user, enum err_code code, const char *text)
{
    struct err e = {0};
    (void)err_set(&e, code, "%s", text);
    done(user, (struct str){0}, &e);
}

static void fail_calls(struct replica *r)
{
    struct err e = {0};
    (void)err_set(&e, ERR_UNKNOWN_OUTCOME, "the control process is gone: the outcome is unknown");
    struct ilist failed;
    ilist_init(&failed);
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(&r->calls)) != NULL)
        ilist_push(&failed, n);
    while ((n = ilist_pop(&failed)) != NULL) {
        struct call *c = container_of(n, struct call, node);
        fair_pool_remove(&c->share);
        c->done(c->user, (struct str){0}, &e);
        free(c);
    }
}

static bool pause_calls(struct replica *r)
{
    if (!r->welcomed)
        return false;
    r->paused = true;
    timeout_set(&r->hold, HOLD_MS);
    ipc_send(r->link, MESSAGE_PAUSED, STR(""));
    return true;
}

/* Fails the held calls, because the next control process did not come up. */
static void fail_held_calls(struct replica *r)
{
    struct ilist_node *n = NULL;
    r->paused = false;
    r->held_bytes = 0;
    while ((n = ilist_pop(&r->held)) != NULL) {
        struct call *c = container_of(n, struct call, node);
        fair_pool_remove(&c->share);
        fail_call(c->done, c->user, ERR_UNAVAILABLE, "the control process is restarting");
        buf_finish(&c->frame);
        free(c);
    }
}

static void on_hold_timeout(struct timeout *t)
{
    fail_held_calls(container_of(t, struct replica, hold));
}

static void schedule_reconnect(struct replica *r)
{
    timeout_set(&r->reconnect, r->backoff_ms);
    r->backoff_ms = backoff_next(r->backoff_ms, RECONNECT_MAX_MS);
}

static void on_closed(void *user, const char *text)
{
    struct replica *r = user;
    r->link = NULL;
    if (r->welcomed && !r->paused)
        log_warn("state", "lost the link to control (%s): still serving revision %" PRIu64, text,
                 r->applied);
    r->welcomed = false;
    fail_calls(r);
    schedule_reconnect(r);
}

static bool on_certificate(const struct replica *r, struct ipc_reader *in)
{
    const struct str cert = ipc_read_bytes(in);
    const struct str key = ipc_read_bytes(in);
    if (!in->bad && r->options.on_certificate != NULL)
        r->options.on_certificate(r->options.user, cert, key);
    return !in->bad;
}

static struct model_strings read_strings(struct ipc_reader *in)
{
    struct model_strings list = {0};
    for (uint64_t left = ipc_read_u64(in); left > 0 && !in->bad; left--) {
        const struct str text = ipc_read_bytes(in);
        if (!in->bad)
            vec_push(&list, mem_dup(text.p, text.len));
    }
    return list;
}

static bool on_settings(const struct replica *r, struct ipc_reader *in)
{
    const uint64_t pid = ipc_read_u64(in);
    struct model_strings hosts = read_strings(in);
    if (in->rest.len > 0 && r->options.on_site_settings != NULL) {
        const unsigned ambiguity_options = (unsigned)ipc_read_u64(in);
        struct model_strings sockets = read_strings(in);
        if (!in->bad)
            r->options.on_site_settings(r->options.user, ambiguity_options, &sockets);
        model_strings_finish(&sockets);
    }
    if (!in->bad && r->options.on_https_hosts != NULL) {
        r->options.on_https_hosts(r->options.user, &hosts);
        atomic_store(&r->options.scoreboard->worker[r->options.slot].settings_from, (int64_t)pid);
    }
    model_strings_finish(&hosts);
    return !in->bad;
}

static bool on_run(const struct replica *r, struct ipc_reader *in)
{
    const struct str json = ipc_read_bytes(in);
    if (!in->bad && r->options.on_run != NULL)
        r->options.on_run(r->options.user, json);
    return !in->bad;
}

static bool on_sample(const struct replica *r)
{
    if (r->options.on_sample != NULL)
        r->options.on_sample(r->options.user);
    return true;
}

static bool on_endpoints(const struct replica *r, struct ipc_reader *in)
{
    const struct str ns = ipc_read_bytes(in);
    const struct str service = ipc_read_bytes(in);
    if (!in->bad)
        catalog_refresh_endpoints(r->options.catalog, ns, service);
    return !in->bad;
}

static bool on_geoip(const struct replica *r)
{
    const int fd = r->options.geoip != NULL ? ipc_take_descriptor(r->link) : -1;
    if (fd >= 0) /* an earlier message may have taken it */
        worker_geoip_set(r->options.geoip, fd);
    return true;
}

static void on_message(void *user, uint8_t type, struct str payload)
{
    struct replica *r = user;
    struct ipc_reader in = {.rest = payload};
    bool ok = false;
    if (type == MESSAGE_STATE)
        ok = apply_state(r, &in);
    else if (type == MESSAGE_WELCOME)
        ok = on_welcome(r, &in);
    else if (type == MESSAGE_REPLY)
        ok = on_reply(r, &in);
    else if (type == MESSAGE_PAUSE)
        ok = pause_calls(r);
    else if (type == MESSAGE_CERTIFICATE)
        ok = on_certificate(r, &in);
    else if (type == MESSAGE_RUN)
        ok = on_run(r, &in);
    else if (type == MESSAGE_SAMPLE)
        ok = on_sample(r);
    else if (type == MESSAGE_ENDPOINTS)
        ok = on_endpoints(r, &in);
    else if (type == MESSAGE_SETTINGS)
        ok = on_settings(r, &in);
    else if (type == MESSAGE_GEOIP)
        ok = on_geoip(r);
    else if (type == MESSAGE_SHARED_STATE)
        ok = r->shared == NULL || shared_reader_on_message(r->shared, &in);
    if (ok)
        return;
    ipc_close(r->link);
    on_closed(r, "protocol error");
}

static const struct ipc_events LINK_EVENTS = {on_message, on_closed};
static const struct ipc_options LINK_OPTIONS = {.frame_max = MESSAGES_FRAME_MAX,
                                                .backlog_max = MESSAGES_BACKLOG_MAX,
                                                .takes_descriptors = true};

static void connect_control(struct replica *r)
{
    const struct launch *l = r->options.launch;
    int fd = ipc_connect((struct str){l->address, l->address_len}, NULL);
    if (fd < 0) {
        schedule_reconnect(r);
        return;
    }
    r->link = ipc_create(r->loop, fd, &LINK_OPTIONS, &LINK_EVENTS, r);
    ipc_enable_coalescing(r->link);
    if (r->options.geoip != NULL && r->options.geoip->database != NULL)
        ipc_attach_descriptor(r->link, r->options.geoip->fd);
    struct buf b;
    buf_init(&b, 256);
    bool ok = ipc_write_u64(&b, MESSAGES_VERSION) && ipc_write_bytes(&b, str_of(l->token)) &&
              ipc_write_u64(&b, r->options.slot) && ipc_write_u64(&b, r->loaded ? r->applied : 0) &&
              ipc_write_u64(&b, MESSAGE_SAMPLE) && ipc_write_u64(&b, STORE_FORMAT);
    if (ok)
        ipc_send(r->link, MESSAGE_HELLO, buf_str(&b));
    buf_finish(&b);
}

static void on_reconnect(struct timeout *t)
{
    connect_control(container_of(t, struct replica, reconnect));
}

static void on_control_wait_timeout(struct timeout *t)
{
    struct replica *r = container_of(t, struct replica, control_wait);
    if (r->loaded)
        return;
    if (atomic_load(&r->options.scoreboard->control_ready) == 0 || !reload(r))
        timeout_set(&r->control_wait, r->options.control_wait_ms);
}

static void on_retry(struct timeout *t)
{
    (void)reload(container_of(t, struct replica, retry));
}

struct replica *replica_create(struct loop *loop, const struct replica_options *options)
{
    struct replica *r = mem_alloc(sizeof(*r));
    r->loop = loop;
    r->options = *options;
    r->store = options->launch->store;
    r->shared = shared_reader_create(loop, options->launch);
    r->page = &options->scoreboard->worker[options->slot];
    r->backoff_ms = RECONNECT_FIRST_MS;
    ilist_init(&r->calls);
    fair_pool_init(&r->shares, CALLS_MAX);
    ilist_init(&r->held);
    timeout_init(&r->hold, loop, on_hold_timeout);
    timeout_init(&r->reconnect, loop, on_reconnect);
    timeout_init(&r->control_wait, loop, on_control_wait_timeout);
    timeout_init(&r->retry, loop, on_retry);
    timeout_set(&r->control_wait, options->control_wait_ms);
    r->loader = catalog_loader_create(
        loop, &(struct catalog_loader_options){.catalog = options->catalog,
                                               .node = options->node,
                                               .page = r->page,
                                               .begin_snapshot = begin_snapshot,
                                               .on_served = confirm,
                                               .on_failed = retry_load,
                                               .user = r});
    atomic_store(&r->page->applied, 0);
    atomic_store(&r->page->required, 0);
    connect_control(r);
    return r;
}

void replica_destroy(struct replica *r)
{
    if (r == NULL)
        return;
    ipc_close(r->link);
    r->link = NULL;
    r->welcomed = false;
    fail_calls(r);
    fail_held_calls(r);
    fair_pool_finish(&r->shares);
    timeout_finish(&r->hold);
    timeout_finish(&r->retry);
    timeout_finish(&r->reconnect);
    timeout_finish(&r->control_wait);
    catalog_loader_destroy(r->loader);
    shared_reader_destroy(r->shared);
    store_close(r->store);
    free(r);
}

bool replica_catch_up(struct replica *r)
{
    const uint64_t required = atomic_load_explicit(&r->page->required, memory_order_acquire);
    if (required <= r->applied)
        return true;
    catalog_loader_complete(r->loader);
    return required <= r->applied || (reload(r) && required <= r->applied);
}

/* A call to the control process. */
struct call_request {
    uint64_t op; /* an enum script_state_op, or MESSAGES_CALL_* */
    struct str ns;
    struct str module;
    struct str args;
};

static bool write_call(const struct replica *r, const struct call_request *q, struct buf *b)
{
    return ipc_write_u64(b, r->call_id) && ipc_write_u64(b, q->op) && ipc_write_bytes(b, q->ns) &&
           ipc_write_bytes(b, q->module) && ipc_write_bytes(b, q->args);
}

json_t *replica_system_entry(struct replica *r, enum system_entries_kind kind, struct str name)
{
    struct store_read *read = NULL;
    if (!open_store(r, NULL) || store_read_begin(r->store, &read, NULL) != ERR_OK)
        return NULL;
    json_t *value = system_entries_get(read, kind, name, NULL);
    store_read_close(read);
    return value;
}

struct store_read *replica_snapshot(struct replica *r, struct err *e)
{
    struct store_read *read = NULL;
    return open_store(r, e) && store_read_begin(r->store, &read, e) == ERR_OK ? read : NULL;
}

struct store_read *replica_state_snapshot(struct replica *r, struct err *e)
{
    return r->shared != NULL ? shared_reader_snapshot(r->shared, e) : replica_snapshot(r, e);
}

bool replica_has_state(const struct replica *r, struct str ns)
{
    return r->shared == NULL || shared_reader_is_available(r->shared, ns);
}

static bool uses_shared_state(const struct replica *r, const struct script_state_request *request)
{
    return r->shared != NULL && request->op >= SCRIPT_STORAGE_GET &&
           request->op <= SCRIPT_STORAGE_USAGE;
}

bool replica_state_sync(struct replica *r, const struct script_state_request *request,
                        struct buf *out, struct err *e)
{
    struct store_read *read = NULL;
    if (!uses_shared_state(r, request))
        read = replica_snapshot(r, e);
    else if (replica_has_state(r, request->ns))
        read = shared_reader_snapshot(r->shared, e);
    else
        (void)err_set(e, ERR_UNAVAILABLE, SCRIPT_STATE_NOT_LOADED);
    if (read == NULL)
        return false;
    store_read_set_verifying(read);
    bool ok =
        state_reads_run(read, request->op, request->ns, request->module, request->args, out, e);
    if (store_read_end(read, NULL) == ERR_OK)
        return ok;
    (void)err_set(e, ERR_UNAVAILABLE, "the store cannot be read");
    return false;
}

static void read_state(struct replica *r, const struct script_state_request *request,
                       script_state_done done, void *done_user)
{
    struct buf out;
    struct err e = {0};
    buf_init(&out, MESSAGES_FRAME_MAX);
    bool ok = replica_state_sync(r, request, &out, &e);
    done(done_user, ok ? buf_str(&out) : (struct str){0}, ok ? NULL : &e);
    buf_finish(&out);
}

static void call_control(struct replica *r, const struct call_request *q, script_state_done done,
                         void *done_user)
{
    if ((!r->welcomed && !r->paused) || !fair_pool_admits_with_reserve(&r->shares, q->ns, 1) ||
        r->held_bytes > HOLD_BYTES) {
        fail_call(done, done_user, ERR_UNAVAILABLE,
                  r->welcomed || r->paused ? "too many writes are waiting"
                                           : "the control process is restarting");
        return;
    }
    struct call *c = mem_alloc(sizeof(*c));
    *c = (struct call){.id = ++r->call_id, .done = done, .user = done_user};
    buf_init(&c->frame, MESSAGES_FRAME_MAX);
    if (!write_call(r, q, &c->frame)) {
        buf_finish(&c->frame);
        free(c);
        fail_call(done, done_user, ERR_TOO_LARGE, "the data to write is too large");
        return;
    }
    fair_pool_add(&r->shares, &c->share, q->ns, 1);
    if (r->paused) {
        r->held_bytes += c->frame.len;
        ilist_push(&r->held, &c->node);
        return;
    }
    ipc_send(r->link, MESSAGE_CALL, buf_str(&c->frame));
    buf_finish(&c->frame);
    ilist_push(&r->calls, &c->node);
}

void replica_state(struct replica *r, const struct script_state_request *request,
                   script_state_done done, void *done_user)
{
    const struct call_request q = {request->op, request->ns, request->module, request->args};
    if (script_state_is_read(request->op))
        read_state(r, request, done, done_user);
    else if (uses_shared_state(r, request) && !replica_has_state(r, request->ns))
        fail_call(done, done_user, ERR_UNAVAILABLE, SCRIPT_STATE_NOT_LOADED);
    else
        call_control(r, &q, done, done_user);
}

uint64_t replica_revision(const struct replica *r, struct str key)
{
    const uint64_t revision = key_revisions_get(&r->revisions, key);
    return r->shared != NULL && key.len == 0 ? revision + shared_reader_revision(r->shared)
                                             : revision;
}

uint64_t replica_session_revision(const struct replica *r, struct str id)
{
    return r->shared != NULL ? shared_reader_revision(r->shared)
                             : key_revisions_of_session(&r->revisions, id);
}

uint64_t replica_callers_revision(const struct replica *r)
{
    return key_revisions_of_callers(&r->revisions) +
           (r->shared != NULL ? shared_reader_revision(r->shared) : 0);
}

void replica_call(struct replica *r, uint64_t op, struct str args, script_state_done done,
                  void *done_user)
{
    call_control(r, &(struct call_request){.op = op, .args = args}, done, done_user);
}

enum err_code replica_stored(struct replica *r, const struct model_ref *ref, struct buf *out)
{
    struct store_read *read = NULL;
    struct str value = {0};
    struct err e = {0};
    if (!open_store(r, &e) || store_read_begin(r->store, &read, &e) != ERR_OK)
        return ERR_UNAVAILABLE;
    store_read_set_verifying(read);
    const bool found =
        stored_resource_get(read, ref, &value) && buf_add(out, store_value_json(value));
    if (store_read_end(read, NULL) != ERR_OK)
        return ERR_UNAVAILABLE;
    return found ? ERR_OK : ERR_NOT_FOUND;
}
