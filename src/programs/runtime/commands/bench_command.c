/* Measures the full cost of a call: creating and destroying the request object, entering
 * JavaScript, and running the loop until an asynchronous function finishes. The proxy is not
 * included. */
#include "programs/runtime/commands/bench_command.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "core/base/arguments.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/io/loop.h"
#include "programs/runtime/compiler_client.h"
#include "programs/runtime/diagnostics.h"
#include "programs/runtime/harness.h"
#include "programs/runtime/request_options.h"
#include "programs/runtime/sources.h"

enum { SECONDS = REQUEST_OPTIONS_COUNT, CONFIG, MODULE_API, OPTION_HELP };
static const struct usage_option OPTIONS[] = {
    REQUEST_OPTIONS_TABLE,
    {"--seconds", "-s", "N", "duration per function (default 1)"},
    {"--config", "-c", "FILE",
     "configuration file with the limits to apply (default: built-in limits)"},
    {"--module-api", NULL, SOURCES_APIS, "module API, as in the moduleApi field of a module"},
    {"--help", "-h", NULL, "print this help and exit"},
};

const struct usage bench_command_usage = {
    .program = "dgate-runtime bench",
    .synopsis = "[OPTION]... FILE",
    .summary = "benchmark each function of a module",
    .text = "Measures the CPU time per call of each function of a module, in nanoseconds, as the "
            "median of several batches. An empty function is the baseline.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
    .status = "0 success, 1 a function failed, 2 usage error",
};

enum { BATCH_NS = 5000000, SECONDS_MAX = 600, BATCHES_MAX = 100000 };

struct bench {
    struct arguments arguments;
    struct request_options request;
    uint64_t seconds;
    const char *config_file;
    const char *api;
    struct config *config;
    struct compiler_client *compiler;
    struct sources *sources;
    struct source_list modules;
    struct harness harness;
    struct model_route route;
    struct model_service service;
};

struct call {
    bool done;
    bool waited; /* the call was asynchronous */
    bool responded;
    enum script_status status;
    char text[ERR_MESSAGE_MAX];
};

static void on_done(void *user, const struct script_outcome *outcome)
{
    struct call *c = user;
    c->done = true;
    c->responded = outcome->responded;
    c->status = outcome->status;
    if (outcome->status != SCRIPT_OK)
        (void)snprintf(c->text, sizeof(c->text), "%.*s", STR_ARG(outcome->text));
}

static void set_upstream(struct script_exchange *x)
{
    x->has_upstream = true;
    x->upstream_url = STR("http://upstream.test/");
    x->upstream_status = 200;
    x->upstream_reason = STR("OK");
    x->upstream_proto = STR("HTTP/1.1");
    x->upstream_body = (struct script_body){.buffered = true, .bytes = STR("{\"ok\":true}")};
    x->upstream_length = (int64_t)x->upstream_body.bytes.len;
    if (!http_head_add(&x->upstream_headers, x->arena, STR("Content-Type"),
                       STR("application/json")))
        x->upstream_headers.n = 0;
}

static void fill_exchange(const struct bench *b, struct script_exchange *x, struct arena *a)
{
    const struct http_head *head = &b->request.head;
    const size_t end = str_index(head->target, '?', 0);
    *x = (struct script_exchange){
        .arena = a,
        .id = STR("bench"),
        .method = head->method,
        .path = str_slice(head->target, 0, end),
        .query = end < head->target.len ? str_skip(head->target, end + 1) : (struct str){0},
        .host = head->authority,
        .proto = STR("HTTP/1.1"),
        .remote_address = STR("127.0.0.1"),
        .content_length = head->content_length,
        .request_body = {.buffered = true, .bytes = buf_str(&b->request.body)},
        .params = b->request.params.v,
        .param_count = b->request.params.n,
        .route = &b->route,
        .service = &b->service,
        .upstream_length = -1,
    };
    for (uint32_t i = 0; i < head->headers.n; i++) {
        if (!http_head_add(&x->request_headers, a, head->headers.v[i].name,
                           head->headers.v[i].value))
            return;
    }
}

static void call_and_wait(struct bench *b, struct script_run *r, enum script_function f,
                          struct call *c)
{
    c->done = false;
    script_run_call(r, f, f == SCRIPT_ERROR_HANDLER ? STR("it failed") : (struct str){0}, on_done,
                    c);
    c->waited |= !c->done;
    while (!c->done)
        loop_turn(b->harness.loop, true);
}

