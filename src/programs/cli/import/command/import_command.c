/* "dgate import": converts another gateway's file or an OpenAPI document, offline. */
#include <dirent.h>
#include <string.h>

#include "config/file/import_trial.h"
#include "config/file/load/resource_file.h"
#include "config/model/fields/checks.h"
#include "core/base/container.h"
#include "core/base/program_name.h"
#include "core/codec/json/json.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/apply/export_folder.h"
#include "programs/cli/apply/export_text.h"
#include "programs/cli/client/command.h"
#include "programs/cli/import/ingress/ingress_report.h"
#include "programs/cli/import/ingress/manifests.h"
#include "programs/cli/import/kong/kong_import.h"
#include "programs/cli/import/openapi/openapi_import.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/sibling.h"

enum {
    SPLIT,
    MOCK,
    URL,
    NAME,
    ISSUER,
    AUDIENCE,
    NO_AUTH,
    SLASHES,
    SCHEMA_MAX,
    REPORT,
    LENIENT,
    WILDCARD,
    PREFLIGHTS,
    ROUTE_ORDER,
    VALUES
};

enum { TRIAL_LOG_MAX = 64 * 1024 };

static const char *const ORDERS[] = {
    [KONG_FILE_ORDER_ORIGINAL] = "original",
    [KONG_FILE_ORDER_STRICT] = "strict",
    [KONG_FILE_ORDER_TRADITIONAL] = "traditional",
    [KONG_FILE_ORDER_BEFORE_3_3] = "before-3.3",
};

static const struct usage_option OPTIONS[] = {
    [SPLIT] = {"--split", NULL, "DIR", "write one file per resource into DIR"},
    [MOCK] = {"--mock", NULL, NULL,
              "OpenAPI: respond from the examples, after authentication and validation"},
    [URL] = {"--url", NULL, "URL",
             "OpenAPI: upstream URL; without a path, it keeps the base path of the first server"},
    [NAME] = {"--name", NULL, "NAME",
              "OpenAPI: name of the service and prefix of the routes (default: from the title)"},
    [ISSUER] = {"--issuer", NULL, "URL",
                "OpenAPI: issuer of the JWTs for OAuth 2.0, OIDC and bearer schemes"},
    [AUDIENCE] = {"--audience", NULL, "TEXT", "OpenAPI: audience that those JWTs must have"},
    [NO_AUTH] = {"--no-auth", NULL, NULL,
                 "OpenAPI: leave authentication to the upstream, and close no route for it"},
    [SLASHES] = {"--allow-encoded-slashes", NULL, NULL,
                 "OpenAPI: accept encoded separators such as %2F in all path parameters"},
    [SCHEMA_MAX] = {"--schema-max", NULL, "BYTES",
                    "OpenAPI: the server's limits.schema_max (default: 65536)"},
    [REPORT] = {"--report", NULL, NULL,
                "OpenAPI: only log and count invalid requests, and let them pass"},
    [LENIENT] =
        {"--lenient", NULL, NULL,
         "OpenAPI: accept null for optional values, any value for read-only ones, and local times"},
    [WILDCARD] =
        {"--wildcard", NULL, "NAMES",
         "OpenAPI: final path parameters that match the rest of the path, separated by commas"},
    [PREFLIGHTS] = {"--forward-preflights", NULL, NULL,
                    "OpenAPI: add routes that pass CORS preflights to the upstream"},
    [ROUTE_ORDER] = {"--route-order", NULL, "ORDER",
                     "Kong's route priority order: original (Kong 3's default), strict, "
                     "traditional or before-3.3"},
    [VALUES] = {"--values", NULL, NULL,
                "Kubernetes: print the Helm chart's values for the ConfigMap of ingress-nginx"},
};

