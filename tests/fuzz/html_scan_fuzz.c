/* Fuzzes the HTML scan. Chunks and pauses must not change its events, and its output must be the
 * input. The part before the first "|" makes the selectors, three bytes for each test. */
#include <assert.h>
#include <stdlib.h>

#include "core/base/container.h"
#include "core/codec/html/html_scan.h"
#include "core/codec/html/html_splice.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { TESTS_MAX = 16, TRACE_MAX = 1 << 28 };

static const char *const WORDS[] = {"a", "b", "id", "svg", "a-b", "", "\xEF\xBF\xBD", "\xC3\xA9"};

struct selectors {
    struct html_test_code tests[TESTS_MAX];
    struct html_step steps[TESTS_MAX];
    size_t count;
    struct buf strings;
    unsigned wants;
};

struct result {
    struct buf trace; /* without what depends on the chunks */
    struct buf output;
    uint32_t open;
    bool has_failed;
};

static void add(struct buf *b, struct str s)
{
    const bool fits = buf_add(b, s);
    assert(fits);
}

static int32_t add_word(struct buf *strings, unsigned choice)
{
    const struct str word = str_of(WORDS[choice % ARRAY_LEN(WORDS)]);
    add(strings, word);
    return (int32_t)word.len;
}

/* Each test begins a step, and may go on with the test before it. */
static void make_selectors(struct selectors *s, struct str recipe)
{
    const uint8_t *p = (const uint8_t *)recipe.p;
    s->count = recipe.len / 3 < TESTS_MAX ? recipe.len / 3 : TESTS_MAX;
    s->wants = recipe.len % 3 == 0 ? HTML_WANT_TEXT | HTML_WANT_COMMENTS | HTML_WANT_DOCTYPE : 0;
    buf_init(&s->strings, TRACE_MAX);
    for (uint32_t i = 0; i < s->count; i++, p += 3) {
        const uint32_t other = (p[2] & 1) != 0 ? HTML_TARGET_PASS + i : HTML_TARGET_PASS;
        const bool is_negated = (p[2] & 2) != 0;
        struct html_test_code *t = &s->tests[i];
        *t = (struct html_test_code){.op = (p[0] & 15U) % (HTML_OPERATOR_HYPHEN + 1),
                                     .comparison = (p[0] >> 4 & 7U) ^ 3,
                                     .on_pass = is_negated ? HTML_TARGET_FAIL : other,
                                     .on_fail = is_negated ? other : HTML_TARGET_FAIL,
                                     .a = (p[1] & 7) - 3,
                                     .b = (p[1] >> 3 & 7) - 3};
        if (t->op != HTML_OPERATOR_CHILD && t->op != HTML_OPERATOR_TYPE) {
            t->a = add_word(&s->strings, p[1]);
            t->b = add_word(&s->strings, p[1] >> 3U);
        }
        s->steps[i] = (struct html_step){.entry = HTML_TARGET_TEST + i,
                                         .link = i + 1 < s->count ? (p[2] >> 2 & 3U) % 3 : 0,
                                         .rule = i % 3,
                                         .wants = p[2] >> 4 & 3U};
    }
}

static void check_start_tag(const uint32_t *cells)
{
    const uint32_t *rules = cells + HTML_CELL_RULES;
    const uint32_t *end = cells + cells[HTML_CELL_SIZE];
    assert(cells[HTML_CELL_COUNT] > 0);
    for (uint32_t i = 1; i < cells[HTML_CELL_COUNT]; i++)
        assert(rules[i - 1] < rules[i]);
    uint32_t at = cells[HTML_CELL_INNER_END];
    for (const uint32_t *a = rules + cells[HTML_CELL_COUNT]; a < end; a += 5) {
        assert(at <= a[0] && a[0] < a[1] && a[1] <= a[2] && a[2] <= a[3] && a[3] <= a[4]);
        at = a[4];
    }
    assert(at < cells[HTML_CELL_LENGTH]);
}

