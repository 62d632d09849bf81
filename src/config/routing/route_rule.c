#include "config/routing/route_rule.h"

#include "config/routing/regexp.h"
#include "config/routing/route_input.h"
#include "core/base/mem.h"
#include "core/codec/http/http_head.h"
#include "core/codec/http/trusted_proxies.h"
#include "core/codec/json/json_access.h"

enum { CONDITION_STEPS = 8 };

static enum err_code compile(const struct route_match_condition *test, struct regexp **ret,
                             struct err *e)
{
    if (test->regex.len == 0)
        return ERR_OK;
    return regexp_create(test->regex, test->ignores_case ? REGEXP_WHOLE_NOCASE : REGEXP_WHOLE, ret,
                         e);
}

static json_t *conditions_of(const struct model_route_match *match, enum route_match_source source)
{
    return json_object_get(match->when, route_match_source_name(source));
}

struct route_rule *route_rule_create(const struct model_route *model)
{
    return route_rule_create_for(&model->match, model->ns, model->name);
}

struct route_rule *route_rule_create_for(const struct model_route_match *match, const char *ns,
                                         const char *route_name)
{
    const struct str order = str_of(match->order);
    const json_t *clients = route_match_clients(match->when);
    size_t n = clients != NULL;
    if (match->hosts.n == 0 && match->when == NULL && order.len == 0)
        return NULL;
    for (enum route_match_source s = 0; s < ROUTE_MATCH_SOURCES; s++)
        n += json_object_size(conditions_of(match, s));
    struct route_rule *r = mem_alloc(sizeof(*r) + n * sizeof(r->v[0]));
    r->match = match;
    r->ns = ns;
    r->name = route_name;
    r->order = order;
    if (clients != NULL)
        r->v[r->n++].is_client = true;
    json_each (client, clients)
        (void)!ip_address_list_add(&r->clients, json_text_str(client));
    for (enum route_match_source s = 0; s < ROUTE_MATCH_SOURCES; s++) {
        json_t *all = conditions_of(match, s);
        json_each_member (name, value, all) {
            struct route_rule_condition *c = &r->v[r->n++];
            *c = (struct route_rule_condition){
                .source = s, .name = str_of(name), .test = route_match_condition_of(value)};
            c->is_host = s == ROUTE_MATCH_HEADERS && str_eq_nocase(c->name, STR("host"));
            (void)compile(&c->test, &c->regexp, NULL);
            r->counts[s]++;
            r->exact_count += c->test.exact != NULL;
        }
    }
    return r;
}

void route_rule_destroy(struct route_rule *r)
{
    if (r == NULL)
        return;
    for (size_t i = 0; i < r->n; i++)
        regexp_unref(r->v[i].regexp);
    ip_address_list_finish(&r->clients);
    free(r);
}

enum err_code route_rule_check(const struct route_rule_condition *c, struct err *e)
{
    struct regexp *regexp = NULL;
    const enum err_code code = c->regexp == NULL ? compile(&c->test, &regexp, e) : ERR_OK;
    regexp_unref(regexp);
    return code;
}

/* --- precedence --- */

int route_rule_compare_conditions(const struct route_rule *a, const struct route_rule *b)
{
    if (route_rule_has_clients(a) != route_rule_has_clients(b))
        return route_rule_has_clients(a) ? -1 : 1;
    for (enum route_match_source s = 0; s < ROUTE_MATCH_SOURCES; s++) {
        const size_t x = a != NULL ? a->counts[s] : 0;
        const size_t y = b != NULL ? b->counts[s] : 0;
        if (x != y)
            return x > y ? -1 : 1;
    }
    return 0;
}

int route_rule_compare_order(const struct route_rule *a, const struct route_rule *b)
{
    const bool a_has = a != NULL && a->order.len > 0;
    const bool b_has = b != NULL && b->order.len > 0;
    return a_has && b_has ? str_cmp(a->order, b->order) : (int)b_has - (int)a_has;
}

int route_rule_compare(const struct route_rule *a, const struct route_rule *b)
{
    int order = route_rule_compare_conditions(a, b);
    if (order == 0)
        order = route_rule_compare_order(a, b);
    if (order != 0 || a == NULL || b == NULL)
        return order;
    if (a->exact_count != b->exact_count)
        return a->exact_count > b->exact_count ? -1 : 1;
    order = strcmp(a->ns, b->ns);
    return order != 0 ? order : strcmp(a->name, b->name);
}

