/* "dgate events": streams module logs and resource changes. */
#include <string.h>

#include "core/codec/url.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/event_stream.h"
#include "programs/cli/client/log_print.h"
#include "programs/cli/term/diag.h"

enum { PATH_MAX_BYTES = 8192 };

static const struct usage USAGE = {
    .program = "dgate events",
    .synopsis = "[TOPIC]...",
    .summary = "stream module logs and resource changes",
    .text = "The topics are logs (module output and errors) and changes (resource changes and "
            "their authors). The default is all topics. Use --namespace to filter by namespace. "
            "--output json prints one JSON object per line.",
};

static void on_event(void *user, const char *name, json_t *data)
{
    const struct global_options *g = user;
    log_print_event(g->format, name, data);
}

static bool write_path(struct buf *path, const char *ns, const struct arguments *a)
{
    bool ok = buf_add(path, STR("/api/v1/events?topics="));
    for (size_t i = 0; i < a->operands.n; i++)
        ok =
            ok && (i == 0 || buf_add(path, STR(","))) && url_encode(path, str_of(a->operands.v[i]));
    if (ns != NULL && strcmp(ns, "*") != 0)
        ok = ok && buf_add(path, STR("&namespace=")) && url_encode(path, str_of(ns));
    return ok;
}

static enum exit_status follow(struct command_call *call)
{
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    const enum exit_status status =
        write_path(&path, call->target.ns, &call->arguments)
            ? event_stream_follow(call->client, buf_cstr(&path), on_event, call->globals)
            : diag_usage("the request URL is too long");
    buf_finish(&path);
    return status;
}

static enum exit_status check(struct command_call *call)
{
    return log_print_check(call->globals->format);
}

const struct command events_command = {
    .usage = &USAGE,
    .checks_after_help = true,
    .max_operands = COMMAND_ANY_OPERANDS,
    .check = check,
    .needs_client = true,
    .run = follow,
};
