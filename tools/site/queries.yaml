# What readers may search for, by the page that answers it. Semicolons separate the phrases, which are model-written.
# They add the words of other gateways and of symptoms, which a page need not use itself.
getting-started/common-settings.md: >-
  block a user agent, bots or AI scrapers; serve robots.txt, favicon or a single file; Cache-Control or expires header for images,
  CSS and JS; match by file extension; password protect a directory; bot-detection, ua-restriction; deny bad bots, spiders and
  crawlers; set expiry for static assets; cheat sheet of recipes; sitemap.xml, security.txt or a verification file
getting-started/concepts.md: >-
  difference between route, service and upstream; what is a namespace; architecture overview; meaning of upstream, downstream,
  endpoint and target; terminology explained; relationship between routes, services and consumers; frontend, backend, router and
  cluster; request lifecycle
getting-started/install.md: >-
  download the binary; install on Ubuntu, Debian, Fedora, CentOS or Alpine; run on Windows, WSL or Mac; Raspberry Pi ARM; build or
  compile from source; uninstall; where are the config, data and log files; apt deb package; system requirements; install without
  root; installation steps on a Linux server or VPS; RHEL, Rocky, Amazon Linux or Arch rpm package; arm64 or aarch64 build;
  offline installation; make fails, missing build dependency or shared library; glibc version; command not found after installing;
  which ports are used by default; default data directory; supported operating systems and platforms
getting-started/tutorial.md: >-
  simple reverse proxy example; minimal config for beginners; hello world tutorial; proxy to a localhost port; Node.js app behind
  the proxy; start the server; getting started guide, step by step; basic working sample configuration; forward port 80 to an app
  on port 3000 or 8080; put an Express, Flask, Django, Spring Boot or .NET app behind a domain; expose my first API; try it
  locally for development; quick start; my first module; multi-tenant SaaS API; staging and production environments
guides/kubernetes/controller.md: >-
  502 during a rolling update of pods; stale endpoints, traffic to terminating pods; CrashLoopBackOff, probe failed; controller
  does not sync resources; ServiceMonitor
guides/kubernetes/gateway-api.md: >-
  HTTPRoute, TCPRoute; service in another namespace; ExternalName service; GRPCRoute, TLSRoute, ReferenceGrant, BackendTLSPolicy,
  GatewayClass; IngressRoute, ApisixRoute, TCPIngress; route is not accepted; URLRewrite filter; backend outside the cluster;
  expose a TCP service on Kubernetes
guides/kubernetes/getting-started.md: >-
  install on a Kubernetes cluster; cert-manager; deploy the ingress controller on minikube or kind; expose a Kubernetes service;
  Let's Encrypt on Kubernetes
guides/kubernetes/helm-chart.md: >-
  Helm values; LoadBalancer static IP, NodePort, hostPort, MetalLB; DaemonSet; client IP on Kubernetes; multiple ingress
  controllers; external IP is pending; externalTrafficPolicy, hostNetwork; EKS, GKE, AKS or k3s load balancer annotations;
  replicas, HPA, resource requests and limits; extra volumes, environment variables or ports; helm install or upgrade fails; watch
  only some namespaces
guides/kubernetes/ingress.md: >-
  ingress class; TLS secret, default certificate; pathType; middleware on an Ingress; Ingress gives 404 or has no address;
  ingressClassName; several Ingresses with the same host; default backend; wildcard host in an Ingress; TLS secret in another
  namespace; fake certificate
guides/kubernetes/modules-and-policies.md: >-
  KongPlugin, KongConsumer, ApisixPluginConfig, Middleware CRD, SecurityPolicy, EnvoyFilter; custom plugin on Kubernetes, from a
  ConfigMap
guides/migration/from-cloudflare-workers.md: >-
  self-host Workers, workerd; wrangler.toml, wrangler dev and deploy; Durable Objects, D1, R2, Queues; service bindings, call one
  Worker from another; .dev.vars, staging and production environments; Worker routes and custom domains; Next.js, SvelteKit, Astro
  or Remix
guides/migration/from-kong.md: >-
  import kong.yml or a decK dump; switch from Kong; equivalent of a Kong plugin
guides/migration/from-nginx.md: >-
  convert an nginx config or Caddyfile; PHP-FPM, WordPress, Laravel, Nextcloud; fastcgi_pass, php_fastcgi, index.php; equivalent
  of an nginx directive; translate or import nginx.conf; migrate from Caddy
guides/migration/from-openapi.md: >-
  create routes from a Swagger file; mock API responses; OpenAPI or OAS specification; mocking plugin, stub API
guides/modules/concurrency.md: >-
  waitUntil, background task, timer; cannot perform I/O on behalf of a different request; fire and forget, asynchronous work after
  responding; setTimeout, setInterval; script will never generate a response, hanging promise; detect an aborted request
guides/modules/cron.md: >-
  cron triggers, scheduled event handler; run a task periodically, every minute; trigger a job manually; time zone of a schedule
guides/modules/databases.md: >-
  connect to Redis, Postgres or MySQL from a plugin; send email; SQL query from a Worker; Hyperdrive, Prisma, Drizzle, MongoDB
  driver; outbound TCP socket, cosocket; SMTP client
guides/modules/debugging.md: >-
  debug a plugin or Worker in VS Code or Chrome DevTools; inspector, step through code; CPU profile
guides/modules/fetch.md: >-
  HTTP call to an external API from a plugin; fetch timeout; httpCall, resty.http; call another service before forwarding; Worker
  fetch to an IP address or custom port; follow redirects; send a POST from a Worker; body has already been used, clone a
  response; cannot modify immutable headers
guides/modules/forwarding.md: >-
  choose the upstream dynamically in a plugin; route by request body or JWT claim; set_target, set_upstream, balancer_by_lua,
  cluster_header; proxy_pass with a variable; look up the backend in a database or Redis; dynamic backend from the subdomain, path
  or a header; different upstream for each consumer or tenant; try another service after a 404; dynamic forward proxy;
  content-based routing; change the upstream URL or host from a plugin or script; select the target at run time; route on a field
  of the POST body
guides/modules/hono-and-workers.md: >-
  environment variables or secrets are missing in env; binding is undefined; Workers KV get, put, list and expirationTtl;
  request.cf; access env outside the handler; static assets binding; router framework; types of Env
guides/modules/json.md: >-
  read or modify the JSON body in a plugin; big integers lose precision; parse the POST payload in a script; edit a gzipped
  response body; wrap the response in an envelope
guides/modules/limits.md: >-
  Worker exceeded CPU time or memory, error 1102; maximum execution time of a script; too many subrequests; script or body size
  limit
guides/modules/metrics.md: >-
  own Prometheus counter, gauge or histogram from a plugin; custom labels
guides/modules/npm.md: >-
  third-party library in a plugin; cannot resolve a Node.js module; Node.js API is not implemented, nodejs_compat; http.request,
  https.request; require or import a dependency; no such module fs, path, net or crypto; Buffer or process is not defined; axios,
  jsonwebtoken or an SDK in a Worker; bundling and polyfills; import a text or HTML file; source maps
guides/modules/pubsub.md: >-
  chat room, broadcast to all connected clients; real-time push without Durable Objects
guides/modules/reuse.md: >-
  plugin execution order or priority; global plugin for all routes; plugin configuration; run code after the response; global
  rules, plugin_config; same plugin twice on a route; skip or disable a global plugin for one route; share plugins between routes;
  plugin parameters and schema; call another route internally, subrequest; log phase; chain several plugins; apply a plugin to
  only some paths, endpoints or methods; run one plugin before another
