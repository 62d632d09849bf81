/* Compares the verdicts of the pipeline, which uses the route index, with a scan of all routes. */
#include "config/model/model_listener.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/route_match.h"
#include "config/routing/path_pattern.h"
#include "state/change/change_log.h"
#include "state/change/fixture.h"
#include "state/change/validate/routes/route_index.h"

enum { SEEDS = 4, STEPS = 150, NAMES = 12, TEXT_SIZE = 1024 };

static uint64_t random_state;

static size_t pick(size_t n)
{
    random_state = random_state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (size_t)(random_state >> 33) % n;
}

static const char *const NAMESPACES[] = {"default", "b"};

/* json uses ' for ". */
static struct change_item item_of(enum model_kind kind, const char *json)
{
    char text[TEXT_SIZE];
    (void)snprintf(text, sizeof(text), "%s", json);
    for (char *p = strchr(text, '\''); p != NULL; p = strchr(p, '\''))
        *p = '"';
    return put_item(kind, text, "");
}

static struct change_item random_route(void)
{
    static const char *const paths[] = {"'/a'", "'/b/{x}'", "'/b/{y}'", "'/c','/a'", "'/d'"};
    static const char *const methods[] = {"'GET'", "'POST'", "'GET','POST'"};
    static const char *const hosts[] = {"", "", "'a.test'", "'b.test','A.test'", "'b.test'"};
    static const char *const extras[] = {"",
                                         "",
                                         "",
                                         ",'when':{'headers':{'x':'1'}}",
                                         ",'when':{'headers':{'X':'1'}}",
                                         ",'order':'1'"};
    static const char *const listeners[] = {"", "", "'shared'", "'shared'", "'own','shared'"};
    static const char *const targets[] = {
        "'service':'s0','backends':[]",
        "'service':'s0','backends':[]",
        "'service':'s0','backends':[],'modules':['m']",
        "'service':'s1','backends':[]",
        "'backends':[{'service':'s0'},{'service':'s2'}]",
    };
    char text[TEXT_SIZE];
    const char *ns = NAMESPACES[pick(2)];
    const size_t name = pick(NAMES);
    const char *path = paths[pick(ARRAY_LEN(paths))];
    const char *method = methods[pick(ARRAY_LEN(methods))];
    const char *host = hosts[pick(ARRAY_LEN(hosts))];
    const char *listener = listeners[pick(ARRAY_LEN(listeners))];
    const char *target = targets[pick(ARRAY_LEN(targets))];
    const char *extra = extras[pick(ARRAY_LEN(extras))];
    (void)snprintf(text, sizeof(text),
                   "{'namespace':'%s','name':'r%zu','paths':[%s],'methods':[%s],'hosts':[%s],"
                   "'listeners':[%s],%s%s}",
                   ns, name, path, method, host, listener, target, extra);
    struct change_item item = item_of(MODEL_ROUTE, text);
    item.resource->omitted = 0; /* so that it inherits nothing from the stored route */
    return item;
}

/* --- writes that bypass the pipeline, like those of another node --- */

static void on_written(void *user, const struct engine_result *result)
{
    assert_int_equal(result->outcome, ENGINE_COMMITTED);
    *(bool *)user = true;
}

/* Destroys the item's resource. */
static void write_directly(struct fixture *f, struct change_item item)
{
    char id[CHANGE_LOG_ID_SIZE];
    struct buf key;
    struct buf value;
    bool done = false;
    const struct model_ref ref = model_ref_of(item.resource);
    json_t *json = model_encode(item.resource, MODEL_TO_STORE);
    buf_init(&key, STORE_KEY_MAX);
    buf_init(&value, LOG_SIZE);
    assert_true(model_key(&key, &ref) && json_text_write(&value, json));
    change_log_new_id(id);
    const struct engine_op op = {.type = ENGINE_PUT,
                                 .table = STORE_RESOURCES,
                                 .key = buf_str(&key),
                                 .value = buf_str(&value)};
    engine_propose(
        &f->fake->engine,
        &(struct engine_proposal){.id = str_of(id), .ops = &op, .op_count = 1, .log = STR("{}")},
        on_written, &done);
    while (!done)
        loop_turn(f->loop, true);
    json_decref(json);
    buf_finish(&key);
    buf_finish(&value);
    model_destroy(item.resource);
}

