/* Any error rejects the whole document: with a misspelled "expires", its key would never expire. */
#include "control/kube/extensions/credential_document.h"

#include "config/model/routes/rate.h"
#include "control/kube/kube_json.h"
#include "control/kube/kube_name.h"
#include "core/base/container.h"
#include "core/base/now.h"
#include "core/codec/json/json_path.h"
#include "core/codec/yaml/yaml.h"
#include "core/credentials/credential.h"
#include "core/credentials/password_hash.h"

enum { TEXT_MAX = 16 * 1024, SUFFIX_LENGTH = sizeof(".yaml") - 1 };

bool credential_document_is_entry(const char *entry)
{
    return str_ends(str_of(entry), STR(".yaml")) || str_ends(str_of(entry), STR(".json"));
}

static bool is_key(json_t *value)
{
    return str_trim(json_text_str(value)).len > 0 &&
           strpbrk(json_string_value(value), "\r\n") == NULL;
}

static bool is_hash(json_t *value)
{
    return password_hash_is_verifiable(json_text_str(value));
}

static bool is_name(json_t *value)
{
    return model_name_valid(json_text_str(value), MODEL_NAME_MAX);
}

static bool is_group_list(json_t *value)
{
    json_each (group, value) {
        if (!is_name(json_text_unconst(group)) || strchr(json_string_value(group), ',') != NULL)
            return false;
    }
    return json_is_array(value);
}

static bool is_time(json_t *value)
{
    int64_t ms = 0;
    return now_parse_rfc3339(json_text_str(value), NOW_PARSE_DATE, &ms);
}

static bool is_rate(json_t *value)
{
    return json_integer_value(value) > 0 && json_integer_value(value) <= RATE_REQUESTS_MAX;
}

static bool is_amount(const json_t *value)
{
    return json_is_number(value) && json_number_value(value) >= 0;
}

static bool is_quota(json_t *value)
{
    bool ok = is_amount(value) || json_object_size(value) > 0;
    json_each_member (name, limit, value)
        ok = ok && is_amount(limit);
    return ok;
}

static const struct {
    const char *name;
    bool (*is_valid)(json_t *value);
    const char *error;
} FIELDS[] = {
    {"key", is_key, "key must be a string of one line"},
    {"password", is_hash, "password must be a bcrypt, yescrypt, SHA-2, $apr1$, $1$ or {SHA} hash"},
    {"caller", is_name, "caller must be a string of 1 to 100 bytes"},
    {"groups", is_group_list, "groups must be a list of names without commas"},
    {"expires", is_time, "expires must be a date or time, such as 2027-01-31T12:00:00Z"},
    {"limitKey", is_name, "limitKey must be a string of 1 to 100 bytes"},
    {"rateLimit", is_rate, "rateLimit must be an integer from 1 to 1000000"},
    {"quota", is_quota, "quota must be a limit, or limits by quota name"},
};

/* The name of an unknown field is not quoted, because it may be a key. */
static const char *check(const json_t *document)
{
    size_t known = 0;
    if (!json_is_object(document))
        return "it must be a YAML or JSON object of at most 16 KiB";
    for (size_t i = 0; i < ARRAY_LEN(FIELDS); i++) {
        json_t *value = json_object_get(document, FIELDS[i].name);
        if (value != NULL && !FIELDS[i].is_valid(value))
            return FIELDS[i].error;
        known += value != NULL;
    }
    if (known < json_object_size(document))
        return "it has a field other than key, password, caller, groups, expires, limitKey, "
               "rateLimit and quota";
    if ((json_object_get(document, "key") == NULL) ==
        (json_object_get(document, "password") == NULL))
        return "it needs either key or password";
    return NULL;
}

static void rename_quotas(struct kube_run *t, json_t *document, const char *policy_ns)
{
    if (!json_is_object(json_object_get(document, "quota")))
        return;
    json_t *renamed = json_object();
    json_each_member (name, limit, json_object_get(document, "quota"))
        json_put_shared(renamed, kube_name_quota(t, name, policy_ns, kube_run_key(t).ns), limit);
    json_put(document, "quota", renamed);
}

struct credential_document credential_document_read(struct kube_run *t, struct kube_key secret,
                                                    const char *entry)
{
    const struct str text = str_of(kube_json_data(t, secret, entry));
    const struct str stem = {entry, strlen(entry) - SUFFIX_LENGTH};
    char id[CREDENTIAL_ID_SIZE];
    struct err e = {0}; /* it may quote the key */
    json_t *document = NULL;
    if (text.len <= TEXT_MAX)
        document = kube_run_hold(t, yaml_parse(text, NULL, NULL, NULL, &e));
    if (json_is_object(document) && json_object_get(document, "caller") == NULL)
        json_put_str(document, "caller", stem);
    struct credential_document d = {.data = document, .error = check(document)};
    if (d.error != NULL)
        return d;
    const struct str key = str_trim(json_text_member(document, "key"));
    d.id = key.len > 0
               ? kube_run_format(t, "%s", credential_id(key, id).p)
               : kube_run_format(t, CREDENTIAL_USER "%s", json_path_text(document, "caller"));
    (void)json_object_del(document, "key");
    rename_quotas(t, document, secret.ns);
    return d;
}