guides/modules/state.md: >-
  share data between requests or workers; KV store; shared dictionary; secrets in a plugin; lua_shared_dict, ngx.shared, mlcache;
  global variable or persistent counter; cache a result in a plugin; caches.default, cache.put and cache.match; atomic increment,
  lock; store custom plugin data; list or expire keys; read stored data in a plugin; keep state across requests
guides/modules/streams.md: >-
  replace text or URLs in the response body, sub_filter; inject a script into HTML; replace-response, subs_filter, body_filter;
  search and replace a string in proxied content; rewrite links in HTML pages; TransformStream, ReadableStream; process a body in
  chunks
guides/modules/testing.md: >-
  unit test a plugin; mock fetch; catch TypeScript type errors before deploying; Vitest, Jest, Miniflare, Pongo; run and test a
  Worker locally; integration tests
guides/modules/versions.md: >-
  gradual deployment of a Worker; roll back a plugin version
guides/modules/webassembly.md: >-
  import a wasm file; Rust or Go in a Worker; Wasm code generation is disallowed
guides/modules/websockets.md: >-
  WebSocketPair, WebSocket server or client in a Worker; intercept, log or filter frames; maximum message size
guides/modules/writing.md: >-
  write a custom plugin; run a script on each request; change the request method; return early from a plugin; change the status
  code; hot reload a plugin; develop my own middleware, filter or extension; Lua, njs or JavaScript scripting; serverless
  pre-function and post-function; content_by_lua, header_filter, rewrite and access phases; install, load or deploy a custom
  plugin; route without an upstream, handled by code; convert GET to POST; override the upstream's response status; pass data
  between phases or plugins; catch exceptions in a plugin; create a plugin; my plugin is not found or does not run; custom logic
  before proxying; intercept and modify a request or response in code; send a response from a plugin
guides/operations/backup.md: >-
  move or migrate to a new server; back up certificates and configuration; restore lost routes and data; snapshot; copy everything
  to another machine; corrupt database
guides/operations/cluster-runbook.md: >-
  etcd is down or unavailable; database space exceeded, compaction; split brain; replace a failed member
guides/operations/clustering.md: >-
  high availability, HA; multiple instances share the configuration; scale horizontally; distributed rate limit without Redis;
  connect to etcd; multiple data centers; hybrid mode, control plane and data plane; synchronize nodes, peers; redundancy,
  active-active, single point of failure; rate limit counters across several instances; etcd with TLS and a password; change does
  not propagate to other nodes; add a node; avoid a SPOF
guides/operations/console.md: >-
  web UI, admin GUI; cannot access the dashboard; dashboard password; Manager, Konga, graphical interface, admin panel; enable or
  secure the dashboard; dashboard on a domain or subpath; dashboard login fails or gives 404
guides/operations/containers.md: >-
  run in Docker; image, volumes and persistent data; container healthcheck; reach a service on the host from the container,
  host.docker.internal; non-root, read-only container; Dockerfile, official image, docker run; mount the config file; reload
  inside a container; connect to the host machine's localhost; data or certificates are lost when the container restarts; add a CA
  certificate to the image; no shell or curl in the image; publish ports; proxy from Docker to an app on localhost, outside the
  container
guides/operations/declarative-configuration.md: >-
  GitOps, CI/CD; export, dump or import routes as YAML; sync environments; roll back a change; audit log of changes; decK, ADC,
  DB-less or standalone mode; configuration as code under version control; promote from development to production; create or
  update many routes in a batch; who changed what
guides/operations/docker.md: >-
  Docker Compose labels; container is not discovered; container on multiple networks; several ports or routers for one container;
  several Compose files; host network mode; Docker socket proxy; real IP in Docker; Podman, Swarm; zero-downtime container
  deployment; Docker provider, exposedByDefault, docker.sock; VIRTUAL_HOST, docker-gen, docker-proxy; reverse proxy to other
  containers; labels are ignored; wrong container port or network gives bad gateway or a timeout; loadbalancer.server.port;
  router, service or middleware does not exist; stopped, starting or unhealthy container gives 404; scale replicas; client address
  is the bridge gateway's; rootless Docker; combine the file provider with labels; containers on another host
guides/operations/encryption.md: >-
  encrypt stored credentials and private keys; keyring, data encryption
guides/operations/events.md: >-
  verify a GitHub or Stripe webhook HMAC signature; notification of config changes
guides/operations/logging.md: >-
  enable or disable the access log; where are the logs; debug log level; log to a file or stdout; custom log format; JSON or
  human-readable logs; log the request or response body; log headers; log response time and upstream; rotate logs; exclude health
  checks from the log; separate log per site; ship logs to syslog, Loki, Elasticsearch, Splunk or Kafka; time zone of timestamps;
  mask sensitive data or anonymize IPs; fail2ban, GoAccess; log_format, access_log off, error_log, httplog; file-log, http-log,
  tcp-log, http-logger, kafka-logger, file-logger; log is empty, nothing is logged; verbose output, reduce log noise; view or tail
  the logs; conditional logging, only errors, skip a path or user agent; log POST data or payload; capture a header, cookie or
  consumer in the log; request_time, upstream_response_time, upstream_addr; which backend served a request; meaning of log fields;
  Apache common or combined format; date format, UTC or local time; log file grows and fills the disk, logrotate, retention;
  Fluentd, Logstash, ELK, Graylog, CloudWatch, rsyslog, journald; print from a plugin, console.log output; permission denied for
  the log file; full URL and query string in the log; record all requests; GDPR; write logs to a file; add a field or variable to
  the access log; log the client's IP; send logs to a remote server; too many log messages; log slow or failed requests; log for
  each route or domain; change the log path; hide tokens and passwords in logs
guides/operations/monitoring.md: >-
  Prometheus metrics endpoint; Grafana dashboard; metrics per route or host; latency percentiles; request count and bandwidth;
  ping, status or health endpoint of the gateway; active connections; alerts; stub_status, stats page, exporter; requests per
  second, error rate and status code counts; traffic analytics per service; measure response time; metrics are missing or empty;
  expose or protect /metrics on another port; healthz, liveness and readiness of the proxy itself; health check URL for an AWS
  load balancer; high cardinality; check that the server is running; observability; count the calls of each URL or API; total
  number of requests; current number of connections; how long requests take; incoming and outgoing traffic; collect or scrape
  metrics; turn off metrics; health check for the gateway
guides/operations/production-checklist.md: >-
  run as a systemd service or daemon; start on boot; hardening and best practices; systemctl, unit file; run in the background;
  restart automatically after a reboot or crash; run as an unprivileged user; production deployment recommendations
guides/operations/reload-and-upgrade.md: >-
  reload the config without a restart or downtime; update to a new version; stop or restart the server; graceful shutdown on
  SIGTERM; WebSockets close on reload; apply configuration changes without dropping connections; hot restart, seamless or hitless
  reload; reload versus restart; reload automatically when the file changes; SIGHUP; old worker processes keep running; finish
  in-flight requests before exiting, grace period; upgrade or downgrade the binary
guides/operations/safe-changes.md: >-
  validate or check the config syntax; dry run; test a configuration before deploying it; lint, configtest; unit tests for routing
  rules; replay recorded requests
