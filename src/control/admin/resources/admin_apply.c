/* The body is one JSON or YAML object: options, plus resource lists at the top level or in
 * "resources". */
#include "control/admin/resources/admin_apply.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/fields/checks.h"
#include "config/model/fields/fields.h"
#include "config/model/operations/hidden_values.h"
#include "config/model/suggestion.h"
#include "control/admin/admin_job.h"
#include "control/admin/admin_memory.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_exact.h"
#include "core/codec/text_encoding.h"
#include "core/codec/x509/local_ca.h"
#include "core/codec/yaml/yaml.h"
#include "state/change/apply/change_apply.h"
#include "state/change/apply/change_restored.h"

enum { SHOWN_MAX = 80, LARGE_BYTES = 256 * 1024 };

/* Options of the body, in camelCase or snake_case. */
struct options {
    struct str set;
    struct str writer;
    struct str plan;
    bool prune;
    bool allow_empty;
    bool take_over;
    bool exact;
};

struct submission {
    struct admin_job job; /* parses a large body */
    bool only_plan;
    bool is_yaml;
    struct buf text;
    json_t *body;
    struct err error; /* why body is NULL */
};

/* --- parsing the body --- */

static bool is_yaml(const struct admin_request *rq)
{
    const struct http_header *f =
        http_head_find(&rq->x->request->headers, HTTP_HEADER_CONTENT_TYPE);
    const struct str type = f != NULL ? f->value : STR("");
    if (str_contains(type, STR("yaml")))
        return true;
    return !str_contains(type, STR("json")) && !yaml_is_json(buf_str(&rq->body));
}

/* Returns the body as a new object, or NULL with e filled. */
static json_t *parse_yaml(struct str text, struct err *e)
{
    struct err syntax = {0};
    json_t *body = text_encoding_check(text, &syntax) == ERR_OK
                       ? yaml_parse(text, NULL, NULL, NULL, &syntax)
                       : NULL;
    if (json_is_object(body))
        return body;
    if (json_is_null(body))
        return json_object();
    if (body == NULL)
        (void)err_set(e, ERR_INVALID, "the body is not valid YAML: %s", syntax.msg);
    else
        (void)err_set(e, ERR_INVALID, "the body must be a map");
    json_decref(body);
    return NULL;
}

/* --- options and lists --- */

static bool read_flag(const char *name, const json_t *value, bool *ret,
                      struct model_problems *problems)
{
    if (json_is_boolean(value))
        *ret = json_is_true(value);
    else if (!json_is_null(value))
        model_problems_add(problems, name, "expected true or false");
    return true;
}

static bool read_string(const char *name, const json_t *value, struct str *ret,
                        struct model_problems *problems)
{
    if (json_is_string(value))
        *ret = json_text_str(value);
    else if (!json_is_null(value))
        model_problems_add(problems, name, "expected a string");
    return true;
}

