/* "dgate context": lists, selects, adds and removes contexts. */
#include <string.h>

#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/contexts.h"
#include "programs/cli/client/print.h"
#include "programs/cli/client/target.h"
#include "programs/cli/term/diag.h"

/* The options of "add", in the order of CONTEXTS_KEYS. Keys without an option have no help. */
static const struct usage_option OPTIONS[] = {
#define X(key, option, value_name, text)                                                           \
    {(option) != NULL ? (option) : "", NULL, (value_name), (option) != NULL ? (text) : NULL},
    CONTEXTS_KEYS(X)
#undef X
};

static const char *const KEYS[] = {
#define X(key, option, value_name, text) (key),
    CONTEXTS_KEYS(X)
#undef X
};

static const struct usage USAGE = {
    .program = "dgate context",
    .synopsis = "ls | use NAME | add NAME --url URL [OPTION]... | rm NAME",
    .summary = "manage contexts (named servers and their credentials)",
    .text = "Commands use the current context unless --context or --admin is given. Contexts are "
            "stored in ~/.config/dgate/config.yaml. \"add\" also updates an existing context.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static enum exit_status list(const struct global_options *g, const struct contexts *c)
{
    json_t *rows = json_array();
    const char *current = contexts_current(c);
    json_each_member (name, context, c->named) {
        const char *ns = json_get_string(context, "namespace");
        const bool is_current = current != NULL && strcmp(name, current) == 0;
        json_t *row = json_pack("{s:s, s:b, s:O, s:s, s:b}", "name", name, "current", is_current,
                                "url", json_object_get(context, "url"), "namespace",
                                ns != NULL ? ns : "", "protect", json_get_bool(context, "protect"));
        json_push(rows, row);
    }
    if (json_array_size(rows) == 0)
        diag_note("no contexts found; run dgate login URL to create one");
    print_rows(g->format, rows);
    json_decref(rows);
    return EXIT_STATUS_OK;
}

/* Saves the contexts, and prints a confirmation on success. */
static enum exit_status save(const struct contexts *c, const char *name, const char *done)
{
    const enum exit_status status = contexts_save(c);
    if (status == EXIT_STATUS_OK)
        diag_note("context %s %s", name, done);
    return status;
}

static enum exit_status use(struct contexts *c, const char *name)
{
    json_t *context = NULL;
    const enum exit_status status = contexts_require(c, name, &context);
    if (status != EXIT_STATUS_OK)
        return status;
    json_put(c->root, "current", json_string(name));
    return save(c, name, "is now current");
}

static enum exit_status remove_context(struct contexts *c, const char *name)
{
    json_t *context = NULL;
    const enum exit_status status = contexts_require(c, name, &context);
    if (status != EXIT_STATUS_OK)
        return status;
    (void)json_object_del(c->named, name);
    const char *current = contexts_current(c);
    if (current != NULL && strcmp(name, current) == 0)
        (void)json_object_del(c->root, "current");
    return save(c, name, "removed");
}

static enum exit_status add(struct contexts *c, const char *name, json_t *given)
{
    char *url = NULL;
    json_t *context = json_object_get(c->named, name);
    const char *text = json_get_string(given, "url");
    if (context == NULL && text == NULL)
        return diag_usage("context add %s: missing --url URL", name);
    if (text != NULL) {
        const enum exit_status status = target_parse_url(text, "--url", &url);
        if (status != EXIT_STATUS_OK || url == NULL)
            return status;
        const char *before = json_get_string(context, "url");
        if (before != NULL && strcmp(before, url) != 0)
            contexts_clear_credentials(context);
        json_put(given, "url", json_string(url));
        free(url);
    }
    if (context == NULL)
        json_put(c->named, name, json_object());
    (void)json_object_update(json_object_get(c->named, name), given);
    return save(c, name, context == NULL ? "added" : "changed");
}

static enum exit_status run_subcommand(struct command_call *call)
{
    const char *word = command_operand(call, 0, "ls");
    const char *name = command_operand(call, 1, NULL);
    const bool lists = strcmp(word, "ls") == 0 || strcmp(word, "list") == 0;
    struct contexts c;
    enum exit_status status = command_check_operands(&call->arguments, lists ? 1 : 2);
    if (status == EXIT_STATUS_OK && !lists && name == NULL)
        status = diag_usage("usage: %s %s", USAGE.program, USAGE.synopsis);
    if (status == EXIT_STATUS_OK && strcmp(word, "add") != 0 && json_object_size(call->body) > 0)
        status = diag_usage("only context add takes options");
    if (status == EXIT_STATUS_OK)
        status = contexts_load(&c);
    if (status != EXIT_STATUS_OK)
        return status;
    if (lists || name == NULL)
        status = list(call->globals, &c);
    else if (strcmp(word, "use") == 0)
        status = use(&c, name);
    else if (strcmp(word, "add") == 0)
        status = add(&c, name, call->body);
    else if (strcmp(word, "rm") == 0)
        status = remove_context(&c, name);
    else
        status = diag_usage("usage: %s %s", USAGE.program, USAGE.synopsis);
    contexts_finish(&c);
    return status;
}

static enum exit_status set_key(struct command_call *call, int option)
{
    const bool is_flag = OPTIONS[option].value == NULL;
    json_put(call->body, KEYS[option], is_flag ? json_true() : json_string(call->values[option]));
    return EXIT_STATUS_OK;
}

const struct command context_command = {
    .usage = &USAGE,
    .on_option = set_key,
    .max_operands = COMMAND_ANY_OPERANDS,
    .run = run_subcommand,
};
