#include "script/host/resource_json.h"

#include "config/model/operations/hidden_fields.h"
#include "config/model/routes/backends.h"
#include "core/codec/json/json_access.h"

static bool put(struct buf *b, const struct model_resource *r, bool is_foreign)
{
    json_t *object = model_encode(r, MODEL_TO_MODULE);
    if (is_foreign)
        object = hidden_fields_hide_in(r, object);
    const bool fits = json_text_write(b, object);
    json_decref(object);
    return fits;
}

bool resource_json_route(struct buf *b, const struct model_route *r)
{
    struct model_resource shown = {.kind = MODEL_ROUTE, .route = *r};
    shown.route.forwarding.backends = backends_without_policies(r); /* modules see no policies */
    const bool fits = put(b, &shown, false);
    json_decref(shown.route.forwarding.backends);
    return fits;
}

bool resource_json_service(struct buf *b, const struct model_service *s, const char *ns)
{
    if (s == NULL)
        return buf_add(b, STR("null"));
    struct model_resource shown = {.kind = MODEL_SERVICE, .service = *s};
    const bool is_foreign = !str_eq(str_of(s->ns), str_of(ns));
    if (is_foreign) {
        shown.service.shared_with = (struct model_strings){0};
        shown.service.tags = (struct model_strings){0};
    }
    return put(b, &shown, is_foreign);
}

bool resource_json_namespace(struct buf *b, const char *name)
{
    json_t *object = json_object();
    json_put_str(object, "name", str_of(name));
    const bool fits = json_text_write(b, object);
    json_decref(object);
    return fits;
}
