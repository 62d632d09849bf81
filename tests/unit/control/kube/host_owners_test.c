/* Takeover verdicts do not depend on the order in which the owner records are read and written. */
#include "control/kube/gateway/fixture.h"

#define INGRESS(ns, age, host) NAMED("i", ns, age, host)
#define NAMED(name, ns, age, host)                                                                 \
    "- {kind: Ingress, metadata: {name: " name ", namespace: " ns ", creationTimestamp: '" age     \
    "'}, "                                                                                         \
    "spec: {ingressClassName: dgate, rules: [{host: '" host "', http: {paths: [{path: /, "         \
    "pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}}]}}\n"
#define SET(ns, age, host)                                                                         \
    "- {kind: ListenerSet, metadata: {name: s, namespace: " ns ", creationTimestamp: '" age "'}, " \
    "spec: {parentRef: {name: main, namespace: shop}, listeners: [{name: l, port: 80, protocol: "  \
    "HTTP, hostname: '" host "'}]}}\n"
#define WIDE_INGRESS INGRESS("shop", "2", "*.b.test")
#define WIDE_SET                                                                                   \
    "- {kind: Gateway, metadata: {name: main}, spec: {gatewayClassName: dgate, allowedListeners: " \
    "{namespaces: {from: All}}, listeners: [{name: l, port: 80, protocol: HTTP}]}}\n" SET(         \
        "shop", "2", "*.b.test")
#define DEFAULT_BACKEND                                                                            \
    "- {kind: Ingress, metadata: {name: d, namespace: news}, spec: {ingressClassName: dgate, "     \
    "defaultBackend: {service: {name: a, port: {number: 80}}}}}\n"
#define ROUTE    "route blog/ingress:i:0: "
#define LISTENER "listener listenerset:blog:s:l: "

enum { RECORDS = 16, NAME_SIZE = 32 };

struct history {
    bool rejects;       /* the option on the first pod */
    const char *before; /* the objects that the first pod gets */
    const char *after;  /* those that come later */
    const char *expected;
};

static const char *record_name(unsigned index, char name[NAME_SIZE])
{
    (void)snprintf(name, NAME_SIZE, "dgate-hosts-%u", index);
    return name;
}

static void start_pod(struct cluster *c)
{
    const char *id = NULL;
    json_t *object = NULL;
    kube_state_destroy(c->state);
    (void)json_object_clear(c->resources);
    c->state = kube_state_create(&c->options);
    json_object_foreach(c->objects, id, object)
    {
        struct kube_key key;
        assert_true(cluster_key_of(object, &key));
        kube_state_put(c->state, key.kind, object);
    }
}

static void start_rejecting_pod(struct cluster *c)
{
    c->options.rejects_takeovers = true;
    start_pod(c);
}

/* The fetches of one record fail for a while: from the pod's start, or after its first run. */
static void check(const struct history *h, unsigned late, bool at_start)
{
    char name[NAME_SIZE];
    struct cluster c;
    fixture_init(&c);
    c.options.rejects_takeovers = h->rejects;
    cluster_apply(&c, h->before);
    start_rejecting_pod(&c);
    if (!at_start)
        cluster_settle(&c);
    c.unreadable = record_name(late, name);
    cluster_apply(&c, h->after);
    assert_true(at_start || cluster_matches(&c, h->expected));
    c.unreadable = NULL;
    kube_state_retry_fetches(c.state);
    cluster_settle(&c);
    assert_true(cluster_matches(&c, h->expected));
    start_rejecting_pod(&c);
    cluster_settle(&c);
    assert_true(cluster_matches(&c, h->expected));
    cluster_finish(&c);
}

static void check_all(const struct history *rows, size_t count, bool at_start)
{
    for (size_t i = 0; i < count; i++) {
        for (unsigned late = 0; late < RECORDS; late++)
            check(&rows[i], late, at_start);
    }
}

static void test_age_decides_when_the_option_is_turned_on(void **state)
{
    static const struct history rows[] = {
        {false, WIDE_INGRESS INGRESS("blog", "3", "a.b.test"), "[]", ROUTE "null"},
        {false, WIDE_INGRESS INGRESS("blog", "1", "a.b.test"), "[]", ROUTE "{}"},
        /* The wildcard's age counts, not that of its namespace's rule without a host. */
        {false,
         DEFAULT_BACKEND INGRESS("blog", "3", "a.b.test") NAMED("any", "shop", "4", "")
             WIDE_INGRESS,
         "[]", ROUTE "null"},
    };
    (void)state;
    check_all(rows, ARRAY_LEN(rows), true);
}

static void test_an_unread_record_keeps_its_hosts(void **state)
{
    static const struct history rows[] = {
        {true, WIDE_INGRESS, INGRESS("blog", "1", "a.b.test"), ROUTE "null"},
        {true, WIDE_INGRESS, INGRESS("blog", "1", "*.b.test"), ROUTE "null"},
        {true, INGRESS("blog", "3", "a.b.test"), WIDE_INGRESS, ROUTE "{}"},
        {true, WIDE_SET, SET("blog", "1", "a.b.test"), LISTENER "null"},
        /* The wildcard is itself below a wider rule. */
        {true, WIDE_INGRESS NAMED("any", "blog", "3", ""), INGRESS("blog", "1", "a.b.test"),
         ROUTE "null"},
        {true, INGRESS("blog", "1", "a.b.test") WIDE_INGRESS INGRESS("news", "3", ""), "[]",
         ROUTE "{}"},
    };
    (void)state;
    check_all(rows, ARRAY_LEN(rows), true);
}

