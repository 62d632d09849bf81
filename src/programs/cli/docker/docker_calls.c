#include "programs/cli/docker/docker_calls.h"

#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "config/file/sites/sites.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "core/codec/yaml/yaml.h"
#include "programs/cli/docker/docker_client.h"
#include "programs/cli/term/diag.h"

static json_t *error_of(const char *message)
{
    return json_pack("{s:o}", "error", json_text_string(str_of(message)));
}

static json_t *call_options(struct docker_calls *c, json_t *call)
{
    char hostname[HOST_NAME_MAX + 1] = "";
    (void)call;
    (void)gethostname(hostname, sizeof(hostname) - 1);
    return json_pack("{s:s, s:s, s:s}", "url", c->given->url, "namespace",
                     c->given->ns != NULL ? c->given->ns : "docker", "hostname", hostname);
}

static json_t *call_get(struct docker_calls *c, json_t *call)
{
    return docker_client_get(c->docker, json_get_string(call, "path"));
}

static json_t *call_subscribe(struct docker_calls *c, json_t *call)
{
    return docker_client_subscribe(c->docker, json_get_string(call, "path"));
}

static json_t *call_read(struct docker_calls *c, json_t *call)
{
    return docker_client_read(c->docker, (int)json_get_int(call, "ms"));
}

static json_t *call_admin(struct docker_calls *c, json_t *call)
{
    struct client_response response = {0};
    const char *token = json_get_string(call, "token");
    const struct client_request request = {.method = json_get_string(call, "method"),
                                           .path = json_get_string(call, "path"),
                                           .body = json_object_get(call, "body"),
                                           .is_quiet = true};
    struct client *client = token != NULL ? c->own_client : c->given_client;
    free(c->own.token);
    c->own.token = token != NULL ? mem_strdup(token) : NULL;
    if (client_send(client, &request, &response) != EXIT_STATUS_OK)
        return error_of(client_error(client));
    json_t *result =
        json_pack("{s:i, s:O*}", "status", (int)response.status, "body", response.json);
    client_response_finish(&response);
    return result;
}

static json_t *call_resolve(struct docker_calls *c, json_t *call)
{
    struct addrinfo *found = NULL;
    (void)c;
    const int rc = getaddrinfo(json_get_string(call, "host"), NULL,
                               &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found);
    if (rc != 0)
        return error_of(gai_strerror(rc));
    json_t *addresses = json_array();
    for (const struct addrinfo *a = found; a != NULL; a = a->ai_next) {
        char text[NI_MAXHOST];
        if (getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof(text), NULL, 0, NI_NUMERICHOST) ==
            0)
            json_push(addresses, json_string(text));
    }
    freeaddrinfo(found);
    return json_pack("{s:o}", "addresses", addresses);
}

static json_t *call_expand(struct docker_calls *c, json_t *call)
{
    struct report r = {.file = "labels", .is_applied = true};
    struct err e = {0};
    (void)c;
    struct sites s = sites_expand(json_object_get(call, "file"), "/", NULL, &r);
    json_t *result = report_summary(&r, &e) == ERR_OK ? json_incref(s.document) : error_of(e.msg);
    sites_finish(&s);
    report_finish(&r);
    return result;
}

static json_t *call_yaml(struct docker_calls *c, json_t *call)
{
    struct err e = {0};
    (void)c;
    json_t *value = yaml_parse(json_text_member(call, "text"), NULL, NULL, NULL, &e);
    return value != NULL ? json_pack("{s:o}", "value", value) : error_of(e.msg);
}

static json_t *call_log(struct docker_calls *c, json_t *call)
{
    char time[NOW_RFC3339_SIZE];
    (void)c;
    now_rfc3339(now_wall_ms(), time);
    diag_note("%s %s", time, json_get_string(call, "text"));
    return json_object();
}

static json_t *call_pause(struct docker_calls *c, json_t *call)
{
    (void)c;
    (void)poll(NULL, 0, (int)json_get_int(call, "ms"));
    return json_object();
}

static const struct {
    const char *name;
    json_t *(*run)(struct docker_calls *c, json_t *call);
} CALLS[] = {
    {"options", call_options}, {"get", call_get},     {"subscribe", call_subscribe},
    {"read", call_read},       {"admin", call_admin}, {"resolve", call_resolve},
    {"expand", call_expand},   {"yaml", call_yaml},   {"log", call_log},
    {"pause", call_pause},
};

json_t *docker_calls_execute(struct docker_calls *c, json_t *call)
{
    json_t *result = NULL;
    for (size_t i = 0; i < ARRAY_LEN(CALLS); i++) {
        if (str_eq(json_text_member(call, "op"), str_of(CALLS[i].name)))
            result = CALLS[i].run(c, call);
    }
    return result != NULL ? result : error_of("the text is not valid");
}