guides/operations/tracing.md: >-
  Jaeger, Tempo, Datadog, OTLP; traceparent propagation; trace ID in logs; sampling rate; OpenTelemetry, otel, Zipkin, SkyWalking,
  OpenTracing; spans are missing or not linked to their parent; B3 and W3C trace context; span name, tags and attributes; return
  the trace ID to the client; APM, New Relic, Honeycomb
guides/operations/troubleshooting.md: >-
  502 bad gateway; connection refused or reset; upstream prematurely closed; 404 no route matched; 503 service unavailable; 504
  gateway timeout; 499 client closed request, context canceled; 414 URI too long; header too large; too many redirects, redirect
  loop; blank page, CSS and JS assets do not load; mixed content; ERR_SSL_PROTOCOL_ERROR, handshake error; address already in use;
  bind permission denied, run as non-root; not reachable from outside; config changes are not applied; debug a request; upstream
  sent too big header; connect() failed (111) while connecting to upstream; dial tcp, no route to host, unexpected EOF, broken
  pipe; upstream connect error or disconnect/reset before headers; invalid response was received from the upstream server;
  connection reset by peer; random, intermittent or occasional 502 and 503; no server is available to handle this request; always
  404 page not found; name resolution failed, no such host; 500 internal server error, an unexpected error occurred; 400 bad
  request, 403 forbidden, 408 request timeout; large_client_header_buffers, proxy_buffer_size, max_request_headers_kb, maximum
  header size or URL length; ERR_TOO_MANY_REDIRECTS, infinite redirection; white screen, broken images, styles and relative links
  behind the proxy; service fails to start or exits; cannot bind socket, privileged ports, setcap; site cannot be reached, empty
  reply; works directly or on localhost, but not through the proxy; Cloudflare error 521, 522 or 525; tlsv1 alert internal error,
  SSL_ERROR_RX_RECORD_TOO_LONG; see what is sent to the upstream; cannot connect to the backend; route was created, but is not
  found; proxy returns 502, 503 or 404; requests fail sometimes; connection is closed unexpectedly; find the cause of an error;
  port is already taken; static resources give 404 behind the proxy; long URL or big cookie is rejected; request hangs
guides/operations/tuning.md: >-
  high memory usage or OOM; high CPU usage; slow performance, high latency, low throughput; number of worker processes; max
  connections; too many open files, ulimit; hardware sizing; load shedding; close the client connection after a response;
  worker_processes, worker_connections are not enough, worker_rlimit_nofile; maxconn, nbthread, concurrency; memory leak, RAM
  keeps growing; 100% CPU; recommended CPU and RAM, capacity planning; optimize for heavy traffic or many concurrent users; proxy
  is slower than direct access, overhead; poor results in a load or stress test; threads and cores; limit and queue connections to
  a backend, max_conns, pending requests, overflow; thousands of routes or domains; worker crashes, segfault, core dump;
  keepalive_requests, maximum connection age; raise the connection limit; maximum sessions of a backend server; how many requests
  per second can it handle; reduce memory consumption; latency increases under load; protect a backend from overload; improve
  performance
guides/security/admin-api-and-rbac.md: >-
  secure or expose the admin API; remote access to the admin API; change the admin port, key or password; disable the admin API;
  read-only user; admin_listen, allow_admin, admin_key; admin endpoint refuses connections, or gives 401 or 403; protect the
  management API; HTTPS for the admin API; administrator accounts, roles and permissions; default or forgotten admin password
guides/security/api-keys.md: >-
  key auth; generate, rotate or expire an API key; static bearer token; several keys for one consumer; key-auth, apikey,
  X-API-Key; no API key found in request, missing or invalid key; key in the query string or Authorization header; protect an API
  with a shared secret in a header; store keys hashed; key TTL; revoke a key
guides/security/authentication.md: >-
  basic auth user and password; generate a bcrypt hash, htpasswd; exclude a path from auth; bypass auth for the local network;
  multiple auth methods, either or; anonymous consumer; ACL groups, consumer restriction; pass the user name to the backend;
  remove the Authorization header; auth_basic, basicauth, userlist; protect a site with a username and password; browser keeps
  prompting for credentials; turn off authentication for one location, public and private endpoints; satisfy any, password only
  from outside; multi-auth, API key or JWT on one route; create consumers and credentials; give a consumer access to certain APIs,
  services or routes only; consumer groups, roles and permissions; X-Consumer-Username, identify the authenticated user upstream;
  hide_credentials; exception or whitelist for URLs in an auth plugin; require a login for a service; some endpoints need no
  authentication; any consumer can access every route; several users and passwords; correct password gives 401; combine an IP
  allowlist with a password; who called my API; authorization per user or group; skip forward auth, JWT or OIDC for some paths;
  allow a route by role, role-based access to an API; 401 unauthorized, missing authorization or credentials
guides/security/automatic-tls.md: >-
  Let's Encrypt certificate is not issued; automatic renewal; force a renewal; HTTP challenge fails; port 80 is blocked; TLS-ALPN
  challenge; staging and rate limits; where certificates are stored; export the certificate and key; on-demand TLS for custom
  domains; change the ACME email; RSA or ECDSA key type; stop renewing or delete an unused certificate; share certificates between
  instances; certbot on the backend, .well-known/acme-challenge; free automatic HTTPS; certResolver, acme.json, acme plugin;
  unable to obtain or generate a certificate; http-01 validation gives 404, unauthorized or a timeout; certificate expired and was
  not renewed; when and how often certificates renew; too many certificates or failed authorizations; switch from staging to
  production; ZeroSSL, Buypass, EAB; own ACME server, Smallstep; SaaS with customers' domains; revoke or reissue; ACME behind a
  firewall, NAT or CDN; use the obtained certificate in another application; failed to get a certificate, the CA could not
  validate the domain; request a certificate for a new domain or subdomain; certificates for thousands of domains; one certificate
  with several names, SAN; certificate is ordered again at each restart; ACME with other ports than 80 and 443; ACME account;
  renewal fails; Let's Encrypt with several servers
guides/security/cors.md: >-
  CORS is not working; no Access-Control-Allow-Origin header; OPTIONS preflight fails; multiple or wildcard subdomain origins;
  credentials; duplicate CORS headers; blocked by CORS policy; enable cross-domain requests from a frontend;
  Access-Control-Allow-Headers, Allow-Methods, Expose-Headers, Max-Age; preflight gets 401, 404 or 405; header contains multiple
  values; CORS headers are missing on errors; allow all origins; list or regex of allowed domains; AJAX, fetch or fonts from
  another origin
guides/security/custom-authentication.md: >-
  write an auth plugin; opaque token introspection; check a token in a database; HMAC auth; own authentication logic;
  oauth2-introspection endpoint, RFC 7662; hmac-auth, signed requests; validate a session in Redis; custom authorizer; revoked or
  blacklisted tokens
guides/security/forward-auth.md: >-
  external auth service, ForwardAuth, ext_authz; oauth2-proxy, Authelia, Authentik; copy headers or cookies from the auth
  response; redirect to the login page on 401; send the body to the auth service; cache the auth result; auth_request,
  auth_request_set, forward_auth, auth-url; authResponseHeaders, copy_headers, allowed_upstream_headers; call an authorization
  server before proxying each request; delegate authentication to my own microservice; subrequest authentication; return the auth
  server's status, body or headers to the client; original URL and method for the auth server; auth service is down or times out;
  Remote-User; Vouch, Tinyauth; check each request with an external API; auth service adds headers for the upstream; external
  authorization denies with 403
