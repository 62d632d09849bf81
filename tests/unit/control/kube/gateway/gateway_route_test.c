/* Table tests: routes, their rules and their backends. */
#include "control/kube/gateway/fixture.h"

static void test_matches(void **state)
{
    static const struct row rows[] = {
        {"a rule without matches takes everything",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {paths: [\"/**\"], methods: [\"*\"], service: \"a:80\", "
          "preserveHost: true, listeners: [\"gateway:shop:main:http\"], tags: "
          "[\"kubernetes:HTTPRoute/shop/r\", \"guard-source:kubernetes\"]}\n"
          "service shop/a:80: {discover: {kubernetes: \"shop/a:web\"}}\n"
          "HTTPRoute shop/r: {parents: [{conditions: {Accepted: \"True\", ResolvedRefs: "
          "\"True\", PartiallyInvalid: null}}]}\n"
          "Gateway shop/main: {listeners: [{attachedRoutes: 1}]}\n",
          "- {kind: HTTPRoute, metadata: {name: r}, deleted: true}\n",
          "route shop/http:r:0:0: null\n"
          "service shop/a:80: null\n"
          "Gateway shop/main: {listeners: [{attachedRoutes: 0}]}\n"}},
        {"each match is a route, in order",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{matches: [{path: {type: Exact, value: /a/}, method: PUT}, {path: {value: /b/}}, "
          "{path: {type: RegularExpression, value: \"/c.*\"}}], backendRefs: [{name: a, port: "
          "80}]}]}}\n",
          "route shop/http:r:0:0: {paths: [/a/], methods: [PUT], order: \" shop/r HT00000\"}\n"
          "route shop/http:r:0:1: {paths: [\"/b/**\"], order: \" shop/r HT00001\"}\n"
          "route shop/http:r:0:2: {paths: [\"~/c.*\"]}\n"}},
        {"a path is literal",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{matches: [{path: {type: Exact, value: \"/:a/*\"}}], backendRefs: [{name: a, port: "
          "80}]}]}}\n",
          "route shop/http:r:0:0: {paths: ['/{literal1:\\Q:\\E}a/{literal4:\\Q*\\E}']}\n"}},
        {"the first condition of a name counts",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{matches: [{headers: [{name: V, value: \"1\"}, {name: v, value: \"2\"}], "
          "queryParams: [{type: RegularExpression, name: q, value: \"x+\"}]}], backendRefs: "
          "[{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {when: {headers: {V: {exact: \"1\"}, v: null}, query: {q: "
          "{regex: x+}}}}\n"}},
        {"only an invalid match is dropped",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{matches: [{path: {type: RegularExpression, value: \"(\"}}, {path: {value: /b}}], "
          "backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: null\n"
          "route shop/http:r:0:1: {service: \"a:80\"}\n"
          "HTTPRoute shop/r: {parents: [{conditions: {Accepted: \"True\", PartiallyInvalid: "
          "True/UnsupportedValue}}]}\n"}},
        {"an invalid match of a rule that may guard closes what it may have meant",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{matches: [{path: {type: RegularExpression, value: \"/admin/(\"}}, {path: {value: /b}, "
          "headers: [{type: RegularExpression, name: V, value: \"(\"}]}], filters: [{type: "
          "ExtensionRef, extensionRef: {group: dgate.io, kind: Policy, name: p}}], "
          "backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {paths: ['~\\Q/admin/\\E.*'], service: null}\n"
          "route shop/http:r:0:1: {paths: [\"/b/**\"], service: null, when: {headers: {V: {regex: "
          "\".*\"}}}}\n"}},
        {"gRPC methods",
         {"- {kind: GRPCRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{matches: [{method: {service: s.S, method: M}}, {method: {service: s.S}}, {method: "
          "{method: M}}, {method: {type: RegularExpression, service: \"^s.*$\"}}], backendRefs: "
          "[{name: a, port: 80}]}]}}\n",
          "route shop/grpc:r:0:0: {paths: [/s.S/M], service: \"a:80:http2\"}\n"
          "route shop/grpc:r:0:1: {paths: [\"/s.S/**\"]}\n"
          "route shop/grpc:r:0:2: {paths: [\"/{}/M\"]}\n"
          "route shop/grpc:r:0:3: {paths: [\"~/(?:s.*)/[^/]+\"]}\n"
          "service shop/a:80:http2: {discover: {scheme: h2c}}\n"}},
    };
    (void)state;
    fixture_run(rows, ARRAY_LEN(rows));
}

static void test_filters(void **state)
{
    static const struct row rows[] = {
        {"headers are literal, and Host is rewritten",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: A, "
          "value: \"{client}\"}, {name: a, value: x}, {name: Host, value: h.test}], remove: "
          "[B]}}, {type: ResponseHeaderModifier, responseHeaderModifier: {add: [{name: C, value: "
          "c}]}}], backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {policies: {rewrite: {host: h.test}, headers: {request: {set: "
          "{A: \"{brace.open}client}\", a: null}, remove: [B]}, response: {add: {C: c}}}}}\n",
          "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {policies: null}\n"}},
        {"a redirect needs no backend",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{filters: [{type: RequestRedirect, requestRedirect: {scheme: https, path: {type: "
          "ReplacePrefixMatch, replacePrefixMatch: \"\"}}}]}]}}\n",
          "route shop/http:r:0:0: {backends: null, policies: {redirect: {scheme: https, prefix: "
          "/, status: 302}}}\n"}},
        {"mirrors; an invalid one is left out",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{filters: [{type: RequestMirror, requestMirror: {backendRef: {name: b, port: 80}, "
          "fraction: {numerator: 1, denominator: 8}}}, {type: RequestMirror, requestMirror: "
          "{backendRef: {name: b, port: 80}, percent: 0}}, {type: RequestMirror, requestMirror: "
          "{backendRef: {name: gone, port: 80}}}], backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {service: \"a:80\", policies: {mirror: {targets: [{service: "
          "\"b:80\", percent: 12.5}]}}}\n"
          "HTTPRoute shop/r: {parents: [{conditions: {ResolvedRefs: BackendNotFound}}]}\n"}},
        {"CORS allows only what it lists",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{filters: [{type: CORS, cors: {allowOrigins: [\"https://A.test\"]}}], backendRefs: "
          "[{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {policies: {cors: {origins: [\"https://a.test\"], methods: "
          "[GET, HEAD, POST], headers: [Accept]}}}\n",
          "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{filters: [{type: CORS, cors: {allowOrigins: [\"*\"], allowMethods: [\"*\"], "
          "allowHeaders: [\"*\"], allowCredentials: true, maxAge: 1728000}}], backendRefs: "
          "[{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {policies: {cors: {anyOriginWithCredentials: true, methods: "
          "null, headers: null}}}\n"}},
        {"timeouts",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{timeouts: {request: 2m}, backendRefs: [{name: a, port: 80}]}, {timeouts: "
          "{backendRequest: 1s}, backendRefs: [{name: a, port: 80}]}, {timeouts: {request: 0s}, "
          "backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {totalTimeout: 120000000000, attemptTimeout: 120000000000}\n"
          "route shop/http:r:1:0: {totalTimeout: 1000000000}\n"
          "route shop/http:r:2:0: {totalTimeout: null, attemptTimeout: 86400000000000, "
          "idleTimeout: 86400000000000}\n"}},
        {"retries",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{retry: {codes: [503], attempts: 2, backoff: 1s}, timeouts: {backendRequest: 1s}, "
          "backendRefs: [{name: a, port: 80}]}, {retry: {codes: [503], attempts: 0}, "
          "backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {retries: 2, retryOn: [503], retryTimeout: 1000000000, "
          "totalTimeout: null}\n"
          "route shop/http:r:1:0: {retries: 0, retryOn: null}\n"}},
    };
    (void)state;
    fixture_run(rows, ARRAY_LEN(rows));
}

static void test_invalid_filters_close_the_rule(void **state)
{
    static const struct row rows[] = {
        {"an unknown filter",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{filters: [{type: ExternalAuth, externalAuth: {}}], backendRefs: [{name: a, port: "
          "80}]}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"
          "HTTPRoute shop/r: {parents: [{conditions: {Accepted: UnsupportedValue}}]}\n"}},
        {"a filter without settings",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{filters: [{type: RequestHeaderModifier}], backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"}},
        {"a repeated filter",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{filters: [{type: CORS, cors: {}}, {type: CORS, cors: {}}], backendRefs: [{name: a, "
          "port: 80}]}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"
          "HTTPRoute shop/r: {parents: [{conditions: {Accepted: IncompatibleFilters}}]}\n"}},
        {"an unknown extension",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{filters: [{type: ExtensionRef, extensionRef: {group: x.test, kind: Auth, name: "
          "x}}], backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"
          "HTTPRoute shop/r: {parents: [{conditions: {ResolvedRefs: InvalidKind}}]}\n"}},
        {"a value that the model rejects; the other rule stays",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{filters: [{type: RequestHeaderModifier, requestHeaderModifier: {remove: "
          "[Content-Length]}}], backendRefs: [{name: a, port: 80}]}, {backendRefs: [{name: a, "
          "port: 80}]}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"
          "route shop/http:r:1:0: {service: \"a:80\"}\n"
          "HTTPRoute shop/r: {parents: [{conditions: {Accepted: \"True\", PartiallyInvalid: "
          "True/UnsupportedValue}}]}\n"}},
        {"a prefix rewrite of an exact match",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{matches: [{path: {type: Exact, value: /a}}], filters: [{type: URLRewrite, "
          "urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /b}}}], "
          "backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"}},
        {"a filter that a backend cannot have",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80, filters: [{type: ExtensionRef, extensionRef: "
          "{}}]}, {name: b, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {backends: [{status: 500}, {service: \"b:80\"}]}\n"
          "HTTPRoute shop/r: {parents: [{conditions: {PartiallyInvalid: "
          "True/UnsupportedValue}}]}\n"}},
    };
    (void)state;
    fixture_run(rows, ARRAY_LEN(rows));
}

static void test_backends(void **state)
{
    static const struct row rows[] = {
        {"weights, filters and an invalid share",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 81, weight: 7, filters: [{type: URLRewrite, "
          "urlRewrite: {hostname: h.test}}]}, {name: b, port: 80, weight: 0}, {name: a, port: "
          "53, weight: 3}]}]}}\n",
          "route shop/http:r:0:0: {backends: [{service: \"a:81\", weight: 7, policies: {rewrite: "
          "{host: h.test}}}, {status: 500, weight: 3}]}\n"
          "service shop/a:81: {discover: {kubernetes: \"shop/a:h2\", scheme: h2c}}\n"
          "HTTPRoute shop/r: {parents: [{conditions: {ResolvedRefs: BackendNotFound}}]}\n"}},
        {"no backend",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"
          "HTTPRoute shop/r: {parents: [{conditions: {ResolvedRefs: \"True\"}}]}\n"}},
        {"gRPC fails with UNAVAILABLE",
         {"- {kind: GRPCRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{kind: Bucket, name: a}]}]}}\n",
          "route shop/grpc:r:0:0: {backends: [{status: 503}]}\n"
          "GRPCRoute shop/r: {parents: [{conditions: {ResolvedRefs: InvalidKind}}]}\n"}},
        {"a Service arrives later",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: late, port: 1}]}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n",
          "- {kind: Service, metadata: {name: late}, spec: {ports: [{port: 1}]}}\n",
          "route shop/http:r:0:0: {service: \"late:1\"}\n"
          "service shop/late:1: {discover: {kubernetes: shop/late}}\n"}},
        {"ExternalName is off",
         {"- {kind: Service, metadata: {name: a}, spec: {type: ExternalName, externalName: "
          "a.test}}\n"
          "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"
          "HTTPRoute shop/r: {parents: [{conditions: {ResolvedRefs: InvalidKind}}]}\n"}},
        {"a grant is withdrawn",
         {"- {kind: ReferenceGrant, metadata: {name: g, namespace: blog}, spec: {from: [{group: "
          "gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}], to: [{group: \"\", "
          "kind: Service}]}}\n"
          "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: c, namespace: blog, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {service: \"c@blog:80\"}\n"
          "service shop/c@blog:80: {discover: {kubernetes: blog/c}}\n",
          "- {kind: ReferenceGrant, metadata: {name: g, namespace: blog}, spec: {from: [{group: "
          "gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}], to: [{group: \"\", "
          "kind: Service, name: other}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"
          "service shop/c@blog:80: null\n"
          "HTTPRoute shop/r: {parents: [{conditions: {ResolvedRefs: RefNotPermitted}}]}\n"}},
        {"a grant for another kind",
         {"- {kind: ReferenceGrant, metadata: {name: g, namespace: blog}, spec: {from: [{group: "
          "gateway.networking.k8s.io, kind: GRPCRoute, namespace: shop}], to: [{group: \"\", "
          "kind: Service}]}}\n"
          "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: c, namespace: blog, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"}},
    };
    (void)state;
    fixture_run(rows, ARRAY_LEN(rows));
}

static void test_parents(void **state)
{
    static const struct row rows[] = {
        {"a parent of another controller",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: other}, {kind: "
          "Service, group: \"\", name: main}], rules: [{backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: null\n"
          "HTTPRoute shop/r: {parents: []}\n"}},
        {"a parent is removed",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {}\n",
          "- {kind: Gateway, metadata: {name: main}, deleted: true}\n",
          "route shop/http:r:0:0: null\n"
          "HTTPRoute shop/r: {parents: []}\n"
          "namespace shop: null\n"}},
        {"sections and ports",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main, "
          "sectionName: x}, {name: main, port: 81}, {name: main, port: 80}, {name: main}], "
          "rules: [{backendRefs: [{name: a, port: 80}]}]}}\n",
          "HTTPRoute shop/r: {parents: [{conditions: {Accepted: NoMatchingParent}}, {conditions: "
          "{Accepted: NoMatchingParent}}, {conditions: {Accepted: \"True\"}}, {}]}\n"
          "Gateway shop/main: {listeners: [{attachedRoutes: 1}]}\n"}},
        {"hostnames",
         {"- {kind: Gateway, metadata: {name: main}, spec: {gatewayClassName: dgate, listeners: "
          "[{name: http, port: 80, protocol: HTTP, hostname: \"*.a.test\"}]}}\n"
          "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], "
          "hostnames: [a.test], rules: [{}]}}\n",
          "route shop/http:r:0:0: null\n"
          "HTTPRoute shop/r: {parents: [{conditions: {Accepted: NoMatchingListenerHostname}}]}\n",
          "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], "
          "hostnames: [\"*.test\"], rules: [{}]}}\n",
          "route shop/http:r:0:0: {hosts: [\"*.test\"]}\n"}},
        {"a namespace loses its label",
         {"- {kind: Gateway, metadata: {name: main}, spec: {gatewayClassName: dgate, listeners: "
          "[{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector, "
          "selector: {matchExpressions: [{key: team, operator: In, values: [blog]}]}}}}]}}\n"
          "- {kind: HTTPRoute, metadata: {name: r, namespace: blog}, spec: {parentRefs: [{name: "
          "main, namespace: shop}], rules: [{}]}}\n",
          "route blog/http:r:0:0: {}\n", "- {kind: Namespace, metadata: {name: blog}}\n",
          "route blog/http:r:0:0: null\n"
          "HTTPRoute blog/r: {parents: [{conditions: {Accepted: NotAllowedByListeners}}]}\n"}},
        {"the wrong kind",
         {"- {kind: TCPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80}]}]}}\n",
          "TCPRoute shop/r: {parents: [{conditions: {Accepted: NotAllowedByListeners}}]}\n"}},
        {"passthrough never adds TLS",
         {"- {kind: BackendTLSPolicy, metadata: {name: p, creationTimestamp: \"2\"}, spec: "
          "{targetRefs: [{group: \"\", kind: Service, name: a}], validation: {hostname: p.test, "
          "caCertificateRefs: [{group: \"\", kind: ConfigMap, name: cert}]}}}\n"
          "- {kind: Gateway, metadata: {name: main}, spec: {gatewayClassName: dgate, listeners: "
          "[{name: p, port: 443, protocol: TLS, hostname: p.test, tls: {mode: Passthrough}}, "
          "{name: t, port: 443, protocol: TLS, tls: {certificateRefs: [{name: cert}]}}]}}\n"
          "- {kind: TLSRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/tls:r:0:0: {listeners: [\"gateway:shop:main:p\"], service: "
          "\"a:80:passthrough\"}\n"
          "route shop/tls:r:0:0:1: {listeners: [\"gateway:shop:main:t\"]}\n"
          "service shop/a:80:passthrough: {discover: {scheme: tcp}}\n"
          "service shop/a:80:tcp: {discover: {scheme: tls}}\n"}},
    };
    (void)state;
    fixture_run(rows, ARRAY_LEN(rows));
}

static void test_backend_tls(void **state)
{
    static const struct row rows[] = {
        {"a policy is added",
         {"- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80}]}]}}\n",
          "service shop/a:80: {tlsServerName: null}\n",
          "- {kind: BackendTLSPolicy, metadata: {name: p, creationTimestamp: \"2\"}, spec: "
          "{targetRefs: [{group: \"\", kind: Service, name: a}], validation: {hostname: p.test, "
          "caCertificateRefs: [{group: \"\", kind: ConfigMap, name: cert}], subjectAltNames: "
          "[{type: URI, uri: \"spiffe://a/b\"}]}}}\n",
          "service shop/a:80: {tlsServerName: p.test, tlsSubjectNames: [\"spiffe://a/b\"], "
          "discover: {scheme: https}}\n"
          "BackendTLSPolicy shop/p: {ancestors: [{ancestorRef: {name: main}, conditions: "
          "{Accepted: \"True\"}}]}\n"}},
        {"the older policy wins, and a section before it",
         {"- {kind: BackendTLSPolicy, metadata: {name: p, creationTimestamp: \"2\"}, spec: "
          "{targetRefs: [{group: \"\", kind: Service, name: a}], validation: {hostname: p.test, "
          "caCertificateRefs: [{group: \"\", kind: ConfigMap, name: cert}]}}}\n"
          "- {kind: BackendTLSPolicy, metadata: {name: q, creationTimestamp: \"1\"}, spec: "
          "{targetRefs: [{group: \"\", kind: Service, name: a}], validation: {hostname: q.test, "
          "caCertificateRefs: [{group: \"\", kind: ConfigMap, name: cert}]}}}\n"
          "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80}]}]}}\n",
          "service shop/a:80: {tlsServerName: q.test}\n"
          "BackendTLSPolicy shop/p: {ancestors: [{conditions: {Accepted: Conflicted}}]}\n",
          "- {kind: BackendTLSPolicy, metadata: {name: p, creationTimestamp: \"2\"}, spec: "
          "{targetRefs: [{group: \"\", kind: Service, name: a, sectionName: web}], validation: "
          "{hostname: p.test, caCertificateRefs: [{group: \"\", kind: ConfigMap, name: "
          "cert}]}}}\n",
          "service shop/a:80: {tlsServerName: p.test}\n"}},
        {"without its CA, nothing is sent in plain text",
         {"- {kind: BackendTLSPolicy, metadata: {name: p, creationTimestamp: \"2\"}, spec: "
          "{targetRefs: [{group: \"\", kind: Service, name: a}], validation: {hostname: p.test, "
          "caCertificateRefs: [{group: \"\", kind: ConfigMap, name: cert}]}}}\n"
          "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {service: \"a:80\"}\n",
          "- {kind: ConfigMap, metadata: {name: cert}, deleted: true}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"
          "BackendTLSPolicy shop/p: {ancestors: [{conditions: {Accepted: NoValidCACertificate, "
          "ResolvedRefs: InvalidCACertificateRef}}]}\n"}},
        {"the system CAs",
         {"- {kind: BackendTLSPolicy, metadata: {name: p, creationTimestamp: \"2\"}, spec: "
          "{targetRefs: [{group: \"\", kind: Service, name: a}], validation: {hostname: p.test, "
          "wellKnownCACertificates: System}}}\n"
          "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80}]}]}}\n",
          "service shop/a:80: {tlsCa: null, discover: {scheme: https}}\n"}},
        {"an invalid client certificate",
         {"- {kind: BackendTLSPolicy, metadata: {name: p, creationTimestamp: \"2\"}, spec: "
          "{targetRefs: [{group: \"\", kind: Service, name: a}], validation: {hostname: p.test, "
          "caCertificateRefs: [{group: \"\", kind: ConfigMap, name: cert}]}}}\n"
          "- {kind: Gateway, metadata: {name: main}, spec: {gatewayClassName: dgate, listeners: "
          "[{name: http, port: 80, protocol: HTTP}], tls: {backend: {clientCertificateRef: "
          "{name: cert, namespace: blog}}}}}\n"
          "- {kind: HTTPRoute, metadata: {name: r}, spec: {parentRefs: [{name: main}], rules: "
          "[{backendRefs: [{name: a, port: 80}]}]}}\n",
          "route shop/http:r:0:0: {service: null, backends: [{status: 500}]}\n"
          "Gateway shop/main: {conditions: {Accepted: \"True\", ResolvedRefs: RefNotPermitted}}\n",
          "- {kind: ReferenceGrant, metadata: {name: g, namespace: blog}, spec: {from: [{group: "
          "gateway.networking.k8s.io, kind: Gateway, namespace: shop}], to: [{group: \"\", kind: "
          "Secret}]}}\n",
          "route shop/http:r:0:0: {backends: null}\n"}},
    };
    (void)state;
    fixture_run(rows, ARRAY_LEN(rows));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_matches),
        cmocka_unit_test(test_filters),
        cmocka_unit_test(test_invalid_filters_close_the_rule),
        cmocka_unit_test(test_backends),
        cmocka_unit_test(test_parents),
        cmocka_unit_test(test_backend_tls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
