#include "control/admin/ops/admin_encryption.h"

#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "core/codec/json/json_access.h"
#include "state/store/store_encryption.h"

static json_t *id_or_null(const char *id)
{
    return id[0] != '\0' ? json_text_string(str_of(id)) : json_null();
}

json_t *admin_encryption_describe(const struct admin_node_env *env, const json_t *args,
                                  struct err *e)
{
    struct store_read *read = NULL;
    struct err problem = {0};
    (void)args;
    if (store_read_begin(admin_options_node_state(env), &read, e) != ERR_OK)
        return NULL;
    const struct keyring_id active = store_encryption_active(read);
    if (store_read_end(read, e) != ERR_OK)
        return NULL;
    const struct keyring *keys = store_keys(admin_options_node_state(env));
    json_t *ids = json_array();
    for (size_t i = 0; i < keys->n; i++)
        json_push(ids, json_string(keys->v[i].id.text));
    if (strcmp(active.text, env->wanted_key) != 0 &&
        store_encryption_check_space(admin_options_node_state(env), &problem) == ERR_OK &&
        !env->are_keys_settled(env->user)) {
        (void)err_set(&problem, ERR_UNAVAILABLE,
                      "processes from before the reload still run, until their requests end or "
                      "limits.drain_timeout_ms has passed");
    }
    return json_pack("{s:o, s:o, s:o, s:s*}", "keyId", id_or_null(active.text), "wantedKeyId",
                     id_or_null(env->wanted_key), "keyIds", ids, "problem",
                     problem.code != ERR_OK ? problem.msg : NULL);
}

static json_t *row_of(const char *node, json_t *description)
{
    json_t *row = json_pack("{s:s}", "node", node);
    (void)json_object_update(row, description);
    return row;
}

/* Returns a new array with a row for each node, this one first. */
static json_t *list_nodes(const struct admin_node_env *env,
                          const struct admin_node_call_result *result)
{
    struct err e = {0};
    const char *node = NULL;
    json_t *one = admin_encryption_describe(env, NULL, &e);
    if (one == NULL)
        one = json_pack("{s:o}", "error", json_text_string(str_of(e.msg)));
    json_t *rows = json_pack("[o]", row_of(result->self != NULL ? result->self : "local", one));
    json_decref(one);
    json_object_foreach(result->results, node, one)
    {
        json_push(rows, row_of(node, one));
    }
    (void)json_array_extend(rows, result->missing);
    return rows;
}

/* Returns NULL if the node is ready to switch to the wanted key. */
static json_t *blocker_of(const json_t *row, const char *wanted)
{
    const char *node = json_get_string(row, "node");
    const char *own = json_get_string(row, "wantedKeyId");
    if (json_get_string(row, "error") != NULL)
        return json_sprintf("node %s: %s", node, json_get_string(row, "error"));
    if (own == NULL && wanted[0] != '\0')
        return json_sprintf("node %s: it has no key, or storage.decrypt is set", node);
    if (own != NULL && strcmp(own, wanted) != 0) {
        return json_sprintf("node %s: its first key is %s, not %s", node, own,
                            wanted[0] != '\0' ? wanted : "none");
    }
    return json_get_string(row, "problem") != NULL
               ? json_sprintf("node %s: %s", node, json_get_string(row, "problem"))
               : NULL;
}

static json_t *blockers_of(const json_t *rows, const char *wanted)
{
    json_t *all = json_array();
    json_each (row, rows)
        json_push(all, blocker_of(row, wanted));
    return all;
}

json_t *admin_encryption_blockers(const struct admin_node_env *env,
                                  const struct admin_node_call_result *result)
{
    json_t *rows = list_nodes(env, result);
    json_t *all = blockers_of(rows, env->wanted_key);
    json_decref(rows);
    return all;
}

/* Returns the key that some node wants instead of the active one, or NULL. */
static const char *pending_key(const json_t *rows)
{
    json_each (row, rows) {
        const json_t *wanted = json_object_get(row, "wantedKeyId");
        if (wanted != NULL && !json_equal(wanted, json_object_get(row, "keyId")))
            return json_is_string(wanted) ? json_string_value(wanted) : "";
    }
    return NULL;
}

static void reply(struct admin_request *rq, const struct admin_node_call_result *result)
{
    json_t *rows = list_nodes(rq->admin->options.local, result);
    json_t *active = json_object_get(json_array_get(rows, 0), "keyId");
    const char *pending = pending_key(rows);
    const char *state = json_is_string(active) ? "encrypted" : "off";
    json_t *data = json_pack(
        "{s:s, s:O?, s:o, s:o}", "state", pending != NULL ? "pending" : state, "keyId", active,
        "waitingFor", pending != NULL ? blockers_of(rows, pending) : json_array(), "nodes", rows);
    json_t *body = json_pack("{s:o, s:i, s:b}", "data", data, "status_code", 200, "success", 1);
    admin_node_call_report(body, result, "the keys are unknown for");
    admin_response_json(rq, 200, NULL, body);
}

void admin_encryption_get(struct admin_request *rq)
{
    if (!admin_request_allow_params(rq, 0))
        return;
    const struct admin_node_call_spec spec = {
        .name = "encryption", .args = json_object(), .is_optional = true};
    admin_node_call_for(rq, &spec, reply);
}
