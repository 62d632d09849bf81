/* The parser builds values from libyaml events with an explicit stack of open maps and lists, so no
 * input causes recursion. Each event has one handler. A handler that completes a value calls
 * attach(), which adds it to its parent and pops the current path. */
#include "core/codec/yaml/yaml.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_exact.h"
#include "core/codec/json/json_members.h"
#include "core/codec/text_encoding.h"
#include "core/codec/yaml/yaml_error.h"
#include "core/codec/yaml/yaml_scalar.h"

enum {
    DEPTH_MAX = 64,
    PATH_BYTES_MAX = 4096,
    COPIED_MAX = 16 << 20, /* key and scalar bytes that aliases may add to the input size */
    /* libyaml compares each %TAG directive with all others, and copies its prefix for each use. */
    DIRECTIVES_MAX = 32,
    DIRECTIVE_BYTES_MAX = 256,
    /* Nested merge keys copy a member once per level. A copy costs 1, plus 1 per 64 key bytes. */
    MERGE_COST_MAX = 1000000,
    MERGE_KEY_BYTES = 64,
    NODE_MEMORY = 320, /* an empty map under a short key */
};

/* An open map or list. */
struct frame {
    json_t *value;
    json_t *merges;  /* maps: the values of "<<", in order */
    char *key;       /* maps: the key whose value comes next */
    char *anchor;    /* may be NULL */
    bool merging;    /* key is a merge key */
    size_t path_len; /* length of the path of this map or list */
    size_t nodes;    /* node count before this frame */
    size_t bytes;
    size_t height; /* levels below it so far */
};

struct anchor {
    json_t *value;
    size_t nodes; /* including the value itself */
    size_t bytes; /* total of its keys and scalars */
    size_t height;
};

struct frames {
    VEC_OF(struct frame);
};

struct anchors {
    VEC_OF(struct anchor);
};

struct parse {
    yaml_parser_t parser;
    value_scalar_fn on_scalar;
    void *user;
    struct str text;
    struct text_fault fault;
    struct value_lines *lines;
    struct frames stack;
    struct anchors anchors;
    json_t *anchor_ids; /* name to index in anchors */
    json_t *root;
    bool is_exact;
    size_t nodes;
    size_t nodes_max;
    size_t bytes; /* total of keys and scalars so far */
    size_t merge_cost;
    unsigned documents;
    bool is_stream; /* root is the array of the documents */
    bool done;
    size_t path_len;
    char path[PATH_BYTES_MAX + 1];
};

static struct frame *top(struct parse *p)
{
    return p->stack.n > 0 ? &p->stack.v[p->stack.n - 1] : NULL;
}

static int line_of(const yaml_event_t *event)
{
    return (int)event->start_mark.line + 1;
}

static bool fail(struct parse *p, const yaml_event_t *event, const char *text)
{
    text_fault_set(&p->fault, (size_t)line_of(event), 0, "%s", text);
    return false;
}

static void record_line(struct parse *p, int line)
{
    if (p->lines != NULL)
        value_lines_add(p->lines, (struct str){p->path, p->path_len}, line);
}

static bool extend_path(struct parse *p, const yaml_event_t *event, struct str part)
{
    if (part.len > PATH_BYTES_MAX - p->path_len)
        return fail(p, event, "the key path is too long");
    if (part.len > 0)
        memcpy(p->path + p->path_len, part.p, part.len);
    p->path_len += part.len;
    p->path[p->path_len] = '\0';
    return true;
}

/* Checks the node limit and extends the path before each value. In a map, the key has already
 * extended it. */
static bool begin_value(struct parse *p, const yaml_event_t *event)
{
    const struct frame *f = top(p);
    if (++p->nodes > p->nodes_max) {
        text_fault_set(&p->fault, (size_t)line_of(event), 0,
                       "the document is too large: YAML may have %zu values, JSON any number",
                       p->nodes_max);
        return false;
    }
    if (f == NULL) {
        record_line(p, line_of(event));
    } else if (json_is_array(f->value)) {
        char index[24];
        int len = snprintf(index, sizeof(index), "[%zu]", json_array_size(f->value));
        if (!extend_path(p, event, (struct str){index, (size_t)len}))
            return false;
        record_line(p, line_of(event));
    } else if (f->key == NULL) {
        return fail(p, event, "a key must be a scalar");
    }
    return true;
}

