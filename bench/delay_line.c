/* Delay line: makes a local address look distant, for kernels without netem. It reads the IPv4
 * packets of a TUN device, swaps their addresses, and writes them back after a delay. A connection
 * to the device's peer address thus reaches the local address, through real TCP.
 *
 *   delay_line DEVICE ONE_WAY_MS */
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

enum { MTU = 1500, QUEUE = 1 << 15, BATCH = 64, NS_PER_MS = 1000000, NS_PER_SECOND = 1000000000 };

struct packet {
    int64_t due_ns;
    size_t len;
    union {
        struct iphdr header;
        char bytes[MTU];
    };
};

static struct packet queue[QUEUE];
static size_t head, tail;

static int64_t now_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * NS_PER_SECOND + t.tv_nsec;
}

static void receive(int fd, int64_t due_ns)
{
    for (int i = 0; i < BATCH && tail - head < QUEUE; i++) {
        struct packet *p = &queue[tail % QUEUE];
        const ssize_t len = read(fd, p->bytes, MTU);
        if (len < 0)
            return;
        if (p->header.version != IPVERSION)
            continue;
        /* The checksums are sums, so they stay valid. */
        const uint32_t source = p->header.saddr;
        p->header.saddr = p->header.daddr;
        p->header.daddr = source;
        p->len = (size_t)len;
        p->due_ns = due_ns;
        tail++;
    }
}

static void deliver(int fd, int64_t now)
{
    for (int i = 0; i < BATCH && head < tail && queue[head % QUEUE].due_ns <= now; i++) {
        const struct packet *p = &queue[head++ % QUEUE];
        if (write(fd, p->bytes, p->len) < 0)
            err(1, "write");
    }
}

int main(int argc, char **argv)
{
    if (argc != 3) {
        (void)fputs("usage: delay_line DEVICE ONE_WAY_MS\n", stderr);
        return 2;
    }
    const int64_t delay_ns = strtol(argv[2], NULL, 10) * NS_PER_MS;
    struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    (void)snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", argv[1]);
    struct pollfd tun = {.fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC),
                         .events = POLLIN};
    if (tun.fd < 0 || ioctl(tun.fd, TUNSETIFF, &request) != 0)
        err(1, "/dev/net/tun");
    for (;;) {
        receive(tun.fd, now_ns() + delay_ns);
        deliver(tun.fd, now_ns());
        const int64_t wait_ns = head < tail ? queue[head % QUEUE].due_ns - now_ns() : NS_PER_SECOND;
        const struct timespec wait = {wait_ns / NS_PER_SECOND, wait_ns % NS_PER_SECOND};
        if (wait_ns > 0)
            (void)ppoll(&tun, 1, &wait, NULL);
    }
}
