#include "programs/runtime/test_session.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/modules/options_schema.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "programs/runtime/diagnostics.h"
#include "programs/runtime/harness_countries.h"
#include "programs/runtime/harness_route.h"
#include "programs/runtime/harness_scheduled.h"
#include "programs/runtime/offline_gateways.h"
#include "programs/runtime/selected_modules.h"
#include "proxy/request/proxy_code.h"
#include "proxy/simulation/http_json.h"
#include "proxy/simulation/test_traffic.h"
#include "script/vm/script_clock.h"

extern const char js_tool_test[]; /* NUL-terminated: embedded by cmake/javascript.cmake */

enum {
    HEAD_MAX = 256 * 1024,
    CODE_MAX = 32 * 1024 * 1024,
    RESULT_MAX = 256 * 1024 * 1024,
    ROUTES_MAX = 1000,
    IDLE_ITERATIONS = 10, /* loop iterations without activity in JavaScript or here */
};

static char library_name[] = "dgate/test";

struct command {
    json_t *args;
    script_state_done done;
    void *user;
};

struct test_session {
    struct harness harness;
    struct sources *sources;
    struct source library; /* dgate/test */
    struct source test;    /* the test file as the program's module */
    struct harness_route *program;
    struct exchange *call; /* the current request to the program */
    struct {
        VEC_OF(struct harness_route *);
    } routes;
    struct test_traffic traffic;
    struct offline_gateways *gateways;
    const struct test_session_tool *tool; /* NULL: the program is a test file */
    struct {
        VEC_OF(struct command);
    } commands;
    struct command next; /* the waiting "next" command; done is NULL: none */
    struct {
        struct command command; /* the waiting "step" command; done is NULL: none */
        uint64_t entries;       /* the harness's count at the last check */
        unsigned idle;          /* loop iterations without activity */
    } step;
    struct ilist scheduled; /* runs of scheduled() (harness_scheduled.h) */
    json_int_t ids;
};

static void reply(const struct command *q, json_t *result, const struct err *e)
{
    struct buf out;
    buf_init(&out, RESULT_MAX);
    struct err failed = {0};
    if (e == NULL && !json_text_write(&out, result))
        (void)err_set(&failed, ERR_TOO_LARGE, "the result is too large");
    if (e == NULL && failed.code != ERR_OK)
        e = &failed;
    q->done(q->user, buf_str(&out), e);
    buf_finish(&out);
    json_decref(result);
    json_decref(q->args);
}

static void on_tool(void *user, struct str args, script_state_done done, void *done_user)
{
    struct test_session *s = user;
    const struct command q = {json_text_parse(args, NULL), done, done_user};
    vec_push(&s->commands, q);
}

/* --- Commands --- */

static void join_problems(const struct model_problems *problems, struct err *e)
{
    struct buf text;
    buf_init(&text, ERR_MESSAGE_MAX);
    diagnostics_add(&text, problems, "; ");
    (void)err_set(e, ERR_INVALID, "%s", buf_cstr(&text));
    buf_finish(&text);
}

/* Loads the modules that the test names by paths below its folder, and their imports. */
static bool load_modules(struct test_session *s, const json_t *names, struct source_list *list,
                         struct model_problems *problems)
{
    json_each (name, names) {
        const struct source *file =
            sources_find(s->sources, NULL, json_string_value(name), problems);
        if (file == NULL) {
            if (problems->n == 0)
                model_problems_add(problems, "", "no file found for module \"%s\"",
                                   json_string_value(name));
            return false;
        }
        if (!sources_load(s->sources, file, list, problems))
            return false;
    }
    return true;
}

/* Checks the options of the modules that the test names, and adds them to the route's fields, with
 * the guards among those modules. */
