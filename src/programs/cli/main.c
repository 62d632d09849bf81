/* dgate-cli: command-line client for the admin API. As "dgate", it has more commands. */
#include <signal.h>
#include <stdio.h>

#include "config/file/load/wrangler_projects.h"
#include "core/base/program_name.h"
#include "core/codec/json/json.h"
#include "programs/cli/dispatch.h"
#include "programs/cli/resource/wrangler_tool.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/terminal.h"

int main(int argc, char **argv)
{
    (void)argc;
    (void)signal(SIGCHLD, SIG_DFL); /* the caller may have ignored it */
    program_name_init(argv[0]);
    terminal_init();
    json_text_init();
    wrangler_projects_set_translator(wrangler_tool_translate);
    const enum exit_status status = dispatch_run(argv + 1);
    if (fflush(stdout) != 0 || ferror(stdout) != 0) {
        diag_error("cannot write to standard output");
        return EXIT_STATUS_FAILED;
    }
    return (int)status;
}
