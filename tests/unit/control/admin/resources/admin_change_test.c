/* The admin API down to the store: the real change pipeline, with a fake compiler and fake
 * workers. */
#include "control/admin/router/admin.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "core/io/loop.h"
#include "http/mock/exchange_mem.h"
#include "state/change/pipeline/change.h"
#include "state/commit/local_engine.h"
#include "state/store/store.h"
#include "state/store/store_temp.h"
#include "testing.h"

struct chain {
    char dir[STORE_TEMP_SIZE];
    struct loop *loop;
    struct store *store;
    struct engine *engine;
    struct change_sink *changes;
    struct admin *admin;
    struct exchange *x;
    json_t *json;
    const char *condition; /* name and value of the next request's extra header */
    const char *etag;
    uint64_t published;
    bool closed;
    bool hold; /* the workers do not confirm yet */
    void (*held)(void *user);
    void *held_user;
};

static void on_applied(void *user, const struct engine_applied *applied)
{
    struct chain *c = user;
    change_on_applied(c->changes, applied);
}

/* A module that contains "broken" does not compile. */
struct compilation {
    struct loop_task task;
    bool broken;
    change_compiled_fn done;
    void *user;
};

static void finish_compilation(struct loop_task *t)
{
    struct compilation *k = container_of(t, struct compilation, task);
    struct model_problems problems = {0};
    json_t *compiled = NULL;
    if (k->broken)
        model_problems_add(&problems, "payload", "1:5: an error");
    else
        compiled = json_pack("{s:[], s:[], s:s}", "exports", "imports", "code", "");
    k->done(k->user, compiled, &problems, NULL);
    model_problems_finish(&problems);
    free(k);
}

static void compile(void *user, const struct model_module *m, struct str source,
                    change_compiled_fn done, void *done_user)
{
    struct chain *c = user;
    struct compilation *k = mem_alloc(sizeof(*k));
    (void)m;
    k->task.run = finish_compilation;
    k->broken = str_contains(source, STR("broken"));
    k->done = done;
    k->user = done_user;
    loop_schedule(c->loop, &k->task);
}

static void publish(void *user, const struct engine_applied *applied)
{
    struct chain *c = user;
    c->published = applied->revision;
}

struct confirmation {
    struct loop_task task;
    void (*done)(void *user);
    void *user;
};

static void confirm(struct loop_task *t)
{
    struct confirmation *k = container_of(t, struct confirmation, task);
    k->done(k->user);
    free(k);
}

static void when_served(void *user, uint64_t revision, void (*done)(void *done_user),
                        void *done_user)
{
    struct chain *c = user;
    (void)revision;
    if (c->hold) {
        c->held = done;
        c->held_user = done_user;
        return;
    }
    struct confirmation *k = mem_alloc(sizeof(*k));
    k->task.run = confirm;
    k->done = done;
    k->user = done_user;
    loop_schedule(c->loop, &k->task);
}

static bool is_ready(void *user)
{
    (void)user;
    return true;
}

static void on_closed(void *user)
{
    struct chain *c = user;
    c->closed = true;
}

static void chain_init(struct chain *c)
{
    struct err e = {0};
    *c = (struct chain){0};
    log_configure(&(struct log_setup){.level = LOG_OFF});
    store_temp_create(c->dir);
    c->loop = loop_create();
    if (store_open(c->dir, STORE_READ_WRITE, 1 << 26, &c->store, &e) != ERR_OK)
        fail_msg("%s", e.msg);
    struct local_engine_options local = {.log_keep = 100, .on_applied = on_applied, .user = c};
    assert_int_equal(local_engine_create(c->loop, c->store, &local, &c->engine, &e), ERR_OK);
    struct change_host host = {
        .user = c, .compile = compile, .publish = publish, .when_served = when_served};
    struct change_options changes = {.default_namespace = true,
                                     .conflict_retries = 4,
                                     .pending_max = 10,
                                     .source_max = 10000,
                                     .compiled_max = 10000,
                                     .document_max = 10000};
    c->changes = change_create(c->loop, c->store, c->engine, &host, &changes);
    struct admin_options options = {.store = c->store,
                                    .changes = c->changes,
                                    .auth = {.x_forwarded_for_depth = -1},
                                    .default_namespace = true,
                                    .body_max = 100000,
                                    .version = "1",
                                    .ready = is_ready};
    c->admin = admin_create(&options);
}

