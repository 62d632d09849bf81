#include "state/change/apply/change_apply.h"
#include "state/change/apply/change_history.h"
#include "state/change/fixture.h"

/* The result of an apply. */
struct outcome {
    struct fixture *fixture;
    int calls;
    struct err error;
    char problem[LOG_SIZE];
    json_t *plan;
};

static void on_outcome(void *user, const struct change_apply_result *result)
{
    struct outcome *o = user;
    o->calls++;
    o->error = result->error;
    o->plan = json_incref(result->plan);
    if (result->problems->n > 0)
        (void)snprintf(o->problem, sizeof(o->problem), "%s: %s", result->problems->v[0].path,
                       result->problems->v[0].text);
}

/* lists uses ' for ". */
static void begin(struct outcome *o, struct fixture *f, struct change_apply_request request,
                  const char *lists)
{
    struct err e = {0};
    char *copy = mem_strdup(lists);
    for (char *p = copy; *p != '\0'; p++)
        *p = *p == '\'' ? '"' : *p;
    request.lists = json_text_parse(str_of(copy), &e);
    if (request.lists == NULL)
        fail_msg("%s: %s", lists, e.msg);
    request.default_ns = STR("default");
    request.source = STR("admin");
    *o = (struct outcome){.fixture = f};
    change_apply(f->sink, f->store, &request, on_outcome, o);
    json_decref(request.lists);
    free(copy);
}

static void wait_until_done(struct outcome *o)
{
    while (o->calls == 0)
        loop_turn(o->fixture->loop, true);
    assert_int_equal(o->calls, 1);
}

/* Expects success with these counts: "create update delete join unchanged". */
static void expect(struct fixture *f, struct change_apply_request request, const char *lists,
                   const char *counts)
{
    static const char *const names[] = {"create", "update", "delete", "join", "unchanged"};
    struct outcome o;
    struct buf got;
    begin(&o, f, request, lists);
    wait_until_done(&o);
    if (o.error.code != ERR_OK)
        fail_msg("%s: %s %s", lists, o.error.msg, o.problem);
    buf_init(&got, LOG_SIZE);
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        assert_true(buf_addf(&got, "%s%lld", i > 0 ? " " : "",
                             json_integer_value(json_object_get(o.plan, names[i]))));
    assert_str(buf_str(&got), counts);
    buf_finish(&got);
    json_decref(o.plan);
}

#define SET(name)                                                                                  \
    (struct change_apply_request)                                                                  \
    {                                                                                              \
        .set = STR(name)                                                                           \
    }
#define PRUNE(name)                                                                                \
    (struct change_apply_request)                                                                  \
    {                                                                                              \
        .set = STR(name), .prune = true, .allow_empty = true                                       \
    }
#define SECRET(name, data) "{'secrets':[{'name':'" name "','data':'" data "'}]}"

static void test_equal_sources_are_compiled_once(void **state)
{
    struct fixture *f = *state;
    expect(f, SET("a"),
           "{'modules':[{'name':'a','payloadRaw':'dgate'},{'name':'b','payloadRaw':'+x'},"
           "{'name':'c','payloadRaw':'dgate'},{'name':'d','payloadRaw':'+x'}]}",
           "4 0 0 0 0");
    assert_int_equal(f->compiled, 2);
}

static void test_only_what_differs_is_written(void **state)
{
    struct fixture *f = *state;
    static const char lists[] = "{'modules':[{'name':'m','payloadRaw':'dgate'}],"
                                "'secrets':[{'name':'k','data':'x'}]}";
    expect(f, SET("a"), lists, "2 0 0 0 0");
    expect(f, SET("a"), lists, "0 0 0 0 2");
    assert_int_equal(f->compiled, 1);
    assert_int_equal(f->fake->proposals, 1);
    expect(f, SET("a"), SECRET("k", "y"), "0 1 0 0 0");
    expect(f, SET("b"), "{'collections':[{'name':'c'}]}", "1 0 0 0 0");
    expect(f, PRUNE("a"), SECRET("k", "y"), "0 0 1 0 1");
    assert_false(is_stored(f, "module/default/m"));
    assert_true(is_stored(f, "collection/default/c"));
}

static void test_omitted_secrets_keep_their_value(void **state)
{
    struct fixture *f = *state;
    expect(f, SET(""), SECRET("k", "hush"), "1 0 0 0 0");
    static const char *const kept[] = {"", "'data':null,", "'DATA':'**redacted**',"};
    for (size_t i = 0; i < ARRAY_LEN(kept); i++) {
        char lists[128];
        (void)snprintf(lists, sizeof(lists), "{'secrets':[{'name':'k',%s'tags':['%zu']}]}", kept[i],
                       i);
        expect(f, SET(""), lists, "0 1 0 0 0");
        json_t *json = stored(f, "secret/default/k");
        assert_string_equal(text_of(json, "data"), "hush");
        json_decref(json);
    }
    struct outcome o;
    begin(&o, f, SET(""), "{'secrets':[{'name':'none'}]}");
    wait_until_done(&o);
    assert_string_equal(o.problem,
                        "secrets[0].data: is required: the server has no value for the secret "
                        "none; run dgate secret create none data@=-");
    assert_null(o.plan);
}

