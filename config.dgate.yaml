# Example configuration for "make run". docs/reference/configuration.md describes every key.
#
# ${NAME} expands to an environment variable, and ${NAME:-default} adds a default. This works in
# every value except module source code. Example: PORT=9000 make run
version: v1
log_level: ${LOG_LEVEL:-info}
tags: [example]

# auto: from the CPUs and the memory limit of the container or service.
workers: auto
limits:
  module_heap_mb: auto

storage:
  type: file # or memory, which loses all data when the server stops
  dir: .dgate/data # relative to this file

proxy:
  host: 0.0.0.0
  port: ${PORT:-8080}
  # trusted_proxies: [10.0.0.5] # load balancers whose X-Forwarded-For names the client
  global_headers:
    X-Served-By: dgate

  # Initial resources. At startup, entries that are new or changed in this file are applied; other
  # changes made through the admin API stay. One invalid entry prevents the start.
  init_resources:
    namespaces:
      - name: default

    services:
      # the test server below
      - name: echo
        urls: ["http://127.0.0.1:${TEST_SERVER_PORT:-8888}"]
        requestTimeout: 10s

    modules:
      - name: hello
        moduleType: typescript
        payloadRaw: |
          export const requestHandler = (ctx: any) => {
            const name: string = ctx.pathParam("name");
            ctx.response().json({ message: `Hello, ${name}!` });
          };

    routes:
      # curl http://127.0.0.1:8080/echo/some/path?a=1
      - name: echo
        paths: ["/echo/**"]
        methods: ["*"]
        stripPath: true
        service: echo
        tags: [public] # it reaches every path of the test server, without a guard

      # curl http://127.0.0.1:8080/hello/world
      - name: hello
        paths: ["/hello/{name}"]
        methods: [GET]
        modules: [hello]

# The admin API listens on loopback only. For another address, set auth_method or allow_list:
#   host: 0.0.0.0
#   allow_list: [127.0.0.1, 10.0.0.0/8]
#   auth_method: key
#   key_auth:
#     keys: ["${ADMIN_KEY}"]
admin:
  host: 127.0.0.1
  port: ${ADMIN_PORT:-9080}

# An echo server for testing: it responds with the request that it received.
test_server:
  host: 127.0.0.1
  port: ${TEST_SERVER_PORT:-8888}
