/* The words include the directives of nginx and Caddy, Traefik's middlewares and Kong's plugins.
 * tests/e2e/config/site_hints.test.mjs reads the table, and checks every line. */
#include "config/file/sites/site_examples.h"

#include <stdio.h>

#include "config/model/fields/fields.h"
#include "config/model/suggestion.h"
#include "core/base/container.h"

/* A word below PART_MIN bytes is part of too many others. */
enum { WORD_SIZE = 48, PART_MIN = 4 };

static const struct site_examples_row ROWS[] = {
    /* Targets */
    {.line = "upstream: localhost:3000",
     .takes = "upstream",
     .words = "reverse_proxy proxy_pass proxy proxy_to target backend url to forward_to "
              "destination origin server"},
    {.line = "upstream: [10.0.0.7:8080, 10.0.0.8:8080]",
     .takes = "upstream",
     .words = "upstreams urls servers targets endpoints"},
    {.line = "upstream: [10.0.0.7:8080, 10.0.0.8:8080] and weights: [9, 1]",
     .words = "weight upstream.weight upstream.url upstreams.weight upstreams.url"},
    {.line = "upstream: [10.0.0.7:8080, 10.0.0.8:8080] and balance: least_conn",
     .takes = "balance upstream",
     .words = "load_balancer load_balance load_balancing"},
    {.line = "upstream: h2c://localhost:50051", .words = "grpc grpc_pass h2c"},
    {.line = "upstream: unix:/run/app.sock", .words = "socket unix"},
    {.line = "folder: ./public",
     .takes = "folder",
     .words = "root file_server files dir directory document_root serve static_files alias"},
    {.line = "folder: ./public and static: {fallback: /index.html}",
     .takes = "fallback folder",
     .words = "try_files spa fallback static.spa static.try_files folder.spa folder.fallback"},
    {.line = "folder: ./public and static: {index: [index.html]}",
     .takes = "index folder",
     .off = "turning that off in a site is not supported",
     .words = "static index"},
    {.line = "module: ./app.ts",
     .takes = "module",
     .words = "script handler function pre_function post_function js_content content_by_lua"},
    {.line = "guard: ./guard.ts", .takes = "guard", .words = "access_by_lua"},
    {.line = "modules: [{name: \"dgate:waf\", options: {url: \"http://localhost:8081\"}}]",
     .words = "waf modsecurity coraza"},
    {.line = "/api/**: localhost:4000",
     .words = "location locations handle route routes routers path path_prefix"},
    {.line =
         "/app/**: {methods: [GET], when: {headers: {X-Beta: \"1\"}}, upstream: localhost:4000}",
     .note = "a path is a key, with its other conditions below it: for example,",
     .words = "match matches matcher rule"},
    {.line = "methods: [GET, HEAD]", .takes = "methods", .words = "limit_except allowed_methods"},
    {.line = "when: {headers: {X-Beta: \"1\"}}", .words = "if condition"},

    /* Upstreams */
    {.line = "balance: least_conn",
     .takes = "balance",
     .words = "lb lb_policy algorithm strategy least_conn"},
    {.note = "that method is not supported: balance is round_robin, least_conn, hash or peak_ewma",
     .words = "lb.random lb_policy.random lb_policy.first lb_policy.random_choose algorithm.random "
              "strategy.random load_balancer.random load_balancing.random"},
    {.line = "balance: hash", .words = "ip_hash balance.ip_hash"},
    {.line = "sticky: {cookie: backend}",
     .takes = "cookie",
     .words = "sticky_sessions affinity session_affinity balance.cookie balance.sticky"},
    {.line = "healthPath: /health and healthInterval: 10s",
     .takes = "healthPath healthInterval",
     .words = "health health_check health_checks health_uri"},
    {.line = "maxFails: 3 and failTimeout: 10s",
     .takes = "maxFails failTimeout",
     .off = "to turn that off, write maxFails: 0",
     .words = "circuit_breaker fail_duration"},
    {.line = "backupUrls: [\"http://10.0.0.9:8080\"]",
     .takes = "backupUrls",
     .words = "backup failover"},
    {.line = "discover: {srv: _http._tcp.app.example.com}", .words = "srv discovery"},
    {.line = "retries: 2",
     .takes = "retries",
     .off = "to turn that off, write retries: 0",
     .words = "retry lb_retries proxy_next_upstream proxy_next_upstream_tries"},
    {.line = "attemptTimeout: 300s",
     .takes = "attemptTimeout",
     .off =
         "waiting without a timeout is not supported; for the longest, write attemptTimeout: 24h",
     .words = "timeout read_timeout proxy_read_timeout response_header_timeout"},
    {.line = "connectTimeout: 5s",
     .takes = "connectTimeout",
     .off =
         "waiting without a timeout is not supported; for the longest, write connectTimeout: 24h",
     .words = "dial_timeout proxy_connect_timeout"},
    {.line = "attemptTimeout: 300s and connectTimeout: 5s",
     .takes = "attemptTimeout connectTimeout",
     .off =
         "waiting without a timeout is not supported; for the longest, write attemptTimeout: 24h",
     .words = "timeouts timeout.connect"},
    {.line = "preserveHost: false",
     .off = "the upstream gets the client's Host by default: to send its own, write preserveHost: "
            "false",
     .note = "the upstream gets the client's Host by default: to send its own,",
     .words = "pass_host_header change_origin"},
    {.line = "upstream: https://localhost:8443 and tlsCaFile: ./ca.pem",
     .takes = "tlsCaFile",
     .words = "proxy_ssl_trusted_certificate tls_trust_pool root_cas"},
    {.line = "tlsSkipVerify: true",
     .off = "tlsCaFile trusts a private CA; to accept any certificate of the upstream, write "
            "tlsSkipVerify: true",
     .note = "tlsCaFile trusts a private CA; to accept any certificate of the upstream,",
     .words = "insecure skip_verify insecure_skip_verify tls_insecure_skip_verify tls_verify "
              "proxy_ssl_verify tls.insecure tls.skip_verify tls.insecure_skip_verify"},
    {.note = "the upstream's certificate is verified by default: remove the key",
     .words = "insecure.false skip_verify.false insecure_skip_verify.false tls_verify.true "
              "proxy_ssl_verify.on"},
    {.line = "rewriteRedirects: paths",
     .off = "to turn that off, write rewriteRedirects: off",
     .words = "proxy_redirect proxy_cookie_path"},
    {.note = "upstream connections are reused by default: remove the key", .words = "keepalive"},
    {.line = "buffering: both",
     .note = "bodies are streamed by default: to buffer them,",
     .words = "proxy_buffering proxy_request_buffering request_buffers"},
    {.note = "WebSockets and streams need no setting: remove the key",
     .words = "websocket websockets ws upgrade sse streaming flush_interval proxy_http_version"},
    {.note = "FastCGI and uwsgi are not supported: the upstream must speak HTTP",
     .words = "php php_fastcgi fastcgi fastcgi_pass uwsgi_pass"},
    {.note = "directory listings are not supported",
     .off = "directory listings are always off: remove the key",
     .words = "autoindex browse static.browse static.autoindex"},
    {.line = "split: {service: canary, percent: 10}",
     .top = "services: [{name: canary, urls: [\"http://localhost:4000\"]}]",
     .words = "canary traffic_split split_clients weighted"},
    {.line = "mirror: {service: shadow}",
     .top = "services: [{name: shadow, urls: [\"http://localhost:4000\"]}]",
     .words = "mirroring shadow"},
    {.line = "upstreamModifier: {name: sign}",
     .top = "modules: [{name: sign, payloadFile: ./sign.ts}]"},

    /* Limits */
    {.line = "rateLimit: 100/1m",
     .takes = "rateLimit",
     .words = "rate rate_limits rate_limiting limit limits limit_req limit_req_zone throttle"},
    {.line = "limitBy: header:X-Tenant and rateLimit: 100/1m",
     .words = "rate_limit.by rate_limit.key rate_limit.limit_by rate_limit.header"},
    {.line = "rateLimit: 100/1m burst 20",
     .takes = "rateLimit",
     .words = "rate_limit.burst rate_limit.rate_burst"},
    {.line = "maxConcurrent: 100",
     .takes = "maxConcurrent",
     .words = "limit_conn in_flight_req max_connections max_conns concurrency"},
    {.line = "maxRequestBody: 100MB",
     .takes = "maxRequestBody",
     .words = "client_max_body_size max_body max_body_size body_size body_limit max_size "
              "max_upload upload_limit request_body request_size_limiting max_request_body_bytes "
              "buffering.max_request_body_bytes limits.body"},
    {.line = "quota: {name: monthly, limit: 10000}", .note = "a quota counts the callers of auth"},

    /* Guards */
    {.line = "access: [10.0.0.0/8]",
     .takes = "access",
     .off = "to reject all clients, write respond: 403; to admit all, write access: false",
     .words = "allow allow_list allow_ips allowed_ips whitelist ip_allow_list ip_whitelist "
              "ip_filter ip_restriction remote_ip source_range"},
    {.line = "access: {deny: [192.0.2.0/24]}",
     .takes = "deny",
     .off = "that is off unless you set it: remove the key",
     .note = "access takes allow and deny, and a path repeats those above it",
     .words = "deny deny_list deny_ips block block_list blocked_ips blacklist"},
    {.line = "access: false", .words = "allow.all"},
    {.line = "respond: 403", .words = "deny.all"},
    {.line = "access: {allowCountries: [DE]}",
     .off = "that is off unless you set it: remove the key",
     .top = "proxy: {geoip_file: ./countries.mmdb}",
     .words = "countries country geoip geo_block"},
    {.line = "auth: {users: {admin: \"${HASH}\"}}",
     .note = "with the HASH that dgate hash-password prints,",
     .words = "basic basic_auth auth_basic authentication login user users username password "
              "public.false no_auth.false skip_auth.false"},
    {.line = "auth: {users: {admin: \"${HASH}\"}, basic: {realm: Staff}}", .words = "realm"},
    {.line = "auth: {usersFile: ./htpasswd}",
     .takes = "usersFile",
     .words = "users_file htpasswd auth_basic_user_file"},
    {.line = "auth: {keys: {deploy: \"${API_KEY}\"}}",
     .words = "keys api_key api_keys key_auth auth.key auth.token"},
    {.line = "auth: {jwt: {issuer: \"https://id.example.com\", audience: my-api}}",
     .words = "jwt jwt_auth auth_jwt bearer jwks"},
    {.line = "auth: {jwt: {issuer: me, audience: my-api, secret: hmac}}",
     .top = "secrets: [{name: hmac, data: \"${API_KEY}\"}]",
     .words = "hs256 jwt.secret auth.secret"},
    {.line =
         "auth: {oidc: {issuer: \"https://id.example.com\", clientId: my-app, clientSecret: oidc}}",
     .top = "secrets: [{name: oidc, data: \"${CLIENT_SECRET}\"}]",
     .words = "oidc openid_connect oauth oauth2 sso auth.login"},
    {.line = "auth: {forward: {url: \"http://localhost:9091/verify\", responseHeaders: [X-User]}}",
     .takes = "url responseHeaders",
     .words = "forward_auth auth_request ext_auth auth.forward"},
    {.line = "auth: false",
     .off = "a guard is its own key, such as auth or access",
     .words = "public no_auth skip_auth auth.none auth.off"},
    {.line = "cors: https://app.example.com",
     .takes = "cors",
     .words = "origins allow_origin allow_origins allowed_origins access_control_allow_origin "
              "headers.access_control_allow_origin_list"},
    {.line = "cors: {origins: [\"https://app.example.com\"], credentials: true}",
     .off = "that is off unless you set it: remove the key",
     .words = "allow_credentials cors.credentials"},
    {.line = "validate: {body: {type: object, required: [name]}}",
     .words = "schema request_validator"},

    /* Requests and responses */
    {.line = "headers: {X-Frame-Options: DENY}",
     .takes = "headers",
     .off = "that is off unless you set it: remove the key",
     .words = "header add_header set_header header_down response_headers custom_response_headers "
              "response_transformer security_headers"},
    {.line = "headers: {request: {X-Client: \"{request.client}\"}}",
     .takes = "request",
     .off = "that is off unless you set it: remove the key",
     .words = "proxy_set_header header_up request_header request_headers upstream_headers "
              "proxy_headers custom_request_headers request_transformer headers.request"},
    {.line = "headers: {response: {remove: [X-Powered-By]}}",
     .takes = "remove",
     .off = "that is off unless you set it: remove the key",
     .words = "remove_header hide_header proxy_hide_header headers.remove headers.server "
              "headers.x_powered_by"},
    {.line = "headers: {Strict-Transport-Security: max-age=31536000}",
     .takes = "Strict-Transport-Security",
     .off = "to remove that header, write headers: {Strict-Transport-Security: false}",
     .words = "hsts sts_seconds strict_transport_security"},
    {.line = "headers: {Content-Security-Policy: \"default-src 'self'\"}",
     .takes = "Content-Security-Policy",
     .off = "to remove that header, write headers: {Content-Security-Policy: false}",
     .words = "csp content_security_policy"},
    {.line = "headers: {Cache-Control: max-age=3600}",
     .takes = "Cache-Control",
     .off = "to remove that header, write headers: {Cache-Control: false}",
     .words = "expires cache_control"},
    {.line = "compress: true", .takes = "compress", .words = "gzip brotli zstd encode compression"},
    {.line = "cache: 5m", .takes = "cache", .words = "proxy_cache caching ttl"},
    {.line = "redirect: https://example.com/{*}",
     .takes = "response",
     .words = "redir redirects redirect_regex return"},
    {.line = "redirect: {to: \"https://example.com/{*}\", status: 301}",
     .takes = "to status",
     .words = "redirect.code redirect.permanent redirect.to redirect.host"},
    {.line = "rewrite: /v2/{*}",
     .takes = "rewrite",
     .words = "replace_path replace_path_regex uri"},
    {.line = "rewrite: /app/{*}", .takes = "prefix", .words = "add_prefix"},
    {.line = "rewrite: {host: app.example.com}",
     .takes = "host",
     .off = "that is off unless you set it: remove the key",
     .words = "host_header upstream_host headers.host headers.request.host"},
    {.line = "stripPath: true",
     .takes = "strip",
     .words = "strip strip_prefix handle_path rewrite.strip_prefix"},
    {.line = "respond: {status: 200, text: ok}",
     .takes = "text status",
     .words = "response body request_termination"},
    {.line = "respond: {status: 404}",
     .takes = "status",
     .note = "a redirect has its own, as in redirect: {to: /new, status: 301}",
     .words = "status"},
    {.line = "respond: {status: 503, text: Back soon}", .takes = "text", .words = "maintenance"},
    {.line = "errorPages: {root: ./errors, files: {404: /404.html, 5xx: /5xx.html}}",
     .note = "browsers get these pages, and other clients only with allClients: true",
     .words = "error_page errors handle_errors not_found"},
    {.line = "llm: {models: {fast: [{service: ollama, model: llama3}]}}",
     .top = "services: [{name: ollama, urls: [\"http://localhost:11434\"]}]",
     .words = "ai_proxy"},
    {.line = "mcp: {tools: [\"*\"]}", .words = "ai_mcp_proxy"},
    {.line = "compress: true",
     .note = "each feature is its own key, such as auth, cors or headers: for example,",
     .words = "middleware middlewares plugin plugins"},

    /* Addresses and certificates */
    {.address = "example.com, www.example.com: localhost:3000",
     .note = "the key of a site lists its hosts",
     .words = "server_name domain domains host hosts hostname aliases"},
    {.address = "http://example.com:8080: localhost:3000",
     .note = "the key of a site has its port",
     .words = "listen port entry_points"},
    {.address = "http://example.com: localhost:3000",
     .note = "the key of a site has its scheme",
     .words = "tls.off tls.false ssl.off ssl.false https.off https.false auto_https"},
    {.address = "app.localhost: localhost:3000",
     .note =
         "remove the key: names that end in .localhost, .internal or .home.arpa use the local CA",
     .words = "tls.internal tls.self_signed self_signed local_certs"},
    {.line = "certFile: ./cert.pem and keyFile: ./key.pem",
     .takes = "certFile keyFile",
     .off = "the key of a site has its scheme: begin it with http://",
     .note = "HTTPS is automatic: remove the key, or for your own certificate,",
     .words = "tls ssl https cert key certificate ssl_certificate ssl_certificate_key"},
    {.line = "clientCaFile: ./ca.pem",
     .takes = "clientCaFile",
     .words = "mtls mtls_auth client_ca client_auth ssl_client_certificate ssl_verify_client "
              "tls.client_auth tls.client_ca"},
    {.line = "dns01: {name: \"dgate:dns-cloudflare\", options: {secret: dns}}",
     .top = "secrets: [{name: dns, data: \"${DNS_TOKEN}\"}]",
     .words = "dns dns_challenge acme_dns tls.dns"},
    {.line = "redirectHttps: true",
     .note = "an HTTPS site redirects by default",
     .words = "force_https force_ssl https_redirect ssl_redirect redirect_scheme"},

    /* The server */
    {.top = "acme: {email: admin@example.com}",
     .takes = "email",
     .words = "email acme_email lets_encrypt cert_resolver tls.email acme.email"},
    {.top = "proxy: {access_log: text, access_log_file: ./access.log}",
     .note = "the access log is off by default, and one for a single site is not supported",
     .words = "log logs logging access_log file_log"},
    {.note = "the access log is off by default; turning it off for a single site is not supported",
     .words = "log.false log.off logs.false logs.off logging.false logging.off access_log.false "
              "access_log.off"},
    {.top = "proxy: {listener_ports: [\"5432\"]}",
     .note = "sites serve only HTTP; TCP and UDP take entries in listeners, services and routes, "
             "and an allowed port",
     .words = "tcp udp stream streams layer4"},
    {.top = "log_level: debug", .words = "error_log log.level logging.level"},
    {.top = "proxy: {trusted_proxies: [10.0.0.0/8]}",
     .takes = "trusted_proxies",
     .words = "trusted_proxies trusted_ips real_ip set_real_ip_from forwarded_headers"},
    {.top = "proxy: {host: \"::\"}", .words = "bind ipv6"},
    {.top = "otlp: {endpoint: \"http://localhost:4318\"}",
     .takes = "endpoint",
     .words = "tracing opentelemetry"},
    {.note = "HTTP/3 is the server setting enable_http3, below proxy at the top level",
     .words = "http3 quic"},
    {.note = "the admin port serves /metrics by default: remove the key",
     .words = "metrics prometheus"},
};

