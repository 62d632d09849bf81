/* "dgate route explain": shows which route would serve a request, and why. */
#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/http/http_head.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/table.h"
#include "programs/cli/term/terminal.h"

#define SUMMARY "show which route would serve a URL, and why the others would not"

enum { METHOD, HEADER, COOKIE, CLIENT };
enum { TEXT_MAX = 1024 * 1024 };

static const struct usage_option OPTIONS[] = {
    [METHOD] = {"--method", "-X", "METHOD", "method of the request (default: GET)"},
    [HEADER] = {"--header", "-H", "HEADER", "request header, as \"Name: value\"; repeatable"},
    [COOKIE] = {"--cookie", "-b", "COOKIES", "cookies, as \"name=value; name=value\""},
    [CLIENT] = {"--client", NULL, "ADDRESS", "IP address of the client, for when.clients"},
};

static const struct usage USAGE = {
    .program = "dgate route explain",
    .synopsis = "URL [OPTION]...",
    .summary = SUMMARY,
    .text = "The server runs its router on the stored routes, and sends no request. The URL's host "
            "selects the namespace; a path alone means http://localhost.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
    .status = "0 a route matches, 1 none does",
};

static void add_header(json_t *body, struct str name, struct str value)
{
    json_t *headers = json_ensure_object(body, "headers");
    if (json_object_getn(headers, name.p, name.len) == NULL)
        (void)json_object_setn_new(headers, name.p, name.len, json_array());
    json_push(json_object_getn(headers, name.p, name.len), json_text_string(str_trim(value)));
}

static enum exit_status read_option(struct command_call *call, int option)
{
    json_t *body = call->body;
    const struct str value = str_of(call->values[option]);
    const size_t colon = str_index(value, ':', 0);
    if (option == METHOD) {
        json_put_str(body, "method", value);
    } else if (option == CLIENT) {
        json_put_str(body, "client", value);
    } else if (option == COOKIE) {
        add_header(body, STR("Cookie"), value);
    } else if (colon < value.len && http_head_is_token(str_slice(value, 0, colon))) {
        add_header(body, str_slice(value, 0, colon), str_skip(value, colon + 1));
    } else {
        return diag_usage("--header: expected \"Name: value\"");
    }
    return EXIT_STATUS_OK;
}

/* Like curl, it accepts a URL without a scheme. */
static json_t *complete_url(const char *text)
{
    const size_t scheme = strcspn(text, ":/?");
    const char *before = text[0] == '/' ? "http://localhost" : "http://";
    char *whole =
        mem_printf("%s%s", str_starts(str_of(text + scheme), STR("://")) ? "" : before, text);
    json_t *url = json_text_string(str_of(whole));
    free(whole);
    return url;
}

/* --- output --- */

static bool add_outcome(struct buf *b, const json_t *data)
{
    static const char *const outcomes[][2] = {
        {"no_route", "404: no route matches"},
        {"method_not_allowed", "405: only other methods have a route: "},
        {"no_namespace", "404: no namespace serves this host"},
        {"ambiguous_path", "400: the path is ambiguous"},
        {"path_guarded", "403: the route lacks a guard of the path"},
        {"path_match_limit", "500: route matching exceeds its work limit"},
        {"host_match_limit", "503: host matching exceeds its work limit"},
    };
    const json_t *route = json_object_get(data, "route");
    for (size_t i = 0; i < ARRAY_LEN(outcomes); i++) {
        if (str_eq(json_text_member(data, "result"), str_of(outcomes[i][0])))
            return buf_addf(b, "%s%.*s", outcomes[i][1], STR_ARG(json_text_member(data, "allow")));
    }
    bool ok = buf_addf(b, "route %.*s/%.*s", STR_ARG(json_text_member(route, "namespace")),
                       STR_ARG(json_text_member(route, "name")));
    json_each_member (name, value, json_object_get(route, "params"))
        ok = ok && buf_addf(b, "\n  {%s} = %.*s", name, STR_ARG(json_text_str(value)));
    json_each (guard, json_object_get(route, "guards"))
        ok = ok && buf_addf(b, "\n  guarded by %.*s", STR_ARG(json_text_str(guard)));
    const json_t *tags = json_object_get(route, "tags");
    for (size_t i = 0; ok && i < json_array_size(tags); i++)
        ok = buf_addf(b, "\n  tag %.*s", STR_ARG(json_text_str(json_array_get(tags, i))));
    return ok;
}

