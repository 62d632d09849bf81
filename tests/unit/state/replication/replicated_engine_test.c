#include "core/base/job_failures.h"
#include "state/commit/engine_contract.h"
#include "state/replication/memory_log.h"
#include "state/replication/replicated_engine.h"
#include "state/replication/stage_sweep.h"
#include "state/store/store_temp.h"
#include "testing.h"

enum { MAP = 64 * 1024 * 1024 };

/* The contract tests run on a single-node cluster. */
static struct memory_hub contract_hub;

static void open_single_node(struct contract *c)
{
    struct err e = {0};
    struct replicated_engine_options o = {
        .log_keep = 1000, .bootstraps = true, .on_applied = contract_on_applied, .user = c};
    if (store_open(c->dir, STORE_READ_WRITE, MAP, &c->store, &e) != ERR_OK ||
        replicated_engine_create(c->loop, c->store, memory_log_create(&contract_hub, "a"), &o,
                                 &c->engine, &e) != ERR_OK)
        fail_msg("%s", e.msg);
}

static int setup(void **state)
{
    struct contract *c = mem_alloc(sizeof(*c));
    store_temp_create(c->dir);
    c->loop = loop_create();
    memory_hub_init(&contract_hub, c->loop, 1);
    open_single_node(c);
    *state = c;
    return 0;
}

static int setup_unreliable(void **state)
{
    (void)setup(state);
    contract_hub.lost = 20;
    contract_hub.unsure = 20;
    contract_hub.twice = 20;
    contract_hub.late = 50;
    return 0;
}

static int teardown(void **state)
{
    struct contract *c = *state;
    c->closed = false;
    if (c->engine != NULL)
        engine_close(c->engine, contract_on_closed, c);
    while (c->engine != NULL && !c->closed)
        loop_turn(c->loop, false);
    store_close(c->store);
    memory_hub_finish(&contract_hub);
    loop_destroy(c->loop);
    store_temp_remove(c->dir);
    free(c);
    return 0;
}

static void test_a_stage_that_was_swept_is_never_committed(void **state)
{
    struct contract *c = *state;
    struct stage_sweep sweep = {0};
    struct buf part;
    char keys[2][STAGED_KEY_MAX];
    const struct str first = staged_part_key(STR("s"), 0, keys[0]);
    contract_stage(c, 0);
    for (int sweeps = 0; sweeps < 2; sweeps++) {
        assert_int_not_equal(contract_revision(c, STORE_META, first), 0);
        stage_sweep_run(&sweep, c->store, c->engine);
        (void)contract_put(c, STR("route\0default\0other"));
    }
    assert_int_equal(contract_revision(c, STORE_META, first), 0);
    struct engine_op op = contract_op(ENGINE_PUT, STR("route\0default\0late"));
    buf_init(&part, STAGED_PART_MAX);
    assert_true(staged_add_op(&part, &op));
    op = (struct engine_op){ENGINE_PUT, STORE_META, staged_part_key(STR("s"), 2, keys[1]),
                            buf_str(&part), 0};
    assert_int_equal(contract_change(c, &op, 1, NULL, 0).outcome, ENGINE_COMMITTED);
    op = (struct engine_op){
        .type = ENGINE_COMMIT, .table = STORE_META, .key = staged_key(STR("s"), keys[1])};
    assert_int_equal(contract_change(c, &op, 1, NULL, 0).outcome, ENGINE_REJECTED);
    buf_finish(&part);
}

static void on_snapshot(void *user, const struct err *e)
{
    (void)e;
    *(bool *)user = true;
}

static void test_a_failed_compaction_is_reported(void **state)
{
    struct contract *c = *state;
    const struct job_failures_subject subject = {.job = JOB_FAILURES_CLUSTER_MAINTENANCE,
                                                 .item = STR("compaction")};
    const unsigned losses[] = {100, 0};
    (void)contract_put(c, STR("route\0default\0one"));
    for (size_t i = 0; i < ARRAY_LEN(losses); i++) {
        bool is_done = false;
        contract_hub.lost = losses[i];
        while (!replicated_engine_snapshot(c->engine, 0, on_snapshot, &is_done))
            loop_turn(c->loop, false);
        while (!is_done)
            loop_turn(c->loop, false);
        assert_int_equal(job_failures_get(&subject) != NULL, losses[i] > 0);
    }
}

/* --- three nodes --- */

enum { NODES = 3, STEPS = 120, SEEDS = 8, TIMEOUT_MS = 300 };