guides/security/guards.md: >-
  custom authorization or access rule in code; access_by_lua; allow or reject a request by a script
guides/security/identity-providers.md: >-
  log in with Keycloak, Azure AD, Google, Auth0 or Cognito; Keycloak roles; integrate Keycloak, authz-keycloak; realm and client
  setup; Microsoft Entra or Office 365 login; sign in with a Google account
guides/security/ip-filtering.md: >-
  IP whitelist or blacklist; restrict access to the local network, LAN or VPN; internal only; allow a CIDR range or subnet for a
  path; ban an IP; block countries, MaxMind; ip-restriction, ipAllowList, ipWhiteList, remote_ip, allow and deny all, acl src;
  RBAC by source address; only certain IPs may reach a site or the admin area; private service, not accessible from the internet
  or outside; Tailscale or office network only; allowlist gives 403 Forbidden; large list of blocked addresses; GeoIP2,
  geolocation, region; country code in a header; accept only Cloudflare's ranges; whitelist source addresses for a service or
  route; deny requests from an IP range; restrict a path to internal clients; allow everyone except certain addresses; allow only
  localhost or local users
guides/security/jwt.md: >-
  validate a bearer token; RS256 public key, JWKS; pass JWT claims as headers; check audience, issuer, scope or role; token in a
  cookie; invalid signature, expired token; generate a token; jwt-auth, jwt_authn, jwt_verify, auth_jwt; verify an OAuth2 access
  token at the gateway; decode the token and extract the payload or user ID; claim_to_headers; remote JWKS fetch fails, key
  rotation, kid; several issuers or providers; key_claim_name, no credentials for the iss; HS256 base64 secret, ES256; exp, nbf
  and clock skew; authorize by claims; token in a query parameter; bearer_only; Firebase tokens; protect an API with JWT; valid
  token is rejected with 401; forward the token's user to the backend; tokens from an external issuer; get or sign a token
guides/security/mtls.md: >-
  client certificate authentication; two-way SSL; pass the certificate's subject or CN in a header; optional client certificate;
  mTLS for one path; ssl_verify_client, ssl_client_certificate, client_auth, clientAuth, mtls-auth, verify required;
  passTLSClientCert, x-forwarded-client-cert, XFCC, ssl_client_s_dn; mutual authentication; allow clients by common name, SAN or
  fingerprint; no required SSL certificate was sent; revoked client certificates; several client CAs; browser does not prompt for
  a certificate
guides/security/multi-tenancy.md: >-
  workspaces; isolate tenants or teams; several teams or projects share one gateway; restrict users to their own routes
guides/security/oidc.md: >-
  single sign-on, OAuth2 login; redirect URI or callback; logout; refresh token; session cookie lifetime; restrict by group or
  email; pass the ID token or user info to the upstream; PKCE; openid-connect plugin, OAuth2 filter; authorization code flow; add
  a login in front of an application; redirect loop after login; state mismatch, no session state found; invalid redirect_uri;
  sign out, post_logout_redirect_uri; session expires; share a login across subdomains; return to the original URL after login;
  401 instead of a redirect for AJAX; two-factor, MFA, 2FA; X-Userinfo; discovery endpoint
guides/security/secrets.md: >-
  HashiCorp Vault; Docker secrets; keep passwords out of the config; add an API key or Authorization header for the upstream;
  secret manager, vault reference; read a credential or token from a file; avoid plaintext sensitive values; send basic auth
  credentials to the backend
guides/security/tls.md: >-
  use my own, existing or purchased certificate; force HTTPS; disable the HTTPS redirect; self-signed certificate for localhost or
  the LAN; trust the local root CA; wrong or default certificate is served; multiple certificates; intermediate chain; PFX or
  PKCS12 file; key with a password; disable TLS 1.0 and 1.1, minimum version, only TLS 1.3; cipher suites; SSL Labs rating; OCSP
  stapling; session resumption; reload or replace a certificate; monitor certificate expiry; HTTPS without a domain name; SSL
  termination or offloading; client without SNI; plain HTTP request sent to the HTTPS port; set up SSL with crt, pem and key
  files; ssl_certificate, ssl_protocols, ssl_ciphers, TLS options; redirect all HTTP traffic from port 80 to 443; redirectScheme,
  http_to_https, https_redirect; serve both HTTP and HTTPS; exempt a path from the HTTPS redirect; tls internal, mkcert, HTTPS for
  development or an intranet; browser warns not secure, ERR_CERT_AUTHORITY_INVALID; install the root certificate on other devices;
  certificate name mismatch; different certificate for each domain on one IP; CA bundle, fullchain, incomplete chain; unable to
  load the private key, key values mismatch; PEM pass phrase; upload or import a commercial or Cloudflare origin certificate; old
  certificate is still served after renewal; rotate certificates without a restart; weak ciphers, curves, dhparam, forward
  secrecy; legacy clients, SSLv3, no shared cipher; strict SNI, failed to match any SNI; HTTPS in front of an HTTP backend;
  session tickets and cache; certificate for an IP address; enable HTTPS for my site; add an SSL certificate for a domain;
  certificate is not used or not picked up; certificate is invalid or untrusted; accept HTTPS only; manual certificates instead of
  Let's Encrypt; HTTPS on a private network or .local name; which TLS versions are supported; OCSP response; HTTP to HTTPS
  redirect uses the wrong port or status; use my own wildcard certificate
guides/security/upstream-credentials.md: >-
  OAuth2 client credentials for the backend; fetch a token before proxying; upstream-oauth, credential injector; backend requires
  authentication; obtain, cache and refresh an access token for the upstream; exchange a token; sign outgoing requests
guides/security/upstream-tls.md: >-
  proxy to an HTTPS backend; skip certificate verification, insecureSkipVerify; x509 certificate signed by unknown authority; send
  SNI to the upstream; client certificate or mTLS to the backend; re-encrypt; upstream SSL handshake failed; proxy an external
  website; proxy_ssl_verify, proxy_ssl_server_name, proxy_ssl_name, proxy_ssl_trusted_certificate; tls_insecure_skip_verify,
  serversTransport rootCAs, ssl verify none; UpstreamTlsContext, TLS origination; ignore a backend's self-signed or invalid
  certificate; certificate verify failed, unable to get local issuer certificate; certificate has no IP SANs; SSL_do_handshake
  failed, wrong version number, 502 from an HTTPS upstream; HTTP to HTTPS proxy; end-to-end encryption, SSL bridging; Proxmox,
  UniFi or another appliance with its own HTTPS; third-party API or remote site as the upstream; connect to the upstream over TLS;
  trust the backend's CA; disable SSL validation of the upstream; present a certificate to the upstream service; backend listens
  on port 443
guides/security/waf.md: >-
  ModSecurity, OWASP; block SQL injection and XSS; Coraza, NAXSI, Core Rule Set; block exploits, attacks and malicious requests;
  false positives
guides/security/wildcard-certificates.md: >-
  Let's Encrypt wildcard certificate; DNS challenge; certificate for an internal service without open ports; other DNS provider:
  DuckDNS, GoDaddy, Namecheap, OVH, Hetzner, DigitalOcean; TXT record propagation timeout; split DNS resolvers; dns-01,
  dnsChallenge, acme_dns; one certificate for all subdomains; Cloudflare API token, Route53; could not find or determine the zone;
  _acme-challenge CNAME, acme-dns; DNS provider module or plugin; valid HTTPS for a homelab that is not public; individual
  certificates are requested instead of the wildcard