static void write_unreported(struct fixture *f, struct change_item item)
{
    f->fake->engine.on_applied = NULL;
    write_directly(f, item);
    f->fake->engine.on_applied = on_applied;
}

/* --- the full scan --- */

struct scan {
    const struct model_route *route; /* counts the routes that conflict with it; if NULL: */
    struct model_ref used;           /* counts those that reference it */
    bool is_user;
    size_t found;
};

static bool same_path(const char *a, const char *b)
{
    struct path_pattern *left = NULL;
    struct path_pattern *right = NULL;
    assert_int_equal(path_pattern_create(str_of(a), &left, NULL), ERR_OK);
    assert_int_equal(path_pattern_create(str_of(b), &right, NULL), ERR_OK);
    const bool same = str_eq(path_pattern_canonical(left), path_pattern_canonical(right));
    path_pattern_unref(left);
    path_pattern_unref(right);
    return same;
}

static bool same_text(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static bool intersect(const struct model_strings *a, const struct model_strings *b,
                      bool (*same)(const char *a, const char *b))
{
    for (size_t i = 0; i < a->n; i++) {
        for (size_t k = 0; k < b->n; k++) {
            if (same(a->v[i], b->v[k]))
                return true;
        }
    }
    return false;
}

static bool is_same_route(const struct model_route *a, const struct model_route *b)
{
    return same_text(a->ns, b->ns) && same_text(a->name, b->name);
}

static bool conflict(const struct model_route *a, const struct model_route *b)
{
    const bool meet = same_text(a->ns, b->ns) ? model_listener_routes_meet(a, b)
                                              : model_listener_has_route("shared", a) &&
                                                    model_listener_has_route("shared", b);
    return !is_same_route(a, b) && meet && route_match_conflict(a, b) &&
           intersect(&a->methods, &b->methods, same_text) &&
           intersect(&a->paths, &b->paths, same_path);
}

static void on_reference(void *user, enum model_kind kind, const char *name, const char *path)
{
    struct scan *s = user;
    (void)path;
    s->is_user = s->is_user || (kind == s->used.kind && str_eq(str_of(name), s->used.name));
}

static bool uses(struct scan *s, const struct model_route *r)
{
    s->is_user = false;
    backends_each_service(r, on_reference, s);
    for (size_t i = 0; i < r->modules.n; i++)
        on_reference(s, MODEL_MODULE, r->modules.v[i], "");
    for (size_t i = 0; i < r->listeners.n; i++)
        on_reference(s, MODEL_LISTENER, r->listeners.v[i], "");
    return s->is_user && (s->used.ns.len == 0 || str_eq(s->used.ns, str_of(r->ns)));
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct scan *s = user;
    struct model_resource *r = model_decode_stored(MODEL_ROUTE, store_value_json(value), NULL);
    (void)key;
    assert_non_null(r);
    s->found += s->route != NULL ? conflict(s->route, &r->route) : uses(s, &r->route);
    model_destroy(r);
    return true;
}

static size_t count(struct fixture *f, struct scan s)
{
    struct store_read *read = NULL;
    assert_int_equal(store_read_begin(f->store, &read, NULL), ERR_OK);
    store_each(read, STORE_RESOURCES, STR("route\0"), STR(""), on_stored, &s);
    store_read_close(read);
    return s.found;
}

/* --- steps --- */

struct tally {
    size_t accepted;
    size_t rejected;
};

static void expect(struct tally *t, const struct answer *a, bool is_valid, const char *text)
{
    if (is_valid != (a->error.code == ERR_OK) || (!is_valid && strstr(a->error.msg, text) == NULL))
        fail_msg("expected %s, got \"%s\"", is_valid ? "success" : text, a->error.msg);
    t->accepted += is_valid;
    t->rejected += !is_valid;
}

static void put_route(struct fixture *f, struct tally *t)
{
    struct change_item item = random_route();
    const bool is_valid = count(f, (struct scan){.route = &item.resource->route}) == 0;
    expect(t, apply(f, &item, 1), is_valid, "already");
}

/* A plan, so that the resource stays. */
static void plan_delete(struct fixture *f, struct tally *t)
{
    static const struct {
        enum model_kind kind;
        const char *name;
    } all[] = {
        {MODEL_SERVICE, "s1"}, {MODEL_SERVICE, "s2"}, {MODEL_MODULE, "m"}, {MODEL_LISTENER, "own"}};
    const size_t i = pick(ARRAY_LEN(all));
    const char *ns = all[i].kind == MODEL_LISTENER ? "" : NAMESPACES[pick(2)];
    struct change_item item = delete_item(all[i].kind, ns, all[i].name);
    const struct change_request request = {.items = &item, .item_count = 1, .dry_run = true};
    struct answer a = {.fixture = f};
    change_submit(f->sink, &request, on_done, &a);
    wait_for(&a);
    finish(&a);
    expect(t, &a, count(f, (struct scan){.used = item.ref}) == 0, "still used");
}

static void delete_route(struct fixture *f)
{
    char name[16];
    (void)snprintf(name, sizeof(name), "r%zu", pick(NAMES));
    const enum err_code code = del(f, MODEL_ROUTE, NAMESPACES[pick(2)], name)->error.code;
    assert_true(code == ERR_OK || code == ERR_NOT_FOUND);
}

/* Only valid routes, because the pipeline does not reject an unchanged conflict everywhere. */
static void write_foreign(struct fixture *f, bool is_snapshot)
{
    struct change_item item = random_route();
    if (count(f, (struct scan){.route = &item.resource->route}) > 0) {
        model_destroy(item.resource);
    } else if (is_snapshot) {
        write_unreported(f, item);
        on_applied(f, &(struct engine_applied){.revision = revision_of(f), .reset = true});
    } else {
        write_directly(f, item);
    }
}

static void restart(struct fixture *f)
{
    change_destroy(f->sink);
    create_sink(f, true, 100);
}

static void put_referenced(struct fixture *f)
{
    must(put(f, MODEL_NAMESPACE, "{\"name\":\"b\"}"));
    write_directly(f, item_of(MODEL_NAMESPACE, "{'name':'default'}"));
    write_directly(
        f, item_of(MODEL_LISTENER, "{'name':'shared','port':9001,'namespaces':['default','b']}"));
    write_directly(f, item_of(MODEL_LISTENER, "{'name':'own','port':9002,'namespaces':['*']}"));
    for (size_t i = 0; i < ARRAY_LEN(NAMESPACES); i++) {
        char text[TEXT_SIZE];
        struct change_item items[4];
        for (size_t k = 0; k < 3; k++) {
            (void)snprintf(text, sizeof(text),
                           "{'namespace':'%s','name':'s%zu','urls':['http://a.test']}",
                           NAMESPACES[i], k);
            items[k] = item_of(MODEL_SERVICE, text);
        }
        (void)snprintf(text, sizeof(text), "{'namespace':'%s','name':'m','payloadRaw':'dgate'}",
                       NAMESPACES[i]);
        items[3] = item_of(MODEL_MODULE, text);
        must(apply(f, items, ARRAY_LEN(items)));
    }
}

static void test_agrees_with_a_full_scan(void **state)
{
    struct fixture *f = *state;
    struct tally puts = {0};
    struct tally deletes = {0};
    put_referenced(f);
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        random_state = seed;
        f->fake->twice = seed == SEEDS;
        for (size_t step = 0; step < STEPS; step++) {
            const size_t choice = pick(40);
            if (choice < 18)
                put_route(f, &puts);
            else if (choice < 28)
                plan_delete(f, &deletes);
            else if (choice < 34)
                delete_route(f);
            else if (choice < 39)
                write_foreign(f, choice == 38);
            else
                restart(f);
        }
    }
    assert_true(puts.accepted > 20 && puts.rejected > 20);
    assert_true(deletes.accepted > 5 && deletes.rejected > 5);
}

