/* KV store tests: the commands, concurrent calls under commit engine faults, and the limits. */
#include "core/base/log.h"
#include "core/base/now.h"
#include "core/base/set_clock.h"
#include "core/codec/json/json.h"
#include "core/io/peer.h"
#include "state/change/kv/kv_store.h"
#include "state/change/kv/kv_value.h"
#include "state/change/pipeline/change.h"
#include "state/commit/fake_engine.h"
#include "state/commit/local_engine.h"
#include "state/store/store_temp.h"

enum { MAP = 64 * 1024 * 1024, CALLS_MAX = 600 };

struct fixture {
    char dir[STORE_TEMP_SIZE];
    struct store *store;
    struct fake_engine *fake;
    struct change_sink *sink;
    struct kv_store *entries;
    size_t applied;
};

static struct fixture world;

struct call_result {
    int calls;
    enum err_code code;
    char text[ERR_MESSAGE_MAX]; /* the result's JSON, or the error */
};

static struct call_result results[CALLS_MAX];

static void on_applied(void *user, const struct engine_applied *applied)
{
    struct fixture *f = user;
    f->applied++;
    kv_store_on_applied(f->entries, applied);
    change_on_applied(f->sink, applied);
}

static void publish(void *user, const struct engine_applied *applied)
{
    (void)user;
    (void)applied;
}

static void when_served(void *user, uint64_t revision, void (*done)(void *done_user),
                        void *done_user)
{
    (void)user;
    (void)revision;
    done(done_user);
}

static const struct kv_store_options OPTIONS = {.default_namespace = true,
                                                .conflict_retries = 3,
                                                .pending_max = CALLS_MAX,
                                                .value_max = 1000,
                                                .entries_max = 10,
                                                .bytes_max = 3000};

static int setup(void **state)
{
    struct engine *inner = NULL;
    const struct local_engine_options o = {
        .log_keep = 10, .on_applied = fake_engine_on_applied, .user = &world.fake};
    (void)peer_loop_setup(state);
    log_configure(&(struct log_setup){.level = LOG_OFF});
    world = (struct fixture){0};
    store_temp_create(world.dir);
    if (store_open(world.dir, STORE_READ_WRITE, MAP, &world.store, NULL) != ERR_OK ||
        local_engine_create(loop, world.store, &o, &inner, NULL) != ERR_OK)
        return -1;
    world.fake = fake_engine_create(loop, inner, on_applied, &world);
    const struct change_host host = {.publish = publish, .when_served = when_served};
    const struct change_options options = {
        .default_namespace = true, .conflict_retries = 3, .pending_max = 100};
    world.sink = change_create(loop, world.store, &world.fake->engine, &host, &options);
    world.entries = kv_store_create(loop, world.store, &world.fake->engine, &OPTIONS);
    return 0;
}

static void on_closed(void *user)
{
    *(bool *)user = true;
}

static int teardown(void **state)
{
    bool closed = false;
    engine_close(&world.fake->engine, on_closed, &closed);
    until(closed);
    kv_store_destroy(world.entries);
    change_destroy(world.sink);
    store_close(world.store);
    store_temp_remove(world.dir);
    return peer_loop_teardown(state);
}

static void on_done(void *user, const json_t *result, const struct err *error)
{
    struct call_result *a = user;
    struct buf text;
    buf_init(&text, sizeof(a->text) - 1);
    a->calls++;
    a->code = error != NULL ? error->code : ERR_OK;
    assert_true((result == NULL) == (error != NULL));
    assert_true(error != NULL ? buf_add(&text, str_of(error->msg))
                              : json_text_write(&text, result));
    (void)snprintf(a->text, sizeof(a->text), "%s", buf_cstr(&text));
    buf_finish(&text);
}

/* Submits a call; value and expected are JSON or NULL. */
static void begin(struct call_result *a, enum kv_store_command command, const char *key,
                  const char *expected, const char *value, uint64_t ttl_ms)
{
    json_t *v = value != NULL ? json_text_parse(str_of(value), NULL) : NULL;
    json_t *x = expected != NULL ? json_text_parse(str_of(expected), NULL) : NULL;
    const struct kv_store_request q = {.command = command,
                                       .ns = STR("default"),
                                       .key = str_of(key),
                                       .value = v,
                                       .expected = x,
                                       .by =
                                           command == KV_STORE_INCREMENT ? json_number_value(v) : 0,
                                       .ttl_ms = ttl_ms};
    *a = (struct call_result){0};
    kv_store_submit(world.entries, &q, on_done, a);
    json_decref(v);
    json_decref(x);
}

