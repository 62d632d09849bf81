#include "control/admin/status/admin_log_filter.h"

#include "control/admin/admin_authz.h"
#include "control/admin/admin_query.h"
#include "control/admin/admin_response.h"
#include "control/admin/module_labels.h"
#include "core/base/mem.h"
#include "core/codec/url.h"
#include "state/change/stored_resource.h"

enum { MODULES_MAX = 100 }; /* each one is compared with each line of the journal */

/* Returns NULL if the parameter is absent. */
static char *copy_param(const struct admin_request *rq, enum admin_request_param id)
{
    const struct str text = admin_request_param(rq, id);
    return text.len > 0 ? mem_dup(text.p, text.len) : NULL;
}

/* The "module" parameter may be repeated. */
static void read_modules(const struct admin_request *rq, struct model_strings *ret)
{
    struct str path = {0};
    struct str query = {0};
    bool has_query = false;
    struct buf name;
    url_split_target(rq->x->request->target, &path, &query, &has_query);
    buf_init(&name, query.len + 1);
    while (admin_query_next_value(&query, STR("module"), &name) == ADMIN_QUERY_FOUND) {
        if (name.len > 0)
            vec_push(ret, mem_dup(buf_str(&name).p, name.len));
        buf_clear(&name);
    }
    buf_finish(&name);
}

/* A search for the modules that sites have made of a file. */
struct search {
    const struct admin_request *rq;
    const char *ns; /* NULL: any */
    struct str path;
    struct model_strings *names;
};

static bool on_module(void *user, struct str key, struct str value)
{
    struct search *s = user;
    struct model_ref ref;
    if (model_key_parse(key, &ref) && (s->ns == NULL || str_eq(ref.ns, str_of(s->ns))) &&
        admin_authz_can_list(s->rq, key) &&
        (str_eq(ref.name, s->path) || module_labels_is_file(value, s->path)))
        vec_push(s->names, mem_dup(ref.name.p, ref.name.len));
    return true;
}

/* Replaces each path by the names of its modules. */
static void resolve_paths(const struct admin_request *rq, struct journal_filter *f)
{
    struct store_read *read = NULL;
    struct err e = {0};
    struct model_strings names = {0};
    if (f->modules.n == 0 || store_read_begin(rq->admin->options.store, &read, &e) != ERR_OK)
        return;
    for (size_t i = 0; i < f->modules.n; i++) {
        const struct str given = str_of(f->modules.v[i]);
        const size_t before = names.n;
        struct search s = {rq, f->ns, str_skip(given, str_starts(given, STR("./")) ? 2 : 0),
                           &names};
        if (str_contains(given, STR(".")))
            stored_resource_each_of_kind(read, MODEL_MODULE, on_module, &s);
        if (names.n == before)
            vec_push(&names, mem_dup(given.p, given.len));
    }
    store_read_close(read);
    model_strings_finish(&f->modules);
    f->modules = names;
}

bool admin_log_filter_read(struct admin_request *rq, struct journal_filter *ret)
{
    const struct str level = admin_request_param(rq, ADMIN_REQUEST_LEVEL);
    const struct str since = admin_request_param(rq, ADMIN_REQUEST_SINCE);
    const struct str grep = admin_request_param(rq, ADMIN_REQUEST_GREP);
    struct err e = {0};
    const bool all = str_eq(admin_request_param(rq, ADMIN_REQUEST_NAMESPACE), STR("*"));
    *ret = (struct journal_filter){.ns = all ? NULL : copy_param(rq, ADMIN_REQUEST_NAMESPACE),
                                   .route = copy_param(rq, ADMIN_REQUEST_ROUTE),
                                   .request = copy_param(rq, ADMIN_REQUEST_REQUEST)};
    read_modules(rq, &ret->modules);
    if (ret->modules.n > MODULES_MAX) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "the query may name up to %d modules", MODULES_MAX);
    } else if (level.len > 0 && !log_level_parse(level, &ret->level)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "level must be debug, info, warn or error");
    } else if (since.len > 0 && journal_filter_since(ret, since, &e) != ERR_OK) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER, "since %s", e.msg);
    } else if (grep.len > 0 && journal_filter_grep(ret, grep, &e) != ERR_OK) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER, "grep: %s", e.msg);
    } else {
        resolve_paths(rq, ret);
        return true;
    }
    return false;
}