static void test_age_decides_between_two_new_hosts(void **state)
{
    static const struct history rows[] = {
        {true, INGRESS("news", "1", "news.test"), WIDE_INGRESS INGRESS("blog", "1", "a.b.test"),
         ROUTE "{}"},
        {true, INGRESS("news", "1", "news.test"), WIDE_INGRESS INGRESS("blog", "3", "a.b.test"),
         ROUTE "null"},
    };
    (void)state;
    check_all(rows, ARRAY_LEN(rows), false);
}

static void test_a_pod_without_a_leader_goes_by_the_order_that_it_saw(void **state)
{
    static const struct history rows[] = {
        {true, WIDE_INGRESS, INGRESS("blog", "1", "a.b.test"), ROUTE "null"},
        {true, INGRESS("blog", "3", "a.b.test"), WIDE_INGRESS, ROUTE "{}"},
        {true, WIDE_SET, SET("blog", "1", "a.b.test"), LISTENER "null"},
        {true, WIDE_SET, SET("blog", "1", "*.b.test"), LISTENER "null"},
        {true, SET("blog", "1", "a.b.test") WIDE_SET, "[]", LISTENER "{}"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct cluster c;
        fixture_init(&c);
        c.options.rejects_takeovers = rows[i].rejects;
        c.is_follower = true;
        cluster_apply(&c, rows[i].before);
        cluster_apply(&c, rows[i].after);
        assert_true(cluster_matches(&c, rows[i].expected));
        cluster_finish(&c);
    }
}

static void test_a_lost_write_keeps_the_earlier_host(void **state)
{
    (void)state;
    for (unsigned i = 0; i < RECORDS; i++) {
        char name[NAME_SIZE];
        struct cluster c;
        fixture_init(&c);
        c.options.rejects_takeovers = true;
        c.unwritable = record_name(i, name);
        cluster_apply(&c, INGRESS("blog", "3", "a.b.test"));
        cluster_apply(&c, WIDE_INGRESS);
        start_rejecting_pod(&c);
        cluster_settle(&c);
        assert_true(cluster_matches(&c, ROUTE "{}"));
        cluster_finish(&c);
    }
}

static void test_an_unread_record_admits_no_takeover(void **state)
{
    (void)state;
    for (unsigned i = 0; i < RECORDS; i++) {
        char name[NAME_SIZE];
        struct cluster c;
        fixture_init(&c);
        cluster_apply(&c, WIDE_INGRESS);
        start_rejecting_pod(&c);
        c.unreadable = record_name(i, name);
        cluster_apply(&c, INGRESS("blog", "1", "a.b.test"));
        assert_true(cluster_matches(&c, ROUTE "null"));
        cluster_finish(&c);
    }
}

static void test_an_unread_record_does_not_stop_the_others(void **state)
{
    struct cluster c;
    (void)state;
    fixture_init(&c);
    c.unreadable = "dgate-hosts-0";
    cluster_apply(&c, INGRESS("shop", "2", "pay.shop.test"));
    assert_true(cluster_matches(&c, "object ConfigMap dgate/dgate-hosts-11: {}"));
    cluster_finish(&c);
}

static void start_default_pod(struct cluster *c)
{
    c->options.protects_wildcards = true;
    start_pod(c);
}

static void test_by_default_served_hosts_stay_and_new_ones_are_rejected(void **state)
{
    static const struct history rows[] = {
        {false, WIDE_INGRESS INGRESS("blog", "3", "a.b.test"), "[]", ROUTE "{}"},
        {false, WIDE_INGRESS, INGRESS("blog", "1", "a.b.test"), ROUTE "null"},
        {false, INGRESS("shop", "1", ""), INGRESS("blog", "3", "a.b.test"), ROUTE "{}"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct cluster c;
        fixture_init(&c);
        cluster_apply(&c, rows[i].before);
        start_default_pod(&c);
        cluster_settle(&c);
        cluster_apply(&c, rows[i].after);
        assert_true(cluster_matches(&c, rows[i].expected));
        start_default_pod(&c);
        cluster_settle(&c);
        assert_true(cluster_matches(&c, rows[i].expected));
        cluster_finish(&c);
    }
}

static void test_by_default_a_guest_leaves_when_the_consent_ends(void **state)
{
    struct cluster c;
    (void)state;
    fixture_init(&c);
    start_default_pod(&c);
    cluster_apply(
        &c, NAMED("i, annotations: {dgate.io/share-hosts-with: blog}", "shop", "2", "*.b.test"));
    cluster_apply(&c, INGRESS("blog", "1", "a.b.test"));
    assert_true(cluster_matches(&c, ROUTE "{}"));
    cluster_apply(&c, WIDE_INGRESS);
    assert_true(cluster_matches(&c, ROUTE "null"));
    cluster_finish(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_age_decides_when_the_option_is_turned_on),
        cmocka_unit_test(test_an_unread_record_keeps_its_hosts),
        cmocka_unit_test(test_age_decides_between_two_new_hosts),
        cmocka_unit_test(test_a_pod_without_a_leader_goes_by_the_order_that_it_saw),
        cmocka_unit_test(test_a_lost_write_keeps_the_earlier_host),
        cmocka_unit_test(test_an_unread_record_admits_no_takeover),
        cmocka_unit_test(test_an_unread_record_does_not_stop_the_others),
        cmocka_unit_test(test_by_default_served_hosts_stay_and_new_ones_are_rejected),
        cmocka_unit_test(test_by_default_a_guest_leaves_when_the_consent_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