static const struct call_result *run(enum kv_store_command command, const char *key,
                                     const char *expected, const char *value, uint64_t ttl_ms)
{
    struct call_result *a = &results[0];
    begin(a, command, key, expected, value, ttl_ms);
    until(a->calls > 0);
    assert_int_equal(a->calls, 1);
    return a;
}

#define assert_gives(json, ...) assert_result(run(__VA_ARGS__), ERR_OK, json)

static void assert_result(const struct call_result *a, enum err_code code, const char *text)
{
    if (a->code != code || strstr(a->text, text) == NULL ||
        (code == ERR_OK && strcmp(a->text, text) != 0))
        fail_msg("%s: %s, not %s: %s", err_text(a->code), a->text, err_text(code), text);
}

static size_t count_stored(void)
{
    struct store_read *read = NULL;
    assert_int_equal(store_read_begin(world.store, &read, NULL), ERR_OK);
    const size_t n = store_count(read, STORE_ENTRIES, STR(""));
    store_read_close(read);
    return n;
}

static void test_commands(void **state)
{
    (void)state;
    assert_gives("null", KV_STORE_READ, "k", NULL, NULL, 0);
    assert_gives("null", KV_STORE_PUT, "k", NULL, "{\"a\":[1,2.5]}", 0);
    assert_gives("{\"a\":[1,2.5]}", KV_STORE_READ, "k", NULL, NULL, 0);
    assert_gives("true", KV_STORE_DELETE, "k", NULL, NULL, 0);
    assert_gives("false", KV_STORE_DELETE, "k", NULL, NULL, 0);
    assert_gives("null", KV_STORE_READ, "k", NULL, NULL, 0);
    assert_int_equal(count_stored(), 0);

    assert_gives("true", KV_STORE_COMPARE, "c", "null", "1", 0);
    assert_gives("false", KV_STORE_COMPARE, "c", "null", "2", 0);
    assert_gives("false", KV_STORE_COMPARE, "c", "\"1\"", "2", 0);
    assert_gives("true", KV_STORE_COMPARE, "c", "1", "{\"x\":1,\"y\":2}", 0);
    assert_gives("true", KV_STORE_COMPARE, "c", "{\"y\":2,\"x\":1}", "null", 0);
    assert_gives("true", KV_STORE_COMPARE, "c", "null", "null", 0);
    assert_int_equal(count_stored(), 0);

    assert_gives("3", KV_STORE_INCREMENT, "n", NULL, "3", 0);
    assert_gives("2.5", KV_STORE_INCREMENT, "n", NULL, "-0.5", 0);
    assert_gives("9007199254740992", KV_STORE_INCREMENT, "big", NULL, "9007199254740992", 0);
    assert_gives("null", KV_STORE_PUT, "n", NULL, "\"text\"", 0);
    assert_result(run(KV_STORE_INCREMENT, "n", NULL, "1", 0), ERR_INVALID,
                  "default/n does not hold");
    assert_gives("null", KV_STORE_PUT, "n", NULL, "1.5e308", 0);
    assert_result(run(KV_STORE_INCREMENT, "n", NULL, "1.5e308", 0), ERR_INVALID, "not a number");
}

static void test_bad_requests(void **state)
{
    (void)state;
    char key[300];
    memset(key, 'k', sizeof(key) - 1);
    key[sizeof(key) - 1] = '\0';
    assert_result(run(KV_STORE_PUT, "", NULL, "1", 0), ERR_INVALID, "1 to 255 bytes");
    assert_result(run(KV_STORE_PUT, key, NULL, "1", 0), ERR_INVALID, "1 to 255 bytes");
    assert_result(run(KV_STORE_PUT, "a\nb", NULL, "1", 0), ERR_INVALID, "control characters");
    assert_result(run(KV_STORE_PUT, "k", NULL, NULL, 0), ERR_INVALID, "null cannot be stored");
    key[255] = '\0';
    assert_gives("null", KV_STORE_PUT, key, NULL, "1", 0);
    assert_int_equal(count_stored(), 1);
}