static void clear_response(struct chain *c)
{
    exchange_mem_destroy(c->x);
    json_decref(c->json);
    c->x = NULL;
    c->json = NULL;
}

static void chain_finish(struct chain *c)
{
    clear_response(c);
    admin_destroy(c->admin);
    engine_close(c->engine, on_closed, c);
    while (!c->closed)
        loop_turn(c->loop, true);
    change_destroy(c->changes);
    store_close(c->store);
    loop_destroy(c->loop);
    store_temp_remove(c->dir);
}

static void begin(struct chain *c, const char *method, const char *target, const char *body)
{
    struct http_header v[] = {
        {str_of(c->condition), str_of(c->etag), http_head_header_id(str_of(c->condition))}};
    struct http_head head = {.method = str_of(method),
                             .target = str_of(target),
                             .version = HTTP_1_1,
                             .headers = {.v = v, .n = c->condition != NULL, .cap = 1},
                             .content_length = body != NULL ? (int64_t)strlen(body) : 0,
                             .no_body = body == NULL};
    clear_response(c);
    c->x = exchange_mem_create(&head, 1 << 20);
    admin_handle(c->admin, c->x);
    if (body != NULL) {
        char *copy = mem_strdup(body);
        for (char *p = copy; *p != '\0'; p++)
            *p = *p == '\'' ? '"' : *p;
        exchange_mem_data(c->x, str_of(copy));
        exchange_mem_end(c->x, NULL);
        free(copy);
    }
    (void)exchange_mem_run(c->x);
}

static unsigned send_request(struct chain *c, const char *method, const char *target,
                             const char *body)
{
    struct err e = {0};
    begin(c, method, target, body);
    while (exchange_mem_sent(c->x)->head == NULL)
        loop_turn(c->loop, true);
    (void)exchange_mem_run(c->x);
    c->json = json_text_parse(buf_str(&exchange_mem_sent(c->x)->data), &e);
    assert_true(c->json != NULL || exchange_mem_sent(c->x)->head->status == 304);
    return exchange_mem_sent(c->x)->head->status;
}

static unsigned send_with_header(struct chain *c, const char *condition, const char *etag,
                                 const char *method, const char *target, const char *body)
{
    c->condition = condition;
    c->etag = etag;
    const unsigned status = send_request(c, method, target, body);
    c->condition = NULL;
    return status;
}

static void assert_etag(const struct chain *c, const char *wanted)
{
    const struct http_header *f =
        http_head_find_name(&exchange_mem_sent(c->x)->head->headers, STR("ETag"));
    assert_str(f != NULL ? f->value : STR("none"), wanted);
}

static const char *text_at(const struct chain *c, const char *object, const char *name)
{
    const json_t *data = json_object_get(c->json, object);
    return json_string_value(name != NULL ? json_object_get(data, name) : data);
}

static void test_resource_lifecycle(void **state)
{
    (void)state;
    struct chain c;
    chain_init(&c);
    static const char service[] = "{'name':'s','urls':['http://127.0.0.1:1']}";
    assert_int_equal(send_request(&c, "PUT", "/api/v1/service", service), 201);
    assert_string_equal(text_at(&c, "data", "name"), "s");
    assert_int_equal(c.published, 1);
    static const char other[] = "{'name':'s','urls':['http://127.0.0.1:2']}";
    assert_int_equal(send_request(&c, "PUT", "/api/v1/service", other), 200);
    static const char route[] = "{'paths':['/a/{x}'],'methods':['GET'],'service':'s'}";
    assert_int_equal(send_request(&c, "PUT", "/api/v1/route/r", route), 201);
    assert_int_equal(send_request(&c, "GET", "/api/v1/route/default/r", NULL), 200);
    assert_string_equal(text_at(&c, "data", "service"), "s");

    /* Rejected changes name the dependents or the problem's path, and change nothing. */
    assert_int_equal(send_request(&c, "DELETE", "/api/v1/service/s", NULL), 409);
    assert_non_null(strstr(text_at(&c, "error", NULL), "default/r"));
    assert_int_equal(send_request(&c, "PUT", "/api/v1/route/q",
                                  "{'paths':['/b'],'methods':['GET'],'service':'none'}"),
                     400);
    const json_t *problem = json_array_get(json_object_get(c.json, "errors"), 0);
    assert_string_equal(json_string_value(json_object_get(problem, "path")), "service");
    assert_int_equal(
        send_request(&c, "PUT", "/api/v1/route/q", "{'paths':['/a/{y}'],'methods':['GET']}"), 400);
    assert_int_equal(send_request(&c, "GET", "/api/v1/route/q", NULL), 404);
    assert_int_equal(c.published, 3);

    assert_int_equal(send_request(&c, "DELETE", "/api/v1/route", "{'name':'r'}"), 200);
    assert_int_equal(send_request(&c, "DELETE", "/api/v1/route", "{'name':'r'}"), 404);
    assert_int_equal(send_request(&c, "DELETE", "/api/v1/service/s", NULL), 200);
    assert_int_equal(send_request(&c, "GET", "/api/v1/service", NULL), 200);
    assert_int_equal(json_integer_value(json_object_get(c.json, "count")), 0);
    chain_finish(&c);
}

