#include "config/model/services/service_upstream.h"

#include <regex.h>
#include <stdio.h>
#include <string.h>

#include "config/model/fields/field_rules.h"
#include "config/model/services/health_request.h"
#include "config/model/services/service_url.h"
#include "core/base/mem.h"
#include "core/codec/http/http_head.h"
#include "core/codec/ip_address.h"
#include "core/codec/url.h"

enum { LABEL_MAX = 63, TEXT_SIZE = 256 };

/* A choice's value is its index. */
const struct fields_choice service_upstream_schemes[] = {
    {"http", 0}, {"https", 1}, {"h2c", 2}, {"tcp", 3}, {"tls", 4}, {NULL, 0},
};

const struct fields_choice service_upstream_same_sites[] = {
    {"lax", SERVICE_UPSTREAM_LAX},
    {"strict", SERVICE_UPSTREAM_STRICT},
    {"none", SERVICE_UPSTREAM_NONE},
    {NULL, 0},
};

static const char *const source_names[] = {
#define DISCOVERY_SOURCE(name, syntax, example, help) #name,
#include "config/model/services/discovery_sources.def"
#undef DISCOVERY_SOURCE
};

struct service_upstream_source service_upstream_source(const struct model_service *s)
{
    for (size_t i = 0; i < MODEL_DISCOVERY_COUNT; i++) {
        const struct str target = str_of(s->upstream.discover[i]);
        if (target.len > 0)
            return (struct service_upstream_source){(enum model_discovery)i, source_names[i],
                                                    target};
    }
    return (struct service_upstream_source){.id = MODEL_DISCOVERY_COUNT, .name = ""};
}

const char *service_upstream_scheme(const struct model_service *s)
{
    return service_upstream_schemes[s->upstream.scheme].text;
}

static bool is_secure(struct str scheme)
{
    return url_is_secure(scheme) || str_eq_nocase(scheme, STR("tls"));
}

bool service_upstream_may_use_tls(const struct model_service *s)
{
    bool secure = is_secure(str_of(service_upstream_scheme(s)));
    for (size_t i = 0; i < s->upstream.backup_urls.n; i++) {
        const struct str url = str_of(s->upstream.backup_urls.v[i]);
        secure = secure || is_secure(str_slice(url, 0, str_index(url, ':', 0)));
    }
    return secure;
}

bool service_upstream_has_health_check(const struct model_service *s)
{
    return s->health_path[0] != '\0' || s->upstream.health_grpc || s->health_connect;
}

/* --- single fields --- */

static bool matches(const char *syntax, struct str text)
{
    regex_t compiled;
    if (regcomp(&compiled, syntax, REG_EXTENDED | REG_NOSUB) != 0)
        return false;
    char *copy = mem_dup(text.p, text.len);
    const bool ok = regexec(&compiled, copy, 0, NULL, 0) == 0;
    free(copy);
    regfree(&compiled);
    return ok;
}

/* Every source names its target with DNS labels. */
static enum err_code check_target(struct str text, const char *syntax, const char *example,
                                  struct err *e)
{
    size_t label = 0;
    if (!matches(syntax, text))
        return err_set(e, ERR_INVALID, "must be a name such as %s", example);
    for (size_t i = 0; i < text.len; i++) {
        label = strchr("./:", text.p[i]) != NULL ? 0 : label + 1;
        if (label > LABEL_MAX)
            return err_set(e, ERR_INVALID, "each label must have at most %d bytes", LABEL_MAX);
    }
    return ERR_OK;
}

#define DISCOVERY_SOURCE(name, syntax, example, help)                                              \
    enum err_code service_upstream_check_##name(struct str text, struct err *e)                    \
    {                                                                                              \
        return check_target(text, syntax, example, e);                                             \
    }
#include "config/model/services/discovery_sources.def"
#undef DISCOVERY_SOURCE

enum err_code service_upstream_check_cookie(struct str text, struct err *e)
{
    if (http_head_is_token(text))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be a cookie name: letters, digits and !#$%%&'*+-.^_`|~");
}

enum err_code service_upstream_check_cookie_path(struct str text, struct err *e)
{
    if (matches("^/[!-:<-~]*$", text))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must begin with '/' and be ASCII without spaces or ';'");
}

enum err_code service_upstream_check_cookie_domain(struct str text, struct err *e)
{
    return check_target(text, "^\\.?[A-Za-z0-9-]+(\\.[A-Za-z0-9-]+)*$", "example.com", e);
}

/* --- rules between fields --- */

static void check_discovery(struct field_rules *r, const struct model_service *s)
{
    size_t sources = 0;
    for (size_t i = 0; i < MODEL_DISCOVERY_COUNT; i++)
        sources += s->upstream.discover[i][0] != '\0';
    if (sources == 0 && (s->urls.n == 0 || s->upstream.scheme != 0))
        field_rules_report(r, "discover", "must name a source, such as \"%s\"", source_names[0]);
    else if (sources > 1)
        field_rules_report(r, "discover", "must name only one source");
    else if (sources == 1 && s->urls.n > 0)
        field_rules_conflict(r, "discover",
                             "cannot be combined with urls; use backupUrls for a fallback");
}

