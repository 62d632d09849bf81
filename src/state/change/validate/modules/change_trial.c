#include "state/change/validate/modules/change_trial.h"

#include <string.h>

#include "config/model/modules/module_file.h"
#include "config/model/modules/module_source.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/validate/change_check.h"

enum { TEXT_MAX = 4096 };

/* Formats the location as that of a compile error. */
static void add_problem(struct change_part *part, struct buf *text, const json_t *problem)
{
    const struct str file = json_text_member(problem, "file");
    const int line = (int)json_get_int(problem, "line");
    const int column = (int)json_get_int(problem, "column");
    if (file.len > 0) {
        (void)!buf_addf(text, "%.*s:%d:%d: ", STR_ARG(file), line, column);
    } else if (line > 0) {
        (void)!buf_addf(text, "line %d, column %d: ", line, column);
        part->load_line = line;
        part->load_column = column;
    }
    (void)!buf_add(text, json_text_member(problem, "text"));
}

void change_trial_record(struct change_part *part, const json_t *problems, const struct err *error)
{
    if (error == NULL && json_array_size(problems) == 0)
        return;
    json_t *compiled = part->resource->module.compiled;
    const char *known = json_get_string(compiled, "unusable");
    json_t *unusable = json_object_get(json_array_get(problems, 0), "unusable");
    if (error == NULL && unusable != NULL) {
        if (known == NULL) /* the compiler's text has a line */
            json_put_shared(compiled, "unusable", unusable);
        return;
    }
    json_t *doubtful = json_object_get(json_array_get(problems, 0), "doubtful");
    if (error == NULL && doubtful != NULL) {
        json_put_shared(compiled, "doubtful", doubtful);
        return;
    }
    struct buf text;
    buf_init(&text, TEXT_MAX);
    if (error != NULL)
        (void)!buf_addf(&text, "%s; its top-level code was not checked", error->msg);
    else
        add_problem(part, &text, json_array_get(problems, 0));
    if (error == NULL && known != NULL) /* often the cause, as with addEventListener() */
        (void)!buf_addf(&text, "; the module %s", known);
    part->load_problem = mem_strdup(buf_cstr(&text));
    part->is_load_unknown = error != NULL;
    buf_finish(&text);
}

static bool is_new_source(const struct change_part *p)
{
    return change_part_is_new(p, CHANGE_FROM_STORE) &&
           (p->before == NULL ||
            strcmp(p->before->module.payload, p->resource->module.payload) != 0);
}

/* Returns true if a module of the namespace may stand in for a built-in one that p imports, as one
 * named "util" does. The trial had the built-in one. */
static bool may_import_library(struct change_view *v, const struct change_part *p)
{
    static const char *const suffixes[] = {"", ".ts", ".js"};
    const json_t *names = json_object_get(p->resource->module.compiled, "imports");
    for (size_t i = 0; i < json_array_size(names) * ARRAY_LEN(suffixes); i++) {
        const struct str import = json_text_str(json_array_get(names, i / ARRAY_LEN(suffixes)));
        char name[MODEL_NAME_MAX + 1];
        (void)snprintf(name, sizeof(name), "%.*s%s", STR_ARG(import),
                       suffixes[i % ARRAY_LEN(suffixes)]);
        const struct model_ref ref = {.kind = MODEL_MODULE, .ns = p->ref.ns, .name = str_of(name)};
        if (!module_source_is_reserved(import) && change_part_is_addressable(&ref) &&
            change_view_exists(v, &ref))
            return true;
    }
    return false;
}

void change_trial_check(struct change_view *v, const struct change_part *parts, size_t n,
                        struct change_result *result)
{
    for (size_t i = 0; i < n; i++) {
        const struct change_part *p = &parts[i];
        if (p->load_problem == NULL || may_import_library(v, p))
            continue;
        if (p->is_load_unknown) {
            change_check_problem(&result->warnings, p->path, "payload", "%s", p->load_problem);
        } else if (!is_new_source(p)) {
            CHANGE_CHECK_PROBLEM_AS(&result->warnings, MODEL_PROBLEM_COMPILE_ERROR, p->path,
                                    "payload", "module %.*s/%s cannot load: %s", STR_ARG(p->ref.ns),
                                    module_file_label(&p->resource->module), p->load_problem);
        } else {
            CHANGE_CHECK_PROBLEM_AS(&result->problems, MODEL_PROBLEM_COMPILE_ERROR, p->path,
                                    "payload", "%s", p->load_problem);
            model_problems_set_position(&result->problems, p->load_line, p->load_column);
        }
    }
}
