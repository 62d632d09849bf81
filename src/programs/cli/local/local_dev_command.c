/* "dgate dev": serves a configuration file from a temporary server, and reloads it on save.
 * The server reads the file itself, and each save is a reload. So the file means the same here as
 * in "dgate run". */
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "config/file/env_file.h"
#include "config/file/keys/address.h"
#include "config/file/reload/server_socket.h"
#include "core/base/container.h"
#include "core/codec/hex.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/local_ca.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/file_operand.h"
#include "programs/cli/dev/file_watch.h"
#include "programs/cli/local/dev_inspector.h"
#include "programs/cli/local/dev_server.h"
#include "programs/cli/local/env_types.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/interrupt.h"
#include "programs/cli/term/sibling.h"
#include "programs/cli/term/terminal.h"

#define LOOPBACK    "127.0.0.1"
#define SYSTEM_FILE "/etc/dgate/config.yaml"

enum { IP = DEV_SERVER_PORT_COUNT, CONFIG, FILE_OPTION, TEST, FRESH, INSPECT, INSPECT_PORT };

enum { DEFAULT_ADMIN_PORT = 9080, SITES_SHOWN = 20 };

static const struct usage_option OPTIONS[] = {
    [DEV_SERVER_PORT] = {"--port", "-p", "PORT",
                         "HTTP port; 0: any (default: that of the file, or 8080 for a port below "
                         "1024; any if it is in use)"},
    [DEV_SERVER_TLS_PORT] = {"--tls-port", NULL, "PORT",
                             "HTTPS port, if the file uses TLS (default: likewise, with 8443)"},
    [DEV_SERVER_ADMIN_PORT] =
        {"--admin-port", NULL, "PORT",
         "port of the admin API and the console (default: likewise, with 9080)"},
    [IP] = {"--ip", NULL, "ADDRESS",
            "address to listen on, such as 0.0.0.0 in a container; unless it is loopback, the "
            "admin API requires a generated key (default: 127.0.0.1)"},
    [CONFIG] = {"--config", "-c", "FILE",
                "configuration file (default: as for dgate run, but never the one in /etc)"},
    [FILE_OPTION] = {"--file", "-f", "FILE", "same as --config"},
    [TEST] = {"--test", NULL, NULL, "run dgate test after each save"},
    [FRESH] = {"--fresh", NULL, NULL, "use empty, temporary data, also with keep_dev_data"},
    [INSPECT] = {"--inspect", NULL, NULL, "let VS Code or Chrome DevTools debug the modules"},
    [INSPECT_PORT] = {"--inspect-port", NULL, "PORT",
                      "port for --inspect, which it implies; 0: any (default: 9229)"},
    ENVIRONMENT_OPTION,
    WRANGLER_TOOL_MAIN,
    WRANGLER_TOOL_OMIT,
};

