#include "http/server/h2_window.h"

enum {
    FAST_MS = 500,  /* consuming half of the window within this time makes it grow */
    SLOW_MS = 4000, /* taking longer than this makes it shrink */
    GROWTH = 4,
    GROWN_MIN = 8 << 20,  /* the first step is large, because each costs a round trip */
    BUDGET_PARTS = 4,     /* one step takes at most this part of the unused budget */
    UPDATE_MAX = 1 << 18, /* larger windows are refilled in steps of this size */
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

void h2_window_init(struct h2_window *w, uint64_t now_ms)
{
    *w = (struct h2_window){.size = H2_WINDOW_INITIAL, .measured_ms = now_ms};
}

/* Returns the size for an upload that the window may be holding back. */
static uint32_t grown(const struct h2_window *w, const struct h2_window_view *view)
{
    const uint64_t from = w->size > H2_WINDOW_BASE ? w->size : H2_WINDOW_BASE;
    uint64_t size = from * GROWTH > GROWN_MIN ? from * GROWTH : GROWN_MIN;
    size = smaller(smaller(size, view->size_max), view->remaining);
    size = smaller(size, from + view->budget / BUDGET_PARTS);
    return (uint32_t)(size > from ? size : from);
}

/* Ends a measurement. Returns by how much the window has grown. */
static uint32_t adapt(struct h2_window *w, const struct h2_window_view *view)
{
    const uint32_t before = w->size;
    const bool is_fast = view->now_ms - w->measured_ms <= FAST_MS;
    w->measured = 0;
    w->measured_ms = view->now_ms;
    if (w->size == H2_WINDOW_INITIAL && view->may_raise)
        w->size = is_fast ? grown(w, view) : H2_WINDOW_BASE;
    else if (w->size > H2_WINDOW_INITIAL && is_fast && view->backlog <= w->size / 2)
        w->size = grown(w, view);
    return w->size - before;
}

uint32_t h2_window_consume(struct h2_window *w, size_t n, const struct h2_window_view *view)
{
    /* HTTP/2 cannot take a window back. It shrinks by the bytes that are not returned. */
    if (view->backlog > (size_t)w->size / 4 * 3 || view->now_ms - w->measured_ms > SLOW_MS) {
        const size_t withheld = smaller(n, h2_window_cost(w));
        w->size -= (uint32_t)withheld;
        n -= withheld;
    }
    w->consumed += (uint32_t)n;
    w->measured += (uint32_t)n;
    if (n > 0 && w->measured >= w->size / 2)
        w->consumed += adapt(w, view);
    if (w->consumed < smaller(w->size / 2, UPDATE_MAX))
        return 0;
    const uint32_t increment = w->consumed;
    w->consumed = 0;
    return increment;
}
