/* A read returns all buffered bytes at once; without any, its ticket is settled when data arrives.
 * A failure takes priority over buffered data, so that the reader learns of it early. A failed
 * stream is not destroyed, so that a later read does not mistake it for one that ended normally. */
#include "script/host/host_stream.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "script/host/host_groups.h"
#include "script/host/host_long_numbers.h"
#include "script/jsc/heap_ledger.h"
#include "script/jsc/jsvalue.h"
#include "script/runs/script_pending.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

struct host_stream {
    struct script_pending pending;
    struct script_run *run;
    double id;
    const struct host_stream_source *source; /* NULL: the stream has ended */
    void *user;
    struct buf buffered;
    struct buf encoded;
    char *error;       /* NULL unless the stream failed */
    double ticket;     /* of the waiting read; 0: none */
    bool is_peek;      /* the last read leaves the data for host_stream_move() */
    size_t gather_max; /* of the last read; 0: it takes what is there */
    enum host_stream_form form;
    bool is_pulling; /* in pull() */
};

static void destroy(struct host_stream *s)
{
    ilist_remove(&s->pending.node);
    ilist_remove(&s->pending.ready);
    buf_finish(&s->buffered);
    buf_finish(&s->encoded);
    free(s->error);
    free(s);
}

static void cancel(struct host_stream *s)
{
    if (s->source != NULL)
        s->source->cancel(s->user);
    destroy(s);
}

double host_stream_id(const struct host_stream *s)
{
    return s->id;
}

bool host_stream_is_awaited(const struct host_stream *s)
{
    return s->ticket > 0;
}

size_t host_stream_window(const struct host_stream *s)
{
    return buf_available(&s->buffered);
}

struct buf *host_stream_encoded(struct host_stream *s)
{
    return &s->encoded;
}

static void drop_encoded(struct host_stream *s)
{
    buf_finish(&s->encoded);
    s->encoded.max = 0;
}

/* Moves all buffered data into an ArrayBuffer, unless the read only peeks. */
static JSValueRef take_buffered(JSContextRef ctx, struct host_stream *s, JSValueRef *exception)
{
    if (s->is_peek)
        return JSValueMakeNumber(ctx, s->id);
    size_t len = 0;
    char *bytes = buf_take(&s->buffered, &len);
    return heap_ledger_array_buffer(ctx, bytes, len, exception);
}

/* Returns true if a read wants the whole body, and the data so far is not too much for that. */
static bool gathers(const struct host_stream *s)
{
    return s->gather_max > 0 && s->error == NULL && s->buffered.len <= s->gather_max;
}

/* Returns the data of a stream that has ended, and destroys it. */
static JSValueRef take_whole(JSContextRef ctx, struct host_stream *s, JSValueRef *exception)
{
    const struct str data = buf_str(&s->buffered);
    const JSValueRef v = s->form == HOST_STREAM_JSON   ? host_long_numbers_decode(ctx, data, false)
                         : s->form == HOST_STREAM_TEXT ? jsvalue_decode(ctx, data, false)
                                                       : jsvalue_array_buffer(ctx, data, exception);
    destroy(s);
    return v;
}

/* Asks the source for more, as the reads of JavaScript would. Does not enter JavaScript. */
static void pull(struct host_stream *s)
{
    if (s->is_pulling)
        return;
    s->is_pulling = true;
    for (size_t len = SIZE_MAX; s->source != NULL && gathers(s) && len != s->buffered.len;) {
        len = s->buffered.len;
        s->source->set_window(s->user, host_stream_window(s));
    }
    s->is_pulling = false;
}

/* Settles the waiting read. May destroy s and its run. */
static void settle(struct host_stream *s)
{
    struct script_run *r = s->run;
    JSContextRef ctx = script_run_context(r);
    const double ticket = s->ticket;
    s->ticket = 0;
    if (s->error != NULL) {
        script_run_settle(r, ticket, SCRIPT_RUN_REJECT, jsvalue_text(ctx, str_of(s->error)));
    } else if (gathers(s)) {
        script_run_settle(r, ticket, SCRIPT_RUN_RESOLVE, take_whole(ctx, s, NULL));
    } else if (s->buffered.len > 0) {
        script_run_settle(r, ticket, SCRIPT_RUN_RESOLVE, take_buffered(ctx, s, NULL));
    } else {
        assert(s->source == NULL);
        destroy(s);
        script_run_settle(r, ticket, SCRIPT_RUN_RESOLVE, NULL);
    }
}

static void defer(struct host_stream *s)
{
    struct script_vm *vm = s->run->vm;
    if (!(s->ticket > 0) || ilist_linked(&s->pending.ready))
        return;
    ilist_push(&vm->streams_ready, &s->pending.ready);
    loop_schedule(vm->loop, &vm->deferred);
}

/* Wakes a waiting read, now or after JavaScript has returned. */
static void wake_reader(struct host_stream *s)
{
    if (s->source != NULL && gathers(s))
        pull(s);
    else if (s->ticket > 0 && s->run->vm->entry == NULL && !s->is_pulling)
        settle(s);
    else
        defer(s);
}

static void wake_deferred(struct script_pending *p)
{
    wake_reader(container_of(p, struct host_stream, pending));
}

static void drop(struct script_pending *p)
{
    cancel(container_of(p, struct host_stream, pending));
}

static const struct script_pending_kind kind = {.drop = drop, .settle = wake_deferred};

