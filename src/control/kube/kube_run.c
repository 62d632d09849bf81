#include "control/kube/kube_run.h"

#include <stdio.h>

#include "config/model/policies/restrictions.h"
#include "control/kube/kube_json.h"
#include "control/kube/kube_name.h"
#include "control/kube/kube_tables.h"
#include "core/base/mem.h"
#include "core/codec/json/json_path.h"

enum { TEXT_MAX = 32 * 1024 * 1024, EVENTS_MAX = 32 };

struct post {
    struct kube_node *to;
    char *text;
};

struct kube_run {
    struct kube_state *state;
    struct kube_node *node;
    uint32_t id;
    json_t *held;
    json_t *result;
    const char *source_tag; /* may be NULL */
    const char *added_ns;   /* the namespace that was added last; may be NULL */
    struct kube_report_wishes wishes;
    VEC_OF(struct post); /* they are sent at the end, when no nested translation can interfere */
};

struct kube_key kube_run_key(const struct kube_run *t)
{
    return kube_graph_key(t->node);
}

const struct kube_options *kube_run_options(const struct kube_run *t)
{
    return t->state->options;
}

/* --- memory --- */

json_t *kube_run_hold(struct kube_run *t, json_t *value)
{
    json_push(t->held, value);
    return value;
}

/* The result is valid UTF-8, so that it can become a JSON string. */
__attribute__((format(printf, 2, 0), returns_nonnull)) static const char *format(struct kube_run *t,
                                                                                 const char *fmt,
                                                                                 va_list args)
{
    struct buf b;
    buf_init(&b, TEXT_MAX);
    (void)!buf_vaddf(&b, fmt, args);
    const char *text = json_string_value(kube_run_hold(t, json_text_string(buf_str(&b))));
    buf_finish(&b);
    return text != NULL ? text : "";
}

const char *kube_run_format(struct kube_run *t, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    const char *text = format(t, fmt, args);
    va_end(args);
    return text;
}

bool kube_run_fail(struct kube_run *t, struct kube_problem *p, const char *reason, const char *fmt,
                   ...)
{
    va_list args;
    va_start(args, fmt);
    if (p->reason == NULL)
        *p = (struct kube_problem){reason, format(t, fmt, args)};
    va_end(args);
    return false;
}

/* --- inputs --- */

static void depend(struct kube_run *t, struct kube_node *n, unsigned part)
{
    if (n->read_by != t->id)
        n->read_parts = 0;
    n->read_by = t->id;
    if ((n->read_parts & part) == 0)
        kube_graph_read(t->node, n, part);
    n->read_parts |= (uint8_t)part;
}

static const json_t *object_of(struct kube_run *t, const struct kube_node *n)
{
    return n->object != NULL ? kube_run_hold(t, json_text_parse(str_of(n->object), NULL)) : NULL;
}

/* Returns NULL for an object that cannot exist. */
static const struct kube_node *read_node(struct kube_run *t, struct kube_key key)
{
    /* Such a name would change the path of the fetch. */
    if (kube_kind_of(key.kind)->is_fetched &&
        (!kube_name_is_valid(key.ns) || !kube_name_is_valid(key.name)))
        return NULL;
    struct kube_node *n = kube_graph_get(&t->state->graph, key);
    depend(t, n, KUBE_GRAPH_OBJECT);
    return n;
}

const json_t *kube_run_get(struct kube_run *t, struct kube_key key)
{
    const struct kube_node *n = read_node(t, key);
    return n != NULL ? object_of(t, n) : NULL;
}

bool kube_run_is_known(struct kube_run *t, struct kube_key key)
{
    const struct kube_node *n = read_node(t, key);
    return n == NULL || n->is_known;
}

const char *kube_run_version(struct kube_run *t, enum kube_kind_id kind)
{
    const struct kube_kind *k = kube_kind_of(kind);
    return json_path_text_or(kube_run_get(t, KUBE_KEY(KUBE_SERVED_VERSION, "", k->name)), "version",
                             k->version);
}

/* A node that is merely dirty is not translated here. If its result changes later, the reader is
 * translated again. So many changes to a node's inputs cost one translation. */
const json_t *kube_run_result(struct kube_run *t, struct kube_key key)
{
    struct kube_node *n = kube_graph_get(&t->state->graph, key);
    if (!n->is_translated && kube_graph_kind(n)->translate != NULL) {
        n->holders++;
        kube_run_translate(t->state, n);
        n->holders--;
    }
    depend(t, n, KUBE_GRAPH_RESULT);
    return kube_run_hold(t, json_incref(n->result));
}

const json_t *kube_run_last_result(const struct kube_run *t)
{
    return t->node->result;
}

const json_t *kube_run_posts(struct kube_run *t, struct kube_key key)
{
    struct kube_node *n = kube_graph_get(&t->state->graph, key);
    depend(t, n, KUBE_GRAPH_POSTS);
    return kube_run_hold(t, kube_graph_posts(n));
}

size_t kube_run_post_count(struct kube_run *t, struct kube_key key)
{
    struct kube_node *n = kube_graph_get(&t->state->graph, key);
    depend(t, n, KUBE_GRAPH_POSTS);
    return n->post_count;
}

bool kube_run_was_posted(const struct kube_run *t, struct kube_key key, json_t *value)
{
    const struct kube_graph *g = &t->state->graph;
    struct buf b;
    buf_init(&b, TEXT_MAX);
    const bool was_posted = value != NULL && json_text_write(&b, value) &&
                            kube_graph_was_posted(g, kube_graph_find(g, key), buf_str(&b));
    buf_finish(&b);
    json_decref(value);
    return was_posted;
}

/* --- outputs --- */

