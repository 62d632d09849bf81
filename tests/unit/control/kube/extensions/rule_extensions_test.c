#include "control/kube/gateway/fixture.h"

#define FILTER(kind, name)                                                                         \
    "{type: ExtensionRef, extensionRef: {group: dgate.io, kind: " kind ", name: " name "}}, "
#define ROUTE(filters)                                                                             \
    "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: [{name: "  \
    "x, filters: [" filters "], backendRefs: [{name: a, port: 80}]}]}}\n"
#define POLICY(name, spec) "- {kind: Policy, metadata: {name: " name "}, spec: {" spec "}}\n"
#define ON(kind, name)     "targetRefs: [{kind: " kind ", name: " name "}], "
#define ON_GATEWAY         ON("Gateway", "main")
#define ON_ROUTE           ON("HTTPRoute", "r")
#define MODULE(spec)       "- {kind: Module, metadata: {name: m}, spec: {" spec "}}\n"
#define AUTH(host)         "auth: {forward: {url: 'http://" host "/'}}"
#define RESOURCE           "route shop/http:r:0:0: "
#define CLOSED             RESOURCE "{service: null, modules: null, backends: [{status: 500}]}\n"
#define REFS(reason)       "HTTPRoute shop/r: {parents: [{conditions: {ResolvedRefs: " reason "}}]}\n"
#define STATUS(id, reason) id ": {conditions: {Accepted: " reason "}}\n"
#define TEXT(text)         "respond: {text: " text "}"
#define LISTENERS(list)                                                                            \
    "- {kind: Gateway, metadata: {name: main}, spec: {gatewayClassName: dgate, allowedListeners: " \
    "{namespaces: {from: All}}, listeners: [" list "]}}\n"

static void test_invalid_policies_close_their_rules(void **state)
{
    static const struct {
        const char *spec;
        const char *reason;
    } rows[] = {
        {"", "Invalid"},
        {"acess: {allow: [10.0.0.0/8]}", "Invalid"},
        {"access: {allow: [office]}", "Invalid"},
        {"access: {clientSubject: '('}", "Invalid"},
        {"rewrite: {path: /a/../b}", "Invalid"},
        {"auth: false", "Invalid"},
        {"limits: {rateLimt: 1}", "Invalid"},
        {"limits: {ratePeriod: 1m}", "Invalid"},
        {"balancing: {urls: ['http://x']}", "Invalid"},
        {"disable: [nothing]", "Invalid"},
        {"disable: [auth], " AUTH("a"), "Invalid"},
        {"allowOverride: [access], " AUTH("a"), "Invalid"},
        {"auth: {jwt: {issuer: i, audience: a, secret: cert}}", "Invalid"},
        {"auth: {jwt: {issuer: i, audience: a, secret: cert/none}}", "RefNotFound"},
        {"auth: {credentials: none, key: {}}", "RefNotFound"},
        {"auth: {credentials: blog/cert, key: {}}", "RefNotFound"},
        {"mirror: {service: 'blog/c:80'}", "Invalid"},
        {"mirror: {service: 'b:81'}", "RefNotFound"},
        {"auth: {oidc: {}}", "NeedsSharedState"},
        {"auth: {Login: {}}", "NeedsSharedState"},
        {"limits: {rateLimit: 1, rateScope: cluster}", "NeedsSharedState"},
    };
    (void)state;
    for (size_t i = 0; i < 2 * ARRAY_LEN(rows); i++) {
        char objects[1024];
        char expected[512];
        const bool is_filter = i % 2 == 0;
        (void)snprintf(objects, sizeof(objects), ROUTE("%s") POLICY("p", "%s%s"),
                       is_filter ? FILTER("Policy", "p") : "", is_filter ? "" : ON_GATEWAY,
                       rows[i / 2].spec);
        (void)snprintf(expected, sizeof(expected),
                       CLOSED REFS("InvalidExtension") STATUS("Policy shop/p", "%s"),
                       rows[i / 2].reason);
        fixture_run(&(struct row){rows[i / 2].spec, {objects, expected}}, 1);
    }
}

