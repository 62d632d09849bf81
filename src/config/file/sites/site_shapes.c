#include "config/file/sites/site_shapes.h"

#include <stdlib.h>
#include <string.h>

#include "config/file/sites/site_block.h"
#include "config/file/sites/site_values.h"
#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"

enum { STATUS_MIN = 200, STATUS_MAX = 599, GLOB_MAX = 256 };

void site_shapes_explain_yaml(struct str text, struct text_fault *f)
{
    const struct err plain = f->why;
    if (!str_starts(text, STR("sites:")) && !str_contains(text, STR("\nsites:")))
        return;
    if (f->kind == TEXT_FAULT_BELOW_VALUE) {
        (void)err_set(&f->why, plain.code,
                      "%s; below a host or path with settings, write upstream: localhost:3000, "
                      "folder: ./public or module: ./app.ts",
                      plain.msg);
    } else if (f->kind == TEXT_FAULT_STAR) {
        (void)err_set(&f->why, plain.code,
                      "%s; write \"*.example.com\" for hosts, and ~/.*\\.css for the paths with "
                      "an extension",
                      plain.msg);
    }
}

/* A host may have the name of a setting, so the value must be one that no site can have. */
bool site_shapes_report_setting(const char *key, const json_t *value, const char *place,
                                struct report *r)
{
    const char *text = json_string_value(value);
    const bool is_word = text != NULL && text[0] != '/' && strpbrk(text, ":.") == NULL;
    if ((!is_word && !json_is_boolean(value) && !json_is_number(value)) ||
        site_block_owner_of(str_of(key), true, NULL) == SITE_BLOCK_UNKNOWN)
        return false;
    report_problem(r, place,
                   "is a setting, not a host: indent it below its host, and write the target there "
                   "too, as in upstream: localhost:3000");
    return true;
}

/* Returns the status of 404, "404" or "301 /new"; otherwise 0. */
static int status_of(const json_t *value)
{
    const struct str text = json_text_str(value);
    uint64_t n = (uint64_t)json_integer_value(value);
    if (text.len > 0 && !str_to_u64(str_slice(text, 0, str_index(text, ' ', 0)), STATUS_MAX, &n))
        return 0;
    return n >= STATUS_MIN && n <= STATUS_MAX && !site_block_is_module_file(text) ? (int)n : 0;
}

bool site_shapes_report_value(const json_t *value, const char *place, struct report *r)
{
    const int status = status_of(value);
    if (status != 0) {
        bool is_whole = false;
        char *example = mem_printf(
            status / 100 == 3 ? "redirect: {to: /new, status: %d}" : "respond: %d", status);
        char *line =
            site_values_fill(example, "response", STR(""), json_text_unconst(value), &is_whole);
        report_problem(r, place, "a status is not a target: %swrite {%s}",
                       is_whole ? "" : "with your own values, ", line);
        free(line);
        free(example);
    } else if (json_is_object(json_array_get(value, 0))) {
        report_problem(r, place,
                       "expected a map, got a list: remove the dashes, as in upstream: "
                       "localhost:3000");
    } else {
        return false;
    }
    return true;
}

static void add_as_regex(struct buf *out, struct str glob)
{
    static const char special[] = ".{,}*";
    static const char *const regex[] = {"\\.", "(", "|", ")", "[^/]*"};
    for (size_t i = 0; i < glob.len; i++) {
        const char *found = strchr(special, glob.p[i]);
        (void)!buf_add(out,
                       found != NULL ? str_of(regex[found - special]) : str_slice(glob, i, i + 1));
    }
}

bool site_shapes_report_glob(const char *key, const char *place, struct report *r)
{
    const char *star = strstr(key, "*.");
    if (star == NULL || strchr("/*", key[0]) == NULL || strlen(key) > GLOB_MAX ||
        strchr(star, '/') != NULL)
        return false;
    const size_t folder = strcspn(key, "*{");
    if (key + folder + strspn(key + folder, "*/") != star + 1)
        return false;
    struct buf regex;
    buf_init(&regex, (size_t)8 * GLOB_MAX);
    add_as_regex(&regex, folder > 0 ? (struct str){key, folder} : STR("/"));
    (void)!buf_add(&regex, STR(".*"));
    add_as_regex(&regex, str_of(star + 1));
    report_problem(r, place, "is not a path pattern; to match by extension, write ~%s",
                   buf_cstr(&regex));
    buf_finish(&regex);
    return true;
}
