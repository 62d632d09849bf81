/* Change pipeline fixture: a temporary store, a commit engine with fault injection, and a fake
 * compiler, validator and workers. */
#ifndef UNIT_STATE_CHANGE_FIXTURE_H
#define UNIT_STATE_CHANGE_FIXTURE_H

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "core/io/loop.h"
#include "state/change/pipeline/change.h"
#include "state/commit/fake_engine.h"
#include "state/commit/local_engine.h"
#include "state/store/store_temp.h"
#include "testing.h"

enum { MAP = 256 * 1024 * 1024, LOG_SIZE = 4096 };

struct fixture;

struct answer {
    struct fixture *fixture;
    int calls;
    struct err error;
    uint64_t revision;
    bool created;
    json_t *stored;
    char problems[LOG_SIZE]; /* "path: text\n..." */
};

struct fixture {
    size_t size_max; /* limit for sources, compiled forms and documents; 0: the maximum */
    char dir[STORE_TEMP_SIZE];
    struct loop *loop;
    struct store *store;
    struct fake_engine *fake;
    struct change_sink *sink;
    size_t published;
    size_t conflict_at; /* the proposal after this many published changes conflicts once */
    uint64_t published_revision;
    uint64_t served;             /* revision that the workers have confirmed */
    void (*waiting)(void *user); /* a pending when_served callback, if hold_served */
    void *waiting_user;
    bool hold_served;
    change_compiled_fn held_compile; /* a pending compilation, if hold_compile */
    void *held_compile_user;
    bool hold_compile;
    size_t compiled;
    size_t validations;
    char validated[MODEL_LABEL_SIZE + 32]; /* label and document count of the last validation */
    struct answer last;                    /* result of apply() */
};

/* --- the fake host --- */

struct compile_call {
    struct loop_task task;
    struct fixture *fixture;
    char *source;
    change_compiled_fn done;
    void *user;
};

/* A source lists its imports as words, and its exports as "+name". "bad" fails to compile; "none"
 * simulates a missing compiler. */
static inline void on_compile(struct loop_task *t)
{
    struct compile_call *c = container_of(t, struct compile_call, task);
    struct model_problems problems = {0};
    struct err e = {0};
    json_t *compiled = NULL;
    if (strcmp(c->source, "bad") == 0) {
        model_problems_add(&problems, "payload", "line 3, column 7: it is bad");
    } else if (strcmp(c->source, "none") == 0) {
        (void)err_set(&e, ERR_UNAVAILABLE, "the compiler is ill");
    } else {
        json_t *imports = json_array();
        json_t *exports = json_array();
        json_t *positions = json_array();
        char *rest = c->source;
        for (char *w = strsep(&rest, " "); w != NULL; w = strsep(&rest, " ")) {
            if (*w == '+') {
                (void)json_array_append_new(exports, json_string(w + 1));
            } else if (*w != '\0') {
                (void)json_array_append_new(imports, json_string(w));
                (void)json_array_append_new(positions,
                                            json_pack("[i,i]", 1, (int)(w - c->source) + 1));
            }
        }
        compiled = json_pack("{s:s, s:o, s:o, s:o}", "js", "code", "imports", imports, "exports",
                             exports, "importPositions", positions);
    }
    c->fixture->compiled++;
    c->done(c->user, compiled, &problems, &e);
    model_problems_finish(&problems);
    free(c->source);
    free(c);
}

static inline void compile(void *user, const struct model_module *m, struct str source,
                           change_compiled_fn done, void *done_user)
{
    struct fixture *f = user;
    assert_non_null(m->name);
    if (f->hold_compile) {
        f->held_compile = done;
        f->held_compile_user = done_user;
        return;
    }
    struct compile_call *c = mem_alloc(sizeof(*c));
    *c = (struct compile_call){.task.run = on_compile,
                               .fixture = f,
                               .source = mem_dup(source.p, source.len),
                               .done = done,
                               .user = done_user};
    loop_schedule(f->loop, &c->task);
}

/* A valid schema is {"want": T}, and accepts numbers only. T "error" simulates a timeout. */
struct validate_call {
    struct loop_task task;
    struct fixture *fixture;
    json_t *problems;
    struct err error;
    change_validated_fn done;
    void *user;
};

static inline void on_validate(struct loop_task *t)
{
    struct validate_call *c = container_of(t, struct validate_call, task);
    const bool failed = c->error.code != ERR_OK;
    c->done(c->user, failed ? NULL : c->problems, failed ? &c->error : NULL);
    json_decref(c->problems);
    free(c);
}

