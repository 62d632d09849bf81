#include "config/bundle/project_usage.h"

#include "core/base/container.h"

static const struct usage_option INIT_OPTIONS[] = {
    [PROJECT_USAGE_INIT_TEMPLATE] =
        {"--template", NULL, "hello|hono",
         "starter module: a request handler (default), or a Hono application"},
    [PROJECT_USAGE_INIT_TYPES] = {"--types", NULL, NULL,
                                  "write only the type declarations, replacing existing ones"},
    [PROJECT_USAGE_INIT_HELP] = {"--help", "-h", NULL, "print this help and exit"},
};

const struct usage project_usage_init = {
    .program = "dgate init",
    .synopsis = "[OPTION]... [DIR]",
    .summary = "create an npm project with a starter module and its test",
    .text = "Writes a starter module, its test, tsconfig.json and the DGate type declarations to "
            "DIR (default: the current folder), and creates DIR if necessary. If one of the files "
            "exists, nothing is written. It adds package.json, dgate.yaml, .gitignore and "
            ".vscode/launch.json unless they exist.",
    .options = INIT_OPTIONS,
    .option_count = ARRAY_LEN(INIT_OPTIONS),
    .status = "0 success, 1 nothing was written, 2 usage error",
};

static const struct usage_option TEST_OPTIONS[] = {
    [PROJECT_USAGE_TEST_GREP] = {"--grep", "-t", "TEXT",
                                 "run only tests whose name (\"suite > test\") contains TEXT"},
    [PROJECT_USAGE_TEST_TIMEOUT] = {"--timeout", NULL, "MS", "timeout per test (default 5000)"},
    [PROJECT_USAGE_TEST_CONFIG] =
        {"--config", "-c", "FILE",
         "configuration file with the limits to apply (default: built-in limits)"},
    [PROJECT_USAGE_TEST_HELP] = {"--help", "-h", NULL, "print this help and exit"},
};

const struct usage project_usage_test = {
    .program = "dgate test",
    .synopsis = "[OPTION]... [FILE|FOLDER]...",
    .summary = "run test files, print TAP",
    .text = "Runs test files (by default all *.test.ts and *.test.js below the current folder) as "
            "DGate runs modules, and prints TAP version 14.",
    .options = TEST_OPTIONS,
    .option_count = ARRAY_LEN(TEST_OPTIONS),
    .status = "0 all passed, 1 a test failed or none was found, 2 usage error",
};