static void set_anchor(struct parse *p, const char *name, struct anchor anchor)
{
    (void)json_incref(anchor.value);
    vec_push(&p->anchors, anchor);
    if (json_object_set_new(p->anchor_ids, name, json_integer((json_int_t)p->anchors.n - 1)) != 0)
        abort();
}

static bool is_list_of_maps(const json_t *value)
{
    json_each (item, value)
        if (!json_is_object(item))
            return false;
    return json_is_array(value);
}

/* Adds a completed value to the innermost map or list. Takes ownership of value. */
static bool attach(struct parse *p, const yaml_event_t *event, json_t *value, size_t height)
{
    struct frame *f = top(p);
    if (f == NULL && p->is_stream)
        return json_array_append_new(p->root, value) == 0;
    if (f == NULL) {
        p->root = value;
        return true;
    }
    if (f->height < height + 1)
        f->height = height + 1;
    int failed = 0;
    if (json_is_array(f->value)) {
        failed = json_array_append_new(f->value, value);
    } else if (!f->merging) {
        failed = json_object_set_new(f->value, f->key, value);
    } else if (json_is_object(value) || is_list_of_maps(value)) {
        failed = json_is_object(value) ? json_array_append(f->merges, value)
                                       : json_array_extend(f->merges, value);
        json_decref(value);
    } else {
        json_decref(value);
        return fail(p, event, "a merge key (<<) needs a map or a list of maps");
    }
    if (failed != 0)
        abort();
    free(f->key);
    f->key = NULL;
    p->path_len = f->path_len;
    p->path[p->path_len] = '\0';
    return true;
}

static bool read_key(struct parse *p, const yaml_event_t *event)
{
    struct frame *f = top(p);
    struct str key = {(const char *)event->data.scalar.value, event->data.scalar.length};
    if (str_index(key, '\0', 0) < key.len)
        return fail(p, event, "a NUL character is not allowed");
    bool merging = event->data.scalar.plain_implicit != 0 && str_eq(key, STR("<<"));
    if (json_object_get(f->value, (const char *)event->data.scalar.value) != NULL ||
        (merging && f->merges != NULL)) {
        text_fault_set(&p->fault, (size_t)line_of(event), 0, "key \"%.*s\" appears twice",
                       STR_ARG(key));
        return false;
    }
    f->merging = merging;
    if (merging)
        f->merges = json_array();
    f->key = mem_dup(key.p, key.len);
    p->bytes += key.len;
    if ((p->path_len > 0 && !extend_path(p, event, STR("."))) || !extend_path(p, event, key))
        return false;
    record_line(p, line_of(event));
    return true;
}

/* The effect of an explicit tag on a scalar. */
enum tag { TAG_NONE, TAG_STRING, TAG_SCHEMA, TAG_UNKNOWN };

static enum tag tag_of(const yaml_char_t *name)
{
    static const char *const schema[] = {YAML_NULL_TAG, YAML_BOOL_TAG, YAML_INT_TAG,
                                         YAML_FLOAT_TAG};
    if (name == NULL)
        return TAG_NONE;
    struct str tag = str_of((const char *)name);
    if (str_eq(tag, STR("!")) || str_eq(tag, STR(YAML_STR_TAG)))
        return TAG_STRING;
    for (size_t i = 0; i < ARRAY_LEN(schema); i++)
        if (str_eq(tag, str_of(schema[i])))
            return TAG_SCHEMA;
    return TAG_UNKNOWN;
}

static bool has_type(const json_t *value, const yaml_char_t *tag)
{
    struct str name = str_of((const char *)tag);
    switch (json_typeof(value)) {
    case JSON_NULL:
        return str_eq(name, STR(YAML_NULL_TAG));
    case JSON_TRUE:
    case JSON_FALSE:
        return str_eq(name, STR(YAML_BOOL_TAG));
    case JSON_INTEGER:
        return str_eq(name, STR(YAML_INT_TAG)) || str_eq(name, STR(YAML_FLOAT_TAG));
    case JSON_REAL:
        return str_eq(name, STR(YAML_FLOAT_TAG));
    case JSON_OBJECT:
    case JSON_ARRAY:
    case JSON_STRING:
    default:
        return false;
    }
}

