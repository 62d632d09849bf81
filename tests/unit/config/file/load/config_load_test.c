#include "config/file/config.h"
#include "core/base/container.h"
#include "core/base/version.h"
#include "core/codec/json/json.h"
#include "testing.h"

enum { PATH_BYTES = 256 };

static char dir[PATH_BYTES / 2];

static void write_file(const char *name, struct str text, char path[PATH_BYTES])
{
    assert_true(snprintf(path, PATH_BYTES, "%s/%s", dir, name) < PATH_BYTES);
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    assert_int_equal(fwrite(text.p, 1, text.len, f), text.len);
    assert_int_equal(fclose(f), 0);
}

struct outcome {
    struct config *c;
    struct err e;
    char *problems; /* one "path: text" per line */
    char *warnings;
};

static char *joined_problems(const struct model_problems *ps)
{
    struct buf b;
    buf_init(&b, 1 << 20);
    for (size_t i = 0; i < ps->n; i++)
        assert_true(buf_addf(&b, "%s: %s\n", ps->v[i].path, ps->v[i].text));
    return buf_take(&b, NULL);
}

static char *joined_warnings(const struct config_warnings *ws)
{
    struct buf b;
    buf_init(&b, 1 << 20);
    for (size_t i = 0; i < ws->n; i++)
        assert_true(buf_addf(&b, "%s\n", ws->v[i].text));
    return buf_take(&b, NULL);
}

static struct outcome load_path(const char *path)
{
    struct outcome o = {0};
    struct model_problems ps = {0};
    struct config_warnings ws = {0};
    enum err_code rc = config_load(path, &o.c, &ws, &ps, &o.e);
    assert_int_equal(rc == ERR_OK, o.c != NULL);
    assert_int_equal(rc == ERR_OK, ps.n == 0);
    assert_int_equal(rc, o.e.code);
    o.problems = joined_problems(&ps);
    o.warnings = joined_warnings(&ws);
    model_problems_finish(&ps);
    config_warnings_finish(&ws);
    return o;
}

static struct outcome load(const char *name, const char *text)
{
    char path[PATH_BYTES];
    write_file(name, str_of(text), path);
    return load_path(path);
}

static void finish(struct outcome *o)
{
    config_destroy(o->c);
    free(o->problems);
    free(o->warnings);
    *o = (struct outcome){0};
}

static struct config *load_good(const char *text)
{
    struct outcome o = load("c.yaml", text);
    if (o.c == NULL)
        fail_msg("%s\ngives %s", text, o.problems);
    if (*o.warnings != '\0')
        fail_msg("%s\nwarns %s", text, o.warnings);
    struct config *c = o.c;
    o.c = NULL;
    finish(&o);
    return c;
}

static void expect_problem(const char *text, const char *problem)
{
    struct outcome o = load("c.yaml", text);
    if (o.c != NULL)
        fail_msg("%s\nis accepted", text);
    if (strstr(o.problems, problem) == NULL)
        fail_msg("%s\ngives   %s\nwithout %s", text, o.problems, problem);
    finish(&o);
}

static void expect_warning(const char *text, const char *warning)
{
    struct outcome o = load("c.yaml", text);
    if (o.c == NULL)
        fail_msg("%s\ngives %s", text, o.problems);
    if (strstr(o.warnings, warning) == NULL)
        fail_msg("%s\nwarns   %s\nwithout %s", text, o.warnings, warning);
    finish(&o);
}

static void test_clusters_of_dgate_1_and_2(void **state)
{
#define MEMBERS "initial_members: [{id: 1, addr: 'a:1', admin_port: 81}, {id: 2, addr: 'b:2'}]}"
    /* node_id, host, ports, join, bootstrap and non-voting */
    static const char *const cases[][2] = {
        {"admin: {replication: {id: a, bootstrap_cluster: true}}", "a 127.0.0.1 19080 29080  1 0"},
        {"admin: {watch_only: true, replication: {id: 4, advert_address: '[::1]:50000', "
         "advert_scheme: https, discovery_domain: all, cluster_address: ['a:1']}}",
         "4 ::1 40000 30000 https://all:9443,https://a:1 0 1"},
        {"cluster: {enabled: true, " MEMBERS, "1 a 10081 20081 b:2 1 0"},
        {"cluster: {enabled: true, mode: tempo, node_id: 2, " MEMBERS, "2 b 10002 20002 a:81 0 0"},
        {"cluster: {enabled: true, mode: raft, " MEMBERS, "1 a 10001 20001 b:2 0 0"},
        {"cluster: {enabled: true, mode: raft, node_id: 2, bootstrap: true, " MEMBERS,
         "2 b 10002 20002 a:1 0 0"},
        {"cluster: {enabled: true, peer_port: 7, advertise_addr: 'c:3', discovery: {type: dns, "
         "dns_name: all}}",
         " c 10003 7 all:9090 0 0"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char got[PATH_BYTES];
        struct outcome o = load("c.yaml", cases[i][0]);
        assert_string_equal(o.problems, "");
        const struct config_cluster *c = &o.c->cluster;
        (void)snprintf(got, sizeof(got), "%s %s %d %d %s %d %d", o.c->node_id, c->host,
                       (int)c->client_port, (int)c->peer_port, c->join, c->bootstrap,
                       c->watch_only);
        assert_true(c->enabled);
        assert_string_equal(got, cases[i][1]);
        finish(&o);
    }
}

static void test_defaults(void **state)
{
    (void)state;
    static const char *const texts[] = {NULL, "{}", "# nothing\n{}\n", "version: v1\n",
                                        "proxy:\nadmin:\n"};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        struct outcome o = texts[i] == NULL ? load_path(NULL) : load("c.yaml", texts[i]);
        assert_non_null(o.c);
        const struct config *c = o.c;
        assert_int_equal(c->file == NULL, texts[i] == NULL);
        assert_string_equal(c->version, "v1");
        assert_int_equal(c->log_level, LOG_INFO);
        assert_int_equal(c->storage, CONFIG_STORAGE_FILE);
        assert_true(str_ends(str_of(c->storage_dir), STR(".dgate/data")));
        assert_int_equal(c->storage_dir[0] == '/', texts[i] != NULL);
        assert_int_equal(c->proxy.hosts.n, 1);
        assert_string_equal(c->proxy.hosts.v[0], "0.0.0.0");
        assert_int_equal(c->proxy.port, 80);
        assert_int_equal(c->proxy.console_log_level, LOG_INFO);
        assert_true(c->admin.enabled);
        assert_int_equal(c->admin.hosts.n, 1);
        assert_string_equal(c->admin.hosts.v[0], "127.0.0.1");
        assert_int_equal(c->admin.port, 9080);
        assert_int_equal(c->admin.x_forwarded_for_depth, -1);
        assert_string_equal(c->admin.key_header, "X-DGate-Key");
        assert_false(c->test_server.enabled);
        assert_int_equal(c->test_server.port, 8888);
        assert_int_equal(c->limits.header_fields_max, 100);
        assert_int_equal(c->limits.confirm_timeout_ms, 250);
        assert_true(json_is_null(c->init_resources));
        finish(&o);
    }
}

