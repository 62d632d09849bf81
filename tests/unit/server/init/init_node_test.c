#include "server/init/init_node.h"
#include "server/state.h"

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
    store_read_end(read);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_changed_files, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