struct node {
    struct world *world;
    char id[4];
    char dir[256];
    struct store *store;
    struct engine *engine;
    struct memory_log *log;
    uint64_t revision; /* last one reported */
    bool closed;
};

/* One proposal and its result. */
struct attempt {
    struct world *world;
    char key[32];
    size_t key_len;
    bool guarded;
    bool done;
    struct engine_result result;
};

struct world {
    struct loop *loop;
    struct memory_hub hub;
    struct node nodes[NODES];
    struct attempt attempts[STEPS];
    size_t attempt_count;
    size_t completed;
};

static void on_node_applied(void *user, const struct engine_applied *applied)
{
    struct node *n = user;
    if (applied->reset)
        assert_true(applied->revision >= n->revision);
    else
        assert_int_equal(applied->revision, n->revision + 1);
    n->revision = applied->revision;
}

static void on_node_closed(void *user)
{
    ((struct node *)user)->closed = true;
}

static void start_node(struct node *n, bool bootstraps)
{
    struct err e = {0};
    const struct replicated_engine_options o = {.log_keep = 10,
                                                .bootstraps = bootstraps,
                                                .snapshot_bytes = 4096,
                                                .timeout_ms = TIMEOUT_MS,
                                                .on_applied = on_node_applied,
                                                .user = n};
    struct shared_log *log = memory_log_create(&n->world->hub, n->id);
    n->log = container_of(log, struct memory_log, log);
    if (store_open(n->dir, STORE_READ_WRITE, MAP, &n->store, &e) != ERR_OK ||
        replicated_engine_create(n->world->loop, n->store, log, &o, &n->engine, &e) != ERR_OK)
        fail_msg("%s", e.msg);
    struct engine_status status;
    engine_status_get(n->engine, &status);
    n->revision = status.revision;
}

static void stop_node(struct node *n)
{
    n->closed = false;
    engine_close(n->engine, on_node_closed, n);
    while (!n->closed)
        loop_turn(n->world->loop, false);
    store_close(n->store);
}

static void on_attempt_done(void *user, const struct engine_result *result)
{
    struct attempt *t = user;
    assert_false(t->done);
    t->done = true;
    t->result = *result;
    t->world->completed++;
}

static uint64_t revision_in(const struct node *n, struct str key)
{
    struct store_read *read = NULL;
    struct str value = {0};
    assert_int_equal(store_read_begin(n->store, &read, NULL), ERR_OK);
    const uint64_t revision =
        store_get(read, STORE_RESOURCES, key, &value) ? store_value_revision(value) : 0;
    store_read_close(read);
    return revision;
}

/* Puts a unique key and, half of the time, a contended key guarded by its local revision. */
static void propose_random(struct world *w, struct node *n)
{
    struct attempt *t = &w->attempts[w->attempt_count];
    const struct str shared = STR("service\0default\0shared");
    char id[32];
    (void)snprintf(id, sizeof(id), "try-%zu", w->attempt_count++);
    memcpy(t->key, "route\0default\0", 14);
    t->key_len = 14 + (size_t)snprintf(t->key + 14, sizeof(t->key) - 14, "%s", id);
    t->world = w;
    t->guarded = memory_chance(&w->hub, 50);
    const struct engine_op ops[] = {
        {ENGINE_PUT, STORE_RESOURCES, {t->key, t->key_len}, STR("{}"), 0},
        {ENGINE_PUT, STORE_RESOURCES, shared, STR("{}"), 0},
    };
    const struct engine_guard guard = {ENGINE_GUARD_REVISION, STORE_RESOURCES, shared,
                                       revision_in(n, shared)};
    const struct engine_proposal p = {.id = str_of(id),
                                      .ops = ops,
                                      .op_count = t->guarded ? 2 : 1,
                                      .guards = &guard,
                                      .guard_count = t->guarded ? 1 : 0,
                                      .log = STR("{}")};
    engine_propose(n->engine, &p, on_attempt_done, t);
}

static void act(struct world *w)
{
    struct node *n = &w->nodes[w->hub.random % NODES];
    if (memory_chance(&w->hub, 4)) {
        stop_node(n);
        start_node(n, n == &w->nodes[0]);
    } else if (memory_chance(&w->hub, 8)) {
        memory_log_partition(n->log, !n->log->partitioned);
    } else {
        propose_random(w, n);
    }
    for (unsigned i = 0; i < 3 && memory_chance(&w->hub, 70); i++)
        loop_turn(w->loop, false);
}