/* As htpasswd -B writes it. */
#define HASH "$2y$05$abcdefghijklmnopqrstuu7nFISH/8YdwlXD3lw69A4iBUf6fvWAW"

static void test_values(void **state)
{
    (void)state;
    struct config *c = load_good("version: v1\n"
                                 "log_level: WARN\n"
                                 "log_json: true\n"
                                 "tags: [a, \"b\"]\n"
                                 "workers: \"2\"\n"
                                 "disable_metrics: true\n"
                                 "storage: {type: memory, dir: x/y//}\n"
                                 "proxy:\n"
                                 "  host: \"[::]\"\n"
                                 "  port: \"8080\"\n"
                                 "  console_log_level: debug\n"
                                 "  global_headers: {X-A: \"1\", X-B: b c}\n"
                                 "  merge_slashes: \"true\"\n"
                                 "  rate_limit: {requests: 10, period: 1m, burst: 20}\n"
                                 "  max_connections_per_client: 3\n"
                                 "  max_requests_per_client: 4\n"
                                 "admin:\n"
                                 "  host: 0.0.0.0\n"
                                 "  allow_list: [10.0.0.0/8, \"::1\"]\n"
                                 "  auth_method: basic\n"
                                 "  basic_auth: {users: [{username: u, password: " HASH "}]}\n"
                                 "test_server: {}\n"
                                 "limits:\n"
                                 "  header_timeout_ms: 5s\n"
                                 "  connect_timeout_ms: 1500\n"
                                 "  request_timeout_ms: \"2500\"\n");
    assert_int_equal(c->log_level, LOG_WARN);
    assert_true(c->log_json);
    assert_int_equal(c->tags.n, 2);
    assert_int_equal(c->workers, 2);
    assert_int_equal(c->storage, CONFIG_STORAGE_MEMORY);
    assert_string_equal(c->storage_dir_as_written, "x/y");
    assert_string_equal(c->proxy.hosts.v[0], "::");
    assert_int_equal(c->proxy.port, 8080);
    assert_int_equal(c->proxy.console_log_level, LOG_DEBUG);
    assert_int_equal(c->proxy.global_headers.n, 2);
    assert_string_equal(c->proxy.global_headers.v[1].name, "X-B");
    assert_string_equal(c->proxy.global_headers.v[1].value, "b c");
    assert_true(c->proxy.merge_slashes);
    assert_int_equal(c->proxy.rate_limit.requests, 10);
    assert_int_equal(c->proxy.rate_limit.period_ms, 60000);
    assert_int_equal(c->proxy.rate_limit.burst, 20);
    assert_int_equal(c->proxy.max_connections_per_client, 3);
    assert_int_equal(c->proxy.max_requests_per_client, 4);
    assert_true(c->disable_metrics);
    assert_int_equal(c->admin.auth, CONFIG_AUTH_BASIC);
    assert_string_equal(c->admin.users.v[0].password, HASH);
    assert_int_equal(c->admin.allow_list.n, 2);
    assert_true(c->test_server.enabled);
    assert_int_equal(c->limits.header_timeout_ms, 5000);
    assert_int_equal(c->limits.connect_timeout_ms, 1500);
    assert_int_equal(c->limits.request_timeout_ms, 2500);
    config_destroy(c);
}

static void test_several_hosts(void **state)
{
    (void)state;
    struct config *c = load_good("proxy: {host: [localhost, \"[::1]\"]}\n"
                                 "admin: {host: [\"::\", 0.0.0.0], auth_method: key, "
                                 "key_auth: {keys: [k]}}\n");
    assert_int_equal(c->proxy.hosts.n, 2);
    assert_string_equal(c->proxy.hosts.v[0], "127.0.0.1");
    assert_string_equal(c->proxy.hosts.v[1], "::1");
    assert_int_equal(c->admin.hosts.n, 2);
    config_destroy(c);
    c = load_good("proxy: {host: []}\nadmin: {host: \"\"}\n");
    assert_string_equal(c->proxy.hosts.v[0], "0.0.0.0");
    assert_string_equal(c->admin.hosts.v[0], "127.0.0.1");
    config_destroy(c);
}

static void test_plain_password_warning(void **state)
{
    (void)state;
    expect_warning("admin: {auth_method: basic, basic_auth: {users: [{username: a, password: b}]}}",
                   "admin.basic_auth.users[0].password: is in plain text: replace it with the "
                   "output of dgate hash-password");
    expect_warning("admin: {auth_method: basic, basic_auth: {users: [{username: a, password: "
                   "$y$j9T$cut}]}}",
                   "users[0].password: looks like a hash but is malformed");
}

static void test_derived_log_levels(void **state)
{
    (void)state;
    struct config *c = load_good("debug: true\n");
    assert_int_equal(c->log_level, LOG_DEBUG);
    assert_int_equal(c->proxy.console_log_level, LOG_DEBUG);
    config_destroy(c);
    c = load_good("debug: true\nlog_level: error\n");
    assert_int_equal(c->log_level, LOG_ERROR);
    assert_int_equal(c->proxy.console_log_level, LOG_ERROR);
    config_destroy(c);
}

static void test_legacy_key_defaults(void **state)
{
    (void)state;
    config_destroy(load_good("log_color: false\nnode_id: \"\"\n"
                             "proxy: {enable_h2c: false, enable_http2: false, redirect_https: [],\n"
                             "  strict_mode: false, x_forwarded_for_depth: 0,\n"
                             "  client_transport: {disable_private_ips: false, dns_server: \"\",\n"
                             "    max_idle_conns: 0}}\n"
                             "admin: {watch_only: false}\n"
                             "test_server: {enable_h2c: false}\n"
                             "cluster: {enabled: false}\n"));
}

