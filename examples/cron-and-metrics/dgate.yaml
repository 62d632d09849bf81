version: v1
storage:
  type: memory
proxy:
  host: 127.0.0.1
  port: ${PORT:-8080}
  init_resources:
    namespaces:
      - name: default
    modules:
      - name: visits
        namespace: default
        payloadFile: visits.ts
        schedules: ["0 0 * * *"]
    routes:
      - name: visits
        namespace: default
        paths: ["/visit/{page}", "/report"]
        methods: ["GET"]
        modules: [visits]
admin:
  port: ${ADMIN_PORT:-9080}
