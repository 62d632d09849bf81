/* Fake script layer: replaces script/ with C functions. A test defines what each module function
 * does and when its call completes. */
#ifndef UNIT_PROXY_REQUEST_FAKE_SCRIPT_H
#define UNIT_PROXY_REQUEST_FAKE_SCRIPT_H

#include "core/base/mem.h"
#include "core/base/now.h"
#include "http/websocket_stats.h"
#include "script/host/host_pubsub_events.h"
#include "script/modules/script_reload.h"
#include "script/modules/script_state_fault.h"
#include "script/script_author.h"
#include "script/vm/script_clock.h"
#include "testing.h"

typedef void (*fake_function)(struct script_exchange *x, struct script_outcome *o);

enum { FAKE_SCRIPT_BODY_MAX = 2000 }; /* limit on buffered bodies */

/* A program copies functions and reads_* when it is linked. */
struct fake_script {
    fake_function functions[SCRIPT_FUNCTION_COUNT];
    bool reads_request_body;
    bool reads_response_body;
    bool link_fails;
    bool parked; /* calls complete only with fake_script_finish() */

    unsigned links;
    unsigned programs; /* currently alive */
    unsigned runs;     /* currently alive */
    unsigned bodies_refused;
    unsigned calls[SCRIPT_FUNCTION_COUNT];
    char error_text[256]; /* passed to the last errorHandler */
    struct script_run *pending;

    unsigned pulls;
    size_t room;      /* of the last pull */
    const char *give; /* data that pulls produce, up to the window; NULL: none */
    /* data fed, followed by "." at the end or "!" and the error */
    char fed[SCRIPT_SIDE_COUNT][4096];
};
static struct fake_script fake_script;

struct route_modules {
    unsigned refs;
    struct fake_script snapshot;
};

struct script_run {
    struct route_modules *program;
    struct script_exchange *x;
    enum script_function function;
    script_done_fn done;
    void *user;
};

enum err_code route_modules_create(struct script_vm *vm, const struct model_route *route,
                                   const struct model_module *const *modules, size_t count,
                                   struct route_modules **ret, struct err *e)
{
    (void)vm;
    (void)route;
    fake_script.links++;
    assert_true(count > 0);
    for (size_t i = 0; i < count; i++)
        assert_non_null(modules[i]->name);
    if (fake_script.link_fails)
        return err_set(e, ERR_INVALID, "module %s: boom", modules[0]->name);
    struct route_modules *p = mem_alloc(sizeof(*p));
    p->refs = 1;
    p->snapshot = fake_script;
    fake_script.programs++;
    *ret = p;
    return ERR_OK;
}

struct str script_function_name(enum script_function f)
{
    return f == SCRIPT_TOP_LEVEL ? STR("(top-level code)") : STR("function");
}

const char *script_limit_name(enum script_limit limit)
{
    return limit == SCRIPT_LIMIT_BODY ? "body" : "cpu";
}

enum script_limit script_limit_of_link_error(enum err_code rc)
{
    return rc == ERR_TIMEOUT ? SCRIPT_LIMIT_CPU : SCRIPT_LIMIT_COUNT;
}

uint64_t script_vm_resets(const struct script_vm *vm, enum script_reset reason)
{
    (void)vm;
    (void)reason;
    return 0;
}

void script_vm_note_contention(struct script_vm *vm)
{
    (void)vm;
}

uint32_t route_modules_admit(const struct route_modules *p)
{
    (void)p;
    return 0;
}

struct script_clock *script_vm_clock(struct script_vm *vm)
{
    static struct script_clock clock;
    (void)vm;
    return &clock;
}

const struct websocket_stats *script_vm_websocket_stats(const struct script_vm *vm)
{
    static const struct websocket_stats none;
    (void)vm;
    return &none;
}

const struct body_budget *script_vm_values(const struct script_vm *vm)
{
    (void)vm;
    return NULL;
}

