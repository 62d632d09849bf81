#include "control/admin/diagnose/admin_certificates.h"

#include "config/model/fields/fields.h"
#include "config/model/model_listener.h"
#include "config/model/routes/site_wildcard.h"
#include "config/routing/host_pattern.h"
#include "control/admin/admin_response.h"
#include "control/admin/diagnose/job_checks.h"
#include "control/admin/diagnose/node_gather.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/certificate_json.h"
#include "core/codec/x509/certificate_list.h"
#include "core/codec/x509/certificate_names.h"
#include "core/codec/x509/certificate_request.h"
#include "core/codec/x509/local_ca.h"
#include "state/change/kv/system_entries.h"
#include "state/store/store.h"

/* As in the expiry warnings of the log. An ACME certificate is renewed at a third. */
enum { EXPIRING_DAYS = 30, ACME_EXPIRING_PART = 6 };

struct listing {
    struct store_read *read;
    json_t *rows;
};

/* A certificate's "*" is one label. Other patterns than hosts and "*.suffix" always fit. */
static bool name_fits(const struct host_pattern *p, struct str name)
{
    struct str text = {0};
    const bool is_wildcard = str_starts(name, STR("*."));
    const struct str parent = str_skip(name, is_wildcard ? 1 : 0);
    if (host_pattern_exact(p, &text))
        return str_eq_nocase(is_wildcard ? str_skip(text, str_index(text, '.', 0)) : text, parent);
    return !host_pattern_suffix(p, &text) || str_ends_nocase(parent, text);
}

/* Returns a new array of the hosts that none of the names fits. */
static json_t *uncovered(const json_t *hosts, const json_t *names)
{
    json_t *list = json_array();
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        struct host_pattern *p = NULL;
        struct err e = {0};
        const struct str host = json_text_str(json_array_get(hosts, i));
        bool fits = str_ends(host, STR(MODEL_LISTENER_NO_HOST)) ||
                    host_pattern_create(host, &p, &e) != ERR_OK;
        for (size_t k = 0; !fits && k < json_array_size(names); k++)
            fits = name_fits(p, json_text_str(json_array_get(names, k)));
        if (!fits)
            json_push_shared(list, json_array_get(hosts, i));
        if (p != NULL)
            host_pattern_destroy(p);
    }
    return list;
}

static const char *validity_problem(struct str chain, bool is_acme)
{
    struct certificate_request_renewal_info c;
    const int64_t now_ms = now_wall_ms();
    if (!certificate_request_renewal_info(chain, &c))
        return is_acme ? "pending" : NULL;
    if (c.not_after_ms <= now_ms)
        return "expired";
    if (c.not_before_ms > now_ms)
        return "not_yet_valid";
    const int64_t warn_ms = is_acme ? (c.not_after_ms - c.not_before_ms) / ACME_EXPIRING_PART
                                    : (int64_t)EXPIRING_DAYS * MS_PER_DAY;
    return c.not_after_ms - now_ms <= warn_ms ? "expiring" : NULL;
}

/* Returns the new row, borrowed. Takes ownership of owner. */
static json_t *add_row(struct listing *l, json_t *owner, struct str chain, bool is_acme)
{
    json_t *summary = chain.len > 0 ? certificate_json_of_chain(chain) : NULL;
    if (summary != NULL) {
        (void)json_object_update_new(owner, summary);
        json_put(owner, "names", certificate_names_read(chain));
    }
    (void)json_object_update_new(owner,
                                 json_pack("{s:o*, s:s*}", "acme", is_acme ? json_true() : NULL,
                                           "problem", validity_problem(chain, is_acme)));
    json_push(l->rows, owner);
    return owner;
}

static json_t *owner_of(const struct model_ref *ref)
{
    return json_pack("{s:s, s:o*, s:o}", "kind", model_kind_name(ref->kind), "namespace",
                     ref->ns.len > 0 ? json_text_string(ref->ns) : NULL, "name",
                     json_text_string(ref->name));
}

