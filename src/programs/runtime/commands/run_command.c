#include "programs/runtime/commands/run_command.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/arguments.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "http/protected_listener.h"
#include "programs/runtime/compiler_client.h"
#include "programs/runtime/diagnostics.h"
#include "programs/runtime/hang_guard.h"
#include "programs/runtime/harness_route.h"
#include "programs/runtime/request_options.h"
#include "programs/runtime/selected_modules.h"
#include "state/change/validate/validation_cache.h"

enum {
    UPSTREAM = REQUEST_OPTIONS_COUNT,
    ECHO,
    ROUTE,
    CONFIG,
    MODULE_API,
    BACKGROUND,
    ROOT,
    DENY,
    OPTION_HELP
};
enum { ECHO_MAX = 16 * 1024 * 1024, ROUTE_MAX = 16 * 1024 * 1024 };

static const struct usage_option OPTIONS[] = {
    REQUEST_OPTIONS_TABLE,
    {"--upstream", "-u", "URL", "upstream URL to which the route forwards"},
    {"--echo", NULL, NULL,
     "without --upstream: forward to an echo, which returns the request as JSON"},
    {"--route", NULL, "FILE",
     "JSON object with the fields of the \"route\" and its \"namespace\", which name the modules"},
    {"--config", "-c", "FILE",
     "configuration file with the limits to apply (default: built-in limits)"},
    {"--module-api", NULL, SOURCES_APIS, "module API, as in the moduleApi field of a module"},
    {"--background", NULL, NULL,
     "allow background timers, as the background field of a module does"},
    {"--root", NULL, "FOLDER",
     "restrict imports to files below FOLDER, and never bundle (default: no restriction)"},
    {"--deny", NULL, "ADDRESS:PORT", "block connections to this local listener; repeatable"},
    {"--help", "-h", NULL, "print this help and exit"},
};

const struct usage run_command_usage = {
    .program = "dgate-runtime run",
    .synopsis = "[OPTION]... FILE...",
    .summary = "send one request to a module and print the response",
    .text = "Sends one request to a route with these modules and prints the response. Module logs "
            "go to standard error.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
    .status = "0 success, 1 a module or the upstream failed, 2 usage error",
};

/* The listeners that neither modules nor upstream requests may reach. Each links to the previous. */
struct deny_list {
    VEC_OF(struct protected_listener *);
};

struct run {
    struct arguments arguments;
    struct request_options request;
    const char *upstream;
    bool has_echo;
    json_t *given; /* by --route; NULL: none */
    const char *config_file;
    const char *api;
    bool has_background;
    const char *root; /* NULL: none */
    struct deny_list denied;
    struct config *config;
    struct compiler_client *compiler;
    struct sources *sources;
    struct source_list modules;
    struct str pattern;
    struct harness harness;
    struct harness_route *route;
    struct exchange *x;
};

static const struct protected_listener *deny_list_chain(const struct deny_list *l)
{
    return l->n > 0 ? l->v[l->n - 1] : NULL;
}

static bool deny_list_parse(struct deny_list *l, const struct arguments *a)
{
    const char *colon = strrchr(a->value, ':');
    uint64_t port = 0;
    if (colon == NULL || colon == a->value || !str_to_u64(str_of(colon + 1), UINT16_MAX, &port) ||
        port == 0) {
        (void)arguments_usage_error(a, "--deny takes ADDRESS:PORT, not \"%s\"", a->value);
        return false;
    }
    struct str host = {a->value, (size_t)(colon - a->value)};
    if (str_starts(host, STR("[")) && str_ends(host, STR("]")))
        host = str_slice(host, 1, host.len - 1);
    struct protected_listener *listener = mem_alloc(sizeof(*listener));
    *listener =
        (struct protected_listener){.port = (uint16_t)port,
                                    .reason = "a listener of the gateway that is closed to modules",
                                    .next = deny_list_chain(l)};
    protected_listener_add(listener, host);
    vec_push(l, listener);
    return true;
}

