#include "core/codec/json/json_edit.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"

/* An added value may be as deep again. */
enum { FRAMES_MAX = 2 * (JSON_EDIT_DEPTH_MAX + 1) };

/* An open object or array, of the text or of an added value. */
struct frame {
    const struct json_index *source;
    const struct json_index_node *container;
    const struct json_index_node *next;
    struct json_plan_node *plan;
    uint64_t serial;
    uint32_t additions; /* that were considered */
    uint32_t named;
    bool is_object;
    bool has_output;
};

/* The member that holds a slot. */
struct winner {
    uint64_t serial; /* of its object; for other objects the slot is empty */
    const struct json_index_node *member;
    const struct json_plan_rule *rule;
};

struct json_edit {
    struct json_plan *plan;
    const struct json_index *index;
    struct buf *out;
    struct str run; /* not yet copied */
    enum json_index_status status;
    uint64_t serial;
    struct winner *winners; /* by slot */
    size_t winner_count;
    size_t depth;
    struct frame frames[FRAMES_MAX];
};

struct json_edit *json_edit_create(struct json_plan *plan)
{
    struct json_edit *e = mem_resize(NULL, 1, sizeof(*e));
    memset(e, 0, offsetof(struct json_edit, frames));
    e->plan = plan;
    return e;
}

void json_edit_destroy(struct json_edit *e)
{
    if (e == NULL)
        return;
    free(e->winners);
    free(e);
}

static void flush(struct json_edit *e, struct str next)
{
    if (e->run.len > 0 && !buf_add(e->out, e->run))
        e->status = JSON_INDEX_TOO_LARGE;
    e->run = next;
}

static inline void emit(struct json_edit *e, struct str s)
{
    if (s.p == e->run.p + e->run.len)
        e->run.len += s.len;
    else
        flush(e, s);
}

/* Prefers the text's own punctuation before a position, which continues the run. */
static inline void emit_before(struct json_edit *e, const char *position, const char *punctuation)
{
    emit(e, (struct str){position[-1] == *punctuation ? position - 1 : punctuation, 1});
}

static inline struct json_plan_rule *rule_of(struct json_edit *e, const struct frame *f,
                                             const struct json_index_node *member)
{
    const struct str name = json_index_name(f->source, member);
    if (!member->has_coded_name && (f->plan->lengths >> (name.len % 64) & 1) == 0)
        return &f->plan->other;
    return json_plan_find(e->plan, f->plan, name, member->has_coded_name);
}

static void compete(struct json_edit *e, const struct frame *f,
                    const struct json_index_node *member, const struct json_plan_rule *rule)
{
    struct winner *w = &e->winners[rule->slot];
    if (w->serial != f->serial || rule->rank >= w->rule->rank)
        *w = (struct winner){f->serial, member, rule};
}

/* A renamed member also replaces earlier ones, so the winners must be known before any output. */
static void find_winners(struct json_edit *e, const struct frame *f)
{
    const struct json_index_node *end = json_index_after(f->container);
    for (const struct json_index_node *m = f->next; m < end; m = json_index_after(m)) {
        const struct json_plan_rule *rule = rule_of(e, f, m);
        if (rule->slot != 0 && !rule->is_removed)
            compete(e, f, m, rule);
    }
}

static void open_container(struct json_edit *e, const struct json_index *source,
                           const struct json_index_node *n, struct json_plan_node *plan)
{
    if (plan == NULL || e->depth >= (source == e->index ? JSON_EDIT_DEPTH_MAX + 1 : FRAMES_MAX)) {
        e->status = JSON_INDEX_TOO_COMPLEX;
        return;
    }
    const size_t slots = (size_t)json_plan_slot_count(e->plan) + 1;
    if (slots > e->winner_count) {
        e->winners = mem_resize(e->winners, slots, sizeof(*e->winners));
        memset(e->winners + e->winner_count, 0, (slots - e->winner_count) * sizeof(*e->winners));
        e->winner_count = slots;
    }
    const char *opener = source->text.p + n->value;
    struct frame *f = &e->frames[e->depth++];
    *f = (struct frame){.source = source,
                        .container = n,
                        .next = n + 1,
                        .plan = plan,
                        .serial = ++e->serial,
                        .is_object = *opener == '{'};
    emit(e, (struct str){opener, 1});
    if (f->is_object && plan->has_renames)
        find_winners(e, f);
}

static inline bool is_container(struct str value)
{
    return value.p[0] == '{' || value.p[0] == '[';
}