/* Resolves a scalar to a value. Returns NULL with p->fault set on failure. */
static json_t *resolve_scalar(struct parse *p, const yaml_event_t *event, struct str text)
{
    const char *problem = NULL;
    const yaml_char_t *name = event->data.scalar.tag;
    enum tag tag = tag_of(name);
    bool plain = event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    json_t *value = NULL;

    if (tag == TAG_UNKNOWN)
        problem = "unknown tag";
    else if (tag == TAG_SCHEMA || (tag == TAG_NONE && plain))
        value = yaml_scalar_plain(text, &problem);
    else
        value = yaml_scalar_string(text, &problem);
    if (value != NULL && tag == TAG_SCHEMA && !has_type(value, name)) {
        json_decref(value);
        value = NULL;
        problem = "the value does not match its tag";
    }
    if (p->is_exact && json_is_real(value) && !json_exact_keeps(text, value)) {
        json_decref(value);
        value = NULL;
        problem = "number would lose precision: put it in quotes";
    }
    if (value == NULL)
        (void)fail(p, event, problem);
    return value;
}

static bool on_scalar_event(struct parse *p, const yaml_event_t *event)
{
    const struct frame *f = top(p);
    if (f != NULL && json_is_object(f->value) && f->key == NULL)
        return read_key(p, event);
    if (!begin_value(p, event))
        return false;

    struct str text = {(const char *)event->data.scalar.value, event->data.scalar.length};
    char *replaced = NULL;
    if (p->on_scalar != NULL &&
        !p->on_scalar(p->user, p->path, line_of(event), text, &replaced, &p->fault.why)) {
        assert(p->fault.why.code != ERR_OK);
        free(replaced);
        return false;
    }
    if (replaced != NULL)
        text = str_of(replaced);
    p->bytes += text.len;
    json_t *value = resolve_scalar(p, event, text);
    free(replaced);
    if (value == NULL)
        return false;
    if (event->data.scalar.anchor != NULL)
        set_anchor(p, (const char *)event->data.scalar.anchor,
                   (struct anchor){value, 1, text.len, 0});
    return attach(p, event, value, 0);
}

/* An alias copies its anchor's value, and counts as much against the limits. */
static bool on_alias(struct parse *p, const yaml_event_t *event)
{
    if (!begin_value(p, event))
        return false;
    const json_t *id = json_object_get(p->anchor_ids, (const char *)event->data.alias.anchor);
    if (id == NULL)
        return fail(p, event, "the alias refers to an undefined or unfinished anchor");
    const struct anchor *anchor = &p->anchors.v[json_integer_value(id)];
    p->nodes += anchor->nodes - 1;
    p->bytes += anchor->bytes;
    if (p->nodes > p->nodes_max || p->bytes > p->text.len + COPIED_MAX ||
        p->stack.n + anchor->height > DEPTH_MAX)
        return fail(p, event, "the document with its aliases is too large");
    json_t *copy = json_deep_copy(anchor->value);
    if (copy == NULL)
        abort();
    return attach(p, event, copy, anchor->height);
}

static bool open_frame(struct parse *p, const yaml_event_t *event, json_t *value,
                       const yaml_char_t *anchor)
{
    struct frame frame = {.value = value, .nodes = p->nodes, .bytes = p->bytes};
    if (!begin_value(p, event)) {
        json_decref(value);
        return false;
    }
    if (anchor != NULL)
        frame.anchor = mem_strdup((const char *)anchor);
    frame.path_len = p->path_len;
    vec_push(&p->stack, frame);
    if (p->stack.n <= DEPTH_MAX)
        return true;
    text_fault_set(&p->fault, (size_t)line_of(event), 0,
                   "the document is nested too deeply: YAML may have %d levels", DEPTH_MAX);
    return false;
}

static bool on_map_start(struct parse *p, const yaml_event_t *event)
{
    const yaml_char_t *tag = event->data.mapping_start.tag;
    if (tag != NULL && !str_eq(str_of((const char *)tag), STR(YAML_MAP_TAG)))
        return fail(p, event, "unknown tag");
    return open_frame(p, event, json_object(), event->data.mapping_start.anchor);
}

static bool on_list_start(struct parse *p, const yaml_event_t *event)
{
    const yaml_char_t *tag = event->data.sequence_start.tag;
    if (tag != NULL && !str_eq(str_of((const char *)tag), STR(YAML_SEQ_TAG)))
        return fail(p, event, "unknown tag");
    return open_frame(p, event, json_array(), event->data.sequence_start.anchor);
}