#define ROUTE(name, rest) item_of(MODEL_ROUTE, "{'name':'" name "','methods':['GET']," rest "}")

/* The store has a change before it is reported. The guard must not trust the index until then. */
static void test_unreported_write_conflicts(void **state)
{
    struct fixture *f = *state;
    const struct engine_key key = {STORE_RESOURCES, STR("route\0default\0other")};
    struct change_item item = ROUTE("first", "'paths':['/first'],'service':'s0'");
    put_referenced(f);
    must(apply(f, &item, 1));
    write_unreported(f, ROUTE("other", "'paths':['/a'],'service':'s1'"));

    item = ROUTE("mine", "'paths':['/a'],'service':'s0'");
    rejected(apply(f, &item, 1), ERR_UNAVAILABLE, "conflicts with concurrent changes");
    rejected(del(f, MODEL_SERVICE, "default", "s1"), ERR_UNAVAILABLE, "conflicts with concurrent");

    on_applied(f,
               &(struct engine_applied){.revision = revision_of(f), .keys = &key, .key_count = 1});
    item = ROUTE("mine", "'paths':['/a'],'service':'s0'");
    rejected(apply(f, &item, 1), ERR_INVALID, "route default/other already has the same path");
    assert_non_null(strstr(del(f, MODEL_SERVICE, "default", "s1")->error.msg, "still used"));
}