static bool add_options(struct test_session *s, const json_t *args, struct model_problems *problems)
{
    json_t *all = json_object();
    json_t *none = json_object();
    json_t *guards = json_array();
    size_t i = 0;
    const json_t *entry = NULL;
    json_array_foreach(json_object_get(args, "options"), i, entry)
    {
        const char *name = json_string_value(json_array_get(json_object_get(args, "modules"), i));
        const struct source *file = sources_find(s->sources, NULL, name, problems);
        json_t *options = json_object_get(entry, "options");
        struct err e = {0};
        if (file == NULL)
            continue;
        if (options != NULL)
            json_put_shared(all, file->name, options);
        if ((json_int_t)i < json_get_int(args, "guards"))
            json_push(guards, json_pack("{s:s, s:O*}", "name", file->name, "options", options));
        const struct memory_schema *schemas = &s->harness.state.schema;
        if (!memory_schema_check_options(schemas, json_object_get(entry, "optionsSchema"),
                                         file->name, options, &e) ||
            !memory_schema_check_options(schemas, options_schema_of(file->compiled), file->name,
                                         options != NULL ? options : none, &e))
            model_problems_add(problems, "options", "%s", e.msg);
    }
    json_decref(none);
    if (json_object_size(all) > 0)
        json_put_shared(json_object_get(args, "route"), "moduleOptions", all);
    if (json_array_size(guards) > 0)
        json_put_shared(json_object_get(args, "route"), "guards", guards);
    json_decref(guards);
    json_decref(all);
    return problems->n == 0;
}

static void add_targets(const struct test_session *s, struct harness_route *r, const json_t *ids)
{
    json_each (item, ids) {
        const json_int_t id = json_integer_value(item);
        if (id >= 1 && (size_t)id <= s->routes.n)
            harness_route_add_target(r, s->routes.v[id - 1]);
    }
}

static json_t *make_route(struct test_session *s, const json_t *args, struct err *e)
{
    if (s->routes.n >= ROUTES_MAX) {
        (void)err_set(e, ERR_TOO_LARGE, "a test file may create at most %d routes", ROUTES_MAX);
        return NULL;
    }
    struct model_problems problems = {0};
    struct source_list list = {0};
    struct source_list selected = {0};
    struct harness_route *r = NULL;
    json_t *policies = json_object_get(json_object_get(args, "route"), "policies");
    const json_t *service = json_object_get(args, "service");
    const char *api = sources_api(json_get_text(args, "api"));
    if (api == NULL) {
        (void)err_set(e, ERR_INVALID, "moduleApi is %s; it takes %s", json_get_text(args, "api"),
                      SOURCES_APIS);
        return NULL;
    }
    sources_set_api(s->sources, api);
    sources_set_background(s->sources, json_get_bool(args, "background"));
    if (load_modules(s, json_object_get(args, "modules"), &list, &problems) &&
        add_options(s, args, &problems) &&
        selected_modules_load(&s->harness, s->sources, policies, &selected, &problems))
        r = harness_route_create(&s->harness, json_object_get(args, "route"),
                                 json_is_object(service) ? service : NULL, &list, false, &problems);
    if (r != NULL && !harness_route_add_services(r, json_object_get(args, "services"), &problems)) {
        harness_route_destroy(r);
        r = NULL;
    }
    if (r == NULL) {
        join_problems(&problems, e);
    } else {
        add_targets(s, r, json_object_get(args, "targets"));
        harness_route_add_modules(r, &selected);
        vec_push(&s->routes, r);
    }
    vec_finish(&selected);
    vec_finish(&list);
    model_problems_finish(&problems);
    return r != NULL ? json_pack("{s:I}", "route", (json_int_t)s->routes.n) : NULL;
}

static json_t *send_request(struct test_session *s, const json_t *args, struct err *e)
{
    const json_int_t number = json_get_int(args, "route");
    if (number < 1 || (size_t)number > s->routes.n) {
        (void)err_set(e, ERR_NOT_FOUND, "route not found");
        return NULL;
    }
    struct harness_route *r = s->routes.v[number - 1];
    struct arena a;
    struct buf body;
    struct http_head head;
    json_t *result = NULL;
    arena_init(&a, HEAD_MAX);
    buf_init(&body, RESULT_MAX);
    if (test_traffic_read_head(args, &a, &head, e) &&
        http_json_parse_body(json_object_get(args, "body"), &body, e) &&
        harness_countries_set(json_text_member(args, "address"), json_text_member(args, "country"),
                              e) &&
        harness_route_link(r, &head, e)) {
        head.content_length = (int64_t)body.len;
        const struct test_traffic_exchange n = {
            .id = ++s->ids,
            .owner = r,
            .x = harness_route_request(r, &head, buf_str(&body), json_get_text(args, "address")),
            .is_streamed = json_get_bool(args, "stream")};
        vec_push(&s->traffic.requests, n);
        result = json_pack("{s:I}", "request", n.id);
    }
    buf_finish(&body);
    arena_finish(&a);
    return result;
}