static void test_http3_depends_on_the_build(void **state)
{
    static const char text[] = "proxy: {enable_http3: true}\n";
    (void)state;
    if (version_has_http3())
        config_destroy(load_good(text));
    else
        expect_problem(text, "proxy.enable_http3: this build has no HTTP/3");
}

static void test_watch_only_sets_read_only(void **state)
{
    (void)state;
    struct config *c = load_good("admin: {watch_only: true}\n");
    assert_true(c->admin.read_only);
    config_destroy(c);
}

static void test_keys_of_dgate_1(void **state)
{
    (void)state;
    struct config *c = load_good("proxy:\n"
                                 "  client_transport:\n"
                                 "    dial_timeout: 1.5s\n"
                                 "    idleConnTimeout: 90000000000\n"
                                 "    response_header_timeout: \"20s\"\n"
                                 "    max_response_header_bytes: 131072\n"
                                 "    dns_server: \"[::1]:5353\"\n"
                                 "    dns_timeout: 3s\n"
                                 "    max_conns_per_host: \"12\"\n"
                                 "limits: {upstream_long_request_ms: 0}\n");
    assert_int_equal(c->limits.connect_timeout_ms, 1500);
    assert_int_equal(c->limits.upstream_keepalive_ms, 90000);
    assert_int_equal(c->limits.request_timeout_ms, 20000);
    assert_int_equal(c->limits.header_max, 131072);
    assert_int_equal(c->limits.upstream_connections, 12);
    assert_int_equal(c->limits.dns_timeout_ms, 3000);
    assert_string_equal(c->proxy.dns_server, "[::1]:5353");
    config_destroy(c);
    c = load_good("proxy: {client_transport: {disable_keep_alives: true}}");
    assert_int_equal(c->limits.upstream_keepalive_ms, 0);
    config_destroy(c);
    c = load_good("proxy: {client_transport: {idle_conn_timeout_ms: 4000, dial_timeout: \"0\"}}\n"
                  "limits:\n");
    assert_int_equal(c->limits.upstream_keepalive_ms, 4000);
    assert_int_equal(c->limits.connect_timeout_ms, 5000);
    config_destroy(c);
    struct outcome o = load("c.yaml", "proxy: {client_transport: {dial_timeout: 3s}}\n"
                                      "limits: {connect_timeout_ms: 7000}\n");
    assert_int_equal(o.c->limits.connect_timeout_ms, 7000);
    assert_non_null(strstr(o.warnings, "dial_timeout: has no effect: another key already sets"));
    finish(&o);
    o = load("c.yaml", "proxy: {client_transport: {max_response_header_bytes: 10485760}}\n");
    assert_int_equal(o.c->limits.header_max, 1048576);
    assert_non_null(strstr(o.warnings, "reduced to 1048576, the maximum of limits.header_max"));
    finish(&o);
}