static void test_missing_namespace(void **state)
{
    (void)state;
    const struct kv_store_request q = {
        .command = KV_STORE_INCREMENT, .ns = STR("gone"), .key = STR("k"), .by = 1};
    results[0].calls = 0;
    kv_store_submit(world.entries, &q, on_done, &results[0]);
    until(results[0].calls > 0);
    assert_result(&results[0], ERR_NOT_FOUND, "namespace gone: not found");
    assert_int_equal(count_stored(), 0);
}

/* Runs concurrent increments and checks that each sum is returned exactly once. */
static void increment_concurrently(size_t n)
{
    bool seen[CALLS_MAX + 1] = {false};
    for (size_t i = 0; i < n; i++) {
        begin(&results[i], KV_STORE_INCREMENT, "n", NULL, "1", 0);
        if (i % 7 == 0)
            loop_turn(loop, false);
    }
    for (size_t i = 0; i < n; i++) {
        until(results[i].calls > 0);
        assert_int_equal(results[i].calls, 1);
        assert_int_equal(results[i].code, ERR_OK);
        const long sum = strtol(results[i].text, NULL, 10);
        assert_true(sum >= 1 && sum <= (long)n && !seen[sum]);
        seen[sum] = true;
    }
}

static void test_concurrent_increments(void **state)
{
    (void)state;
    world.fake->late = 2;
    world.fake->conflicts = 2;
    world.fake->unknown_committed = 1;
    world.fake->unknown_lost = 1;
    world.fake->unknown_lookups = 1;
    world.fake->twice = true;
    increment_concurrently(500);
    assert_gives("500", KV_STORE_READ, "n", NULL, NULL, 0);
    assert_true(world.fake->proposals < 100); /* queued calls are batched */
}

static void test_one_of_many_wins(void **state)
{
    (void)state;
    size_t won = 0;
    for (size_t i = 0; i < 50; i++) {
        char value[16];
        (void)snprintf(value, sizeof(value), "%zu", i);
        begin(&results[i + 1], KV_STORE_COMPARE, "lock", "null", value, 0);
    }
    for (size_t i = 0; i < 50; i++) {
        until(results[i + 1].calls > 0);
        won += strcmp(results[i + 1].text, "true") == 0;
    }
    assert_int_equal(won, 1);
}

static void test_commit_engine_failures(void **state)
{
    (void)state;
    assert_gives("1", KV_STORE_INCREMENT, "n", NULL, "1", 0);
    world.fake->rejections = 1;
    assert_result(run(KV_STORE_INCREMENT, "n", NULL, "1", 0), ERR_NO_SPACE, "fake engine");
    world.fake->conflicts = 4;
    assert_result(run(KV_STORE_INCREMENT, "n", NULL, "1", 0), ERR_UNAVAILABLE,
                  "gave up after 4 conflicts");
    assert_gives("1", KV_STORE_READ, "n", NULL, NULL, 0);
    assert_gives("2", KV_STORE_INCREMENT, "n", NULL, "1", 0);
}

static void test_limits(void **state)
{
    (void)state;
    char value[1100];
    char key[16];
    memset(value, 'v', sizeof(value));
    value[0] = '"';
    (void)snprintf(value + 999, sizeof(value) - 999, "v\"");
    assert_result(run(KV_STORE_PUT, "k", NULL, value, 0), ERR_TOO_LARGE,
                  "default/k: the value has 1001 bytes as JSON, more than 1000 "
                  "(limits.storage_value_max)");
    for (int i = 0; i < 10; i++) {
        (void)snprintf(key, sizeof(key), "k%d", i);
        assert_gives("null", KV_STORE_PUT, key, NULL, "1", 0);
    }
    assert_result(run(KV_STORE_PUT, "more", NULL, "1", 0), ERR_TOO_LARGE, "limits.storage_entries");
    assert_gives("null", KV_STORE_PUT, "k1", NULL, "2", 0);
    (void)snprintf(value + 989, sizeof(value) - 989, "v\"");
    assert_gives("null", KV_STORE_PUT, "k1", NULL, value, 0);
    assert_gives("null", KV_STORE_PUT, "k2", NULL, value, 0);
    assert_gives("null", KV_STORE_PUT, "k3", NULL, value, 0);
    assert_result(run(KV_STORE_PUT, "k4", NULL, value, 0), ERR_TOO_LARGE, "limits.storage_bytes");
    assert_gives("true", KV_STORE_DELETE, "k1", NULL, NULL, 0);
    assert_gives("null", KV_STORE_PUT, "k4", NULL, value, 0);
    /* A recount gives the same usage. */
    kv_store_destroy(world.entries);
    world.entries = kv_store_create(loop, world.store, &world.fake->engine, &OPTIONS);
    assert_result(run(KV_STORE_PUT, "k5", NULL, value, 0), ERR_TOO_LARGE, "limits.storage_bytes");
    assert_gives("null", KV_STORE_PUT, "k5", NULL, "2", 0);
}

