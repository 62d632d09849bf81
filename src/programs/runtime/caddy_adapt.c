#include "programs/runtime/caddy_adapt.h"

#include <stdio.h>
#include <string.h>

#include "core/base/child_run.h"

#define ADVICE                                                                                     \
    "Where Caddy is installed with its plugins, run \"caddy adapt --config Caddyfile > "           \
    "caddy.json\", and import that file"

/* A Caddyfile may also start with a brace, but no quote follows it. */
static bool is_json(struct buf *text)
{
    const char *p = buf_cstr(text);
    p += strspn(p, " \t\r\n");
    return p[0] == '{' && p[1 + strspn(p + 1, " \t\r\n")] == '"';
}

/* Prints Caddy's messages, except those on progress and formatting. */
static void relay(struct str rest)
{
    while (rest.len > 0) {
        const struct str line = str_slice(rest, 0, str_index(rest, '\n', 0));
        rest = str_skip(rest, line.len + (line.len < rest.len));
        if (!str_contains(line, STR("input is not formatted")) &&
            !str_contains(line, STR("\"level\":\"info\"")))
            (void)fprintf(stderr, "%.*s\n", (int)line.len, line.p);
    }
}

enum err_code caddy_adapt(const char *path, struct buf *text, struct err *e)
{
    struct buf messages;
    const char *const args[] = {"caddy", "adapt", "--adapter=caddyfile", "--config", path, NULL};
    struct child_run run = {.args = args, .output = text, .errors = &messages};
    if (is_json(text))
        return ERR_OK;
    if (strcmp(path, "-") == 0 || str_ends(str_of(path), STR(".json")))
        return err_set(e, ERR_INVALID, "%s: expected Caddy's JSON, in UTF-8. " ADVICE, path);
    buf_init(&messages, text->max);
    buf_clear(text);
    const int error = child_run(&run);
    relay(buf_str(&messages));
    buf_finish(&messages);
    if (error != 0)
        return err_set(e, ERR_NOT_FOUND, "cannot run caddy: %s. " ADVICE, strerror(error));
    if (run.status != 0)
        return err_set(e, ERR_INVALID, "%s: caddy adapt failed. " ADVICE, path);
    if (run.is_truncated)
        return err_set(e, ERR_TOO_LARGE, "caddy adapt wrote more than %zu bytes", text->max);
    return ERR_OK;
}