/* Returns true, and reads the value, if name is an option. */
static bool read_option(struct options *o, const char *name, const json_t *value,
                        struct model_problems *problems)
{
    const struct {
        const char *name;
        const char *alias;
        bool *flag;
        struct str *text;
    } known[] = {
        {"set", "set", NULL, &o->set},
        {"writer", "writer", NULL, &o->writer},
        {"plan", "plan", NULL, &o->plan},
        {"prune", "prune", &o->prune, NULL},
        {"allowEmpty", "allow_empty", &o->allow_empty, NULL},
        {"takeOver", "take_over", &o->take_over, NULL},
        {"adopt", "adopt", &o->take_over, NULL},
        {"exact", "exact", &o->exact, NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (strcmp(name, known[i].name) != 0 && strcmp(name, known[i].alias) != 0)
            continue;
        return known[i].flag != NULL ? read_flag(name, value, known[i].flag, problems)
                                     : read_string(name, value, known[i].text, problems);
    }
    return strcmp(name, "$schema") == 0; /* for editors */
}

void admin_apply_check_alias(json_t *body, const char *alias, const char *name,
                             struct model_problems *problems)
{
    bool has_alias = false;
    bool has_name = false;
    json_each_member (key, value, body) {
        has_alias = has_alias || fields_is_spelling(alias, str_of(key));
        has_name = has_name || fields_is_spelling(name, str_of(key));
    }
    if (has_alias && has_name)
        model_problems_add(problems, alias, "is given twice, also as %s", name);
}

static bool is_list(struct str name)
{
    enum model_kind kind = MODEL_NAMESPACE;
    return str_ends(name, STR("s")) && model_kind_parse(str_slice(name, 0, name.len - 1), &kind);
}

static void report_unknown_key(const char *path, const char *name, struct model_problems *problems)
{
    static const char *const known[] = {
        "set",         "plan",       "prune",   "allowEmpty", "takeOver", "adopt",
        "resources",   "namespaces", "domains", "services",   "routes",   "modules",
        "collections", "documents",  "secrets", "listeners",  "exact",    "writer"};
    const struct str shown = utf8_cut(str_of(name), SHOWN_MAX);
    struct suggestion n;
    suggestion_init(&n, str_of(name));
    for (size_t i = 0; i < ARRAY_LEN(known); i++)
        suggestion_offer(&n, known[i]);
    model_problems_add_as(problems, MODEL_PROBLEM_UNKNOWN_FIELD, path, "unknown key %.*s%s%s%s",
                          STR_ARG(shown), n.best != NULL ? "; did you mean " : "",
                          n.best != NULL ? n.best : "", n.best != NULL ? "?" : "");
}

/* Copies the resource lists of object into lists. Other members are options, unless o is NULL. */
static void collect_lists(json_t *object, const char *path, struct options *o, json_t *lists,
                          struct model_problems *problems)
{
    json_each_member (name, value, object) {
        if (is_list(str_of(name)) || strcmp(name, "delete") == 0)
            json_put_shared(lists, name, value);
        else if (o == NULL || !read_option(o, name, value, problems))
            report_unknown_key(path, name, problems);
    }
}

/* Removes and returns the hidden values, or NULL. */
static json_t *take_hidden_values(json_t *body, struct model_problems *problems)
{
    json_t *values = json_incref(json_object_get(body, HIDDEN_VALUES_KEY));
    bool is_valid = values == NULL || json_is_array(values);
    json_each (value, values)
        is_valid = is_valid && json_is_string(value);
    if (!is_valid)
        model_problems_add(problems, HIDDEN_VALUES_KEY, "expected a list of strings");
    (void)json_object_del(body, HIDDEN_VALUES_KEY);
    return values;
}

/* Removes "resources" from body and returns all lists in a new object. */
static json_t *read_body(json_t *body, struct options *o, struct model_problems *problems)
{
    json_t *lists = json_object();
    json_t *inner = json_incref(json_object_get(body, "resources"));
    (void)json_object_del(body, "resources");
    json_t *hidden = take_hidden_values(body, problems);
    collect_lists(body, "", o, lists, problems);
    admin_apply_check_alias(body, "adopt", "takeOver", problems);
    if (json_is_object(inner) && json_object_size(lists) > 0) {
        model_problems_add(problems, "resources",
                           "cannot be combined with resource lists at the top level");
    } else if (json_is_object(inner)) {
        collect_lists(inner, "resources", NULL, lists, problems);
    } else if (inner != NULL && !json_is_null(inner)) {
        model_problems_add(problems, "resources", "expected a map of lists");
    }
    json_decref(inner);
    json_put(lists, HIDDEN_VALUES_KEY, hidden);
    return lists;
}

static void check_options(const struct options *o, struct model_problems *problems)
{
    struct err e = {0};
    if (o->set.len > 0 && checks_name(o->set, &e) != ERR_OK)
        model_problems_add(problems, "set", "%s", e.msg);
    if (o->writer.len > 0 && checks_name(o->writer, &e) != ERR_OK)
        model_problems_add(problems, "writer", "%s", e.msg);
    if (o->writer.len > 0 && (o->set.len > 0 || o->exact))
        model_problems_add(problems, "writer", "cannot be combined with set or exact");
    if (o->set.len == 0 && o->writer.len == 0 && o->prune)
        model_problems_add(problems, "prune", "has no effect without a set");
    if (o->set.len == 0 && o->take_over)
        model_problems_add(problems, "takeOver", "has no effect without a set");
    if (!o->prune && o->allow_empty)
        model_problems_add(problems, "allowEmpty", "has no effect without prune");
}

/* --- the response --- */

static void on_applied(void *user, const struct change_apply_result *result)
{
    struct admin_request *rq = user;
    if (!admin_request_end_change(rq))
        return;
    if (result->error.code == ERR_CHANGED)
        admin_response_precondition_failed(rq, &result->error, json_incref(result->plan), 0);
    else if (result->problems->n > 0)
        admin_response_problems(rq, result->problems);
    else if (result->error.code != ERR_OK)
        admin_response_err(rq, &result->error);
    else
        admin_response_with_warnings(rq, 200, json_incref(result->plan), result->warnings);
}

/* The control process has compared the restored state with its file by now. */
static void on_restored(void *user, const struct change_apply_result *result)
{
    const struct job_failures_entry *drift = job_failures_get(&(struct job_failures_subject){
        .job = JOB_FAILURES_FILE_DRIFT, .item = CHANGE_RESTORED_DRIFT});
    struct model_problems warnings = {0};
    struct change_apply_result extended = *result;
    if (drift != NULL) {
        model_problems_add(&warnings, "", "%.*s", STR_ARG(drift->error));
        for (size_t i = 0; i < result->warnings->n; i++) {
            const struct model_problem *p = &result->warnings->v[i];
            model_problems_add_as(&warnings, p->code, p->path, "%s", p->text);
        }
        extended.warnings = &warnings;
    }
    on_applied(user, &extended);
    model_problems_finish(&warnings);
}

void admin_apply_submit(struct admin_request *rq, struct change_apply_request *request)
{
    request->author = rq->author;
    request->roles = rq->roles;
    admin_request_begin_change(rq);
    change_apply(rq->admin->options.changes, rq->admin->options.store, request,
                 request->is_restore && !request->dry_run ? on_restored : on_applied, rq);
}

static void start(const struct submission *s, json_t *lists, const struct options *o)
{
    struct admin_request *rq = s->job.rq;
    struct change_apply_request request = {
        .lists = lists,
        .default_ns = admin_request_ns(rq),
        .set = o->set,
        .writer = o->writer,
        .prune = o->prune,
        .allow_empty = o->allow_empty,
        .adopt = o->take_over,
        .exact = o->exact,
        .plan = o->plan,
        .dry_run = s->only_plan,
        .is_large = s->job.is_slow,
        .source = STR("admin"),
    };
    admin_apply_submit(rq, &request);
}

static void parse(struct admin_job *job, struct store_read *read)
{
    struct submission *s = container_of(job, struct submission, job);
    (void)read;
    s->body = s->is_yaml ? parse_yaml(buf_str(&s->text), &s->error)
                         : admin_request_parse_object(buf_str(&s->text), &s->error);
    if (s->body != NULL && !s->is_yaml &&
        json_exact_check(buf_str(&s->text), &s->error) != ERR_OK) {
        json_decref(s->body);
        s->body = NULL;
    }
    buf_finish(&s->text);
}

/* The CLI expands sites without the server's acme.directory, which can issue their private names. */
static void prefer_acme(const json_t *domains)
{
    json_t *tags = json_pack("[s]", LOCAL_CA_TAG);
    for (size_t i = 0; i < json_array_size(domains); i++) {
        json_t *domain = json_array_get(domains, i);
        const struct str host =
            json_text_str(json_array_get(json_object_get(domain, "patterns"), 0));
        if (json_equal(json_object_get(domain, "tags"), tags) && !str_starts(host, STR("*")) &&
            json_object_get(domain, "acme") == NULL && json_object_get(domain, "cert") == NULL) {
            (void)json_object_del(domain, "tags");
            json_put_bool(domain, "acme", true);
        }
    }
    json_decref(tags);
}

static void submit(struct admin_job *job)
{
    const struct submission *s = container_of(job, struct submission, job);
    struct options o = {0};
    struct model_problems problems = {0};
    if (s->body == NULL) {
        admin_response_error(job->rq, ADMIN_CODE_INVALID_BODY, "%s", s->error.msg);
        return;
    }
    json_t *lists = read_body(s->body, &o, &problems);
    if (job->rq->admin->options.has_private_acme)
        prefer_acme(json_object_get(lists, "domains"));
    check_options(&o, &problems);
    if (problems.n > 0)
        admin_response_problems(job->rq, &problems);
    else
        start(s, lists, &o);
    model_problems_finish(&problems);
    json_decref(lists);
}

static void destroy(struct admin_job *job)
{
    struct submission *s = container_of(job, struct submission, job);
    buf_finish(&s->text);
    json_decref(s->body);
    free(s);
}

static void run(struct admin_request *rq, bool only_plan)
{
    const bool yaml = rq->body.len > 0 && is_yaml(rq);
    rq->has_lists = true;
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE)) ||
        !(yaml ? admin_memory_admit_yaml(rq) : admin_memory_admit_json(rq)))
        return;
    struct submission *s = mem_alloc(sizeof(*s));
    *s = (struct submission){.job = {.work = parse,
                                     .respond = submit,
                                     .destroy = destroy,
                                     .is_slow = rq->body.len > LARGE_BYTES,
                                     .rq = rq},
                             .only_plan = only_plan,
                             .is_yaml = yaml};
    admin_request_take_body(rq, &s->text);
    if (s->job.is_slow) {
        admin_job_start(rq, &s->job);
        return;
    }
    parse(&s->job, NULL);
    submit(&s->job);
    destroy(&s->job);
}

void admin_apply_plan(struct admin_request *rq)
{
    run(rq, true);
}

void admin_apply_run(struct admin_request *rq)
{
    run(rq, false);
}
