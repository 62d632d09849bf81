#include "config/routing/host_pattern.h"
#include "config/routing/host_table.h"
#include "state/change/fixture.h"
#include "state/change/validate/domains/change_hosts.h"

/* Submits one item as an editor of ns; NULL: as a global admin. */
static enum err_code write_as(struct fixture *f, struct change_sink *sink, const char *ns,
                              struct change_item item)
{
    struct answer a = {.fixture = f};
    json_t *roles = ns != NULL ? json_pack("{s:s}", ns, "editor") : NULL;
    item.path = "";
    change_submit(sink, &(struct change_request){.items = &item, .item_count = 1, .roles = roles},
                  on_done, &a);
    json_decref(roles);
    wait_for(&a);
    finish(&a);
    f->last.error = a.error;
    return a.error.code;
}

static struct change_item domain(const char *ns, const char *name, const char *pattern,
                                 int priority)
{
    char json[256];
    (void)snprintf(json, sizeof(json),
                   "{\"namespace\":\"%s\",\"name\":\"%s\",\"patterns\":[\"%s\"],\"priority\":%d}",
                   ns, name, pattern, priority);
    return put_item(MODEL_DOMAIN, json, "");
}

static void add_namespace(struct fixture *f, const char *json)
{
    assert_int_equal(write_as(f, f->sink, NULL, put_item(MODEL_NAMESPACE, json, "")), ERR_OK);
}

/* A second sink misses the first one's changes, like a lagging node. */
static void test_stale_index_cannot_commit(void **state)
{
    struct fixture *f = *state;
    add_namespace(f, "{\"name\":\"b\"}");
    struct change_sink *lagging = f->sink;
    assert_int_equal(write_as(f, lagging, "b", domain("b", "d", "b.x", 0)), ERR_OK);
    create_sink(f, true, 100);
    add_namespace(f, "{\"name\":\"hidden\"}");
    assert_int_equal(write_as(f, f->sink, "hidden", domain("hidden", "d", "a.x", 0)), ERR_OK);
    assert_int_equal(write_as(f, lagging, "b", domain("b", "e", "a.x", 9)), ERR_UNAVAILABLE);
    assert_null(strstr(f->last.error.msg, "hidden"));
    assert_int_equal(write_as(f, f->sink, "b", domain("b", "e", "a.x", 9)), ERR_FORBIDDEN);
    change_destroy(lagging);
}

static const char *const hosts[] = {"a.x", "b.x", "a.b.x", "b.b.x", "a.y", "b.y", "ab.y", "z"};

static bool add_to_table(void *user, struct str key, struct str value)
{
    struct host_pattern *p = NULL;
    struct model_resource *r = model_decode_stored(MODEL_DOMAIN, store_value_json(value), NULL);
    const int64_t tier = model_domain_tier(&r->domain, 0);
    (void)key;
    assert_int_equal(host_pattern_create(str_of(r->domain.patterns.v[0]), &p, NULL), ERR_OK);
    host_table_put(user, &(struct host_table_domain){.ns = str_of(r->domain.ns),
                                                     .name = str_of(r->domain.name),
                                                     .priority = r->domain.priority,
                                                     .patterns = &p,
                                                     .tiers = &tier,
                                                     .count = 1});
    model_destroy(r);
    return true;
}

/* The first letter of the namespace that serves each host; '-': none. */
static void find_owners(struct fixture *f, char owners[ARRAY_LEN(hosts)])
{
    struct store_read *read = NULL;
    struct host_table *t = host_table_create();
    assert_int_equal(store_read_begin(f->store, &read, NULL), ERR_OK);
    store_each(read, STORE_RESOURCES, STR("domain\0"), STR(""), add_to_table, t);
    store_read_close(read);
    for (size_t i = 0; i < ARRAY_LEN(hosts); i++) {
        const struct host_table_entry *e = host_table_find(t, str_of(hosts[i])).match;
        owners[i] = (e != NULL ? e->rank.ns.p : "-")[0];
    }
    host_table_destroy(t);
}

/* An editor's write changes the owner only of its own or unclaimed hosts. Admins create overlaps in
 * between. */
static void test_no_write_takes_a_host(void **state)
{
    enum { SEED = 11, ROUNDS = 1000 };
    static const char *const patterns[] = {"a.x", "b.x", "a.b.x", "a.y",  "*.x",  "*.b.x", "*.y",
                                           "a*",  "b.*", "a.*.x", "/^a/", "/y$/", "/b/",   "*"};
    static const char *const namespaces[] = {"a", "b", "c"};
    static const char *const names[] = {"d", "e"};
    struct fixture *f = *state;
    char before[ARRAY_LEN(hosts)];
    char after[ARRAY_LEN(hosts)];
    size_t outcomes[2] = {0};
    unsigned seed = SEED;
    add_namespace(f, "{\"name\":\"a\"}");
    add_namespace(f, "{\"name\":\"b\"}");
    add_namespace(f, "{\"name\":\"c\"}");
    find_owners(f, before);
    for (int round = 0; round < ROUNDS; round++) {
        const size_t n = (size_t)rand_r(&seed); /* NOLINT(cert-msc30-c): a fixed sequence */
        const char *ns = namespaces[n % 3];
        const char *name = names[n / 3 % 2];
        const bool is_admin = n / 6 % 8 == 0;
        const char *pattern = patterns[n / 48 % ARRAY_LEN(patterns)];
        const enum err_code code =
            write_as(f, f->sink, is_admin ? NULL : ns,
                     n / 1000 % 4 == 0 ? delete_item(MODEL_DOMAIN, ns, name)
                                       : domain(ns, name, pattern, (int)(n / 4000 % 3)));
        outcomes[0] += code == ERR_OK;
        outcomes[1] += code == ERR_FORBIDDEN;
        find_owners(f, after);
        for (size_t i = 0; i < ARRAY_LEN(hosts) && !is_admin; i++) {
            if (after[i] != before[i] && before[i] != '-' && before[i] != ns[0])
                fail_msg("round %d: %s of %s takes %s from %c", round, pattern, ns, hosts[i],
                         before[i]);
        }
        memcpy(before, after, sizeof(before));
    }
    assert_true(outcomes[0] > ROUNDS / 10 && outcomes[1] > ROUNDS / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_stale_index_cannot_commit, setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_write_takes_a_host, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
