#include "core/codec/html/html_events.h"

#include "core/base/mem.h"

enum { FIRST_CELLS = 64 };

void html_events_init(struct html_events *e)
{
    *e = (struct html_events){0};
    buf_init(&e->text, INT32_MAX / 4);
}

void html_events_finish(struct html_events *e)
{
    vec_finish(&e->cells);
    buf_finish(&e->text);
}

static uint32_t *add_cells(struct html_events *e, size_t count)
{
    struct html_indexes *cells = &e->cells;
    cells->n += count;
    if (cells->n > cells->cap) {
        cells->cap = 2 * cells->n + FIRST_CELLS;
        cells->v = mem_resize(cells->v, cells->cap, sizeof(cells->v[0]));
    }
    return cells->v + cells->n - count;
}

/* Returns the event's cells. All of source is its inner text. */
static uint32_t *add(struct html_events *e, enum html_event event, size_t start, struct str source)
{
    uint32_t *cells = add_cells(e, HTML_CELL_NAMESPACE);
    cells[HTML_CELL_EVENT] = event;
    cells[HTML_CELL_SIZE] = HTML_CELL_NAMESPACE;
    cells[HTML_CELL_START] = (uint32_t)start;
    cells[HTML_CELL_LENGTH] = cells[HTML_CELL_INNER_END] = (uint32_t)source.len;
    cells[HTML_CELL_SOURCE] = (uint32_t)e->text.len;
    cells[HTML_CELL_INNER] = cells[HTML_CELL_COUNT] = 0;
    const bool fits = source.len == 0 || buf_add(&e->text, source);
    assert(fits);
    return cells;
}

void html_events_add_mark(struct html_events *e, enum html_event event, size_t at)
{
    (void)add(e, event, at, (struct str){0});
}

void html_events_add_failure(struct html_events *e, struct str message)
{
    (void)add(e, HTML_EVENT_FAILURE, 0, message);
}

void html_events_add(struct html_events *e, enum html_event event, const struct html_tokenizer *t,
                     uint32_t count)
{
    uint32_t *cells = add(e, event, t->start, str_slice(t->input, t->start, t->end));
    cells[HTML_CELL_INNER] = (uint32_t)(t->inner_start - t->start);
    cells[HTML_CELL_INNER_END] = (uint32_t)(t->inner_end - t->start);
    cells[HTML_CELL_COUNT] = count;
}

void html_events_add_start_tag(struct html_events *e, const struct html_tokenizer *t,
                               const struct html_tag *tag, const struct html_indexes *rules)
{
    const size_t first = e->cells.n;
    html_events_add(e, HTML_EVENT_START_TAG, t, (uint32_t)rules->n);
    (void)add_cells(e, HTML_CELL_RULES - HTML_CELL_NAMESPACE + rules->n);
    struct html_attribute a;
    for (size_t at = t->inner_end - t->start; html_tag_next_attribute(tag->source, &at, &a);)
        memcpy(add_cells(e, sizeof(a) / sizeof(uint32_t)), &a, sizeof(a));
    uint32_t *cells = e->cells.v + first;
    cells[HTML_CELL_SIZE] = (uint32_t)(e->cells.n - first);
    cells[HTML_CELL_NAMESPACE] = tag->namespace;
    cells[HTML_CELL_IS_SELF_CLOSING] = tag->is_self_closing;
    cells[HTML_CELL_HAS_END] = html_tag_has_end(tag);
    memcpy(cells + HTML_CELL_RULES, rules->v, rules->n * sizeof(rules->v[0]));
}
