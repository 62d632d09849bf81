modules:
  - name: app
    payloadFile: app.ts
routes:
  - name: app
    paths: ["/hello/**"]
    methods: ["*"]
    modules: [app]
