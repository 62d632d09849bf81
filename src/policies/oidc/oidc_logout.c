#include "policies/oidc/oidc_logout.h"

#include "codec/url.h"
#include "policies/oidc/oidc_page.h"

enum { HINT_IN_URL_MAX = 4096 }; /* servers commonly accept request lines of 8 KiB */

typedef bool (*parameter_fn)(struct buf *out, const char *name, struct str value);

bool oidc_logout_needs_form(const struct oidc_logout *q)
{
    return q->id_token.len > HINT_IN_URL_MAX;
}

static bool add_optional(const struct oidc_logout *q, struct buf *out, parameter_fn add)
{
    return (q->id_token.len == 0 || add(out, "id_token_hint", q->id_token)) &&
           (q->return_url.len == 0 || add(out, "post_logout_redirect_uri", q->return_url));
}

static bool add_to_query(struct buf *out, const char *name, struct str value)
{
    return buf_addf(out, "&%s=", name) && url_encode(out, value);
}

bool oidc_logout_write_url(const struct oidc_logout *q, struct buf *out)
{
    return buf_add(out, q->endpoint) &&
           buf_add(out, str_contains(q->endpoint, STR("?")) ? STR("&") : STR("?")) &&
           buf_add(out, STR("client_id=")) && url_encode(out, q->client_id) &&
           add_optional(q, out, add_to_query);
}

static bool add_input(struct buf *out, const char *name, struct str value)
{
    return buf_addf(out, "<input type=\"hidden\" name=\"%s\" value=", name) &&
           oidc_page_add_attribute(out, value) && buf_add(out, STR(">\n"));
}

/* The button is for browsers that do not run the script. */
bool oidc_logout_write_form(const struct oidc_logout *q, struct buf *out)
{
    return buf_add(out,
                   STR("<!doctype html>\n<title>Log out</title>\n<form method=\"post\" action=")) &&
           oidc_page_add_attribute(out, q->endpoint) && buf_add(out, STR(">\n")) &&
           add_input(out, "client_id", q->client_id) && add_optional(q, out, add_input) &&
           buf_add(out,
                   STR("<button>Log "
                       "out</button>\n</form>\n<script>document.forms[0].submit()</script>\n"));
}
