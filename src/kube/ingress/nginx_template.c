#include "kube/ingress/nginx_template.h"

#include "base/container.h"
#include "kube/kube_json.h"

enum { TEXT_MAX = 16 * 1024 };

static const char *constant_of(struct kube_run *t, struct str name,
                               const struct nginx_template_scope *scope)
{
    const json_t *port = kube_json_at(scope->backend, "service.port");
    if (str_eq(name, STR("host")) || str_eq(name, STR("http_host")) ||
        str_eq(name, STR("best_http_host")) || str_eq(name, STR("server_name")))
        return scope->host[0] != '\0' && scope->host[0] != '*' ? scope->host : NULL;
    if (str_eq(name, STR("scheme")) || str_eq(name, STR("pass_access_scheme")))
        return scope->has_tls ? "https" : "http";
    if (str_eq(name, STR("namespace")))
        return kube_run_key(t).ns;
    if (str_eq(name, STR("ingress_name")))
        return kube_run_key(t).name;
    if (str_eq(name, STR("service_name")))
        return kube_json_text_or(scope->backend, "service.name", NULL);
    if (!str_eq(name, STR("service_port")))
        return NULL;
    const int64_t number = kube_json_int(port, "number", 0);
    return number != 0 ? kube_run_format(t, "%lld", (long long)number)
                       : kube_json_text_or(port, "name", NULL);
}

static const char *variable_of(struct kube_run *t, struct str name)
{
    if (name.len == 1 && name.p[0] >= '1' && name.p[0] <= '9')
        return kube_run_format(t, "{%c}", name.p[0]);
    return str_eq(name, STR("uri")) ? "{request.path}" : NULL;
}

/* Consumes the name after a "$": a digit, a word, or a word in braces. */
static struct str take_name(struct str *rest)
{
    static const char word[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    const struct str all = *rest;
    const size_t close = str_index(all, '}', 0);
    size_t len = 0;
    if (str_starts(all, STR("{")) && close < all.len) {
        *rest = str_skip(all, close + 1);
        return str_slice(all, 1, close);
    }
    while (len < all.len && strchr(word, all.p[len]) != NULL && (len == 0 || all.p[0] > '9'))
        len++;
    *rest = str_skip(all, len);
    return str_slice(all, 0, len);
}

static struct nginx_template expand(struct kube_run *t, struct str rest,
                                    const struct nginx_template_scope *scope, bool is_template)
{
    struct nginx_template result = {0};
    struct buf b;
    buf_init(&b, TEXT_MAX);
    while (rest.len > 0 && result.unknown == NULL) {
        const char c = rest.p[0];
        struct str text = {&c, 1};
        rest = str_skip(rest, 1);
        if (c == '$') {
            const struct str name = take_name(&rest);
            const char *value = constant_of(t, name, scope);
            text = str_of(value == NULL && is_template ? variable_of(t, name) : value);
            if (text.p == NULL)
                result.unknown = kube_run_format(t, "$%.*s", STR_ARG(name));
        } else if (c == '{' && is_template) {
            text = STR("{brace.open}");
        }
        if (!buf_add(&b, text))
            result.unknown = "text of this length";
    }
    if (result.unknown == NULL)
        result.text = kube_run_format(t, "%s", buf_cstr(&b));
    buf_finish(&b);
    return result;
}

struct nginx_template nginx_template_constant(struct kube_run *t, const char *source,
                                              const struct nginx_template_scope *scope)
{
    return expand(t, str_of(source), scope, false);
}

struct nginx_template nginx_template_target(struct kube_run *t, const char *source,
                                            const struct nginx_template_scope *scope)
{
    static const struct {
        const char *end;
        const char *replacement;
    } queries[] = {
        {"$request_uri", "$uri"}, {"${request_uri}", "$uri"},    {"$is_args$args", ""},
        {"?$args", ""},           {"$is_args$query_string", ""}, {"?$query_string", ""},
    };
    for (size_t i = 0; i < ARRAY_LEN(queries); i++) {
        if (!str_ends(str_of(source), str_of(queries[i].end)))
            continue;
        const int len = (int)(strlen(source) - strlen(queries[i].end));
        const char *path = kube_run_format(t, "%.*s%s", len, source, queries[i].replacement);
        struct nginx_template result = expand(t, str_of(path), scope, true);
        result.has_query = true;
        return result;
    }
    return expand(t, str_of(source), scope, true);
}
