#include "state/change/gaps/mtls_hosts.h"

#include "config/routing/host_pattern.h"
#include "core/codec/json/json_access.h"

enum { STEPS_MAX = 20 * 1000 * 1000 }; /* after those, hosts count as open */

static void finish_patterns(struct mtls_hosts_patterns *list)
{
    for (size_t i = 0; i < list->n; i++)
        host_pattern_destroy(list->v[i]);
    vec_finish(list);
}

void mtls_hosts_finish(struct mtls_hosts *m)
{
    finish_patterns(&m->required);
    finish_patterns(&m->open);
    vec_finish(m);
    *m = (struct mtls_hosts){0};
}

void mtls_hosts_add(struct mtls_hosts *m, struct mtls_hosts_domain d)
{
    m->required_count += d.is_required;
    vec_push(m, d);
}

bool mtls_hosts_is_required(const json_t *resource)
{
    return json_text_member(resource, "clientCa").len > 0 &&
           !str_eq(json_text_member(resource, "clientCert"), STR("optional"));
}

bool mtls_hosts_add_stored(struct mtls_hosts *m, struct str text)
{
    json_t *domain = str_contains(text, STR("\"clientCa\"")) ? json_text_parse(text, NULL) : NULL;
    const bool is_required = mtls_hosts_is_required(domain);
    mtls_hosts_add(m, (struct mtls_hosts_domain){.stored = text, .is_required = is_required});
    json_decref(domain);
    return is_required;
}

static void add_pattern(struct mtls_hosts_patterns *list, struct str text)
{
    struct host_pattern *pattern = NULL;
    if (host_pattern_create(text, &pattern, NULL) == ERR_OK)
        vec_push(list, pattern);
}

static void compile(struct mtls_hosts *m, const struct mtls_hosts_domain *d)
{
    struct mtls_hosts_patterns *list = d->is_required ? &m->required : &m->open;
    json_t *stored = d->patterns == NULL ? json_text_parse(d->stored, NULL) : NULL;
    const json_t *patterns = json_object_get(stored, "patterns");
    json_each (pattern, patterns)
        add_pattern(list, json_text_str(pattern));
    for (size_t i = 0; d->patterns != NULL && i < d->patterns->n; i++)
        add_pattern(list, str_of(d->patterns->v[i]));
    json_decref(stored);
}

/* Only a domain whose pattern lies within the one with mTLS can exempt a host. */
static bool may_be_exempt(struct mtls_hosts *m, const struct host_pattern *host,
                          const struct host_pattern *required)
{
    for (size_t i = 0; i < m->open.n; i++) {
        if (m->steps++ > STEPS_MAX ||
            (host_pattern_covers(required, m->open.v[i], &m->steps) &&
             host_pattern_overlaps(m->open.v[i], host, &m->steps) != HOST_PATTERN_DISJOINT))
            return true;
    }
    return false;
}

static bool covers(struct mtls_hosts *m, const char *text)
{
    struct host_pattern *host = NULL;
    bool is_covered = false;
    if (host_pattern_create(str_of(text), &host, NULL) != ERR_OK)
        return false;
    for (size_t i = 0; !is_covered && i < m->required.n && m->steps++ < STEPS_MAX; i++) {
        is_covered = host_pattern_covers(m->required.v[i], host, &m->steps) &&
                     !may_be_exempt(m, host, m->required.v[i]);
    }
    host_pattern_destroy(host);
    return is_covered;
}

bool mtls_hosts_has_required(const struct mtls_hosts *m)
{
    return m->required_count > 0;
}

bool mtls_hosts_cover(struct mtls_hosts *m, const struct model_strings *hosts)
{
    if (m->required_count == 0)
        return false;
    if (m->required_count == m->n || hosts->n == 0)
        return m->required_count == m->n;
    while (m->compiled_count < m->n)
        compile(m, &m->v[m->compiled_count++]);
    for (size_t i = 0; i < hosts->n; i++) {
        if (!covers(m, hosts->v[i]))
            return false;
    }
    return true;
}