guides/traffic/buffering.md: >-
  413 request entity or payload too large; max upload or body size, client_max_body_size; large file uploads fail; disable request
  or response buffering; chunked transfer encoding, 411 length required; temporary files; proxy_buffering,
  proxy_request_buffering, client_body_buffer_size, proxy_max_temp_file_size; request-size-limiting, client-control,
  maxRequestBodyBytes, request_body max_size; client intended to send too large body; body is buffered to a temporary file;
  maximum POST size; unlimited upload of several GB; stream a multipart upload straight to the backend; upload is slow or aborted;
  limit the response size; slow clients; cannot upload files larger than 1 MB or 100 MB; big POST request fails; raise the request
  size limit; whole body is read before it is proxied; buffer size
guides/traffic/caching.md: >-
  proxy cache; clear, flush or invalidate the cache; cache is always a miss; bypass the cache; cache hit ratio; cache key with
  query, header or cookie; cache POST requests; serve stale content when the backend is down; cache size and TTL; ignore
  Cache-Control; cache per user; proxy_cache_valid, proxy_cache_key, proxy_cache_bypass, proxy_no_cache, proxy_cache_use_stale,
  proxy_cache_lock; cache API responses like Varnish or a CDN; microcaching of dynamic content; delete or refresh one cached URL;
  responses with Set-Cookie are not cached; disable or prevent caching for a path or logged-in users; X-Cache-Status,
  upstream_cache_status; old or outdated content is served; cache expiration time; browser caching, max-age, no-cache, no-store;
  Vary header; thundering herd, collapsed requests; which status codes are cached; store backend responses; response is never
  cached; cache only some paths or file types; force a fresh response; ignore the query string in the cache key; cache images and
  static assets from the upstream
guides/traffic/canary-releases.md: >-
  split traffic by percentage; A/B testing; blue-green deployment; canary by header, cookie or user; mirror, shadow, copy or
  duplicate requests to a second backend; traffic-split, weighted_clusters, split_clients, weighted services; proxy-mirror,
  request_mirror_policies; gray release, gradual rollout of a new version; shift 10 percent of the traffic; send the same request
  to two or more upstreams; replicate production traffic to staging or test; sample ratio of mirrored requests; switch between two
  versions of a service
guides/traffic/compression.md: >-
  enable gzip, Brotli or zstd; compression is not working; compression level, minimum size; exclude content types;
  Accept-Encoding; response is compressed unexpectedly or twice; gzip_types, gzip_proxied, gzip_min_length, gzip_vary; encode,
  compressor filter, deflate; JSON, JS or CSS is not gzipped; Content-Encoding is missing; decompress or gunzip a response; turn
  off gzip for a path
guides/traffic/error-pages.md: >-
  custom 404, 500, 502 or 503 page; show a page when the backend is down; maintenance mode; customize the error message or JSON
  body; intercept upstream errors; error_page, proxy_intercept_errors; handle_errors, handle_response; errorfile;
  local_reply_config, custom response; exit-transformer, errors middleware; replace the default error response or template; errors
  as JSON instead of HTML; change the "no route matched" or not found message; custom 401 or 403 body; one error page for all
  sites; friendly offline or under construction page; maintenance page except for my IP; own page for bad gateway or service
  unavailable; custom response when authentication fails; uniform error format; replace the backend's 404; hide error details from
  clients; default page for unknown routes; redirect or show another page depending on the status code; return a JSON message with
  the error code
guides/traffic/grpc.md: >-
  proxy or load balance gRPC; gRPC without TLS; gRPC and HTTP on one port; gRPC stream timeout; gRPC from a browser; grpc_pass,
  grpcs; bidirectional streaming; route by gRPC service or method; grpc-status UNAVAILABLE, RST_STREAM, missing trailers; grpcurl
  and reflection; gRPC-Web with CORS; grpc-timeout deadline
guides/traffic/headers.md: >-
  add a custom request or response header; remove or hide a header; hide the Server header and version; enable HSTS; security
  headers, CSP, X-Frame-Options; allow embedding in an iframe; override an upstream's header; duplicate headers; copy or rename a
  header; variables in header values; global headers for all routes; X-Request-Id, correlation ID; X-Forwarded-Proto,
  X-Forwarded-Host, X-Forwarded-Port; underscores in header names; header is not passed to the backend; hop-by-hop headers; remove
  the Via header; proxy_set_header, add_header, more_set_headers, proxy_hide_header, proxy_pass_header; header_up, header_down;
  customRequestHeaders, customResponseHeaders; request_headers_to_add, response_headers_to_remove, header mutation; http-request
  set-header, del-header; headers with request-transformer, response-transformer or response-rewrite; server_tokens, X-Powered-By,
  server signature or banner; Strict-Transport-Security with preload and includeSubDomains; Content-Security-Policy,
  Referrer-Policy, Permissions-Policy, nosniff; inject a header into the upstream request; forward all client headers; custom
  headers are dropped, lost or missing; Authorization header does not reach the backend; append to or overwrite an existing
  header; conditional header by status code, also on errors; put a cookie, query or path parameter into a header; header names
  change case, lowercase or capitalized; generate a unique ID or UUID for each request; set or strip a cookie; override
  Content-Type, charset or Content-Disposition; X-Robots-Tag noindex; X-Forwarded-Prefix; Content-Length is missing or changed;
  tell the backend the original scheme and URL; send an extra header to the backend service; return a header to the client; set a
  header from the value of another; set a header only if it is absent; header is sent twice; hide the proxy's own headers, name
  and identity; delete a header from the upstream's response; which headers does the proxy add; proxy_cookie_flags, mark cookies
  Secure, HttpOnly or SameSite; cookies are not forwarded; several Set-Cookie headers; preserve header case; pass the request ID
  upstream; clickjacking, refused to display in a frame; Expect 100-continue
guides/traffic/health-checks.md: >-
  detect a down or unhealthy upstream; failover to a backup server; active-passive, primary and secondary; outlier detection;
  health check path, interval, Host header or expected status; no healthy upstream; see the status of backends; max_fails; option
  httpchk, http-check expect, tcp-check, rise and fall; health_uri, fail_duration, fail_timeout; api-breaker, circuit breaking;
  server is marked down although it is up; traffic still goes to a dead node; remove a failed backend automatically; target does
  not recover or become healthy again; standby server only when the main one is offline; fallback upstream, priority failover; no
  live upstreams, all servers down, panic mode; probe on a different port or over HTTPS; eject a host after consecutive 5xx;
  disable health checks; too frequent probes; switch to another server when the first one fails; check whether a backend is alive;
  stop sending requests to a failing service; health check fails or does not run; query the health state of upstream nodes; health
  check with headers or authentication; trip the breaker on errors; fall back to another cluster, pool or region; proxy stops
  working after the backend restarts or crashes
guides/traffic/http2.md: >-
  enable or disable HTTP/2; force HTTP/1.1; HTTP/2 or h2c to the backend; NTLM for Exchange or IIS; max concurrent streams; HTTP
  version to the upstream, proxy_http_version; cleartext HTTP/2, prior knowledge; ALPN negotiates h2; ERR_HTTP2_PROTOCOL_ERROR,
  GOAWAY; downgrade or convert HTTP/2 to HTTP/1.1; end-to-end HTTP/2; http2_protocol_options; Windows authentication, Kerberos or
  SharePoint prompts again; HTTP/2 for only one host
