/* "dgate login": detects the authentication scheme of a server, prompts for credentials,
 * verifies them, and stores them in a context that becomes the current one. */
#include <stdlib.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/contexts.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/terminal.h"

enum { WITH_TOKEN, UNAUTHORIZED = 401 };

/* Open to every role. */
#define PROBE "/api/v1/whoami"

static const struct usage_option OPTIONS[] = {
    [WITH_TOKEN] = {"--with-token", NULL, NULL,
                    "read an admin API token or key from standard input"},
};

static const struct usage USAGE = {
    .program = "dgate login",
    .synopsis = "[URL] [--with-token]",
    .summary = "log in to a server and make it the current context",
    .text = "Prompts for a user name and password, or for a key, depending on the server. The "
            "context is named after the server unless --context is given. Credentials are stored "
            "in ~/.config/dgate/config.yaml, which only you can read.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

/* Prompts for the credentials that the challenge requires; NULL requires none. */
static enum exit_status prompt_credentials(struct target *t, const char *challenge)
{
    if (challenge == NULL)
        return EXIT_STATUS_OK;
    if (str_starts(str_of(challenge), STR("Basic"))) {
        t->user = terminal_prompt("user: ", false);
        return t->user != NULL && *t->user != '\0' ? EXIT_STATUS_OK
                                                   : diag_usage("missing user name");
    }
    t->token = terminal_prompt("key: ", true);
    return t->token != NULL && *t->token != '\0' ? EXIT_STATUS_OK : diag_usage("missing key");
}

/* Sends an unauthenticated request, and prompts for credentials if it gets a 401. */
static enum exit_status detect_auth(struct target *t, const struct global_options *g)
{
    struct client_response response = {0};
    struct client *c = client_create(t, g->verbose);
    const struct client_request get = {.method = "GET", .path = PROBE};
    enum exit_status status = client_send(c, &get, &response);
    if (status == EXIT_STATUS_OK && response.status == UNAUTHORIZED)
        status = prompt_credentials(t, response.challenge != NULL ? response.challenge : "Basic");
    client_destroy(c);
    client_response_finish(&response);
    return status;
}

static enum exit_status verify_credentials(struct target *t, const struct global_options *g)
{
    struct client_response response = {0};
    struct client *c = client_create(t, g->verbose);
    const struct client_request get = {.method = "GET", .path = PROBE};
    enum exit_status status = client_send(c, &get, &response);
    if (status == EXIT_STATUS_OK)
        status = api_call_check(&response);
    client_destroy(c);
    client_response_finish(&response);
    return status;
}

/* Returns the default context name: the host, with the port if the URL has one. */
static char *default_context_name(const char *url)
{
    struct url parts = {0};
    if (url_parse(str_of(url), &parts, NULL) != ERR_OK)
        return mem_strdup(url);
    const char *end = parts.path.len > 0 ? parts.path.p : url + strlen(url);
    const char *begin = parts.host.p - (parts.host_is_ipv6 ? 1 : 0);
    return mem_dup(begin, (size_t)(end - begin));
}

static void put(json_t *context, const char *key, const char *text)
{
    if (text != NULL)
        json_put(context, key, json_string(text));
}

static enum exit_status save_context(struct contexts *c, const struct target *t, const char *name)
{
    if (json_object_get(c->named, name) == NULL)
        json_put(c->named, name, json_object());
    json_t *context = json_object_get(c->named, name);
    contexts_clear_credentials(context);
    put(context, "url", t->url);
    put(context, "user", t->user);
    put(context, "password", t->password);
    put(context, "token", t->token);
    if (t->plain_http && !target_is_secure(t->url))
        json_put_bool(context, "plain_http", true);
    json_put(c->root, "current", json_string(name));
    const enum exit_status status = contexts_save(c);
    if (status == EXIT_STATUS_OK)
        diag_note("logged in%s%s; the current context is %s (%s)", t->user != NULL ? " as " : "",
                  t->user != NULL ? t->user : "", name, t->url);
    return status;
}

static enum exit_status log_in(const struct global_options *g, struct target *t, bool with_token)
{
    struct contexts c;
    enum exit_status status = EXIT_STATUS_OK;
    if (with_token)
        status = prompt_credentials(t, "Key");
    else if (t->user == NULL)
        status = detect_auth(t, g);
    if (status == EXIT_STATUS_OK)
        status = verify_credentials(t, g);
    if (status == EXIT_STATUS_OK)
        status = contexts_load(&c);
    if (status != EXIT_STATUS_OK)
        return status;
    char *name = g->context != NULL ? mem_strdup(g->context) : default_context_name(t->url);
    status = save_context(&c, t, name);
    free(name);
    contexts_finish(&c);
    return status;
}

/* Resolves the URL operand, or else the context's URL. Ignores stored credentials. */
static enum exit_status find_server(const struct global_options *g, const struct arguments *a,
                                    struct target *t)
{
    struct global_options given = *g;
    if (a->operands.n > 0) {
        given.admin = a->operands.v[0];
        given.context = NULL;
    }
    const enum exit_status status = target_resolve(&given, t);
    if (status == EXIT_STATUS_OK && g->auth == NULL)
        target_clear_credentials(t);
    return status;
}

static enum exit_status run(struct command_call *call)
{
    const enum exit_status status = find_server(call->globals, &call->arguments, &call->target);
    if (status != EXIT_STATUS_OK)
        return status;
    return log_in(call->globals, &call->target, command_has(call, WITH_TOKEN));
}

const struct command login_command = {
    .usage = &USAGE,
    .checks_after_help = true,
    .max_operands = 1,
    .run = run,
};
