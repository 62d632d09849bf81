#include "control/cluster/join/join_client.h"

#include <stdlib.h>

#include "control/cluster/join/join_keys.h"
#include "control/cluster/join/join_request.h"
#include "control/cluster/join/own_address.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/io/timeout.h"
#include "http/client/http_client.h"
#include "proxy/setup/http_setup.h"

enum { RETRY_MS = 1000, CSR_MAX = 64 * 1024 };

struct join_client {
    struct join_client_options options;
    struct model_strings others;
    size_t attempts;
    struct http_client *http;
    struct join_request *request;
    json_t *request_body;
    struct timeout timer;
    bool got_response;
    bool finished;
    struct err error; /* the most recent error */
};

void join_client_cancel(struct join_client *a)
{
    if (a == NULL)
        return;
    for (size_t i = 0; i < a->others.n; i++)
        free(a->others.v[i]);
    vec_finish(&a->others);
    join_request_cancel(a->request);
    http_client_destroy(a->http);
    json_decref(a->request_body);
    timeout_finish(&a->timer);
    free(a);
}

static bool should_retry(const struct join_client *a)
{
    return a->options.retry == JOIN_CLIENT_FOREVER;
}

static void on_response(void *user, const json_t *response, const struct err *why)
{
    struct join_client *a = user;
    struct err e = *why;
    a->request = NULL;
    a->got_response = a->got_response || (e.code != ERR_UNAVAILABLE && e.code != ERR_TIMEOUT);
    const bool admitted =
        response != NULL && join_messages_read_response(&a->options.self, a->options.files,
                                                        a->request_body, response, &e) == ERR_OK;
    const bool was_last = a->attempts % a->others.n == 0;
    if (!admitted && should_retry(a) && strcmp(a->error.msg, e.msg) != 0)
        log_warn("cluster", "cannot join yet: %s", e.msg);
    a->error = e;
    if (!a->got_response)
        a->error.code = ERR_NOT_FOUND;
    a->finished = admitted || (was_last && !should_retry(a));
    timeout_set(&a->timer, was_last && !a->finished ? RETRY_MS : 0);
}

static void on_timer(struct timeout *t)
{
    struct join_client *a = container_of(t, struct join_client, timer);
    const struct join_client_options o = a->options;
    const struct err e = a->error;
    if (a->finished) {
        join_client_cancel(a);
        o.done(o.user, &e);
        return;
    }
    const char *address = a->others.v[a->attempts++ % a->others.n];
    a->request =
        join_request_start(o.server->loop, a->http, address, a->request_body, on_response, a);
}

static enum err_code prepare(struct join_client *a, struct err *e)
{
    const struct cluster_options *server = a->options.server;
    struct str rest = str_of(a->options.addresses);
    struct str item;
    struct buf csr;
    while (str_next_item(&rest, &item)) {
        char *address = mem_dup(item.p, item.len);
        if (own_address_is(address, a->options.self.host, server->admin_port))
            free(address);
        else
            vec_push(&a->others, address);
    }
    if (a->others.n == 0)
        return err_set(e, ERR_NOT_FOUND, "%s names no other server", a->options.addresses);
    buf_init(&csr, CSR_MAX);
    const enum err_code code =
        cluster_files_create_csr(a->options.files, a->options.self.node, &csr, e);
    if (code == ERR_OK) {
        const struct http_client_options http =
            http_setup_client(&server->config->limits, server->resolver);
        a->request_body = join_messages_create_request(&a->options.self, buf_str(&csr));
        join_keys_add(a->request_body, server->config);
        a->http = http_client_create(server->loop, &http);
        log_info("cluster", "requesting to join via %s", a->options.addresses);
    }
    buf_finish(&csr);
    return code;
}

struct join_client *join_client_start(const struct join_client_options *options)
{
    struct join_client *a = mem_alloc(sizeof(*a));
    a->options = *options;
    a->finished = prepare(a, &a->error) != ERR_OK;
    timeout_init(&a->timer, options->server->loop, on_timer);
    timeout_set(&a->timer, 0);
    return a;
}