/* Adds missing keys from merged maps; earlier maps win (yaml.org/type/merge.html). */
static bool apply_merges(struct parse *p, struct frame *f)
{
    for (size_t i = 0; i < json_array_size(f->merges); i++) {
        json_t *map = json_array_get(f->merges, i);
        for (void *it = json_object_iter(map); it != NULL; it = json_object_iter_next(map, it))
            p->merge_cost += 1 + json_object_iter_key_len(it) / MERGE_KEY_BYTES;
        if (p->merge_cost > MERGE_COST_MAX)
            return false;
        if (json_object_update_missing(f->value, map) != 0)
            abort();
    }
    return true;
}

static void close_frame(struct frame *f)
{
    json_decref(f->value);
    json_decref(f->merges);
    free(f->key);
    free(f->anchor);
}

static bool on_end(struct parse *p, const yaml_event_t *event)
{
    struct frame f = p->stack.v[--p->stack.n];
    if (!apply_merges(p, &f)) {
        close_frame(&f);
        return fail(p, event, "merge keys (<<) copy too many values: nest fewer of them");
    }
    if (f.anchor != NULL)
        set_anchor(p, f.anchor,
                   (struct anchor){f.value, p->nodes - f.nodes, p->bytes - f.bytes, f.height});
    json_t *value = json_incref(f.value);
    size_t height = f.height;
    close_frame(&f);
    return attach(p, event, value, height);
}

static bool on_document(struct parse *p, const yaml_event_t *event)
{
    if (++p->documents > 1 && !p->is_stream)
        return fail(p, event, "there is more than one document");
    return true;
}

static bool on_stream_end(struct parse *p, const yaml_event_t *event)
{
    (void)event;
    p->done = true;
    return true;
}

/* Returns true if a line starts at that index. NEL, LS and PS are line breaks in YAML 1.1. */
static bool starts_line(struct str text, size_t at)
{
    const struct str before = text_encoding_strip_bom(str_slice(text, 0, at));
    return before.len == 0 || text.p[at - 1] == '\n' || text.p[at - 1] == '\r' ||
           str_ends(before, STR("\xc2\x85")) || str_ends(before, STR("\xe2\x80\xa8")) ||
           str_ends(before, STR("\xe2\x80\xa9"));
}

/* Returns true if the handle and prefix at the start of rest end within the limit. */
static bool is_short_directive(struct str rest)
{
    unsigned words = 0;
    for (size_t i = 1; i < rest.len && words < 3; i++) {
        if (i > DIRECTIVE_BYTES_MAX)
            return false;
        words += (unsigned char)rest.p[i] <= ' ' && (unsigned char)rest.p[i - 1] > ' ' ? 1 : 0;
    }
    return true;
}

/* libyaml reads all directives of a document in one call, so they are counted beforehand. */
static bool check_directives(struct parse *p)
{
    const struct str text = p->text;
    unsigned count = 0;
    for (size_t at = str_index(text, '%', 0); at < text.len; at = str_index(text, '%', at + 1)) {
        if (!str_starts(str_skip(text, at), STR("%TAG")) || !starts_line(text, at) ||
            (++count <= DIRECTIVES_MAX && is_short_directive(str_skip(text, at))))
            continue;
        unsigned line = 1;
        for (size_t i = 0; i < at; i++)
            line += text.p[i] == '\n' ? 1 : 0;
        text_fault_set(&p->fault, line, 0,
                       "YAML may have %d %%TAG directives of up to %d bytes each", DIRECTIVES_MAX,
                       DIRECTIVE_BYTES_MAX);
        return false;
    }
    return true;
}

static bool run(struct parse *p)
{
    static bool (*const handlers[])(struct parse *, const yaml_event_t *) = {
        [YAML_DOCUMENT_START_EVENT] = on_document,
        [YAML_STREAM_END_EVENT] = on_stream_end,
        [YAML_ALIAS_EVENT] = on_alias,
        [YAML_SCALAR_EVENT] = on_scalar_event,
        [YAML_SEQUENCE_START_EVENT] = on_list_start,
        [YAML_SEQUENCE_END_EVENT] = on_end,
        [YAML_MAPPING_START_EVENT] = on_map_start,
        [YAML_MAPPING_END_EVENT] = on_end,
    };
    bool ok = true;
    while (ok && !p->done) {
        yaml_event_t event;
        if (yaml_parser_parse(&p->parser, &event) == 0) {
            yaml_error_explain(&p->parser, p->text, &p->fault);
            return false;
        }
        if (event.type < ARRAY_LEN(handlers) && handlers[event.type] != NULL)
            ok = handlers[event.type](p, &event);
        yaml_event_delete(&event);
    }
    return ok;
}

