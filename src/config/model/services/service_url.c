#include "config/model/services/service_url.h"

#include <stdio.h>

#include "config/model/fields/checks.h"
#include "core/codec/socket_path.h"
#include "core/codec/url.h"

bool service_url_split_socket(struct str text, struct service_url_socket *ret)
{
    if (!str_starts_nocase(text, STR("unix:")))
        return false;
    struct str rest = str_skip(text, STR("unix:").len);
    if (str_starts(rest, STR("///")))
        rest = str_skip(rest, 2);
    const size_t colon = str_index(rest, ':', 0);
    ret->path = str_slice(rest, 0, colon);
    ret->base = str_skip(rest, colon < rest.len ? colon + 1 : colon);
    return true;
}

bool service_url_is_tcp(struct str text)
{
    return str_starts_nocase(text, STR("tcp://")) || str_starts_nocase(text, STR("tls://"));
}

static enum err_code check_socket(const struct service_url_socket *s, struct err *e)
{
    enum { BASE_MEMORY = 1 << 16 };
    struct arena arena;
    struct str normal = {0};
    const enum err_code rc = socket_path_check(s->path, e);
    if (rc != ERR_OK || s->base.len == 0)
        return rc;
    arena_init(&arena, BASE_MEMORY);
    const bool ok = !str_contains(s->base, STR("?")) && !str_contains(s->base, STR("#")) &&
                    url_path_normalize(s->base, 0, &arena, &normal) == URL_PATH_OK;
    arena_finish(&arena);
    if (ok)
        return ERR_OK;
    return err_set(e, ERR_INVALID, "only a path may follow the socket: unix:/run/app.sock:/api");
}

enum err_code service_url_check(struct str text, struct err *e)
{
    struct service_url_socket socket;
    struct url url = {0};
    if (service_url_split_socket(text, &socket))
        return check_socket(&socket, e);
    if (!service_url_is_tcp(text))
        return checks_upstream_url(text, e);
    if (url_parse(text, &url, NULL) != ERR_OK || url.host.len == 0 || url.port == 0 ||
        url.path.len > 0 || url.has_query)
        return err_set(e, ERR_INVALID, "must be %.3s://HOST:PORT, without a path", text.p);
    return ERR_OK;
}

struct str service_url_endpoint(struct str text, char key[SERVICE_URL_ENDPOINT_SIZE])
{
    struct service_url_socket socket = {.path = text};
    struct url url;
    struct err e;
    if (service_url_split_socket(text, &socket) || url_parse(text, &url, &e) != ERR_OK) {
        (void)snprintf(key, SERVICE_URL_ENDPOINT_SIZE, "%.*s", STR_ARG(socket.path));
        url.path = socket.base;
    } else {
        const bool is_loopback = str_has_item(STR("127.0.0.1, ::1, 0.0.0.0, ::"), url.host);
        (void)snprintf(key, SERVICE_URL_ENDPOINT_SIZE, "%.*s:%d",
                       STR_ARG(is_loopback ? STR("localhost") : url.host), url.port);
        for (char *c = key; *c != '\0'; c++)
            *c = str_lower(*c);
    }
    return str_eq(url.path, STR("/")) ? STR("") : url.path;
}
