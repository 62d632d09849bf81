#include "config/model/fields/checks.h"

#include "config/model/model.h"
#include "config/model/model_listener.h"
#include "core/base/container.h"
#include "core/codec/http/http_head.h"
#include "core/codec/url.h"

static enum err_code check_name(struct str text, size_t max, struct err *e)
{
    if (model_name_valid(text, max))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be 1 to %zu bytes without control characters", max);
}

enum err_code checks_name(struct str text, struct err *e)
{
    return check_name(text, MODEL_NAME_MAX, e);
}

enum err_code checks_document_id(struct str text, struct err *e)
{
    return check_name(text, MODEL_DOCUMENT_ID_MAX, e);
}

enum err_code checks_upstream_url(struct str text, struct err *e)
{
    struct url url = {0};
    struct err why = {0};
    if (url_parse(text, &url, &why) != ERR_OK)
        return err_set(e, ERR_INVALID, "is not an absolute URL: %s", why.msg);
    if (!str_eq_nocase(url.scheme, STR("http")) && !str_eq_nocase(url.scheme, STR("ws")) &&
        !url_is_secure(url.scheme) && !url_is_h2c(url.scheme))
        return err_set(e, ERR_INVALID,
                       "the scheme must be http, https, ws, wss, h2c, tcp, tls or unix");
    if (url.host.len == 0)
        return err_set(e, ERR_INVALID, "the host is missing");
    return ERR_OK;
}

enum err_code checks_host(struct str text, struct err *e)
{
    struct str host = {0};
    uint16_t port = 0;
    if (url_split_authority(text, &host, &port) && host.len == text.len)
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be a host name or an address, without a port");
}

enum err_code checks_route_path(struct str text, struct err *e)
{
    if (!str_starts(text, STR("/")) && !str_starts(text, STR("~")))
        return err_set(e, ERR_INVALID, "must begin with '/', or with '~' for a regular expression");
    if (str_has_control(text))
        return err_set(e, ERR_INVALID, "must not contain control characters");
    return ERR_OK;
}

enum err_code checks_method(struct str text, struct err *e)
{
    if (str_eq(text, STR("*")) || (http_head_is_token(text) && !str_contains(text, STR("*"))))
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "must be one method name such as GET or PROPFIND, or \"*\" alone");
}

/* names ends each name with a space. */
static bool is_listed(struct str names, struct str text)
{
    while (names.len > 0) {
        const size_t end = str_index(names, ' ', 0);
        if (str_eq(str_slice(names, 0, end), text))
            return true;
        names = str_skip(names, end + 1);
    }
    return false;
}

bool checks_method_is_known(struct str text)
{
    return is_listed(STR("GET POST PUT PATCH DELETE HEAD OPTIONS CONNECT TRACE * "), text) ||
           is_listed(STR("ACL BASELINE-CONTROL BIND CHECKIN CHECKOUT COPY LABEL LINK LOCK MERGE "
                         "MKACTIVITY MKCALENDAR MKCOL MKREDIRECTREF MKWORKSPACE MOVE ORDERPATCH "
                         "PROPFIND PROPPATCH PURGE QUERY REBIND REPORT SEARCH UNBIND UNCHECKOUT "
                         "UNLINK UNLOCK UPDATE UPDATEREDIRECTREF VERSION-CONTROL "),
                     text);
}

enum err_code checks_domain_pattern(struct str text, struct err *e)
{
    if (text.len == 0)
        return err_set(e, ERR_INVALID, "must not be empty");
    if (str_has_control(text) || str_index(text, ' ', 0) < text.len)
        return err_set(e, ERR_INVALID, "must not contain spaces or control characters");
    return ERR_OK;
}

enum err_code checks_health_path(struct str text, struct err *e)
{
    if (!str_starts(text, STR("/")))
        return err_set(e, ERR_INVALID, "must begin with '/'");
    for (size_t i = 0; i < text.len; i++) {
        unsigned char c = (unsigned char)text.p[i];
        if (c > 0x20 && c < 0x7f && c != '#')
            continue;
        return err_set(e, ERR_INVALID,
                       "must not contain spaces, '#', control or non-ASCII characters; "
                       "percent-encode them");
    }
    return ERR_OK;
}

enum err_code checks_secret(struct str text, struct err *e)
{
    if (str_eq(text, STR(MODEL_REDACTED)))
        return err_set(e, ERR_INVALID,
                       "is the placeholder for a redacted value; give the real secret");
    return ERR_OK;
}

enum err_code checks_subject_name(struct str text, struct err *e)
{
    const bool is_uri = str_contains(text, STR("://")) && !str_starts(text, STR(":")) &&
                        !str_has_control(text) && !str_contains(text, STR(" "));
    if (is_uri || model_listener_check_host(text, NULL) == ERR_OK)
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "must be a DNS name in lower case, *.suffix, or a URI such as "
                   "spiffe://example.org/orders");
}

enum err_code checks_rewrite_rule(struct str text, struct err *e)
{
    const size_t space = str_index(text, ' ', 0);
    if (space < text.len && http_head_is_value(text) && text.p[space + 1] != ' ')
        return ERR_OK;
    return err_set(
        e, ERR_INVALID,
        "must be FROM, one space and TO, such as \"/ /app/\", without control characters");
}