guides/traffic/http3.md: >-
  enable or disable HTTP/3 QUIC; UDP port 443; browser does not use h3; Alt-Svc advertises the wrong port; UDP receive buffer
  size; 0-RTT early data; ERR_QUIC_PROTOCOL_ERROR
guides/traffic/listeners.md: >-
  change the listen port; listen on multiple ports; HTTPS on a non-standard port; bind to one IP address or interface; listen on
  IPv6; entry points; route by port; disable port 80; http_port, https_port, proxy_listen, node_listen, entryPoints, bind; use
  other ports than 80 and 443; run beside Apache or another web server; HTTP and HTTPS on a single port; dual stack, IPv4 only or
  IPv6 only; listen only on localhost, or on all interfaces 0.0.0.0; separate internal and external ports; different service on
  each port; open a port dynamically; 421 Misdirected Request; another proxy already uses ports 80 and 443 on the same machine;
  serve a site on port 8443 or 8080; expose an additional port; server with several network interfaces; enable IPv6
guides/traffic/llm-gateway.md: >-
  AI proxy for OpenAI or Anthropic; token rate limit; token usage and cost; fall back to another model; ai-proxy, ai-proxy-multi,
  ai-rate-limiting; chat completions, embeddings and streaming; balance or route between models and API keys; spending limit per
  team; count prompt and completion tokens
guides/traffic/llm-providers.md: >-
  self-hosted or OpenAI-compatible model; ai-proxy with Azure, Bedrock, Gemini or Ollama
guides/traffic/load-balancing.md: >-
  balance between multiple servers; round robin, least connections; weighted upstream nodes; IP hash, hash by header or cookie;
  add or remove an upstream node or target; drain a server; uneven traffic distribution; proxy to a Unix socket; IPv6 backend;
  several A records; warm up a new backend; lb_policy, leastconn, least_request, roundrobin, random, EWMA; ring hash, Maglev,
  chash, balance source or uri; choose a balancing algorithm or strategy; all requests go to one server; distribute requests over
  a pool of instances; change server weights at run time; take a backend out of rotation for maintenance; gracefully disable a
  target; shard by user ID or URL; Gunicorn or Puma sock file, permission denied; multiple upstream hosts or ports for one
  service; more than one upstream for a route; add or remove backend servers dynamically, without a restart; traffic is not
  balanced evenly; weight has no effect; pick the fastest or least busy server; consistent hash on a key; set up a load balancer
guides/traffic/mcp.md: >-
  Model Context Protocol; expose a REST API as tools for AI agents; OAuth for an MCP server
guides/traffic/path-normalization.md: >-
  encoded slash %2F in the URL; URL is decoded or encoded twice; double slashes; special characters, spaces or a semicolon in the
  path; path traversal, dot segments; pass the original URI unchanged; 400 bad request for a path; percent-encoding is changed by
  the proxy; prevent URL decoding or escaping; merge_slashes, consecutive or duplicate slashes; Unicode, UTF-8, Chinese or
  non-ASCII characters in the URL; %20, plus sign, colon, brackets or backslash in the URI; normalize_path, sanitizePath, escaped
  slashes; raw unescaped request URI; bypass of a path rule with ../
guides/traffic/preserve-host.md: >-
  pass the original Host header; backend redirects to localhost or an internal address; wrong port in a redirect; rewrite the
  Location header, proxy_redirect; rewrite the cookie path or domain; modify Set-Cookie; serve an app under a subpath or
  subfolder; invalid host header from the backend; preserve_host, passHostHeader, pass_host, ProxyPreserveHost;
  host_rewrite_literal, auto_host_rewrite; override the Host or authority sent to the upstream; $host, $http_host and $proxy_host;
  backend sees the wrong host name; keep the original domain in the address bar; redirect exposes the upstream's port or IP;
  redirect loses the path prefix; application's 302 goes to the wrong URL; ProxyPassReverse, port_in_redirect, absolute_redirect;
  proxy_cookie_path, proxy_cookie_domain; login or session cookies are lost behind the proxy; Grafana, Jenkins or another app in a
  subdirectory, base URL or context root; origin or CSRF check fails behind the proxy; host an application or container under a
  sub path; send the upstream's own hostname; change the Host header; app generates links with the wrong host, port or scheme;
  port is added to or dropped from the URL; change the redirect that the backend returns
guides/traffic/quotas.md: >-
  monthly or daily quota; usage per consumer for billing; subscription plans and tiers; count API calls; reset a counter; API
  metering and monetization; free and premium customers; requests per month or week; check the remaining allowance; credits or
  cost per request; usage report for each API key
guides/traffic/rate-limiting.md: >-
  limit requests per second or minute; throttle an API; limit per IP, user, consumer, header or API key; 429 too many requests;
  burst, token bucket; whitelist an IP from the limit; global rate limit; limit concurrent connections; Retry-After and remaining
  headers; brute force protection for a login; DDoS flood; multiple limits on one route; composite key; limit requests by query
  parameter or cookie; limit_req_zone, nodelay, limit_conn; limit-count, limit-req, limit-conn; stick-table http_req_rate; local
  rate limit, descriptors; RateLimit average, InFlightReq; QPS, RPS or TPS cap; sliding or fixed window, leaky bucket; different
  limits per path, endpoint or HTTP method; different limits for anonymous and authenticated users; limit by JWT claim or tenant;
  rate limit is inaccurate or not applied; one counter shared by several routes; simultaneous or parallel requests of a client;
  custom message or status when the limit is exceeded; stop abuse, spam and denial of service; spike arrest; all clients share one
  limit behind a load balancer; restrict the number of calls that a user can make; maximum connections per IP address; rate limit
  only one URL; exclude clients or paths from rate limiting; more requests pass than the limit allows; when does the counter
  reset; delay or queue excess requests; per-consumer rate; rate_limit module
guides/traffic/request-validation.md: >-
  validate a JSON body against a schema; require a header or query parameter; request-validator, oas-validation; reject malformed
  or invalid input with 400; mandatory fields and parameters; reject a request if a header is missing; enforce the Content-Type
guides/traffic/retries-and-timeouts.md: >-
  increase the timeout; request is cut after 60 seconds; long-running requests; read, write, connect or idle timeout; upstream
  timed out; default timeout; timeout per route; disable retries; retry on 502, 503 or a connection failure; try the next
  upstream; request is sent twice; retry backoff; wait while the backend restarts; proxy_read_timeout, proxy_send_timeout,
  proxy_connect_timeout, keepalive_timeout; timeout server, timeout client; respondingTimeouts, forwardingTimeouts, dial_timeout;
  stream_idle_timeout, per_try_timeout; proxy_next_upstream, redispatch, lb_try_duration, retry_on, num_retries, retry policy; 504
  gateway time-out for a slow backend; connection closes after 30 seconds or one minute; unlimited, infinite or no timeout;
  timeout setting is ignored; timed out while reading the response header; context deadline exceeded, i/o timeout; resend a failed
  request to another server; duplicate POST, non-idempotent retries; number of attempts; client keep-alive timeout; backend takes
  minutes to respond; wait longer for the response; request times out too early; set a global or per-service timeout; difference
  between the timeouts; upstream request timeout; retry on another host or node; retries do not happen; backend is called several
  times; hold requests until the server is back; delay between attempts; close idle client connections
