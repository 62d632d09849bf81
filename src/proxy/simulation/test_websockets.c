#include "proxy/simulation/test_websockets.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/codec/http/websocket_frame.h"
#include "core/codec/json/json_access.h"
#include "http/mock/exchange_mem.h"
#include "proxy/simulation/http_json.h"

enum { MESSAGE_MAX = 256 * 1024 * 1024 };

struct test_websocket {
    struct ilist_node node;
    json_int_t id;
    struct exchange *x;
    struct websocket_frame_parser parser;
    size_t parsed; /* bytes of what the gateway has sent */
    bool has_closed;
};

static bool is_client(const struct exchange *x)
{
    return x->request != NULL;
}

static bool is_broken(const struct exchange *x)
{
    return x->done || x->reset_done || exchange_mem_sent(x)->reset;
}

void test_websockets_add(struct ilist *sockets, json_int_t id, struct exchange *x)
{
    struct test_websocket *s = mem_alloc(sizeof(*s));
    s->id = id;
    s->x = x;
    websocket_frame_parser_init(&s->parser, MESSAGE_MAX, !is_client(x));
    ilist_push(sockets, &s->node);
}

static void destroy(struct test_websocket *s)
{
    ilist_remove(&s->node);
    websocket_frame_parser_finish(&s->parser);
    free(s);
}

static void send_frame(const struct test_websocket *s, enum websocket_opcode opcode,
                       struct str data)
{
    static const unsigned char mask[WEBSOCKET_MASK_SIZE] = {1, 2, 3, 4};
    char header[WEBSOCKET_HEADER_MAX];
    struct buf frame;
    if (s->has_closed || is_broken(s->x))
        return;
    buf_init(&frame, WEBSOCKET_HEADER_MAX + data.len);
    const struct str head = {header, websocket_frame_header(header, opcode, data.len)};
    if (is_client(s->x) ? websocket_frame_add_masked(&frame, opcode, data, mask)
                        : buf_add(&frame, head) && buf_add(&frame, data))
        exchange_mem_data(s->x, buf_str(&frame));
    buf_finish(&frame);
}

static void send_close(struct test_websocket *s, unsigned code, struct str reason)
{
    char payload[WEBSOCKET_CONTROL_MAX] = {(char)(code >> 8), (char)code};
    reason = utf8_cut(reason, sizeof(payload) - 2);
    for (size_t i = 0; i < reason.len; i++)
        payload[2 + i] = reason.p[i];
    send_frame(s, WEBSOCKET_CLOSE,
               (struct str){payload, code == WEBSOCKET_NO_CODE ? 0 : 2 + reason.len});
    s->has_closed = true;
}

bool test_websockets_send(struct ilist *sockets, const json_t *args, struct err *e)
{
    const json_t *code = json_object_get(args, "code");
    const bool is_text = json_get_bool(args, "isText");
    struct buf data;
    buf_init(&data, MESSAGE_MAX);
    const bool ok = http_json_parse_body(json_object_get(args, "body"), &data, e);
    ilist_for_each (n, sockets) {
        struct test_websocket *s = container_of(n, struct test_websocket, node);
        if (!ok || s->id != json_get_int(args, "id"))
            continue;
        if (code != NULL)
            send_close(s, (unsigned)json_integer_value(code), buf_str(&data));
        else
            send_frame(s, is_text ? WEBSOCKET_TEXT : WEBSOCKET_BINARY, buf_str(&data));
    }
    buf_finish(&data);
    return ok;
}

static void end(struct test_websocket *s, unsigned code, struct str reason, json_t *events)
{
    json_push(events, json_pack("{s:s, s:I, s:i, s:o}", "event", "close", "id", s->id, "code",
                                (int)code, "reason", json_text_string(reason)));
    if (!is_broken(s->x))
        exchange_mem_end(s->x, NULL);
    destroy(s);
}

/* May free s. */
static void collect(struct test_websocket *s, json_t *events)
{
    const struct exchange_mem_sent *sent = exchange_mem_sent(s->x);
    struct str rest = str_skip(buf_str(&sent->data), s->parsed);
    struct websocket_frame_event e;
    enum websocket_frame_result result = WEBSOCKET_FRAME_MORE;
    s->parsed = sent->data.len;
    while ((result = websocket_frame_parse(&s->parser, &rest, &e)) != WEBSOCKET_FRAME_MORE) {
        if (result == WEBSOCKET_FRAME_ERROR || e.opcode == WEBSOCKET_CLOSE) {
            send_close(s, e.code, e.data);
            end(s, e.code, e.data, events);
            return;
        }
        if (e.opcode == WEBSOCKET_TEXT || e.opcode == WEBSOCKET_BINARY) {
            json_push(events,
                      json_pack("{s:s, s:I, s:b, s:o}", "event", "message", "id", s->id, "isText",
                                e.opcode == WEBSOCKET_TEXT, "body", http_json_body(e.data)));
        }
    }
    if (is_broken(s->x) || sent->ended)
        end(s, WEBSOCKET_ABNORMAL, STR(""), events);
}

bool test_websockets_collect(struct ilist *sockets, json_t *events)
{
    const size_t before = json_array_size(events);
    ilist_for_each_safe (n, next, sockets) {
        collect(container_of(n, struct test_websocket, node), events);
    }
    return json_array_size(events) > before;
}

void test_websockets_clear(struct ilist *sockets)
{
    ilist_for_each_safe (n, next, sockets) {
        struct test_websocket *s = container_of(n, struct test_websocket, node);
        if (!is_client(s->x) && !is_broken(s->x))
            exchange_mem_reset(s->x, &(struct exchange_reset){.code = EXCHANGE_SHUTDOWN});
        destroy(s);
    }
}
