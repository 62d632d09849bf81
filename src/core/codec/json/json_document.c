/* jansson builds the value. A second pass then walks the validated text and the value side by side
 * to record line numbers. Both have their values in the same order. */
#include "core/codec/json/json_document.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/vec.h"
#include "core/codec/json/json.h"
#include "core/codec/json/json_exact.h"
#include "core/codec/text_encoding.h"

enum { PATH_BYTES_MAX = 4096 };

/* An open array or object. */
struct level {
    json_t *value;   /* borrowed */
    size_t path_len; /* length of its path */
    size_t index;    /* arrays: index of the next element */
};

struct walk {
    struct str text;
    size_t at;
    int line;
    struct buf path; /* path of the next value */
    struct {
        VEC_OF(struct level);
    } levels;
    json_t *key; /* objects: the key whose value comes next */
    json_t *root;
    value_scalar_fn on_scalar;
    void *user;
    struct value_lines *lines;
    struct err *e;
};

static struct level *top(struct walk *w)
{
    return w->levels.n > 0 ? &w->levels.v[w->levels.n - 1] : NULL;
}

/* Returns the string token at the current position, with its quotes. */
static struct str string_token(const struct walk *w)
{
    size_t end = w->at + 1;
    while (w->text.p[end] != '"')
        end += w->text.p[end] == '\\' ? 2 : 1;
    return str_slice(w->text, w->at, end + 1);
}

/* Truncates an overlong path. Only the line of an enclosing value is then known. */
static void add_to_path(struct walk *w, struct str part)
{
    const size_t space = buf_available(&w->path);
    const bool ok = buf_add(&w->path, str_slice(part, 0, part.len < space ? part.len : space));
    assert(ok);
}

static void record_line(struct walk *w)
{
    value_lines_add(w->lines, buf_str(&w->path), w->line);
}

static void read_key(struct walk *w, struct str token)
{
    w->key = json_loadb(token.p, token.len, JSON_DECODE_ANY, NULL);
    assert(w->key != NULL);
    if (w->path.len > 0)
        add_to_path(w, STR("."));
    add_to_path(w, json_text_str(w->key));
    record_line(w);
}

/* Returns the value at the current position, borrowed. */
static json_t *begin_value(struct walk *w)
{
    const struct level *l = top(w);
    if (l != NULL && json_is_object(l->value)) {
        const struct str key = json_text_str(w->key);
        return json_object_getn(l->value, key.p, key.len);
    }
    if (l != NULL) {
        char index[24];
        const int len = snprintf(index, sizeof(index), "[%zu]", l->index);
        add_to_path(w, (struct str){index, (size_t)len});
    }
    record_line(w);
    return l != NULL ? json_array_get(l->value, l->index) : w->root;
}

static void end_value(struct walk *w)
{
    struct level *l = top(w);
    json_decref(w->key);
    w->key = NULL;
    if (l == NULL)
        return;
    l->index++;
    w->path.len = l->path_len;
}

static void replace(struct walk *w, json_t *value)
{
    const struct level *l = top(w);
    if (l == NULL) {
        json_decref(w->root);
        w->root = value;
    } else if (json_is_object(l->value)) {
        const struct str key = json_text_str(w->key);
        (void)json_object_setn_new(l->value, key.p, key.len, value);
    } else {
        (void)json_array_set_new(l->value, l->index, value);
    }
}

static bool on_string(struct walk *w)
{
    const struct str token = string_token(w);
    const struct level *l = top(w);
    if (l != NULL && json_is_object(l->value) && w->key == NULL) {
        read_key(w, token);
    } else {
        const json_t *value = begin_value(w);
        char *replaced = NULL;
        if (w->on_scalar != NULL && !w->on_scalar(w->user, buf_cstr(&w->path), w->line,
                                                  json_text_str(value), &replaced, w->e)) {
            free(replaced);
            return false;
        }
        if (replaced != NULL)
            replace(w, json_text_string(str_of(replaced)));
        free(replaced);
        end_value(w);
    }
    w->at += token.len;
    return true;
}

static void open_level(struct walk *w)
{
    const struct level l = {.value = begin_value(w), .path_len = w->path.len};
    json_decref(w->key);
    w->key = NULL;
    vec_push(&w->levels, l);
    w->at++;
}

static void close_level(struct walk *w)
{
    w->levels.n--;
    end_value(w);
    w->at++;
}

/* Skips a number, true, false or null. */
static void skip_literal(struct walk *w)
{
    (void)begin_value(w);
    while (w->at < w->text.len && strchr(",]} \t\r\n", w->text.p[w->at]) == NULL)
        w->at++;
    end_value(w);
}

static bool step(struct walk *w)
{
    switch (w->text.p[w->at]) {
    case '\n':
        w->line++;
        w->at++;
        return true;
    case ' ':
    case '\t':
    case '\r':
    case ',':
    case ':':
        w->at++;
        return true;
    case '{':
    case '[':
        open_level(w);
        return true;
    case '}':
    case ']':
        close_level(w);
        return true;
    case '"':
        return on_string(w);
    default:
        skip_literal(w);
        return true;
    }
}

json_t *json_document_parse(struct str text, value_scalar_fn on_scalar, void *user,
                            struct value_lines **lines, struct err *e)
{
    struct walk w = {.text = text_encoding_strip_bom(text),
                     .line = 1,
                     .on_scalar = on_scalar,
                     .user = user,
                     .e = e};
    w.root = json_exact_parse(text, e);
    if (w.root == NULL)
        return NULL;
    w.lines = value_lines_create();
    buf_init(&w.path, PATH_BYTES_MAX);
    bool ok = true;
    while (ok && w.at < w.text.len)
        ok = step(&w);
    json_decref(w.key);
    vec_finish(&w.levels);
    buf_finish(&w.path);
    value_lines_sort(w.lines);
    if (!ok) {
        json_decref(w.root);
        w.root = NULL;
    }
    if (ok && lines != NULL)
        *lines = w.lines;
    else
        value_lines_destroy(w.lines);
    return w.root;
}
