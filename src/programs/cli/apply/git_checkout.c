#include "programs/cli/apply/git_checkout.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/bundle/project.h"
#include "core/base/child_run.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "programs/cli/term/diag.h"

enum { OUTPUT_MAX = 16 * 1024 * 1024, FOLDERS_OPEN = 16 };

struct git {
    char *dir;   /* where it runs */
    char *index; /* "GIT_INDEX_FILE=..."; NULL: the repository's */
    struct buf output;
    struct buf errors;
};

static bool run(struct git *g, const char *const *args)
{
    struct {
        VEC_OF(char *);
    } env = {0};
    for (char **entry = environ; *entry != NULL; entry++) {
        if (g->index == NULL || !str_starts(str_of(*entry), STR("GIT_INDEX_FILE=")))
            vec_push(&env, *entry);
    }
    vec_push(&env, g->index);
    vec_push(&env, NULL);
    buf_clear(&g->output);
    buf_clear(&g->errors);
    struct child_run child = {.args = args,
                              .env = env.v,
                              .dir = g->dir,
                              .output = &g->output,
                              .errors = &g->errors,
                              .has_no_input = true};
    const int error = child_run(&child);
    if (error != 0)
        (void)!buf_addf(&g->errors, "cannot run git: %s", strerror(error));
    vec_finish(&env);
    return error == 0 && child.status == 0 && !child.is_truncated;
}

static struct str first_line(const struct buf *text)
{
    return str_slice(buf_str(text), 0, str_index(buf_str(text), '\n', 0));
}

/* Returns the first line of the output as a new string, or NULL. */
static char *query(struct git *g, const char *const *args)
{
    return run(g, args) ? mem_dup(first_line(&g->output).p, first_line(&g->output).len) : NULL;
}

/* A revision has neither the installed packages nor the local variables. Other files that git does
 * not track stay away: with a built module on both sides, the plan would miss its changes. */
static bool link_local_files(struct git *g, const char *tree)
{
    const char *const list[] = {"git", "ls-files", "-z", "--others", "--directory", NULL};
    if (!run(g, list))
        return false;
    for (struct str rest = buf_str(&g->output); rest.len > 0;) {
        struct str path = str_slice(rest, 0, str_index(rest, '\0', 0));
        rest = str_skip(rest, path.len < rest.len ? path.len + 1 : path.len);
        path.len -= str_ends(path, STR("/")) ? 1 : 0;
        const struct str name = str_skip(path, str_after_last(path, '/'));
        if (!str_eq(name, STR("node_modules")) && !str_eq(name, STR(".env")))
            continue;
        char *target = mem_printf("%s/%.*s", g->dir, STR_ARG(path));
        char *link = mem_printf("%s/%.*s", tree, STR_ARG(path));
        (void)!symlink(target, link); /* the revision may lack that folder */
        free(link);
        free(target);
    }
    return true;
}

static bool make_folder(struct git_checkout *c, struct git *g)
{
    const struct str tmp = str_of(getenv("TMPDIR"));
    char *parent = realpath(tmp.len > 0 ? tmp.p : "/tmp", NULL);
    char *folder = parent != NULL ? project_join(parent, "dgate-plan-XXXXXX") : NULL;
    const bool ok = folder != NULL && mkdtemp(folder) != NULL;
    if (ok)
        c->folder = mem_strdup(folder);
    else
        (void)!buf_addf(&g->errors, "cannot create a temporary folder: %s", strerror(errno));
    free(folder);
    free(parent);
    return ok;
}

/* g runs in the file's folder, and afterwards at the top of the repository. */
static bool copy(struct git_checkout *c, struct git *g, const char *commit, const char *name)
{
    char *below = query(g, (const char *[]){"git", "rev-parse", "--show-prefix", NULL});
    char *top = query(g, (const char *[]){"git", "rev-parse", "--show-toplevel", NULL});
    bool ok = below != NULL && top != NULL && make_folder(c, g);
    if (ok) {
        char *tree = mem_printf("%s/tree", c->folder);
        char *prefix = mem_printf("--prefix=%s/", tree);
        c->file = mem_printf("%s/%s%s", tree, below, name);
        free(g->dir);
        g->dir = mem_strdup(top);
        g->index = mem_printf("GIT_INDEX_FILE=%s/index", c->folder);
        ok = run(g, (const char *[]){"git", "read-tree", commit, NULL}) &&
             run(g, (const char *[]){"git", "checkout-index", "--all", prefix, NULL});
        free(g->index);
        g->index = NULL;
        ok = ok && link_local_files(g, tree);
        free(prefix);
        free(tree);
    }
    free(top);
    free(below);
    return ok;
}

bool git_checkout_init(struct git_checkout *c, const char *revision, const char *file)
{
    char *dir = file_directory(file);
    char *wanted = mem_printf("%s^{commit}", revision);
    struct git g = {.dir = mem_strdup(dir[0] != '\0' ? dir : ".")};
    buf_init(&g.output, OUTPUT_MAX);
    buf_init(&g.errors, OUTPUT_MAX);
    char *commit = query(&g, (const char *[]){"git", "rev-parse", "--quiet", "--verify",
                                              "--end-of-options", wanted, NULL});
    bool ok = false;
    if (commit == NULL) {
        diag_error("--from %s is neither a file nor a git revision: %.*s", revision,
                   STR_ARG(g.errors.len > 0 ? first_line(&g.errors)
                                            : STR("check the name, or fetch it first")));
    } else if (!copy(c, &g, commit, file + str_after_last(str_of(file), '/'))) {
        diag_error("--from %s: cannot copy the revision: %.*s", revision,
                   STR_ARG(first_line(&g.errors)));
    } else if (access(c->file, F_OK) != 0) {
        diag_error("--from %s: the revision has no %s; name the old file instead", revision, file);
    } else {
        ok = true;
    }
    buf_finish(&g.errors);
    buf_finish(&g.output);
    free(g.dir);
    free(commit);
    free(wanted);
    free(dir);
    return ok;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)st;
    (void)type;
    (void)at;
    (void)remove(path);
    return 0;
}

void git_checkout_finish(struct git_checkout *c)
{
    if (c->folder != NULL)
        (void)nftw(c->folder, remove_one, FOLDERS_OPEN, FTW_DEPTH | FTW_PHYS);
    free(c->folder);
    free(c->file);
    *c = (struct git_checkout){0};
}