/* An expired entry is absent immediately, and deleted from the store later. */
static void test_expiry(void **state)
{
    (void)state;
    assert_gives("null", KV_STORE_PUT, "stays", NULL, "1", 0);
    assert_gives("null", KV_STORE_PUT, "long", NULL, "1", 600000);
    assert_gives("null", KV_STORE_PUT, "soon", NULL, "1", 1);
    assert_gives("5", KV_STORE_INCREMENT, "counter", NULL, "5", 1);
    const int64_t then = now_wall_ms() + 2;
    until(now_wall_ms() > then);
    assert_gives("null", KV_STORE_READ, "soon", NULL, NULL, 0);
    assert_gives("1", KV_STORE_INCREMENT, "counter", NULL, "1", 0);
    until(count_stored() == 3);
    assert_gives("1", KV_STORE_READ, "long", NULL, NULL, 0);
    assert_gives("1", KV_STORE_READ, "counter", NULL, NULL, 0);
}

/* Setting the wall clock must neither extend nor shorten a TTL. */
static void test_expiry_when_the_wall_clock_is_set(void **state)
{
    (void)state;
    static const time_t steps[] = {-3600, 3600};
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        assert_gives("true", KV_STORE_COMPARE, "lock", "null", "\"mine\"", 200);
        assert_gives("null", KV_STORE_PUT, "long", NULL, "1", 600000);
        const int64_t then = now_boot_ms() + 201;
        set_clock_ahead_s = steps[i];
        assert_gives("\"mine\"", KV_STORE_READ, "lock", NULL, NULL, 0);
        until(now_boot_ms() > then);
        assert_gives("null", KV_STORE_READ, "lock", NULL, NULL, 0);
        assert_gives("1", KV_STORE_READ, "long", NULL, NULL, 0);
    }
    set_clock_ahead_s = 0;
}

static void begin_lock(struct call_result *a, const char *key)
{
    const struct kv_store_request q = {.command = KV_STORE_COMPARE,
                                       .ns = STR("default"),
                                       .key = str_of(key),
                                       .value = json_true(),
                                       .wants_fencing_token = true};
    *a = (struct call_result){0};
    kv_store_submit(world.entries, &q, on_done, a);
}

static int64_t token_of(const struct call_result *a)
{
    until(a->calls > 0);
    assert_int_equal(a->code, ERR_OK);
    return strtoll(a->text, NULL, 10);
}

static int64_t next_token(void)
{
    begin_lock(&results[0], "lock");
    const int64_t token = token_of(&results[0]);
    assert_gives("true", KV_STORE_DELETE, "lock", NULL, NULL, 0);
    return token;
}

static void test_fencing_tokens(void **state)
{
    (void)state;
    world.fake->oldest_format = 16; /* an older node would continue with its revision */
    assert_in_range(next_token(), 1, 10);
    world.fake->oldest_format = 0;

    /* All want to raise the offset, and none runs out of retries. */
    static const char *const keys[] = {"a", "b", "c", "d", "e", "f"};
    int64_t now_us = now_wall_ms() * 1000;
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        begin_lock(&results[i], keys[i]);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        assert_true(token_of(&results[i]) > now_us);

    set_clock_ahead_s = 3600;
    now_us = now_wall_ms() * 1000;
    const int64_t ahead = next_token();
    assert_true(ahead > now_us);
    set_clock_ahead_s = 0;
    assert_true(next_token() > ahead);
}

/* The store may be a copy, whose original has issued later tokens. */
static void test_fencing_tokens_after_a_start(void **state)
{
    (void)state;
    const int64_t then_us = next_token() + 5000;
    until(now_wall_ms() * 1000 > then_us);
    kv_store_destroy(world.entries);
    world.entries = kv_store_create(loop, world.store, &world.fake->engine, &OPTIONS);
    assert_true(next_token() > then_us);
}

static void on_changed(void *user, const struct change_result *result)
{
    struct call_result *a = user;
    a->calls++;
    a->code = result->error.code;
    (void)snprintf(a->text, sizeof(a->text), "%s", result->error.msg);
}

