#include "core/codec/html/html_match.h"

#include "core/base/mem.h"

static void add_for_descendants(struct html_match *m, uint32_t step)
{
    if (m->is_for_descendants[step])
        return;
    m->is_for_descendants[step] = true;
    vec_push(&m->for_descendants, step);
}

/* Returns the only name with which a step can pass, or NULL. */
static struct html_name *required_name(const struct html_selectors *s, const struct html_step *step)
{
    if (step->entry < HTML_TARGET_TEST)
        return NULL;
    const struct html_test *first = &s->tests[step->entry - HTML_TARGET_TEST];
    return first->code.on_fail == HTML_TARGET_FAIL ? first->name : NULL;
}

void html_match_init(struct html_match *m, const struct html_selectors *selectors, unsigned wants)
{
    m->selectors = selectors;
    m->is_for_descendants = mem_alloc(selectors->step_count + 1);
    for (uint32_t i = 0; i < selectors->step_count; i++) {
        struct html_name *name = required_name(selectors, &selectors->steps[i]);
        if (name != NULL)
            name->is_selected = true;
        else
            m->needs_all = true;
        if (i == 0 || selectors->steps[i - 1].link == HTML_LINK_NONE)
            add_for_descendants(m, i);
    }
    for (size_t i = 0; i < selectors->test_count; i++)
        m->counts_names = m->counts_names || selectors->tests[i].code.op == HTML_OPERATOR_TYPE;
    vec_push(&m->scopes, ((struct html_scope){.wants = (uint8_t)wants}));
}

void html_match_finish(struct html_match *m)
{
    vec_finish(&m->scopes);
    vec_finish(&m->for_descendants);
    vec_finish(&m->for_children);
    vec_finish(&m->hidden_counts);
    vec_finish(&m->rules);
    free(m->is_for_descendants);
}

size_t html_match_size(const struct html_match *m)
{
    return m->scopes.cap * sizeof(m->scopes.v[0]) +
           m->hidden_counts.cap * sizeof(m->hidden_counts.v[0]) +
           (m->for_descendants.cap + m->for_children.cap + m->rules.cap) * sizeof(uint32_t);
}

/* A name has the count of the innermost scope that has such a child. */
static uint64_t count_sibling(struct html_match *m, struct html_name *name)
{
    if (name->sibling_depth != m->scopes.n) {
        vec_push(&m->hidden_counts,
                 ((struct html_count){name, name->sibling_depth, name->siblings}));
        name->users++;
        name->sibling_depth = (uint32_t)m->scopes.n;
        name->siblings = 0;
    }
    return ++name->siblings;
}

void html_match_begin(struct html_match *m, struct html_tag *tag)
{
    struct html_scope *parent = &m->scopes.v[m->scopes.n - 1];
    tag->position = ++parent->children;
    tag->type_position = m->counts_names ? count_sibling(m, tag->name) : 0;
    m->scope = (struct html_scope){.for_descendants = (uint32_t)m->for_descendants.n,
                                   .for_children = (uint32_t)m->for_children.n,
                                   .hidden_counts = (uint32_t)m->hidden_counts.n,
                                   .wants = parent->wants};
    m->rules.n = 0;
    m->candidate = 0;
    m->candidate_count = m->needs_all || tag->name->is_selected
                             ? m->for_descendants.n + m->for_children.n - parent->for_children
                             : 0;
}

static uint32_t current_step(const struct html_match *m)
{
    if (m->candidate < m->scope.for_descendants)
        return m->for_descendants.v[m->candidate];
    return m->for_children.v[m->scope.for_children - (m->candidate_count - m->candidate)];
}

static void pass_step(struct html_match *m, uint32_t index)
{
    const struct html_step *step = &m->selectors->steps[index];
    if (step->link == HTML_LINK_DESCENDANT) {
        add_for_descendants(m, index + 1);
    } else if (step->link == HTML_LINK_CHILD) {
        vec_push(&m->for_children, index + 1);
    } else {
        vec_push(&m->rules, step->rule);
        m->scope.wants = (uint8_t)(m->scope.wants | step->wants);
        m->scope.is_matched = true;
    }
}

static int compare_rules(const void *a, const void *b)
{
    const uint32_t x = *(const uint32_t *)a;
    const uint32_t y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

/* Several selectors of a list may have matched. */
static void sort_rules(struct html_indexes *rules)
{
    size_t count = 1;
    qsort(rules->v, rules->n, sizeof(rules->v[0]), compare_rules);
    for (size_t i = 1; i < rules->n; i++) {
        if (rules->v[i] != rules->v[count - 1])
            rules->v[count++] = rules->v[i];
    }
    rules->n = count;
}

bool html_match_advance(struct html_match *m, struct html_tag *tag, int64_t *work)
{
    for (; m->candidate < m->candidate_count; m->candidate++) {
        const uint32_t step = current_step(m);
        if (*work <= 0)
            return false;
        if (m->target < HTML_TARGET_TEST)
            m->target = m->selectors->steps[step].entry;
        while (m->target >= HTML_TARGET_TEST) {
            const struct html_test *test = &m->selectors->tests[m->target - HTML_TARGET_TEST];
            if (*work <= 0)
                return false;
            *work -= test->name != NULL ? 1 : (int64_t)tag->source.len;
            m->target = html_selectors_passes(test, tag) ? test->code.on_pass : test->code.on_fail;
        }
        --*work;
        if (m->target == HTML_TARGET_PASS)
            pass_step(m, step);
    }
    if (m->rules.n > 1)
        sort_rules(&m->rules);
    return true;
}

void html_match_open(struct html_match *m)
{
    vec_push(&m->scopes, m->scope);
}

uint32_t html_match_cut(struct html_match *m, size_t depth)
{
    uint32_t matched = 0;
    while (m->scopes.n > depth + 1) {
        const struct html_scope *scope = &m->scopes.v[--m->scopes.n];
        matched += scope->is_matched ? 1 : 0;
        m->for_children.n = scope->for_children;
        while (m->for_descendants.n > scope->for_descendants)
            m->is_for_descendants[m->for_descendants.v[--m->for_descendants.n]] = false;
        while (m->hidden_counts.n > scope->hidden_counts) {
            const struct html_count *count = &m->hidden_counts.v[--m->hidden_counts.n];
            count->name->sibling_depth = count->depth;
            count->name->siblings = count->siblings;
            count->name->users--;
        }
    }
    return matched;
}