uint64_t script_vm_limit_hits(const struct script_vm *vm, enum script_limit limit)
{
    (void)vm;
    (void)limit;
    return 0;
}

uint64_t route_modules_fingerprint(const struct model_route *route,
                                   const struct model_module *const *modules, size_t count)
{
    (void)route;
    (void)modules;
    return 2 + count;
}

size_t route_modules_body_max(const struct route_modules *p)
{
    (void)p;
    return FAKE_SCRIPT_BODY_MAX;
}

void route_modules_count_body_limit(const struct route_modules *p)
{
    (void)p;
    fake_script.bodies_refused++;
}

struct route_modules *route_modules_ref(struct route_modules *p)
{
    p->refs++;
    return p;
}

void route_modules_unref(struct route_modules *p)
{
    if (p == NULL || --p->refs > 0)
        return;
    fake_script.programs--;
    free(p);
}

/* No namespace is throttled here. */
bool script_run_must_queue_cancel(const struct script_run *r, bool is_disconnected)
{
    (void)r;
    (void)is_disconnected;
    return false;
}

/* Top-level code never awaits here. */
bool script_start_is_pending(const struct route_modules *p)
{
    (void)p;
    return false;
}

const struct err *script_start_error(const struct route_modules *p)
{
    (void)p;
    return NULL;
}

uint64_t script_start_failed_ns(const struct route_modules *p)
{
    (void)p;
    return now_mono_ns();
}

void script_start_wait(struct route_modules *p, struct script_waiter *w)
{
    (void)p;
    (void)w;
    fail_msg("nothing is to be waited for");
}

const struct script_segment *route_modules_segments(const struct route_modules *p)
{
    (void)p;
    return NULL;
}

uint32_t route_modules_functions(const struct route_modules *p)
{
    uint32_t functions = 0;
    for (unsigned f = 0; f < SCRIPT_FUNCTION_COUNT; f++)
        if (p->snapshot.functions[f] != NULL)
            functions |= 1U << f;
    return functions;
}

bool route_modules_reads_request_body(const struct route_modules *p)
{
    return p->snapshot.reads_request_body;
}

enum script_body_need route_modules_body_need(const struct route_modules *p)
{
    (void)p;
    return SCRIPT_BODY_REQUIRED;
}

const json_t *route_modules_unread_types(const struct route_modules *p)
{
    (void)p;
    return NULL;
}

bool route_modules_reads_response_body(const struct route_modules *p)
{
    return p->snapshot.reads_response_body;
}

bool route_modules_needs_whole_response(const struct route_modules *p)
{
    return p->snapshot.reads_response_body;
}

bool route_modules_may_read_messages(const struct route_modules *p)
{
    (void)p;
    return false;
}

bool route_modules_may_edit_response(const struct route_modules *p)
{
    (void)p;
    return false;
}

bool route_modules_may_retry(const struct route_modules *p)
{
    (void)p;
    return false;
}

bool route_modules_may_await(const struct route_modules *p)
{
    (void)p;
    return false;
}

/* No instance is discarded here. */
bool script_reload_is_needed(const struct route_modules *p)
{
    (void)p;
    return false;
}

struct route_modules *script_reload_step(struct route_modules **p, const struct model_route *route,
                                         const struct model_module *const *modules, size_t count)
{
    (void)route;
    (void)modules;
    (void)count;
    return *p;
}

struct route_modules *script_reload_newest(struct route_modules *p)
{
    return p;
}

bool script_reload_has_failed(const struct route_modules *p)
{
    (void)p;
    return false;
}

struct script_run *script_run_create(struct route_modules *p, struct script_exchange *x)
{
    struct script_run *r = mem_alloc(sizeof(*r));
    r->program = route_modules_ref(p);
    r->x = x;
    buf_init(&x->response_body, 4096);
    fake_script.runs++;
    return r;
}

