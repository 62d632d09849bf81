#include "programs/cli/apply/watch_guards.h"

#include "config/bundle/guard_rule.h"
#include "config/bundle/module_facts.h"
#include "config/model/fields/fields.h"
#include "config/model/policies/restrictions.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/resource_path.h"

enum { PATH_MAX_BYTES = 8192 };

struct check {
    struct client *client;
    const json_t *changes;
    const json_t *former;
    json_t *facts; /* of module_facts.h, by namespace; read on demand */
};

/* A changed resource as the API returns it. A side is NULL if it does not exist. */
struct pair {
    const struct check *check;
    struct model_ref ref;
    const json_t *former;
    const json_t *now;
};

struct model_ref watch_guards_ref(const json_t *change)
{
    struct model_ref ref = {.collection = json_text_member(change, "collection"),
                            .name = json_text_member(change, "name")};
    if (!model_kind_parse(json_text_member(change, "resource"), &ref.kind))
        ref.kind = MODEL_DOCUMENT;
    if (model_kind_has_namespace(ref.kind))
        ref.ns = json_text_member(change, "namespace");
    return ref;
}

static bool has_action(const json_t *change, const char *action)
{
    return str_eq(json_text_member(change, "action"), str_of(action));
}

/* Returns a new reference, or NULL. */
static json_t *fetch(struct client *c, struct model_ref ref)
{
    struct client_response response = {0};
    struct buf path;
    json_t *found = NULL;
    buf_init(&path, PATH_MAX_BYTES);
    if (ref.kind != MODEL_DOCUMENT && resource_path_write(&path, &ref)) {
        const struct client_request get = {.method = "GET", .path = buf_cstr(&path)};
        if (client_send(c, &get, &response) == EXIT_STATUS_OK && response.status == 200)
            found = json_incref(json_object_get(response.json, "data"));
    }
    client_response_finish(&response);
    buf_finish(&path);
    return found;
}

json_t *watch_guards_read(struct client *c, const json_t *changes)
{
    json_t *all = json_array();
    json_each (change, changes) {
        json_t *stored = has_action(change, "create") ? NULL : fetch(c, watch_guards_ref(change));
        json_push(all, stored != NULL ? stored : json_null());
    }
    return all;
}

static struct model_resource *decode(enum model_kind kind, const json_t *fields)
{
    struct model_problems problems = {0};
    struct model_resource *r =
        fields != NULL ? model_decode(kind, fields, MODEL_FROM_STORE, NULL, "", &problems) : NULL;
    model_problems_finish(&problems);
    return r;
}

static bool is_same(const json_t *a, const json_t *b)
{
    return a == b || json_equal(a, b) != 0;
}

static bool differs_at(const struct pair *p, const char *path)
{
    return !is_same(policies_value_at(p->former, path), policies_value_at(p->now, path));
}

static bool role_differs(const struct pair *p, unsigned roles)
{
    for (const struct fields_field *f = NULL; fields_next(p->ref.kind, roles, &f);) {
        if (differs_at(p, f->name))
            return true;
    }
    return false;
}

/* --- modules --- */

/* Returns the facts of the namespace's modules before and after the change, borrowed. */
static const json_t *facts_of(const struct check *c, struct str ns)
{
    json_t *facts = json_object_getn(c->facts, ns.p, ns.len);
    if (facts != NULL)
        return facts;
    facts = json_object();
    json_t *modules = fetch(c->client, (struct model_ref){.kind = MODEL_MODULE, .ns = ns});
    json_each (item, modules)
        module_facts_add(facts, item, false);
    for (size_t i = 0; modules != NULL && i < json_array_size(c->changes); i++) {
        const struct model_ref ref = watch_guards_ref(json_array_get(c->changes, i));
        const json_t *former = json_array_get(c->former, i);
        if (ref.kind == MODEL_MODULE && str_eq(ref.ns, ns) && json_is_object(former))
            module_facts_add(facts, former, true);
    }
    json_decref(modules);
    (void)json_object_setn_new(c->facts, ns.p, ns.len, facts);
    return facts;
}

/* ns is NULL unless the owner is a route. */
static json_t *possible_guards(const json_t *facts, const json_t *owner, const json_t *ns)
{
    const struct guard_rule_chain chain = {.facts = facts, .owner = owner, .ns = ns};
    return guard_rule_find(&chain, GUARD_RULE_POSSIBLE);
}

