#include "core/codec/html/html_scan.h"

#include "core/base/mem.h"
#include "core/codec/html/html_tree.h"

enum state {
    AWAITS_CHUNK,
    HAS_NO_TOKEN, /* the chunk cannot have finished one */
    TOKENIZING,
    MATCHING,
};

struct html_scan {
    enum state state;
    struct html_input input;
    struct html_tokenizer tokenizer;
    struct html_names names;
    struct html_tree tree;
    struct html_stack open;
    struct html_selectors selectors;
    struct html_match match;
    struct html_tag tag;
    bool is_in_text; /* a part of a text node is listed, but not its end */
    char *failure;   /* may be NULL */
};

struct html_scan *html_scan_create(const struct html_selectors_code *code, unsigned wants)
{
    struct html_scan *s = mem_alloc(sizeof(*s));
    html_input_init(&s->input);
    s->tree.tokenizer = &s->tokenizer;
    s->tree.open.id = 1;
    if (!html_selectors_init(&s->selectors, code, &s->names)) {
        html_scan_destroy(s);
        return NULL;
    }
    html_match_init(&s->match, &s->selectors, wants);
    return s;
}

void html_scan_destroy(struct html_scan *s)
{
    if (s == NULL)
        return;
    html_match_finish(&s->match);
    html_selectors_finish(&s->selectors);
    vec_finish(&s->open);
    html_tree_finish(&s->tree);
    html_names_finish(&s->names);
    buf_finish(&s->input.bytes);
    free(s->failure);
    free(s);
}

static size_t state_size(const struct html_scan *s)
{
    return s->names.size + s->names.map.size * sizeof(s->names.map.buckets[0]) +
           html_tree_size(&s->tree) + s->open.cap * sizeof(s->open.v[0]) +
           html_match_size(&s->match);
}

size_t html_scan_size(const struct html_scan *s)
{
    return sizeof(*s) + s->selectors.size + state_size(s) + s->input.bytes.cap;
}

/* --- input --- */

struct str html_scan_input(const struct html_scan *s)
{
    return str_slice(buf_str(&s->input.bytes), 0, s->tokenizer.end);
}

void html_scan_release(struct html_scan *s)
{
    if (s->state != AWAITS_CHUNK)
        return;
    html_input_drop(&s->input, s->tokenizer.end);
    s->tokenizer.input = buf_str(&s->input.bytes);
    s->tokenizer.end = 0;
}

bool html_scan_write(struct html_scan *s, struct str chunk, bool is_last)
{
    if (s->state != AWAITS_CHUNK || s->failure != NULL || chunk.len > HTML_INPUT_CHUNK_MAX)
        return false;
    html_scan_release(s);
    s->state = html_input_add(&s->input, chunk, is_last) ? TOKENIZING : HAS_NO_TOKEN;
    s->tokenizer.input = buf_str(&s->input.bytes);
    s->tokenizer.is_final = is_last;
    return true;
}

/* --- tokens --- */

static void fail_too_deep(struct html_scan *s)
{
    s->failure = mem_printf("more than %d elements are open", HTML_STACK_DEPTH_MAX);
}

static bool require_bounded(struct html_scan *s, size_t token_len)
{
    if (token_len > HTML_INPUT_TOKEN_MAX)
        s->failure = mem_printf("a tag or comment has more than %d bytes", HTML_INPUT_TOKEN_MAX);
    return s->failure == NULL;
}

static struct html_name *name_of_tag(struct html_scan *s)
{
    const struct html_tokenizer *t = &s->tokenizer;
    return html_names_get(&s->names, str_slice(t->input, t->inner_start, t->inner_end));
}

static void begin_start_tag(struct html_scan *s)
{
    const struct html_tokenizer *t = &s->tokenizer;
    html_tag_init(&s->tag, str_slice(t->input, t->start, t->end), name_of_tag(s),
                  t->is_self_closing);
    const enum html_tree_status status = html_tree_start_tag(&s->tree, &s->tag);
    if (status == HTML_TREE_OK) {
        html_match_begin(&s->match, &s->tag);
        s->state = MATCHING;
    } else if (status == HTML_TREE_TOO_DEEP) {
        fail_too_deep(s);
    } else {
        s->failure = mem_printf("<%.*s> %s is ambiguous: its content may be text or markup",
                                STR_ARG(s->tag.name->node.key),
                                s->tree.has_frameset ? "after <frameset>" : "in <select>");
    }
}

