modules:
  - name: app
    payloadFile: app.ts
    scope: namespace # one instance for all routes
routes:
  - name: app
    paths: ["/hello/**"]
    methods: ["*"]
    modules: [app]
