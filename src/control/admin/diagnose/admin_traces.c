/* Each node records up to the session's count. A read joins their requests, keeps the first, and
 * stops the nodes that still record once there are enough. */
#include "control/admin/diagnose/admin_traces.h"

#include "config/model/roles.h"
#include "control/admin/admin_response.h"
#include "control/admin/diagnose/node_gather.h"
#include "control/admin/diagnose/source_objects.h"
#include "control/admin/diagnose/trace_input.h"
#include "control/admin/diagnose/trace_sessions.h"
#include "control/admin/module_labels.h"
#include "control/admin/resources/admin_stored.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"

static bool may_trace(const struct admin_request *rq, struct str ns)
{
    return (str_eq(ns, STR("*")) ? roles_everywhere(rq->roles) : roles_in(rq->roles, ns)) >=
           ROLES_EDITOR;
}

/* Returns false after responding. */
static bool check_role(struct admin_request *rq, struct str ns)
{
    if (may_trace(rq, ns))
        return true;
    admin_response_error(rq, ADMIN_CODE_ROLE_REQUIRED,
                         "tracing requests needs the role editor in namespace %.*s", STR_ARG(ns));
    return false;
}

bool admin_traces_authorize(struct admin_request *rq)
{
    struct err e = {0};
    if (roles_check_anywhere(rq->roles, ROLES_EDITOR, "trace requests", &e) == ERR_OK)
        return true;
    admin_response_err(rq, &e);
    return false;
}

/* --- starting --- */

static bool check_target(struct admin_request *rq, const struct node_traces_session *s)
{
    struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = str_of(s->ns)};
    if (s->route[0] != '\0')
        ref = (struct model_ref){.kind = MODEL_ROUTE, .ns = ref.name, .name = str_of(s->route)};
    else if (strcmp(s->ns, "*") == 0)
        return true;
    return admin_stored_require(rq, &ref);
}

/* Returns false after responding. */
static bool read_options(struct admin_request *rq, struct node_traces_session *s)
{
    struct model_problems problems = {0};
    const struct str ns = admin_request_ns(rq);
    json_t *body = admin_request_object(rq);
    if (body == NULL)
        return false;
    if (json_object_get(body, "namespace") == NULL && ns.len > 0)
        json_put_str(body, "namespace", ns);
    trace_input_read(body, s, &problems);
    json_decref(body);
    const bool ok = problems.n == 0 && s->ns[0] != '\0';
    if (problems.n > 0)
        admin_response_problems(rq, &problems);
    else if (!ok)
        admin_response_error(rq, ADMIN_CODE_NAMESPACE_REQUIRED, "namespace is required");
    model_problems_finish(&problems);
    return ok;
}

static void reply_started(struct admin_request *rq, const struct admin_node_call_result *others)
{
    node_gather_reply(rq, 201, json_incref(json_object_get(rq->local_result, "session")), 0,
                      others);
}

void admin_traces_start(struct admin_request *rq)
{
    struct node_traces_session s;
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE)) || !read_options(rq, &s) ||
        !check_role(rq, str_of(s.ns)) || !check_target(rq, &s))
        return;
    json_t *args = json_pack("{s:o, s:o, s:o}", "id", trace_sessions_make_id(), "author",
                             json_text_string(rq->author), "options", trace_input_write(&s));
    json_t *local = node_gather_run(rq, trace_sessions_start, args);
    const struct str caller = rq->author.len > 0 ? rq->author : str_of(rq->x->peer.address);
    if (local != NULL) {
        log_info("admin", "a trace of %s/%s was started by %.*s", s.ns,
                 s.route[0] != '\0' ? s.route : "*", STR_ARG(caller));
    }
    node_gather_start(rq, &(struct admin_node_call_spec){.name = "trace-start", .args = args},
                      local, reply_started);
}

/* --- reading --- */

static int newest_first(const json_t *a, const json_t *b)
{
    return str_cmp(json_text_member(b, "startedAt"), json_text_member(a, "startedAt"));
}

void admin_traces_list(struct admin_request *rq)
{
    if (!admin_traces_authorize(rq) ||
        !admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE)))
        return;
    const struct str scope = admin_request_scope(rq);
    json_t *list = trace_sessions_list(rq->admin->options.node);
    for (size_t i = json_array_size(list); i-- > 0;) {
        const struct str ns = json_text_member(json_array_get(list, i), "namespace");
        if (!may_trace(rq, ns) || (scope.len > 0 && !str_eq(scope, ns)))
            (void)json_array_remove(list, i);
    }
    node_gather_sort(list, newest_first);
    admin_response_list(rq, list, json_array_size(list));
}

