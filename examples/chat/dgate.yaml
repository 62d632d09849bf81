namespaces:
  - name: default
    allowedSockets: ["127.0.0.1:6379"]
secrets:
  - name: redis-url
    data: redis://127.0.0.1:6379
modules:
  - name: chat
    payloadFile: chat.ts
    scope: namespace
    background: true # the Redis clients reconnect by timers
routes:
  - name: chat
    paths: ["/", "/socket"]
    methods: [GET]
    modules: [chat]
