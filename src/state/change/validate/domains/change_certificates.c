#include "state/change/validate/domains/change_certificates.h"

#include <string.h>

#include "config/model/roles.h"
#include "config/routing/host_pattern.h"
#include "core/base/now.h"
#include "core/codec/json/json.h"
#include "core/codec/x509/certificate_crl.h"
#include "core/codec/x509/certificate_names.h"
#include "state/change/validate/change_check.h"

static bool has_same_certificate(const struct model_domain *a, const struct model_domain *b)
{
    return a->acme == b->acme && strcmp(a->cert, b->cert) == 0;
}

static bool is_restricted(const struct change_hosts_request *r, const struct change_part *part)
{
    const struct model_domain *d = &part->resource->domain;
    const bool is_admin = roles_in(r->roles, STR("*")) == ROLES_ADMIN;
    if (is_admin && part->resource->was_stored && !part->same)
        return d->cert_restricted;
    if (part->before != NULL && has_same_certificate(d, &part->before->domain))
        return part->before->domain.cert_restricted;
    return !is_admin && (d->acme || d->cert[0] != '\0');
}

static void set_restricted(const struct change_hosts_request *r, const struct change_part *part)
{
    const struct model_domain *before = part->before != NULL ? &part->before->domain : NULL;
    const bool was_shared =
        before != NULL && !before->cert_restricted && (before->acme || before->cert[0] != '\0');
    part->resource->domain.cert_restricted = is_restricted(r, part);
    if (was_shared && part->resource->domain.cert_restricted) {
        change_check_problem(&r->result->warnings, part->path, "cert",
                             "%s: other namespaces could use the old certificate, but not the new "
                             "one; only a global admin can write a shared certificate",
                             part->label.p);
    }
}

enum { NAME_STEPS_MAX = 1000 * 1000 };

/* Returns true if a certificate's name may be valid for a host of p. Its "*" is one label. */
static bool name_fits(const struct host_pattern *p, struct str name, uint64_t *steps)
{
    struct str text = {0};
    struct host_pattern *other = NULL;
    struct err e = {0};
    const bool is_wildcard = str_starts(name, STR("*."));
    const struct str parent = str_skip(name, is_wildcard ? 1 : 0);
    ++*steps;
    if (host_pattern_exact(p, &text))
        return str_eq_nocase(is_wildcard ? str_skip(text, str_index(text, '.', 0)) : text, parent);
    if (host_pattern_suffix(p, &text))
        return parent.len >= text.len &&
               str_eq_nocase(str_skip(parent, parent.len - text.len), text);
    /* A name must not become a regular expression. */
    if (str_starts(name, STR("/")) || host_pattern_create(name, &other, &e) != ERR_OK)
        return false;
    const bool fits = host_pattern_overlaps(p, other, steps) != HOST_PATTERN_DISJOINT;
    host_pattern_destroy(other);
    return fits;
}

/* Also returns true if the comparison is too expensive. */
static bool fits_any_host(const struct model_domain *d, const json_t *names)
{
    uint64_t steps = 0;
    bool fits = false;
    for (size_t i = 0; i < d->patterns.n && !fits; i++) {
        struct host_pattern *p = NULL;
        struct err e = {0};
        if (host_pattern_create(str_of(d->patterns.v[i]), &p, &e) != ERR_OK)
            continue;
        for (size_t k = 0; k < json_array_size(names) && !fits; k++)
            fits = steps > NAME_STEPS_MAX ||
                   name_fits(p, json_text_str(json_array_get(names, k)), &steps);
        host_pattern_destroy(p);
    }
    return fits;
}

static void check_names(const struct change_hosts_request *r, const struct change_part *part)
{
    const struct model_domain *d = &part->resource->domain;
    json_t *names = d->cert[0] != '\0' ? certificate_names_read(str_of(d->cert)) : NULL;
    const char *first = json_string_value(json_array_get(names, 0));
    if (names != NULL && !fits_any_host(d, names)) {
        change_check_problem(&r->result->warnings, part->path, "cert",
                             "%s: cert is valid for none of the domain's hosts, so clients will "
                             "reject it; it is for %s%s",
                             part->label.p, first != NULL ? first : "no host",
                             json_array_size(names) > 1 ? " and others" : "");
    }
    json_decref(names);
}

static const char *ca_of(const struct model_resource *r)
{
    if (r == NULL)
        return "";
    if (r->kind == MODEL_LISTENER)
        return r->listener.client_ca;
    return r->kind == MODEL_DOMAIN ? r->domain.client_ca : r->service.tls_ca;
}

static void check_crls(const struct change_hosts_request *r, const struct change_part *part)
{
    struct certificate_crl_report report;
    const char *field = part->ref.kind == MODEL_SERVICE ? "tlsCa" : "clientCa";
    certificate_crl_check(str_of(ca_of(part->resource)), now_wall_ms(), &report);
    if (report.problem[0] == '\0')
        return;
    /* Older releases accepted a malformed CRL: it must not block a restart, restore or rollback. */
    const bool is_new = change_part_is_new(part, CHANGE_FROM_STORE) &&
                        strcmp(ca_of(part->resource), ca_of(part->before)) != 0;
    if (report.malformed && is_new)
        change_check_problem(&r->result->problems, part->path, field, "%s", report.problem);
    else
        change_check_problem(&r->result->warnings, part->path, field, "%s: %s: %s", part->label.p,
                             field, report.problem);
}

void change_certificates_check(const struct change_hosts_request *r)
{
    for (size_t i = 0; i < r->n; i++) {
        const struct change_part *part = &r->parts[i];
        const bool is_domain = change_part_is(part, CHANGE_PUT, MODEL_DOMAIN);
        if (is_domain) {
            set_restricted(r, part);
            check_names(r, part);
        }
        if (is_domain || change_part_is(part, CHANGE_PUT, MODEL_SERVICE) ||
            change_part_is(part, CHANGE_PUT, MODEL_LISTENER))
            check_crls(r, part);
    }
}
