set: app # for apply: names the resources of this project
exact: true # for apply --prune: a line that you delete is removed
modules:
  - name: app
    payloadFile: app.ts
    scope: namespace # one instance for all routes
    background: true # timers outlive their request, as connection pools need
routes:
  - name: app
    paths: ["/hello/**"]
    methods: ["*"]
    modules: [app]
