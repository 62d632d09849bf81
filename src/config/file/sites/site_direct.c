#include "config/file/sites/site_direct.h"

#include "config/file/sites/site_headers.h"
#include "config/file/sites/site_modules.h"
#include "config/file/sites/site_short.h"
#include "config/file/sites/site_users.h"
#include "core/codec/json/json.h"

/* One setting that is being read. */
struct reading {
    const struct site_direct_reader *d;
    struct site_block *block;
    struct site_block_setting *s;
    const char *name; /* of the block's route */
};

static json_t *read_auth(const struct reading *x, json_t *auth)
{
    return site_users_expand(x->d, auth, x->name, x->s->place);
}

static void check_no_secret(const struct reading *x)
{
    char *text = json_dumps(x->s->value, JSON_COMPACT | JSON_ENCODE_ANY);
    if (text != NULL && strstr(text, "{secret.") != NULL) {
        report_problem(x->d->out->r, x->s->place,
                       "{secret.NAME} works only at the end of a request header: write headers: "
                       "{request: {Authorization: \"Bearer {secret.NAME}\"}}");
    }
    free(text);
}

/* Other proxies write the rest of the path in these ways. */
static void check_target(const struct reading *x)
{
    const struct str to = json_text_member(x->s->value, "to");
    const struct str target = to.len > 0 ? to : json_text_member(x->s->value, "path");
    const struct str path = str_slice(target, 0, str_index(target, '?', 0));
    if (str_ends(path, STR("*")) || str_contains(path, STR("{request.uri}"))) {
        report_problem(x->d->out->r, x->s->place,
                       "the rest of the path is {*}, and the query is kept; write %s: %s/{*}",
                       x->s->key, to.len > 0 ? "https://example.com" : "/v2");
    }
}

static void read_policy(const struct reading *x)
{
    struct site_block_setting *s = x->s;
    struct report *r = x->d->out->r;
    json_t *given = s->value;
    site_block_replace(x->block, s, site_short_expand(policies_find("", s->name), given));
    if (str_eq(s->name, STR("redirect")) || str_eq(s->name, STR("rewrite")))
        check_target(x);
    if (str_eq(s->name, STR("headers")))
        site_headers_read(s->value, given, s->place, r);
    check_no_secret(x);
    if (str_eq(s->name, STR("auth")) && json_is_object(s->value))
        site_block_replace(x->block, s, read_auth(x, s->value));
}

static void read_guard(const struct reading *x)
{
    if (json_is_false(x->s->value))
        return;
    check_no_secret(x);
    site_modules_read_guard(x->d, x->block, x->s);
}

static bool is_rate(const struct site_block_setting *s)
{
    return str_eq(s->name, STR("rateLimit")) &&
           (json_is_false(s->value) || json_is_array(s->value) ||
            str_contains(json_text_str(s->value), STR("/")));
}

static void read_rate(const struct reading *x)
{
    static const char *const others[] = {"ratePeriod", "rateBurst", "rateWindows", NULL};
    for (const char *const *name = others; *name != NULL; name++) {
        const struct site_block_setting *other = site_block_find(x->block, *name);
        if (other != NULL)
            report_problem(x->d->out->r, other->place,
                           "is part of the rate; write rateLimit: [10/1s burst 20, 100/1m]");
    }
    x->s->owner = SITE_BLOCK_OWN;
    if (!json_is_false(x->s->value)) {
        site_block_replace(x->block, x->s,
                           json_pack("{s:o, s:s}", "rateWindows", site_short_list(x->s->value),
                                     "limitGroup", x->name));
    }
}

bool site_direct_read(const struct site_direct_reader *d, struct site_block *b, const char *name)
{
    bool has_any = false;
    for (size_t i = 0; i < b->n; i++) {
        const struct reading x = {d, b, &b->v[i], name};
        if (x.s->owner == SITE_BLOCK_POLICY && !x.s->is_listed)
            read_policy(&x);
        else if (str_eq(x.s->name, STR("guard")))
            read_guard(&x);
        else if (is_rate(x.s))
            read_rate(&x);
        else
            continue;
        has_any = true;
    }
    return has_any;
}