static json_t *fetch_namespace(const struct pair *p)
{
    return fetch(p->check->client, (struct model_ref){.kind = MODEL_NAMESPACE, .name = p->ref.ns});
}

static const json_t *options_of(const json_t *owner, const char *module)
{
    return json_object_get(json_object_get(owner, "moduleOptions"), module);
}

/* Returns true if modules of the route or namespace may be guards, unless former has the same. */
static bool lists_other_guards(const struct pair *p, const json_t *former)
{
    if (json_array_size(json_object_get(p->now, "modules")) == 0)
        return false;
    const bool is_route = p->ref.kind == MODEL_ROUTE;
    const json_t *facts = facts_of(p->check, is_route ? p->ref.ns : p->ref.name);
    json_t *ns = is_route ? fetch_namespace(p) : NULL;
    json_t *before = possible_guards(facts, former, ns);
    json_t *now = possible_guards(facts, p->now, ns);
    bool differs = json_array_size(now) > 0 && !is_same(before, now);
    for (size_t i = 0; !differs && i < json_array_size(now); i++) {
        const char *name = json_string_value(json_array_get(now, i));
        differs = !is_same(options_of(former, name), options_of(p->now, name));
    }
    json_decref(now);
    json_decref(before);
    json_decref(ns);
    return differs;
}

static bool is_guard_of(const json_t *facts, const json_t *owner, const json_t *ns, struct str name)
{
    json_t *guards = possible_guards(facts, owner, ns);
    const bool is = json_text_has_name(guards, name);
    json_decref(guards);
    return is;
}

static bool may_guard(const struct pair *p, const json_t *module)
{
    if (module == NULL)
        return false;
    const json_t *facts = facts_of(p->check, p->ref.ns);
    const struct str name = module_facts_listed_name(module);
    json_t *ns = fetch_namespace(p);
    json_t *routes =
        fetch(p->check->client, (struct model_ref){.kind = MODEL_ROUTE, .ns = p->ref.ns});
    /* A module that no route lists may run on a schedule, and revoke keys. */
    bool may =
        ns == NULL || routes == NULL ||
        (module_facts_of(facts, name) & (MODULE_FACTS_SERVES_POLICY | MODULE_FACTS_UNKNOWN)) != 0 ||
        json_array_size(json_object_get(module, "schedules")) > 0 ||
        is_guard_of(facts, ns, NULL, name);
    for (size_t i = 0; !may && i < json_array_size(routes); i++)
        may = is_guard_of(facts, json_array_get(routes, i), ns, name);
    json_decref(routes);
    json_decref(ns);
    return may;
}

static json_t *code_of(const json_t *module)
{
    json_t *code = json_copy(json_text_unconst(module));
    (void)json_object_del(code, "tags");
    (void)json_object_del(code, "limits");
    return code;
}

/* A new or deleted module counts where it is listed, unless it is a canary. */
static bool module_loses_guard(const struct pair *p)
{
    json_t *former = code_of(p->former);
    json_t *now = code_of(p->now);
    const bool is_edited = former != NULL && now != NULL && !is_same(former, now);
    json_decref(former);
    json_decref(now);
    if (differs_at(p, "versionOf"))
        return may_guard(p, p->former) || may_guard(p, p->now);
    return is_edited && may_guard(p, p->now);
}

/* --- routes and namespaces --- */

/* Modules are compared above. A fixed response guards only if it is a client error. */
static bool covers(struct model_route former, struct model_route now)
{
    char ns[] = "";
    const json_int_t status = json_integer_value(policies_value_at(now.policies, "respond.status"));
    former.ns = now.ns = ns;
    now.modules.n = 0;
    now.policies = json_copy(now.policies);
    if (status / 100 != 4)
        (void)json_object_del(now.policies, "respond");
    const bool is_covered = guard_settings_cover((struct guard_settings){.route = &former},
                                                 (struct guard_settings){.route = &now});
    json_decref(now.policies);
    return is_covered;
}

/* A route's own section, also "false", replaces the guard of its namespace or of a wider route. */
static bool overrides_guard(const struct model_route *former, const struct model_route *now)
{
    for (const struct policies_field *const *f = guard_settings_rows(); *f != NULL; f++) {
        const json_t *section = policies_value_at(former->policies, (*f)->path);
        const bool overrides = (*f)->guard <= POLICIES_AUTHENTICATES ||
                               ((*f)->guard == POLICIES_SHIELDS && json_is_false(section));
        if (overrides && section != NULL &&
            !is_same(section, policies_value_at(now->policies, (*f)->path)))
            return true;
    }
    return false;
}