static void test_invalid_values(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *problem;
    } rows[] = {
        {"[1]", "c.yaml:1: expected a map of keys, got a list"},
        {"just text", "expected a map of keys, got a string"},
        {"version: v2", "c.yaml:1: version: must be v1"},
        {"version: 1", "version: expected a string, got an integer; put it in quotes"},
        {"\n\nlog_level: loud", "c.yaml:3: log_level: must be one of debug, info, warn, error"},
        {"log_level: 3", "log_level: must be one of"},
        {"log_json: maybe", "log_json: expected true or false, got a string"},
        {"node_id: a b", "node_id: must contain only letters, digits"},
        {"tags: a", "tags: expected a list, got a string"},
        {"tags: [a, 1]", "c.yaml:1: tags[1]: expected a string, got an integer; put it in quotes"},
        {"tags: [\"a b\"]", "tags[0]: must be printable ASCII without spaces and commas"},
        {"debug: 7", "debug: expected true or false, got an integer"},
        {"workers: -1", "workers: must be 0 to 256"},
        {"workers: 1.5", "workers: expected an integer or auto, got a number with a fraction"},
        {"disable_metrics: x", "disable_metrics: expected true or false"},
        {"storage: file", "storage: expected a map, got a string"},
        {"storage: {type: redis}", "storage.type: must be one of file, memory"},
        {"storage: {dir: 5}", "storage.dir: expected a string"},
        {"storage: {dir: \"\"}", "storage.dir: must not be empty"},
        {"proxy: 5", "proxy: expected a map, got an integer"},
        {"proxy: {host: example.com}", "proxy.host: must be an IP address or localhost"},
        {"proxy: {host: [127.0.0.1, a]}", "proxy.host[1]: must be an IP address or localhost"},
        {"proxy: {host: {a: b}}", "proxy.host: expected a string, got an object"},
        {"proxy: {host: [localhost, \"::1\", 127.0.0.1]}",
         "proxy.host[2]: 127.0.0.1 and 127.0.0.1 overlap: remove one"},
        {"proxy: {host: [10.0.0.1, 0.0.0.0]}",
         "proxy.host[1]: 10.0.0.1 and 0.0.0.0 overlap: remove one"},
        {"proxy: {host: [\"::1\", 0.0.0.0, \"::\"]}", "proxy.host[2]: ::1 and :: overlap"},
        {"proxy: {host: [\"::1\", 127.0.0.1, 127.0.0.2, 127.0.0.3, 127.0.0.4]}",
         "proxy.host: must have at most 4 addresses"},
        {"proxy:\n  port: 65536", "c.yaml:2: proxy.port: must be 0 to 65535"},
        {"proxy: {port: \"80x\"}", "proxy.port: expected an integer, got a string"},
        {"proxy: {port: [80]}", "proxy.port: expected an integer, got a list"},
        {"proxy: {console_log_level: x}", "proxy.console_log_level: must be one of"},
        {"proxy: {global_headers: [a]}", "expected a map of header names to values, got a list"},
        {"proxy: {global_headers: {\"X A\": b}}", "X A: is not a valid header name"},
        {"proxy: {global_headers: {content-length: \"1\"}}", "is set by the gateway itself"},
        {"proxy: {global_headers: {X-A: 1}}", "global_headers.X-A: expected a string, got an int"},
        {"proxy: {global_headers: {X-A: \"a\\r\\nB: c\"}}", "must not contain control characters"},
        {"proxy: {rate_limit: 5}", "proxy.rate_limit: expected a map, got an integer"},
        {"proxy: {rate_limit: {requests: -1}}", "proxy.rate_limit.requests: must be 0 to 1000000"},
        {"proxy: {rate_limit: {requests: 1, period: 10ms}}",
         "period: must be 1000ms to 86400000ms"},
        {"proxy: {rate_limit: {burst: 5}}",
         "proxy.rate_limit.burst: has no effect without proxy.rate_limit.requests"},
        {"proxy: {rate_limit: {period: 2s}}",
         "proxy.rate_limit.period: has no effect without proxy.rate_limit.requests"},
        {"proxy: {rate_limit: {requests: 1, period: 24h, burst: 60000}}",
         "proxy.rate_limit.burst: must be at most 53375 with so few requests per period"},
        {"proxy: {max_connections_per_client: -1}",
         "max_connections_per_client: must be 0 to 1048576"},
        {"proxy: {max_requests_per_client: x}", "max_requests_per_client: expected an integer"},
        {"proxy: {port: 443, tls: {auto_generate: true}}", "proxy.tls.port: is proxy.port"},
        {"admin: {tls: {port: 9080, auto_generate: true}}", "admin.tls.port: is admin.port"},
        {"proxy: {tls: {port: 70000}}", "proxy.tls.port: must be 0 to 65535"},
        {"proxy: {tls: {cert_file: a.pem}}", "proxy.tls: cert_file and key_file go together"},
        {"proxy: {tls: {cert_file: /none/a.pem, key_file: /none/b.pem}}",
         "proxy.tls.cert_file: cannot read /none/a.pem"},
        {"proxy: {enable_h2c: true, enable_http2: false}",
         "proxy.enable_h2c: is true but proxy.enable_http2 is false"},
        {"proxy: {enable_http3: true, proxy_protocol: \"on\"}",
         "proxy.enable_http3: cannot be combined with proxy.proxy_protocol"},
        {"proxy: {enable_http2: h3}", "proxy.enable_http2: expected true or false"},
        {"proxy: {x_forwarded_for_depth: -1}", "proxy.x_forwarded_for_depth: must be 0 to 100"},
        {"proxy: {proxy_protocol: v2}", "proxy.proxy_protocol: must be one of off, on"},
        {"proxy: {access_log: combined}", "proxy.access_log: must be one of off, text, json"},
        {"proxy: {allow_list: [a]}", "proxy.allow_list[0]: must be an IP address or a CIDR range"},
        {"proxy: {allowed_domains: [\"a b\"]}",
         "proxy.allowed_domains[0]: must not contain spaces"},
        {"proxy:\n  allowed_domains:\n    - a.test\n    - /(/\n",
         "c.yaml:4: proxy.allowed_domains[1]: "},
        {"proxy: {redirect_https: [\"\"]}", "proxy.redirect_https[0]: must not be empty"},
        {"proxy: {strict_mode: maybe}", "proxy.strict_mode: expected true or false"},
        {"proxy:\n  client_transport:\n    dial_timeout: -1s",
         "c.yaml:3: proxy.client_transport.dial_timeout: must be 1ms to 3600000ms, as limits.conn"},
        {"proxy: {client_transport: {dns_server: \"[::1]\"}}", "dns_server: must be an IP"},
        {"proxy: {client_transport: {dns_domains: [consul]}}", "dns_domains: needs dns_server"},
        {"proxy: {client_transport: {dns_server: 10.0.0.1, dns_domains: [\"*.consul\"]}}",
         "must be a domain without a wildcard"},
        {"proxy: {client_transport: {dns_server: ns.test}}", "dns_server: must be an IP address"},
        {"proxy: {client_transport: {dns_server: \"10.0.0.1:\"}}", "dns_server: must be an IP"},
        {"proxy: {client_transport: {dial_timeout: -1ns}}", "dial_timeout: must be 1ms to"},
        {"proxy: {client_transport: {dial_timeout: 5000}}", "write \"5s\""},
        {"proxy: {client_transport: {dial_timeout: soon}}", "expected a duration such as"},
        {"proxy: {client_transport: {max_conns_per_host: -1}}", "must be 1 to 65536, as limits"},
        {"proxy: {client_transport: {max_conns_per_host: [1]}}", "expected an integer, got a list"},
        {"proxy: {client_transport: {disable_keep_alives: 7}}", "expected true or false, got an"},
        {"admin: false", "admin: expected a map, got a boolean"},
        {"admin: {port: -1}", "admin.port: must be 0 to 65535"},
        {"admin: {allow_list: [10.0.0.0/33]}", "admin.allow_list[0]: the prefix length must be"},
        {"admin: {allow_list: [x]}", "admin.allow_list[0]: must be an IP address or a CIDR range"},
        {"admin: {x_forwarded_for_depth: -2}", "admin.x_forwarded_for_depth: must be -1 to 100"},
        {"admin: {auth_method: jwt}", "admin.auth_method: must be one of none, basic, key"},
        {"admin: {auth_method: basic}", "basic needs admin.basic_auth.users"},
        {"admin: {auth_method: key}", "key needs admin.key_auth.keys"},
        {"admin: {basic_auth: {users: [{username: a, password: b}]}}",
         "admin.basic_auth: has no effect without admin.auth_method: basic"},
        {"admin: {key_auth: {keys: [a]}}", "has no effect without admin.auth_method: key"},
        {"admin: {key_auth: {key: a}}", "admin.key_auth.key: list the keys under"},
        {"admin: {auth_method: key, key_auth: {keys: [\"\"]}}", "admin.key_auth.keys[0]: must not"},
        {"admin: {auth_method: key, key_auth: {keys: [a], header_name: b, query_param_name: c}}",
         "only one of header_name and query_param_name can be set"},
        {"admin: {auth_method: key, key_auth: {keys: [a], header_name: \"b c\"}}",
         "header_name: is not a valid header name"},
        {"admin: {auth_method: basic, basic_auth: {users: [{username: a}, b]}}",
         "admin.basic_auth.users[0].password: is required"},
        {"admin: {auth_method: basic, basic_auth: {users: [{username: a}, b]}}",
         "admin.basic_auth.users[1]: expected a map with username and password"},
        {"admin: {auth_method: basic, basic_auth: {users: [{username: a, password: b}, "
         "{username: a, password: c}]}}",
         "admin.basic_auth.users[1]: the username is listed twice"},
        {"admin: {auth_method: basic, basic_auth: {users: [{username: \"a:b\", password: b}]}}",
         "a username must not contain ':'"},
        {"admin: {jwt_auth: {secret: a}}", "admin.jwt_auth.secret: JWT authentication is not"},
        {"admin: {tls: {port: 1}}", "admin.tls: needs cert_file and key_file, or auto"},
        {"admin: {watch_only: 7}", "admin.watch_only: expected true or false"},
        {"admin: {replication: {id: a}}", "admin.replication: needs bootstrap_cluster: true"},
        {"admin: {replication: on}", "admin.replication: expected a map"},
        {"admin: {replication: {sharedkey: a}}", "admin.replication.sharedkey: unknown key"},
        {"admin: {replication: {shared_key: a}}", "replication.shared_key: must have at least 16"},
        {"admin: {replication: {cluster_address: [a]}}", "cluster_address: expected an address"},
        {"admin: {replication: {advert_scheme: ftp}}", "advert_scheme: must be http or https"},
        {"cluster: {enabled: true, node_id: a}", "cluster.node_id: expected an integer"},
        {"cluster: {enabled: true, advertise_addr: a}", "advertise_addr: expected an address"},
        {"cluster: {enabled: true, initial_members: [{addr: 'a:1'}]}",
         "initial_members[0]: id and"},
        {"cluster: {enabled: true, discovery: {type: dns}}", "dns with a dns_name"},
        {"proxy: {rate_limit: {scope: cluster}}", "rate_limit.scope: has no effect without"},
        {"admin:\n  host: 0.0.0.0", "c.yaml:2: admin.host: other machines could change everything"},
        {"admin: {host: \"::\", auth_method: none}", "admin.host: other machines could"},
        {"admin: {host: [127.0.0.1, \"::1\", 10.1.2.3]}",
         "admin.host: other machines could change everything through 10.1.2.3: "},
        {"test_server: true", "test_server: expected a map, got a boolean"},
        {"test_server: {enable_http2: 2}", "test_server.enable_http2: expected true or false"},
        {"cluster: {token: short}", "cluster.token: must have at least 16 characters"},
        {"storage:\n  dir: \"C:\\new\\temp\"",
         "c.yaml:2: storage.dir: must not contain control characters; within double quotes"},
        {"proxy: {access_log_file: \"a\\tb\"}", "proxy.access_log_file: must not contain control"},
        {"limits: {header_max: 10}", "limits.header_max: must be 1024 to 1048576"},
        {"limits: {header_timeout_ms: -1s}", "limits.header_timeout_ms: must be 100ms to"},
        {"limits: {header_timeout_ms: soon}",
         "limits.header_timeout_ms: expected milliseconds, or"},
        {"limits: {header_timeout_ms: 9223372036854775807}", "limits.header_timeout_ms: expected"},
        {"a: b: c", "c.yaml:1: "},
        {"a: [1\nb: 2", "c.yaml:2: "},
        {"a: 1\na: 2", "c.yaml:2: "},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        expect_problem(rows[i].text, rows[i].problem);
}

