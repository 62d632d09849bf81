# The configuration of dgate-server: "man dgate-config" describes every key.
# After a change: systemctl reload dgate
version: v1

# auto: from the CPUs and the memory limit of the container or service.
workers: auto
limits:
  module_heap_mb: auto

storage:
  type: file
  dir: /var/lib/dgate/data

proxy:
  host: 0.0.0.0
  port: 8080
  # access_log: text
  # access_log_file: /var/log/dgate/access.log

  # Initial resources. Entries that are new or changed in this file are applied; other changes made
  # through the admin API stay.
  init_resources:
    modules:
      - name: hello
        moduleType: typescript
        payloadRaw: |
          export const requestHandler = (ctx: any) => {
            ctx.response().json({ message: `Hello, ${ctx.pathParam("name")}!` });
          };

    routes:
      # curl http://127.0.0.1:8080/hello/world
      - name: hello
        paths: ["/hello/{name}"]
        methods: [GET]
        modules: [hello]

# The admin API listens on loopback only. For another address, set auth_method or allow_list.
# Without auth_method, use "sudo dgate", or a token: sudo dgate token create NAME roles='*:admin'
admin:
  host: 127.0.0.1
  port: 9080

# A cluster needs etcd: see "Install etcd" in the manual, or /usr/share/doc/dgate/README.Debian.
# These ports leave 2379 and 2380 to the system's own etcd service.
# cluster:
#   enabled: true
#   client_port: 9379
#   peer_port: 9380
