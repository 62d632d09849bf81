/* The modules and the process's output are files in a temporary directory, in /dev/shm where
 * available. */
#include "control/admin/ops/admin_workbench.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/model/operations/hidden_fields.h"
#include "config/model/services/service_sharing.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/admin_share.h"
#include "control/admin/ops/admin_explain.h"
#include "control/admin/ops/admin_workbench_lookup.h"
#include "control/admin/ops/admin_workbench_output.h"
#include "control/admin/ops/admin_workbench_route.h"
#include "control/admin/resources/admin_input.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"
#include "core/io/child.h"
#include "core/io/runtime_program.h"
#include "core/io/timeout.h"

enum {
    CONCURRENCY_MAX = 2,
    TIMEOUT_MS = 60 * 1000, /* allows for a busy machine; modules have their own limits */
    MODULES_MAX = 100,
    OUTPUT_MAX = 4 * 1024 * 1024,
    PATH_SIZE = 512,
    CONFIG_MAX = 64 * 1024,
    FOLDERS_OPEN = 8,
};

struct admin_workbench {
    struct admin_request *rq;
    struct admin *admin;
    struct child *child;
    struct timeout timeout;
    bool is_run;
    bool timed_out;
    char folder[PATH_SIZE];
    struct {
        VEC_OF(char *);
    } args;
    json_t *files;      /* of the modules, by name */
    json_t *policies;   /* those of the route that run; NULL: no route */
    json_t *skipped;    /* the names of the others */
    json_t *not_routed; /* why no client gets to the route this way; NULL: one does */
    struct admin_workbench_lookup *lookup;
};

/* --- the temporary directory --- */

static int remove_file(const char *path, const struct stat *st, int type, struct FTW *where)
{
    (void)st;
    (void)type;
    (void)where;
    return remove(path);
}

static bool make_folder(struct admin_workbench *w)
{
    static const char *const parents[] = {"/dev/shm", "/tmp"};
    for (size_t i = 0; i < ARRAY_LEN(parents); i++) {
        (void)snprintf(w->folder, sizeof(w->folder), "%s/dgate-module-XXXXXX", parents[i]);
        if (mkdtemp(w->folder) != NULL)
            return true;
    }
    w->folder[0] = '\0';
    return false;
}

static void free_workbench(struct admin_workbench *w)
{
    if (w->folder[0] != '\0')
        (void)nftw(w->folder, remove_file, FOLDERS_OPEN, FTW_DEPTH | FTW_PHYS);
    for (size_t i = 0; i < w->args.n; i++)
        free(w->args.v[i]);
    vec_finish(&w->args);
    json_decref(w->files);
    json_decref(w->policies);
    json_decref(w->skipped);
    json_decref(w->not_routed);
    admin_workbench_lookup_destroy(w->lookup);
    timeout_finish(&w->timeout);
    w->rq->workbench = NULL;
    free(w);
}

/* Returns true if name is safe as a relative path in the directory, where imports of other modules
 * find it. */
static bool is_safe_path(struct str name)
{
    bool at_segment_start = true;
    for (size_t i = 0; i < name.len; i++) {
        const char c = name.p[i];
        const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                            (c >= '0' && c <= '9') || c == '_' || c == '-';
        if (!letter && (at_segment_start || (c != '.' && c != '/')))
            return false;
        at_segment_start = c == '/';
    }
    return name.len > 0 && !at_segment_start;
}

static bool write_file(const struct admin_workbench *w, const char *name, struct str text)
{
    char path[2 * PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s/%s", w->folder, name);
    for (char *slash = strchr(path + strlen(w->folder) + 1, '/'); slash != NULL;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(path, S_IRWXU) != 0 && errno != EEXIST)
            return false;
        *slash = '/';
    }
    FILE *f = fopen(path, "wxe");
    const bool ok = f != NULL && (text.len == 0 || fwrite(text.p, 1, text.len, f) == text.len);
    return f != NULL && fclose(f) == 0 && ok;
}

static void add_arg(struct admin_workbench *w, const char *text)
{
    vec_push(&w->args, mem_strdup(text));
}

