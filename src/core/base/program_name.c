#include "core/base/program_name.h"

#include <string.h>

static bool is_front;

void program_name_init(const char *argv0)
{
    const char *slash = argv0 != NULL ? strrchr(argv0, '/') : NULL;
    is_front = argv0 != NULL && strcmp(slash != NULL ? slash + 1 : argv0, PROGRAM_NAME_FRONT) == 0;
}

bool program_name_is_front(void)
{
    return is_front;
}

const char *program_name_get(void)
{
    return is_front ? PROGRAM_NAME_FRONT : "dgate-cli";
}