/* A write between plan and commit causes replanning, which fails if a plan hash was given. */
static void test_concurrent_write_replans(void **state)
{
    struct fixture *f = *state;
    struct outcome o;
    static struct answer other;
    expect(f, SET("a"), SECRET("k", "1"), "1 0 0 0 0");
    struct change_apply_request request = SET("a");
    for (int has_plan_hash = 0; has_plan_hash < 2; has_plan_hash++) {
        char plan[CHANGE_APPLY_PLAN_SIZE] = "";
        char data[64];
        if (has_plan_hash) {
            struct change_apply_request dry_run = request;
            dry_run.dry_run = true;
            begin(&o, f, dry_run, SECRET("k", "4"));
            wait_until_done(&o);
            (void)snprintf(plan, sizeof(plan), "%s", text_of(o.plan, "plan"));
            json_decref(o.plan);
        }
        request.plan = str_of(plan);
        (void)snprintf(data, sizeof(data), "{\"name\":\"k\",\"data\":\"other%d\"}", has_plan_hash);
        struct change_item item = put_item(MODEL_SECRET, data, "");
        submit(f, &item, 1, &other);
        begin(&o, f, request, has_plan_hash ? SECRET("k", "4") : SECRET("k", "3"));
        wait_until_done(&o);
        wait_for(&other);
        finish(&other);
        assert_int_equal(o.error.code, has_plan_hash ? ERR_CHANGED : ERR_OK);
        assert_non_null(o.plan);
        assert_string_not_equal(text_of(o.plan, "plan"), plan);
        json_decref(o.plan);
        json_t *json = stored(f, "secret/default/k");
        assert_string_equal(text_of(json, "data"), has_plan_hash ? "other1" : "3");
        json_decref(json);
    }
}

/* A restore also deletes what was written between its plan and its commit. */
static void test_a_restore_has_the_whole_state(void **state)
{
    struct fixture *f = *state;
    struct outcome o;
    static struct answer other;
    static const char lists[] = "{'secrets':[{'name':'k','namespace':'default','data':'x'}]}";
    const struct change_apply_request request = {.is_restore = true};
    must(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"y\"}"));
    struct change_item item = put_item(MODEL_SECRET, "{\"name\":\"new\",\"data\":\"z\"}", "");
    submit(f, &item, 1, &other);
    begin(&o, f, request, lists);
    wait_until_done(&o);
    wait_for(&other);
    finish(&other);
    if (o.error.code != ERR_OK)
        fail_msg("%s %s", o.error.msg, o.problem);
    assert_int_equal(json_integer_value(json_object_get(o.plan, "delete")), 1);
    assert_false(is_stored(f, "secret/default/new"));
    json_decref(o.plan);
}

/* A client that writes continuously. */
struct writer {
    struct fixture *fixture;
    unsigned count;
    bool should_stop;
    bool has_ended;
};

static void write_again(void *user, const struct change_result *result)
{
    struct writer *w = user;
    char data[64];
    if (w->should_stop) {
        w->has_ended = true;
        return;
    }
    assert_true(result == NULL || result->error.code == ERR_OK);
    (void)snprintf(data, sizeof(data), "{\"name\":\"busy\",\"data\":\"%u\"}", w->count++);
    struct change_item item = put_item(MODEL_SECRET, data, "");
    const struct change_request request = {.items = &item, .item_count = 1, .source = STR("admin")};
    change_submit(w->fixture->sink, &request, write_again, w);
}

static void test_a_restore_among_many_changes(void **state)
{
    struct fixture *f = *state;
    struct outcome o;
    struct writer w = {.fixture = f};
    write_again(&w, NULL);
    begin(&o, f, (struct change_apply_request){.is_restore = true},
          "{'modules':[{'name':'m','namespace':'default','payload':'ZGdhdGU='}]}");
    wait_until_done(&o);
    w.should_stop = true;
    while (!w.has_ended)
        loop_turn(f->loop, true);
    if (o.error.code != ERR_OK)
        fail_msg("%s %s", o.error.msg, o.problem);
    assert_true(is_stored(f, "module/default/m"));
    json_decref(o.plan);
}

/* Destroying the sink waits for the planning thread, and nothing is changed. */
static void test_a_restore_ends_with_the_sink(void **state)
{
    struct fixture *f = *state;
    struct outcome o;
    begin(&o, f, (struct change_apply_request){.is_restore = true},
          "{'modules':[{'name':'m','namespace':'default','payload':'ZGdhdGU='}]}");
    change_destroy(f->sink);
    f->sink = NULL;
    wait_until_done(&o);
    assert_int_equal(o.error.code, ERR_CANCELED);
    assert_false(is_stored(f, "module/default/m"));
}