guides/traffic/rewrites-and-redirects.md: >-
  URL rewrite; remove a path prefix; add a path prefix; rewrite with regex capture groups; change the upstream URI; redirect www
  to non-www or apex; redirect one domain to another; redirect the root to a subpath; 301 permanent or 302 temporary redirect;
  keep the path and query in a redirect; add, remove or rename a query parameter; trailing slash; bulk redirect map; return a
  static text or JSON response; respond with a status code without a backend; block or deny a path; terminate a request; original
  path after a rewrite; strip_path, strip_uri, StripPrefix, handle_path, uri strip_prefix; proxy-rewrite regex_uri;
  prefix_rewrite, regex_rewrite; ReplacePathRegex, AddPrefix; set-path, replace-path, reqrep; redir, RedirectRegex;
  direct_response, request-termination, http-request return; proxy_pass with or without a trailing slash; drop the first segment
  or part of the URL before forwarding; forward /api to the backend's root; map a public path to a different backend path; prepend
  a context path; map a subdomain to a path on the backend; rewrite without changing the browser's URL; difference between
  rewrite, return and redirect; rewrite rule has no effect; pass path parameters to the upstream URL; turn query arguments into a
  path; append or strip the query string; query string is lost or encoded; naked domain to www; redirect old URLs or pages to new
  ones; redirect a subdomain to a subdirectory; redirect to an external URL or another port; redirect everything to the home page;
  conditional redirect by user agent, language or cookie; 307 or 308 keeps a POST; return 200 OK or an empty 204; return 403, 404
  or 410 for a URL; uri-blocker, forbid or hide an endpoint; disable a route temporarily; .htaccess RewriteRule; serve .well-known
  JSON; upstream receives the route's prefix or the full path; path is appended to the upstream URL; remove /api from the URL;
  capture a value from the path and use it in the upstream request; pass query parameters on to the backend; add a fixed parameter
  to every request; replace part of the URI; short or vanity URL; forward a domain to another website; redirect only the root, and
  proxy the rest; redirect without a backend service; add www; redirect with a regex; append a missing slash; answer directly from
  the gateway with a constant body; deny public access to /metrics, /actuator or /admin; internal redirect to another location;
  point a host at a subfolder of the backend
guides/traffic/routing.md: >-
  different paths to different backends; multiple domains or sites on one server; subdomains to different ports; several apps or
  services behind one IP; wildcard host or subdomain rule; default backend, default server, fallback route; route priority and
  matching order; exact or prefix path match; match only the root path; regex location; path parameter or variable; route by
  method; route by header, cookie, user agent or query string; route by client IP; multiple conditions with AND, OR, NOT; exclude
  a path from a route; frontend and API on the same domain; upstream URL with a base path; API versioning; aggregate or compose
  API calls; forward proxy CONNECT; unknown host names; wrong route matches; 405 method not allowed; restrict HTTP methods; block
  direct access by IP address; path-based or host-based routing; name-based virtual hosts, vhosts, server blocks; two websites or
  applications on the same port; map a URL to another machine, IP and port; location precedence, longest prefix wins; overlapping
  or conflicting routes; same path with different hosts or methods; nested locations; one rule for multiple locations or URIs;
  match everything except a path, negative matcher; if-else statements; location or matcher does not match; case-insensitive URL
  matching; wildcard or glob in the middle of a path; dynamic URL segments, URI template; server_name wildcard or regex,
  HostRegexp; PathPrefix and Host rule; use_backend with an ACL, path_beg, hdr(host); route vars, radixtree, expression router;
  handle and named matchers; prefix, safe_regex and header matcher; select a backend or cluster by a header's value; conditional
  proxy_pass by request argument; check whether a header, cookie or parameter exists; send GET and POST to different upstreams;
  limit_except, deny TRACE, OPTIONS, PUT or DELETE; route by Accept or Content-Type; send mobile users or crawlers to another
  backend; catch-all for undefined domains; wrong site is served for a subdomain; drop the connection with 444; Host header with a
  port does not match; test which route a URL hits; fan out to several services and merge the results; egress or outbound proxy,
  tunneling; referer-restriction, valid_referers, hotlink protection; route matches with and without a trailing slash; forward
  requests to the right service depending on the URL; request goes to the wrong upstream or backend; two routes with the same
  prefix; order in which rules are evaluated; host and path in one rule; one domain, several microservices; multiple hosts for one
  route; accept only my domain names; deny or block a domain; reject requests with a certain header; match any subdomain; match a
  path suffix; regular expression in a route's URI; GET only, read-only access; proxy to a server elsewhere on the network; match
  a request without a header; route on the source address
guides/traffic/s3.md: >-
  serve files from an S3 bucket; MinIO signature does not match; invoke AWS Lambda; aws-lambda, aws_request_signing, SigV4;
  private object storage; presigned URLs through the proxy
guides/traffic/service-discovery.md: >-
  dynamic upstreams from DNS; Consul catalog; SRV records; service registry; server-template, resolvers, dynamic srv; register and
  discover backends automatically; Consul DNS with dynamic ports; endpoints of an autoscaling group
guides/traffic/static-files.md: >-
  file server; host a static website; React, Vue or Angular SPA gives 404 on refresh; try_files; default index.html; clean URLs
  without the .html extension; wrong MIME type; precompressed files; hide dotfiles such as .git; symlinks; files give 403 or 404;
  serve a directory at a path, alias or root; static files and reverse proxy together; ETag, range requests for video; X-Sendfile
  protected downloads; file_server, document root, webroot; difference between root and alias; serve HTML, images, media or
  downloads from a local folder; frontend build or dist with client-side router, history mode; send all URLs to index.html; serve
  the file if it exists, otherwise proxy; directory index is forbidden; permission denied or no such file when opening a file;
  different root for a subdirectory; several SPAs in subfolders; browser downloads a file instead of showing it; CSS or JS is
  served as text/plain or text/html, mime.types; gzip_static, brotli_static; deny hidden files, .env and .htaccess; Last-Modified
  and 304; Django or Rails assets; do not cache index.html; templates and Markdown; serve static content without a backend; files
  are not found; deep links of a single-page app; different index file or default document; serve from several directories; folder
  redirects to a trailing slash; set the content type for an extension; frontend files with an API behind /api
guides/traffic/sticky-sessions.md: >-
  session affinity or persistence; same client to the same backend; sticky cookie attributes; stickiness is not working; stateful
  session, cookie-based persistence; JSESSIONID, SERVERID, cookie insert; pin a user to one server or pod; users lose their
  session with several replicas; affinity cookie expiry, SameSite and Secure; sticky server goes down
guides/traffic/streaming.md: >-
  proxy WebSockets, ws and wss; WebSocket connection fails or disconnects; Socket.IO, SignalR; server-sent events are buffered or
  delayed; flush a streaming response; Upgrade header; 103 Early Hints; download large files or videos through the proxy; download
  is interrupted or truncated; WebSocket handshake fails with 400, 404 or 426 instead of 101 Switching Protocols; secure WebSocket
  behind TLS termination; enable_websocket, upgrade_configs, timeout tunnel; idle WebSocket drops with 1006, ping and heartbeat;
  WebSocket and HTTP on the same path; EventSource, text/event-stream; flush_interval, X-Accel-Buffering; chunks arrive all at
  once at the end; long polling, long-lived connections; Vite or webpack HMR; ERR_INCOMPLETE_CHUNKED_ENCODING; cancel the upstream
  request when the client disconnects; WebSocket support; WebSocket closes after a minute; response is not streamed in real time;
  SSE connection is cut; large response is incomplete; slow download of big files; live video or audio