static void test_precedence(void **state)
{
    static const struct row rows[] = {
        {"a missing Policy, and an unknown kind",
         {ROUTE(FILTER("Policy", "p")), CLOSED REFS("ExtensionNotFound"),
          ROUTE(FILTER("Plugin", "p")), CLOSED REFS("InvalidKind")}},
        {"the listener wins over the Gateway, and the route over both",
         {ROUTE("")
              POLICY("a", "targetRefs: [{kind: Gateway, name: main, sectionName: http}], " TEXT(
                              "listener"))
                  POLICY("b", ON_GATEWAY TEXT("gateway") ", limits: {rateLimit: 5}"),
          RESOURCE "{rateLimit: 5, policies: {" TEXT("listener") "}}",
          POLICY("c", ON_ROUTE TEXT("route") ", disable: [limits]"),
          RESOURCE "{rateLimit: null, policies: {" TEXT("route") "}}"}},
        {"the rule wins over the route, and a filter over both",
         {ROUTE("") POLICY("a", "targetRefs: [{kind: HTTPRoute, name: r, sectionName: x}], " TEXT(
                                    "rule")) POLICY("b", ON_ROUTE TEXT("route")),
          RESOURCE "{policies: {" TEXT("rule") "}}",
          ROUTE(FILTER("Policy", "c")) POLICY("c", TEXT("filter")),
          RESOURCE "{policies: {" TEXT("filter") "}}"}},
        {"the older Policy of a target wins",
         {ROUTE("") POLICY("a, creationTimestamp: '2'", ON_ROUTE TEXT("new"))
              POLICY("b, creationTimestamp: '1'", ON_ROUTE TEXT("old")),
          RESOURCE "{policies: {" TEXT("old") "}}\n" STATUS("Policy shop/a", "Conflicted")
              STATUS("Policy shop/b", "'True'")}},
        {"two filters with one section",
         {ROUTE(FILTER("Policy", "a") FILTER("Policy", "b")) POLICY("a", AUTH("a"))
              POLICY("b", AUTH("b")),
          CLOSED REFS("Conflicted")}},
        {"a header filter adds to a Policy",
         {ROUTE(
              "{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: A, value: b}]}}")
              POLICY("p", ON_GATEWAY "headers: {request: {remove: [X-User]}}"),
          RESOURCE "{policies: {headers: {request: {set: {A: b}, remove: [X-User]}}}}"}},
        {"the headers of Policies add up, until one disables them",
         {ROUTE("") POLICY("g", ON_GATEWAY "headers: {request: {remove: [X-User], set: {A: g}}}")
              POLICY("r", ON_ROUTE "headers: {request: {set: {A: r}}}"),
          RESOURCE "{policies: {headers: {request: {set: {A: r}, remove: [X-User]}}}}",
          POLICY("r", ON_ROUTE "disable: [headers]"), RESOURCE "{policies: null}"}},
        {"a rule's deny list keeps the allow list of its route",
         {ROUTE(FILTER("Policy", "x")) POLICY("x", "access: {deny: [10.0.0.2]}")
              POLICY("r", ON_ROUTE "access: {allow: [10.0.0.0/8], deny: [10.0.0.1]}"),
          RESOURCE "{policies: {access: {allow: [10.0.0.0/8], deny: [10.0.0.1, 10.0.0.2]}}}"}},
        {"a body limit and a rate keep each other",
         {ROUTE("") POLICY("g", ON_GATEWAY "limits: {rateLimit: 5, maxRequestBody: 10}")
              POLICY("r", ON_ROUTE "limits: {maxRequestBody: 20}"),
          RESOURCE "{rateLimit: 5, maxRequestBody: 20}",
          POLICY("r", ON_ROUTE "limits: {maxConcurrent: 3}"),
          RESOURCE "{rateLimit: null, maxConcurrent: 3, maxRequestBody: 10}"}},
        {"missing targets",
         {POLICY("a", ON("HTTPRoute", "none") TEXT("a")) POLICY(
              "b", "targetRefs: [{kind: Gateway, name: main, sectionName: none}], " TEXT("b")),
          STATUS("Policy shop/a", "TargetNotFound") STATUS("Policy shop/b", "TargetNotFound")}},
        {"a Service has only balancing",
         {ROUTE("") POLICY("p", ON("Service", "a") "balancing: {balance: least_conn}"),
          "service shop/a:80: {balance: least_conn}", POLICY("p", ON("Service", "a") AUTH("a")),
          RESOURCE "{service: null, backends: [{status: 500}]}"}},
        {"services in references",
         {ROUTE("")
              POLICY("p", ON_ROUTE "mirror: {targets: [{service: 'b:80'}, {service: 'a:h2'}]}"),
          RESOURCE "{policies: {mirror: {targets: [{service: 'b:80'}, {service: "
                   "'a:h2'}]}}}\nservice shop/a:h2: {}"}},
    };
    (void)state;
    fixture_run(rows, ARRAY_LEN(rows));
}