/* Two sets claim one resource: the second sees the first one's membership. */
static void test_members_are_guarded(void **state)
{
    struct fixture *f = *state;
    struct outcome one;
    struct outcome two;
    must(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}"));
    begin(&one, f, SET("one"), SECRET("k", "x"));
    begin(&two, f, SET("two"), SECRET("k", "x"));
    wait_until_done(&one);
    wait_until_done(&two);
    assert_int_equal(one.error.code, ERR_OK);
    assert_int_equal(two.error.code, ERR_INVALID);
    assert_string_equal(two.problem,
                        "secrets[0]: secret default/k belongs to the set one; use adopt "
                        "to move it to two");
    json_decref(one.plan);
    assert_null(two.plan);

    /* A resource that leaves the set concurrently is not pruned. */
    struct change_apply_request take = SET("two");
    take.adopt = true;
    begin(&two, f, take, SECRET("k", "x"));
    begin(&one, f, PRUNE("one"), "{}");
    wait_until_done(&one);
    wait_until_done(&two);
    assert_int_equal(one.error.code, ERR_OK);
    assert_int_equal(json_integer_value(json_object_get(one.plan, "delete")), 0);
    assert_true(is_stored(f, "secret/default/k"));
    json_decref(one.plan);
    json_decref(two.plan);
}

/* A member that is deleted directly leaves its set. */
static void test_deleted_member_leaves_its_set(void **state)
{
    struct fixture *f = *state;
    expect(f, SET("a"), "{'collections':[{'name':'c'}]}", "1 0 0 0 0");
    expect(f, SET("a"), "{'documents':[{'id':'1','collection':'c','data':1}]}", "1 0 0 0 0");
    must(del(f, MODEL_DOCUMENT, "default", "")); /* all */
    must(del(f, MODEL_COLLECTION, "default", "c"));
    must(put(f, MODEL_COLLECTION, "{\"name\":\"c\"}"));
    must(put(f, MODEL_DOCUMENT, "{\"id\":\"1\",\"collection\":\"c\",\"data\":1}"));
    expect(f, PRUNE("a"), "{}", "0 0 0 0 0");
}

static void roll_back(struct fixture *f, struct change_apply_request request, const char *problem)
{
    struct outcome o = {.fixture = f};
    request.source = STR("rollback");
    change_apply(f->sink, f->store, &request, on_outcome, &o);
    wait_until_done(&o);
    assert_string_equal(o.problem, problem);
    json_decref(o.plan);
}

static void test_rollback(void **state)
{
    struct fixture *f = *state;
    must(put(f, MODEL_MODULE, "{\"name\":\"m\",\"payloadRaw\":\"dgate\"}"));
    must(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"1\"}"));
    must(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"3\"}"));
    must(del(f, MODEL_MODULE, "default", "m"));
    must(put(f, MODEL_SECRET, "{\"name\":\"new\",\"data\":\"5\"}"));
    roll_back(f, (struct change_apply_request){.undo = 2},
              "secret default/k: was modified by a later change");
    roll_back(f, (struct change_apply_request){.to = 99},
              "to: must be 0 to 5, the range of the history");
    roll_back(f, (struct change_apply_request){.undo = 4}, "");
    assert_true(is_stored(f, "module/default/m"));
    roll_back(f, (struct change_apply_request){.to = 2}, "");
    assert_false(is_stored(f, "secret/default/new"));
    json_t *json = stored(f, "secret/default/k");
    assert_string_equal(text_of(json, "data"), "1");
    json_decref(json);

    const struct change_history_filter filter = {.resource = STR("secret"), .limit = 1};
    struct store_read *read = NULL;
    uint64_t count = 0;
    assert_int_equal(store_read_begin(f->store, &read, NULL), ERR_OK);
    json_t *page = change_history_page(read, &filter, &count);
    store_read_close(read);
    assert_int_equal(count, 4);
    assert_string_equal(text_of(json_array_get(page, 0), "source"), "rollback");
    assert_int_equal(json_array_size(json_object_get(json_array_get(page, 0), "changes")), 2);
    json_decref(page);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_equal_sources_are_compiled_once, setup, teardown),
        cmocka_unit_test_setup_teardown(test_only_what_differs_is_written, setup, teardown),
        cmocka_unit_test_setup_teardown(test_omitted_secrets_keep_their_value, setup, teardown),
        cmocka_unit_test_setup_teardown(test_concurrent_write_replans, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_restore_has_the_whole_state, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_restore_ends_with_the_sink, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_restore_among_many_changes, setup, teardown),
        cmocka_unit_test_setup_teardown(test_members_are_guarded, setup, teardown),
        cmocka_unit_test_setup_teardown(test_deleted_member_leaves_its_set, setup, teardown),
        cmocka_unit_test_setup_teardown(test_rollback, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
