#include "config/model/declared_secrets.h"

#include "config/model/fields/fields.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

static json_t *namespace_of(const json_t *entry)
{
    json_t *ns = fields_member(entry, "namespace");
    return ns != NULL ? ns : fields_member(entry, "NamespaceName");
}

bool declared_secrets_is_entry(const json_t *entry)
{
    return json_is_string(fields_member(entry, "name")) && fields_member(entry, "data") == NULL &&
           (namespace_of(entry) == NULL || json_is_string(namespace_of(entry)));
}

struct model_ref declared_secrets_ref(const json_t *entry)
{
    const struct str ns = json_text_str(namespace_of(entry));
    return (struct model_ref){.kind = MODEL_SECRET,
                              .ns = ns.len > 0 ? ns : STR("default"),
                              .name = json_text_str(fields_member(entry, "name"))};
}

json_t *declared_secrets_of(const json_t *entries)
{
    json_auto_t *declared = json_object();
    json_each (entry, entries) {
        const struct model_ref ref = declared_secrets_ref(entry);
        if (declared_secrets_is_entry(entry))
            json_put_bool(json_ensure_object(declared, ref.ns.p), ref.name.p, true);
    }
    return json_object_size(declared) > 0 ? json_incref(declared) : NULL;
}

bool declared_secrets_has(const json_t *declared, const struct model_ref *ref)
{
    return declared != NULL && ref->kind == MODEL_SECRET &&
           json_object_getn(json_object_getn(declared, ref->ns.p, ref->ns.len), ref->name.p,
                            ref->name.len) != NULL;
}

char *declared_secrets_advice(const struct model_ref *ref)
{
    const bool is_default = str_eq(ref->ns, STR("default"));
    return mem_printf("the server has no value for the secret %.*s; run dgate secret create %.*s "
                      "%s%.*s%sdata@=-%s",
                      STR_ARG(ref->name), STR_ARG(ref->name), is_default ? "" : "-n ",
                      is_default ? 0 : (int)ref->ns.len, ref->ns.p, is_default ? "" : " ",
                      is_default ? "" : ", after dgate namespace create if that is new");
}