static void deny_list_finish(struct deny_list *l)
{
    for (size_t i = 0; i < l->n; i++) {
        protected_listener_finish(l->v[i]);
        free(l->v[i]);
    }
    vec_finish(l);
}

static void print_response(const struct exchange_mem_sent *sent)
{
    const struct http_head *head = sent->head;
    struct str reason = head->reason.len > 0 ? head->reason : http_head_reason(head->status);
    (void)printf("HTTP/1.1 %u %.*s\n", (unsigned)head->status, STR_ARG(reason));
    for (uint32_t i = 0; i < head->headers.n; i++)
        (void)printf("%.*s: %.*s\n", STR_ARG(head->headers.v[i].name),
                     STR_ARG(head->headers.v[i].value));
    if (head->content_length >= 0)
        (void)printf("Content-Length: %lld\n", (long long)head->content_length);
    (void)putchar('\n');
    const struct str body = buf_str(&sent->data);
    if (body.len > 0)
        (void)fwrite(body.p, 1, body.len, stdout);
}

static void echo(struct exchange *up)
{
    const struct exchange_mem_sent *sent = exchange_mem_sent(up);
    struct http_header type = {STR("Content-Type"), STR("application/json"),
                               HTTP_HEADER_CONTENT_TYPE};
    struct buf text;
    json_t *headers = json_object();
    for (uint32_t i = 0; i < sent->head->headers.n; i++) {
        const struct http_header *h = &sent->head->headers.v[i];
        (void)json_object_setn_new(headers, h->name.p, h->name.len, json_text_string(h->value));
    }
    json_t *seen = json_pack("{s:o, s:o, s:o, s:o}", "method", json_text_string(sent->head->method),
                             "url", json_text_string(sent->head->target), "headers", headers,
                             "body", json_text_string(buf_str(&sent->data)));
    buf_init(&text, ECHO_MAX);
    const uint16_t status = json_text_write(&text, seen) ? 200 : 413;
    exchange_mem_head(up, &(struct http_head){.status = status,
                                              .content_length = (int64_t)text.len,
                                              .headers = {.v = &type, .n = 1, .cap = 1}});
    if (!str_eq(sent->head->method, STR("HEAD")))
        exchange_mem_data(up, buf_str(&text));
    exchange_mem_end(up, NULL);
    buf_finish(&text);
    json_decref(seen);
}

static bool pump(void *user)
{
    const struct run *r = user;
    hang_guard_set((uint64_t)r->config->limits.hang_cpu_ms);
    const bool has_moved = harness_route_pump(r->route);
    struct exchange *up = harness_route_next_upstream(r->route);
    if (up != NULL)
        echo(up);
    return has_moved || up != NULL;
}

static bool response_is_done(void *user)
{
    const struct run *r = user;
    return harness_route_is_done(r->x);
}

static int request(struct run *r)
{
    struct err e = {0};
    if (!harness_route_link(r->route, &r->request.head, &e)) {
        (void)fprintf(stderr, "dgate-runtime run: %s\n", e.msg);
        return ARGUMENTS_FAILED;
    }
    r->x =
        harness_route_request(r->route, &r->request.head, buf_str(&r->request.body), "127.0.0.1");
    harness_run(&r->harness, pump, response_is_done, r);
    const struct exchange_mem_sent *sent = exchange_mem_sent(r->x);
    const bool complete = sent->head != NULL && !sent->reset;
    if (sent->head != NULL)
        print_response(sent);
    if (!complete)
        (void)fprintf(stderr, "dgate-runtime run: the response was aborted: %s\n",
                      exchange_reset_text(sent->reset_code));
    harness_route_release(r->route, r->x);
    return complete && !harness_route_failed(r->route) ? ARGUMENTS_OK : ARGUMENTS_FAILED;
}

/* A requestHandler is called only on a route without a service. */
static bool may_forward(const struct source_list *modules)
{
    unsigned functions = 0;
    for (size_t i = 0; i < modules->n; i++) {
        struct change_module facts = {0};
        validation_cache_read_module(modules->v[i]->compiled, &facts);
        functions |= facts.functions;
        validation_cache_finish_module(&facts);
    }
    return functions != 0 && (functions & CHANGE_REQUEST_HANDLER) == 0;
}

