#include "programs/cli/client/target.h"

#include <stdlib.h>
#include <string.h>

#include "config/file/keys/address.h"
#include "config/model/fields/scalar.h"
#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"
#include "programs/cli/client/contexts.h"
#include "programs/cli/client/environment.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/terminal.h"

#define DEFAULT_URL "http://localhost:9080"

enum { URL_MAX = 4096, PROMPT_MAX = 512 };

static const char *environment(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && *value != '\0' ? value : NULL;
}

enum exit_status target_parse_url(const char *text, const char *from, char **ret)
{
    struct buf url;
    struct url parts = {0};
    struct err e = {0};
    buf_init(&url, URL_MAX);
    const char *scheme = strstr(text, "://") != NULL ? "" : "http://";
    enum err_code rc = buf_addf(&url, "%s%s", scheme, text)
                           ? url_parse(buf_str(&url), &parts, &e)
                           : err_set(&e, ERR_INVALID, "the URL is too long");
    if (rc == ERR_OK && !str_eq_nocase(parts.scheme, STR("http")) &&
        !str_eq_nocase(parts.scheme, STR("https")))
        rc = err_set(&e, ERR_INVALID, "the scheme must be http or https");
    if (rc == ERR_OK && parts.has_query)
        rc = err_set(&e, ERR_INVALID, "a query (?...) is not allowed");
    if (rc == ERR_OK) {
        char *normalised = buf_take(&url, NULL);
        for (size_t len = strlen(normalised); normalised[len - 1] == '/'; len--)
            normalised[len - 1] = '\0';
        *ret = normalised;
        return EXIT_STATUS_OK;
    }
    buf_finish(&url);
    return diag_usage("%s: %s: %s; expected a URL such as %s", from, text, e.msg, DEFAULT_URL);
}

/* A token counts as one here too, because messages and prompts show a user name. */
static void parse_auth(struct target *t, const char *text)
{
    const size_t colon = strcspn(text, ":");
    if (text[colon] == '\0' && str_starts(str_of(text), STR("dgt_"))) {
        t->token = mem_dup(text, strcspn(text, "\r\n"));
        return;
    }
    t->user = mem_dup(text, colon);
    if (text[colon] == ':')
        t->password = mem_strdup(text + colon + 1);
}

static enum exit_status resolve_follow(struct target *t, bool given)
{
    const char *text = environment("DGATE_FOLLOW_REDIRECTS");
    t->follow = given;
    if (given || text == NULL)
        return EXIT_STATUS_OK;
    json_t *value = json_string(text);
    const bool ok = scalar_bool(value, true, &t->follow);
    json_decref(value);
    return ok ? EXIT_STATUS_OK
              : diag_usage("$DGATE_FOLLOW_REDIRECTS must be true or false, not %s", text);
}

static char *copy(const json_t *context, const char *key)
{
    const char *text = json_get_string(context, key);
    return text != NULL ? mem_strdup(text) : NULL;
}

/* A context's credentials and settings are used only with its own server. */
static enum exit_status use_context(struct target *t, const char *name, const json_t *context)
{
    t->context = mem_strdup(name);
    t->ns = copy(context, "namespace");
    t->user = copy(context, "user");
    t->password = copy(context, "password");
    t->token = copy(context, "token");
    t->token_command = copy(context, "token_command");
    t->token_header = copy(context, "token_header");
    t->plain_http = json_get_bool(context, "plain_http");
    t->protect = json_get_bool(context, "protect");
    return target_parse_url(json_get_string(context, "url"), name, &t->url);
}

/* A context of the same server keeps its credentials and its protection. */
static enum exit_status use_context_of_url(struct target *t)
{
    struct contexts contexts;
    enum exit_status status = contexts_load(&contexts);
    if (status != EXIT_STATUS_OK)
        return status;
    const char *found = NULL;
    json_each_member (name, context, contexts.named) {
        const bool is_current = str_eq(str_of(name), str_of(contexts_current(&contexts)));
        if (str_eq(json_text_member(context, "url"), str_of(t->url)) &&
            (found == NULL || is_current))
            found = name;
    }
    if (found != NULL) {
        free(t->url);
        t->url = NULL;
        status = use_context(t, found, json_object_get(contexts.named, found));
    }
    contexts_finish(&contexts);
    return status;
}

/* variable is $DGATE_ADMIN_API, or NULL. */
static enum exit_status use_environment(struct target *t, const char *variable)
{
    char *other = NULL;
    enum exit_status status =
        target_parse_url(environment_admin_api(), "DGATE_ADMIN_API of --env", &t->url);
    if (status == EXIT_STATUS_OK && variable != NULL)
        status = target_parse_url(variable, "$DGATE_ADMIN_API", &other);
    if (other != NULL && !str_eq(str_of(other), str_of(t->url))) {
        status = diag_usage("$DGATE_ADMIN_API is %s, but .env.%s has %s; unset the variable", other,
                            environment_name(), t->url);
    }
    free(other);
    return status == EXIT_STATUS_OK ? use_context_of_url(t) : status;
}