static json_t *put_secret(struct test_session *s, const json_t *args, struct err *e)
{
    const struct str name = json_text_member(args, "name");
    const struct str value = json_text_member(args, "value");
    return memory_state_put_secret(&s->harness.state, name, value, e) ? json_null() : NULL;
}

/* Starts a module's scheduled(). The end of the run completes the command. */
static void run_scheduled(struct test_session *s, const struct command *q)
{
    struct model_problems problems = {0};
    struct source_list list = {0};
    sources_set_api(s->sources, sources_api("auto"));
    if (load_modules(s, json_object_get(q->args, "modules"), &list, &problems)) {
        harness_scheduled_start(&s->scheduled, &s->harness, &list, q->args, q->done, q->user);
        json_decref(q->args);
    } else {
        struct err e = {0};
        join_problems(&problems, &e);
        reply(q, NULL, &e);
    }
    vec_finish(&list);
    model_problems_finish(&problems);
}

static void serve(struct test_session *s, const struct command *q)
{
    struct err e = {0};
    const char *op = json_get_text(q->args, "op");
    json_t *result = NULL;
    if (strcmp(op, "next") == 0) {
        s->next = *q;
        return;
    }
    if (strcmp(op, "step") == 0 && s->step.command.done == NULL) {
        s->step.command = *q;
        return;
    }
    if (strcmp(op, "scheduled") == 0) {
        run_scheduled(s, q);
        return;
    }
    if (strcmp(op, "start") == 0 && s->tool != NULL)
        s->tool->complete(s->tool->user, json_object_get(q->args, "config"));
    if (offline_gateways_wants(q->args)) {
        result = offline_gateways_execute(s->gateways, q->args, &e);
    } else if (strcmp(op, "route") == 0) {
        result = make_route(s, q->args, &e);
    } else if (strcmp(op, "request") == 0) {
        result = send_request(s, q->args, &e);
    } else if (strcmp(op, "step") == 0) {
        (void)err_set(&e, ERR_CONFLICT,
                      "the clock is already being advanced: await the previous call");
    } else if (strcmp(op, "clear") == 0) {
        harness_clear(&s->harness);
        result = json_null();
    } else if (strcmp(op, "metrics") == 0) {
        result = module_metrics_list(&s->harness.metrics);
    } else if (strcmp(op, "secret") == 0) {
        result = put_secret(s, q->args, &e);
    } else if (strcmp(op, "tool") == 0 && s->tool != NULL) {
        result = s->tool->serve(s->tool->user, q->args);
    } else if (test_traffic_execute(&s->traffic, q->args, &e)) {
        result = json_null();
    }
    reply(q, result, result == NULL ? &e : NULL);
}

/* --- Events --- */

static void release_request(void *route, struct exchange *x, json_t *event)
{
    const char *reason = harness_route_error(route, x);
    if (reason != NULL && json_object_get(event, "reset") != NULL &&
        exchange_mem_sent(x)->reset_code == EXCHANGE_CANCELED) {
        json_put_str(event, "reset", str_of(reason));
    }
    harness_route_release(route, x);
}

static void collect_upstreams(struct test_session *s, size_t route)
{
    struct exchange *up = NULL;
    while ((up = harness_route_next_upstream(s->routes.v[route])) != NULL) {
        json_t *event = test_traffic_add_upstream(&s->traffic, ++s->ids, "http", up);
        json_put_int(event, "route", (json_int_t)route + 1);
    }
}

