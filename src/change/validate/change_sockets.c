#include "change/validate/change_sockets.h"

#include <stdio.h>

#include "change/validate/change_check.h"
#include "model/service_url.h"

static bool is_old(const struct change_part *part, const char *url)
{
    for (size_t i = 0; part->before != NULL && i < part->before->service.urls.n; i++) {
        if (strcmp(part->before->service.urls.v[i], url) == 0)
            return true;
    }
    return part->resource->was_stored;
}

static void check_service(struct socket_path_rules rules, const struct change_part *part,
                          struct change_result *result)
{
    const struct model_strings *urls = &part->resource->service.urls;
    for (size_t i = 0; i < urls->n; i++) {
        struct service_url_socket socket;
        char field[32];
        if (!service_url_split_socket(str_of(urls->v[i]), &socket) ||
            socket_path_is_allowed(rules, part->ref.ns, socket.path))
            continue;
        (void)snprintf(field, sizeof(field), "urls[%zu]", i);
        change_check_problem(is_old(part, urls->v[i]) ? &result->warnings : &result->problems,
                             part->path, field,
                             "the socket is not allowed for this namespace: add \"%.*s:%.*s\" to "
                             "proxy.unix_sockets in the server's configuration",
                             STR_ARG(part->ref.ns), STR_ARG(socket.path));
    }
}

void change_sockets_check(struct socket_path_rules rules, const struct change_part *parts, size_t n,
                          struct change_result *result)
{
    for (size_t i = 0; i < n; i++) {
        if (change_part_is(&parts[i], CHANGE_PUT, MODEL_SERVICE))
            check_service(rules, &parts[i], result);
    }
}