/* Appends the modules of a field, whose entries are names or {name, options}. */
static void load_listed(const struct run *r, const json_t *entries, struct source_list *list,
                        struct model_problems *problems)
{
    json_each (entry, entries) {
        const char *name =
            json_is_string(entry) ? json_string_value(entry) : json_get_text(entry, "name");
        const struct source *file = sources_find(r->sources, NULL, name, problems);
        if (file == NULL || !sources_load(r->sources, file, list, problems))
            model_problems_add(problems, "", "cannot load module \"%s\"", name);
    }
}

/* Sets r->route, or adds problems. own are the modules that the route lists. */
static void create_route(struct run *r, json_t *fields, const struct source_list *own,
                         struct model_problems *problems)
{
    const bool echoes = r->has_echo && r->upstream == NULL &&
                        (may_forward(own) || (r->given != NULL && own->n == 0));
    const char *url = echoes ? "http://" HARNESS_ROUTE_MEMORY_HOST : r->upstream;
    json_auto_t *service = url != NULL ? json_pack("{s:[s]}", "urls", url) : NULL;
    if (service != NULL && r->given != NULL)
        (void)json_object_update_missing(service, json_object_get(r->given, "service"));
    if (url == NULL)
        (void)json_object_del(fields, "stripPath");
    r->route = harness_route_create(&r->harness, fields, service, own, !echoes, problems);
}

static bool has_source(const struct source_list *list, const struct source *file)
{
    for (size_t i = 0; i < list->n; i++)
        if (list->v[i] == file)
            return true;
    return false;
}

static void note_unused(const struct run *r, const struct source_list *own,
                        const struct source_list *others)
{
    for (size_t i = 0; i < r->modules.n; i++) {
        const struct source *file = r->modules.v[i];
        if (!has_source(own, file) && !has_source(others, file)) {
            (void)fprintf(stderr,
                          "note: module %s does not run: the route does not have it, and none of "
                          "its modules imports it\n",
                          file->name);
        }
    }
}

static void create_given_route(struct run *r, struct model_problems *problems)
{
    json_t *fields = json_ensure_object(r->given, "route");
    const json_t *ns = json_object_get(r->given, "namespace");
    struct source_list own = {0};
    struct source_list others = {0};
    load_listed(r, json_object_get(fields, "guards"), &own, problems);
    load_listed(r, json_object_get(fields, "modules"), &own, problems);
    load_listed(r, json_object_get(ns, "modules"), &others, problems);
    if (selected_modules_load(&r->harness, r->sources, json_object_get(fields, "policies"), &others,
                              problems))
        create_route(r, fields, &own, problems);
    if (r->route != NULL) {
        harness_route_add_modules(r->route, &others);
        note_unused(r, &own, &others);
    }
    if (r->route != NULL && !harness_route_set_namespace(r->route, ns, problems)) {
        harness_route_destroy(r->route);
        r->route = NULL;
    }
    vec_finish(&others);
    vec_finish(&own);
}

static int make_route(struct run *r)
{
    struct model_problems problems = {0};
    json_auto_t *fields = json_pack("{s:[o]}", "paths", json_text_string(r->pattern));
    int status = ARGUMENTS_FAILED;
    r->harness.denied = deny_list_chain(&r->denied);
    r->harness.is_gateway = r->given != NULL;
    harness_open(&r->harness, r->config);
    hang_guard_set((uint64_t)r->config->limits.hang_cpu_ms);
    const bool is_seeded = request_options_seed_state(&r->request, &r->harness.state);
    if (is_seeded && r->given != NULL)
        create_given_route(r, &problems);
    else if (is_seeded)
        create_route(r, fields, &r->modules, &problems);
    if (r->route != NULL)
        status = request(r);
    else
        diagnostics_print(&problems);
    hang_guard_set(0);
    harness_route_destroy(r->route);
    harness_close(&r->harness);
    model_problems_finish(&problems);
    return status;
}