/* --- the request --- */

static bool read_source(const json_t *module, struct buf *source)
{
    const struct str raw = json_text_member(module, "payloadRaw");
    if (raw.len > 0)
        return buf_add(source, raw);
    return base64_decode_wrapped(source, json_text_member(module, "payload"), NULL);
}

/* Writes one module to a file and adds its path to the arguments. */
static void add_module(struct admin_workbench *w, const json_t *module, size_t i,
                       struct model_problems *problems)
{
    char path[64];
    char file[PATH_SIZE];
    const struct str name = json_text_member(module, "name");
    const struct str type = json_text_member(module, "moduleType");
    const bool has_extension = str_ends(name, STR(".ts")) || str_ends(name, STR(".js"));
    const char *end = str_starts(type, STR("j")) ? ".js" : ".ts";
    struct buf source;
    (void)snprintf(path, sizeof(path), "modules[%zu]", i);
    if (is_safe_path(name))
        (void)snprintf(file, sizeof(file), "%.*s%s", STR_ARG(name), has_extension ? "" : end);
    else
        (void)snprintf(file, sizeof(file), "module%zu%s", i + 1, end);
    buf_init(&source, w->admin->options.body_max);
    const char *problem = NULL;
    if (!json_is_object(module) || !read_source(module, &source))
        problem = "expected a module with name and payloadRaw, or payload in base64";
    else if (!write_file(w, file, buf_str(&source)))
        problem = "cannot write the module, or its name is a duplicate";
    if (problem != NULL)
        model_problems_add(problems, path, "%s", problem);
    buf_finish(&source);
    char operand[2 * PATH_SIZE];
    (void)snprintf(operand, sizeof(operand), "%s/%s", w->folder, file);
    add_arg(w, operand);
    json_put_string(w->files, json_get_text(module, "name"), file);
}

static void add_option(struct admin_workbench *w, const char *name, struct str value)
{
    add_arg(w, name);
    vec_push(&w->args, mem_dup(value.p, value.len));
}

/* Adds the arguments for the test request: METHOD /PATH, headers, parameters and body. */
static void add_request(struct admin_workbench *w, const json_t *request,
                        struct model_problems *problems)
{
    struct buf text;
    const struct str method = json_text_member(request, "method");
    const struct str path = json_text_member(request, "path");
    const struct str body = json_text_member(request, "body");
    buf_init(&text, w->admin->options.body_max);
    if (!str_starts(path, STR("/")) || str_index(path, ' ', 0) < path.len)
        model_problems_add(problems, "request.path", "must begin with '/' and have no spaces");
    else if (buf_add(&text, method.len > 0 ? method : STR("GET")) && buf_add(&text, STR(" ")) &&
             buf_add(&text, path))
        add_option(w, "--request", buf_str(&text));
    json_each_member (name, value, json_object_get(request, "headers")) {
        buf_clear(&text);
        if (buf_add(&text, str_of(name)) && buf_add(&text, STR(": ")) &&
            buf_add(&text, json_text_str(value)))
            add_option(w, "--header", buf_str(&text));
    }
    json_each_member (name, value, json_object_get(request, "params")) {
        buf_clear(&text);
        if (buf_add(&text, str_of(name)) && buf_add(&text, STR("=")) &&
            buf_add(&text, json_text_str(value)))
            add_option(w, "--param", buf_str(&text));
    }
    buf_finish(&text);
    if (body.len > 0 && write_file(w, "request.body", body)) {
        char file[2 * PATH_SIZE];
        (void)snprintf(file, sizeof(file), "@%s/request.body", w->folder);
        add_option(w, "--body", str_of(file));
    }
}

/* --- the process --- */

