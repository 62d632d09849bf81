#include "control/file_sync/init_redirects.h"

#include "state/commit/writer_records.h"

bool init_redirects_record(const struct config *c, struct str slot, struct buf *key,
                           struct buf *value)
{
    const struct model_strings *hosts = &c->proxy.redirect_https;
    bool ok = buf_add(key, INIT_REDIRECTS_PREFIX) && buf_add(key, slot);
    for (size_t i = 0; ok && i < hosts->n; i++)
        ok = buf_addf(value, "%s%s", i > 0 ? "," : "", hosts->v[i]);
    return ok;
}

static bool redirects(const struct config *c, struct str host)
{
    const struct model_strings *hosts = &c->proxy.redirect_https;
    for (size_t i = 0; i < hosts->n; i++) {
        const struct str pattern = str_of(hosts->v[i]);
        if (str_eq(pattern, host) ||
            (str_starts(pattern, STR("*")) && str_ends(host, str_skip(pattern, 1))))
            return true;
    }
    return false;
}

struct search {
    const struct change_writer *writer;
    bool found;
};

static bool find_route(void *user, struct str name, struct str value)
{
    struct search *s = user;
    struct str slot = {0};
    const struct str key = writer_records_split(name, &slot);
    (void)value;
    s->found = str_eq(slot, s->writer->slot) && str_starts(key, STR("route\0")) &&
               change_writer_is_owned(s->writer->read, key);
    return !s->found;
}

void init_redirects_check(const struct config *c, const struct change_writer *w,
                          struct str recorded, struct model_problems *problems)
{
    struct search s = {w, false};
    struct str host = {0};
    if (recorded.len > 0)
        store_each(w->read, STORE_META, WRITER_RECORDS_PREFIX, STR(""), find_route, &s);
    while (s.found && str_next_item(&recorded, &host)) {
        if (redirects(c, host))
            continue;
        model_problems_add(problems, "",
                           "the file has no sites and no longer redirects %.*s to HTTPS, so its "
                           "stored routes would be served in plain text; write \"sites: {}\" to "
                           "delete them",
                           STR_ARG(host));
        return;
    }
}