static void test_modules(void **state)
{
    (void)state;
    struct chain c;
    chain_init(&c);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/module/m", "{'payloadRaw':'let a = 1;'}"),
                     201);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/module/m", "{'payloadRaw':'broken'}"), 400);
    assert_string_equal(text_at(&c, "error", NULL), "payload: 1:5: an error");
    assert_int_equal(send_request(&c, "GET", "/api/v1/module/m", NULL), 200);
    assert_string_equal(text_at(&c, "data", "payload"), "bGV0IGEgPSAxOw==");
    assert_null(json_object_get(json_object_get(c.json, "data"), "compiled"));
    chain_finish(&c);
}

static void test_documents(void **state)
{
    (void)state;
    struct chain c;
    chain_init(&c);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/document/1?collection=c", "{'a':1}"), 400);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/collection/c", NULL), 201);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/document/1?collection=c", "{'a':1}"), 201);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/document/default/c/1", "{'data':{'a':2}}"),
                     200);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/document/2?collection=c", "null"), 201);
    assert_int_equal(send_request(&c, "GET", "/api/v1/document?collection=c", NULL), 200);
    assert_int_equal(json_integer_value(json_object_get(c.json, "count")), 2);
    assert_int_equal(send_request(&c, "DELETE", "/api/v1/document/default/c/1", NULL), 200);
    assert_int_equal(send_request(&c, "DELETE", "/api/v1/document/default/c/1", NULL), 404);
    assert_int_equal(send_request(&c, "DELETE", "/api/v1/document?collection=c", NULL), 200);
    assert_int_equal(send_request(&c, "GET", "/api/v1/document?collection=c", NULL), 200);
    assert_int_equal(json_integer_value(json_object_get(c.json, "count")), 0);
    chain_finish(&c);
}

static void test_change_log(void **state)
{
    (void)state;
    struct chain c;
    chain_init(&c);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/secret/k", "{'data':'hidden'}"), 201);
    assert_int_equal(send_request(&c, "DELETE", "/api/v1/secret/k", NULL), 200);
    assert_int_equal(send_request(&c, "GET", "/api/v1/changelog", NULL), 200);
    assert_false(str_contains(buf_str(&exchange_mem_sent(c.x)->data), STR("hidden")));
    const json_t *entries = json_object_get(c.json, "data");
    const json_t *newest = json_array_get(entries, 0);
    assert_int_equal(json_array_size(entries), 2);
    assert_int_equal(json_integer_value(json_object_get(newest, "revision")), 2);
    assert_string_equal(json_string_value(json_object_get(newest, "cmd")), "delete_secret");
    char id[64];
    (void)snprintf(id, sizeof(id), "%s", json_string_value(json_object_get(newest, "id")));
    assert_int_equal(send_request(&c, "GET", "/changelog", NULL), 200);
    assert_int_equal(json_integer_value(json_object_get(c.json, "count")), 2);
    assert_string_equal(text_at(&c, "latest", NULL), id);
    assert_string_not_equal(text_at(&c, "hash", NULL), "0");
    chain_finish(&c);
}

