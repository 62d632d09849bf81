#include "programs/runtime/memory_schema.h"

#include "core/codec/json/json_access.h"
#include "programs/runtime/compiler_client.h"
#include "programs/runtime/server_mode.h"

static bool has_schema(const json_t *schema)
{
    return schema != NULL && !json_is_null(schema);
}

static bool reject(const char *label, const char *what, struct str text, struct err *e)
{
    (void)err_set(e, ERR_INVALID, "%s: %s%.*s", label, what, STR_ARG(text));
    return false;
}

static bool fail(const char *label, const struct err *cause, struct err *e)
{
    if (cause->code == ERR_TIMEOUT) {
        (void)err_set(e, ERR_TIMEOUT, "%s: validating timed out (limits.validate_timeout_ms)",
                      label);
    } else {
        (void)err_set(e, cause->code, "%s: the schema cannot be applied: %s", label, cause->msg);
    }
    return false;
}

/* Reports the first problem in the validator's response, as a server does for a module. */
static bool check_response(const json_t *response, const char *label, bool is_document,
                           struct err *e)
{
    const json_t *problem = json_array_get(json_object_get(response, "problems"), 0);
    const struct str text = json_text_member(problem, "text");
    if (!json_get_bool(response, "ok"))
        return reject(label, "the schema cannot be applied: ", text, e);
    if (problem == NULL)
        return true;
    const bool of_schema = json_object_get(problem, "document") == NULL;
    return reject(label, of_schema && is_document ? "the collection's " : "", text, e);
}

/* Validates data, or only the schema if data is NULL. */
static bool validate(const struct memory_schema *s, const struct model_ref *ref,
                     const json_t *schema, const json_t *data, struct err *e)
{
    char label[MODEL_LABEL_SIZE];
    struct err cause = {.code = ERR_UNAVAILABLE, .msg = "the validator is not available"};
    model_ref_label(ref, label);
    json_t *documents = json_array();
    if (data != NULL)
        json_push(documents, json_deep_copy(data));
    json_t *request = json_pack("{s:b, s:i, s:o, s:o}", "jsonSchema", 1, "id", 1, "schema",
                                json_deep_copy(schema), "documents", documents);
    json_t *response = NULL;
    if (s->validator != NULL)
        response = compiler_client_call(s->validator, request, &cause);
    else
        json_decref(request);
    const bool ok = response != NULL ? check_response(response, label, data != NULL, e)
                                     : fail(label, &cause, e);
    json_decref(response);
    return ok;
}

bool memory_schema_check_collection(const struct memory_schema *s, const struct model_collection *c,
                                    struct err *e)
{
    const struct model_ref ref = {
        .kind = MODEL_COLLECTION, .ns = str_of(c->ns), .name = str_of(c->name)};
    if (!has_schema(c->schema))
        return true;
    if (json_dumpb(c->schema, NULL, 0, JSON_COMPACT | JSON_ENCODE_ANY) <= s->schema_max)
        return validate(s, &ref, c->schema, NULL, e);
    (void)err_set(e, ERR_INVALID, "schema: it has more than %zu bytes (limits.schema_max)",
                  s->schema_max);
    return false;
}

bool memory_schema_check_options(const struct memory_schema *s, const json_t *schema,
                                 const char *module, const json_t *options, struct err *e)
{
    const struct model_ref ref = {
        .kind = MODEL_MODULE, .ns = str_of(server_mode_namespace()), .name = str_of(module)};
    return !has_schema(schema) ||
           (validate(s, &ref, schema, NULL, e) && validate(s, &ref, schema, options, e));
}

bool memory_schema_check_document(const struct memory_schema *s, const json_t *schema,
                                  const struct model_document *d, struct err *e)
{
    const struct model_ref ref = {.kind = MODEL_DOCUMENT,
                                  .ns = str_of(d->ns),
                                  .collection = str_of(d->collection),
                                  .name = str_of(d->id)};
    return !has_schema(schema) || validate(s, &ref, schema, d->data, e);
}
