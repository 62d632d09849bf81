#include "control/admin/diagnose/finding_causes.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_recoveries.h"
#include "state/change/stored_resource.h"

struct causes {
    struct store_read *read;
    json_t *heads; /* the finding that stands for an upstream, service, module or route */
};

/* Returns the head of that subject. If it has none, candidate becomes it, unless it is NULL. */
static json_t *head_of(struct causes *c, const char *kind, struct str ns, struct str name,
                       json_t *candidate)
{
    json_t *key =
        json_sprintf("%s %.*s%s%.*s", kind, STR_ARG(ns), ns.len > 0 ? "/" : "", STR_ARG(name));
    if (candidate != NULL && json_object_get(c->heads, json_string_value(key)) == NULL)
        json_put_shared(c->heads, json_string_value(key), candidate);
    json_t *head = json_object_get(c->heads, json_string_value(key));
    json_decref(key);
    return head;
}

static bool has(const json_t *o, const char *member, const char *text)
{
    return str_eq(json_text_member(o, member), str_of(text));
}

/* Returns a new object with the stored fields of a finding's subject, or NULL. */
static json_t *fields_of(const struct causes *c, enum model_kind kind, const json_t *finding)
{
    const struct model_ref ref = {.kind = kind,
                                  .ns = json_text_member(finding, "namespace"),
                                  .name = json_text_member(finding, "name")};
    struct str value = {0};
    return stored_resource_get(c->read, &ref, &value)
               ? json_text_parse(store_value_json(value), NULL)
               : NULL;
}

static json_t *head_of_upstream(struct causes *c, struct str url, json_t *candidate)
{
    return url.len > 0 ? head_of(c, "upstream", STR(""), node_recoveries_origin(url), candidate)
                       : candidate;
}

/* Each site has its own service, so several services can share a dead upstream. */
static json_t *cause_of_service(struct causes *c, json_t *finding)
{
    const struct str ns = json_text_member(finding, "namespace");
    const struct str name = json_text_member(finding, "name");
    json_t *head = head_of(c, "service", ns, name, NULL);
    if (has(head, "check", "service_unreachable"))
        return head;
    json_t *service = fields_of(c, MODEL_SERVICE, finding);
    const struct str url = json_text_member(finding, "url");
    const json_t *urls = url.len == 0 ? json_object_get(service, "urls") : NULL;
    head = NULL;
    for (size_t i = 0; head == NULL && i < json_array_size(urls); i++)
        head = head_of_upstream(c, json_text_str(json_array_get(urls, i)), NULL);
    head = head_of_upstream(c, url, head != NULL ? head : finding);
    json_each (each, urls)
        (void)head_of_upstream(c, json_text_str(each), head);
    json_decref(service);
    (void)head_of(c, "service", ns, name, head);
    return head;
}

/* holder is a route or one of its backends. Its service is NAME or NAMESPACE/NAME. */
static json_t *failing_service(struct causes *c, struct str ns, const json_t *holder)
{
    const struct str name = json_text_member(holder, "service");
    json_t *head = head_of(c, "service", ns, name, NULL);
    return head != NULL ? head : head_of(c, "service", STR(""), name, NULL);
}

static json_t *upstream_cause(struct causes *c, const json_t *finding)
{
    const struct str ns = json_text_member(finding, "namespace");
    json_t *route = fields_of(c, MODEL_ROUTE, finding);
    const json_t *backends = json_object_get(route, "backends");
    json_t *head = failing_service(c, ns, route);
    for (size_t i = 0; head == NULL && i < json_array_size(backends); i++)
        head = failing_service(c, ns, json_array_get(backends, i));
    json_decref(route);
    /* A module on a site's path passes its requests to the service of another route. */
    if (head == NULL) {
        head = head_of_upstream(
            c, json_text_member(json_object_get(finding, "failure"), "upstream"), NULL);
    }
    /* A dead replica does not explain the status that a live one sends. */
    const bool has_responded = has(json_object_get(finding, "failure"), "code", "upstream_status");
    return has_responded && has(head, "check", "endpoint_down") ? NULL : head;
}

static json_t *cause_of_route(struct causes *c, json_t *finding)
{
    const struct str ns = json_text_member(finding, "namespace");
    const struct str name = json_text_member(finding, "name");
    const json_t *failure = json_object_get(finding, "failure");
    const struct str module = has(failure, "source", "module")
                                  ? json_text_member(failure, "name")
                                  : json_text_member(finding, "module");
    if (module.len > 0) {
        json_t *head = head_of(c, "module", ns, module, finding);
        (void)head_of(c, "route", ns, name, head);
        return head;
    }
    if (has(finding, "check", "module_reloaded"))
        return head_of(c, "route", ns, name, NULL);
    return has(failure, "source", "upstream") ? upstream_cause(c, finding) : NULL;
}

void finding_causes_join(struct store *store, json_t *findings)
{
    struct causes c = {0};
    if (store_read_begin(store, &c.read, NULL) != ERR_OK)
        return;
    c.heads = json_object();
    json_t *all = json_copy(findings);
    json_t **heads = mem_calloc(json_array_size(all) + 1, sizeof(*heads));
    (void)json_array_clear(findings);
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *f = json_array_get(all, i);
        if (has(f, "check", "service_unreachable") || has(f, "check", "endpoint_down"))
            heads[i] = cause_of_service(&c, f);
    }
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *f = json_array_get(all, i);
        json_t *cause = has(f, "kind", "route") ? cause_of_route(&c, f) : heads[i];
        json_t *head = cause != NULL ? cause : f;
        if (json_object_get(head, "related") == NULL) {
            json_put(head, "related", json_array());
            json_put_shared(head, "severity", json_object_get(f, "severity"));
            json_push_shared(findings, head);
        }
        if (head != f)
            json_push_shared(json_object_get(head, "related"), f);
    }
    free(heads);
    json_decref(all);
    json_decref(c.heads);
    store_read_close(c.read);
}
