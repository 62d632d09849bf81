version: v1
storage:
  type: memory
proxy:
  host: 127.0.0.1
  port: ${PORT:-8080}
  init_resources:
    namespaces:
      - name: default
    services:
      - name: backend
        namespace: default
        urls: ["${BACKEND:-http://127.0.0.1:9001}"]
    modules:
      - name: usage
        namespace: default
        payloadFile: usage.ts
        optionsSchema:
          type: object
          required: [counter]
          properties:
            counter: { type: string }
      - name: combine
        namespace: default
        payloadFile: combine.ts
        optionsSchema:
          type: object
          required: [parts]
          properties:
            parts:
              type: object
              additionalProperties: { type: string, pattern: "^/" }
    routes:
      - name: profile
        namespace: default
        paths: ["/profile/**"]
        methods: [GET]
        service: backend
        modules:
          - { name: usage, options: { counter: profile } }
      - name: orders
        namespace: default
        paths: ["/orders/**"]
        methods: [GET]
        service: backend
        policies:
          access: { allow: [10.0.0.0/8] }
      - name: overview
        namespace: default
        paths: [/overview]
        methods: [GET]
        modules:
          - { name: usage, options: { counter: overview } }
          - name: combine
            options:
              parts: { profile: /profile/ada, orders: /orders/ada }
admin:
  port: ${ADMIN_PORT:-9080}
