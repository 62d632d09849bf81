#include "programs/runtime/inspector_tool.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/file/file_text.h"
#include "core/base/log.h"
#include "core/io/loop.h"
#include "programs/runtime/inspector_links.h"
#include "programs/runtime/inspector_message.h"
#include "programs/runtime/inspector_port.h"
#include "script/jsc/jsc_inspector.h"
#include "script/script.h"

extern const char js_tool_inspect[]; /* NUL-terminated: embedded by cmake/javascript.cmake */

enum { SOURCE_MAX = 64 * 1024 * 1024 };

struct tool {
    struct inspector_links *links;
    struct inspector_port *port;
};

static json_t *read_source(const char *path)
{
    struct stat status;
    struct buf text;
    struct err e = {0};
    buf_init(&text, SOURCE_MAX);
    const bool is_read = stat(path, &status) == 0 && S_ISREG(status.st_mode) &&
                         file_text_read_utf8(path, &text, &e) == ERR_OK;
    json_t *source = is_read ? json_text_string(buf_str(&text)) : json_null();
    buf_finish(&text);
    return source;
}

static char *on_send(void *user, struct str request, struct err *e)
{
    const struct tool *t = user;
    json_t *result = json_null();
    json_t *sent = json_text_parse(request, e);
    const struct inspector_message m = inspector_message_read(sent);
    if (str_eq(m.name, STR("Read")))
        result = read_source(m.text.p);
    else if (str_eq(m.name, STR("Client")))
        inspector_port_send(t->port, m.text);
    else if (sent != NULL)
        inspector_links_send(t->links, &m);
    json_decref(sent);
    return tool_script_result(result);
}

static bool serve(uint16_t port, struct err *e)
{
    struct tool t = {0};
    struct loop *loop = loop_create();
    vm_state_prepare_process();
    struct tool_script *script = tool_script_create(js_tool_inspect, on_send, &t, e);
    t.port = script != NULL ? inspector_port_create(loop, script, &port, e) : NULL;
    t.links = t.port != NULL ? inspector_links_create(loop, script, e) : NULL;
    const bool ok = t.links != NULL && dprintf(STDIN_FILENO, "%u,%.*s", port,
                                               STR_ARG(inspector_links_address(t.links))) > 0;
    if (ok)
        loop_run(loop);
    inspector_port_destroy(t.port);
    inspector_links_destroy(t.links);
    tool_script_destroy(script);
    loop_destroy(loop);
    return ok;
}

int inspector_tool_run(char **args)
{
    struct err e = {.msg = "this option of dgate-runtime is for internal use only"};
    struct stat input;
    uint64_t number = 0;
    log_configure(
        &(struct log_setup){.level = LOG_ERROR, .process = "debugger", .to_stderr = true});
    if (fstat(STDIN_FILENO, &input) == 0 && S_ISSOCK(input.st_mode) &&
        str_to_u64(str_of(args[0]), UINT16_MAX, &number) && jsc_inspector_is_available(&e) &&
        serve((uint16_t)number, &e))
        return EXIT_SUCCESS;
    (void)fprintf(stderr, "dgate: --inspect: %s%s\n", e.msg,
                  e.code == ERR_CONFLICT ? "; --inspect-port selects another port" : "");
    return EXIT_FAILURE;
}