static void check_backups(struct field_rules *r, const struct model_service *s)
{
    const struct model_strings *backups = &s->upstream.backup_urls;
    const size_t max = FIELDS_LIST_MAX - (s->urls.n > 0 ? s->urls.n : 1);
    if (backups->n > max) {
        field_rules_report(
            r, "backupUrls",
            "must have at most %zu elements: urls and backupUrls together have at most %d", max,
            FIELDS_LIST_MAX);
    }
    for (size_t i = 0; i < backups->n; i++) {
        char field[TEXT_SIZE];
        (void)snprintf(field, sizeof(field), "backupUrls[%zu]", i);
        if (model_strings_has(&s->urls, backups->v[i]))
            field_rules_conflict(r, field, "is also in urls");
    }
}

/* Returns true if discovery can produce exactly this URL. */
static bool is_discoverable(const struct model_service *s, const char *text)
{
    struct url url = {0};
    struct err e = {0};
    struct ip_address address;
    char host[IP_ADDRESS_TEXT_SIZE];
    if (url_parse(str_of(text), &url, &e) != ERR_OK || !ip_address_parse(url.host, &address))
        return false;
    return str_eq(url.scheme, str_of(service_upstream_scheme(s))) && url.has_port &&
           url.path.len == 0 && !url.has_query && str_eq(url.host, ip_address_text(&address, host));
}

static void check_draining(struct field_rules *r, const struct model_service *s)
{
    for (size_t i = 0; i < s->upstream.draining.n; i++) {
        const char *url = s->upstream.draining.v[i];
        char field[TEXT_SIZE];
        if (model_strings_has(&s->urls, url) || model_strings_has(&s->upstream.backup_urls, url))
            continue;
        (void)snprintf(field, sizeof(field), "draining[%zu]", i);
        if (!service_upstream_is_discovered(s)) {
            field_rules_report(r, field, "must be an element of urls or backupUrls");
        } else if (!is_discoverable(s, url)) {
            field_rules_report(r, field,
                               "must be an element of backupUrls, or have the form %s://IP:PORT",
                               service_upstream_scheme(s));
        }
    }
}

static bool is_tcp_only(const struct model_service *s)
{
    const char *scheme = service_upstream_scheme(s);
    for (size_t i = 0; i < s->urls.n; i++)
        if (!service_url_is_tcp(str_of(s->urls.v[i])))
            return false;
    return s->urls.n > 0 || strcmp(scheme, "tcp") == 0 || strcmp(scheme, "tls") == 0;
}

static void check_sticky(struct field_rules *r, const struct model_service *s)
{
    const struct model_sticky *c = &s->upstream.sticky;
    if (c->cookie[0] == '\0') {
        if (c->max_age_ns != 0 || c->path[0] != '\0' || c->domain[0] != '\0' ||
            c->same_site != SERVICE_UPSTREAM_LAX || c->salt[0] != '\0')
            field_rules_report(r, "sticky.cookie",
                               "is required: the other fields of sticky need a cookie");
        return;
    }
    if (is_tcp_only(s))
        field_rules_conflict(r, "sticky.cookie",
                             "has no effect on TCP connections: use the hash balancer");
    /* Browsers discard such a cookie otherwise (RFC 6265bis section 4.1.3.2). */
    if (!str_starts_nocase(str_of(c->cookie), STR("__Host-")))
        return;
    if (c->domain[0] != '\0')
        field_rules_report(r, "sticky.domain", "must be empty for a __Host- cookie");
    if (c->path[0] != '\0' && strcmp(c->path, "/") != 0)
        field_rules_report(r, "sticky.path", "must be / for a __Host- cookie");
}

static void check_grpc_health(struct field_rules *r, const struct model_service *s)
{
    if (!s->upstream.health_grpc) {
        if (s->upstream.health_grpc_service[0] != '\0')
            field_rules_conflict(r, "healthGrpcService", "has no effect without healthGrpc");
        return;
    }
    if (s->health_path[0] != '\0')
        field_rules_conflict(r, "healthGrpc", "cannot be combined with healthPath");
    else if (s->health_statuses.n > 0)
        field_rules_conflict(r, "healthStatuses", "has no effect with healthGrpc");
}

static void check_connect_health(struct field_rules *r, const struct model_service *s)
{
    if (s->health_connect && (s->health_path[0] != '\0' || s->upstream.health_grpc)) {
        field_rules_conflict(r, "healthConnect",
                             "cannot be combined with healthPath or healthGrpc");
    } else if (s->health_connect && s->health_statuses.n > 0) {
        field_rules_conflict(r, "healthStatuses", "has no effect with healthConnect");
    }
}

bool service_upstream_check(const struct model_service *s, const char *base,
                            struct model_problems *problems)
{
    struct field_rules r = {.base = base, .problems = problems};
    check_discovery(&r, s);
    check_backups(&r, s);
    check_draining(&r, s);
    check_sticky(&r, s);
    check_grpc_health(&r, s);
    check_connect_health(&r, s);
    health_request_check(&r, s);
    return !r.broken;
}