static inline void validate(void *user, struct str ns, const char *label, const json_t *schema,
                            const json_t *documents, change_validated_fn done, void *done_user)
{
    struct fixture *f = user;
    assert_true(ns.len > 0);
    const char *want = json_string_value(json_object_get(schema, "want"));
    struct validate_call *c = mem_alloc(sizeof(*c));
    *c = (struct validate_call){.task.run = on_validate,
                                .fixture = f,
                                .problems = json_array(),
                                .done = done,
                                .user = done_user};
    (void)snprintf(f->validated, sizeof(f->validated), "%s %zu", label, json_array_size(documents));
    f->validations++;
    if (want == NULL)
        (void)json_array_append_new(c->problems, json_pack("{s:s}", "text", "schema is odd"));
    else if (strcmp(want, "error") == 0 && json_array_size(documents) > 0)
        (void)err_set(&c->error, ERR_TIMEOUT, "%s: too slow", label);
    for (size_t i = 0; want != NULL && i < json_array_size(documents); i++) {
        if (json_is_number(json_array_get(documents, i)))
            continue;
        (void)json_array_append_new(c->problems, json_pack("{s:i, s:s}", "document", (int)i, "text",
                                                           "data must be number"));
    }
    loop_schedule(f->loop, &c->task);
}

static inline void publish(void *user, const struct engine_applied *applied)
{
    struct fixture *f = user;
    f->published++;
    if (f->published == f->conflict_at)
        f->fake->conflicts = 1;
    f->published_revision = applied->revision;
}

struct served_call {
    struct loop_task task;
    struct fixture *fixture;
    uint64_t revision;
    void (*done)(void *user);
    void *user;
};

static inline void on_served(struct loop_task *t)
{
    struct served_call *c = container_of(t, struct served_call, task);
    c->fixture->served = c->revision;
    c->done(c->user);
    free(c);
}

static inline void when_served(void *user, uint64_t revision, void (*done)(void *done_user),
                               void *done_user)
{
    struct fixture *f = user;
    assert_true(f->published_revision >= revision); /* published first */
    if (f->hold_served) {
        f->waiting = done;
        f->waiting_user = done_user;
        return;
    }
    struct served_call *c = mem_alloc(sizeof(*c));
    *c = (struct served_call){
        .task.run = on_served, .fixture = f, .revision = revision, .done = done, .user = done_user};
    loop_schedule(f->loop, &c->task);
}

static inline void on_applied(void *user, const struct engine_applied *applied)
{
    struct fixture *f = user;
    change_on_applied(f->sink, applied);
}

static inline void create_sink(struct fixture *f, bool default_namespace, uint32_t pending_max)
{
    struct change_host host = {.user = f,
                               .compile = compile,
                               .validate = validate,
                               .publish = publish,
                               .when_served = when_served};
    struct change_options options = {
        .default_namespace = default_namespace,
        .conflict_retries = 3,
        .pending_max = pending_max,
        .source_max = f->size_max > 0 ? f->size_max : MODEL_SOURCE_MAX,
        .compiled_max = f->size_max > 0 ? f->size_max : 2 * ENGINE_BYTES_MAX,
        .document_max = f->size_max > 0 ? f->size_max : 2 * ENGINE_BYTES_MAX,
        .schema_max = f->size_max > 0 ? f->size_max : 2 * ENGINE_BYTES_MAX};
    f->sink = change_create(f->loop, f->store, &f->fake->engine, &host, &options);
}

static inline int setup(void **state)
{
    struct fixture *f = mem_alloc(sizeof(*f));
    struct engine *inner = NULL;
    struct local_engine_options o = {.log_keep = 1000,
                                     .history_bytes = MAP,
                                     .on_applied = fake_engine_on_applied,
                                     .user = &f->fake};
    store_temp_create(f->dir);
    f->loop = loop_create();
    if (store_open(f->dir, STORE_READ_WRITE, MAP, &f->store, NULL) != ERR_OK ||
        local_engine_create(f->loop, f->store, &o, &inner, NULL) != ERR_OK)
        return -1;
    f->fake = fake_engine_create(f->loop, inner, on_applied, f);
    create_sink(f, true, 100);
    *state = f;
    return 0;
}

static inline void on_closed(void *user)
{
    bool *closed = user;
    *closed = true;
}

static inline void close_engine(struct fixture *f)
{
    bool closed = false;
    if (f->fake == NULL)
        return;
    engine_close(&f->fake->engine, on_closed, &closed);
    while (!closed)
        loop_turn(f->loop, true);
    f->fake = NULL;
}

static inline int teardown(void **state)
{
    struct fixture *f = *state;
    close_engine(f);
    change_destroy(f->sink);
    store_close(f->store);
    loop_destroy(f->loop);
    store_temp_remove(f->dir);
    free(f);
    return 0;
}

/* --- requests --- */

static inline void on_done(void *user, const struct change_result *result)
{
    struct answer *a = user;
    struct buf text;
    a->calls++;
    a->error = result->error;
    a->revision = result->revision;
    a->created = result->created;
    a->stored = json_incref(result->stored);
    buf_init(&text, LOG_SIZE - 1);
    for (size_t i = 0; i < result->problems.n; i++)
        (void)!buf_addf(&text, "%s: %s\n", result->problems.v[i].path, result->problems.v[i].text);
    (void)snprintf(a->problems, sizeof(a->problems), "%s", buf_cstr(&text));
    buf_finish(&text);
    assert_int_equal(result->error.code == ERR_INVALID, result->problems.n > 0);
}

