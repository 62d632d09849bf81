#include "control/admin/resources/admin_list.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "control/admin/admin_authz.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/auth/admin_account.h"
#include "control/admin/resources/admin_stored.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"
#include "state/store/store.h"

/* One chunk is about a millisecond of work. A resource is never split. */
enum { CHUNK_COUNT = 100, CHUNK_BYTES = 64 * 1024, CHUNK_TEXT_MAX = 64 * 1024 * 1024 };

struct admin_list {
    struct loop_task task;
    struct admin_request *rq;
    struct buf prefix;
    struct buf last; /* the last key read; empty at first */
    uint64_t count;
    bool has_element; /* an element was written */
};

struct chunk {
    struct admin_list *list;
    struct store_read *read;
    struct buf text;
    size_t count;
    size_t bytes;
    bool is_last;
};

struct model_resource *admin_list_decode(struct admin_request *rq, struct store_read *read,
                                         struct str key, struct str value)
{
    enum { WARNINGS_MAX = 10 };
    struct err e = {0};
    struct model_resource *r = admin_lookup_verify(read, rq->kind, key, value, &e);
    if (r != NULL || json_array_size(rq->warnings) >= WARNINGS_MAX)
        return r;
    if (rq->warnings == NULL)
        rq->warnings = json_array();
    json_push(rq->warnings, json_sprintf("the list is incomplete: %s", e.msg));
    return NULL;
}

static void write_resource(struct chunk *p, struct str key, struct str value)
{
    struct model_resource *r = admin_list_decode(p->list->rq, p->read, key, value);
    if (r == NULL)
        return;
    json_t *json = admin_account_encode(p->list->rq, r);
    bool ok = !p->list->has_element || buf_add(&p->text, STR(","));
    ok = ok && json_text_write(&p->text, json);
    assert(ok);
    p->list->has_element = true;
    json_decref(json);
    model_destroy(r);
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct chunk *p = user;
    struct admin_list *l = p->list;
    if (str_eq(key, buf_str(&l->last)))
        return true;
    if (p->count == CHUNK_COUNT || p->bytes >= CHUNK_BYTES) {
        p->is_last = false;
        return false;
    }
    buf_clear(&l->last);
    bool ok = buf_add(&l->last, key);
    assert(ok);
    if (admin_authz_can_list(l->rq, key)) {
        write_resource(p, key, value);
        l->count++;
    }
    p->count++;
    p->bytes += value.len;
    return true;
}

/* Writes the end of the envelope. */
static bool write_end(struct chunk *p)
{
    struct admin_list *l = p->list;
    json_t *warnings = admin_response_warnings(l->rq);
    const bool ok =
        buf_addf(&p->text, "],\"count\":%" PRIu64 ",\"status_code\":200,\"success\":true",
                 l->count) &&
        (warnings == NULL ||
         (buf_add(&p->text, STR(",\"warnings\":")) && json_text_write(&p->text, warnings))) &&
        buf_add(&p->text, STR("}"));
    json_decref(warnings);
    return ok;
}

static void write_chunk(struct chunk *p, struct store_read *read)
{
    struct admin_list *l = p->list;
    bool ok = l->last.len > 0 || buf_add(&p->text, STR("{\"data\":["));
    p->is_last = true;
    store_each(read, STORE_RESOURCES, buf_str(&l->prefix), buf_str(&l->last), on_stored, p);
    if (p->is_last)
        ok = ok && write_end(p);
    assert(ok);
}

static void send_head(struct exchange *x)
{
    struct http_header v[] = {
        {STR("Content-Type"), STR("application/json"), HTTP_HEADER_CONTENT_TYPE},
        {STR("Date"), exchange_date(), HTTP_HEADER_DATE},
    };
    const struct http_head head = {
        .status = 200,
        .reason = http_head_reason(200),
        .content_length = HTTP_LENGTH_UNKNOWN,
        .headers = {.v = v, .n = ARRAY_LEN(v), .cap = ARRAY_LEN(v)},
    };
    exchange_send_head(x, &head);
}

/* A list that fits into one chunk is sent with Content-Length. */
static void send_chunk(struct exchange *x, const struct chunk *p)
{
    if (!x->head_sent && p->is_last) {
        exchange_respond(x, 200, NULL, STR("application/json"), buf_str(&p->text));
        return;
    }
    if (!x->head_sent)
        send_head(x);
    exchange_send_data(x, buf_str(&p->text));
    if (p->is_last || str_eq(x->request->method, STR("HEAD")))
        exchange_send_end(x, NULL);
}

static void send_more(struct admin_list *l)
{
    struct exchange *x = l->rq->x;
    struct store_read *read = NULL;
    struct err e = {0};
    /* With a full send buffer, the exchange calls back when it has space again. */
    if (x->reset_done || x->end_sent || exchange_send_space(x) == 0)
        return;
    if (store_read_begin(l->rq->admin->options.store, &read, &e) != ERR_OK) {
        admin_response_abort(l->rq, &e);
        return;
    }
    struct chunk p = {.list = l, .read = read};
    buf_init(&p.text, CHUNK_TEXT_MAX);
    write_chunk(&p, read);
    if (store_read_end(read, &e) == ERR_OK)
        send_chunk(x, &p);
    else
        admin_response_abort(l->rq, &e);
    if (e.code == ERR_OK && !x->end_sent)
        loop_schedule(l->rq->admin->options.loop, &l->task);
    buf_finish(&p.text);
}

static void on_task(struct loop_task *t)
{
    send_more(container_of(t, struct admin_list, task));
}

static void on_writable(struct admin_request *rq)
{
    send_more(rq->list);
}

static void cleanup(struct admin_request *rq)
{
    struct admin_list *l = rq->list;
    if (l == NULL)
        return;
    rq->list = NULL;
    loop_unschedule(&l->task);
    buf_finish(&l->prefix);
    buf_finish(&l->last);
    free(l);
}

static const struct admin_request_hooks hooks = {.on_writable = on_writable, .cleanup = cleanup};

void admin_list_reply(struct admin_request *rq, struct str prefix)
{
    struct admin_list *l = mem_alloc(sizeof(*l));
    *l = (struct admin_list){.task = {.run = on_task}, .rq = rq};
    buf_init(&l->prefix, STORE_KEY_MAX);
    buf_init(&l->last, STORE_KEY_MAX);
    bool ok = buf_add(&l->prefix, prefix);
    assert(ok);
    rq->list = l;
    rq->hooks = &hooks;
    send_more(l);
}