static int open_output(const struct admin_workbench *w, const char *name)
{
    char path[2 * PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s/%s", w->folder, name);
    return open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
}

static void read_output(const struct admin_workbench *w, const char *name, struct buf *out)
{
    char path[PATH_MAX];
    (void)!(file_join(path, w->folder, name) && file_read(path, out, NULL) == ERR_OK);
}

static void reply(struct admin_workbench *w, bool exited_normally)
{
    struct buf out;
    struct buf log;
    buf_init(&out, OUTPUT_MAX);
    buf_init(&log, OUTPUT_MAX);
    read_output(w, "out", &out);
    read_output(w, "log", &log);
    if (w->timed_out) {
        admin_response_error(w->rq, ADMIN_CODE_TIMEOUT, "dgate-runtime timed out after one minute");
    } else if (!exited_normally) {
        admin_response_error(
            w->rq, ADMIN_CODE_RUNTIME_FAILED,
            "dgate-runtime terminated abnormally: it ran out of memory, or the module crashed it");
    } else {
        const struct str text = buf_str(&out);
        json_t *data = w->is_run ? admin_workbench_output_response(text, buf_str(&log), w->folder)
                                 : admin_workbench_output_problems(text, w->folder);
        if (json_array_size(w->skipped) > 0)
            json_put_shared(data, "skippedPolicies", w->skipped);
        if (w->not_routed != NULL)
            json_put_shared(data, "notRouted", w->not_routed);
        admin_response_data(w->rq, 200, data);
    }
    buf_finish(&out);
    buf_finish(&log);
}

static void on_child_exit(void *user, int64_t status, int signum)
{
    struct admin_workbench *w = user;
    w->child = NULL;
    reply(w, signum == 0 && status <= 1);
    free_workbench(w);
}

static void on_timeout(struct timeout *t)
{
    struct admin_workbench *w = container_of(t, struct admin_workbench, timeout);
    w->timed_out = true;
    child_signal(w->child, SIGKILL);
}

static bool start(struct admin_workbench *w, const char *program, struct err *e)
{
    int in = -1;
    const struct str ns = admin_request_ns(w->rq);
    if (w->is_run) {
        w->lookup = admin_workbench_lookup_create(w->admin->options.loop, w->admin->options.store,
                                                  ns, w->policies, w->rq->roles, &in, e);
        if (w->lookup == NULL)
            return false;
    }
    const int out = open_output(w, "out");
    const int log = open_output(w, "log");
    const int fds[] = {in, out, log};
    char sandbox[2 * PATH_SIZE]; /* programs/runtime/server_mode.h */
    (void)snprintf(sandbox, sizeof(sandbox), "DGATE_SANDBOX_DIR=%s", w->folder);
    json_auto_t *home = json_sprintf("DGATE_SANDBOX_NAMESPACE=%.*s", STR_ARG(ns));
    const char *const env[] = {sandbox, w->is_run && ns.len > 0 ? json_string_value(home) : NULL,
                               NULL};
    vec_push(&w->args, NULL);
    const struct child_spec spec = {
        .program = program,
        .args = (const char *const *)w->args.v,
        .env = env,
        .fds = fds,
        .fd_count = ARRAY_LEN(fds),
        .on_exit = on_child_exit,
        .user = w,
    };
    const bool ok =
        out >= 0 && log >= 0 && child_spawn(w->admin->options.loop, &spec, &w->child, e) == ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(fds); i++) {
        if (fds[i] >= 0)
            (void)close(fds[i]);
    }
    return ok;
}

/* Passes the server's module configuration, so that the modules get no more than stored ones. */
static void add_config(struct admin_workbench *w, struct model_problems *problems)
{
    char file[2 * PATH_SIZE];
    struct buf text;
    json_t *config =
        w->admin->options.module_config(w->admin->options.user, admin_request_ns(w->rq));
    buf_init(&text, CONFIG_MAX);
    if (!json_text_write(&text, config) || !write_file(w, "config.json", buf_str(&text)))
        model_problems_add(problems, "",
                           "cannot write the module configuration to a temporary file");
    (void)snprintf(file, sizeof(file), "%s/config.json", w->folder);
    add_option(w, "--config", str_of(file));
    buf_finish(&text);
    json_decref(config);
}

/* Denies access to the gateway's own listeners, as for stored modules. */
static void add_listeners(struct admin_workbench *w)
{
    json_t *listeners = w->admin->options.module_listeners(w->admin->options.user);
    json_each (listener, listeners)
        add_option(w, "--deny", json_text_str(listener));
    json_decref(listeners);
}