static void finish(struct parse *p)
{
    yaml_parser_delete(&p->parser);
    while (p->stack.n > 0)
        close_frame(&p->stack.v[--p->stack.n]);
    while (p->anchors.n > 0)
        json_decref(p->anchors.v[--p->anchors.n].value);
    vec_finish(&p->stack);
    vec_finish(&p->anchors);
    json_decref(p->anchor_ids);
}

struct options {
    size_t nodes_max;
    bool is_stream;
    value_scalar_fn on_scalar;
    void *user;
    bool is_exact;
};

static json_t *parse_located(struct str text, struct options o, struct value_lines **lines,
                             struct text_fault *fault)
{
    struct parse p = {.on_scalar = o.on_scalar,
                      .user = o.user,
                      .text = text_encoding_strip_bom(text),
                      .root = o.is_stream ? json_array() : NULL,
                      .is_stream = o.is_stream,
                      .is_exact = o.is_exact,
                      .nodes_max = o.nodes_max};
    if (yaml_parser_initialize(&p.parser) == 0)
        abort();
    yaml_parser_set_encoding(&p.parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&p.parser, (const unsigned char *)(p.text.len > 0 ? p.text.p : ""),
                                 p.text.len);
    p.lines = lines != NULL ? value_lines_create() : NULL;
    p.anchor_ids = json_object();

    bool ok = check_directives(&p) && run(&p);
    finish(&p);
    if (!ok) {
        json_decref(p.root);
        value_lines_destroy(p.lines);
        *fault = p.fault;
        return NULL;
    }
    if (lines != NULL) {
        value_lines_sort(p.lines);
        *lines = p.lines;
    }
    return p.root != NULL ? p.root : json_null();
}

static json_t *parse_text(struct str text, struct options o, struct value_lines **lines,
                          struct err *e)
{
    struct text_fault fault;
    json_t *value = parse_located(text, o, lines, &fault);
    if (value == NULL)
        (void)text_fault_describe(&fault, e);
    return value;
}

json_t *yaml_parse_located(struct str text, value_scalar_fn on_scalar, void *user,
                           struct value_lines **lines, struct text_fault *fault)
{
    return parse_located(text, (struct options){YAML_NODES_MAX, false, on_scalar, user, true},
                         lines, fault);
}

json_t *yaml_parse(struct str text, value_scalar_fn on_scalar, void *user,
                   struct value_lines **lines, struct err *e)
{
    return parse_text(text, (struct options){YAML_NODES_MAX, false, on_scalar, user, true}, lines,
                      e);
}

json_t *yaml_parse_large(struct str text, struct err *e)
{
    return parse_text(text, (struct options){.nodes_max = YAML_NODES_MAX + text.len / 4}, NULL, e);
}

json_t *yaml_parse_large_exact(struct str text, struct err *e)
{
    const struct options o = {.nodes_max = YAML_NODES_MAX + text.len / 4, .is_exact = true};
    return parse_text(text, o, NULL, e);
}

json_t *yaml_parse_documents(struct str text, struct err *e)
{
    const struct options o = {.nodes_max = YAML_NODES_MAX + text.len / 4, .is_stream = true};
    return parse_text(text, o, NULL, e);
}

size_t yaml_memory_bound(struct str text)
{
    const bool may_have_aliases = str_index(text, '&', 0) < text.len;
    const size_t nodes = may_have_aliases || text.len > YAML_NODES_MAX ? YAML_NODES_MAX : text.len;
    return nodes * NODE_MEMORY + text.len + (may_have_aliases ? COPIED_MAX : 0);
}

bool yaml_is_json(struct str text)
{
    struct buf none;
    buf_init(&none, sizeof("{}"));
    const enum json_members_result result =
        json_members_pick(text_encoding_strip_bom(text), STR(""), &none);
    buf_finish(&none);
    return result != JSON_MEMBERS_INVALID;
}