static bool add_to_hash(void *user, struct str key, struct str value)
{
    uint64_t *hash = user;
    *hash = (*hash * 31 + str_hash(key)) * 31 + str_hash(value);
    return true;
}

/* Hashes all state that is served or decides the outcome of changes. */
static uint64_t hash_of(const struct node *n)
{
    static const struct str META[] = {{"revision", 8}, {"hash", 4},       {"format", 6},
                                      {"place", 5},    {"session\0", 8},  {"part\0", 5},
                                      {"range\0", 6},  {"cluster_id", 10}};
    uint64_t hash = 0;
    struct store_read *read = NULL;
    assert_int_equal(store_read_begin(n->store, &read, NULL), ERR_OK);
    store_each(read, STORE_RESOURCES, STR(""), STR(""), add_to_hash, &hash);
    for (size_t i = 0; i < ARRAY_LEN(META); i++)
        store_each(read, STORE_META, META[i], STR(""), add_to_hash, &hash);
    store_read_close(read);
    return hash;
}

static bool is_current(const struct node *n)
{
    struct replicated_engine_status s;
    replicated_engine_status_get(n->engine, &s);
    return s.is_following && s.position.count == memory_hub_end(&n->world->hub);
}

/* Ends all faults, and waits until every proposal has completed and every node has caught up. */
static void settle(struct world *w)
{
    w->hub.lost = w->hub.unsure = w->hub.twice = 0;
    for (size_t i = 0; i < NODES; i++)
        memory_log_partition(w->nodes[i].log, false);
    while (w->completed < w->attempt_count || !is_current(&w->nodes[0]) ||
           !is_current(&w->nodes[1]) || !is_current(&w->nodes[2]))
        loop_turn(w->loop, false);
}

static void check(const struct world *w, unsigned seed, size_t *committed)
{
    for (size_t i = 1; i < NODES; i++)
        if (hash_of(&w->nodes[i]) != hash_of(&w->nodes[0]))
            fail_msg("seed %u: nodes 0 and %zu differ", seed, i);
    for (size_t i = 0; i < w->attempt_count; i++) {
        const struct attempt *t = &w->attempts[i];
        const uint64_t revision = revision_in(&w->nodes[0], (struct str){t->key, t->key_len});
        if (t->result.outcome == ENGINE_COMMITTED && revision != t->result.revision)
            fail_msg("seed %u: try %zu was acknowledged as change %d and is %d", seed, i,
                     (int)t->result.revision, (int)revision);
        if ((t->result.outcome == ENGINE_CONFLICT || t->result.outcome == ENGINE_REJECTED) &&
            revision != 0)
            fail_msg("seed %u: try %zu was refused (%s) and is there", seed, i,
                     t->result.error.msg);
        *committed += t->result.outcome == ENGINE_COMMITTED;
    }
}

static void test_three_nodes_converge(void **state)
{
    static struct world w;
    size_t committed = 0;
    (void)state;
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        memset(&w, 0, sizeof(w));
        w.loop = loop_create();
        memory_hub_init(&w.hub, w.loop, seed);
        for (size_t i = 0; i < NODES; i++) {
            struct node *n = &w.nodes[i];
            n->world = &w;
            (void)snprintf(n->id, sizeof(n->id), "%zu", i);
            store_temp_create(n->dir);
            start_node(n, i == 0);
        }
        settle(&w);
        w.hub.lost = seed * 7 % 30;
        w.hub.unsure = seed * 11 % 30;
        w.hub.twice = seed * 13 % 30;
        w.hub.late = seed * 17 % 60;
        while (w.attempt_count < STEPS)
            act(&w);
        settle(&w);
        check(&w, seed, &committed);
        for (size_t i = 0; i < NODES; i++) {
            stop_node(&w.nodes[i]);
            store_temp_remove(w.nodes[i].dir);
        }
        memory_hub_finish(&w.hub);
        loop_destroy(w.loop);
    }
    assert_true(committed > STEPS * SEEDS / 4); /* otherwise the test exercised nothing */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ENGINE_CONTRACT_TESTS(setup, teardown),
        ENGINE_CONTRACT_TESTS(setup_unreliable, teardown),
        cmocka_unit_test_setup_teardown(test_a_stage_that_was_swept_is_never_committed, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_failed_compaction_is_reported, setup, teardown),
        cmocka_unit_test(test_three_nodes_converge),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
