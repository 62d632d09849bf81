#include "programs/cli/ops/trace_text.h"

#include <stdio.h>

#include "core/base/buf.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/ops/report_text.h"

enum { STEP_INDENT = 22, INDENT = 2, TEXT_MAX = 32 * 1024 };

#define HIDDEN "***"

static const char *value_of(const json_t *o)
{
    return json_object_get(o, "value") != NULL ? json_get_text(o, "value") : HIDDEN;
}

static bool add_status(struct buf *b, const json_t *o)
{
    const long long status = json_get_int(o, "status");
    return status == 0 || buf_addf(b, " %lld", status);
}

static void print_title(const json_t *trace)
{
    char origin[REPORT_TEXT_PART_SIZE];
    const json_t *query = json_object_get(trace, "query");
    const char *caller = json_get_text(trace, "caller");
    const bool has_response = json_get_int(trace, "status") != 0;
    struct buf b;
    buf_init(&b, TEXT_MAX);
    bool ok = buf_addf(&b, "%s %s%s", json_get_text(trace, "method"), json_get_text(trace, "host"),
                       json_get_text(trace, "path"));
    for (size_t i = 0; ok && i < json_array_size(query); i++) {
        const json_t *p = json_array_get(query, i);
        ok = buf_addf(&b, "%c%s=%s", i == 0 ? '?' : '&', json_get_text(p, "name"), value_of(p));
    }
    (void)!(buf_addf(&b, " ->%s", has_response ? "" : " no response") && add_status(&b, trace));
    report_text_print(TERMINAL_BOLD, INDENT, "%s %s in %.2f ms", report_text_origin(trace, origin),
                      buf_cstr(&b), json_get_number(trace, "durationMs"));
    report_text_print(TERMINAL_DIM, INDENT, "  request %s from %s%s%s",
                      json_get_text(trace, "request"), json_get_text(trace, "client"),
                      caller[0] != '\0' ? " by " : "", caller);
    buf_finish(&b);
}

static void print_headers(const json_t *headers, char direction)
{
    json_each (h, headers) {
        report_text_print(TERMINAL_PLAIN, 2 * (size_t)INDENT, "  %c %s: %s", direction,
                          json_get_text(h, "name"), value_of(h));
    }
}

static void print_changes(const json_t *changes)
{
    json_each (c, changes) {
        const char *change = json_get_text(c, "change");
        const bool is_removed = strcmp(change, "removed") == 0;
        report_text_print(TERMINAL_DIM, STEP_INDENT + INDENT, "%*s%s %s header %s%s%s",
                          STEP_INDENT + INDENT, "", change, json_get_text(c, "of"),
                          json_get_text(c, "name"), is_removed ? "" : ": ",
                          is_removed ? "" : value_of(c));
    }
}

/* The cause below the steps has the last error's text already. */
static void print_step(const json_t *step, const json_t *failure, bool with_headers)
{
    const char *type = json_get_text(step, "type");
    const char *file = json_get_text(step, "moduleFile");
    const char *name = file[0] != '\0' ? file : json_get_text(step, "name");
    const char *phase = json_get_text(step, "phase");
    const char *path = json_get_text(step, "path");
    const char *code = json_get_text(step, "code");
    const char *detail = json_get_text(step, "detail");
    const bool is_cause = code[0] != '\0' && strcmp(code, json_get_text(failure, "code")) == 0;
    struct buf b;
    buf_init(&b, TEXT_MAX);
    (void)!(buf_add(&b, str_of(type)) && (strcmp(name, type) == 0 || buf_addf(&b, " %s", name)) &&
            (phase[0] == '\0' || buf_addf(&b, " (%s)", phase)) &&
            buf_addf(&b, ": %s", json_get_text(step, "outcome")) && add_status(&b, step) &&
            (code[0] == '\0' || buf_addf(&b, " %s", code)) &&
            (path[0] == '\0' || buf_addf(&b, ", path %s", path)) &&
            (detail[0] == '\0' || is_cause || buf_addf(&b, ", %s", detail)));
    report_text_print(code[0] != '\0' ? TERMINAL_RED : TERMINAL_PLAIN, STEP_INDENT,
                      "%10.2f%10.2f  %s", json_get_number(step, "startMs"),
                      json_get_number(step, "durationMs"), buf_cstr(&b));
    if (with_headers || strcmp(type, "policy") == 0 || strcmp(type, "module") == 0)
        print_changes(json_object_get(step, "headers"));
    buf_finish(&b);
}

void trace_text_print(const json_t *trace, bool with_headers)
{
    const json_t *steps = json_object_get(trace, "steps");
    const json_t *failure = json_object_get(trace, "failure");
    print_title(trace);
    report_text_print_source(trace, INDENT);
    if (with_headers)
        print_headers(json_object_get(trace, "requestHeaders"), '>');
    report_text_print(TERMINAL_DIM, 0, "%10s%10s  %s", "AT (ms)", "TOOK", "STEP");
    for (size_t i = 0; i < json_array_size(steps); i++)
        print_step(json_array_get(steps, i), failure, with_headers);
    if (with_headers)
        print_headers(json_object_get(trace, "responseHeaders"), '<');
    if (json_get_bool(trace, "truncated"))
        report_text_print(TERMINAL_DIM, INDENT, "  the trace is too large; parts are left out");
    if (failure != NULL) {
        report_text_print(TERMINAL_RED, INDENT, "  cause: %s: %s", json_get_text(failure, "code"),
                          json_get_text(failure, "reason"));
    }
    (void)putchar('\n');
}
