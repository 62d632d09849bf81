/* The failures of sendmsg(), which a loopback socket never has. This file replaces the function. */
#include <errno.h>
#include <unistd.h>

#include "http/quic/quic_endpoint.h"
#include "testing.h"

enum { EACH = 100, LEN = 250 };

static struct {
    const int *errors; /* of the next calls; ends with -1, after which all succeed */
    size_t sent[8];    /* the sizes of the calls that succeeded */
    size_t count;
    uint8_t last; /* the first byte of the last one */
    struct http_server_shared http;
    struct quic_shared shared;
    struct quic_endpoint *endpoint;
} t;

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    (void)fd;
    (void)flags;
    errno = *t.errors >= 0 ? *t.errors++ : 0;
    if (errno != 0)
        return -1;
    t.sent[t.count++] = message->msg_iov->iov_len;
    t.last = *(const uint8_t *)message->msg_iov->iov_base;
    return (ssize_t)message->msg_iov->iov_len;
}

static int set_up(void **state)
{
    (void)state;
    memset(&t, 0, sizeof(t));
    t.http.loop = loop_create();
    t.shared.http = &t.http;
    t.endpoint = quic_endpoint_create(
        &t.shared, socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), 0);
    t.endpoint->socket.has_gso = true;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    const int fd = t.endpoint->socket.fd;
    quic_endpoint_destroy(t.endpoint);
    loop_destroy(t.http.loop);
    return close(fd);
}

static void send_train(const int *errors)
{
    uint8_t bytes[LEN];
    for (size_t i = 0; i < LEN; i++)
        bytes[i] = (uint8_t)i;
    t.errors = errors;
    quic_endpoint_send(t.endpoint, (struct quic_train){.bytes = bytes, .len = LEN, .each = EACH});
    memset(bytes, 0, sizeof(bytes));
}

static void gso_is_turned_off_if_single_packets_work(void **state)
{
    (void)state;
    send_train((const int[]){EIO, -1});
    assert_memory_equal(t.sent, ((size_t[]){EACH, EACH, LEN - 2 * EACH, 0}), 4 * sizeof(size_t));
    assert_false(t.endpoint->socket.has_gso);
}

static void gso_stays_on_if_the_address_is_at_fault(void **state)
{
    (void)state;
    send_train((const int[]){EINVAL, EINVAL, EINVAL, EINVAL, -1});
    send_train((const int[]){ENETUNREACH, -1});
    send_train((const int[]){-1});
    assert_int_equal(t.count, 1);
    assert_int_equal(t.sent[0], LEN);
}

static void a_full_socket_gets_the_rest_later(void **state)
{
    (void)state;
    static const int errors[] = {0, EAGAIN, EAGAIN, -1};
    t.endpoint->socket.has_gso = false;
    send_train(errors);
    assert_int_equal(t.count, 1);
    assert_true(quic_endpoint_is_full(t.endpoint));
    while (quic_endpoint_is_full(t.endpoint))
        loop_turn(t.http.loop, true);
    assert_int_equal(t.count, 3);
    assert_int_equal(t.last, 2 * EACH);
}

static const struct CMUnitTest tests[] = {
    cmocka_unit_test_setup_teardown(gso_is_turned_off_if_single_packets_work, set_up, tear_down),
    cmocka_unit_test_setup_teardown(gso_stays_on_if_the_address_is_at_fault, set_up, tear_down),
    cmocka_unit_test_setup_teardown(a_full_socket_gets_the_rest_later, set_up, tear_down),
};

int main(void)
{
    return cmocka_run_group_tests(tests, NULL, NULL);
}