guides/traffic/tcp-and-tls.md: >-
  layer 4 stream proxy; proxy SSH, RDP, MySQL, Postgres, MongoDB, Redis or MQTT; Minecraft or game server; UDP, DNS or WireGuard;
  SSL passthrough; route TCP by SNI host name; terminate TLS for TCP; SSH and HTTPS on the same port; port forwarding; mode tcp,
  tcp_proxy, stream route, TCP router, layer4, L4; ssl_preread, HostSNI, req_ssl_sni; forward HTTPS without decrypting or
  terminating it; pass through TLS so that the backend keeps its certificate; raw socket or non-HTTP protocol; expose a database
  by domain name; RabbitMQ, AMQP, Kafka, SQL Server, MariaDB, LDAP or OpenVPN; Git over SSH, SFTP; TCP load balancing; mix
  passthrough and termination on port 443; idle TCP connection is dropped; UDP load balancing; forward a TCP port to another host;
  several TCP services on one port; connect to a database through the gateway; backend handles SSL itself; TCP connection timeout;
  IP allowlist for a TCP route
guides/traffic/transform.md: >-
  modify the request or response body; add, remove or rename JSON fields; request and response transformer; convert XML or SOAP to
  JSON; body-transformer, response-rewrite; change the POST payload before it is forwarded; filter or mask sensitive fields of a
  response; nested JSON keys and arrays; body template or mapping; inject a value into the body; rewrite the upstream's response
guides/traffic/trusted-proxies.md: >-
  get the real client or source IP; X-Forwarded-For, X-Real-IP; behind Cloudflare, a CDN, AWS ALB or NLB; behind another reverse
  proxy; logs show the load balancer's IP; X-Forwarded-Proto is overwritten; PROXY protocol v2; spoofed IP; set_real_ip_from,
  real_ip_header, real_ip_recursive; trusted_ips, forwardedHeaders trustedIPs, ipStrategy depth; use_remote_address,
  xff_num_trusted_hops, XFF; option forwardfor, send-proxy, accept-proxy; preserve or forward the visitor's original IP address to
  the backend; remote_addr is always 127.0.0.1 or an internal address; application sees the proxy's IP instead of the user's;
  chain of two proxies, several addresses in X-Forwarded-For; CF-Connecting-IP, True-Client-IP, CloudFront, ELB; Cloudflare
  Tunnel; scheme is http when the load balancer terminates TLS; RFC 7239 Forwarded; broken header while reading PROXY protocol;
  wrong client IP; X-Forwarded headers from the load balancer are not trusted or kept; run behind a proxy that terminates SSL;
  append to X-Forwarded-For; send the client's address to a TCP backend
reference/admin-api-resources.md: >-
  pagination; PATCH or PUT, partial update; filter or search routes by name or tag; delete a service that is in use
reference/admin-api.md: >-
  add, list, update or delete routes with the REST API; dynamic configuration at run time; runtime API, Data Plane API; manage
  sites programmatically; OpenAPI description of the admin API; concurrent updates
reference/cli.md: >-
  show the installed version; command-line flags and arguments; print the effective configuration
reference/configuration.md: >-
  environment variables in the config; include multiple config files; config file location; reuse snippets, YAML anchors; escape a
  dollar sign; JSON schema for editors; envsubst, substitute env vars with a default value; conf.d, sites-available,
  sites-enabled, import a directory; avoid repeating configuration; define a variable or constant; which config file is in use;
  YAML syntax error, unknown directive or field; comments and quoting; static versus dynamic configuration; split a large config;
  read a value from the environment; same block in many sites
reference/ingress-annotations.md: >-
  ingress rewrite-target; ingress annotation; configuration-snippet, server-snippet; proxy-body-size, ssl-redirect,
  backend-protocol, whitelist-source-range, use-regex, app-root
reference/limits.md: >-
  maximum number of routes or services; maximum size of a value, secret or header
reference/metrics.md: >-
  list and meaning of metrics; metric labels; histogram buckets; upstream latency metric; bytes sent and received
reference/module-api/context.md: >-
  plugin development kit, PDK, ngx.var; get the client IP, headers, cookies or query parameters in a script; get the matched
  route, service or consumer in a plugin; read the raw request or response body in Lua; get the upstream's address and status in a
  plugin
reference/module-api/crypto.md: >-
  crypto.subtle, importKey; compute a SHA-256, MD5 or HMAC; encrypt and decrypt with AES or RSA; random UUID; timingSafeEqual
reference/module-api/globals.md: >-
  parse multipart form data or an uploaded file in a Worker; base64, atob and btoa; eval and new Function; available web APIs
reference/policies.md: >-
  list of variables or placeholders; middleware order; default middleware for all routes; built-in plugins and middlewares; order
  of directives or filters; $request_uri, $uri, $args, $remote_addr; apply a policy globally and override it per route; are
  headers and rewrites applied before or after routing and authentication
reference/proxy-behavior.md: >-
  upstream keepalive, connection reuse; custom DNS resolver; DNS cache TTL, stale upstream IP; start although the upstream host is
  not found; re-resolve or refresh DNS when the IP changes; http-reuse, keepalive pool, maxIdleConnsPerHost; new connection for
  each request, TIME_WAIT; persistent backend connections; resolver, dns_resolver, STRICT_DNS, LOGICAL_DNS, init-addr; host not
  found in upstream; /etc/hosts and resolv.conf; domain name as the upstream, dynamic DNS; prefer IPv4 or IPv6 for lookups; 508
  loop detected; fails to start when a backend's name does not resolve or is unreachable; upstream by FQDN; old IP is used after
  the DNS record changed; keep connections to the backend open; too many or idle upstream connections; ephemeral port exhaustion,
  cannot assign requested address
reference/sites.md: >-
  disable automatic HTTPS, plain HTTP only; several host names for one site; any host, without a domain name; inherit or override
  settings; auto_https off; site address syntax; domain aliases; same settings for many domains; nested paths inherit headers
reference/unsupported.md: >-
  directory listing, browse files; limit bandwidth or download speed; LDAP or SAML authentication; fail2ban, CrowdSec; upstream
  through a corporate or SOCKS proxy; outgoing source IP; gRPC to REST transcoding; plugin in Go, Python or Lua; Eureka, Nacos,
  Nomad, ECS; inject a delay; mail proxy; listen on a Unix socket; OAuth2 server; GraphQL; developer portal; Windows service,
  macOS; autoindex, list the files of a folder; FastCGI, PHP-FPM, uWSGI, CGI; reach the backend via HTTP_PROXY, Squid or another
  outbound proxy; transparent proxy, TPROXY; grpc-transcode, JSON to gRPC; SMTP, IMAP or FTP; keepalived, VRRP, floating IP; fault
  injection; cache on disk or in Redis; Postgres or Cassandra as the datastore; issue OAuth2 tokens; resize images; listen on a
  port range; ban clients automatically, CAPTCHA; StatsD; Terraform; CSRF plugin; secure_link; server push; WebDAV server; Active
  Directory login; API is only reachable through an HTTP proxy; ban an IP after repeated failures; Pacemaker, virtual IP; write a
  plugin in Java or another language; throttle the transfer rate; run PHP
