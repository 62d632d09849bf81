#include "control/kube/kube_json.h"

#include "core/base/utf8.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_path.h"

enum { MESSAGE_MAX = 1024, DATA_MAX = 16 * 1024 * 1024 };

void kube_json_delete_nocase(json_t *map, const char *name)
{
    const char *key = NULL;
    json_t *value = NULL;
    void *next = NULL;
    json_object_foreach_safe(map, next, key, value)
    {
        if (str_eq_nocase(str_of(key), str_of(name)))
            (void)json_object_del(map, key);
    }
}

const char *kube_json_data(struct kube_run *t, struct kube_key key, const char *entry)
{
    const json_t *object = kube_run_get(t, key);
    const json_t *value = json_object_get(json_path_get(object, "data"), entry);
    if (key.kind == KUBE_CONFIG_MAP && value != NULL)
        return json_string_value(value);
    if (key.kind == KUBE_CONFIG_MAP)
        value = json_object_get(json_path_get(object, "binaryData"), entry);
    struct buf b;
    const char *text = NULL;
    buf_init(&b, DATA_MAX);
    if (json_is_string(value) && base64_decode_wrapped(&b, json_text_str(value), NULL) &&
        utf8_is_valid(buf_str(&b)) && str_index(buf_str(&b), '\0', 0) == b.len)
        text = json_string_value(kube_run_hold(t, json_text_string(buf_str(&b))));
    buf_finish(&b);
    return text;
}

static json_t *message_of(struct kube_problem problem)
{
    return json_text_string(utf8_cut(str_of(problem.message), MESSAGE_MAX));
}

json_t *kube_json_condition(const json_t *object, const char *type, bool is_true,
                            struct kube_problem why)
{
    return json_pack("{s:s, s:s, s:s, s:o, s:I}", "type", type, "status",
                     is_true ? "True" : "False", "reason", why.reason, "message", message_of(why),
                     "observedGeneration",
                     (json_int_t)json_path_int(object, "metadata.generation", 0));
}

json_t *kube_json_verdict(const json_t *object, const char *type, struct kube_problem problem)
{
    return problem.reason != NULL
               ? kube_json_condition(object, type, false, problem)
               : kube_json_condition(object, type, true, (struct kube_problem){type, ""});
}

json_t *kube_json_from_problem(struct kube_problem problem)
{
    if (problem.reason == NULL)
        return NULL;
    return json_pack("{s:s, s:o}", "reason", problem.reason, "message", message_of(problem));
}

struct kube_problem kube_json_problem(const json_t *value, const char *path)
{
    const json_t *problem = json_path_get(value, path);
    return (struct kube_problem){json_path_text_or(problem, "reason", NULL),
                                 json_path_text(problem, "message")};
}