struct str site_examples_setting(const struct site_examples_row *row)
{
    const struct str line = str_of(row != NULL ? row->line : NULL);
    return str_slice(line, 0, str_index(line, ':', 0));
}

static bool next_word(struct str *rest, char word[WORD_SIZE])
{
    const size_t len = str_index(*rest, ' ', 0);
    (void)snprintf(word, WORD_SIZE, "%.*s", STR_ARG(str_slice(*rest, 0, len)));
    *rest = str_skip(*rest, len < rest->len ? len + 1 : len);
    return len > 0;
}

static bool has_word(struct str words, struct str key)
{
    char word[WORD_SIZE];
    while (next_word(&words, word)) {
        if (fields_is_spelling(word, key))
            return true;
    }
    return false;
}

const struct site_examples_row *site_examples_find(struct str key)
{
    const struct site_examples_row *first = NULL;
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        if (has_word(str_of(ROWS[i].words), key))
            return &ROWS[i];
        if (first == NULL && has_word(site_examples_setting(&ROWS[i]), key))
            first = &ROWS[i];
    }
    return first;
}

const struct site_examples_row *site_examples_find_within(struct str outer, struct str inner)
{
    char both[2 * WORD_SIZE];
    (void)snprintf(both, sizeof(both), "%.*s.%.*s", STR_ARG(outer), STR_ARG(inner));
    const struct site_examples_row *row = site_examples_find(str_of(both));
    if (row != NULL)
        return row;
    const struct site_examples_row *around = site_examples_find(outer);
    const struct str setting = site_examples_setting(around);
    row = site_examples_find(inner);
    if (around == site_examples_find(STR("plugins")))
        return row; /* such a list can hold any feature */
    return setting.len > 0 && str_eq(setting, site_examples_setting(row)) ? row : NULL;
}

