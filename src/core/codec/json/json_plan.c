#include "core/codec/json/json_plan.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/arena.h"
#include "core/base/mem.h"

enum {
    SIZE_LIMIT = 16 * 1024 * 1024,
    CHARACTER_MAX = 4, /* bytes of a key for one character of a name */
    FIRST_NAME = 3,    /* among the nodes of an edit, if its argument is a scalar */
};

struct name {
    struct str text; /* with its quotes */
    struct str key;  /* NULL: a wildcard */
};

struct json_plan_edit {
    enum json_plan_kind kind;
    const struct name *path; /* from the current object */
    size_t length;
    const struct json_index_node *argument;
    struct name new_name; /* of a rename */
};

struct json_plan {
    struct arena arena;
    struct json_index index; /* of the edits */
    json_plan_fold_fn fold;  /* may be NULL */
    struct json_plan_rule root;
    uint32_t slot_count;
    size_t key_max;
    char *key; /* for json_plan_find() */
};

/* The value of a missing parent. */
static const struct json_index empty_source = {.text = {"{}", 2}};
static const struct json_index_node empty_object = {.end = 2, .size = 1};

static void *allocate(struct json_plan *p, size_t count, size_t size)
{
    void *memory = arena_alloc(&p->arena, (count + 1) * size);
    assert(memory != NULL);
    return memory;
}

/* --- keys --- */

/* The characters whose upper case is several letters of ASCII. */
static struct str expansion_of(uint32_t c)
{
    static const char *const ligatures[] = {"ff", "fi", "fl", "ffi", "ffl", "st", "st"};
    if (c >= 0xFB00 && c <= 0xFB06)
        return str_of(ligatures[c - 0xFB00]);
    return c == 0xDF ? STR("ss") : STR("");
}

/* A key has ASCII as it is, and three bytes above 127 for any other character. */
static size_t write_character(const struct json_plan *p, uint32_t c, char *out)
{
    if (c >= 0x80 && p->fold != NULL) {
        c = p->fold(c);
        const struct str letters = expansion_of(c);
        if (letters.len > 0) {
            memcpy(out, letters.p, letters.len);
            return letters.len;
        }
    }
    if (c < 0x80) {
        out[0] = p->fold != NULL ? str_lower((char)c) : (char)c;
        return 1;
    }
    for (int i = 0; i < 3; i++)
        out[i] = (char)(0x80 | ((c >> (7 * i)) & 0x7F));
    return 3;
}

/* Stops once the key is longer than max. out has space for CHARACTER_MAX more. */
static struct str write_key(const struct json_plan *p, struct str name, char *out, size_t max)
{
    size_t len = 0;
    while (name.len > 0 && len <= max)
        len += write_character(p, json_index_take_character(&name), out + len);
    return (struct str){out, len};
}

static int compare_keys(struct str a, struct str b)
{
    if (a.len != b.len)
        return a.len < b.len ? -1 : 1;
    return memcmp(a.p, b.p, a.len);
}

static int compare_rules(const void *a, const void *b)
{
    return compare_keys(((const struct json_plan_rule *)a)->key,
                        ((const struct json_plan_rule *)b)->key);
}

