/* A preloaded library that lets DGate start its children under valgrind.
 *
 * DGate executes /proc/self/exe, which is valgrind's own program there. Valgrind corrects that
 * path in readlink(), but not in execve(). */
#include <limits.h>
#include <string.h>
#include <unistd.h>

int execvp(const char *file, char *const argv[])
{
    char program[PATH_MAX] = "";
    if (strcmp(file, "/proc/self/exe") == 0 && readlink(file, program, sizeof(program) - 1) > 0)
        file = program;
    return execvpe(file, argv, environ);
}