#define ACCESS    POLICY("g", ON_GATEWAY "access: {allow: [10.0.0.0/8], deny: [10.6.6.6]}")
#define COUNTRIES POLICY("g", ON_GATEWAY "access: {allowCountries: [DE, AT], denyCountries: [AQ]}")

static void test_guards_of_a_gateway(void **state)
{
    static const struct row rows[] = {
        {"another auth needs consent",
         {ROUTE("") POLICY("g", ON_GATEWAY AUTH("g")) POLICY("r", ON_ROUTE AUTH("r")),
          CLOSED REFS("OverrideNotAllowed"),
          POLICY("g", ON_GATEWAY "allowOverride: [auth], " AUTH("g")),
          RESOURCE "{policies: {" AUTH("r") "}}"}},
        {"access may be narrowed, but not widened",
         {ROUTE("") ACCESS POLICY("r", ON_ROUTE "access: {allow: [10.6.0.0/16], deny: [10.6.0.1]}"),
          RESOURCE "{policies: {access: {allow: [10.6.0.0/16], deny: [10.6.0.1, 10.6.6.6]}}}",
          POLICY("r", ON_ROUTE "access: {allow: [10.0.0.0/7]}"),
          CLOSED REFS("OverrideNotAllowed")}},
        {"countries may be narrowed",
         {ROUTE("")
              COUNTRIES POLICY("r", ON_ROUTE "access: {allowCountries: [DE], denyCountries: [FR]}"),
          RESOURCE "{policies: {access: {allowCountries: [DE], denyCountries: [FR, AQ]}}}",
          POLICY("r", ON_ROUTE "access: {allowCountries: [US]}"),
          CLOSED REFS("OverrideNotAllowed")}},
        {"an address does not widen countries",
         {ROUTE("") COUNTRIES POLICY("r", ON_ROUTE "access: {allow: [10.0.0.1]}"),
          CLOSED REFS("OverrideNotAllowed")}},
        {"a country does not widen addresses",
         {ROUTE("") ACCESS POLICY("r", ON_ROUTE "access: {allowCountries: [DE]}"),
          CLOSED REFS("OverrideNotAllowed")}},
        {"a deny list keeps the allow list, also for the next level",
         {ROUTE("") ACCESS POLICY("r", ON_ROUTE "access: {deny: [10.0.0.1]}"),
          RESOURCE "{policies: {access: {allow: [10.0.0.0/8]}}}",
          ROUTE(FILTER("Policy", "f")) POLICY("f", "disable: [access]"),
          CLOSED REFS("OverrideNotAllowed")}},
        {"a ListenerSet needs consent too",
         {LISTENERS("{name: http, port: 80, protocol: HTTP}") POLICY("g", ON_GATEWAY AUTH("g"))
              POLICY("s", ON("ListenerSet",
                             "s") "disable: [auth]") "- {kind: ListenerSet, metadata: {name: s}, "
                                                     "spec: {parentRef: {name: main}, listeners: "
                                                     "[{name: t, port: 90, protocol: HTTP}]}}\n"
                                                     "- {kind: HTTPRoute, metadata: {name: r}, "
                                                     "spec: {parentRefs: [{kind: ListenerSet, "
                                                     "name: s}], rules: [{}]}}\n",
          CLOSED REFS("OverrideNotAllowed")}},
        {"a TCP route gets access, and auth closes it",
         {LISTENERS("{name: t, port: 90, protocol: TCP}") ACCESS POLICY(
              "h", ON_GATEWAY
              "compress: {}") "- {kind: TCPRoute, metadata: {name: r}, spec: {parentRefs: [{name: "
                              "main}], rules: [{backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/tcp:r:0:0: {service: 'a:80:tcp', policies: {access: {}, compress: null}}",
          POLICY("h", ON_GATEWAY AUTH("g")), "route shop/tcp:r:0:0: {service: null}"}},
    };
    (void)state;
    fixture_run(rows, ARRAY_LEN(rows));
}