static void test_etags(void **state)
{
    (void)state;
    struct chain c;
    chain_init(&c);
    static const char target[] = "/api/v1/secret/k";
    assert_int_equal(send_request(&c, "PUT", target, "{'data':'a'}"), 201);
    assert_etag(&c, "\"1\"");
    assert_int_equal(send_request(&c, "PUT", "/api/v1/secret/other", "{'data':'a'}"), 201);
    assert_int_equal(send_request(&c, "PUT", target, "{'data':'a'}"), 200); /* unchanged */
    assert_etag(&c, "\"1\"");
    assert_int_equal(send_request(&c, "GET", target, NULL), 200);
    assert_etag(&c, "\"1\"");
    assert_int_equal(c.published, 2);
    assert_int_equal(send_with_header(&c, "If-None-Match", "\"7\", W/\"1\"", "GET", target, NULL),
                     304);
    assert_etag(&c, "\"1\"");
    assert_int_equal(send_with_header(&c, "If-None-Match", "\"2\"", "GET", target, NULL), 200);
    assert_int_equal(send_request(&c, "GET", "/api/v1/secret/none", NULL), 404);
    assert_etag(&c, "none");
    chain_finish(&c);
}

static void test_preconditions(void **state)
{
    (void)state;
    static const struct {
        const char *method;
        const char *condition;
        const char *etag;
        const char *name;
        unsigned status;
        const char *response_etag; /* the response's ETag */
    } ROWS[] = {
        {"PUT", "If-Match", "*", "k", 412, "none"},
        {"PUT", "If-Match", "\"1\"", "k", 412, "none"},
        {"PUT", "If-None-Match", "*", "k", 201, "\"1\""},
        {"PUT", "If-None-Match", "*", "k", 412, "\"1\""},
        {"PUT", "If-Match", "\"2\"", "k", 412, "\"1\""},
        {"PUT", "if-match", "W/\"1\"", "k", 200, "\"2\""},
        {"PUT", "If-Match", "*", "k", 200, "\"3\""},
        {"PUT", "If-Match", "3", "k", 400, "none"},
        {"PUT", "If-Match", "\"3\", \"4\"", "k", 400, "none"},
        {"PUT", "If-None-Match", "\"3\"", "k", 400, "none"},
        {"DELETE", "If-Match", "\"2\"", "k", 412, "\"3\""},
        {"DELETE", "If-Match", "\"3\"", "k", 200, "none"},
        {"DELETE", "If-Match", "\"3\"", "k", 404, "none"},
    };
    struct chain c;
    chain_init(&c);
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        char body[32];
        (void)snprintf(body, sizeof(body), "{'data':'%zu'}", i);
        const bool put = strcmp(ROWS[i].method, "PUT") == 0;
        const unsigned status =
            send_with_header(&c, ROWS[i].condition, ROWS[i].etag, ROWS[i].method,
                             "/api/v1/secret/k", put ? body : NULL);
        if (status != ROWS[i].status)
            fail_msg("row %zu: %u %s", i, status, text_at(&c, "error", NULL));
        assert_etag(&c, ROWS[i].response_etag);
        const char *shown = text_at(&c, "data", "data");
        if (status == 412 && strcmp(ROWS[i].response_etag, "none") != 0)
            assert_string_equal(shown, MODEL_REDACTED);
    }
    chain_finish(&c);
}

/* A failed precondition does not reveal a private document. */
static void test_private_documents_stay_private(void **state)
{
    (void)state;
    struct chain c;
    chain_init(&c);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/collection/p", "{'visibility':'private'}"),
                     201);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/collection/o", NULL), 201);
    static const char *const targets[] = {"/api/v1/document/default/p/1",
                                          "/api/v1/document/default/o/1"};
    for (size_t i = 0; i < ARRAY_LEN(targets); i++) {
        assert_int_equal(send_request(&c, "PUT", targets[i], "{'data':'seen'}"), 201);
        assert_int_equal(
            send_with_header(&c, "If-None-Match", "*", "PUT", targets[i], "{'data':1}"), 412);
        assert_int_equal(json_is_null(json_object_get(c.json, "data")), i == 0);
    }
    assert_int_equal(
        send_with_header(&c, "If-Match", "*", "DELETE", "/api/v1/document?collection=o", NULL),
        400);
    chain_finish(&c);
}

