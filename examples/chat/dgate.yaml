sites:
  http://*: # any host; a name such as chat.example.com gets HTTPS
    name: chat
    methods: GET
    module:
      payloadFile: ./chat.ts
      scope: namespace
      background: true # the Redis clients reconnect by timers

namespaces:
  - name: default
    allowedSockets: ["127.0.0.1:6379"]
secrets:
  - name: redis-url
    data: redis://127.0.0.1:6379