static void add_route(struct admin_workbench *w, const json_t *body)
{
    const struct str upstream = json_text_member(body, "upstream");
    if (upstream.len > 0)
        add_option(w, "--upstream", upstream);
    if (json_get_bool(body, "echo"))
        add_arg(w, "--echo");
    if (json_object_get(body, "route") != NULL) {
        char file[2 * PATH_SIZE];
        (void)snprintf(file, sizeof(file), "%s/route.json", w->folder);
        add_option(w, "--route", str_of(file));
    }
}

struct stored_route {
    struct admin_workbench *w;
    struct store_read *read;
    struct model_problems *problems;
};

/* Adds the stored module, unless the request has one of that name. A built-in one has no file. */
static const char *provide_module(void *user, const char *name)
{
    const struct stored_route *s = user;
    const struct model_ref ref = {
        .kind = MODEL_MODULE, .ns = admin_request_ns(s->w->rq), .name = str_of(name)};
    struct model_resource *r =
        json_object_get(s->w->files, name) == NULL ? admin_lookup_read(s->read, &ref) : NULL;
    if (r != NULL) {
        json_auto_t *module = hidden_fields_hide_in(r, model_encode(r, MODEL_TO_API));
        add_module(s->w, module, json_object_size(s->w->files), s->problems);
        model_destroy(r);
    }
    const char *file = json_get_string(s->w->files, name);
    return file != NULL ? file : name;
}

/* Adds what the upstream learns of the route's service. */
static void add_service(const struct stored_route *s, const struct model_route *route,
                        json_t *fields)
{
    struct model_ref ref = {
        .kind = MODEL_SERVICE, .ns = str_of(route->ns), .name = str_of(route->service)};
    struct model_resource *r = admin_lookup_read(s->read, &ref);
    if (r == NULL && service_sharing_split(str_of(route->service), &ref.ns, &ref.name))
        r = admin_lookup_read(s->read, &ref);
    if (r != NULL) {
        json_put(fields, "service",
                 json_pack("{s:s, s:b}", "name", r->service.name, "hideDGateHeaders",
                           (int)r->service.hide_dgate_headers));
    }
    model_destroy(r);
}

static void write_route(struct stored_route *s, struct str name)
{
    const struct str home = admin_request_ns(s->w->rq);
    struct model_resource *route = admin_lookup_read(
        s->read, &(struct model_ref){.kind = MODEL_ROUTE, .ns = home, .name = name});
    if (route == NULL) {
        model_problems_add(s->problems, "route", "expected the name of a route in namespace %.*s",
                           STR_ARG(home));
        return;
    }
    struct model_resource *ns =
        admin_lookup_read(s->read, &(struct model_ref){.kind = MODEL_NAMESPACE, .name = home});
    json_auto_t *fields =
        admin_workbench_route_describe(route, ns, provide_module, s, s->w->skipped);
    add_service(s, &route->route, fields);
    s->w->policies = json_incref(json_object_get(json_object_get(fields, "route"), "policies"));
    struct buf text;
    buf_init(&text, s->w->admin->options.body_max);
    if (!json_text_write(&text, fields) || !write_file(s->w, "route.json", buf_str(&text)))
        model_problems_add(s->problems, "route", "cannot write the route to a temporary file");
    buf_finish(&text);
    model_destroy(ns);
    model_destroy(route);
}

static void build_args(struct admin_workbench *w, struct store_read *read, const json_t *body,
                       struct model_problems *problems)
{
    const json_t *modules = json_object_get(body, "modules");
    const struct str api = json_text_member(body, "moduleApi");
    if (json_array_size(modules) == 0 || json_array_size(modules) > MODULES_MAX)
        model_problems_add(problems, "modules", "expected a list of 1 to %d modules", MODULES_MAX);
    add_arg(w, "dgate-runtime");
    add_arg(w, w->is_run ? "run" : "check");
    if (api.len > 0)
        add_option(w, "--module-api", api);
    if (w->is_run)
        add_request(w, json_object_get(body, "request"), problems);
    if (w->is_run)
        add_listeners(w);
    if (w->is_run && json_get_bool(body, "background"))
        add_arg(w, "--background");
    if (w->is_run)
        add_route(w, body);
    add_config(w, problems);
    add_option(w, "--root", str_of(w->folder));
    add_arg(w, "--");
    for (size_t i = 0; i < json_array_size(modules) && i < MODULES_MAX; i++)
        add_module(w, json_array_get(modules, i), i, problems);
    if (w->is_run && json_object_get(body, "route") != NULL)
        write_route(&(struct stored_route){w, read, problems}, json_text_member(body, "route"));
}