/* Selects the server. Precedence: --admin or --context, the file of --env, $DGATE_ADMIN_API, the
 * current context. */
static enum exit_status select_server(struct target *t, const struct global_options *g)
{
    const char *variable = environment("DGATE_ADMIN_API");
    struct contexts contexts;
    json_t *context = NULL;
    if (g->context != NULL && g->admin != NULL)
        return diag_usage("--context and --admin cannot be used together");
    environment_select(NULL);
    if (!environment_check())
        return EXIT_STATUS_USAGE;
    if (g->admin != NULL)
        return target_parse_url(g->admin, "--admin", &t->url);
    if (g->context == NULL && environment_admin_api() != NULL)
        return use_environment(t, variable);
    if (g->context == NULL && variable != NULL)
        return target_parse_url(variable, "$DGATE_ADMIN_API", &t->url);
    enum exit_status status = contexts_load(&contexts);
    if (status != EXIT_STATUS_OK)
        return status;
    const char *name = g->context != NULL ? g->context : contexts_current(&contexts);
    if (name == NULL)
        t->url = mem_strdup(DEFAULT_URL);
    else
        status = contexts_require(&contexts, name, &context);
    if (context != NULL)
        status = use_context(t, name, context);
    contexts_finish(&contexts);
    return status;
}

void target_clear_credentials(struct target *t)
{
    char **const all[] = {&t->user, &t->password, &t->token, &t->token_command, &t->token_header};
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        free(*all[i]);
        *all[i] = NULL;
    }
}

/* Error messages never contain the token. */
static enum exit_status use_token(struct target *t, const char *text)
{
    const struct str token = str_trim((struct str){text, strcspn(text, "\r\n")});
    const char *rest = text + strcspn(text, "\r\n");
    if (environment("DGATE_ADMIN_AUTH") != NULL)
        return diag_usage("$DGATE_ADMIN_TOKEN and $DGATE_ADMIN_AUTH are both set; unset one");
    if (token.len == 0 || str_has_control(token) || rest[strspn(rest, "\r\n")] != '\0')
        return diag_usage("$DGATE_ADMIN_TOKEN must be one line without control characters");
    char *header = t->token_header; /* a setting of the context's server */
    t->token_header = NULL;
    target_clear_credentials(t);
    t->token_header = header;
    t->token = mem_dup(token.p, token.len);
    return EXIT_STATUS_OK;
}

enum exit_status target_resolve(const struct global_options *g, struct target *ret)
{
    struct target t = {0};
    enum exit_status status = select_server(&t, g);
    if (status == EXIT_STATUS_OK)
        status = resolve_follow(&t, g->follow);
    const char *token =
        g->auth == NULL && g->context == NULL ? environment("DGATE_ADMIN_TOKEN") : NULL;
    if (status == EXIT_STATUS_OK && token != NULL)
        status = use_token(&t, token);
    if (status != EXIT_STATUS_OK) {
        target_finish(&t);
        return status;
    }
    const char *auth =
        g->auth == NULL && g->context == NULL ? environment("DGATE_ADMIN_AUTH") : g->auth;
    if (auth != NULL) {
        target_clear_credentials(&t);
        parse_auth(&t, auth);
    }
    if (g->ns != NULL) {
        free(t.ns);
        t.ns = mem_strdup(g->ns);
    }
    t.plain_http = t.plain_http || g->yes;
    *ret = t;
    return EXIT_STATUS_OK;
}

void target_finish(struct target *t)
{
    target_clear_credentials(t);
    free(t->context);
    free(t->url);
    free(t->ns);
    *t = (struct target){0};
}

enum exit_status target_confirm_change(const struct target *t, const struct global_options *g)
{
    char prompt[PROMPT_MAX];
    if (t->context == NULL)
        return EXIT_STATUS_OK;
    diag_note("context %s %s", t->context, t->url);
    if (!t->protect || (g->context != NULL && g->yes))
        return EXIT_STATUS_OK;
    if (!terminal_can_prompt()) {
        diag_error("context %s is protected", t->context);
        diag_hint("add --context %s --yes to change it from a script", t->context);
        return EXIT_STATUS_FAILED;
    }
    (void)snprintf(prompt, sizeof(prompt),
                   "This context is protected. Type %s to continue: ", t->context);
    char *input = terminal_prompt(prompt, false);
    const bool matches = input != NULL && strcmp(input, t->context) == 0;
    free(input);
    if (!matches)
        diag_error("the input does not match %s; nothing was changed", t->context);
    return matches ? EXIT_STATUS_OK : EXIT_STATUS_FAILED;
}

bool target_is_local(const char *url)
{
    struct url parts;
    return url_parse(str_of(url), &parts, NULL) == ERR_OK && address_is_loopback(parts.host);
}

bool target_is_secure(const char *url)
{
    struct url parts;
    return target_is_local(url) || (url_parse(str_of(url), &parts, NULL) == ERR_OK &&
                                    str_eq_nocase(parts.scheme, STR("https")));
}