static inline void write_value(struct json_edit *e, const struct json_index *source,
                               const struct json_index_node *n, struct json_plan_rule *rule)
{
    const struct str value = json_index_value(source, n);
    if (rule->below_count > 0 && is_container(value))
        open_container(e, source, n, json_plan_enter(e->plan, rule));
    else
        emit(e, value);
}

/* Returns false if the member is removed or replaced. */
static bool keeps_named(struct json_edit *e, struct frame *f, const struct json_index_node *member,
                        const struct json_plan_rule *rule)
{
    if (++f->named > JSON_EDIT_NAMED_MAX)
        e->status = JSON_INDEX_TOO_COMPLEX;
    if (rule->is_removed)
        return false;
    if (!f->plan->has_renames)
        compete(e, f, member, rule);
    const struct winner *w = &e->winners[rule->slot];
    return w->serial != f->serial || w->member == member || w->rule->new_name.len == 0;
}

static inline void write_member(struct json_edit *e, struct frame *f,
                                const struct json_index_node *member)
{
    struct json_plan_rule *rule = rule_of(e, f, member);
    if (rule->slot != 0 && !keeps_named(e, f, member, rule))
        return;
    const char *start = f->source->text.p + member->start;
    if (f->has_output)
        emit_before(e, start, ",");
    f->has_output = true;
    const struct str name = {start, json_index_name(f->source, member).len + 2};
    emit(e, rule->new_name.len > 0 ? rule->new_name : name);
    emit_before(e, f->source->text.p + member->value, ":");
    write_value(e, f->source, member, rule);
}

/* Copies the next members in one run, as long as they stay and have no whitespace between their
 * tokens. Most members take this way. Returns their number. */
static inline size_t copy_members(struct json_edit *e, struct frame *f, size_t max)
{
    const char *text = f->source->text.p;
    const struct json_index_node *end = json_index_after(f->container);
    const struct json_index_node *m = f->next;
    const uint64_t lengths = f->plan->lengths;
    size_t count = 0;
    if (m == end || f->plan->other.below_count > 0)
        return 0;
    const uint32_t start = m->start;
    uint32_t next = start; /* where a member starts after a bare comma */
    for (; m < end && count < max && m->start == next && !m->has_coded_name &&
           text[m->value - 2] == '"' && (lengths >> ((m->value - next - 3) % 64) & 1) == 0;
         m = json_index_after(m), count++)
        next = m->end + 1;
    if (count == 0)
        return 0;
    if (f->has_output)
        emit_before(e, text + start, ",");
    f->has_output = true;
    f->next = m;
    emit(e, (struct str){text + start, next - 1 - start});
    return count;
}

static void write_element(struct json_edit *e, struct frame *f,
                          const struct json_index_node *element)
{
    const struct str value = json_index_value(f->source, element);
    if (f->has_output)
        emit_before(e, value.p, ",");
    f->has_output = true;
    if (is_container(value))
        open_container(e, f->source, element, f->plan);
    else
        emit(e, value);
}

static void write_addition(struct json_edit *e, struct frame *f, struct json_plan_addition *a)
{
    if (e->winners[a->rule.slot].serial == f->serial)
        return;
    if (f->has_output)
        emit(e, STR(","));
    f->has_output = true;
    emit(e, a->name);
    emit(e, STR(":"));
    write_value(e, a->source, a->value, &a->rule);
}

void json_edit_begin(struct json_edit *e, const struct json_index *x, struct buf *out)
{
    e->index = x;
    e->out = out;
    e->run = STR("");
    e->status = JSON_INDEX_PAUSED;
    e->depth = 0;
    write_value(e, x, x->nodes, json_plan_root(e->plan));
}

enum json_index_status json_edit_advance(struct json_edit *e, size_t steps)
{
    for (; steps > 0 && e->depth > 0 && e->status == JSON_INDEX_PAUSED; steps--) {
        struct frame *f = &e->frames[e->depth - 1];
        if (f->is_object)
            steps -= copy_members(e, f, steps - 1);
        const struct json_index_node *n = f->next;
        if (n < json_index_after(f->container)) {
            f->next = json_index_after(n);
            if (f->is_object)
                write_member(e, f, n);
            else
                write_element(e, f, n);
        } else if (f->is_object && f->additions < f->plan->addition_count) {
            write_addition(e, f, &f->plan->additions[f->additions++]);
        } else {
            emit(e, (struct str){f->source->text.p + f->container->end - 1, 1});
            e->depth--;
        }
    }
    if (e->depth > 0 || e->status != JSON_INDEX_PAUSED)
        return e->status;
    e->status = JSON_INDEX_DONE;
    flush(e, STR(""));
    return e->status;
}