static void test_modules(void **state)
{
    static const struct {
        const char *object;
        const char *expected;
    } rows[] = {
        {MODULE("source: x, options: {a: 1}"),
         RESOURCE "{modules: [m], moduleOptions: {m: {a: 1}}}"},
        {MODULE("source: broken"),
         RESOURCE "{modules: [m]}\nmodule shop/m: {payload: eA==}\n" STATUS("Module shop/m",
                                                                            "CompileError")},
        {MODULE("source: x, limit: {}"),
         CLOSED "module shop/m: null\n" STATUS("Module shop/m", "Invalid")},
        {MODULE("source: broken"), CLOSED STATUS("Module shop/m", "CompileError")},
        {MODULE("source: x, limits: {cpu: fast}"), CLOSED STATUS("Module shop/m", "Invalid")},
        {MODULE("source: x, configMapRef: {name: cert, key: ca.crt}"),
         CLOSED STATUS("Module shop/m", "Invalid")},
        {MODULE("configMapRef: {name: cert, key: none}"),
         CLOSED STATUS("Module shop/m", "RefNotFound")},
        {MODULE("source: x, schedules: ['* * * * *']"),
         CLOSED STATUS("Module shop/m", "NeedsSharedState")},
        {MODULE("source: x, secrets: [{name: cert, key: tls.crt}]"),
         CLOSED STATUS("Module shop/m", "Invalid")},
        {MODULE("source: x, secrets: [{name: cert}]"),
         "secret shop/cert/tls.crt: {}\nsecret shop/cert/tls.key: {}"},
        {MODULE("source: x, secrets: [{name: cert, keys: [tls.crt]}]"),
         "secret shop/cert/tls.crt: {}\nsecret shop/cert/tls.key: null"},
    };
    struct cluster c;
    json_t *allowed = json_pack("[s]", "shop");
    (void)state;
    fixture_init(&c);
    c.options.module_namespaces = allowed;
    c.rejected = "YnJva2Vu"; /* "broken" */
    cluster_apply(&c, ROUTE(FILTER("Module", "m")));
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cluster_apply(&c, rows[i].object);
        if (!cluster_matches(&c, rows[i].expected))
            fail_msg("%s", rows[i].object);
    }
    cluster_finish(&c);
    json_decref(allowed);
}

static void test_module_namespaces(void **state)
{
    static const struct row rows[] = {
        {"by default, only the pods' own namespace has modules",
         {ROUTE(FILTER("Module", "m")) MODULE(
              "source: x, secrets: [{name: cert}]") "- {kind: Module, metadata: {name: m, "
                                                    "namespace: dgate}, spec: {source: x}}\n",
          CLOSED STATUS("Module shop/m",
                        "NamespaceNotAllowed") "module shop/m: null\nsecret shop/cert/tls.key: "
                                               "null\nmodule dgate/m: {}"}},
        {"the status of another release stays",
         {"- {kind: Module, metadata: {name: m, generation: 1}, spec: {source: x}, status: "
          "{controllerName: other, conditions: [{type: Accepted, reason: Accepted, "
          "observedGeneration: 1}]}}\n",
          "Module shop/m: null"}},
    };
    (void)state;
    fixture_run(rows, ARRAY_LEN(rows));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_invalid_policies_close_their_rules),
        cmocka_unit_test(test_precedence),
        cmocka_unit_test(test_guards_of_a_gateway),
        cmocka_unit_test(test_modules),
        cmocka_unit_test(test_module_namespaces),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
