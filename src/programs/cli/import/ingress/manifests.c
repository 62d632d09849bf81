#include "programs/cli/import/ingress/manifests.h"

#include "core/codec/base64.h"
#include "core/codec/json/json_path.h"
#include "core/codec/yaml/yaml.h"
#include "programs/cli/term/value_file.h"

bool manifests_detect(const json_t *value)
{
    return json_is_string(json_object_get(value, "apiVersion")) &&
           json_is_string(json_object_get(value, "kind"));
}

/* Templates often leave empty documents. */
static json_t *list_of(const json_t *documents)
{
    json_t *items = json_array();
    bool are_objects = true;
    json_each (document, documents) {
        if (!json_is_null(document))
            json_push_shared(items, document);
        are_objects = are_objects && (json_is_null(document) || manifests_detect(document));
    }
    if (are_objects && json_array_size(items) > 0)
        return json_pack("{s:s, s:s, s:o}", "apiVersion", "v1", "kind", "List", "items", items);
    json_decref(items);
    return NULL;
}

static json_t *parse(struct str text, struct err *e)
{
    json_t *value = value_file_parse(text, e);
    if (value != NULL)
        return value;
    json_auto_t *documents = yaml_parse_documents(text, e);
    return list_of(documents);
}

json_t *manifests_read(const char *path, struct err *e)
{
    return value_file_read_with(path, parse, e);
}

static void encode_string_data(json_t *secret)
{
    json_each_member (key, value, json_object_get(secret, "stringData")) {
        struct buf b;
        buf_init(&b, 2 * json_string_length(value) + 4);
        if (base64_encode(&b, json_text_str(value)))
            json_put_str(json_ensure_object(secret, "data"), key, buf_str(&b));
        buf_finish(&b);
    }
}

static void add_object(json_t *objects, const json_t *given, const char *default_kind)
{
    if (!json_is_object(given))
        return;
    json_t *object = json_deep_copy(given);
    if (json_path_get(object, "kind") == NULL)
        json_put_string(object, "kind", default_kind);
    if (json_path_text(object, "metadata.namespace")[0] == '\0')
        json_put_string(json_ensure_object(object, "metadata"), "namespace", "default");
    encode_string_data(object);
    json_push(objects, object);
}

/* The items of the API server's own IngressList have no kind. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the Lists, which the parser limits */
static void add_all(json_t *objects, const json_t *value)
{
    if (!json_is_array(json_object_get(value, "items"))) {
        add_object(objects, value, NULL);
        return;
    }
    json_each (item, json_object_get(value, "items")) {
        if (json_path_is(value, "kind", "IngressList"))
            add_object(objects, item, "Ingress");
        else
            add_all(objects, item);
    }
}

json_t *manifests_objects(const json_t *value)
{
    json_t *objects = json_array();
    add_all(objects, value);
    return objects;
}
