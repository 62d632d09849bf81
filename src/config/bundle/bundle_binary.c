#include "config/bundle/bundle_binary.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "config/bundle/project.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"

enum { FILE_MAX = 256 * 1024 * 1024 };

/* esbuild writes DECODER("BASE64"), with a number after the name if a package has that name too. */
#define DECODER "__toBinary"
#define WRAPPER "__toArrBuf"
static_assert(sizeof(DECODER) == sizeof(WRAPPER), "the source map stays valid");

/* Returns true if the file has the binary loader. The last argument for its extension counts. */
static bool is_binary(const struct bundle_job *j, struct str name)
{
    const struct str start = STR("--loader:");
    for (size_t i = json_array_size(j->request->esbuild); i-- > 0;) {
        const struct str arg = json_text_str(json_array_get(j->request->esbuild, i));
        if (str_starts(arg, start) &&
            str_ends(name, str_slice(arg, start.len, str_index(arg, '=', 0))))
            return str_ends(arg, STR("=binary"));
    }
    return str_ends(name, STR(".bin"));
}

/* Returns the file of a binary input, without "?query" or "#fragment". */
static char *binary_file(const struct bundle_job *j, const char *input)
{
    const char *end = input + strcspn(input, "?#");
    while (end != NULL && !is_binary(j, (struct str){input, (size_t)(end - input)}))
        end = *end != '\0' ? end + 1 + strcspn(end + 1, "?#") : NULL;
    if (end == NULL || str_starts(str_of(input), STR("(disabled):")) ||
        strstr(end, " with {") != NULL)
        return NULL;
    char *name = mem_dup(input, (size_t)(end - input));
    char *path = project_join(j->folder, name);
    free(name);
    return path;
}

/* Renames the function of the first call with that argument list. Declares the new one, once. */
static bool wrap_call(struct buf *code, struct str argument, json_t *declared)
{
    const struct str text = buf_str(code);
    for (size_t from = 0; from < text.len;) {
        const char *at = memmem(text.p + from, text.len - from, argument.p, argument.len);
        if (at == NULL)
            return false;
        const size_t end = (size_t)(at - text.p);
        size_t digits = end;
        while (digits > 0 && text.p[digits - 1] >= '0' && text.p[digits - 1] <= '9')
            digits--;
        from = end + 1;
        if (!str_ends(str_slice(text, 0, digits), STR(DECODER)))
            continue;
        memcpy(code->base + code->head + digits - strlen(WRAPPER), WRAPPER, sizeof(WRAPPER) - 1);
        char *number = mem_dup(text.p + digits, end - digits);
        const bool ok =
            json_object_get(declared, number) != NULL ||
            buf_addf(code, "function " WRAPPER "%s(s){return " DECODER "%s(s).buffer}\n", number,
                     number);
        json_put_bool(declared, number, true);
        free(number);
        return ok;
    }
    return false;
}

static bool convert_file(const struct bundle_job *j, const char *path, json_t *declared)
{
    struct buf bytes;
    struct buf argument;
    struct err e = {0};
    buf_init(&bytes, FILE_MAX);
    buf_init(&argument, (size_t)FILE_MAX * 2);
    const bool ok = file_read(path, &bytes, &e) == ERR_OK && buf_add(&argument, STR("(\"")) &&
                    base64_encode(&argument, buf_str(&bytes)) && buf_add(&argument, STR("\")")) &&
                    wrap_call(&j->result->code, buf_str(&argument), declared);
    if (!ok) {
        model_problems_add(j->problems, path, "cannot import it as an ArrayBuffer: %s",
                           e.code != ERR_OK ? e.msg
                                            : "the file has changed, or this version of esbuild "
                                              "is not supported");
    }
    buf_finish(&argument);
    buf_finish(&bytes);
    return ok;
}

bool bundle_binary_convert(const struct bundle_job *j, const json_t *meta)
{
    json_t *declared = json_object();
    bool ok = true;
    json_each_member (name, output, json_object_get(meta, "outputs")) {
        json_each_member (input, use, json_object_get(output, "inputs")) {
            const bool is_used =
                str_ends(str_of(name), STR("/out.js")) && json_get_int(use, "bytesInOutput") > 0;
            char *path = is_used ? binary_file(j, input) : NULL;
            ok = (path == NULL || convert_file(j, path, declared)) && ok;
            free(path);
        }
    }
    json_decref(declared);
    return ok;
}