static size_t workbenches_of(const struct admin_request *rq)
{
    return rq->workbench != NULL ? 1 : 0;
}

static void cleanup(struct admin_request *rq)
{
    struct admin_workbench *w = rq->workbench;
    if (w == NULL)
        return;
    child_signal(w->child, SIGKILL);
    child_detach(w->child);
    free_workbench(w);
}

static const struct admin_request_hooks hooks = {.cleanup = cleanup};

static void begin(struct admin_request *rq, const json_t *body, bool is_run, const char *not_routed)
{
    char program[RUNTIME_PROGRAM_PATH_SIZE];
    if (!runtime_program_find(program)) {
        admin_response_error(rq, ADMIN_CODE_RUNTIME_NOT_INSTALLED,
                             "dgate-runtime is not installed next to dgate-server");
        return;
    }
    if (!admin_share_admits(rq, workbenches_of, 1, CONCURRENCY_MAX)) {
        admin_response_error(rq, ADMIN_CODE_BUSY,
                             "too many module checks or runs at once: try again");
        return;
    }
    struct err e = {0};
    struct model_problems problems = {0};
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return;
    struct admin_workbench *w = mem_alloc(sizeof(*w));
    *w =
        (struct admin_workbench){.rq = rq,
                                 .admin = rq->admin,
                                 .is_run = is_run,
                                 .files = json_object(),
                                 .skipped = json_array(),
                                 .not_routed = not_routed != NULL ? json_string(not_routed) : NULL};
    rq->workbench = w;
    rq->hooks = &hooks;
    timeout_init(&w->timeout, rq->admin->options.loop, on_timeout);
    const bool has_folder = make_folder(w);
    if (has_folder)
        build_args(w, read, body, &problems);
    store_read_close(read);
    if (problems.n > 0) {
        admin_response_problems(rq, &problems);
        free_workbench(w);
    } else if (!has_folder || !start(w, program, &e)) {
        log_warn("admin", "cannot start dgate-runtime: %s",
                 has_folder ? e.msg : "cannot create a temporary directory");
        admin_response_error(rq, ADMIN_CODE_RUNTIME_FAILED,
                             "cannot start dgate-runtime: see the server log");
        free_workbench(w);
    } else {
        timeout_set(&w->timeout, TIMEOUT_MS);
    }
    model_problems_finish(&problems);
}

static void on_explained(struct admin_request *rq, const json_t *body, const char *why)
{
    begin(rq, body, true, why);
}

/* Returns false after responding if the body names another namespace than the authorized one. */
static bool check_namespace(struct admin_request *rq, json_t *body)
{
    struct model_problems problems = {0};
    admin_input_set(rq, body, "namespace", admin_request_ns(rq), &problems);
    const bool ok = problems.n == 0;
    if (!ok)
        admin_response_problems(rq, &problems);
    model_problems_finish(&problems);
    return ok;
}

/* admin_authz_modules() has authorized the request. */
static void enter(struct admin_request *rq, bool is_run)
{
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE)))
        return;
    rq->has_lists = true;
    json_t *body = admin_request_object(rq);
    const bool ok = body != NULL && check_namespace(rq, body);
    if (ok && is_run && json_object_get(body, "route") != NULL)
        admin_explain_test(rq, body, on_explained);
    else if (ok)
        begin(rq, body, is_run, NULL);
    json_decref(body);
}

void admin_workbench_check(struct admin_request *rq)
{
    enter(rq, false);
}

void admin_workbench_run(struct admin_request *rq)
{
    enter(rq, true);
}
