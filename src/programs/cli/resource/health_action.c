/* "dgate service health": shows the endpoints of services, and why they are down. */
#include <stdio.h>

#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/api_query.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/table.h"
#include "programs/cli/term/terminal.h"

#define SUMMARY "show the endpoints of services, and why they are down"

enum { TEXT_SIZE = 1024 };

static const struct usage USAGE = {
    .program = "dgate service health",
    .synopsis = "[NAME] [OPTION]...",
    .summary = SUMMARY,
    .text = "Without NAME, it shows all services. An endpoint is down if its active health checks "
            "fail, ejected after maxFails failed requests, and failing if its last request failed. "
            "In a cluster, it shows the view of the node that you are connected to, and the "
            "endpoints that fail on other nodes.",
};

static void add_row(struct table *t, const json_t *service, struct str url, struct str health,
                    struct str reason)
{
    char name[TEXT_SIZE];
    const struct str ns = json_text_member(service, "namespace");
    const bool is_default = str_eq(ns, STR("default"));
    (void)snprintf(name, sizeof(name), "%.*s%s%.*s", STR_ARG(is_default ? STR("") : ns),
                   is_default ? "" : "/", STR_ARG(json_text_member(service, "name")));
    table_add(t, str_of(name));
    table_add(t, url);
    table_add(t, health);
    table_add(t, reason);
}

/* endpoint describes a URL or an address. node is empty for this node. */
static void add_health(struct table *t, const json_t *service, const json_t *endpoint,
                       struct str name, struct str node)
{
    const json_t *error = json_object_get(endpoint, "lastError");
    const bool is_ejected = json_get_bool(endpoint, "ejected");
    const bool is_failing = is_ejected || json_get_bool(error, "current");
    const bool is_check = str_eq(json_text_member(error, "source"), STR("check"));
    struct str health = json_text_member(endpoint, "state");
    char reason[TEXT_SIZE] = "";
    if (is_failing && !str_eq(health, STR("down")))
        health = is_ejected ? STR("ejected") : STR("failing");
    if (is_failing || node.len > 0) {
        (void)snprintf(reason, sizeof(reason), "%s%.*s%s%s%.*s", node.len > 0 ? "on node " : "",
                       STR_ARG(node), node.len > 0 ? ": " : "", is_check ? "health check: " : "",
                       STR_ARG(json_text_member(error, "reason")));
    }
    add_row(t, service, name, health, str_of(reason));
}

/* A URL with addresses has a row for each. */
static void add_endpoint(struct table *t, const json_t *service, const json_t *endpoint)
{
    const struct str url = json_text_member(endpoint, "url");
    const struct str node = json_text_member(endpoint, "node");
    const json_t *addresses = json_object_get(endpoint, "addresses");
    if (addresses == NULL)
        add_health(t, service, endpoint, url, node);
    json_each (address, addresses) {
        char name[TEXT_SIZE];
        (void)snprintf(name, sizeof(name), "%.*s (%.*s%s)", STR_ARG(url),
                       STR_ARG(json_text_member(address, "address")),
                       json_object_get(address, "draining") != NULL ? ", draining" : "");
        add_health(t, service, address, str_of(name), node);
    }
}

static void print_table(const json_t *services)
{
    static const char *const headings[] = {"SERVICE", "ENDPOINT", "HEALTH", "REASON"};
    struct table *t = table_create(ARRAY_LEN(headings));
    for (size_t i = 0; i < ARRAY_LEN(headings); i++) {
        table_add(t, str_of(headings[i]));
        table_set_role(t, i, i + 1 < ARRAY_LEN(headings) ? TABLE_NAME : TABLE_TEXT);
    }
    json_each (service, services) {
        const json_t *urls = json_object_get(service, "urls");
        const json_t *others = json_object_get(service, "otherNodes");
        const json_t *discovery = json_object_get(service, "discovery");
        const json_t *error = json_object_get(discovery, "error");
        for (size_t k = 0; k < json_array_size(urls); k++)
            add_endpoint(t, service, json_array_get(urls, k));
        for (size_t k = 0; k < json_array_size(others); k++)
            add_endpoint(t, service, json_array_get(others, k));
        const struct str message = json_text_member(error, "message");
        if (json_is_object(error))
            add_row(t, service, STR("(discovery)"), STR("failing"), message);
        else if (json_array_size(urls) == 0)
            add_row(t, service, STR("(discovery)"), STR("unknown"), STR("no endpoints yet"));
    }
    table_print(t, terminal_width());
    table_destroy(t);
}

static enum exit_status fetch_all(struct client *c, const char *ns, json_t *services)
{
    enum exit_status status = EXIT_STATUS_OK;
    bool has_more = true;
    while (status == EXIT_STATUS_OK && has_more) {
        struct client_response response = {0};
        char offset[STR_DIGITS_MAX + 1];
        (void)snprintf(offset, sizeof(offset), "%zu", json_array_size(services));
        const struct api_query_parameter query[] = {{"namespace", ns},
                                                    {"limit", "1000"},
                                                    {"offset", offset},
                                                    {"nodes", "all"},
                                                    {NULL, NULL}};
        status = api_query_get(c, "/api/v1/service-health", query, &response);
        json_t *page = json_object_get(response.json, "data");
        (void)json_array_extend(services, page);
        has_more = json_array_size(page) > 0 &&
                   (json_int_t)json_array_size(services) < json_get_int(response.json, "count");
        client_response_finish(&response);
    }
    return status;
}

static enum exit_status fetch_one(struct client *c, const char *ns, const char *name,
                                  json_t *services)
{
    struct client_response response = {0};
    const struct model_ref ref = {.kind = MODEL_SERVICE, .ns = str_of(ns), .name = str_of(name)};
    const enum exit_status status =
        api_call_named(c, &(struct client_request){.method = "GET"}, "/api/v1/service-health", &ref,
                       "?nodes=all", &response);
    json_push_shared(services, json_object_get(response.json, "data"));
    client_response_finish(&response);
    return status;
}

static enum exit_status show(struct command_call *call)
{
    const char *name = command_operand(call, 0, NULL);
    json_t *services = json_array();
    const enum exit_status status = name != NULL
                                        ? fetch_one(call->client, call->target.ns, name, services)
                                        : fetch_all(call->client, call->target.ns, services);
    if (status == EXIT_STATUS_OK && print_shows_all_fields(call->globals->format))
        print_value(call->globals->format, name != NULL ? json_array_get(services, 0) : services);
    else if (status == EXIT_STATUS_OK && json_array_size(services) == 0)
        diag_note("No services found");
    else if (status == EXIT_STATUS_OK)
        print_table(services);
    json_decref(services);
    return status;
}

static const struct command command = {
    .usage = &USAGE,
    .max_operands = 1,
    .needs_client = true,
    .run = show,
};

const struct action health_action = {
    .name = "health",
    .summary = SUMMARY,
    .flags = ACTION_NAME,
    .kinds = 1U << MODEL_SERVICE,
    .command = &command,
};