static inline void finish(struct answer *a)
{
    json_decref(a->stored);
    a->stored = NULL;
}

static inline void wait_for(struct answer *a)
{
    while (a->calls == 0)
        loop_turn(a->fixture->loop, true);
    assert_int_equal(a->calls, 1);
}

static inline struct change_item put_item(enum model_kind kind, const char *json, const char *path)
{
    struct err e = {0};
    struct model_problems problems = {0};
    json_t *input = json_text_parse(str_of(json), &e);
    if (input == NULL)
        fail_msg("%s: %s", json, e.msg);
    struct change_item item = {.command = CHANGE_PUT, .path = path};
    enum model_source source = kind == MODEL_DOCUMENT ? MODEL_FROM_API : MODEL_FROM_CONFIG;
    item.resource = model_decode(kind, input, source, "default", "", &problems);
    if (item.resource == NULL)
        fail_msg("%s: %s: %s", json, problems.v[0].path, problems.v[0].text);
    json_decref(input);
    return item;
}

static inline struct change_item delete_item(enum model_kind kind, const char *ns, const char *name)
{
    return (struct change_item){
        .command = CHANGE_DELETE,
        .ref = {.kind = kind,
                .ns = kind == MODEL_NAMESPACE ? STR("") : str_of(ns),
                .collection = kind == MODEL_DOCUMENT ? STR("c") : STR(""),
                .name = str_of(name)},
        .path = "",
    };
}

static inline void submit(struct fixture *f, struct change_item *items, size_t n, struct answer *a)
{
    struct change_request request = {
        .items = items, .item_count = n, .author = STR("ann"), .source = STR("admin")};
    *a = (struct answer){.fixture = f};
    change_submit(f->sink, &request, on_done, a);
    assert_int_equal(a->calls, 0);
}

static inline const struct answer *apply(struct fixture *f, struct change_item *items, size_t n)
{
    struct answer *a = &f->last;
    submit(f, items, n, a);
    wait_for(a);
    if (a->error.code == ERR_OK)
        assert_true(f->served >= a->revision);
    finish(a);
    return a;
}

static inline const struct answer *put(struct fixture *f, enum model_kind kind, const char *json)
{
    struct change_item item = put_item(kind, json, "");
    return apply(f, &item, 1);
}

static inline const struct answer *del(struct fixture *f, enum model_kind kind, const char *ns,
                                       const char *name)
{
    struct change_item item = delete_item(kind, ns, name);
    return apply(f, &item, 1);
}

static inline void must(const struct answer *a)
{
    if (a->error.code != ERR_OK)
        fail_msg("%s", a->error.msg);
}

static inline void rejected(const struct answer *a, enum err_code code, const char *text)
{
    if (a->error.code != code || strstr(a->error.msg, text) == NULL)
        fail_msg("got %d %s, not %d %s", (int)a->error.code, a->error.msg, (int)code, text);
    assert_int_equal(a->revision, 0);
}

/* Returns the parsed JSON under "kind/ns/name", or NULL. */
static inline json_t *stored(struct fixture *f, const char *path)
{
    struct store_read *r = NULL;
    struct str value = {0};
    char key[STORE_KEY_MAX];
    size_t len = strlen(path);
    for (size_t i = 0; i < len; i++)
        key[i] = path[i] == '/' ? '\0' : path[i];
    enum store_table t = strncmp(path, "document", 8) == 0 ? STORE_DOCUMENTS : STORE_RESOURCES;
    assert_int_equal(store_read_begin(f->store, &r, NULL), ERR_OK);
    json_t *json = NULL;
    if (store_get(r, t, (struct str){key, len}, &value))
        json = json_text_parse(store_value_json(value), NULL);
    store_read_close(r);
    return json;
}

static inline bool is_stored(struct fixture *f, const char *path)
{
    json_t *json = stored(f, path);
    json_decref(json);
    return json != NULL;
}

/* Returns the change-log entry of a revision. */
static inline json_t *log_entry(struct fixture *f, uint64_t revision)
{
    struct store_read *r = NULL;
    struct str value = {0};
    char key[STORE_U64_SIZE];
    store_u64_key(revision, key);
    assert_int_equal(store_read_begin(f->store, &r, NULL), ERR_OK);
    assert_true(store_get(r, STORE_LOG, (struct str){key, sizeof(key)}, &value));
    json_t *json = json_text_parse(value, NULL);
    store_read_close(r);
    assert_non_null(json);
    return json;
}

static inline const char *text_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static inline uint64_t revision_of(struct fixture *f)
{
    struct engine_status status = {0};
    engine_status_get(&f->fake->engine, &status);
    return status.revision;
}

#endif