static void call(struct bench *b, struct route_modules *p, enum script_function f, struct call *c)
{
    struct arena a;
    struct script_exchange x;
    arena_init(&a, (size_t)b->config->limits.module_request_memory);
    fill_exchange(b, &x, &a);
    x.segment = route_modules_segments(p);
    if (f == SCRIPT_RESPONSE_MODIFIER)
        set_upstream(&x);
    struct script_run *r = script_run_create(p, &x);
    *c = (struct call){0};
    call_and_wait(b, r, f, c);
    if (x.segment != NULL && c->status == SCRIPT_OK && !c->responded) { /* it has called next() */
        set_upstream(&x);
        call_and_wait(b, r, SCRIPT_RESPONSE_MODIFIER, c);
    }
    script_run_destroy(r);
    buf_finish(&x.response_body);
    buf_finish(&x.request_body.written);
    buf_finish(&x.upstream_body.written);
    arena_finish(&a);
}

static int compare(const void *a, const void *b)
{
    const double x = *(const double *)a;
    const double y = *(const double *)b;
    return (x > y) - (x < y);
}

/* Returns the CPU time of the process, which other load on the machine does not affect. */
static uint64_t cpu_ns(void)
{
    struct timespec t = {0};
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * NS_PER_S + (uint64_t)t.tv_nsec;
}

/* Returns the CPU time of n calls. Prints the error and returns a negative value if one fails. */
static double time_batch(struct bench *b, struct route_modules *p, enum script_function f,
                         uint64_t n, bool *waited)
{
    struct call c = {0};
    const uint64_t begun = cpu_ns();
    for (uint64_t i = 0; i < n; i++) {
        call(b, p, f, &c);
        if (c.status != SCRIPT_OK) {
            (void)fprintf(stderr, "dgate-runtime bench: %s\n", c.text);
            return -1;
        }
    }
    const uint64_t ended = cpu_ns();
    *waited = c.waited;
    loop_turn(b->harness.loop, false);
    return (double)(ended - begun);
}

static bool measure(struct bench *b, struct route_modules *p, enum script_function f,
                    struct str name)
{
    double *times = mem_calloc(BATCHES_MAX, sizeof(*times));
    size_t batches = 0;
    uint64_t n = 1;
    bool waited = false;
    bool ok = true;
    const uint64_t end = now_mono_ns() + b->seconds * NS_PER_S;
    while (ok && batches < BATCHES_MAX && (batches == 0 || now_mono_ns() < end)) {
        const double ns = time_batch(b, p, f, n, &waited);
        ok = ns >= 0;
        if (ok && ns < BATCH_NS && now_mono_ns() < end)
            n *= 2; /* too short to measure accurately: still warming up */
        else if (ok)
            times[batches++] = ns / (double)n;
    }
    if (ok) {
        qsort(times, batches, sizeof(*times), compare);
        (void)printf("%-20.*s %12.0f ns  %-5s  %zu batches of %llu\n", STR_ARG(name),
                     times[batches / 2], waited ? "async" : "sync", batches, (unsigned long long)n);
        (void)fflush(stdout);
    }
    free(times);
    return ok;
}

static enum err_code link_modules(struct bench *b, const struct source_list *files,
                                  struct route_modules **ret, struct err *e)
{
    struct model_resource **owned = mem_calloc(files->n, sizeof(struct model_resource *));
    const struct model_module **list = mem_calloc(files->n, sizeof(struct model_module *));
    for (size_t i = 0; i < files->n; i++) {
        owned[i] = sources_module(files->v[i]);
        list[i] = &owned[i]->module;
    }
    enum err_code rc = route_modules_create(b->harness.vm, &b->route, list, files->n, ret, e);
    while (rc == ERR_OK && script_start_is_pending(*ret))
        loop_turn(b->harness.loop, true);
    if (rc == ERR_OK && script_start_error(*ret) != NULL) {
        *e = *script_start_error(*ret);
        rc = e->code;
        route_modules_unref(*ret);
        *ret = NULL;
    }
    for (size_t i = 0; i < files->n; i++)
        model_destroy(owned[i]);
    free(list);
    free(owned);
    return rc;
}

/* Measures an empty function as the baseline. */
static bool measure_empty(struct bench *b, struct err *e)
{
    static char name[] = "empty";
    struct source file = {.path = name, .name = name};
    file.compiled = json_pack("{s:s, s:s, s:[], s:[]}", "js", "exports.requestHandler = () => {};",
                              "map", "", "imports", "importPositions");
    struct source_list files = {0};
    struct route_modules *p = NULL;
    vec_push(&files, &file);
    const bool ok = link_modules(b, &files, &p, e) == ERR_OK &&
                    measure(b, p, SCRIPT_REQUEST_HANDLER, STR("(empty function)"));
    route_modules_unref(p);
    vec_finish(&files);
    json_decref(file.compiled);
    return ok;
}