static void test_patches(void **state)
{
    (void)state;
    static const struct {
        const char *condition;
        const char *value;
        const char *target;
        const char *patch;
        unsigned status;
        const char *has; /* expected in the response */
    } ROWS[] = {
        {NULL, NULL, "secret/k", "{'tags':['b']}", 200, "\"tags\":[\"b\"]"},
        {NULL, NULL, "secret/k?consistency=all", "{}", 200, "\"behind\":[]"},
        {NULL, NULL, "secret/k?consistency=linearizable", "{}", 400, "expected all"},
        {NULL, NULL, "secret/default/k", "{'data':'**redacted**','tags':null}", 200, "redacted"},
        {NULL, NULL, "secret", "{'name':'k','tags':['b']}", 200, "\"tags\":[\"b\"]"},
        {NULL, NULL, "secret/none", "{}", 404, "secret default/none: not found"},
        {NULL, NULL, "secret/k", "{'name':'other'}", 400, "but \\\"k\\\" in the path"},
        {NULL, NULL, "secret/k", "{'name':null}", 400, "name: expected a string"},
        {NULL, NULL, "secret/k", "{'data':null}", 400, "data: is required"},
        {NULL, NULL, "secret/k", "{'dada':1}", 400, "did you mean data?"},
        {NULL, NULL, "secret/k", "[]", 400, "must be a JSON object"},
        {"Content-Type", "application/json-patch+json", "secret/k", "[]", 415, "merge-patch"},
        {"If-Match", "\"1\"", "secret/k", "{'data':'x'}", 412, "\"tags\":[\"b\"]"},
        {"If-None-Match", "*", "secret/k", "{'data':'x'}", 412, "already exists"},
        {"If-Match", "*", "secret/k", "{'tags':['c']}", 200, "\"tags\":[\"c\"]"},
        {NULL, NULL, "document/1?collection=c", "{'a':{'b':null,'d':4}}", 200,
         "\"data\":{\"a\":{\"c\":2,\"d\":4}}"},
        {NULL, NULL, "document/default/c/1", "{'data':{'a':5}}", 200, "\"data\":{\"a\":5}"},
        {NULL, NULL, "document/default/p/1", "{}", 403, "collection is private"},
    };
    struct chain c;
    chain_init(&c);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/secret/k", "{'data':'hush','tags':['a']}"),
                     201);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/collection/c", NULL), 201);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/collection/p", "{'visibility':'private'}"),
                     201);
    static const char document[] = "{'data':{'a':{'b':1,'c':2}}}";
    assert_int_equal(send_request(&c, "PUT", "/api/v1/document/default/c/1", document), 201);
    assert_int_equal(send_request(&c, "PUT", "/api/v1/document/default/p/1", document), 201);
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        char target[64];
        (void)snprintf(target, sizeof(target), "/api/v1/%s", ROWS[i].target);
        const unsigned status =
            send_with_header(&c, ROWS[i].condition, ROWS[i].value, "PATCH", target, ROWS[i].patch);
        const struct str body = buf_str(&exchange_mem_sent(c.x)->data);
        if (status != ROWS[i].status || !str_contains(body, str_of(ROWS[i].has)))
            fail_msg("row %zu: %u %.*s", i, status, STR_ARG(body));
    }
    /* The secret's value is unchanged. */
    struct store_read *read = NULL;
    struct str value = {0};
    assert_int_equal(store_read_begin(c.store, &read, NULL), ERR_OK);
    assert_true(store_get(read, STORE_RESOURCES, STR("secret\0default\0k"), &value));
    assert_true(str_contains(value, STR("\"data\":\"hush\"")));
    store_read_close(read);
    chain_finish(&c);
}