static json_t *args_of(const struct admin_request *rq, bool stops)
{
    return json_pack("{s:o, s:b}", "id", json_text_string(rq->parts[0]), "stop", (int)stops);
}

static void ignore_result(void *user, const struct admin_node_call_result *result)
{
    (void)user;
    (void)result;
}

static void stop_everywhere(struct admin_request *rq)
{
    const struct admin_options *o = &rq->admin->options;
    json_t *args = args_of(rq, true);
    json_decref(node_gather_run(rq, trace_sessions_read, args));
    (void)admin_node_call_start(&o->cluster, o->store,
                                &(struct admin_node_call_spec){.name = "trace-read", .args = args},
                                ignore_result, NULL);
}

static bool is_recording(const json_t *session)
{
    return str_eq(json_text_member(session, "state"), STR("recording"));
}

/* Returns the session of a node that still records, or else of any. It is borrowed, or NULL. */
static json_t *session_of(const struct admin_request *rq,
                          const struct admin_node_call_result *others)
{
    json_t *session = json_object_get(rq->local_result, "session");
    json_each_member (node, result, others->results) {
        json_t *other = json_object_get(result, "session");
        if (session == NULL || (is_recording(other) && !is_recording(session)))
            session = other;
    }
    return session;
}

/* A node's own order decides among requests that began in the same millisecond. */
static int oldest_first(const json_t *a, const json_t *b)
{
    return str_cmp(json_text_member(a, "time"), json_text_member(b, "time"));
}

static bool is_stop(const struct admin_request *rq)
{
    return str_eq(rq->x->request->method, STR("DELETE"));
}

static void reply_not_found(struct admin_request *rq)
{
    admin_response_error(rq, ADMIN_CODE_NOT_FOUND, "trace %.*s does not exist or is no longer kept",
                         STR_ARG(rq->parts[0]));
}

static void reply(struct admin_request *rq, const struct admin_node_call_result *others)
{
    json_t *session = session_of(rq, others);
    if (session == NULL) {
        reply_not_found(rq);
        return;
    }
    if (!check_role(rq, json_text_member(session, "namespace")))
        return;
    const size_t count = (size_t)json_get_int(session, "count");
    json_t *requests = node_gather_items(rq, others);
    node_gather_sort(requests, oldest_first);
    while (json_array_size(requests) > count)
        (void)json_array_remove(requests, count);
    source_objects_add(rq->admin->options.store, requests);
    module_labels_add_all(rq->admin->options.store, requests);
    const bool is_complete = json_array_size(requests) == count;
    if (is_recording(session) && (is_complete || is_stop(rq)))
        stop_everywhere(rq);
    if (is_complete || (is_recording(session) && is_stop(rq)))
        json_put_string(session, "state", is_complete ? "complete" : "stopped");
    json_put_int(session, "recorded", (json_int_t)json_array_size(requests));
    json_put(session, "requests", requests);
    node_gather_reply(rq, 200, json_incref(session), 0, others);
}

/* A node that started after the session learns its namespace only from the others. Until then it
 * cannot authorize a stop. */
static void read_session(struct admin_request *rq)
{
    if (rq->part_count != 1) {
        reply_not_found(rq);
        return;
    }
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NODES)))
        return;
    json_t *args = args_of(rq, false);
    json_t *local = node_gather_run(rq, trace_sessions_read, args);
    const json_t *session = json_object_get(local, "session");
    if (session != NULL && !check_role(rq, json_text_member(session, "namespace"))) {
        json_decref(local);
        local = NULL;
    } else if (session != NULL && is_stop(rq)) {
        json_put_bool(args, "stop", true);
        json_decref(local);
        local = node_gather_run(rq, trace_sessions_read, args);
    }
    const struct admin_node_call_spec spec = {
        .name = "trace-read", .args = args, .is_optional = !is_stop(rq)};
    node_gather_start(rq, &spec, local, reply);
}

void admin_traces_get(struct admin_request *rq)
{
    if (admin_traces_authorize(rq))
        read_session(rq);
}

void admin_traces_stop(struct admin_request *rq)
{
    read_session(rq);
}
