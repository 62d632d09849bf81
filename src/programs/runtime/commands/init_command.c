#include "programs/runtime/commands/init_command.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/bundle/project_usage.h"
#include "core/base/arguments.h"
#include "core/base/container.h"

/* NUL-terminated: embedded by cmake/javascript.cmake */
extern const char js_init_hello[];
extern const char js_init_hello_test[];
extern const char js_init_hello_package[];
extern const char js_init_hello_resources[];
extern const char js_init_timing[];
extern const char js_init_hono[];
extern const char js_init_hono_test[];
extern const char js_init_hono_package[];
extern const char js_init_hono_resources[];
extern const char js_init_launch[];
extern const char js_init_project[];
extern const char js_types_dgate[];
extern const char js_types_imports[];
extern const char js_types_test[];
extern const char js_types_web[];

#define TYPES_FOLDER  "types"
#define EDITOR_FOLDER ".vscode"

enum role { SOURCE, OPTIONAL /* an existing file stays */, DECLARATION };

static const struct template
{
    const char *name;
    const char *text;
    const char *starter; /* the --template that has it; NULL: all */
    enum role role;
}
TEMPLATES[] = {
    {"hello.ts", js_init_hello, "hello", SOURCE},
    {"timing.ts", js_init_timing, "hello", SOURCE},
    {"hello.test.ts", js_init_hello_test, "hello", SOURCE},
    {"package.json", js_init_hello_package, "hello", OPTIONAL},
    {"dgate.yaml", js_init_hello_resources, "hello", OPTIONAL},
    {"app.ts", js_init_hono, "hono", SOURCE},
    {"app.test.ts", js_init_hono_test, "hono", SOURCE},
    {"package.json", js_init_hono_package, "hono", OPTIONAL},
    {"dgate.yaml", js_init_hono_resources, "hono", OPTIONAL},
    {".gitignore", ".dgate/\n.env\nnode_modules/\n", NULL, OPTIONAL},
    {EDITOR_FOLDER "/launch.json", js_init_launch, NULL, OPTIONAL},
    {"tsconfig.json", js_init_project, NULL, SOURCE},
    {TYPES_FOLDER "/dgate.d.ts", js_types_dgate, NULL, DECLARATION},
    {TYPES_FOLDER "/imports.d.ts", js_types_imports, NULL, DECLARATION},
    {TYPES_FOLDER "/test.d.ts", js_types_test, NULL, DECLARATION},
    {TYPES_FOLDER "/web.d.ts", js_types_web, NULL, DECLARATION},
};

struct target {
    const char *folder;
    int fd;
    bool types_only;
    const char *starter;
    bool selected[ARRAY_LEN(TEMPLATES)];
};

static bool is_selected(const struct target *t, const struct template *file)
{
    if (t->types_only)
        return file->role == DECLARATION;
    if (file->starter != NULL && strcmp(file->starter, t->starter) != 0)
        return false;
    return file->role != OPTIONAL || faccessat(t->fd, file->name, F_OK, AT_SYMLINK_NOFOLLOW) != 0;
}

static bool print_file_error(const struct target *t, const char *name)
{
    (void)fprintf(stderr, "dgate init: %s%s%s: %s\n", t->folder, name[0] != '\0' ? "/" : "", name,
                  strerror(errno));
    return false;
}

static bool open_folder(struct target *t)
{
    if (mkdir(t->folder, 0777) != 0 && errno != EEXIST)
        return print_file_error(t, "");
    t->fd = open(t->folder, O_DIRECTORY | O_CLOEXEC);
    return t->fd >= 0 || print_file_error(t, "");
}

/* A starter's tests end with those of its dgate.yaml, which an existing one would fail. */
static struct str text_of(const struct target *t, const struct template *file)
{
    const char *end = strstr(file->text, "\ndescribe(\"dgate.yaml\"");
    for (size_t i = 0; i < ARRAY_LEN(TEMPLATES); i++) {
        if (t->selected[i] && strcmp(TEMPLATES[i].name, "dgate.yaml") == 0)
            end = NULL;
    }
    return end != NULL ? (struct str){file->text, (size_t)(end - file->text)} : str_of(file->text);
}

static bool write_file(const struct target *t, const struct template *file)
{
    const int mode = t->types_only ? O_TRUNC : O_EXCL;
    const int fd = openat(t->fd, file->name, O_WRONLY | O_CREAT | O_CLOEXEC | mode, 0666);
    if (fd < 0)
        return print_file_error(t, file->name);
    const struct str text = text_of(t, file);
    const bool is_written = dprintf(fd, "%.*s", (int)text.len, text.p) >= 0;
    if (close(fd) == 0 && is_written)
        return true;
    (void)print_file_error(t, file->name);
    (void)unlinkat(t->fd, file->name, 0);
    return false;
}

static bool write_files(const struct target *t)
{
    size_t i = 0;
    if (mkdirat(t->fd, TYPES_FOLDER, 0777) != 0 && errno != EEXIST)
        return print_file_error(t, TYPES_FOLDER);
    const bool adds_editor = !t->types_only && mkdirat(t->fd, EDITOR_FOLDER, 0777) == 0;
    while (i < ARRAY_LEN(TEMPLATES) && (!t->selected[i] || write_file(t, &TEMPLATES[i])))
        i++;
    if (i == ARRAY_LEN(TEMPLATES))
        return true;
    while (!t->types_only && i-- > 0)
        if (t->selected[i])
            (void)unlinkat(t->fd, TEMPLATES[i].name, 0);
    (void)unlinkat(t->fd, TYPES_FOLDER, AT_REMOVEDIR); /* only if it is empty */
    if (adds_editor)
        (void)unlinkat(t->fd, EDITOR_FOLDER, AT_REMOVEDIR);
    return false;
}

static int init(struct target *t)
{
    if (!open_folder(t))
        return ARGUMENTS_FAILED;
    for (size_t i = 0; i < ARRAY_LEN(TEMPLATES); i++)
        t->selected[i] = is_selected(t, &TEMPLATES[i]);
    const bool is_written = write_files(t);
    (void)close(t->fd);
    if (!is_written)
        return ARGUMENTS_FAILED;
    for (size_t i = 0; i < ARRAY_LEN(TEMPLATES); i++)
        if (t->selected[i])
            (void)printf("%s/%s\n", t->folder, TEMPLATES[i].name);
    return ARGUMENTS_OK;
}

int init_command_run(char **args)
{
    struct target t = {.folder = ".", .starter = "hello"};
    struct arguments a;
    int option = 0;
    int status = ARGUMENTS_OK;
    arguments_init(&a, &project_usage_init, args);
    while ((option = arguments_next(&a)) == PROJECT_USAGE_INIT_TYPES ||
           option == PROJECT_USAGE_INIT_TEMPLATE) {
        if (option == PROJECT_USAGE_INIT_TYPES)
            t.types_only = true;
        else
            t.starter = a.value;
    }
    if (a.operands.n > 0)
        t.folder = a.operands.v[0];
    if (option == PROJECT_USAGE_INIT_HELP)
        usage_print(&project_usage_init, stdout);
    else if (option == ARGUMENTS_BAD)
        status = ARGUMENTS_USAGE;
    else if (strcmp(t.starter, "hello") != 0 && strcmp(t.starter, "hono") != 0)
        status = arguments_usage_error(&a, "--template is %s; it takes hello or hono", t.starter);
    else if (a.operands.n > 1)
        status = arguments_usage_error(&a, "takes one folder, not %zu", a.operands.n);
    else
        status = init(&t);
    arguments_finish(&a);
    return status;
}
