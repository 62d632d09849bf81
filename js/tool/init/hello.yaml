modules:
  - name: hello
    payloadFile: hello.ts
    scope: namespace # one instance for all routes
routes:
  - name: hello
    paths: ["/hello/{name}"]
    methods: ["*"]
    modules: [hello]
