#include "proxy/request/modules/base/module_error.h"

#include "core/shm/node_logs.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/modules/base/module_state.h"
#include "proxy/request/observe/proxy_trace.h"
#include "proxy/request/proxy_error.h"

/* Removes the leading source location from *text and returns it. If it lies in a module that the
 * failed one imports, that module becomes the file. A load error names its module only in the
 * location, so *module is set from it. */
static struct source_location take_location(const struct catalog_route *r, struct str *text,
                                            struct str *module)
{
    const struct model_route *route = catalog_route_listing(r);
    const struct str whole = *text;
    struct source_location at = {0};
    if (source_location_parse(text, catalog_route_module_label(r, *module), &at))
        return at;
    for (size_t i = 0; i < route->modules.n; i++) {
        const struct str name = str_of(route->modules.v[i]);
        const struct str label = catalog_route_module_label(r, name);
        if (!source_location_parse(text, label, &at))
            continue;
        if (module->len > 0)
            at.file = str_slice(whole, 0, label.len + (at.file.len > 0 ? 1 + at.file.len : 0));
        else
            *module = name;
        return at;
    }
    if (module->len == 0 && route->modules.n == 1)
        *module = str_of(route->modules.v[0]);
    return at;
}

/* Returns true if the failure's status is final, because no errorHandler can replace it. */
static bool is_final(const struct proxy_request *r, const struct proxy_failure *f)
{
    return f->skip_error_handler || r->run == NULL ||
           !proxy_request_has_function(r, SCRIPT_ERROR_HANDLER);
}

void module_error_record(struct proxy_request *r, const struct proxy_failure *f)
{
    const struct proxy_options *o = &r->proxy->options;
    const struct model_route *route = catalog_route_listing(r->route);
    proxy_request_count(r, PROXY_COUNTER_MODULE_ERRORS);
    if (r->canary != NULL)
        r->canary->failed = true;
    if (o->node == NULL ||
        (o->may_log_module_error != NULL && !o->may_log_module_error(o->may_log_module_error_user)))
        return;
    struct node_logs_line line = {
        .level = LOG_ERROR,
        .ns = str_of(route->ns),
        .module = f->module,
        .route = str_of(route->name),
        .function = f->function,
        .request = r->id,
        .trace = proxy_trace_id(r),
        .method = r->down->request->method,
        .path = r->path,
        .text = f->detail.len > 0 ? f->detail : str_of(f->message),
        .status = is_final(r, f) ? proxy_error_status(f) : 0,
    };
    if (f->log_text.len > 0)
        line.text = f->log_text;
    const struct source_location at = take_location(r->route, &line.text, &line.module);
    line.file = at.file;
    line.line = at.line;
    line.column = at.column;
    node_logs_write(node_segment_logs(o->node), o->worker, &line);
}

enum proxy_action module_error_fail(struct proxy_request *r, const struct proxy_failure *f)
{
    module_error_record(r, f);
    return proxy_error_fail(r, f);
}
