#include "programs/cli/local/dev_inspector.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/codec/inspector/inspector_frame.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/sibling.h"

enum { TEXT_SIZE = 128 };

static enum exit_status become_inspector(uint64_t port, int link)
{
    char text[TEXT_SIZE];
    (void)snprintf(text, sizeof(text), "%u", (unsigned)port);
    (void)setsid(); /* it must outlast the server after Ctrl-C */
    (void)dup2(link, STDIN_FILENO);
    return sibling_exec(SIBLING_RUNTIME, (const char *[]){NULL, "--inspect", text, NULL});
}

bool dev_inspector_start(struct dev_inspector *i)
{
    char text[TEXT_SIZE] = "";
    int ends[2] = {-1, -1};
    (void)unsetenv(INSPECTOR_FRAME_VARIABLE);
    if (!i->is_wanted)
        return true;
    const pid_t child = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0 ? fork() : -1;
    if (child == 0)
        _exit((int)become_inspector(i->port, ends[1]));
    if (child < 0) {
        diag_error("cannot start the debugger: %s", strerror_r(errno, text, sizeof(text)));
        return false;
    }
    (void)close(ends[1]);
    i->pid = child;
    i->link = ends[0];
    const char *comma = read(i->link, text, sizeof(text) - 1) > 0 ? strchr(text, ',') : NULL;
    if (comma == NULL)
        return false;
    diag_hint("debugger ws://127.0.0.1:%.*s (attach VS Code, or open chrome://inspect)",
              (int)(comma - text), text);
    return setenv(INSPECTOR_FRAME_VARIABLE, comma + 1, 1) == 0;
}

static json_t *real_path(const json_t *path)
{
    char real[PATH_MAX];
    return json_is_string(path) && realpath(json_string_value(path), real) != NULL
               ? json_string(real)
               : NULL;
}

void dev_inspector_update(const struct dev_inspector *i, const struct server_file *f,
                          const json_t *inputs)
{
    struct buf frame;
    if (i->pid == 0)
        return;
    json_t *modules = json_array();
    json_t *files = json_array();
    for (size_t k = 0; k < json_array_size(f->modules); k++) {
        const json_t *m = json_array_get(f->modules, k);
        json_push(modules,
                  json_pack("{s:O*, s:O*, s:o*}", "namespace", json_object_get(m, "namespace"),
                            "name", json_object_get(m, "name"), "path",
                            real_path(json_array_get(f->sources, k))));
    }
    for (size_t k = 0; k < json_array_size(inputs); k++)
        json_push(files, real_path(json_array_get(inputs, k)));
    json_t *notice = json_pack("{s:{s:o, s:o}}", "project", "modules", modules, "files", files);
    buf_init(&frame, INSPECTOR_FRAME_MAX);
    if (!inspector_frame_write_notice(&frame, notice) ||
        send(i->link, buf_str(&frame).p, frame.len, MSG_NOSIGNAL) < 0)
        diag_error("the debugger has stopped; start dgate dev again to use it");
    buf_finish(&frame);
    json_decref(notice);
}

void dev_inspector_stop(struct dev_inspector *i)
{
    if (i->pid == 0)
        return;
    (void)close(i->link);
    (void)TEMP_FAILURE_RETRY(waitpid(i->pid, NULL, 0));
    i->pid = 0;
}
