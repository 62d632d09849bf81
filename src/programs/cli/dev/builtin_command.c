/* "dgate builtin": lists the built-in modules, shows their options, and copies one. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/model/modules/builtin_modules.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/table.h"
#include "programs/cli/term/terminal.h"

static const struct usage USAGE = {
    .program = "dgate builtin",
    .synopsis = "[list | show NAME | copy NAME [FOLDER]]",
    .summary = "list the built-in modules, show the options of one, or copy it to change it",
    .text = "It needs no server. copy writes NAME.ts and NAME.test.ts into FOLDER, by default the "
            "current one, and overwrites nothing.",
};

static const char *short_name(const struct builtin_modules_file *f)
{
    return f->name + strlen(BUILTIN_MODULES_PREFIX);
}

static void print_descriptions(json_t *schemas)
{
    struct table *t = table_create(2);
    table_set_role(t, 1, TABLE_TEXT);
    table_add(t, STR("NAME"));
    table_add(t, STR("DESCRIPTION"));
    json_each_member (name, schema, schemas) {
        table_add(t, str_of(name));
        table_add(t, json_text_member(schema, "description"));
    }
    table_print(t, terminal_width());
    table_destroy(t);
}

static enum exit_status list(const struct global_options *g)
{
    json_t *all = builtin_modules_schemas();
    if (g->format == GLOBAL_OPTIONS_NAME) {
        for (const struct builtin_modules_file *f = builtin_modules_files; f->name != NULL; f++)
            (void)puts(f->name);
    } else if (print_is_table(g->format)) {
        print_descriptions(all);
    } else {
        print_value(g->format == GLOBAL_OPTIONS_YAML ? g->format : GLOBAL_OPTIONS_JSON, all);
    }
    json_decref(all);
    return EXIT_STATUS_OK;
}

static enum exit_status show(const struct global_options *g, const struct builtin_modules_file *f)
{
    json_t *schema = builtin_modules_schema(f->name);
    print_value(g->format == GLOBAL_OPTIONS_JSON ? g->format : GLOBAL_OPTIONS_YAML, schema);
    return EXIT_STATUS_OK;
}

/* Creates a new file. Reports a failure, and then leaves no file of its own. */
static bool create_file(const char *path, const char *text)
{
    FILE *file = fopen(path, "wxe");
    const bool is_written = file != NULL && fputs(text, file) >= 0;
    if (file != NULL && fclose(file) == 0 && is_written)
        return true;
    diag_error("cannot create %s: %s", path, strerror(errno));
    if (file != NULL)
        (void)unlink(path);
    return false;
}

static enum exit_status copy(const struct builtin_modules_file *f, const char *folder)
{
    char source[PATH_MAX];
    char test[PATH_MAX];
    const char *slash = folder[0] == '\0' || str_ends(str_of(folder), STR("/")) ? "" : "/";
    if (snprintf(test, sizeof(test), "%s%s%s.test.ts", folder, slash, short_name(f)) >= PATH_MAX)
        return diag_usage("the folder's name is too long");
    (void)snprintf(source, sizeof(source), "%s%s%s.ts", folder, slash, short_name(f));
    if (!create_file(source, f->source))
        return EXIT_STATUS_FAILED;
    if (!create_file(test, f->test)) {
        (void)unlink(source);
        return EXIT_STATUS_FAILED;
    }
    (void)printf("# Created %s and %s.\n"
                 "# Add this to your configuration, and list %s in place of %s.\n"
                 "modules:\n  - name: %s\n    payloadFile: %s\n    scope: namespace\n",
                 source, test, short_name(f), f->name, short_name(f), source);
    return EXIT_STATUS_OK;
}

/* Takes the name with or without its prefix. Reports an unknown one. */
static const struct builtin_modules_file *find(const char *name)
{
    for (const struct builtin_modules_file *f = builtin_modules_files; f->name != NULL; f++)
        if (strcmp(name, f->name) == 0 || strcmp(name, short_name(f)) == 0)
            return f;
    char *known = builtin_modules_names();
    diag_error("unknown module '%s'; the built-in modules are %s", name, known);
    free(known);
    return NULL;
}

static enum exit_status run(struct command_call *call)
{
    const size_t n = call->arguments.operands.n;
    const char *verb = command_operand(call, 0, "list");
    if (strcmp(verb, "list") == 0 && n <= 1)
        return list(call->globals);
    const bool is_show = strcmp(verb, "show") == 0 && n == 2;
    if (!is_show && (strcmp(verb, "copy") != 0 || n < 2 || n > 3))
        return diag_usage("expected list, show NAME, or copy NAME [FOLDER]");
    const struct builtin_modules_file *f = find(call->arguments.operands.v[1]);
    if (f == NULL)
        return EXIT_STATUS_FAILED;
    return is_show ? show(call->globals, f) : copy(f, command_operand(call, 2, ""));
}

const struct command builtin_command = {
    .usage = &USAGE,
    .max_operands = COMMAND_ANY_OPERANDS,
    .run = run,
};
