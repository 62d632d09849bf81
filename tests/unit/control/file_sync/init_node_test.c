#include "control/file_sync/init_node.h"
#include "programs/server/state.h"

static struct state fixture;

static int setup(void **state)
{
    (void)peer_loop_setup(state);
    state_init(&fixture);
    return 0;
}

static int teardown(void **state)
{
    state_finish(&fixture);
    return peer_loop_teardown(state);
}

struct outcome {
    int calls;
    enum err_code code;
};

static void on_done(void *user, const struct err *e)
{
    struct outcome *a = user;
    a->calls++;
    a->code = e != NULL ? e->code : ERR_OK;
}

/* Starts a node whose file has a service with this port; 0: no service. */
static enum err_code start(const char *id, int port)
{
    char url[64];
    struct outcome a = {0};
    (void)snprintf(url, sizeof(url), "http://127.0.0.1:%d", port);
    json_t *file = port != 0 ? json_pack("{s:[{s:s, s:[s]}]}", "services", "name", "s", "urls", url)
                             : json_object();
    const struct config config = {
        .file = (char[]){"c.yaml"}, .proxy.init_set = (char[]){""}, .init_resources = file};
    const struct init_node node = {.sink = fixture.sink,
                                   .store = fixture.store,
                                   .engine = fixture.engine,
                                   .config = &config,
                                   .node_id = id,
                                   .bootstraps = strcmp(id, "a") == 0,
                                   .is_stopping = &(bool){false}};
    init_node_apply(&node, on_done, &a);
    until(a.calls > 0);
    json_decref(file);
    return a.code;
}

/* Returns the port of the stored service. */
static int stored_port(void)
{
    struct store_read *read = NULL;
    struct str value = {0};
    int port = 0;
    assert_int_equal(store_read_begin(fixture.store, &read, NULL), ERR_OK);
    if (store_get(read, STORE_RESOURCES, STR("service\0default\0s"), &value)) {
        for (int i = 1; i < 10 && port == 0; i++) {
            char text[32];
            (void)snprintf(text, sizeof(text), "127.0.0.1:%d", i);
            port = str_contains(value, str_of(text)) ? i : 0;
        }
    }
    store_read_close(read);
    return port;
}

static void test_changed_files(void **state)
{
    (void)state;
    static const struct {
        const char *node;
        int file;
        int stored_port;
    } STARTS[] = {
        {"a", 1, 1},              /* bootstraps the cluster */
        {"b", 2, 1},              /* joins it */
        {"b", 2, 1}, {"b", 3, 3}, /* its file changes */
        {"a", 1, 3},              /* restarts with the old file */
        {"a", 3, 3},              /* gets the new file too */
        {"c", 0, 3},              /* joins without resources */
        {"c", 4, 4}, {"a", 1, 1}, /* an operator reverts the file */
    };
    for (size_t i = 0; i < ARRAY_LEN(STARTS); i++) {
        assert_int_equal(start(STARTS[i].node, STARTS[i].file), ERR_OK);
        if (stored_port() != STARTS[i].stored_port)
            fail_msg("start %zu: %d", i, stored_port());
    }
    assert_int_equal(start("b", 70000), ERR_INVALID);
    /* a rejected file is not recorded as applied */
    assert_int_equal(start("b", 70000), ERR_INVALID);
    assert_int_equal(stored_port(), 1);
}

/* Starts a node whose file has top-level services with these one-letter names. */
static void start_with_services(const char *id, const char *names)
{
    struct outcome a = {0};
    json_t *list = json_array();
    for (const char *p = names; *p != '\0'; p++) {
        (void)json_array_append_new(list,
                                    json_pack("{s:s#, s:[s]}", "name", p, 1, "urls", "http://a"));
    }
    const struct config config = {.file = (char[]){"c.yaml"},
                                  .proxy.init_set = (char[]){""},
                                  .init_resources = json_pack("{s:o}", "services", list),
                                  .top_level.first = json_pack("{s:i}", "services", 0)};
    const struct init_node node = {.sink = fixture.sink,
                                   .store = fixture.store,
                                   .engine = fixture.engine,
                                   .config = &config,
                                   .node_id = id,
                                   .bootstraps = strcmp(id, "a") == 0,
                                   .is_stopping = &(bool){false}};
    init_node_apply(&node, on_done, &a);
    until(a.calls > 0);
    json_decref(config.init_resources);
    json_decref(config.top_level.first);
    assert_int_equal(a.code, ERR_OK);
}

static bool add_name(void *user, struct str key, struct str value)
{
    (void)value;
    return buf_add(user, str_skip(key, key.len - 1));
}

static void test_a_file_removes_only_what_its_node_had(void **state)
{
    (void)state;
    static const struct {
        const char *node;
        const char *file;
        const char *stored;
    } STARTS[] = {
        {"a", "pq", "pq"},    /* bootstraps the cluster */
        {"b", "pq", "pq"},    /* joins it */
        {"c", "p", "pq"},     /* joins with an old file */
        {"a", "pqr", "pqr"},  /* adds a service */
        {"b", "pq", "pqr"},   /* restarts with the stale file */
        {"b", "pqs", "pqrs"}, /* changes the stale file */
        {"c", "pt", "pqrst"}, /* likewise */
        {"b", "ps", "prst"},  /* drops an entry that it had since it joined */
        {"a", "pqr", "prst"}, /* restarts */
        {"a", "p", "pst"},
    };
    for (size_t i = 0; i < ARRAY_LEN(STARTS); i++) {
        struct store_read *read = NULL;
        struct buf names;
        start_with_services(STARTS[i].node, STARTS[i].file);
        buf_init(&names, 16);
        assert_int_equal(store_read_begin(fixture.store, &read, NULL), ERR_OK);
        store_each(read, STORE_RESOURCES, STR("service\0"), STR(""), add_name, &names);
        store_read_close(read);
        assert_string_equal(buf_cstr(&names), STARTS[i].stored);
        buf_finish(&names);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_changed_files, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_file_removes_only_what_its_node_had, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
