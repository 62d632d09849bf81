#include "programs/cli/local/server_output.h"

#include "core/codec/json/json_access.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/terminal.h"

enum { DETAILS_MAX = 8192 };

void server_output_problems(const struct server_file *f, const json_t *result)
{
    json_each (problem, json_object_get(result, "problems")) {
        const json_t *at = json_object_get(problem, "source");
        const char *file =
            json_string_value(json_array_get(f->sources, (size_t)json_get_int(at, "module")));
        if (at != NULL && file != NULL) {
            diag_error("%s:%d:%d: %s", file, (int)json_get_int(at, "line"),
                       (int)json_get_int(at, "column"), json_get_text(at, "message"));
        } else {
            diag_error("%s", json_get_text(problem, "message"));
        }
    }
}

/* Appends " KEY=VALUE" for the members that keys names and line has. keys ends with NULL. */
static void add_members(struct buf *b, const json_t *line, const char *const *keys)
{
    for (; *keys != NULL; keys++) {
        const struct str value = json_text_member(line, *keys);
        if (value.len > 0)
            (void)!buf_addf(b, " %s=%.*s", *keys, STR_ARG(value));
    }
}

static void print_request(const char *clock, const json_t *line)
{
    static const char *const keys[] = {"route", "upstream", "caller", "cache", "error", NULL};
    struct buf details;
    buf_init(&details, DETAILS_MAX);
    add_members(&details, line, keys);
    diag_note("%s %.*s %.*s %d %.0f ms%s", clock, STR_ARG(json_text_member(line, "method")),
              STR_ARG(json_text_member(line, "target")), (int)json_get_int(line, "status"),
              json_get_number(line, "duration_ms"), buf_cstr(&details));
    buf_finish(&details);
}

/* Prints the lines of a message, such as a stack trace, below each other. */
static void print_message(const char *clock, struct str label, struct str name, struct str text)
{
    size_t end = str_index(text, '\n', 0);
    diag_note("%s %.*s%s%.*s: %.*s", clock, STR_ARG(label), name.len > 0 ? " " : "", STR_ARG(name),
              STR_ARG(str_slice(text, 0, end)));
    while (end + 1 < text.len) {
        text = str_skip(text, end + 1);
        end = str_index(text, '\n', 0);
        diag_hint("%.*s", STR_ARG(str_slice(text, 0, end)));
    }
}

bool server_output_is_server_error(const json_t *line)
{
    return str_eq(json_text_member(line, "level"), STR("error")) &&
           !str_starts(json_text_member(line, "process"), STR("worker"));
}

void server_output_line(const json_t *line)
{
    char clock[TERMINAL_CLOCK_SIZE];
    const struct str level = json_text_member(line, "level");
    const struct str part = json_text_member(line, "module");
    const struct str message = json_text_member(line, "msg");
    const bool is_problem = str_eq(level, STR("warn")) || str_eq(level, STR("error"));
    const bool has_status = json_object_get(line, "status") != NULL; /* the access log has it too */
    terminal_clock(clock);
    if (level.len == 0)
        print_request(clock, line);
    else if (server_output_is_server_error(line))
        diag_error("%.*s", STR_ARG(message));
    else if (str_eq(part, STR("module")) || (is_problem && !has_status))
        print_message(clock, level, json_text_member(line, "name"), message);
}
