#include "config/bundle/bundle_wasm.h"

#include <stdlib.h>

#include "config/bundle/project.h"
#include "config/model/modules/module_source.h"
#include "config/model/modules/module_wasm.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

bool bundle_wasm_is_file(const char *folder, const char *specifier)
{
    char *path = mem_dup(specifier, str_index(str_of(specifier), '?', 0));
    const bool found = str_ends(str_of(path), STR(".wasm")) && project_has_import(folder, path);
    free(path);
    return found;
}

void bundle_wasm_find_imports(const struct bundle_job *j, const json_t *meta)
{
    json_t *seen = json_object();
    json_each_member (file, output, json_object_get(meta, "outputs")) {
        const json_t *imports = json_object_get(output, "imports");
        json_each (item, imports) {
            json_t *path = json_object_get(item, "path");
            const char *name = json_string_value(path);
            if (!str_ends(str_of(name), STR(".wasm")) || json_object_get(seen, name) != NULL ||
                (name[0] != '/' && !project_is_relative(name)))
                continue;
            json_put_bool(seen, name, true);
            json_push_shared(j->wasm, path);
        }
    }
    json_decref(seen);
}

bool bundle_wasm_append(const struct bundle_job *j, struct buf *code)
{
    bool ok = true;
    for (size_t i = 0; ok && i < json_array_size(j->wasm); i++) {
        const char *name = json_string_value(json_array_get(j->wasm, i));
        char *path = project_join(j->folder, name);
        struct err e = {0};
        struct buf binary;
        buf_init(&binary, MODULE_SOURCE_WASM_MAX);
        ok = file_read(path, &binary, &e) == ERR_OK &&
             module_wasm_write(code, str_of(name), buf_str(&binary), &e) == ERR_OK;
        if (!ok)
            model_problems_add(j->problems, j->request->path, "cannot bundle %s: %s", name, e.msg);
        buf_finish(&binary);
        free(path);
    }
    return ok;
}