static bool deliver_event(struct test_session *s)
{
    if (s->next.done == NULL || json_array_size(s->traffic.events) == 0)
        return false;
    const struct command q = s->next;
    s->next = (struct command){0};
    json_t *event = json_incref(json_array_get(s->traffic.events, 0));
    (void)json_array_remove(s->traffic.events, 0);
    reply(&q, event, NULL);
    return true;
}

static bool run_next_command(struct test_session *s)
{
    if (s->commands.n == 0)
        return false;
    const struct command q = s->commands.v[0];
    s->commands.n--;
    memmove(s->commands.v, s->commands.v + 1, s->commands.n * sizeof(q));
    serve(s, &q);
    return true;
}

/* Fires the next timer once the work that the previous one started is idle. */
static bool step(struct test_session *s, bool progress)
{
    if (s->step.command.done == NULL)
        return false;
    s->step.idle = progress || s->step.entries != s->harness.entries ? 0 : s->step.idle + 1;
    s->step.entries = s->harness.entries;
    if (s->step.idle < IDLE_ITERATIONS)
        return true;
    const struct command q = s->step.command;
    const json_t *until = json_object_get(q.args, "until");
    s->step.command = (struct command){0};
    s->step.idle = 0;
    const bool fired =
        script_clock_step(script_vm_clock(s->harness.vm),
                          json_is_number(until) ? json_number_value(until) : HUGE_VAL);
    reply(&q, json_pack("{s:b}", "fired", fired), NULL);
    return true;
}

/* Advances all in-memory work. Returns false if it made no progress. */
static bool pump(void *user)
{
    struct test_session *s = user;
    bool progress = harness_route_pump(s->program);
    for (size_t i = 0; i < s->routes.n; i++) {
        progress = harness_route_pump(s->routes.v[i]) || progress;
        collect_upstreams(s, i);
    }
    progress = test_traffic_collect(&s->traffic) || progress;
    progress = run_next_command(s) || progress;
    progress = deliver_event(s) || progress;
    return step(s, progress) || progress;
}

/* Cancels everything that a test left pending. */
static void cancel_pending(struct test_session *s)
{
    struct err e = {.code = ERR_CANCELED, .msg = "the test has ended"};
    test_traffic_cancel(&s->traffic);
    if (s->step.command.done != NULL)
        reply(&s->step.command, NULL, &e);
    s->step.command = (struct command){0};
    script_clock_resume(script_vm_clock(s->harness.vm));
    while (pump(s)) {
    }
    harness_scheduled_cancel(&s->scheduled);
    s->traffic.upstreams.n = 0;
    offline_gateways_cancel(s->gateways);
    if (s->next.done != NULL)
        reply(&s->next, NULL, &e);
    s->next = (struct command){0};
    (void)json_array_clear(s->traffic.events);
}

/* --- The test file --- */

/* Appends text as a JSON string, which is also a JavaScript string literal. */
static bool add_quoted(struct buf *b, const char *text)
{
    json_t *string = json_string(text);
    char *quoted = json_dumps(string, JSON_ENCODE_ANY | JSON_ENSURE_ASCII);
    const bool ok = buf_add(b, str_of(quoted));
    free(quoted);
    json_decref(string);
    return ok;
}

/* Returns the test library's code, extended to register the files that the test file imports,
 * directly or indirectly. Their names are relative to the parent of "dgate/test". */
static json_t *library_code(const struct source_list *files)
{
    struct buf b;
    buf_init(&b, CODE_MAX);
    bool ok = buf_add(&b, str_of(js_tool_test)) &&
              buf_add(&b, STR("\nmodule.exports.registerFiles({__proto__: null"));
    for (size_t i = 1; ok && i < files->n; i++) {
        ok = buf_add(&b, STR(",\n")) && add_quoted(&b, files->v[i]->name) &&
             buf_add(&b, STR(": () => require(\"../\" + ")) && add_quoted(&b, files->v[i]->name) &&
             buf_add(&b, STR(")"));
    }
    ok = ok && buf_add(&b, STR("});\n"));
    json_t *code = json_text_string(ok ? buf_str(&b) : STR("throw new Error('too many files');"));
    buf_finish(&b);
    return code;
}

