#include "state/change/change_secrets.h"

#include "config/model/fields/fields.h"
#include "config/model/operations/hidden_fields.h"
#include "core/codec/json/json.h"
#include "core/credentials/credential.h"
#include "state/change/change_part.h"
#include "state/commit/writer_records.h"

#define SYSTEM_ENTRY STR("entry\0\0")
#define INIT_HASH    STR("init\0")

/* Returns the field's value; "group.name" is inside an object. */
static const json_t *value_of(const json_t *resource, const char *name)
{
    const char *dot = strchr(name, '.');
    return dot == NULL
               ? json_object_get(resource, name)
               : json_object_get(json_object_getn(resource, name, (size_t)(dot - name)), dot + 1);
}

bool change_secrets_has_redacted(enum model_kind kind, const json_t *resource)
{
    const struct fields_table table = fields_of(kind);
    for (size_t i = 0; i < table.n; i++) {
        if (table.v[i].output != FIELDS_REDACTED)
            continue;
        const json_t *value = value_of(resource, table.v[i].name);
        const bool is_empty = json_is_string(value) && json_string_length(value) == 0;
        if (resource == NULL || (value != NULL && !is_empty))
            return true;
    }
    return false;
}

bool change_secrets_in_document(const struct model_ref *ref, const json_t *document)
{
    return ref->kind == MODEL_DOCUMENT && str_starts(ref->name, STR(CREDENTIAL_USER)) &&
           (document == NULL ||
            json_text_member(json_object_get(document, "data"), "password").len > 0);
}

bool change_secrets_in_resource(enum model_kind kind, const json_t *resource)
{
    return change_secrets_has_redacted(kind, resource) || hidden_fields_has_stored(kind, resource);
}

bool change_secrets_in_value(struct str key, struct str text)
{
    struct model_ref ref;
    /* All system entries, so that a new kind is covered without being listed. */
    if (str_starts(key, SYSTEM_ENTRY))
        return true;
    /* The hash of a file, of an entry or of a field would confirm a guessed secret. */
    if (str_starts(key, INIT_HASH))
        return !str_eq(text, WRITER_RECORDS_TOMBSTONE);
    if (!model_key_parse_all(key, &ref) ||
        (!change_secrets_has_redacted(ref.kind, NULL) && !hidden_fields_exist_in(ref.kind) &&
         !change_secrets_in_document(&ref, NULL)))
        return false;
    json_t *resource = json_text_parse(text, NULL);
    const bool found = change_secrets_in_resource(ref.kind, resource) ||
                       change_secrets_in_document(&ref, resource);
    json_decref(resource);
    return found;
}

void change_secrets_mask(const struct change_part *parts, size_t n, struct change_result *result)
{
    struct hidden_values values;
    if (result->problems.n + result->warnings.n == 0)
        return;
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++) {
        if (parts[i].resource != NULL)
            hidden_fields_list(parts[i].resource, list);
        if (parts[i].before != NULL)
            hidden_fields_list(parts[i].before, list);
    }
    hidden_values_init(&values, list);
    for (size_t i = 0; i < result->problems.n; i++)
        hidden_values_mask(&values, result->problems.v[i].text);
    for (size_t i = 0; i < result->warnings.n; i++)
        hidden_values_mask(&values, result->warnings.v[i].text);
    hidden_values_finish(&values);
    json_decref(list);
}