struct host_stream *host_stream_open(struct script_run *r, const struct host_stream_source *source,
                                     void *user)
{
    struct host_stream *s = mem_alloc(sizeof(*s));
    s->pending.kind = &kind;
    s->run = r;
    s->id = ++r->stream_count;
    s->source = source;
    s->user = user;
    buf_init(&s->buffered, HOST_STREAM_WINDOW);
    ilist_push_front(&r->pending, &s->pending.node);
    return s;
}

void host_stream_push(struct host_stream *s, struct str data)
{
    assert(s->source != NULL);
    if (data.len == 0)
        return;
    const bool fits = buf_add(&s->buffered, data);
    assert(fits);
    wake_reader(s);
}

static void end(struct host_stream *s, const char *error)
{
    assert(s->source != NULL);
    s->source = NULL;
    if (error != NULL) {
        s->error = mem_strdup(error);
        buf_finish(&s->buffered);
    }
}

void host_stream_end(struct host_stream *s, const char *error)
{
    end(s, error);
    wake_reader(s);
}

void host_stream_end_now(struct host_stream *s)
{
    struct script_run *r = s->run;
    const double ticket = s->ticket;
    end(s, NULL);
    destroy(s);
    script_run_settle_now(r, ticket, SCRIPT_RUN_RESOLVE, NULL);
}

void host_stream_end_later(struct host_stream *s, const char *error)
{
    end(s, error);
    defer(s);
}

bool host_stream_count(int64_t *unwritten, size_t len, bool is_end)
{
    if (*unwritten < 0)
        return true;
    if (len > (uint64_t)*unwritten)
        return false;
    *unwritten -= (int64_t)len;
    return !is_end || *unwritten == 0;
}

static struct host_stream *find(const struct script_run *r, double id)
{
    ilist_for_each (n, &r->pending) {
        struct host_stream *s = container_of(n, struct host_stream, pending.node);
        if (s->pending.kind == &kind && !(s->id < id) && !(s->id > id))
            return s;
    }
    return NULL;
}

bool host_stream_move(const struct script_run *r, double id, struct buf *to)
{
    struct host_stream *s = find(r, id);
    if (s == NULL)
        return true;
    const bool fits = buf_add(to, buf_str(&s->buffered));
    buf_clear(&s->buffered);
    return fits;
}

/* Returns the immediate result of a read: bytes, null at the end, or undefined if it must wait. */
static JSValueRef read_now(JSContextRef ctx, struct host_stream *s, JSValueRef *exception)
{
    if (s->error != NULL)
        return jsvalue_throw(ctx, exception, "%s", s->error);
    if (gathers(s))
        return s->source == NULL ? take_whole(ctx, s, exception) : JSValueMakeUndefined(ctx);
    if (s->buffered.len > 0)
        return take_buffered(ctx, s, exception);
    if (s->source != NULL)
        return JSValueMakeUndefined(ctx);
    destroy(s);
    return JSValueMakeNull(ctx);
}

/* streamRead(handle, id, ticket, isPeek, form, max): an ArrayBuffer, null at the end, or undefined if the read must
 * wait. The ticket is then settled with an ArrayBuffer, or undefined at the end. One read at a
 * time. A peek gets the stream's ID in place of an ArrayBuffer. With max, the read waits for the
 * end, and gets the whole body in that form. It becomes a peek if the body has more bytes. */
static JSValueRef read(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    struct host_stream *s = find(r, host_number(ctx, argc, argv, 1));
    if (s == NULL)
        return JSValueMakeNull(ctx);
    if (s->ticket > 0)
        return jsvalue_throw(ctx, exception, "the body is already being read");
    drop_encoded(s);
    s->is_peek = host_flag(ctx, argc, argv, 3);
    s->form = (enum host_stream_form)host_number(ctx, argc, argv, 4);
    s->gather_max = (size_t)host_number(ctx, argc, argv, 5);
    if (gathers(s))
        pull(s);
    else if (s->buffered.len == 0 && s->source != NULL)
        s->source->set_window(s->user, host_stream_window(s));
    const bool is_whole = gathers(s) && s->source == NULL;
    const JSValueRef now = read_now(ctx, s, exception);
    if (is_whole || JSValueIsNull(ctx, now) || *exception != NULL)
        return now; /* s may be destroyed */
    if (JSValueIsUndefined(ctx, now))
        s->ticket = host_number(ctx, argc, argv, 2);
    else if (s->source != NULL)
        s->source->set_window(s->user, host_stream_window(s));
    return now;
}

/* streamEncoded(handle, id): the start of the encoded body, which later reads continue; undefined if
 * the stream stays decoded */
static JSValueRef take_encoded(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    struct host_stream *s = r != NULL ? find(r, host_number(ctx, argc, argv, 1)) : NULL;
    if (s == NULL || s->encoded.max == 0 || s->error != NULL)
        return JSValueMakeUndefined(ctx);
    const JSValueRef start = jsvalue_array_buffer(ctx, buf_str(&s->encoded), exception);
    drop_encoded(s);
    buf_clear(&s->buffered);
    if (s->source != NULL)
        s->source->stop_decoding(s->user);
    return start;
}

/* streamCancel(handle, id) */
static JSValueRef cancel_by_id(HOST_PARAMETERS)
{
    const struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 0));
    struct host_stream *s = r != NULL ? find(r, host_number(ctx, argc, argv, 1)) : NULL;
    if (s != NULL)
        cancel(s);
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_stream_functions[] = {{"streamRead", read},
                                                      {"streamEncoded", take_encoded},
                                                      {"streamCancel", cancel_by_id},
                                                      {NULL, NULL}};