/* Returns the test file's code, extended with the library's request handler. */
static json_t *test_code(const struct source *file)
{
    const struct str more =
        STR("\nmodule.exports = { requestHandler: require(\"dgate/test\").requestHandler };\n");
    struct buf b;
    buf_init(&b, CODE_MAX);
    const bool ok = buf_add(&b, json_text_member(file->compiled, "js")) && buf_add(&b, more);
    json_t *code =
        json_text_string(ok ? buf_str(&b) : STR("throw new Error('the file is too large');"));
    buf_finish(&b);
    return code;
}

static void add_import(json_t *compiled, const char *name)
{
    json_push(json_object_get(compiled, "imports"), json_string(name));
    json_push(json_object_get(compiled, "importPositions"), json_pack("[i, i]", 1, 1));
}

static void make_library(struct test_session *s, json_t *code)
{
    s->library = (struct source){
        .path = library_name,
        .name = library_name,
        .compiled = json_pack("{s:o, s:s, s:[], s:[], s:s, s:b, s:b}", "js", code, "map", "",
                              "imports", "importPositions", "flavour", "dgate1", "readsRequestBody",
                              1, "readsResponseBody", 0)};
    json_put_bool(s->library.compiled, "runsTests", true);
    add_import(s->library.compiled, "dgate/tool");
    add_import(s->library.compiled, "dgate/state");
}

static void make_sources(struct test_session *s, const struct source_list *files)
{
    const struct source *file = files->v[0];
    make_library(s, library_code(files));
    s->test = (struct source){
        .path = file->path, .name = file->name, .compiled = json_deep_copy(file->compiled)};
    json_put(s->test.compiled, "js", test_code(file));
    json_put_string(s->test.compiled, "flavour", "dgate1");
    add_import(s->test.compiled, library_name);
}

static const struct http_head call_head = {
    .method = {"POST", 4},
    .scheme = {"http", 4},
    .authority = {"test", 4},
    .target = {"/", 1},
    .version = HTTP_1_1,
};

static bool link_program(struct test_session *s, const struct source_list *files,
                         struct model_problems *problems)
{
    struct source_list all = {0};
    struct err e = {0};
    if (s->tool == NULL)
        vec_push(&all, &s->test);
    vec_push(&all, &s->library);
    for (size_t i = 1; i < files->n; i++)
        vec_push(&all, files->v[i]);
    s->program = harness_route_create(&s->harness, NULL, NULL, &all, false, problems);
    vec_finish(&all);
    if (s->program != NULL)
        harness_route_silence(s->program); /* the test results report failures */
    if (s->program != NULL && harness_route_link(s->program, &call_head, &e))
        return true;
    if (s->program != NULL)
        model_problems_add(problems, "", "%s", e.msg);
    return false;
}

static char *folder_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? mem_dup(path, (size_t)(slash - path) + 1) : mem_strdup(".");
}

static struct test_session *create(const struct config *config, const char *folder)
{
    struct test_session *s = mem_alloc(sizeof(*s));
    test_traffic_init(&s->traffic, release_request);
    ilist_init(&s->scheduled);
    s->harness.tool = on_tool;
    s->harness.tool_user = s;
    harness_open(&s->harness, config);
    s->gateways = offline_gateways_create(s->harness.loop, folder, s->traffic.events);
    return s;
}

struct test_session *test_session_create_tool(const struct config *config,
                                              const struct test_session_tool *tool,
                                              struct model_problems *problems)
{
    struct test_session *s = create(config, ".");
    s->tool = tool;
    make_library(s, json_string(tool->code));
    if (link_program(s, &(struct source_list){0}, problems))
        return s;
    test_session_destroy(s);
    return NULL;
}