void script_run_set_fetch_filter(struct script_run *r, struct script_fetch_filter *f)
{
    (void)r;
    f->destroy(f);
}

static inline void fake_script_complete(struct script_run *r)
{
    struct script_outcome outcome = {.status = SCRIPT_OK, .limit = SCRIPT_LIMIT_COUNT};
    script_done_fn done = r->done;
    r->done = NULL;
    r->program->snapshot.functions[r->function](r->x, &outcome);
    outcome.responded = outcome.status == SCRIPT_OK && r->x->response_sent;
    done(r->user, &outcome);
}

void script_run_call(struct script_run *r, enum script_function f, struct str error_text,
                     script_done_fn done, void *user)
{
    assert_null(r->done);
    assert_true(route_modules_has(r->program, f));
    fake_script.calls[f]++;
    if (f == SCRIPT_ERROR_HANDLER)
        (void)snprintf(fake_script.error_text, sizeof(fake_script.error_text), "%.*s",
                       STR_ARG(error_text));
    r->function = f;
    r->done = done;
    r->user = user;
    if (fake_script.parked)
        fake_script.pending = r;
    else
        fake_script_complete(r);
}

void script_run_interrupt(struct script_run *r)
{
    (void)r;
    fail_msg("no fake function waits for a body");
}

void script_run_pull(struct script_run *r, size_t room)
{
    assert_null(r->done);
    assert_true(r->x->streams_body);
    fake_script.pulls++;
    fake_script.room = room;
    if (fake_script.give == NULL)
        return;
    const size_t left = strlen(fake_script.give);
    const size_t n = left < room ? left : room;
    r->x->stream_ops->write(r->x->stream_user, (struct str){fake_script.give, n});
    fake_script.give += n;
    if (n == left)
        r->x->stream_ops->finish(r->x->stream_user, NULL);
}

static inline void fake_script_record(enum script_side side, struct str text)
{
    char *fed = fake_script.fed[side];
    const size_t used = strlen(fed);
    (void)snprintf(fed + used, sizeof(fake_script.fed[side]) - used, "%.*s", STR_ARG(text));
}

void script_run_feed(struct script_run *r, enum script_side side, struct str data)
{
    (void)r;
    fake_script_record(side, data);
}

void script_run_feed_end(struct script_run *r, enum script_side side, const char *error)
{
    (void)r;
    fake_script_record(side, error != NULL ? STR("!") : STR("."));
    fake_script_record(side, str_of(error));
}

void script_finish_begin(struct script_run *r, struct str outcome, void (*release)(void *user),
                         void *user)
{
    (void)r;
    (void)outcome;
    release(user);
    fail_msg("no fake program has a requestFinished function");
}

bool host_pubsub_events_are_open(const struct script_run *r)
{
    (void)r;
    return false;
}

bool script_state_fault_is_set(const struct route_modules *p)
{
    (void)p;
    return false;
}

bool script_run_is_idle(const struct script_run *r)
{
    (void)r;
    return true;
}

bool script_run_holds_body(const struct script_run *r)
{
    (void)r;
    return false;
}

struct script_author script_author_of(const struct script_run *r)
{
    (void)r;
    return (struct script_author){0};
}

uint64_t script_run_cpu_ns(const struct script_run *r)
{
    (void)r;
    return 3000;
}

void script_run_detach(struct script_run *r)
{
    if (fake_script.pending == r)
        fake_script.pending = NULL;
    buf_finish(&r->x->response_body);
    route_modules_unref(r->program);
    fake_script.runs--;
    free(r);
}

void script_run_destroy(struct script_run *r)
{
    script_run_detach(r);
}

void script_run_cancel(struct script_run *r)
{
    script_run_detach(r);
}

/* Completes the pending call. */
static inline void fake_script_finish(void)
{
    struct script_run *r = fake_script.pending;
    assert_non_null(r);
    fake_script.pending = NULL;
    fake_script_complete(r);
}

#endif