/* Such tags silence the server's warnings about guard gaps. */
static bool is_exception(const struct model_route *r)
{
    for (size_t i = 0; i < r->tags.n; i++) {
        if (strcmp(r->tags.v[i], "public") == 0 || str_starts(str_of(r->tags.v[i]), STR("accept:")))
            return true;
    }
    return r->skip_modules.n > 0;
}

/* If the route matches other requests than before, each side is compared with no route at all. */
static bool route_loses_guard(const struct pair *p, const struct model_resource *former,
                              const struct model_resource *now)
{
    static const struct model_route none;
    const struct model_route *a = former != NULL ? &former->route : &none;
    const struct model_route *b = now != NULL ? &now->route : &none;
    const bool moves = role_differs(p, FIELDS_MATCHES);
    if (moves && (!covers(none, *b) || overrides_guard(a, &none) || is_exception(a)))
        return true;
    if (former != NULL && now != NULL &&
        (role_differs(p, FIELDS_RESTRICTS) || differs_at(p, "policies.cors")))
        return true;
    return !covers(*a, *b) || overrides_guard(a, b) ||
           ((moves || role_differs(p, FIELDS_HAS_GUARDS)) &&
            lists_other_guards(p, moves ? NULL : p->former));
}

static bool namespace_loses_guard(const struct pair *p, const struct model_resource *former,
                                  const struct model_resource *now)
{
    if (now == NULL)
        return false;
    json_t *before = former != NULL ? former->namespace.policies : NULL;
    return !covers((struct model_route){.policies = before},
                   (struct model_route){.policies = now->namespace.policies}) ||
           role_differs(p, FIELDS_RESTRICTS) || differs_at(p, "policies.cors") ||
           (role_differs(p, FIELDS_HAS_GUARDS) && lists_other_guards(p, p->former));
}

static bool policies_lose_guard(const struct pair *p)
{
    struct model_resource *former = decode(p->ref.kind, p->former);
    struct model_resource *now = decode(p->ref.kind, p->now);
    bool loses = (p->former != NULL && former == NULL) || (p->now != NULL && now == NULL);
    if (!loses) {
        loses = p->ref.kind == MODEL_ROUTE ? route_loses_guard(p, former, now)
                                           : namespace_loses_guard(p, former, now);
    }
    model_destroy(former);
    model_destroy(now);
    return loses;
}

/* --- all kinds --- */

static bool loses_guard(const struct pair *p)
{
    const bool is_update = p->former != NULL && p->now != NULL;
    const enum model_kind kind = p->ref.kind;
    if (kind == MODEL_ROUTE || kind == MODEL_NAMESPACE)
        return policies_lose_guard(p);
    if (kind == MODEL_MODULE)
        return module_loses_guard(p);
    if (kind == MODEL_SECRET)
        return p->now == NULL; /* it may have been deleted because it leaked */
    return json_text_member(p->now, "clientCa").len > 0 ||
           (is_update && role_differs(p, FIELDS_RESTRICTS | FIELDS_TRUSTS | FIELDS_BODY_LIMIT));
}

/* A revert restores no document, and no credential that was revoked. */
static bool is_at_stake(const struct check *c, const json_t *change, const json_t *former)
{
    const struct model_ref ref = watch_guards_ref(change);
    if (ref.kind == MODEL_DOCUMENT || has_action(change, "join"))
        return false;
    json_t *now = fetch(c->client, ref);
    const struct pair p = {c, ref, json_is_null(former) ? NULL : former, now};
    const bool is_unknown = (p.former == NULL && !has_action(change, "create")) ||
                            (now == NULL && !has_action(change, "delete"));
    const bool is = is_unknown || loses_guard(&p);
    json_decref(now);
    return is;
}

enum err_code watch_guards_check(struct client *c, const json_t *changes, const json_t *former,
                                 struct err *e)
{
    char label[MODEL_LABEL_SIZE];
    const struct check check = {c, changes, former, json_object()};
    size_t i = 0;
    while (i < json_array_size(changes) &&
           !is_at_stake(&check, json_array_get(changes, i), json_array_get(former, i)))
        i++;
    json_decref(check.facts);
    if (i == json_array_size(changes))
        return ERR_OK;
    const struct model_ref ref = watch_guards_ref(json_array_get(changes, i));
    model_ref_label(&ref, label);
    return err_set(e, ERR_INVALID, "that may remove a guard of %s", label);
}
