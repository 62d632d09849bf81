#include "script/modules/script_code.h"

#include <stdlib.h>

#include "config/model/modules/module_file.h"
#include "config/model/modules/module_wasm.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"

static struct str key_of(json_t *const *js)
{
    return (struct str){(const char *)js, sizeof(json_t *)};
}

static bool is_same(const json_t *a, const json_t *b)
{
    return a == b || json_equal(a, b) != 0;
}

static bool has_same_parts(const struct script_code *code, const struct model_module *m)
{
    return is_same(code->js, json_object_get(m->compiled, "js")) &&
           is_same(code->map, json_object_get(m->compiled, "map")) &&
           is_same(code->wasm, module_wasm_files(m->compiled));
}

/* It is longer than an address. A worker has only the digest of a long source, so the key is short. */
static char *content_key(const struct model_module *m, const json_t *js)
{
    return mem_printf("code of %s %zu %.*s", module_file_label(m), json_string_length(js),
                      STR_ARG(str_of(m->payload)));
}

struct script_code *script_code_acquire(struct realm *realm, const struct model_module *m,
                                        bool by_content)
{
    json_t *js = json_object_get(m->compiled, "js");
    char *key = by_content ? content_key(m, js) : NULL;
    struct hmap_node *n = by_content ? hmap_get(&realm->codes, str_of(key)) : NULL;
    if (n != NULL && !has_same_parts(container_of(n, struct script_code, node), m))
        by_content = false;
    if (!by_content)
        n = hmap_get(&realm->codes, key_of(&js));
    struct script_code *code =
        n != NULL ? container_of(n, struct script_code, node) : mem_alloc(sizeof(*code));
    if (n == NULL) {
        code->js = json_incref(js);
        code->map = json_incref(json_object_get(m->compiled, "map"));
        code->wasm = json_incref(module_wasm_files(m->compiled));
        if (module_file_is_label(module_file_of(m)))
            code->file = mem_strdup(module_file_label(m));
        code->version = ++realm->vm->codes_created;
        code->key = by_content ? mem_strdup(key) : NULL;
        hmap_add(&realm->codes, &code->node, by_content ? str_of(code->key) : key_of(&code->js));
    }
    free(key);
    code->refs++;
    return code;
}

void script_code_release(struct realm *realm, struct script_code *code)
{
    if (--code->refs > 0)
        return;
    hmap_remove(&realm->codes, &code->node);
    json_decref(code->js);
    json_decref(code->map);
    json_decref(code->wasm);
    json_decref(code->mentions);
    free(code->file);
    free(code->key);
    free(code);
    if (realm->codes.count == 0) {
        hmap_finish(&realm->codes);
        hmap_init(&realm->codes);
    }
}

bool script_code_mentions(struct script_code *code, struct str text)
{
    const json_t *known = json_object_getn(code->mentions, text.p, text.len);
    if (known != NULL)
        return json_is_true(known);
    const bool is_found = str_contains(json_text_str(code->js), text);
    if (code->mentions == NULL)
        code->mentions = json_object();
    (void)json_object_setn_new(code->mentions, text.p, text.len, json_boolean(is_found));
    return is_found;
}

void script_code_format_url(const struct script_code *code, uint64_t program, const char *module,
                            char ret[SCRIPT_CODE_URL_SIZE])
{
    (void)snprintf(ret, SCRIPT_CODE_URL_SIZE, "dgate:%llu.%llu/%s", (unsigned long long)program,
                   (unsigned long long)code->version, module);
}

bool script_code_parse_url(struct str url, uint64_t *ret_version, struct str *ret_module)
{
    const size_t dot = str_index(url, '.', 0);
    const size_t slash = str_index(url, '/', 0);
    if (!str_starts(url, STR("dgate:")) || dot >= slash || slash == url.len ||
        !str_to_u64(str_slice(url, dot + 1, slash), UINT64_MAX, ret_version))
        return false;
    *ret_module = str_skip(url, slash + 1);
    return true;
}