static const struct usage USAGE = {
    .program = "dgate dev",
    .synopsis = "[FILE] [--port PORT] [--test]",
    .summary = "serve the configuration on this machine, and reload it on every save",
    .text = "Starts a server on 127.0.0.1 or --ip, and prints its requests and module "
            "logs. After a save with errors, the previous version keeps serving. Ctrl-C stops the "
            "server and removes the data, unless the file has keep_dev_data. With --admin or "
            "--context, it starts no server, and "
            "uploads the resources of --file to that one.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

struct dev {
    const char *flag;
    char url_host[INET6_ADDRSTRLEN + 2]; /* how this machine reaches the server */
    bool tests;
    json_t *sites; /* as last printed */
    struct server_file file;
    struct dev_server server;
    struct dev_inspector inspector;
    struct file_watch *watch;
};

static enum exit_status choose_host(struct dev *d)
{
    char bytes[DEV_SERVER_KEY_BYTES];
    const char *host = d->server.host;
    if (!server_socket_port_is_free(host, 0))
        return diag_usage("--ip: \"%s\" is not an IP address of this machine; 0.0.0.0 selects all",
                          host);
    if (strchr(host, ':') != NULL) {
        (void)snprintf(d->url_host, sizeof(d->url_host), "[%s]",
                       address_covers(host, "::1") ? "::1" : host);
    } else {
        (void)snprintf(d->url_host, sizeof(d->url_host), "%s",
                       address_covers(host, LOOPBACK) ? LOOPBACK : host);
    }
    if (address_is_loopback(str_of(host)))
        return EXIT_STATUS_OK;
    if (getrandom(bytes, sizeof(bytes), 0) != (ssize_t)sizeof(bytes)) {
        diag_error("cannot generate the admin key");
        return EXIT_STATUS_FAILED;
    }
    *hex_encode(d->server.key, (struct str){bytes, sizeof(bytes)}) = '\0';
    return EXIT_STATUS_OK;
}

static bool check_ports(const struct dev_server *s)
{
    for (size_t i = 0; i < DEV_SERVER_PORT_COUNT; i++) {
        if (s->ports[i] > 0 && !server_socket_port_is_free(s->host, (uint16_t)s->ports[i])) {
            diag_error("%s: port %d is in use or not permitted; 0 selects a free one",
                       OPTIONS[i].name, s->ports[i]);
            return false;
        }
    }
    return true;
}

static void print_urls(const struct dev_server *s, const char *host)
{
    const unsigned admin = (unsigned)s->ports[DEV_SERVER_ADMIN_PORT];
    diag_hint("gateway  http://%s:%u", host, (unsigned)s->ports[DEV_SERVER_PORT]);
    if (s->has_tls)
        diag_hint("gateway  https://%s:%u", host, (unsigned)s->ports[DEV_SERVER_TLS_PORT]);
    diag_hint("console  http://%s:%u/ui/", host, admin);
    if (admin != DEFAULT_ADMIN_PORT || strcmp(host, LOOPBACK) != 0)
        diag_hint("commands export DGATE_ADMIN_API=http://%s:%u", host, admin);
    if (s->key[0] != '\0') {
        diag_hint("commands export DGATE_ADMIN_TOKEN=%s", s->key);
        diag_hint("the server listens on %s, so the console and commands need that key", s->host);
    }
    if (s->ca_file[0] != '\0')
        diag_hint("local CA %s", s->ca_file);
}

static void print_private_ca(const struct dev_server *s, const json_t *sites)
{
    const char *slash = strrchr(s->ca_file, '/');
    for (size_t i = 0; slash != NULL && i < json_array_size(sites); i++) {
        const json_t *site = json_array_get(sites, i);
        if (json_get_bool(site, "tls") && local_ca_is_private(json_text_member(site, "host"))) {
            diag_hint("local CA %.*s/" LOCAL_CA_PRIVATE_FILE " (for private names)",
                      (int)(slash - s->ca_file), s->ca_file);
            return;
        }
    }
}

/* Prints the URLs of the sites, unless they are the same as before. */
static void print_sites(struct dev *d)
{
    const json_t *sites = d->file.sites;
    const int *ports = d->server.ports;
    if (json_equal(sites, d->sites))
        return;
    json_decref(d->sites);
    d->sites = json_incref(d->file.sites);
    for (size_t i = 0; i < json_array_size(sites) && i < SITES_SHOWN; i++) {
        const json_t *site = json_array_get(sites, i);
        const char *host = json_get_string(site, "host");
        const bool tls = json_get_bool(site, "tls");
        const int own_port = (int)json_get_int(site, "port");
        const int port =
            own_port != 0 ? own_port : ports[tls ? DEV_SERVER_TLS_PORT : DEV_SERVER_PORT];
        diag_hint("site     %s://%s:%d", tls ? "https" : "http",
                  host[0] != '\0' ? host : d->url_host, port);
    }
    if (json_array_size(sites) > SITES_SHOWN)
        diag_hint("and %zu more sites", json_array_size(sites) - SITES_SHOWN);
    print_private_ca(&d->server, sites);
}

/* Bundles the modules, and watches their files. A folder on the path may not exist yet. */
static bool bundle(struct dev *d)
{
    char variables[PATH_MAX];
    if (env_file_path(d->file.path, variables))
        (void)!file_watch_add(d->watch, variables);
    json_t *inputs = json_array();
    const bool ok = server_file_bundle(&d->file, inputs);
    json_each (input, inputs) {
        const char *path = json_string_value(input);
        if (path != NULL)
            (void)!file_watch_add(d->watch, path);
    }
    if (ok) {
        dev_inspector_update(&d->inspector, &d->file, inputs);
        env_types_write(d->file.path, d->file.env_names);
    }
    json_decref(inputs);
    return ok;
}

static enum reload_result_outcome serve(struct dev *d)
{
    struct dev_server *s = &d->server;
    if (s->pid != 0) {
        const enum reload_result_outcome outcome = dev_server_reload(s);
        if (!s->needs_restart || outcome == RELOAD_RESULT_REJECTED || outcome == RELOAD_RESULT_LOST)
            return outcome;
        diag_note("this change needs a restart, which clears temporary data");
        dev_server_stop(s);
    }
    if (!dev_server_start(s))
        return RELOAD_RESULT_REJECTED;
    print_urls(s, d->url_host);
    return RELOAD_RESULT_RELOADED;
}

/* what is the trigger, such as "greet.ts saved". Returns true if the file is live. */
static bool update(struct dev *d, const char *what)
{
    char clock[TERMINAL_CLOCK_SIZE];
    const enum reload_result_outcome outcome = bundle(d) ? serve(d) : RELOAD_RESULT_REJECTED;
    const char *text =
        d->server.is_ready ? "not live; the previous version keeps serving" : "not live";
    const bool is_live = outcome == RELOAD_RESULT_RELOADED || outcome == RELOAD_RESULT_UNCHANGED;
    if (is_live)
        print_sites(d);
    if (is_live && d->server.is_partial)
        text = "only partly live";
    else if (is_live)
        text = outcome == RELOAD_RESULT_RELOADED ? "live" : "nothing changed";
    terminal_clock(clock);
    diag_note("%s %s: %s", clock, what, text);
    return is_live;
}

static void watch_loop(struct dev *d)
{
    char what[PATH_MAX];
    (void)update(d, d->file.path);
    diag_note("watching for changes; press Ctrl-C to exit");
    while (file_watch_wait(d->watch, dev_server_poll, &d->server)) {
        file_watch_describe(d->watch, what, sizeof(what));
        if (update(d, what) && d->tests)
            (void)sibling_run(SIBLING_RUNTIME, (const char *[]){NULL, "test", NULL});
    }
    dev_server_stop(&d->server);
}

static enum exit_status start(struct dev *d)
{
    char why[128];
    const char *path = d->file.path;
    if (path == NULL || (d->flag == NULL && strcmp(path, SYSTEM_FILE) == 0))
        return diag_usage(
            "there is no dgate.yaml here; dgate init creates one, and --config names another");
    if (access(path, R_OK) != 0)
        return diag_usage("cannot read %s: %s", path, strerror_r(errno, why, sizeof(why)));
    if (!check_ports(&d->server) || !server_file_keep_private() ||
        !dev_inspector_start(&d->inspector))
        return EXIT_STATUS_FAILED;
    d->server.file = &d->file;
    d->server.interrupt = interrupt_catch();
    d->watch = d->server.interrupt >= 0 ? file_watch_create() : NULL;
    const bool watches = d->watch != NULL && file_watch_add(d->watch, path);
    if (watches)
        watch_loop(d);
    else
        diag_error("cannot watch %s: %s", path, strerror_r(errno, why, sizeof(why)));
    file_watch_destroy(d->watch);
    if (d->server.interrupt >= 0)
        (void)close(d->server.interrupt);
    return watches ? EXIT_STATUS_OK : EXIT_STATUS_FAILED;
}

static void read_options(struct dev *d, const struct command_call *call)
{
    d->tests = command_has(call, TEST);
    d->server.is_fresh = command_has(call, FRESH);
    d->inspector.is_wanted = command_has(call, INSPECT) || command_has(call, INSPECT_PORT);
    d->inspector.port = call->numbers[INSPECT_PORT];
    for (int i = 0; i < DEV_SERVER_PORT_COUNT; i++)
        d->server.ports[i] = command_has(call, i) ? (int)call->numbers[i] : -1;
    for (size_t i = 0; i < call->given.n; i++) {
        const struct command_option o = call->given.v[i];
        if (o.option == CONFIG || o.option == FILE_OPTION)
            d->flag = o.value;
        else
            (void)wrangler_tool_take(&OPTIONS[o.option], o.value);
    }
}

static enum exit_status run(struct command_call *call)
{
    struct dev d = {0};
    if (call->globals->admin != NULL || call->globals->context != NULL)
        return command_run(&dev_command, call->globals, call->args);
    read_options(&d, call);
    enum exit_status status = file_operand_take(&call->arguments, &d.flag);
    if (status != EXIT_STATUS_OK)
        return status;
    if (call->globals->auth != NULL || call->globals->ns != NULL)
        return diag_usage("--auth and --namespace need --admin or --context");
    env_file_enable_secrets();
    server_file_init(&d.file, d.flag);
    wrangler_tool_set("command", "dev");
    d.server.host = address_host(str_of(command_has(call, IP) ? call->values[IP] : LOOPBACK));
    status = choose_host(&d);
    if (status == EXIT_STATUS_OK)
        status = start(&d);
    free(d.server.host);
    dev_inspector_stop(&d.inspector);
    server_file_finish(&d.file);
    json_decref(d.sites);
    return status;
}

const struct command local_dev_command = {
    .usage = &USAGE,
    .numbers = {[DEV_SERVER_PORT] = {.max = UINT16_MAX},
                [DEV_SERVER_TLS_PORT] = {.max = UINT16_MAX},
                [DEV_SERVER_ADMIN_PORT] = {.max = UINT16_MAX},
                [INSPECT_PORT] = {.max = UINT16_MAX, .fallback = DEV_INSPECTOR_PORT}},
    .max_operands = COMMAND_ANY_OPERANDS,
    .run = run,
};
