#include "state/change/validate/services/change_sockets.h"

#include <stdio.h>

#include "config/model/services/service_url.h"
#include "state/change/validate/change_check.h"

static const struct model_strings *urls_of(const struct model_resource *r, bool of_backups)
{
    return of_backups ? &r->service.upstream.backup_urls : &r->service.urls;
}

static bool is_old(const struct change_part *part, bool is_backup, const char *url)
{
    for (size_t i = 0; part->before != NULL && i < urls_of(part->before, is_backup)->n; i++) {
        if (strcmp(urls_of(part->before, is_backup)->v[i], url) == 0)
            return true;
    }
    return !change_part_is_new(part, CHANGE_FROM_STORE);
}

static void check_urls(struct socket_path_rules rules, const struct change_part *part,
                       bool of_backups, struct change_result *result)
{
    const struct model_strings *urls = urls_of(part->resource, of_backups);
    for (size_t i = 0; i < urls->n; i++) {
        struct service_url_socket socket;
        char field[32];
        if (!service_url_split_socket(str_of(urls->v[i]), &socket) ||
            socket_path_is_allowed(rules, part->ref.ns, socket.path))
            continue;
        (void)snprintf(field, sizeof(field), "%s[%zu]", of_backups ? "backupUrls" : "urls", i);
        change_check_problem(is_old(part, of_backups, urls->v[i]) ? &result->warnings
                                                                  : &result->problems,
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
        if (!change_part_is(&parts[i], CHANGE_PUT, MODEL_SERVICE))
            continue;
        check_urls(rules, &parts[i], false, result);
        check_urls(rules, &parts[i], true, result);
    }
}