static void finish_start_tag(struct html_scan *s, struct html_events *events)
{
    s->state = TOKENIZING;
    if (s->match.rules.n > 0)
        html_events_add_start_tag(events, &s->tokenizer, &s->tag, &s->match.rules);
    html_match_open(&s->match);
    if (!html_tag_has_end(&s->tag))
        (void)html_match_cut(&s->match, s->open.n);
    else if (!html_stack_push(&s->open, s->tag.name))
        fail_too_deep(s);
}

/* It closes the nearest element with its name, and those within. */
static void take_end_tag(struct html_scan *s, struct html_events *events)
{
    const struct html_name *name = name_of_tag(s);
    html_tree_end_tag(&s->tree, name);
    const size_t depth = html_stack_find(&s->open, name);
    if (depth == 0)
        return;
    html_stack_cut(&s->open, depth - 1);
    const uint32_t matched = html_match_cut(&s->match, depth - 1);
    if (matched > 0)
        html_events_add(events, HTML_EVENT_END_TAG, &s->tokenizer, matched);
}

static void end_text(struct html_scan *s, struct html_events *events)
{
    if (s->is_in_text)
        html_events_add_mark(events, HTML_EVENT_TEXT_END, s->tokenizer.start);
    s->is_in_text = false;
}

static void take(struct html_scan *s, enum html_token token, struct html_events *events)
{
    if (token == HTML_TOKEN_TEXT) {
        s->is_in_text = html_match_wants(&s->match, HTML_WANT_TEXT);
        if (s->is_in_text)
            html_events_add(events, HTML_EVENT_TEXT, &s->tokenizer, 0);
        return;
    }
    end_text(s, events);
    if (token == HTML_TOKEN_START_TAG)
        begin_start_tag(s);
    else if (token == HTML_TOKEN_END_TAG)
        take_end_tag(s, events);
    else if (token == HTML_TOKEN_COMMENT && html_match_wants(&s->match, HTML_WANT_COMMENTS))
        html_events_add(events, HTML_EVENT_COMMENT, &s->tokenizer, 0);
    else if (token == HTML_TOKEN_DOCTYPE && html_match_wants(&s->match, HTML_WANT_DOCTYPE))
        html_events_add(events, HTML_EVENT_DOCTYPE, &s->tokenizer, 0);
}

/* Returns false for a pause. */
static bool take_tokens(struct html_scan *s, int64_t work, struct html_events *events)
{
    struct html_tokenizer *t = &s->tokenizer;
    while (s->failure == NULL && (s->state == TOKENIZING || s->state == MATCHING)) {
        if (s->state == MATCHING) {
            if (!html_match_advance(&s->match, &s->tag, &work))
                return false;
            finish_start_tag(s, events);
            continue;
        }
        const enum html_token token = html_tokenizer_next(t);
        if (token == HTML_TOKEN_NONE) {
            if (require_bounded(s, t->input.len - t->end) && t->is_final)
                end_text(s, events);
            break;
        }
        if (require_bounded(s, t->end - t->start))
            take(s, token, events);
    }
    return true;
}

enum html_event html_scan_advance(struct html_scan *s, int64_t work, struct html_events *events)
{
    const bool is_done = take_tokens(s, work, events);
    if (s->failure == NULL && state_size(s) > HTML_SCAN_STATE_MAX) {
        s->failure = mem_printf("tag names and the state of selectors take more than %d bytes",
                                HTML_SCAN_STATE_MAX);
    }
    if (s->failure != NULL) {
        html_events_add_failure(events, str_of(s->failure));
        return HTML_EVENT_FAILURE;
    }
    const enum html_event last = is_done ? HTML_EVENT_DONE : HTML_EVENT_PAUSE;
    if (is_done)
        s->state = AWAITS_CHUNK;
    html_events_add_mark(events, last, is_done ? s->tokenizer.end : s->tokenizer.start);
    return last;
}
