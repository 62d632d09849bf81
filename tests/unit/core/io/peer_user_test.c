#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/io/peer_user.h"
#include "testing.h"

struct pair {
    int client;
    int server; /* -1: this machine lacks the address */
};

static struct addrinfo *address_of(const char *host, const char *port)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    assert_int_equal(getaddrinfo(host, port, &hints, &found), 0);
    return found;
}

static struct pair connect_pair(const char *bound, const char *dialed)
{
    struct pair p = {-1, -1};
    struct sockaddr_storage own = {0};
    socklen_t len = sizeof(own);
    char port[NI_MAXSERV];
    struct addrinfo *a = address_of(bound, "0");
    const int listener = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool listens =
        listener >= 0 && bind(listener, a->ai_addr, a->ai_addrlen) == 0 && listen(listener, 1) == 0;
    freeaddrinfo(a);
    if (listens) {
        assert_int_equal(getsockname(listener, (struct sockaddr *)&own, &len), 0);
        assert_int_equal(
            getnameinfo((struct sockaddr *)&own, len, NULL, 0, port, sizeof(port), NI_NUMERICSERV),
            0);
        a = address_of(dialed, port);
        p.client = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (p.client >= 0 && connect(p.client, a->ai_addr, a->ai_addrlen) == 0)
            p.server = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
        freeaddrinfo(a);
    }
    (void)close(listener);
    return p;
}

static void test_finds_the_user_in_every_address_family(void **state)
{
    static const char *const rows[][2] = {
        {"127.0.0.1", "127.0.0.1"},
        {"127.0.0.9", "127.0.0.9"},
        {"::1", "::1"},
        {"::ffff:127.0.0.1", "127.0.0.1"},
        {"127.0.0.1", "::ffff:127.0.0.1"},
        {"::ffff:127.0.0.1", "::ffff:127.0.0.1"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct pair p = connect_pair(rows[i][0], rows[i][1]);
        uid_t user = geteuid() + 1;
        assert_true(p.server >= 0 || i >= 2); /* the others need IPv6 */
        if (p.server >= 0) {
            assert_int_equal(shutdown(p.client, SHUT_WR), 0);
            assert_true(peer_user_find(p.server, &user));
            assert_int_equal(user, geteuid());
        }
        (void)close(p.client);
        (void)close(p.server);
    }
}

/* The kernel reports such a socket as root's. */
static void test_a_closed_socket_has_no_user(void **state)
{
    (void)state;
    for (int resets = 0; resets < 2; resets++) {
        const struct pair p = connect_pair("127.0.0.1", "127.0.0.1");
        const struct linger linger = {.l_onoff = resets};
        uid_t user = 0;
        assert_int_equal(setsockopt(p.client, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger)), 0);
        assert_int_equal(close(p.client), 0);
        assert_false(peer_user_find(p.server, &user));
        (void)close(p.server);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_finds_the_user_in_every_address_family),
        cmocka_unit_test(test_a_closed_socket_has_no_user),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
