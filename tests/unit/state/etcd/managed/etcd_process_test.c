/* Tests two managed etcd members with mTLS: one bootstraps a cluster and the other joins it. */
#include "core/base/mem.h"
#include "core/base/private_file.h"
#include "core/codec/x509/certificate_request.h"
#include "core/codec/x509/cluster_ca.h"
#include "http/tls/tls_client_config.h"
#include "state/etcd/etcd_binary.h"
#include "state/etcd/etcd_fixture.h"
#include "state/etcd/managed/etcd_force_new.h"
#include "state/etcd/managed/etcd_join.h"
#include "state/etcd/managed/etcd_members.h"
#include "state/etcd/managed/etcd_move_leader.h"
#include "state/etcd/managed/etcd_process.h"

struct node {
    char dir[64];
    char name[8];
    uint16_t client_port;
    uint16_t peer_port;
    char client_url[64];
    char peer_url[64];
    struct etcd_process *process;
    struct etcd_client *client;
    struct etcd_members *members;
};

static struct node nodes[2];
static struct etcd_binary program;
static char *ca_cert;
static char *ca_key;
static bool ended;

static void write_file(const struct node *n, const char *name, struct str text)
{
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/%s", n->dir, name);
    assert_true(private_file_write(path, text));
}

static void make_node(struct node *n, const char *name)
{
    static const char *const hosts[] = {"127.0.0.1"};
    const struct cluster_ca_pem signer = {str_of(ca_cert), str_of(ca_key)};
    const struct cluster_ca_subject subject = {name, hosts, 1, 30};
    struct buf key;
    struct buf order;
    char *cert = NULL;
    buf_init(&key, 65536);
    buf_init(&order, 65536);
    (void)snprintf(n->dir, sizeof(n->dir), "/tmp/dgate-etcd-XXXXXX");
    (void)snprintf(n->name, sizeof(n->name), "%s", name);
    assert_non_null(mkdtemp(n->dir));
    n->client_port = (uint16_t)free_port();
    n->peer_port = (uint16_t)free_port();
    (void)snprintf(n->client_url, sizeof(n->client_url), "https://127.0.0.1:%u", n->client_port);
    (void)snprintf(n->peer_url, sizeof(n->peer_url), "https://127.0.0.1:%u", n->peer_port);
    assert_true(certificate_request_generate(&name, 1, &key, &order));
    assert_int_equal(cluster_ca_sign(&signer, buf_str(&order), &subject, &cert, NULL), ERR_OK);
    write_file(n, "ca.pem", str_of(ca_cert));
    write_file(n, "node.pem", str_of(cert));
    write_file(n, "node.key", buf_str(&key));
    struct tls_client_config *terms = tls_client_config_create(&(struct tls_client_config_source){
        .ca_pem = str_of(ca_cert), .cert = str_of(cert), .key = buf_str(&key)});
    n->client = etcd_client_create(
        loop, &(struct etcd_client_options){.resolver = resolver, .terms = terms});
    tls_client_config_release(terms);
    buf_finish(&key);
    buf_finish(&order);
    free(cert);
}

static void on_removed(void *user)
{
    (void)user;
    ended = true;
}

static void start(struct node *n, const char *members, bool joins)
{
    const struct etcd_process_options options = {.loop = loop,
                                                 .binary = &program,
                                                 .self_path = "/proc/self/exe",
                                                 .dir = n->dir,
                                                 .name = n->name,
                                                 .cluster = "test",
                                                 .host = "127.0.0.1",
                                                 .client_port = n->client_port,
                                                 .peer_port = n->peer_port,
                                                 .members = members,
                                                 .joins = joins,
                                                 .removed = on_removed};
    assert_int_equal(etcd_process_start(&options, &n->process, NULL), ERR_OK);
    if (!joins)
        assert_int_equal(etcd_client_set_members(n->client, str_of(n->client_url), NULL), ERR_OK);
    n->members = etcd_members_create(&(struct etcd_members_options){
        .loop = loop, .client = n->client, .own_url = str_of(n->client_url)});
}