static bool load(struct run *r)
{
    struct model_problems problems = {0};
    bool ok = true;
    r->sources = sources_create(r->compiler, r->root != NULL ? r->root : ".",
                                (size_t)r->config->limits.module_source_max,
                                (size_t)r->config->limits.module_compiled_max);
    sources_set_api(r->sources, r->api);
    sources_set_background(r->sources, r->has_background);
    if (r->root != NULL)
        sources_confine(r->sources);
    /* All files are read first, so that none joins the bundle of another. */
    struct source_list files = {0};
    for (size_t i = 0; i < r->arguments.operands.n; i++)
        vec_push(&files, sources_read(r->sources, r->arguments.operands.v[i], &problems));
    for (size_t i = 0; i < files.n; i++)
        ok = files.v[i] != NULL && sources_load(r->sources, files.v[i], &r->modules, &problems) &&
             ok;
    vec_finish(&files);
    diagnostics_print(&problems);
    model_problems_finish(&problems);
    return ok;
}

static int run(struct run *r)
{
    struct err e = {0};
    int status = ARGUMENTS_FAILED;
    r->config = harness_config(r->config_file, LOG_WARN);
    if (r->config == NULL)
        return status;
    if (compiler_client_create((size_t)r->config->limits.compiler_memory_mb << 20, &r->compiler,
                               &e) != ERR_OK)
        (void)fprintf(stderr, "dgate-runtime: %s\n", e.msg);
    else if (load(r))
        status = make_route(r);
    compiler_client_destroy(r->compiler);
    vec_finish(&r->modules);
    sources_destroy(r->sources);
    config_destroy(r->config);
    return status;
}

static int start(struct run *r)
{
    if (r->arguments.operands.n == 0)
        return arguments_usage_error(&r->arguments, "a FILE is missing");
    request_options_complete(&r->request);
    r->pattern = request_options_pattern(&r->request, &r->arguments);
    return r->pattern.len > 0 ? run(r) : ARGUMENTS_USAGE;
}

static bool read_route(struct run *r)
{
    struct err e = {.msg = "expected a JSON object"};
    struct buf text;
    buf_init(&text, ROUTE_MAX);
    json_decref(r->given);
    r->given = file_read(r->arguments.value, &text, &e) == ERR_OK
                   ? json_text_parse(buf_str(&text), &e)
                   : NULL;
    buf_finish(&text);
    if (!json_is_object(r->given))
        (void)arguments_usage_error(&r->arguments, "--route %.200s: %s", r->arguments.value, e.msg);
    return json_is_object(r->given);
}

static bool take_option(struct run *r, int option)
{
    if (option == UPSTREAM)
        r->upstream = r->arguments.value;
    else if (option == ECHO)
        r->has_echo = true;
    else if (option == ROUTE)
        return read_route(r);
    else if (option == CONFIG)
        r->config_file = r->arguments.value;
    else if (option == BACKGROUND)
        r->has_background = true;
    else if (option == ROOT)
        r->root = r->arguments.value;
    else if (option == DENY)
        return deny_list_parse(&r->denied, &r->arguments);
    else if (option == MODULE_API)
        return (r->api = sources_parse_api(&r->arguments)) != NULL;
    else
        return request_options_parse(&r->request, &r->arguments, option);
    return true;
}

int run_command_run(char **args)
{
    struct run r = {.api = "auto"};
    int option = 0;
    bool ok = true;
    arguments_init(&r.arguments, &run_command_usage, args);
    request_options_init(&r.request);
    while (ok && (option = arguments_next(&r.arguments)) >= 0 && option != OPTION_HELP)
        ok = take_option(&r, option);
    int status = ARGUMENTS_USAGE;
    if (option == OPTION_HELP) {
        usage_print(&run_command_usage, stdout);
        status = ARGUMENTS_OK;
    } else if (ok && option == ARGUMENTS_END) {
        status = start(&r);
    }
    json_decref(r.given);
    deny_list_finish(&r.denied);
    request_options_finish(&r.request);
    arguments_finish(&r.arguments);
    return status;
}