static void add_row(struct table *t, const json_t *route, const char *verdict)
{
    table_add(t, json_text_member(route, "name"));
    table_add(t, json_text_member(route, "pattern"));
    table_add(t, str_of(verdict));
    table_add(t, json_text_member(route, "detail"));
}

static void print_routes(const json_t *data)
{
    static const char *const headings[] = {"route", "pattern", "result", "why"};
    const json_t *winner = json_object_get(data, "route");
    const json_t *others = json_object_get(data, "others");
    const json_int_t omitted = json_get_int(data, "omitted");
    if (!json_is_object(winner) && json_array_size(others) == 0)
        return;
    struct table *t = table_create(ARRAY_LEN(headings));
    for (size_t i = 0; i < ARRAY_LEN(headings); i++) {
        table_add(t, str_of(headings[i]));
        table_set_role(t, i, i == 0 ? TABLE_NAME : TABLE_TEXT);
    }
    if (json_is_object(winner))
        add_row(t, winner, "wins");
    json_each (route, others) {
        const struct str reason = json_text_member(route, "reason");
        const char *verdict = str_starts(reason, STR("outranked")) ? "loses" : "no match";
        add_row(t, route, str_eq(reason, json_text_member(data, "result")) ? "rejects" : verdict);
    }
    (void)putchar('\n');
    table_print(t, terminal_width());
    table_destroy(t);
    if (omitted > 0)
        (void)printf("%lld more routes have this path\n", (long long)omitted);
}

static void print_explanation(enum global_options_format format, const json_t *data)
{
    struct buf b;
    if (format == GLOBAL_OPTIONS_NAME) {
        print_lines(json_text_member(json_object_get(data, "route"), "name"));
        return;
    }
    if (print_shows_all_fields(format)) {
        print_value(format, data);
        return;
    }
    buf_init(&b, TEXT_MAX);
    const bool is_preflight = json_get_bool(data, "preflight");
    if (buf_addf(&b, "%s%.*s %.*s%.*s -> ", is_preflight ? "preflight for " : "",
                 STR_ARG(json_text_member(data, "method")), STR_ARG(json_text_member(data, "host")),
                 STR_ARG(json_text_member(data, "path"))) &&
        add_outcome(&b, data))
        print_lines(buf_str(&b));
    buf_finish(&b);
    print_routes(data);
}

static enum exit_status explain(struct command_call *call)
{
    const struct client_request post = {
        .method = "POST", .path = "/api/v1/route-explain", .body = call->body};
    struct client_response response = {0};
    (void)json_ensure_object(call->body, "headers");
    json_put(call->body, "url", complete_url(call->arguments.operands.v[0]));
    enum exit_status status = api_call_send(call->client, &post, &response);
    if (status == EXIT_STATUS_OK) {
        const json_t *data = json_object_get(response.json, "data");
        print_explanation(call->globals->format, data);
        if (!json_is_object(json_object_get(data, "route")))
            status = EXIT_STATUS_FAILED;
        client_response_finish(&response);
    }
    return status;
}

static const struct command command = {
    .usage = &USAGE,
    .on_option = read_option,
    .max_operands = 1,
    .missing_operand = "missing URL; usage: dgate route explain URL [OPTION]...",
    .needs_client = true,
    .run = explain,
};

const struct action explain_action = {
    .name = "explain",
    .summary = SUMMARY,
    .kinds = 1U << MODEL_ROUTE,
    .command = &command,
};
