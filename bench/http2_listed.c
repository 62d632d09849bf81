/* HTTP/2 load generator whose requests differ in their headers, which h2load's cannot.
 *
 *   http2_listed PORT FILE SECONDS
 *
 * Sends the requests of FILE in turn, over TLS on 4 connections with 8 streams each. A line has a
 * path and lower-case headers, separated by tabs: "/a\tx-user: 1". Prints a line of JSON with times
 * in milliseconds. A status other than 200 counts as failed. */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

enum {
    CONNECTIONS = 4,
    STREAMS = 8,
    FIELDS_MAX = 32,
    REQUESTS_MAX = 1 << 16,
    SAMPLES_MAX = 1 << 22
};

struct request {
    nghttp2_nv fields[FIELDS_MAX];
    size_t count;
};

struct stream {
    double began;
    bool is_ok;
};

struct connection {
    SSL *ssl;
    nghttp2_session *session;
    struct stream streams[STREAMS];
};

static struct request *requests;
static size_t request_count;
static double samples[SAMPLES_MAX];
static size_t sample_count;
static unsigned long failed;

static void require(bool condition, const char *what)
{
    if (condition)
        return;
    (void)fprintf(stderr, "http2_listed: %s\n", what);
    exit(1);
}

static double now(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1000 + (double)t.tv_nsec / 1e6;
}

static void add_field(struct request *r, const char *name, const char *value)
{
    require(r->count < FIELDS_MAX, "a request has too many headers");
    r->fields[r->count++] =
        (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value),
                     NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE};
}

static void read_requests(const char *path)
{
    FILE *file = fopen(path, "re");
    requests = calloc(REQUESTS_MAX, sizeof(*requests));
    require(file != NULL && requests != NULL, "cannot read the requests");
    size_t size = 0;
    for (char *line = NULL; getline(&line, &size, file) > 0; line = NULL, size = 0) {
        require(request_count < REQUESTS_MAX, "the file has too many requests");
        struct request *r = &requests[request_count++];
        line[strcspn(line, "\n")] = '\0';
        add_field(r, ":method", "GET");
        add_field(r, ":scheme", "https");
        add_field(r, ":authority", "bench.test");
        add_field(r, ":path", strsep(&line, "\t"));
        while (line != NULL) {
            char *value = strsep(&line, "\t");
            const char *name = strsep(&value, ":");
            require(value != NULL, "a header has no colon");
            add_field(r, name, value + strspn(value, " "));
        }
    }
    require(request_count > 0, "the file has no request");
    (void)fclose(file);
}

static void submit(nghttp2_session *session, struct stream *stream)
{
    static size_t sent;
    const struct request *r = &requests[sent++ % request_count];
    *stream = (struct stream){.began = now()};
    require(nghttp2_submit_request(session, NULL, r->fields, r->count, NULL, stream) > 0,
            "cannot open a stream");
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags,
                     void *data)
{
    (void)name_len, (void)value_len, (void)flags, (void)data;
    struct stream *stream = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    if (strcmp((const char *)name, ":status") == 0)
        stream->is_ok = strcmp((const char *)value, "200") == 0;
    return 0;
}

static int on_close(nghttp2_session *session, int32_t id, uint32_t error, void *data)
{
    (void)data;
    struct stream *stream = nghttp2_session_get_stream_user_data(session, id);
    if (error != 0 || !stream->is_ok)
        failed++;
    else if (sample_count < SAMPLES_MAX)
        samples[sample_count++] = now() - stream->began;
    submit(session, stream);
    return 0;
}

/* Writes all pending frames at once. */
static void flush(struct connection *c)
{
    static uint8_t out[1 << 20];
    size_t len = 0;
    const uint8_t *frame = NULL;
    for (ssize_t n = 0; (n = nghttp2_session_mem_send(c->session, &frame)) > 0; len += (size_t)n) {
        require(len + (size_t)n <= sizeof(out), "the requests are too large");
        memcpy(out + len, frame, (size_t)n);
    }
    require(len == 0 || SSL_write(c->ssl, out, (int)len) > 0, "cannot write");
}

static void receive(struct connection *c)
{
    uint8_t in[16384]; /* a whole TLS record */
    const int n = SSL_read(c->ssl, in, sizeof(in));
    if (n <= 0 && SSL_get_error(c->ssl, n) == SSL_ERROR_WANT_READ)
        return; /* a session ticket */
    require(n > 0, "the server closed a connection");
    require(nghttp2_session_mem_recv(c->session, in, (size_t)n) == n, "invalid frames");
    flush(c);
}

static int open_connection(struct connection *c, SSL_CTX *context, uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    require(connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0, "cannot connect");
    c->ssl = SSL_new(context);
    require(SSL_set_fd(c->ssl, fd) == 1 && SSL_connect(c->ssl) == 1, "the handshake failed");

    nghttp2_session_callbacks *callbacks = NULL;
    require(nghttp2_session_callbacks_new(&callbacks) == 0, "out of memory");
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    require(nghttp2_session_client_new(&c->session, callbacks, NULL) == 0, "out of memory");
    nghttp2_session_callbacks_del(callbacks);
    (void)nghttp2_submit_settings(c->session, NGHTTP2_FLAG_NONE, NULL, 0);
    (void)nghttp2_session_set_local_window_size(c->session, NGHTTP2_FLAG_NONE, 0, 1 << 30);
    for (int i = 0; i < STREAMS; i++)
        submit(c->session, &c->streams[i]);
    flush(c);
    return fd;
}

static int compare_samples(const void *a, const void *b)
{
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

int main(int argc, char **argv)
{
    require(argc == 4, "usage: http2_listed PORT FILE SECONDS");
    read_requests(argv[2]);
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    (void)SSL_CTX_set_alpn_protos(context, (const uint8_t *)"\2h2", 3);
    (void)SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);

    static struct connection connections[CONNECTIONS];
    struct pollfd fds[CONNECTIONS];
    const uint16_t port = (uint16_t)strtoul(argv[1], NULL, 10);
    for (int i = 0; i < CONNECTIONS; i++)
        fds[i] = (struct pollfd){open_connection(&connections[i], context, port), POLLIN, 0};

    const double seconds = strtod(argv[3], NULL);
    for (const double end = now() + seconds * 1000; now() < end;) {
        require(poll(fds, CONNECTIONS, 30000) > 0, "the server does not respond");
        for (int i = 0; i < CONNECTIONS; i++)
            if (fds[i].revents != 0)
                receive(&connections[i]);
    }
    qsort(samples, sample_count, sizeof(*samples), compare_samples);
    printf("{\"requests\":%zu,\"failed\":%lu,\"rps\":%.0f,\"p50\":%.3f,\"p99\":%.3f}\n",
           sample_count, failed, (double)sample_count / seconds, samples[sample_count / 2],
           samples[sample_count * 99 / 100]);
    return 0;
}
