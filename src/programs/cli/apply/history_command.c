/* "dgate history": lists the changes to resources. */
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/apply/plan_text.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/api_query.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/kind_names.h"
#include "programs/cli/term/term_escape.h"
#include "programs/cli/term/terminal.h"

enum { AUTHOR, LIMIT };

enum {
    PATH_MAX_BYTES = 8192,
    LIMIT_DEFAULT = 20,
    LIMIT_MAX = 1000,
    INDENT = 2,
    REVISION_SIZE = 24
};

static const struct usage_option OPTIONS[] = {
    [AUTHOR] = {"--author", NULL, "NAME", "show only changes by this user"},
    [LIMIT] = {"--limit", NULL, "NUMBER", "maximum number of changes to show (default: 20)"},
};

static const struct usage USAGE = {
    .program = "dgate history",
    .synopsis = "[KIND [NAME]] [OPTION]...",
    .summary = "show the change history, newest first",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static const char *author_of(const json_t *entry)
{
    const char *author = json_get_string(entry, "author");
    return author != NULL && *author != '\0' ? author : "-";
}

/* Column widths of the entry lines. */
struct columns {
    int revision;
    int time;
    int author;
};

static struct columns measure(const json_t *entries)
{
    struct columns w = {sizeof("revision") - 1, sizeof("time") - 1, sizeof("author") - 1};
    json_each (entry, entries) {
        const int time = (int)json_string_length(json_object_get(entry, "time"));
        const int author = (int)term_escape_width(str_of(author_of(entry)));
        w.time = time > w.time ? time : w.time;
        w.author = author > w.author ? author : w.author;
    }
    return w;
}

static void print_line(const struct columns *w, const char *revision, const char *time,
                       const char *author, const char *source)
{
    struct buf line;
    const int gap = w->author - (int)term_escape_width(str_of(author));
    buf_init(&line, PATH_MAX_BYTES);
    if (buf_addf(&line, "%-*s  %-*s  %s%*s  %s", w->revision, revision, w->time, time, author, gap,
                 "", source))
        plan_text_print_line(TERMINAL_BOLD, 0, &line);
    buf_finish(&line);
}

static void print_entry(const struct columns *w, const json_t *entry)
{
    const json_int_t more = json_get_int(entry, "more");
    char revision[REVISION_SIZE];
    (void)snprintf(revision, sizeof(revision), "%lld", (long long)json_get_int(entry, "revision"));
    print_line(w, revision, json_get_string(entry, "time"), author_of(entry),
               json_get_string(entry, "source"));
    json_each (change, json_object_get(entry, "changes"))
        plan_text_print_change(change, INDENT);
    if (more > 0)
        (void)printf("%*s%lld more\n", INDENT, "", (long long)more);
}

/* Returns the name of the kind in the first operand, or NULL. */
static const char *kind_of(const struct command_call *call)
{
    enum model_kind kind = 0;
    const char *word = command_operand(call, 0, NULL);
    return word != NULL && kind_names_parse(str_of(word), &kind) ? model_kind_name(kind) : NULL;
}

static enum exit_status show(struct command_call *call)
{
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    const bool ok =
        buf_addf(&path, "/api/v1/history?limit=%llu", (unsigned long long)call->numbers[LIMIT]) &&
        api_query_add(&path, "resource", kind_of(call)) &&
        api_query_add(&path, "name", command_operand(call, 1, NULL)) &&
        api_query_add(&path, "author", call->values[AUTHOR]) &&
        api_query_add(&path, "namespace", call->target.ns);
    const struct client_request get = {.method = "GET", .path = buf_cstr(&path)};
    const enum exit_status status = ok ? api_call_send(call->client, &get, &response)
                                       : diag_usage("the request URL is too long");
    buf_finish(&path);
    if (status != EXIT_STATUS_OK)
        return status;
    const json_t *entries = json_object_get(response.json, "data");
    if (print_is_table(call->globals->format)) {
        const struct columns w = measure(entries);
        print_line(&w, "revision", "time", "author", "source");
        json_each (entry, entries)
            print_entry(&w, entry);
    } else {
        print_value(call->globals->format, entries);
    }
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

static enum exit_status check(struct command_call *call)
{
    if (call->arguments.operands.n > 0 && kind_of(call) == NULL)
        return diag_usage("unknown resource kind %s; run dgate --help to list the kinds",
                          call->arguments.operands.v[0]);
    return command_check_operands(&call->arguments, 2);
}

const struct command history_command = {
    .usage = &USAGE,
    .numbers = {[LIMIT] = {.min = 1, .max = LIMIT_MAX, .fallback = LIMIT_DEFAULT}},
    .checks_after_help = true,
    .max_operands = COMMAND_ANY_OPERANDS,
    .check = check,
    .needs_client = true,
    .run = show,
};