/* Each row is a request; some are retries. */
static void test_idempotency_keys(void **state)
{
    (void)state;
    static const struct {
        const char *key;
        const char *method;
        const char *target;
        const char *body;
        unsigned status;
        const char *etag;
        const char *has; /* expected in the response */
    } ROWS[] = {
        {"a", "PUT", "secret/k", "{'data':'1','tags':['x']}", 201, "\"1\"", "[\"x\"]"},
        {NULL, "PUT", "secret/k", "{'data':'2','tags':['y']}", 200, "\"2\"", "[\"y\"]"},
        {"\"a\"", "PUT", "secret/k", "{'data':'1','tags':['x']}", 201, "\"1\"", "[\"x\"]"},
        {"a", "PUT", "secret/k", "{'data':'3'}", 422, "none", "another request"},
        {"a", "PUT", "secret/other", "{'data':'1','tags':['x']}", 422, "none", "another request"},
        {NULL, "GET", "secret/k", NULL, 200, "\"2\"", "[\"y\"]"},
        {"same", "PUT", "secret/k", "{'data':'2','tags':['y']}", 200, "\"2\"", "[\"y\"]"},
        {NULL, "PATCH", "secret/k", "{'tags':['z']}", 200, "\"4\"", "[\"z\"]"},
        {"same", "PUT", "secret/k", "{'data':'2','tags':['y']}", 200, "\"2\"", "[\"y\"]"},
        {"p", "PATCH", "secret/k", "{'tags':['p']}", 200, "\"5\"", "[\"p\"]"},
        {"wrong", "PUT", "secret/k", "{'data':null}", 400, "none", "data"},
        {"wrong", "PUT", "secret/k", "{'data':'4'}", 200, "\"6\"",
         "redacted"}, /* the failed request did not use up the key */
        {"d", "DELETE", "secret/k", NULL, 200, "none", "null"},
        {"d", "DELETE", "secret/k", NULL, 200, "none", "null"},
        {"p", "PATCH", "secret/k", "{'tags':['p']}", 200, "\"5\"", "[\"p\"]"},
        {"t", "PUT", "token/t", "{'roles':{'*':'viewer'}}", 201, "\"8\"", "\"token\""},
        {"t", "PUT", "token/t", "{'roles':{'*':'viewer'}}", 409, "none", "only once"},
        {"", "DELETE", "secret/k", NULL, 400, "none", "expected 1 to 255"},
        {"x", "POST", "apply", "{'namespaces':[{'name':'n'}]}", 200, "none", "it was ignored"},
    };
    struct chain c;
    chain_init(&c);
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        char target[64];
        (void)snprintf(target, sizeof(target), "/api/v1/%s", ROWS[i].target);
        const unsigned status = send_with_header(&c, ROWS[i].key != NULL ? "Idempotency-Key" : NULL,
                                                 ROWS[i].key, ROWS[i].method, target, ROWS[i].body);
        const struct str body = buf_str(&exchange_mem_sent(c.x)->data);
        if (status != ROWS[i].status || !str_contains(body, str_of(ROWS[i].has)))
            fail_msg("row %zu: %u %.*s", i, status, STR_ARG(body));
        assert_etag(&c, ROWS[i].etag);
    }
    /* The change log has each change once. */
    assert_int_equal(send_request(&c, "GET", "/api/v1/changelog", NULL), 200);
    assert_int_equal(json_integer_value(json_object_get(c.json, "count")), 8);
    chain_finish(&c);
}

/* The change persists if the client disconnects before the workers confirm. */
static void test_client_disconnects(void **state)
{
    (void)state;
    struct chain c;
    chain_init(&c);
    c.hold = true;
    begin(&c, "PUT", "/api/v1/namespace/n", "{}");
    while (c.held == NULL)
        loop_turn(c.loop, true);
    assert_null(exchange_mem_sent(c.x)->head);
    exchange_reset(c.x, EXCHANGE_SHUTDOWN); /* as the server does when it drops a request */
    (void)exchange_mem_run(c.x);
    assert_true(c.x->done);
    c.hold = false;
    c.held(c.held_user);
    loop_turn(c.loop, false);
    assert_int_equal(send_request(&c, "GET", "/api/v1/namespace/n", NULL), 200);
    chain_finish(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_resource_lifecycle),
        cmocka_unit_test(test_modules),
        cmocka_unit_test(test_documents),
        cmocka_unit_test(test_change_log),
        cmocka_unit_test(test_client_disconnects),
        cmocka_unit_test(test_etags),
        cmocka_unit_test(test_preconditions),
        cmocka_unit_test(test_private_documents_stay_private),
        cmocka_unit_test(test_patches),
        cmocka_unit_test(test_idempotency_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