struct test_session *test_session_create(const struct config *config,
                                         struct compiler_client *compiler, const char *path,
                                         struct model_problems *problems)
{
    char *folder = folder_of(path);
    struct test_session *s = create(config, folder);
    s->sources = sources_create(compiler, folder, (size_t)config->limits.module_source_max,
                                (size_t)config->limits.module_compiled_max);
    free(folder);
    struct source_list files = {0};
    const struct source *file = sources_read(s->sources, path, problems);
    bool ok = file != NULL && sources_load(s->sources, file, &files, problems);
    if (ok) {
        make_sources(s, &files);
        ok = link_program(s, &files, problems);
    }
    vec_finish(&files);
    if (ok)
        return s;
    test_session_destroy(s);
    return NULL;
}

void test_session_destroy(struct test_session *s)
{
    if (s == NULL)
        return;
    if (s->program != NULL)
        cancel_pending(s);
    for (size_t i = s->routes.n; i > 0; i--) /* targets are older than their users */
        harness_route_destroy(s->routes.v[i - 1]);
    harness_route_destroy(s->program);
    offline_gateways_destroy(s->gateways);
    harness_close(&s->harness);
    sources_destroy(s->sources);
    json_decref(s->library.compiled);
    json_decref(s->test.compiled);
    test_traffic_finish(&s->traffic);
    vec_finish(&s->routes);
    vec_finish(&s->commands);
    free(s);
}

/* Fills e from an error response that the proxy generated instead of the library. */
static void fill_error(const struct test_session *s, const struct exchange_mem_sent *sent,
                       struct err *e)
{
    const struct config_limits *l = &s->harness.config->limits;
    json_t *body = json_text_parse(buf_str(&sent->data), NULL);
    const char *text = json_get_text(body, "error");
    const struct str code = str_of(json_get_text(body, "code"));
    if (str_eq(code, str_of(proxy_code_name(PROXY_CODE_MODULE_CPU_LIMIT)))) {
        (void)err_set(
            e, ERR_TIMEOUT,
            "the test used more than %lld ms of CPU time without yielding (limits.module_cpu_ms)",
            (long long)l->module_cpu_ms);
    } else if (str_eq(code, str_of(proxy_code_name(PROXY_CODE_MODULE_MEMORY_LIMIT)))) {
        (void)err_set(e, ERR_TOO_LARGE,
                      "the modules used more than %lld MB of memory (limits.module_heap_mb)",
                      (long long)l->module_heap_mb);
    } else if (str_eq(code, str_of(proxy_code_name(PROXY_CODE_MODULE_TIMEOUT)))) {
        (void)err_set(e, ERR_TIMEOUT, "the test took longer than %lld ms (limits.module_wall_ms)",
                      (long long)l->module_wall_ms);
    } else {
        (void)err_set(e, ERR_INTERNAL, "%s", text[0] != '\0' ? text : "the test was aborted");
    }
    json_decref(body);
}

static json_t *read_result(const struct test_session *s, const struct exchange *x, struct err *e)
{
    const struct exchange_mem_sent *sent = exchange_mem_sent(x);
    if (sent->head == NULL || sent->reset || sent->head->status != 200) {
        fill_error(s, sent, e);
        return NULL;
    }
    return json_text_parse(buf_str(&sent->data), e);
}

static bool call_is_done(void *user)
{
    const struct test_session *s = user;
    return harness_route_is_done(s->call);
}

json_t *test_session_call(struct test_session *s, json_t *command, struct err *e)
{
    struct buf body;
    buf_init(&body, HEAD_MAX);
    struct http_head head = call_head;
    const bool fits = json_text_write(&body, command);
    json_decref(command);
    head.content_length = (int64_t)body.len;
    struct exchange *x = fits ? harness_route_request(s->program, &head, buf_str(&body), "") : NULL;
    buf_finish(&body);
    if (x == NULL) {
        (void)err_set(e, ERR_TOO_LARGE, "the message to the test library is too large");
        return NULL;
    }
    s->call = x;
    harness_run(&s->harness, pump, call_is_done, s);
    json_t *result = read_result(s, x, e);
    harness_route_release(s->program, x);
    cancel_pending(s);
    return result;
}