static const struct usage USAGE = {
    .program = "dgate import",
    .synopsis = "[OPTION]... [nginx|caddy|traefik] FILE",
    .summary = "convert an OpenAPI, Kong, nginx, Caddy or Traefik file",
    .text = "Reads OpenAPI 3.0 and 3.1, and Kong's declarative formats 1.1 to 3.0, in YAML or "
            "JSON; use - for standard input. Anything that cannot be translated is listed on "
            "standard error, and the exit status is 1. Routes that would lose a guard respond with "
            "503. The import contacts no server: preview the result with diff, and upload it with "
            "apply. For Kubernetes manifests, it reports what their Ingresses and the "
            "ConfigMap of ingress-nginx would lose. With nginx or caddy, it prints a file with "
            "sites for dgate run. FILE is then an nginx configuration, the output of nginx -T, a "
            "Caddyfile or Caddy's JSON. With traefik, it prints the server's file for dgate "
            "docker, from a Compose file or traefik.yml.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static void print_report(const struct import_report *report)
{
    json_each (line, report->lines)
        diag_note("%s", json_string_value(line));
    json_each (line, report->closed)
        diag_note("route %s is closed: it responds with 503", json_string_value(line));
    if (report->unsupported > 0)
        diag_error("%zu %s could not be translated", report->unsupported,
                   report->unsupported == 1 ? "item" : "items");
}

/* Warns about a non-empty folder: routes and credentials left by an earlier import would be applied
 * with the new ones. */
static void warn_if_not_empty(const char *folder)
{
    DIR *dir = opendir(folder);
    if (dir == NULL)
        return;
    const struct dirent *entry = NULL;
    do {
        entry = readdir(dir); /* NOLINT(concurrency-mt-unsafe): the stream is not shared */
    } while (entry != NULL && entry->d_name[0] == '.');
    if (entry != NULL) {
        diag_note("%s is not empty: routes and credentials of an earlier import stay in it, and "
                  "apply would use them. Import into an empty folder",
                  folder);
    }
    (void)closedir(dir);
}

/* Reports an output that apply would reject for its size. */
static void check_size(json_t *all, struct import_report *report)
{
    if (json_dumpb(all, NULL, 0, JSON_COMPACT) >= RESOURCE_FILE_MAX)
        import_report_unsupported(report, "output", "over the 256 MiB that apply reads");
}

static enum kong_file_order find_order(const char *name)
{
    for (size_t i = KONG_FILE_ORDER_ORIGINAL; i < ARRAY_LEN(ORDERS); i++) {
        if (name != NULL && strcmp(name, ORDERS[i]) == 0)
            return (enum kong_file_order)i;
    }
    return KONG_FILE_ORDER_UNSET;
}

/* --- the formats --- */

struct request {
    const char *path;
    const char *folder; /* --split; NULL: standard output */
    unsigned given;     /* a bit for each option */
    enum kong_file_order order;
    struct openapi_options openapi;
};

static json_t *convert_kong(const struct request *r, json_t *value, struct import_report *report,
                            struct err *e)
{
    struct kong_file file = {0};
    const bool is_read = kong_file_read(&file, value, report, e);
    file.order = r->order;
    json_t *all = is_read ? kong_import_convert(&file, report, e) : NULL;
    kong_file_finish(&file);
    return all;
}

static json_t *convert_openapi(const struct request *r, json_t *value, struct import_report *report,
                               struct err *e)
{
    return openapi_import_convert(value, strcmp(r->path, "-") != 0 ? r->path : NULL, &r->openapi,
                                  report, e);
}

static const struct format {
    const char *name;
    unsigned options;                    /* a bit for each, besides --split */
    bool (*detect)(const json_t *value); /* NULL in the last row, which takes all other files */
    /* Returns new resource lists, or NULL with e set. */
    json_t *(*convert)(const struct request *r, json_t *value, struct import_report *report,
                       struct err *e);
} FORMATS[] = {
    {"an OpenAPI specification",
     1 << MOCK | 1 << URL | 1 << NAME | 1 << ISSUER | 1 << AUDIENCE | 1 << NO_AUTH | 1 << SLASHES |
         1 << SCHEMA_MAX | 1 << REPORT | 1 << LENIENT | 1 << WILDCARD | 1 << PREFLIGHTS,
     openapi_import_detect, convert_openapi},
    {"a file without the field openapi", 1 << ROUTE_ORDER, NULL, convert_kong},
};

/* Returns a server's file with those lists. The user has yet to write the files of secrets. */
static json_t *trial_of(const struct request *r, json_t *all)
{
    json_auto_t *escaped = resource_file_escape(all);
    json_t *file = json_copy(escaped);
    json_t *secrets = json_deep_copy(json_object_get(file, "secrets"));
    json_each (secret, secrets) {
        if (json_object_del(secret, "dataFile") == 0)
            json_put_str(secret, "data", STR("stand-in"));
    }
    if (secrets != NULL)
        json_put(file, "secrets", secrets);
    if (file != NULL) {
        json_put(file, "storage", json_pack("{s:s}", "type", "memory"));
        json_put(file, "sandbox", json_pack("{s:s}", "mode", "off"));
        json_put(file, "limits",
                 json_pack("{s:I}", "schema_max", (json_int_t)r->openapi.schema_max));
    }
    return file;
}

static enum exit_status check_output(const struct request *r, json_t *all)
{
    json_auto_t *file = trial_of(r, all);
    struct buf text;
    struct buf log;
    struct err e = {0};
    buf_init(&text, SIZE_MAX / 4);
    buf_init(&log, TRIAL_LOG_MAX);
    const enum err_code rc = file != NULL && json_text_write(&text, file)
                                 ? import_trial_run(buf_str(&text), &log, &e)
                                 : err_set(&e, ERR_TOO_LARGE, "it is too large");
    if (rc == ERR_INVALID) {
        (void)fputs(buf_cstr(&log), stderr);
        diag_error("%s: correct it before you apply it", e.msg);
    } else if (rc != ERR_OK) {
        diag_error("the output is not checked: %s", e.msg);
    }
    buf_finish(&text);
    buf_finish(&log);
    return rc == ERR_OK ? EXIT_STATUS_OK : EXIT_STATUS_FAILED;
}

static enum exit_status write_output(const struct global_options *g, const struct request *r,
                                     json_t *all, struct import_report *report)
{
    check_size(all, report);
    if (r->folder != NULL)
        warn_if_not_empty(r->folder);
    const enum exit_status status = r->folder != NULL
                                        ? export_folder_write(r->folder, all, NULL)
                                        : export_text_print(all, g->format != GLOBAL_OPTIONS_JSON);
    (void)fflush(stdout);
    print_report(report);
    if (status != EXIT_STATUS_OK)
        return status;
    return report->unsupported > 0 ? EXIT_STATUS_FAILED : check_output(r, all);
}

static enum exit_status convert(const struct global_options *g, const struct request *r,
                                json_t *value)
{
    const struct format *f = FORMATS;
    struct import_report report = {0};
    struct err e = {0};
    while (f->detect != NULL && !f->detect(value))
        f++;
    const unsigned foreign = r->given & ~f->options & ~(1U << SPLIT);
    if (!json_is_object(value))
        return diag_usage("%s: expected an object with openapi or _format_version", r->path);
    if (foreign != 0)
        return diag_usage("%s has no effect on %s", OPTIONS[__builtin_ctz(foreign)].name, f->name);
    json_t *all = f->convert(r, value, &report, &e);
    const enum exit_status status =
        all != NULL ? write_output(g, r, all, &report) : diag_usage("%s: %s", r->path, e.msg);
    if (all == NULL && f->detect == NULL && json_object_get(value, "_format_version") == NULL)
        diag_hint("an OpenAPI specification must have the field openapi");
    json_decref(all);
    import_report_finish(&report);
    return status;
}

static enum exit_status import(const struct global_options *g, const struct request *r)
{
    struct err e = {0};
    json_t *value = manifests_read(r->path, &e);
    const bool is_caddy = str_ends(str_of(r->path), STR("Caddyfile"));
    if ((value == NULL || json_is_string(value)) &&
        (is_caddy || str_ends(str_of(r->path), STR(".conf"))))
        diag_note("for a web server's file, run: dgate import %s %s", is_caddy ? "caddy" : "nginx",
                  r->path);
    if (value == NULL)
        return diag_usage("%s", e.msg);
    enum exit_status status = EXIT_STATUS_OK;
    if (!manifests_detect(value))
        status = convert(g, r, value);
    else if (r->given == 1U << VALUES)
        status = ingress_report_print_values(g, value);
    else
        status = ingress_report_print(g, value, r->given != 0);
    json_decref(value);
    return status;
}

/* A lone operand is a file, whatever its name. */
static bool names_web_server(const struct arguments *a)
{
    return a->operands.n > 1 &&
           (strcmp(a->operands.v[0], "nginx") == 0 || strcmp(a->operands.v[0], "caddy") == 0 ||
            strcmp(a->operands.v[0], "traefik") == 0);
}

/* dgate-runtime has these importers. */
static enum exit_status import_sites(const struct global_options *g, const struct request *r,
                                     const char *format)
{
    const char *args[] = {program_name_is_front() ? PROGRAM_NAME_FRONT : NULL, "--import", format,
                          r->path, NULL};
    if (r->given != 0)
        return diag_usage("%s has no effect on %s", OPTIONS[__builtin_ctz(r->given)].name, format);
    if (g->format != GLOBAL_OPTIONS_AUTO && g->format != GLOBAL_OPTIONS_YAML)
        return diag_usage("import %s prints only YAML", format);
    return sibling_exec(SIBLING_RUNTIME, args);
}

/* --- the options --- */

static enum exit_status check_option(struct command_call *call, int option)
{
    if (call->counts[WILDCARD] > 1)
        return diag_usage("--wildcard is given twice; separate the names by commas");
    if (option == ROUTE_ORDER && find_order(call->values[option]) == KONG_FILE_ORDER_UNSET)
        return diag_usage("--route-order: expected original, strict, traditional or before-3.3");
    return EXIT_STATUS_OK;
}

static struct openapi_options read_openapi_options(const struct command_call *call)
{
    return (struct openapi_options){
        .url = call->values[URL],
        .name = call->values[NAME],
        .wildcards = call->values[WILDCARD],
        .issuer = call->values[ISSUER],
        .audience = call->values[AUDIENCE],
        .schema_max = call->numbers[SCHEMA_MAX],
        .mock = command_has(call, MOCK),
        .no_auth = command_has(call, NO_AUTH),
        .allows_encoded_slashes = command_has(call, SLASHES),
        .only_reports = command_has(call, REPORT),
        .is_lenient = command_has(call, LENIENT),
        .forwards_preflights = command_has(call, PREFLIGHTS),
    };
}

static enum exit_status check_openapi_options(const struct openapi_options *o)
{
    struct err e = {0};
    if (o->name != NULL && (!model_name_valid(str_of(o->name), OPENAPI_IMPORT_NAME_MAX) ||
                            strchr(o->name, '/') != NULL))
        return diag_usage("--name must have 1 to %d bytes, without / and control characters",
                          OPENAPI_IMPORT_NAME_MAX);
    if (o->url != NULL && checks_upstream_url(str_of(o->url), &e) != ERR_OK)
        return diag_usage("--url %s: %s", o->url, e.msg);
    if (o->url != NULL && o->mock)
        return diag_usage("--url has no effect with --mock");
    if (o->forwards_preflights && o->mock)
        return diag_usage(
            "--forward-preflights has no effect with --mock; give the namespace a cors policy");
    if (o->wildcards != NULL && *o->wildcards == '\0')
        return diag_usage("--wildcard must have names of path parameters, separated by commas");
    if (o->no_auth && (o->issuer != NULL || o->audience != NULL))
        return diag_usage("--issuer and --audience have no effect with --no-auth");
    if (o->allows_encoded_slashes && (o->mock || o->no_auth))
        return diag_usage("--allow-encoded-slashes has no effect with --mock or --no-auth");
    if (o->issuer != NULL && o->audience == NULL)
        return diag_usage("--issuer needs --audience");
    return EXIT_STATUS_OK;
}

static enum exit_status check(struct command_call *call)
{
    const struct arguments *a = &call->arguments;
    const struct openapi_options openapi = read_openapi_options(call);
    const enum exit_status status = command_check_operands(a, names_web_server(a) ? 2 : 1);
    return status == EXIT_STATUS_OK ? check_openapi_options(&openapi) : status;
}

static enum exit_status run(struct command_call *call)
{
    const struct arguments *a = &call->arguments;
    struct request r = {.path = a->operands.v[a->operands.n - 1],
                        .folder = call->values[SPLIT],
                        .order = find_order(call->values[ROUTE_ORDER]),
                        .openapi = read_openapi_options(call)};
    for (size_t i = 0; i < call->given.n; i++)
        r.given |= 1U << call->given.v[i].option;
    return names_web_server(a) ? import_sites(call->globals, &r, a->operands.v[0])
                               : import(call->globals, &r);
}

const struct command import_command = {
    .usage = &USAGE,
    .numbers = {[SCHEMA_MAX] = {.min = OPENAPI_IMPORT_SCHEMA_MIN,
                                .max = OPENAPI_IMPORT_SCHEMA_MAX,
                                .fallback = OPENAPI_IMPORT_SCHEMA_DEFAULT}},
    .on_option = check_option,
    .checks_after_help = true,
    .max_operands = COMMAND_ANY_OPERANDS,
    .check = check,
    .missing_operand = "missing file; usage: dgate import [nginx|caddy|traefik] FILE",
    .run = run,
};