static void on_stopped(void *user)
{
    (void)user;
    ended = true;
}

static void stop(struct node *n)
{
    ended = false;
    etcd_members_destroy(n->members);
    etcd_client_destroy(n->client);
    etcd_process_stop(n->process, on_stopped, NULL);
    until(ended);
    (void)nftw(n->dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

static char *initial_cluster;
static struct err join_error;

static void on_joined(void *user, const char *members, const struct err *e)
{
    (void)user;
    join_error = *e;
    initial_cluster = mem_strdup(members != NULL ? members : "");
}

static void join(struct node *n, const char *name)
{
    initial_cluster = NULL;
    (void)etcd_join_start(&(struct etcd_join_options){.loop = loop,
                                                      .cluster = STR("test"),
                                                      .client = n->client,
                                                      .name = str_of(name),
                                                      .peer_url = str_of(n->peer_url),
                                                      .binary = &program,
                                                      .done = on_joined});
    until(initial_cluster != NULL);
}

static void count_voter(void *user, const struct etcd_member *m)
{
    int *n = user;
    *n += !m->is_learner && m->name.len > 0;
}

static int voters(const struct node *n)
{
    int count = 0;
    etcd_members_each(n->members, count_voter, &count);
    return count;
}

static struct err operation_error;
static int operations;

static void on_operation(void *user, const struct err *e)
{
    (void)user;
    operation_error = *e;
    operations++;
}

#define order(call)                                                                                \
    do {                                                                                           \
        const int operations_before = operations;                                                  \
        call;                                                                                      \
        until(operations > operations_before);                                                     \
    } while (0)

static void test_joins_and_leaves(void **state)
{
    (void)state;
    struct node *a = &nodes[0];
    struct node *b = &nodes[1];
    char first[80];
    make_node(a, "a");
    make_node(b, "b");
    (void)snprintf(first, sizeof(first), "a=%s", a->peer_url);
    start(a, first, false);
    until(voters(a) == 1);

    assert_int_equal(etcd_client_set_members(b->client, str_of(a->client_url), NULL), ERR_OK);
    join(b, "a"); /* a name that is taken */
    assert_int_equal(join_error.code, ERR_CONFLICT);
    free(initial_cluster);
    join(b, "b");
    assert_true(str_contains(str_of(initial_cluster), str_of(first)));
    start(b, initial_cluster, true);
    free(initial_cluster);
    until(voters(a) == 2 && voters(b) == 2);

    order(etcd_members_transfer_leader(a->members, STR("b"), on_operation, NULL));
    assert_int_equal(operation_error.code, ERR_OK);
    order(etcd_members_transfer_leader(a->members, STR("c"), on_operation, NULL));
    assert_int_equal(operation_error.code, ERR_NOT_FOUND);

    ended = false;
    order(etcd_members_remove(a->members, STR("b"), on_operation, NULL));
    assert_int_equal(operation_error.code, ERR_OK);
    until(ended && voters(a) == 1);
    stop(b);
    stop(a);
}

/* Simulates the permanent loss of a machine. */
static void lose(struct node *n)
{
    etcd_members_destroy(n->members);
    etcd_client_destroy(n->client);
    etcd_process_destroy(n->process);
    (void)nftw(n->dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

static void force_new_cluster(const struct node *n)
{
    (void)etcd_force_new_start(&(struct etcd_force_new_options){.loop = loop,
                                                                .client = n->client,
                                                                .process = n->process,
                                                                .own_url = str_of(n->client_url),
                                                                .done = on_operation});
}

static void on_leader_moved(void *user)
{
    struct node *n = user;
    etcd_client_destroy(n->client);
    n->client = NULL;
    ended = true;
}

static void move_leader(const struct node *n)
{
    ended = false;
    (void)etcd_move_leader_start(&(struct etcd_move_leader_options){
        .loop = loop, .client = n->client, .own_url = str_of(n->client_url), .done = on_stopped});
    until(ended);
}

static uint64_t leader(const struct node *n)
{
    struct etcd_status_response status = {0};
    struct buf none;
    buf_init(&none, 1);
    client = n->client;
    assert_int_equal(call_etcd(ETCD_STATUS, &none), ERR_OK);
    assert_true(etcd_message_read_status(response.message, &status));
    return status.leader;
}

static void test_leader_transfer_and_recovery(void **state)
{
    (void)state;
    struct node *a = &nodes[0];
    struct node *b = &nodes[1];
    char first[80];
    make_node(a, "a");
    make_node(b, "b");
    (void)snprintf(first, sizeof(first), "a=%s", a->peer_url);
    start(a, first, false);
    until(voters(a) == 1);
    const uint64_t before = leader(a);
    move_leader(a); /* no other member to transfer to */
    assert_int_equal(leader(a), before);

    assert_int_equal(etcd_client_set_members(b->client, str_of(a->client_url), NULL), ERR_OK);
    join(b, "b");
    start(b, initial_cluster, true);
    free(initial_cluster);
    until(voters(a) == 2 && voters(b) == 2);
    move_leader(a);
    assert_int_not_equal(leader(a), before);

    order(force_new_cluster(a));
    assert_int_equal(operation_error.code, ERR_CONFLICT);
    lose(b);
    order(force_new_cluster(a));
    assert_int_equal(operation_error.code, ERR_OK);
    until(voters(a) == 1);
    etcd_members_destroy(a->members);
    a->members = NULL;
    ended = false;
    (void)etcd_move_leader_start(
        &(struct etcd_move_leader_options){.loop = loop,
                                           .client = a->client,
                                           .own_url = str_of(a->client_url),
                                           .done = on_leader_moved,
                                           .user = a});
    until(ended);
    stop(a);
}

static void test_requires_a_client_certificate(void **state)
{
    (void)state;
    struct node *a = &nodes[0];
    char first[80];
    make_node(a, "a");
    (void)snprintf(first, sizeof(first), "a=%s", a->peer_url);
    start(a, first, false);
    until(voters(a) == 1);
    struct tls_client_config *terms =
        tls_client_config_create(&(struct tls_client_config_source){.ca_pem = str_of(ca_cert)});
    client = etcd_client_create(
        loop, &(struct etcd_client_options){.resolver = resolver, .terms = terms});
    tls_client_config_release(terms);
    assert_int_equal(etcd_client_set_members(client, str_of(a->client_url), NULL), ERR_OK);
    const struct etcd_request_spec q = {.method = ETCD_MEMBERS, .timeout_ms = 300};
    const int before = responses;
    (void)etcd_client_send(client, &q, on_response, NULL);
    until(responses > before);
    assert_int_not_equal(response.error.code, ERR_OK);
    etcd_client_destroy(client);
    stop(a);
}

static int setup(void **state)
{
    const struct resolver_options names = {
        .ttl_max_ms = 60000, .negative_ms = 1000, .timeout_ms = 1000, .names_max = 16};
    (void)peer_loop_setup(state);
    resolver = resolver_create(loop, &names);
    assert_int_equal(etcd_binary_find("", &program, NULL), ERR_OK);
    assert_int_equal(cluster_ca_generate("test", 30, &ca_cert, &ca_key, NULL), ERR_OK);
    return 0;
}

static int teardown(void **state)
{
    free(ca_cert);
    free(ca_key);
    etcd_binary_finish(&program);
    resolver_destroy(resolver);
    return peer_loop_teardown(state);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_joins_and_leaves),
        cmocka_unit_test(test_leader_transfer_and_recovery),
        cmocka_unit_test(test_requires_a_client_certificate),
    };
    if (etcd_process_main(argc, argv))
        return EXIT_FAILURE;
    return cmocka_run_group_tests(tests, setup, teardown);
}
