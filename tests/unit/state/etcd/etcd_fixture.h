/* etcd test fixture: a loop and a real etcd member on free loopback ports. */
#ifndef UNIT_STATE_ETCD_ETCD_FIXTURE_H
#define UNIT_STATE_ETCD_ETCD_FIXTURE_H

#include <arpa/inet.h>
#include <ftw.h>
#include <sys/socket.h>

#include "core/io/peer.h"
#include "core/io/resolver.h"
#include "state/etcd/etcd_client.h"

struct etcd {
    pid_t pid;
    char dir[64];
    char url[64];
    char peer_url[64];
};

static struct etcd etcd;
static struct resolver *resolver;
static struct etcd_client *client;

/* The socket stays bound, so the kernel gives its port to no other test. It does not listen, so etcd
 * can bind the port too. */
static inline unsigned free_port(void)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(a);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)), 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&a, sizeof(a)), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &len), 0);
    return ntohs(a.sin_port);
}

static inline void etcd_start(struct etcd *e)
{
    char members[128];
    (void)snprintf(members, sizeof(members), "default=%s", e->peer_url);
    e->pid = fork();
    if (e->pid != 0)
        return;
    (void)execlp("etcd", "etcd", "--data-dir", e->dir, "--listen-client-urls", e->url,
                 "--advertise-client-urls", e->url, "--listen-peer-urls", e->peer_url,
                 "--initial-advertise-peer-urls", e->peer_url, "--initial-cluster", members,
                 "--heartbeat-interval", "10", "--election-timeout", "100", "--logger", "zap",
                 "--log-level", "error", NULL);
    _exit(EXIT_FAILURE);
}

static inline int remove_one(const char *path, const struct stat *s, int type, struct FTW *f)
{
    (void)s;
    (void)type;
    (void)f;
    return remove(path);
}

static inline void etcd_kill(struct etcd *e)
{
    (void)kill(e->pid, SIGKILL);
    (void)waitpid(e->pid, NULL, 0);
}

static inline int etcd_setup(void **state)
{
    const struct resolver_options names = {
        .ttl_max_ms = 60000, .negative_ms = 1000, .timeout_ms = 1000, .names_max = 16};
    (void)peer_loop_setup(state);
    (void)snprintf(etcd.dir, sizeof(etcd.dir), "/tmp/dgate-etcd-XXXXXX");
    assert_non_null(mkdtemp(etcd.dir));
    (void)snprintf(etcd.url, sizeof(etcd.url), "http://127.0.0.1:%u", free_port());
    (void)snprintf(etcd.peer_url, sizeof(etcd.peer_url), "http://127.0.0.1:%u", free_port());
    etcd_start(&etcd);
    resolver = resolver_create(loop, &names);
    client = etcd_client_create(loop, &(struct etcd_client_options){.resolver = resolver});
    assert_int_equal(etcd_client_set_members(client, str_of(etcd.url), NULL), ERR_OK);
    return 0;
}

static inline int etcd_teardown(void **state)
{
    etcd_client_destroy(client);
    resolver_destroy(resolver);
    etcd_kill(&etcd);
    (void)nftw(etcd.dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
    return peer_loop_teardown(state);
}

/* The last response. */
static struct etcd_response response;
static char response_bytes[65536];
static int responses;

static inline void on_response(void *user, const struct etcd_response *a)
{
    (void)user;
    assert_true(a->message.len <= sizeof(response_bytes));
    memcpy(response_bytes, a->message.len > 0 ? a->message.p : "", a->message.len);
    response = (struct etcd_response){.error = a->error,
                                      .maybe_executed = a->maybe_executed,
                                      .message = {response_bytes, a->message.len}};
    responses++;
}

/* Sends a request, clears message and waits for the response. */
static inline enum err_code call_etcd(enum etcd_method method, struct buf *message)
{
    const struct etcd_request_spec q = {
        .method = method, .message = buf_str(message), .timeout_ms = 60000};
    const int before = responses;
    (void)etcd_client_send(client, &q, on_response, NULL);
    buf_clear(message);
    until(responses > before);
    return response.error.code;
}

#endif