/* A site that relies on a wildcard site has no certificate of its own, and none is pending. */
static void add_acme(struct listing *l, const struct model_ref *ref, const json_t *domain)
{
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    json_t *entry = model_key(&key, ref) ? system_entries_get(l->read, SYSTEM_ENTRIES_CERTIFICATE,
                                                              buf_str(&key), NULL)
                                         : NULL;
    json_t *failure = job_checks_describe(&(struct job_failures_subject){
        .job = JOB_FAILURES_ACME, .kind = "domain", .ns = ref->ns, .name = ref->name});
    if (entry != NULL || failure != NULL || !site_wildcard_is_preferred(domain)) {
        json_t *row = add_row(l, owner_of(ref), json_text_member(entry, "cert"), true);
        if (failure != NULL)
            json_put(row, "failure", failure);
    }
    json_decref(entry);
    buf_finish(&key);
}

/* A listener's certificates cover its hosts together. */
static void add_stored(struct listing *l, const struct model_ref *ref, const json_t *resource,
                       struct str chains)
{
    struct certificate_list list = {.v[0].chain = chains, .n = 1};
    struct err e = {0};
    json_t *names = json_array();
    json_t *row = NULL;
    if (ref->kind == MODEL_LISTENER &&
        certificate_list_split(chains, json_text_member(resource, "key"), &list, &e) != ERR_OK)
        list = (struct certificate_list){.v[0].chain = chains, .n = 1};
    for (size_t i = 0; i < list.n; i++) {
        row = add_row(l, owner_of(ref), list.v[i].chain, false);
        (void)json_array_extend(names, json_object_get(row, "names"));
    }
    json_t *hosts = uncovered(
        json_object_get(resource, ref->kind == MODEL_DOMAIN ? "patterns" : "hosts"), names);
    const struct str problem = json_text_member(row, "problem");
    if (json_array_size(hosts) > 0)
        json_put_shared(row, "uncoveredHosts", hosts);
    if (json_array_size(hosts) > 0 && (problem.len == 0 || str_eq(problem, STR("expiring"))))
        json_put_string(row, "problem", "mismatch");
    json_decref(hosts);
    json_decref(names);
}

static void on_resource(void *user, const struct model_ref *ref, struct str value)
{
    json_t *resource = json_text_parse(store_value_json(value), NULL);
    const struct str chains =
        json_text_member(resource, fields_private_key(ref->kind)->certificate);
    if (chains.len > 0)
        add_stored(user, ref, resource, chains);
    else if (json_get_bool(resource, "acme") &&
             !local_ca_covers_all(json_object_get(resource, "patterns")))
        add_acme(user, ref, resource);
    json_decref(resource);
}

static void add_server(struct listing *l, const char *name, const char *chain)
{
    if (chain != NULL && chain[0] != '\0')
        (void)add_row(l, json_pack("{s:s, s:s}", "kind", "server", "name", name), str_of(chain),
                      false);
}

json_t *admin_certificates_describe(const struct admin_options *o, struct store_read *read,
                                    const json_t *args)
{
    struct listing l = {read, json_array()};
    if (node_gather_covers(args, STR(""))) {
        add_server(&l, "proxy.tls", o->proxy_cert);
        add_server(&l, "admin.tls", o->admin_cert);
    }
    node_gather_each(read, args, MODEL_LISTENER, on_resource, &l);
    node_gather_each(read, args, MODEL_DOMAIN, on_resource, &l);
    node_gather_each(read, args, MODEL_SERVICE, on_resource, &l);
    return l.rows;
}

void admin_certificates_list(struct admin_request *rq)
{
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE)))
        return;
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return;
    json_t *args = node_gather_args(rq);
    json_t *rows = admin_certificates_describe(&rq->admin->options, read, args);
    store_read_close(read);
    json_decref(args);
    admin_response_list(rq, rows, json_array_size(rows));
}
