sites:
  http://localhost:
    /users/{user}:
      methods: GET
      module:
        - { name: backend, payloadFile: ./backend.ts }
        - ./merge.ts

collections:
  - name: settings
documents:
  - { collection: settings, id: backend, data: { url: "http://127.0.0.1:9001" } }