static void test_all_problems_at_once(void **state)
{
    (void)state;
    struct outcome o = load("c.yaml", "workers: -1\nproxy: {port: x}\nadmin: {port: 70000}\n"
                                      "a: ${NOT_SET_ANYWHERE}\n");
    assert_null(o.c);
    assert_non_null(strstr(o.problems, "workers: must be"));
    assert_non_null(strstr(o.problems, "proxy.port: expected"));
    assert_non_null(strstr(o.problems, "admin.port: must be"));
    assert_non_null(strstr(o.problems, "c.yaml:4: a: environment variable NOT_SET_ANYWHERE"));
    assert_non_null(strstr(o.e.msg, "(and 4 more)"));
    assert_non_null(strstr(o.problems, "c.yaml:4: a: unknown key"));
    finish(&o);
}

static void test_keys_without_effect(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *warning;
    } rows[] = {
        {"log_color: true", "c.yaml:1: log_color: has no effect: the log has no colours"},
        {"Logger: {level: 1}",
         "Logger: has no effect: only log_level and log_json are configurable"},
        {"proxy: {client_transport: {read_buffer_size: 4096}}", "read_buffer_size: has no effect"},
        {"admin: {auth_method: key, key_auth: {key: a, keys: [b]}}",
         "admin.key_auth.key: has no effect: list the keys under admin.key_auth.keys"},
        {"cluster: {enabled: true, mode: tempo, tempo: {fast_quorum_size: 2}}",
         "cluster.mode: has no effect: every cluster uses Raft"},
        {"cluster: {mode: simple, node_id: 1}",
         "cluster.node_id: has no effect without cluster.enabled"},
        {"stats?: {enable_request_stats: true}", "stats?: has no effect"},
        {"proxy: {enable_console_logger: true}", "enable_console_logger: has no effect"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        expect_warning(rows[i].text, rows[i].warning);
}

/* All entries are commented out, or all keys of a map. */
static void test_guards_without_value(void **state)
{
    (void)state;
    expect_problem("proxy:\n  allow_list:\n  # - 10.0.0.0/8\n  port: 80\n",
                   "c.yaml:2: proxy.allow_list: has no value, so it would restrict nothing");
    expect_problem("proxy: {allowedDomains: null}", "proxy.allowed_domains: has no value");
    expect_problem("proxy: {rate_limit: }", "proxy.rate_limit: has no value");
    config_destroy(
        load_good("proxy:\nadmin: {port: null}\nlimits: {client_connections: null}\ntags:"));
    config_destroy(load_good("proxy: {allow_list: [], global_headers: null, x-a: 1}\nx-b: $$(a)"));
}

static void test_tls_without_effect(void **state)
{
    (void)state;
    expect_warning("proxy: {tls: {}}", "proxy.tls: has no keys, so it has no effect");
    expect_warning("admin:\n  tls:\n  # port: 9443\n", "c.yaml:2: admin.tls: has no keys");
    expect_warning("proxy: {tls: {port: 1}}",
                   "proxy.tls: without cert_file only clients whose SNI");
    struct outcome o = load("c.yaml", "proxy: {tls: {auto_generate: maybe}}\n"
                                      "admin: {tls: {auto_generate: maybe}}\n");
    assert_string_equal(o.warnings, "");
    assert_null(strstr(o.problems, "needs cert_file"));
    finish(&o);
}

/* Failing to start is better than running with another meaning. */
static void test_known_mistakes(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *problem;
    } rows[] = {
        {"proxy:\n  allowlist: [10.0.0.0/8]", "c.yaml:2: proxy.allowlist: unknown key; did you "
                                              "mean allow_list?"},
        {"proxy:\n  prot: 1", "c.yaml:2: proxy.prot: unknown key; did you mean port?"},
        {"stroage: {dir: x}", "c.yaml:1: stroage: unknown key; did you mean storage?"},
        {"storage: {read_only: true}", "unknown key; did you mean admin.read_only?\n"},
        {"init_resources: {}", "init_resources: unknown key; did you mean proxy.init_resources?"},
        {"colour: red", "colour: unknown key"},
        {"\"a.b\": 1", "a.b: unknown key"},
        {"proxy: {init_resources: {route: []}}", "init_resources.route: unknown key; did you mean "
                                                 "routes?"},
        {"storage: {dir: \"$(date)\"}", "storage.dir: $(command) is not run"},
        {"storage: {path: a}", "rename it to dir"},
        {"storage: {zzz: a}", "unknown key; storage has type, dir, "},
        {"metrics: {port: 9100}", "health_metrics: true"},
        {"otlp: {endpoint: \"http://a\", headers: {Content-Encoding: gzip}}",
         "remove Content-Encoding"},
        {"allow_list: [10.0.0.0/8]", "allow_list: unknown key; did you mean proxy.allow_list?"},
        {"prxy: {}", "c.yaml:1: prxy: unknown key; did you mean proxy?"},
        {"amdin: {}", "amdin: unknown key; did you mean admin?"},
        {"proxy: {ratelimit: {}}", "proxy.ratelimit: unknown key; did you mean rate_limit?"},
        {"proxy: {rate_limit: {request: 5}}", "rate_limit.request: unknown key; did you mean requ"},
        {"proxy: {x_forwarded_depth: 1}", "did you mean x_forwarded_for_depth?"},
        {"proxy: {allowed_domain: [a]}", "did you mean allowed_domains?"},
        {"proxy: {hosts: 127.0.0.1}", "proxy.hosts: unknown key; did you mean host?"},
        {"proxy: {client_transport: {disable_private_ip: true}}", "mean disable_private_ips?"},
        {"proxy: {disable_private_ips: true}",
         "did you mean proxy.client_transport.disable_private_ips?"},
        {"limits: {header_timeout: 5s}", "limits.header_timeout: unknown key; did you mean header"},
        {"admin: {colour: red}", "admin.colour: unknown key"},
        {"admin: {auth: key}", "admin.auth: unknown key"},
        {"admin: {key_auth: {key_list: [a]}}", "admin.key_auth.key_list: unknown key"},
        {"admin: {auth_method: basic, basic_auth: {users: [{username: a, password: b, role: c}]}}",
         "users[0].role: unknown key; a user has username and password"},
        {"admin: {readonly: true}", "admin.readonly: unknown key; did you mean read_only?"},
        {"proxy: {allowList: [127.0.0.1], allow_list: [10.0.0.1]}",
         "proxy.allow_list: is given twice, also as allowList"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        expect_problem(rows[i].text, rows[i].problem);
}

static void test_camel_case(void **state)
{
    (void)state;
    struct config *c = load_good(
        "logLevel: warn\n"
        "proxy: {allowList: [10.0.0.0/8], xForwardedForDepth: 2, rateLimit: {Requests: 5},\n"
        "  clientTransport: {disablePrivateIPs: true}, initResources: {Services: []}}\n"
        "admin: {allowList: [\"::1\"], authMethod: key, keyAuth: {keys: [k], headerName: X-K}}\n"
        "testServer: {globalHeaders: {someName: a}}\n");
    assert_int_equal(c->log_level, LOG_WARN);
    assert_int_equal(c->proxy.allow_list.n, 1);
    assert_int_equal(c->proxy.x_forwarded_for_depth, 2);
    assert_int_equal(c->proxy.rate_limit.requests, 5);
    assert_true(c->proxy.disable_private_ips);
    assert_true(json_is_array(json_object_get(c->init_resources, "services")));
    assert_int_equal(c->admin.auth, CONFIG_AUTH_KEY);
    assert_string_equal(c->admin.key_header, "X-K");
    assert_string_equal(c->test_server.global_headers.v[0].name, "someName");
    config_destroy(c);
    expect_problem("proxy:\n  initResources:\n    routes:\n      - 5\n",
                   "c.yaml:4: proxy.init_resources.routes[0]: expected an object");
}

static void test_empty_file(void **state)
{
    (void)state;
    static const char *const yaml[] = {"",      " \n\n",  "# all\n# gone\n",
                                       "---\n", "null\n", "\xef\xbb\xbf"};
    for (size_t i = 0; i < ARRAY_LEN(yaml); i++)
        expect_problem(yaml[i], "has no keys: write {} to use the defaults");
    struct outcome o = load("c.json", "null");
    assert_non_null(strstr(o.problems, "has no keys"));
    finish(&o);
    o = load("c.json", "\r\n");
    assert_non_null(strstr(o.problems, "has no keys"));
    finish(&o);
    o = load("c.json", "{}");
    assert_non_null(o.c);
    finish(&o);
}

/* As editors, shells and json.dumps() of Python write files. */
static void test_file_encodings(void **state)
{
    (void)state;
    config_destroy(load_good("\xef\xbb\xbfworkers: 3\r\nproxy:\r\n  port: 81\r\n"));
    struct outcome o = load("c.json", "\xef\xbb\xbf{\"proxy\": {\"global_headers\": {\"X-Mood\": "
                                      "\"\\ud83d\\ude00\"}}}\r\n");
    assert_string_equal(o.problems, "");
    assert_string_equal(o.c->proxy.global_headers.v[0].value, "\xf0\x9f\x98\x80");
    finish(&o);
    static const struct {
        struct str text;
        const char *problem;
    } rows[] = {
        {{"\xff\xfe"
          "a\0:\0",
          6},
         ":1: not UTF-8; save it as UTF-8"},
        {{"a\0:\0 \0b\0", 8}, ":1: not UTF-8; save it as UTF-8"},
        {{"a: b\nc: Gr\xfc\xdf"
          "e\n",
          13},
         ":2: not UTF-8; save it as UTF-8"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char path[PATH_BYTES];
        write_file("saved.yaml", rows[i].text, path);
        o = load_path(path);
        if (strstr(o.problems, rows[i].problem) == NULL)
            fail_msg("row %zu: %s", i, o.problems);
        finish(&o);
    }
}

static void test_variables(void **state)
{
    (void)state;
    assert_int_equal(setenv("CONFIG_TEST_PORT", "1234", 1), 0);
    assert_int_equal(setenv("CONFIG_TEST_EVIL", "x\nadmin: {port: 1}", 1), 0);
    assert_int_equal(setenv("CONFIG_TEST_EMPTY", "", 1), 0);
    struct config *c = load_good("proxy: {port: \"${CONFIG_TEST_PORT}\"}\n"
                                 "admin:\n  port: ${CONFIG_TEST_PORT}\n"
                                 "workers: ${CONFIG_TEST_EMPTY:-3}\n"
                                 "storage: {dir: \"a$${b}\"}\n");
    assert_int_equal(c->proxy.port, 1234);
    assert_int_equal(c->admin.port, 1234);
    assert_int_equal(c->workers, 3);
    assert_string_equal(c->storage_dir_as_written, "a${b}");
    config_destroy(c);

    c = load_good("proxy:\n  init_resources:\n    secrets:\n"
                  "      - {name: s, data: \"${CONFIG_TEST_EVIL}\"}\n");
    const json_t *secrets = json_object_get(c->init_resources, "secrets");
    assert_string_equal(json_string_value(json_object_get(json_array_get(secrets, 0), "data")),
                        "x\nadmin: {port: 1}");
    assert_int_equal(c->admin.port, 9080);
    config_destroy(c);

    expect_problem("a:\n  - b: ${CONFIG_TEST_UNSET}",
                   "c.yaml:2: a[0].b: environment variable CONFIG_TEST_UNSET is not set");
    assert_int_equal(setenv("DG_DISABLE_ENV_PARSER", "yes", 1), 0);
    c = load_good("storage: {dir: \"${CONFIG_TEST_UNSET}\"}");
    assert_string_equal(c->storage_dir_as_written, "${CONFIG_TEST_UNSET}");
    config_destroy(c);
    assert_int_equal(unsetenv("DG_DISABLE_ENV_PARSER"), 0);
}

static void test_formats(void **state)
{
    (void)state;
    struct outcome o = load("c.json", "{\"proxy\":{\"port\":\"${CONFIG_TEST_UNSET:-81}\"},\n"
                                      "\t\"tags\":[\"a\"]}\n");
    assert_string_equal(o.problems, "");
    assert_int_equal(o.c->proxy.port, 81);
    finish(&o);

    o = load("c.json", "{\"proxy\":\n{\"port\":-1}}");
    assert_non_null(strstr(o.problems, "c.json:2: proxy.port: must be"));
    finish(&o);
    o = load("c.json", "proxy: {}");
    assert_non_null(strstr(o.problems, "c.json:1: "));
    finish(&o);
    o = load("c.json", "{\"version\":\n\n}");
    assert_non_null(strstr(o.problems, "c.json:3: "));
    finish(&o);
    o = load("c.toml", "version = \"v1\"");
    assert_non_null(strstr(o.problems, "TOML is not supported; convert the file: python3"));
    finish(&o);
    o = load("c.conf", "version: v1");
    assert_non_null(strstr(o.problems, "unknown file format"));
    finish(&o);
    assert_int_equal(setenv("DG_CONFIG_TYPE", "yml", 1), 0);
    o = load("c.conf", "version: v1");
    assert_non_null(o.c);
    finish(&o);
    assert_int_equal(unsetenv("DG_CONFIG_TYPE"), 0);
    o = load_path("/nonexistent/c.yaml");
    assert_string_equal(o.e.msg, "cannot read /nonexistent/c.yaml: No such file or directory");
    finish(&o);
}

static void test_data_in_the_environment(void **state)
{
    (void)state;
    assert_int_equal(setenv("DG_CONFIG_DATA", "d29ya2\nVyczogNw==\n", 1), 0);
    struct outcome o = load_path(NULL);
    assert_non_null(o.c);
    assert_int_equal(o.c->workers, 7);
    assert_string_equal(o.c->file, "$DG_CONFIG_DATA");
    finish(&o);
    assert_int_equal(setenv("DG_CONFIG_DATA", "!", 1), 0);
    o = load_path(NULL);
    assert_string_equal(o.e.msg, "$DG_CONFIG_DATA: is not base64");
    finish(&o);
    assert_int_equal(unsetenv("DG_CONFIG_DATA"), 0);
}

static void test_resources(void **state)
{
    (void)state;
    char path[PATH_BYTES];
    write_file("m.ts", STR("let a = `${b}`;\n"), path);
    struct config *c =
        load_good("proxy:\n"
                  "  init_resources:\n"
                  "    skip_validation: false\n"
                  "    namespaces: [{name: default}]\n"
                  "    modules:\n"
                  "      - {name: a, payloadFile: m.ts}\n"
                  "      - {name: b, payload_file: ./m.ts, moduleType: js}\n"
                  "      - {name: c, payloadRaw: \"${NOT_A_VARIABLE} $(x)\"}\n"
                  "      - {name: d, payload: YWJj}\n"
                  "    documents: [{id: \"1\", namespaceName: n, collectionname: c, data: [1]}]\n"
                  "    secrets: []\n"
                  "    routes:\n");
    json_t *modules = json_object_get(c->init_resources, "modules");
    assert_int_equal(json_array_size(modules), 4);
    for (size_t i = 0; i < 2; i++) {
        json_t *m = json_array_get(modules, i);
        assert_string_equal(json_string_value(json_object_get(m, "payloadRaw")),
                            "let a = `${b}`;\n");
        assert_null(json_object_get(m, "payloadFile"));
        assert_null(json_object_get(m, "payload_file"));
    }
    assert_string_equal(
        json_string_value(json_object_get(json_array_get(modules, 2), "payloadRaw")),
        "${NOT_A_VARIABLE} $(x)");
    config_destroy(c);
}

static void test_invalid_resources(void **state)
{
    (void)state;
    char path[PATH_BYTES];
    write_file("empty.ts", STR(""), path);
    write_file("binary.ts", STR("\xf8"), path);
    write_file("wide.ts", STR("\xff\xfel\0"), path);
    write_file("marked.ts", STR("\xef\xbb\xbf"), path);
    static const struct {
        const char *text;
        const char *problem;
    } rows[] = {
        {"[]", "proxy.init_resources: expected a map of lists, got a list"},
        {"{skip_validation: true}", "skip_validation: resources are always validated"},
        {"{routes: {}}", "proxy.init_resources.routes: expected a list, got an object"},
        {"{routes: [5]}", "routes[0]: expected an object, got an integer"},
        {"{routes:\n    [{name: r, paths: [/a,\n     b], methods: [GET]}]}",
         "c.yaml:4: proxy.init_resources.routes[0].paths[1]: must begin with '/'"},
        {"{routes: [{name: r, pathz: []}]}", "routes[0].pathz: unknown field; did you mean paths?"},
        {"{routes: [{name: r, pathz: []}]}", "routes[0].paths: is required"},
        {"{services: [{name: s, urls: [\"ftp://a\"]}]}",
         "services[0].urls[0]: the scheme must be http, https, ws, wss, h2c, tcp, tls or unix"},
        {"{services: [{name: s, urls: [\"http://a\"]},\n {name: s, urls: [\"http://b\"]}]}",
         "c.yaml:3: proxy.init_resources.services[1]: service default/s is already defined at "},
        {"{modules: [{name: m}]}", "modules[0].payload: is required"},
        {"{modules: [{name: m, payloadFile: none.ts}]}", "none.ts: No such file or directory"},
        {"{modules: [{name: m, payloadFile: empty.ts}]}", "empty.ts is empty"},
        {"{modules: [{name: m, payloadFile: binary.ts}]}", "binary.ts: line 1 column 1: not UTF-8"},
        {"{modules: [{name: m, payloadFile: wide.ts}]}",
         "wide.ts: line 1 column 1: not UTF-8; save it as UTF-8"},
        {"{modules: [{name: m, payloadFile: marked.ts}]}", "marked.ts is empty"},
        {"{modules: [{name: m, payloadFile: \"a\\new.ts\"}]}",
         "modules[0].payloadFile: must not contain control characters; within double quotes"},
        {"{services: [{name: s, urls: [\"http://a\"], requestTimeout: 5000}]}",
         "services[0].requestTimeout: 5000 is 5 \xc2\xb5s: write \"5s\""},
        {"{modules: [{name: m, payloadFile: .}]}", "modules[0].payloadFile: cannot read "},
        {"{modules: [{name: m, payload_file: 5}]}", "payload_file: expected the path of a file"},
        {"{modules: [{name: m, payloadFile: empty.ts, payload: a}]}",
         "payloadFile: must not be given together with payload"},
        {"{modules: [{name: m, payload: a, payloadRaw: b}]}",
         "payloadRaw: must not be given together with payload"},
        {"{domains: [{name: d, patterns: [a], cert_file: a.pem}]}",
         "domains[0].cert_file: cannot read "},
        {"{domains: [{name: d, patterns: [a], cert_file: a.pem, cert: x}]}",
         "must not be given together with cert"},
        {"{documents: [{id: \"1\", collection: c}]}", "documents[0].data: is required"},
        {"{secrets: [{name: s, data: 123}]}", "data: expected a string, got an integer; put it in"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char text[512];
        assert_true(snprintf(text, sizeof(text), "proxy:\n  init_resources: %s\n", rows[i].text) <
                    512);
        expect_problem(text, rows[i].problem);
    }
    expect_problem("disable_default_namespace: true\n"
                   "proxy: {init_resources: {routes: [{name: r}]}}",
                   "routes[0].namespace: is required");
}

static void test_example_file(void **state)
{
    (void)state;
    struct outcome o = load_path("examples/hello/dgate.yaml");
    assert_string_equal(o.problems, "");
    assert_string_equal(o.warnings, "");
    assert_int_equal(json_array_size(json_object_get(o.c->init_resources, "routes")), 2);
    finish(&o);
}

static int make_dir(void **state)
{
    (void)state;
    static const char *const names[] = {"DG_CONFIG_TYPE", "DG_CONFIG_DATA", "DG_CONFIG_PATH",
                                        "DG_DISABLE_ENV_PARSER"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        (void)unsetenv(names[i]);
    (void)snprintf(dir, sizeof(dir), "%s/dgate-config-XXXXXX",
                   getenv("TMPDIR") != NULL ? getenv("TMPDIR") : "/tmp");
    return mkdtemp(dir) == NULL ? -1 : 0;
}

static int remove_dir(void **state)
{
    (void)state;
    static const char *const names[] = {"c.yaml",    "c.json",    "c.toml",    "c.conf",
                                        "m.ts",      "empty.ts",  "binary.ts", "wide.ts",
                                        "marked.ts", "saved.yaml"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        char path[PATH_BYTES + 16];
        (void)snprintf(path, sizeof(path), "%s/%s", dir, names[i]);
        (void)unlink(path);
    }
    return rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_defaults),
        cmocka_unit_test(test_clusters_of_dgate_1_and_2),
        cmocka_unit_test(test_values),
        cmocka_unit_test(test_several_hosts),
        cmocka_unit_test(test_plain_password_warning),
        cmocka_unit_test(test_derived_log_levels),
        cmocka_unit_test(test_legacy_key_defaults),
        cmocka_unit_test(test_http3_depends_on_the_build),
        cmocka_unit_test(test_watch_only_sets_read_only),
        cmocka_unit_test(test_keys_of_dgate_1),
        cmocka_unit_test(test_invalid_values),
        cmocka_unit_test(test_all_problems_at_once),
        cmocka_unit_test(test_keys_without_effect),
        cmocka_unit_test(test_guards_without_value),
        cmocka_unit_test(test_tls_without_effect),
        cmocka_unit_test(test_known_mistakes),
        cmocka_unit_test(test_camel_case),
        cmocka_unit_test(test_empty_file),
        cmocka_unit_test(test_file_encodings),
        cmocka_unit_test(test_variables),
        cmocka_unit_test(test_formats),
        cmocka_unit_test(test_data_in_the_environment),
        cmocka_unit_test(test_resources),
        cmocka_unit_test(test_invalid_resources),
        cmocka_unit_test(test_example_file),
    };
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