static bool measure_functions(struct bench *b, struct err *e)
{
    struct route_modules *p = NULL;
    if (link_modules(b, &b->modules, &p, e) != ERR_OK)
        return false;
    bool any = route_modules_segments(p) != NULL;
    bool ok = !any || measure(b, p, SCRIPT_REQUEST_MODIFIER, STR("middleware"));
    for (int f = 0; f < SCRIPT_FUNCTION_COUNT; f++) {
        if (!route_modules_has(p, (enum script_function)f))
            continue;
        any = true;
        ok =
            measure(b, p, (enum script_function)f, script_function_name((enum script_function)f)) &&
            ok;
    }
    if (!any)
        (void)err_set(e, ERR_NOT_FOUND,
                      "the module exports none of the functions that DGate calls");
    route_modules_unref(p);
    return ok && any;
}

static int measure_all(struct bench *b)
{
    struct err e = {0};
    char ns[] = "default";
    char name[] = "bench";
    b->route = (struct model_route){.name = name, .ns = ns, .service = name, .limit_by = name + 5};
    b->service = (struct model_service){
        .name = name, .ns = ns, .hash_on = name + 5, .health_path = name + 5};
    harness_open(&b->harness, b->config);
    const bool ok = request_options_seed_state(&b->request, &b->harness.state) &&
                    measure_empty(b, &e) && measure_functions(b, &e);
    if (e.msg[0] != '\0')
        (void)fprintf(stderr, "dgate-runtime bench: %s\n", e.msg);
    harness_close(&b->harness);
    return ok ? ARGUMENTS_OK : ARGUMENTS_FAILED;
}

static bool load(struct bench *b)
{
    struct model_problems problems = {0};
    b->sources = sources_create(b->compiler, ".", (size_t)b->config->limits.module_source_max,
                                (size_t)b->config->limits.module_compiled_max);
    sources_set_api(b->sources, b->api);
    const struct source *file = sources_read(b->sources, b->arguments.operands.v[0], &problems);
    const bool ok = file != NULL && sources_load(b->sources, file, &b->modules, &problems);
    diagnostics_print(&problems);
    model_problems_finish(&problems);
    return ok;
}

static int run(struct bench *b)
{
    struct err e = {0};
    int status = ARGUMENTS_FAILED;
    b->config = harness_config(b->config_file, LOG_WARN);
    if (b->config == NULL)
        return status;
    if (compiler_client_create((size_t)b->config->limits.compiler_memory_mb << 20, &b->compiler,
                               &e) != ERR_OK)
        (void)fprintf(stderr, "dgate-runtime: %s\n", e.msg);
    else if (load(b))
        status = measure_all(b);
    compiler_client_destroy(b->compiler);
    vec_finish(&b->modules);
    sources_destroy(b->sources);
    config_destroy(b->config);
    return status;
}

static bool take_option(struct bench *b, int option)
{
    if (option == SECONDS)
        return arguments_number(&b->arguments, option, 1, SECONDS_MAX, &b->seconds);
    if (option == MODULE_API)
        return (b->api = sources_parse_api(&b->arguments)) != NULL;
    if (option == CONFIG)
        b->config_file = b->arguments.value;
    else
        return request_options_parse(&b->request, &b->arguments, option);
    return true;
}

int bench_command_run(char **args)
{
    struct bench b = {.seconds = 1, .api = "auto"};
    int option = 0;
    bool ok = true;
    arguments_init(&b.arguments, &bench_command_usage, args);
    request_options_init(&b.request);
    while (ok && (option = arguments_next(&b.arguments)) >= 0 && option != OPTION_HELP)
        ok = take_option(&b, option);
    int status = ARGUMENTS_USAGE;
    if (option == OPTION_HELP) {
        usage_print(&bench_command_usage, stdout);
        status = ARGUMENTS_OK;
    } else if (ok && option == ARGUMENTS_END && b.arguments.operands.n != 1) {
        status = arguments_usage_error(&b.arguments, "expected exactly one FILE");
    } else if (ok && option == ARGUMENTS_END) {
        request_options_complete(&b.request);
        status = run(&b);
    }
    request_options_finish(&b.request);
    arguments_finish(&b.arguments);
    return status;
}
