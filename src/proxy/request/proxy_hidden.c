#include "proxy/request/proxy_hidden.h"

#include "core/codec/http/credential_name.h"
#include "core/codec/json/json_access.h"
#include "proxy/upstream/upstream_url.h"

static const json_t *namespace_marks(const struct proxy_request *r)
{
    return r->route->ns != NULL ? r->route->ns->hidden_fields : NULL;
}

static bool has_mark(const struct proxy_request *r, struct str prefix)
{
    return r->route != NULL && (hidden_fields_has_mark(r->route->model->hidden_fields, prefix) ||
                                hidden_fields_has_mark(namespace_marks(r), prefix));
}

struct str proxy_hidden_upstream_path(const struct proxy_request *r, struct str path)
{
    const bool is_hidden = (r->attempt.url != NULL && r->attempt.url->shown.len > 0) ||
                           has_mark(r, STR("/policies/rewrite/"));
    return is_hidden ? PROXY_HIDDEN_PATH : proxy_hidden_path(r, path);
}

struct str proxy_hidden_url(const struct proxy_request *r, struct str field, struct str url)
{
    return has_mark(r, field) || credential_name_in_text(url) ? STR(HIDDEN_FIELDS_PLACEHOLDER)
                                                              : url;
}

static bool has_segment(const json_t *marks, struct str name)
{
    json_each_member (text, mark, marks) {
        for (struct str path = str_of(text); path.len > 0;) {
            const size_t end = str_index(path, '/', 1);
            if (str_eq_nocase(str_slice(path, 1, end), name))
                return true;
            path = str_skip(path, end);
        }
    }
    return false;
}

bool proxy_hidden_has_name(const struct proxy_request *r, struct str name)
{
    return r->route != NULL && (has_segment(r->route->model->hidden_fields, name) ||
                                has_segment(namespace_marks(r), name));
}