/* Each PUT differs from the one before. */
static void submit_namespace(enum change_command command, struct call_result *a)
{
    static int count;
    char tag[16];
    struct model_problems problems = {0};
    struct change_item item = {.command = command, .path = ""};
    (void)snprintf(tag, sizeof(tag), "t%d", ++count);
    json_t *json = json_pack("{s:s, s:[s]}", "name", "default", "tags", tag);
    item.ref = (struct model_ref){.kind = MODEL_NAMESPACE, .name = STR("default")};
    if (command == CHANGE_PUT)
        item.resource = model_decode(MODEL_NAMESPACE, json, MODEL_FROM_API, NULL, "", &problems);
    json_decref(json);
    const struct change_request request = {.items = &item, .item_count = 1, .source = STR("admin")};
    *a = (struct call_result){0};
    change_submit(world.sink, &request, on_changed, a);
    until(a->calls > 0);
    assert_int_equal(a->code, ERR_OK);
}

static void test_deleted_with_the_namespace(void **state)
{
    (void)state;
    struct call_result a;
    submit_namespace(CHANGE_PUT, &a);
    for (int i = 0; i < 10; i++) {
        char key[16];
        (void)snprintf(key, sizeof(key), "k%d", i);
        assert_gives("null", KV_STORE_PUT, key, NULL, "1", 0);
    }
    submit_namespace(CHANGE_DELETE, &a);
    assert_int_equal(count_stored(), 0);
    assert_gives("null", KV_STORE_READ, "k1", NULL, NULL, 0);
    for (int i = 0; i < 10; i++) {
        char key[16];
        (void)snprintf(key, sizeof(key), "n%d", i);
        assert_gives("null", KV_STORE_PUT, key, NULL, "1", 0); /* the limits count from 0 again */
    }
}

/* Module storage writes never push resource changes out of the change log. */
static void test_not_in_the_log(void **state)
{
    (void)state;
    struct call_result a;
    struct store_read *read = NULL;
    submit_namespace(CHANGE_PUT, &a);
    for (int i = 0; i < 60; i++)
        (void)run(KV_STORE_INCREMENT, "n", NULL, "1", 0);
    submit_namespace(CHANGE_PUT, &a);
    assert_int_equal(store_read_begin(world.store, &read, NULL), ERR_OK);
    assert_int_equal(store_count(read, STORE_LOG, STR("")), 2);
    assert_int_equal(store_count(read, STORE_META, STR("id\0")), 10); /* log_keep */
    assert_int_equal(store_count(read, STORE_META, STR("rev\0")), 10);
    store_read_close(read);
}

static void test_shutting_down(void **state)
{
    (void)state;
    begin(&results[0], KV_STORE_INCREMENT, "n", NULL, "1", 0);
    kv_store_destroy(world.entries);
    assert_int_equal(results[0].calls, 1);
    assert_int_equal(results[0].code, ERR_CANCELED);
    world.entries = kv_store_create(loop, world.store, &world.fake->engine, &OPTIONS);
}

static void test_keys(void **state)
{
    (void)state;
    struct buf b;
    buf_init(&b, STORE_KEY_MAX);
    assert_true(kv_value_key(&b, STR("ns"), STR("a/b")));
    assert_str(kv_value_key_ns(buf_str(&b)), "ns");
    assert_str(kv_value_key_name(buf_str(&b)), "a/b");
    buf_finish(&b);
    buf_init(&b, 100);
    assert_true(buf_add(&b, STR("12345678")) && kv_value_write(&b, 77, STR("[1]")));
    assert_int_equal(kv_value_expires(buf_str(&b)), 77);
    assert_str(kv_value_json(buf_str(&b)), "[1]");
    assert_true(kv_value_is_live(buf_str(&b), 76));
    assert_false(kv_value_is_live(buf_str(&b), 77));
    assert_false(kv_value_is_live(STR("short"), 0));
    buf_finish(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        T(test_commands),
        T(test_bad_requests),
        T(test_missing_namespace),
        T(test_concurrent_increments),
        T(test_one_of_many_wins),
        T(test_commit_engine_failures),
        T(test_limits),
        T(test_expiry),
        T(test_expiry_when_the_wall_clock_is_set),
        T(test_fencing_tokens),
        T(test_fencing_tokens_after_a_start),
        T(test_deleted_with_the_namespace),
        T(test_not_in_the_log),
        T(test_shutting_down),
        T(test_keys),
#undef T
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