static struct json_plan_rule *rule_of(struct json_plan_node *node, struct str key)
{
    for (size_t low = 0, high = node->rule_count; low < high;) {
        const size_t middle = (low + high) / 2;
        const int order = compare_keys(key, node->rules[middle].key);
        if (order == 0)
            return &node->rules[middle];
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return &node->other;
}

struct json_plan_rule *json_plan_find(struct json_plan *p, struct json_plan_node *node,
                                      struct str name, bool is_coded)
{
    if (is_coded)
        return rule_of(node, write_key(p, name, p->key, p->key_max));
    if (name.len > p->key_max || (node->lengths >> (name.len % 64) & 1) == 0)
        return &node->other;
    if (p->fold == NULL)
        return rule_of(node, name);
    for (size_t i = 0; i < name.len; i++)
        p->key[i] = str_lower(name.p[i]);
    return rule_of(node, (struct str){p->key, name.len});
}

/* --- compiling a node --- */

struct edits {
    const struct json_plan_edit *v;
    size_t n;
};

static bool is_rename(const struct json_plan_edit *e)
{
    return e->kind == JSON_PLAN_RENAME && e->length == 1;
}

/* Sets what the edits do to a member with the rule's key. With out, it lists those below it. */
static void follow(struct json_plan_rule *rule, struct edits edits, struct json_plan_edit *out)
{
    struct str key = rule->key;
    rule->below_count = 0;
    for (const struct json_plan_edit *e = edits.v; e < edits.v + edits.n; e++) {
        if (e->path[0].key.p != NULL && (key.p == NULL || !str_eq(e->path[0].key, key)))
            continue;
        if (e->length > 1) {
            if (out != NULL) {
                out[rule->below_count] = *e;
                out[rule->below_count].path++;
                out[rule->below_count].length--;
            }
            rule->below_count++;
        } else if (e->kind == JSON_PLAN_RENAME) {
            key = e->new_name.key;
            rule->new_name = e->new_name.text;
        } else if (e->kind != JSON_PLAN_ADD) {
            rule->is_removed = true;
            rule->below_count = 0;
            return;
        }
    }
}

static void compile_rule(struct json_plan *p, struct json_plan_rule *rule, struct edits edits)
{
    follow(rule, edits, NULL);
    if (rule->below_count == 0 || p->arena.used > SIZE_LIMIT)
        return; /* json_plan_enter() fails from now on */
    rule->below = allocate(p, rule->below_count, sizeof(*rule->below));
    follow(rule, edits, rule->below);
}

static void compile_rules(struct json_plan *p, struct json_plan_node *node, struct edits edits)
{
    size_t n = 0;
    node->rules = allocate(p, 2 * edits.n, sizeof(*node->rules));
    for (const struct json_plan_edit *e = edits.v; e < edits.v + edits.n; e++) {
        if (e->path[0].key.p != NULL)
            node->rules[n++].key = e->path[0].key;
        if (is_rename(e))
            node->rules[n++].key = e->new_name.key;
    }
    qsort(node->rules, n, sizeof(*node->rules), compare_rules);
    for (size_t i = 0; i < n; i++) {
        const struct str key = node->rules[i].key;
        if (node->rule_count > 0 && str_eq(key, node->rules[node->rule_count - 1].key))
            continue;
        node->rules[node->rule_count].key = key;
        node->lengths |= UINT64_C(1) << (key.len % 64);
        compile_rule(p, &node->rules[node->rule_count++], edits);
    }
    compile_rule(p, &node->other, edits);
}

/* Each key has a slot, which starts with its own rule. A rename moves the rules of one slot to
 * another, and ranks them above those that are there. Returns the slot of the first key. */
static uint32_t assign_slots(struct json_plan *p, struct json_plan_node *node, struct edits edits)
{
    const uint32_t first = p->slot_count + 1;
    uint32_t *sizes = allocate(p, node->rule_count, sizeof(*sizes));
    for (size_t i = 0; i < node->rule_count; i++) {
        node->rules[i].slot = ++p->slot_count;
        sizes[i] = 1;
    }
    for (const struct json_plan_edit *e = edits.v; e < edits.v + edits.n; e++) {
        if (!is_rename(e))
            continue;
        const uint32_t from = (uint32_t)(rule_of(node, e->path[0].key) - node->rules);
        const uint32_t to = (uint32_t)(rule_of(node, e->new_name.key) - node->rules);
        node->has_renames = true;
        if (from == to)
            continue;
        for (struct json_plan_rule *r = node->rules; r < node->rules + node->rule_count; r++) {
            if (r->slot == first + from) {
                r->slot = first + to;
                r->rank += sizes[to];
            }
        }
        sizes[to] += sizes[from];
        sizes[from] = 0;
    }
    return first;
}

static bool adds_member(const struct json_plan_edit *e)
{
    for (size_t i = 0; i < e->length; i++)
        if (e->path[i].key.p == NULL)
            return false;
    return e->kind == JSON_PLAN_SET || e->kind == JSON_PLAN_ADD;
}

/* "set" has removed the existing members, so a new one depends only on whether its slot is empty. */
static void compile_additions(struct json_plan *p, struct json_plan_node *node, struct edits edits,
                              uint32_t first_slot)
{
    node->additions = allocate(p, edits.n, sizeof(*node->additions));
    for (size_t i = 0; i < edits.n; i++) {
        const struct json_plan_edit *e = &edits.v[i];
        if (!adds_member(e))
            continue;
        const struct str key = e->path[0].key;
        const uint32_t slot = first_slot + (uint32_t)(rule_of(node, key) - node->rules);
        const bool is_parent = e->length > 1;
        size_t at = 0;
        while (at < node->addition_count && node->additions[at].rule.slot != slot)
            at++;
        if (at < node->addition_count) {
            if (e->kind != JSON_PLAN_SET || is_parent)
                continue;
            memmove(&node->additions[at], &node->additions[at + 1],
                    (--node->addition_count - at) * sizeof(*node->additions));
        }
        struct json_plan_addition *a = &node->additions[node->addition_count++];
        *a = (struct json_plan_addition){.name = e->path[0].text,
                                         .source = is_parent ? &empty_source : &p->index,
                                         .value = is_parent ? &empty_object : e->argument,
                                         .rule = {.key = key, .slot = slot}};
        const size_t next = is_parent ? i : i + 1;
        compile_rule(p, &a->rule, (struct edits){edits.v + next, edits.n - next});
    }
}

struct json_plan_node *json_plan_enter(struct json_plan *p, struct json_plan_rule *rule)
{
    if (rule->inner != NULL || p->arena.used > SIZE_LIMIT)
        return rule->inner;
    const struct edits edits = {rule->below, rule->below_count};
    struct json_plan_node *node = allocate(p, 0, sizeof(*node));
    compile_rules(p, node, edits);
    compile_additions(p, node, edits, assign_slots(p, node, edits));
    rule->inner = node;
    return node;
}

/* --- reading the edits --- */

static bool read_name(struct json_plan *p, const struct json_index_node *n, struct name *ret)
{
    const struct str text = json_index_value(&p->index, n);
    if (text.p[0] != '"')
        return text.p[0] == 'n';
    const size_t max = 2 * text.len;
    char *key = allocate(p, max + CHARACTER_MAX, 1);
    *ret = (struct name){text, write_key(p, str_slice(text, 1, text.len - 1), key, max)};
    if (ret->key.len > p->key_max)
        p->key_max = ret->key.len;
    return true;
}

static bool read_edit(struct json_plan *p, const struct json_index_node *n,
                      struct json_plan_edit *ret)
{
    const struct json_index_node *end = json_index_after(n);
    if (json_index_value(&p->index, n).p[0] != '[' || n->size <= FIRST_NAME)
        return false;
    const struct str kind = json_index_value(&p->index, n + 1);
    if (kind.len != 1 || kind.p[0] > '0' + JSON_PLAN_ADD)
        return false;
    const struct json_index_node *first = json_index_after(n + 2);
    struct name *path = allocate(p, (size_t)(end - first), sizeof(*path));
    *ret = (struct json_plan_edit){
        .kind = (enum json_plan_kind)(kind.p[0] - '0'), .path = path, .argument = n + 2};
    for (const struct json_index_node *name = first; name < end; name++)
        if (!read_name(p, name, &path[ret->length++]))
            return false;
    if (ret->length == 0 || path[ret->length - 1].key.p == NULL)
        return false;
    return ret->kind != JSON_PLAN_RENAME ||
           (read_name(p, ret->argument, &ret->new_name) && ret->new_name.key.p != NULL);
}

static bool read_edits(struct json_plan *p)
{
    if (json_index_advance(&p->index, SIZE_MAX) != JSON_INDEX_DONE)
        return false;
    const struct json_index_node *list = p->index.nodes;
    const struct json_index_node *end = json_index_after(list);
    size_t count = 0;
    for (const struct json_index_node *n = list + 1; n < end; n = json_index_after(n))
        count++;
    p->root.below = allocate(p, count, sizeof(*p->root.below));
    for (const struct json_index_node *n = list + 1; n < end; n = json_index_after(n))
        if (!read_edit(p, n, &p->root.below[p->root.below_count++]))
            return false;
    return json_index_value(&p->index, list).p[0] == '[';
}

struct json_plan *json_plan_create(struct str edits, json_plan_fold_fn fold)
{
    if (edits.len == 0)
        return NULL;
    struct json_plan *p = mem_alloc(sizeof(*p));
    arena_init(&p->arena, SIZE_MAX / 2);
    p->fold = fold;
    char *text = memcpy(allocate(p, edits.len, 1), edits.p, edits.len);
    json_index_begin(&p->index, (struct str){text, edits.len});
    if (!read_edits(p)) {
        json_plan_destroy(p);
        return NULL;
    }
    p->key = allocate(p, p->key_max + CHARACTER_MAX, 1);
    return p;
}

void json_plan_destroy(struct json_plan *p)
{
    if (p == NULL)
        return;
    json_index_finish(&p->index);
    arena_finish(&p->arena);
    free(p);
}

size_t json_plan_size(const struct json_plan *p)
{
    return sizeof(*p) + p->arena.used + p->index.capacity * sizeof(p->index.nodes[0]);
}

uint32_t json_plan_slot_count(const struct json_plan *p)
{
    return p->slot_count;
}

struct json_plan_rule *json_plan_root(struct json_plan *p)
{
    return &p->root;
}
