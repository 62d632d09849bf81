#include "programs/cli/kind_usage.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/arena.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "programs/cli/client/command.h"
#include "programs/cli/resource/action_table.h"
#include "programs/cli/term/field_text.h"
#include "programs/cli/term/kind_names.h"

enum { STRINGS_MAX = 1024 * 1024, HELP_MAX = 4096, ACTIONS_MAX = 16 };

struct options {
    VEC_OF(struct usage_option);
};

struct kind_usage {
    enum model_kind kind;
    struct arena strings;
    struct usage top;
    size_t count;
    struct usage actions[ACTIONS_MAX];
    struct options options[ACTIONS_MAX];
    const struct usage *commands[ACTIONS_MAX + 1];
};

static const char *format(struct kind_usage *u, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

static const char *format(struct kind_usage *u, const char *fmt, ...)
{
    struct str copy;
    va_list args;
    va_start(args, fmt);
    char *text = mem_vprintf(fmt, args);
    va_end(args);
    const bool ok = arena_copy(&u->strings, str_of(text), &copy);
    assert(ok);
    free(text);
    return copy.p;
}

static const char *describe(struct kind_usage *u, const struct fields_field *f)
{
    struct buf text;
    buf_init(&text, HELP_MAX);
    const bool ok = field_text_describe(&text, f);
    assert(ok);
    const char *copy = format(u, "%s", buf_cstr(&text));
    buf_finish(&text);
    return copy;
}

/* Returns true if an action accepts the field. The namespace is a global option instead. */
static bool accepts_field(const struct fields_field *f, unsigned flags)
{
    if (!field_text_is_settable(f) || (f->flags & FIELDS_NS) != 0)
        return false;
    if ((flags & ACTION_FIELDS) != 0)
        return true;
    return field_text_is_identity(f) &&
           ((flags & ACTION_NAME) != 0 || str_eq(str_of(f->name), STR("collection")));
}

static void add_fields(struct kind_usage *u, struct options *to, unsigned flags)
{
    const struct fields_table table = fields_of(u->kind);
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        if (!accepts_field(f, flags))
            continue;
        struct usage_option o = {.name = format(u, "--%s", f->name),
                                 .alias = str_eq(str_of(f->name), STR("collection")) ? "-c" : NULL,
                                 .value = field_text_type(f),
                                 .help = describe(u, f)};
        if (f->standard != NULL) {
            struct usage_option standard = o;
            standard.name = format(u, "--%s", f->standard);
            vec_push(to, standard);
            o.help = format(u, "same as %s", standard.name);
        }
        vec_push(to, o);
    }
}

static void add_action_options(struct kind_usage *u, struct options *to, unsigned flags)
{
    const struct usage_option file = {
        "--file", "-f", "FILE",
        u->kind == MODEL_MODULE
            ? "read the module source from FILE (- for standard input)"
            : "read the resource from a YAML or JSON file (- for standard input)"};
    const struct usage_option all = {"--all", NULL, NULL, "select all documents in the collection"};
    const struct usage_option dry_run = {"--dry-run", NULL, NULL,
                                         "have the server validate the change, and change nothing"};
    const struct usage_option tag = {
        "--tag", "-l", "TAG",
        "list only resources with this tag, or with !TAG without it; may be repeated"};
    const struct usage_option selector = {"--selector", NULL, "TAG", "same as --tag"};
    const struct usage_option trim = {"--trim", NULL, NULL,
                                      "remove the final newline of data, which echo appends"};
    if ((flags & ACTION_FILE) != 0)
        vec_push(to, file);
    if ((flags & ACTION_FILE) != 0 && u->kind == MODEL_SECRET)
        vec_push(to, trim);
    if ((flags & ACTION_ALL) != 0 && u->kind == MODEL_DOCUMENT)
        vec_push(to, all);
    if ((flags & ACTION_DRY_RUN) != 0)
        vec_push(to, dry_run);
    if ((flags & ACTION_TAGS) != 0 && u->kind != MODEL_DOCUMENT) {
        vec_push(to, tag);
        vec_push(to, selector);
    }
}

static void add_action(struct kind_usage *u, const struct action *a)
{
    const size_t i = u->count++;
    assert(i < ACTIONS_MAX);
    u->commands[i] = &u->actions[i];
    if (a->command != NULL) {
        u->actions[i] = *a->command->usage;
        return;
    }
    add_action_options(u, &u->options[i], a->flags);
    add_fields(u, &u->options[i], a->flags);
    u->actions[i] = (struct usage){
        .program = format(u, "dgate %s %s", model_kind_name(u->kind), a->name),
        .synopsis = format(u, "%s%s", (a->flags & ACTION_NAME) != 0 ? "NAME " : "",
                           (a->flags & ACTION_FIELDS) != 0 ? "FIELD=VALUE..." : "[OPTION]..."),
        .summary =
            a->alias != NULL ? format(u, "%s (alias: %s)", a->summary, a->alias) : a->summary,
        .text = a->text,
        .options = u->options[i].v,
        .option_count = u->options[i].n,
    };
}

struct kind_usage *kind_usage_create(enum model_kind kind)
{
    struct kind_usage *u = mem_alloc(sizeof(*u));
    u->kind = kind;
    arena_init(&u->strings, STRINGS_MAX);
    for (const struct action *const *a = action_table; *a != NULL; a++)
        if (action_is_for(*a, kind))
            add_action(u, *a);
    u->top = (struct usage){
        .program = format(u, "dgate %s", model_kind_name(kind)),
        .synopsis = "ACTION [NAME] [FIELD=VALUE]...",
        .summary = format(u, "%s (alias: %s)", kind_names_summary(kind), kind_names_alias(kind)),
        .commands = u->commands,
    };
    return u;
}

void kind_usage_destroy(struct kind_usage *u)
{
    if (u == NULL)
        return;
    for (size_t i = 0; i < u->count; i++)
        vec_finish(&u->options[i]);
    arena_finish(&u->strings);
    free(u);
}

const struct usage *kind_usage_top(const struct kind_usage *u)
{
    return &u->top;
}

const struct usage *kind_usage_action(const struct kind_usage *u, const struct action *a)
{
    size_t i = 0;
    for (const struct action *const *other = action_table; *other != a; other++)
        i += action_is_for(*other, u->kind) ? 1 : 0;
    assert(i < u->count);
    return &u->actions[i];
}