void kube_run_set_result(struct kube_run *t, json_t *result)
{
    json_decref(t->result);
    t->result = result;
}

void kube_run_post(struct kube_run *t, struct kube_key to, json_t *value)
{
    struct buf b;
    size_t len = 0;
    buf_init(&b, TEXT_MAX);
    if (value != NULL && json_text_write(&b, value))
        vec_push(t, ((struct post){kube_graph_get(&t->state->graph, to), buf_take(&b, &len)}));
    buf_finish(&b);
    json_decref(value);
}

void kube_run_set_source(struct kube_run *t, struct kube_key source)
{
    const char *tag =
        kube_run_format(t, KUBE_SOURCE_TAG "%s/%s%s%s", kube_kind_of(source.kind)->name, source.ns,
                        source.ns[0] != '\0' ? "/" : "", source.name);
    t->source_tag = kube_name_fit(t, tag, MODEL_NAME_MAX);
}

static enum err_code add_namespace(struct kube_run *t, const char *ns, struct err *e)
{
    if (ns == NULL || ns[0] == '\0' || str_eq(str_of(t->added_ns), str_of(ns)))
        return ERR_OK;
    if (kube_outputs_imply(&t->state->outputs, t->node, ns, e) != ERR_OK)
        return ERR_INVALID;
    t->added_ns = kube_run_format(t, "%s", ns);
    return ERR_OK;
}

const char *kube_run_add(struct kube_run *t, enum model_kind kind, json_t *resource)
{
    struct err e = {0};
    const struct kube_key key = kube_run_key(t);
    const char *ns =
        kind == MODEL_LISTENER
            ? json_string_value(json_array_get(json_path_get(resource, "namespaces"), 0))
            : json_path_text(resource, "namespace");
    (void)kube_run_hold(t, resource);
    if (!json_is_object(resource))
        return "is not an object";
    if (t->source_tag == NULL && kube_kind_of(key.kind)->resource != NULL)
        kube_run_set_source(t, key);
    if (t->source_tag != NULL && kind != MODEL_DOCUMENT && kind != MODEL_NAMESPACE)
        json_put(resource, "tags", json_pack("[s]", t->source_tag));
    if (kind == MODEL_ROUTE) /* a Policy or an annotation guards only the routes that it names */
        json_push(json_ensure_array(resource, "tags"),
                  json_string(RESTRICTIONS_SOURCE_TAG "kubernetes"));
    if (kind == MODEL_ROUTE || kind == MODEL_NAMESPACE)
        (void)json_ensure_object(resource, "policies");
    if ((str_eq(str_of(ns), STR("*")) || add_namespace(t, ns, &e) == ERR_OK) &&
        kube_outputs_add(&t->state->outputs, t->node, kind, resource, &e) == ERR_OK)
        return NULL;
    return kube_run_format(t, "%s", e.msg);
}

bool kube_run_keep(struct kube_run *t, enum model_kind kind, const char *ns, const char *name)
{
    const struct model_ref ref = {.kind = kind, .ns = str_of(ns), .name = str_of(name)};
    return kube_outputs_keep(&t->state->outputs, t->node, &ref) &&
           add_namespace(t, ns, NULL) == ERR_OK;
}

void kube_run_status(struct kube_run *t, json_t *status)
{
    t->wishes.status = kube_run_hold(t, status);
}

void kube_run_event(struct kube_run *t, const char *reason, const char *message)
{
    json_t *event =
        kube_run_hold(t, kube_json_from_problem((struct kube_problem){reason, message}));
    if (t->wishes.events == NULL)
        t->wishes.events = kube_run_hold(t, json_array());
    json_each (known, t->wishes.events) {
        if (json_equal(known, event) != 0)
            return;
    }
    if (json_array_size(t->wishes.events) < EVENTS_MAX)
        json_push_shared(t->wishes.events, event);
}

void kube_run_service(struct kube_run *t, json_t *desired, bool needs_write)
{
    t->wishes.service =
        kube_run_hold(t, json_pack("{s:o*, s:b}", "desired", desired, "write", needs_write));
}

void kube_run_own_object(struct kube_run *t, json_t *desired)
{
    t->wishes.own_object = kube_run_hold(t, desired);
}

/* --- a translation --- */

static void publish_result(struct kube_run *t)
{
    struct kube_node *n = t->node;
    if (t->result != n->result && json_equal(t->result, n->result) == 0)
        kube_graph_mark_readers(&t->state->graph, n, KUBE_GRAPH_RESULT);
    json_decref(n->result);
    n->result = t->result;
}

void kube_run_translate(struct kube_state *s, struct kube_node *n)
{
    const struct kube_kind *kind = kube_graph_kind(n);
    const bool exists = kind->resource != NULL ? n->object != NULL : kube_graph_is_used(n);
    struct kube_edge *old_edges = n->edges;
    struct kube_claim *old_claims = n->claims;
    struct kube_run t = {
        .state = s, .node = n, .id = (uint32_t)++s->translations, .held = json_array()};
    n->edges = NULL;
    n->claims = NULL;
    n->is_translated = exists;
    ilist_remove(&n->queued);
    if (exists)
        kind->translate(&t, object_of(&t, n));
    else
        kube_graph_mark_unused(&s->graph, n);
    for (size_t i = 0; i < t.n; i++) {
        kube_graph_post(&s->graph, n, t.v[i].to, str_of(t.v[i].text), t.id);
        free(t.v[i].text);
    }
    kube_graph_replace_edges(&s->graph, n, old_edges);
    kube_outputs_release(&s->outputs, old_claims);
    kube_report_set(&s->reports, n, &t.wishes);
    publish_result(&t);
    vec_finish(&t);
    json_decref(t.held);
}