/* Returns true if a new word begins at that byte of a key in snake case, kebab case or camelCase. */
static bool is_boundary(struct str key, size_t at)
{
    return strchr("_-. ", key.p[at]) != NULL || str_lower(key.p[at]) != key.p[at];
}

static const struct site_examples_row *find_by_part(struct str key)
{
    const struct site_examples_row *row = NULL;
    for (size_t cut = 1; row == NULL && cut + PART_MIN <= key.len; cut++) {
        if (is_boundary(key, cut))
            row = site_examples_find(str_skip(key, cut));
    }
    for (size_t len = key.len - 1; row == NULL && len >= PART_MIN; len--) {
        if (is_boundary(key, len))
            row = site_examples_find(str_slice(key, 0, len));
    }
    /* Most of nginx's directives begin with "proxy" or "server", and are not about the upstream. */
    return row != site_examples_find(STR("proxy")) ? row : NULL;
}

const struct site_examples_row *site_examples_find_similar(struct str key)
{
    char word[WORD_SIZE];
    if (key.len < PART_MIN || key.len >= WORD_SIZE)
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        struct suggestion s;
        suggestion_init(&s, key);
        for (struct str words = str_of(ROWS[i].words); next_word(&words, word);)
            suggestion_offer(&s, word);
        if (s.distance <= 1)
            return &ROWS[i];
    }
    return find_by_part(key);
}