static void test_common_hosts_are_reported_once(void **state)
{
    struct fixture *f = *state;
    put_referenced(f);
    struct change_item items[] = {
        ROUTE("a", "'paths':['/'],'service':'s0','hosts':['x.test','a.test','b.test']"),
        ROUTE("b", "'paths':['/'],'service':'s0','hosts':['b.test','a.test']"),
    };
    const char *expected = "paths[0]: route default/a already has the same path and method: /\n";
    assert_string_equal(apply(f, items, 2)->problems, expected);
    items[0] = ROUTE("a", "'paths':['/'],'service':'s0','hosts':['x.test','a.test','b.test']");
    items[1] = ROUTE("b", "'paths':['/'],'service':'s0','hosts':['b.test','a.test']");
    must(apply(f, &items[0], 1));
    assert_string_equal(apply(f, &items[1], 1)->problems, expected);
}

/* The cost of a lookup must not depend on the other routes, even if only their hosts differ. */
static void test_finds_only_candidates(void **state)
{
    enum { COUNT = 300 };
    struct fixture *f = *state;
    struct change_item *items = mem_calloc(COUNT, sizeof(*items));
    put_referenced(f);
    for (size_t i = 0; i < COUNT; i++) {
        char text[TEXT_SIZE];
        (void)snprintf(text, sizeof(text),
                       "{'name':'r%zu','paths':['/'],'methods':['GET'],'hosts':['h%zu.test'],"
                       "'service':'s0'}",
                       i, i);
        items[i] = item_of(MODEL_ROUTE, text);
    }
    must(apply(f, items, COUNT));
    free(items);

    struct route_index *x = route_index_create(f->loop, f->store);
    struct route_index_terms terms = {0};
    struct route_index_keys keys;
    struct store_read *read = NULL;
    struct change_item item = ROUTE("new", "'paths':['/'],'service':'s0','hosts':['h7.test']");
    route_index_add_conflicts(&terms, STR("default"), &item.resource->route);
    assert_int_equal(store_read_begin(f->store, &read, NULL), ERR_OK);
    assert_int_equal(route_index_find(x, read, STR("default"), &terms, &keys), revision_of(f));
    assert_int_equal(keys.n, 1);
    assert_true(str_eq(keys.v[0], STR("route\0default\0r7")));
    vec_finish(&keys);
    route_index_add_users(&terms, STR("default"), MODEL_SERVICE, STR("s0"));
    assert_int_equal(route_index_find(x, read, STR("default"), &terms, &keys), revision_of(f));
    assert_int_equal(keys.n, COUNT);
    vec_finish(&keys);
    vec_finish(&terms);
    store_read_close(read);
    model_destroy(item.resource);
    route_index_destroy(x);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_agrees_with_a_full_scan, setup, teardown),
        cmocka_unit_test_setup_teardown(test_unreported_write_conflicts, setup, teardown),
        cmocka_unit_test_setup_teardown(test_common_hosts_are_reported_once, setup, teardown),
        cmocka_unit_test_setup_teardown(test_finds_only_candidates, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
