modules:
  - name: hello
    payloadFile: hello.ts
routes:
  - name: hello
    paths: ["/hello/{name}"]
    methods: ["*"]
    modules: [hello]
