#include "core/codec/inspector/cpu_profile.h"

#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"

enum { NODES_MAX = 10000, KEY_SIZE = 1024 };

/* Nodes refer to each other by index. The root has 0, so as a child or sibling that means none. */
struct node {
    json_t *function; /* a Runtime.CallFrame; borrowed from functions */
    json_t *ticks;    /* of Profiler.PositionTickInfo */
    json_int_t hits;
    size_t parent;
    size_t child;
    size_t sibling;
};

struct cpu_profile {
    VEC_OF(struct node);
    json_t *functions;
};

/* Returns NULL for a new function if the tree is full. */
static json_t *function_of(const struct cpu_profile *p, const json_t *frame)
{
    char key[KEY_SIZE];
    const struct str name = json_text_member(frame, "name");
    const struct str url = json_text_member(frame, "url");
    const struct str hash = json_text_member(frame, "hash");
    const json_int_t line = json_get_int(frame, "line") > 0 ? json_get_int(frame, "line") - 1 : -1;
    (void)snprintf(key, sizeof(key), "%.*s\n%.*s\n%.*s", STR_ARG(hash), STR_ARG(url),
                   STR_ARG(name));
    json_t *f = json_object_get(p->functions, key);
    if (f == NULL && p->n < NODES_MAX) {
        f = json_pack("{s:o, s:s, s:o, s:I, s:i}", "functionName", json_text_string(name),
                      "scriptId", "0", "url", json_text_string(url), "lineNumber", line,
                      "columnNumber", 0);
        (void)json_object_set_new_nocheck(p->functions, key, f);
    }
    if (line >= 0 && (line < json_get_int(f, "lineNumber") || json_get_int(f, "lineNumber") < 0))
        (void)json_integer_set(json_object_get(f, "lineNumber"), line);
    return f;
}

struct cpu_profile *cpu_profile_create(void)
{
    struct cpu_profile *p = mem_alloc(sizeof(*p));
    json_t *frame = json_pack("{s:s}", "name", "(root)");
    p->functions = json_object();
    const struct node root = {.function = function_of(p, frame)};
    vec_push(p, root);
    json_decref(frame);
    return p;
}

void cpu_profile_destroy(struct cpu_profile *p)
{
    for (size_t i = 0; i < p->n; i++)
        json_decref(p->v[i].ticks);
    json_decref(p->functions);
    vec_finish(p);
    free(p);
}

/* Returns 0 if the child is new and the tree is full. */
static size_t child_of(struct cpu_profile *p, size_t parent, json_t *function)
{
    size_t at = p->v[parent].child;
    while (at != 0 && p->v[at].function != function)
        at = p->v[at].sibling;
    if (at != 0 || p->n == NODES_MAX)
        return at;
    const struct node child = {
        .function = function, .parent = parent, .sibling = p->v[parent].child};
    p->v[parent].child = p->n;
    vec_push(p, child);
    return p->n - 1;
}

static void add_tick(struct node *n, json_int_t line)
{
    json_each (tick, n->ticks) {
        if (json_get_int(tick, "line") == line) {
            (void)json_integer_set(json_object_get(tick, "ticks"), json_get_int(tick, "ticks") + 1);
            return;
        }
    }
    if (n->ticks == NULL)
        n->ticks = json_array();
    json_push(n->ticks, json_pack("{s:I, s:i}", "line", line, "ticks", 1));
}

static void add_stack(struct cpu_profile *p, const json_t *frames, const json_t *stack)
{
    size_t at = 0;
    json_int_t line = 0;
    json_each (item, stack) {
        const json_t *frame = json_array_get(frames, (size_t)json_integer_value(item));
        const size_t child = child_of(p, at, function_of(p, frame));
        if (child == 0)
            break;
        at = child;
        line = json_get_int(frame, "line");
    }
    p->v[at].hits++;
    if (line > 0)
        add_tick(&p->v[at], line);
}

void cpu_profile_add(struct cpu_profile *p, const json_t *report,
                     bool (*includes)(void *user, struct str ns), void *user)
{
    const json_t *stacks = json_object_get(report, "stacks");
    json_each (stack, stacks) {
        if (includes(user, json_text_member(stack, "namespace")))
            add_stack(p, json_object_get(report, "frames"), json_object_get(stack, "frames"));
    }
}

static json_t *write_node(const struct cpu_profile *p, size_t at)
{
    const struct node *n = &p->v[at];
    json_t *children = json_array();
    for (size_t child = n->child; child != 0; child = p->v[child].sibling)
        json_push(children, json_integer((json_int_t)child + 1));
    return json_pack("{s:I, s:O, s:I, s:o, s:O*}", "id", (json_int_t)at + 1, "callFrame",
                     n->function, "hitCount", n->hits, "children", children, "positionTicks",
                     n->ticks);
}

/* Returns the next node in preorder, or 0. */
static size_t next_node(const struct cpu_profile *p, size_t at)
{
    if (p->v[at].child != 0)
        return p->v[at].child;
    while (at != 0 && p->v[at].sibling == 0)
        at = p->v[at].parent;
    return p->v[at].sibling;
}

/* Each node gets a sample at its start and one at its end, because viewers disagree on whether a
 * delta belongs to the sample before it or after it. */
json_t *cpu_profile_write(const struct cpu_profile *p)
{
    json_t *nodes = json_array();
    json_t *samples = json_array();
    json_t *deltas = json_array();
    json_int_t end = 0;
    for (size_t i = 0; i < p->n; i++)
        json_push(nodes, write_node(p, i));
    for (size_t at = 0; (at = next_node(p, at)) != 0;) {
        const json_int_t us = p->v[at].hits * (json_int_t)US_PER_MS;
        for (int i = 0; us > 0 && i < 2; i++) {
            json_push(samples, json_integer((json_int_t)at + 1));
            json_push(deltas, json_integer(i == 0 ? 1 : us - 1));
        }
        end += us;
    }
    return json_pack("{s:o, s:i, s:I, s:o, s:o}", "nodes", nodes, "startTime", 0, "endTime", end,
                     "samples", samples, "timeDeltas", deltas);
}