/* --- conditions --- */

static enum route_rule_result test_value(const struct route_rule_condition *c, struct str value,
                                         struct route_input *in)
{
    if (c->test.regex.len > 0) {
        const enum regexp_result result =
            c->regexp != NULL ? regexp_match_charged(c->regexp, value, &in->work) : REGEXP_LIMIT;
        if (result == REGEXP_LIMIT)
            return ROUTE_RULE_UNDECIDED;
        return result == REGEXP_MATCH ? ROUTE_RULE_HOLDS : ROUTE_RULE_FAILS;
    }
    const json_t *wanted = NULL;
    for (size_t i = 0; (wanted = route_match_value(&c->test, i)) != NULL; i++) {
        if (!route_input_charge(in, 1))
            return ROUTE_RULE_UNDECIDED;
        if ((c->test.ignores_case ? str_eq_nocase : str_eq)(value, json_text_str(wanted)))
            return ROUTE_RULE_HOLDS;
    }
    return c->test.exact == NULL ? ROUTE_RULE_HOLDS : ROUTE_RULE_FAILS;
}

/* Any line of a header may match. Of parameters and cookies, only the first counts. */
static enum route_rule_result test_received(const struct route_rule_condition *c,
                                            struct route_input *in)
{
    const bool is_header = c->source == ROUTE_MATCH_HEADERS;
    enum route_rule_result result = ROUTE_RULE_FAILS;
    struct route_input_cursor at;
    route_input_open(&at, in, c->source);
    while (result == ROUTE_RULE_FAILS && route_input_next(&at, in)) {
        if (!(is_header ? str_eq_nocase(at.name, c->name) : str_eq(at.name, c->name)))
            continue;
        result = test_value(c, route_input_value(&at), in);
        if (!is_header)
            break;
    }
    route_input_close(&at);
    if (c->test.is_absent)
        return result == ROUTE_RULE_FAILS ? ROUTE_RULE_HOLDS : ROUTE_RULE_FAILS;
    return result;
}

static enum route_rule_result test_host(const struct route_rule_condition *c,
                                        struct route_input *in)
{
    struct str host = in->request->head != NULL ? in->request->head->host : STR("");
    host.len -= str_ends(host, STR("."));
    return test_value(c, host, in);
}

static enum route_rule_result test_client(const struct route_rule *r, struct route_input *in)
{
    const struct trusted_proxies_claims *claims = in->request->claims;
    const size_t addresses = 1 + (claims != NULL ? claims->n : 0);
    if (!route_input_charge(in, CONDITION_STEPS + addresses * r->clients.n))
        return ROUTE_RULE_UNDECIDED;
    return trusted_proxies_list_has_all(&r->clients, in->request->client, claims)
               ? ROUTE_RULE_HOLDS
               : ROUTE_RULE_FAILS;
}

static enum route_rule_result test_condition(const struct route_rule_condition *c,
                                             struct route_input *in)
{
    const enum router_assumption assumes = in->request->assumes;
    if (!route_input_charge(in, CONDITION_STEPS))
        return ROUTE_RULE_UNDECIDED;
    if (c->is_host)
        return test_host(c, in);
    if (assumes != ROUTER_ASSUMES_NOTHING && c->source == ROUTE_MATCH_HEADERS &&
        route_input_announces(in, c->name))
        return c->test.is_absent ? ROUTE_RULE_FAILS : ROUTE_RULE_ASSUMED;
    const enum route_rule_result result = test_received(c, in);
    if (result == ROUTE_RULE_FAILS && assumes == ROUTER_ASSUMES_ALL &&
        c->source != ROUTE_MATCH_QUERY && !c->test.is_absent)
        return ROUTE_RULE_ASSUMED;
    return result;
}

enum route_rule_result route_rule_test(const struct route_rule *r, struct route_input *in,
                                       const struct route_rule_condition **failed)
{
    enum route_rule_result all = ROUTE_RULE_HOLDS;
    for (size_t i = 0; i < r->n; i++) {
        const enum route_rule_result result =
            r->v[i].is_client ? test_client(r, in) : test_condition(&r->v[i], in);
        if (result == ROUTE_RULE_FAILS || result == ROUTE_RULE_UNDECIDED)
            *failed = &r->v[i];
        if (result == ROUTE_RULE_FAILS)
            return result;
        if (all != ROUTE_RULE_UNDECIDED && result != ROUTE_RULE_HOLDS)
            all = result;
    }
    return all;
}