static void note(struct result *r, const uint32_t *cells, struct str text, struct str input)
{
    const uint32_t event = cells[HTML_CELL_EVENT];
    const size_t start = cells[HTML_CELL_START];
    const size_t len = cells[HTML_CELL_LENGTH];
    const struct str source = str_slice(str_skip(text, cells[HTML_CELL_SOURCE]), 0, len);
    assert(cells[HTML_CELL_INNER] <= cells[HTML_CELL_INNER_END] &&
           cells[HTML_CELL_INNER_END] <= len);
    assert(event == HTML_EVENT_FAILURE || str_eq(source, str_slice(input, start, start + len)));
    if (event == HTML_EVENT_START_TAG) {
        check_start_tag(cells);
        r->open += cells[HTML_CELL_HAS_END];
    } else if (event == HTML_EVENT_END_TAG) {
        assert(cells[HTML_CELL_COUNT] <= r->open);
        r->open -= cells[HTML_CELL_COUNT];
    }
    add(&r->trace, source);
    if (event == HTML_EVENT_DONE || event == HTML_EVENT_PAUSE || event == HTML_EVENT_TEXT)
        return;
    add(&r->trace, (struct str){(const char *)cells, sizeof(*cells)});
    add(&r->trace, (struct str){(const char *)(cells + HTML_CELL_INNER),
                                (cells[HTML_CELL_SIZE] - HTML_CELL_INNER) * sizeof(*cells)});
}

static void feed(struct html_scan *s, struct str chunk, bool is_last, int64_t work,
                 struct result *r)
{
    const bool is_written = html_scan_write(s, chunk, is_last);
    assert(is_written);
    enum html_event last = HTML_EVENT_PAUSE;
    while (last == HTML_EVENT_PAUSE) {
        struct html_events events;
        html_events_init(&events);
        last = html_scan_advance(s, work, &events);
        for (size_t at = 0; at < events.cells.n; at += events.cells.v[at + HTML_CELL_SIZE])
            note(r, events.cells.v + at, buf_str(&events.text), html_scan_input(s));
        html_events_finish(&events);
    }
    r->has_failed = last == HTML_EVENT_FAILURE;
    add(&r->output, html_scan_input(s));
}

static void scan(const struct selectors *selectors, struct str text, size_t size, int64_t work,
                 struct result *r)
{
    const size_t count = selectors->count;
    const struct html_selectors_code code = {
        {(const char *)selectors->tests, count * sizeof(selectors->tests[0])},
        {(const char *)selectors->steps, count * sizeof(selectors->steps[0])},
        buf_str(&selectors->strings)};
    struct html_scan *s = html_scan_create(&code, selectors->wants);
    assert(s != NULL);
    *r = (struct result){0};
    buf_init(&r->trace, TRACE_MAX);
    buf_init(&r->output, TRACE_MAX);
    for (size_t at = 0; at < text.len && !r->has_failed; at += size)
        feed(s, str_slice(text, at, at + size < text.len ? at + size : text.len), false, work, r);
    if (!r->has_failed)
        feed(s, STR(""), true, work, r);
    assert(r->has_failed || str_eq(buf_str(&r->output), text));
    buf_finish(&r->output);
    html_scan_destroy(s);
}

/* A module can tamper with the runtime library, and so with what it passes to the host. */
static void check_arbitrary_code(struct str input)
{
    const size_t steps = input.len / 2 < 32 ? input.len / 2 : 32;
    const size_t tests = input.len - steps < 48 ? input.len - steps : 48;
    const struct html_selectors_code code = {str_slice(input, steps, steps + tests),
                                             str_slice(input, 0, steps), input};
    struct html_scan *s = html_scan_create(&code, 0);
    struct html_events events;
    html_events_init(&events);
    if (s != NULL && html_scan_write(s, input, true))
        (void)html_scan_advance(s, INT64_MAX, &events);
    html_events_finish(&events);
    html_scan_destroy(s);
    size_t len = 0;
    free(html_splice(input, code.steps, code.tests, &len));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct str input = {(const char *)data, size};
    const size_t split = str_index(input, '|', 0);
    const struct str text = split < size ? str_skip(input, split + 1) : input;
    struct selectors selectors;
    struct result whole;
    make_selectors(&selectors, split < size ? str_slice(input, 0, split) : STR("0@2"));
    scan(&selectors, text, HTML_INPUT_CHUNK_MAX, INT64_MAX, &whole);
    const size_t sizes[] = {1, 2 + size % 23};
    for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
        struct result chunked;
        scan(&selectors, text, sizes[i], i == 0 ? INT64_MAX : 1, &chunked);
        assert(str_eq(buf_str(&chunked.trace), buf_str(&whole.trace)));
        buf_finish(&chunked.trace);
    }
    buf_finish(&whole.trace);
    buf_finish(&selectors.strings);
    check_arbitrary_code(input);
    return 0;
}
