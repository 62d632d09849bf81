#include "io/runtime_program.h"

#include <string.h>
#include <unistd.h>

bool runtime_program_find(char ret[RUNTIME_PROGRAM_PATH_SIZE])
{
    const char name[] = "dgate-runtime";
    const ssize_t n = readlink("/proc/self/exe", ret, RUNTIME_PROGRAM_PATH_SIZE - sizeof(name));
    size_t end = n > 0 ? (size_t)n : 0;
    while (end > 0 && ret[end - 1] != '/')
        end--;
    memcpy(ret + end, name, sizeof(name));
    return access(ret, X_OK) == 0;
}
