#include "state/change/validate/modules/planned_modules.h"

#include "core/codec/json/json_access.h"

enum { BYTES_MAX = 4 * 1024 * 1024 };

void planned_modules_clear(struct planned_modules *p)
{
    json_decref(p->compiled);
    *p = (struct planned_modules){0};
}

/* Returns false if the text does not fit. */
static bool write_key(struct buf *key, struct model_resource *module)
{
    json_t *compiled = module->module.compiled;
    module->module.compiled = NULL;
    json_auto_t *json = model_encode(module, MODEL_TO_STORE);
    module->module.compiled = compiled;
    return json_text_write(key, json);
}

void planned_modules_add(struct planned_modules *p, struct model_resource *module)
{
    struct buf text;
    buf_init(&text, BYTES_MAX - p->bytes);
    const bool has_key = write_key(&text, module);
    const size_t key_len = text.len;
    if (has_key && json_text_write(&text, module->module.compiled)) {
        if (p->compiled == NULL)
            p->compiled = json_object();
        (void)json_object_setn_new_nocheck(p->compiled, buf_str(&text).p, key_len,
                                           json_copy(module->module.compiled));
        p->bytes += text.len;
    }
    buf_finish(&text);
}

json_t *planned_modules_take(struct planned_modules *p, struct model_resource *module)
{
    struct buf key;
    json_t *compiled = NULL;
    buf_init(&key, BYTES_MAX);
    if (json_object_size(p->compiled) > 0 && write_key(&key, module)) {
        compiled = json_incref(json_object_getn(p->compiled, buf_str(&key).p, key.len));
        (void)json_object_deln(p->compiled, buf_str(&key).p, key.len);
    }
    buf_finish(&key);
    return compiled;
}
