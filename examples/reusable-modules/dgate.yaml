sites:
  http://localhost:
    /profile/**:
      upstream: 127.0.0.1:9001
      modules: [{ name: usage, options: { counter: profile } }]
    /orders/**:
      upstream: 127.0.0.1:9001
      access: 10.0.0.0/8
    /overview:
      methods: GET
      modules:
        - { name: usage, options: { counter: overview } }
        - { name: combine, options: { parts: { profile: /profile/ada, orders: /orders/ada } } }

modules:
  - name: usage
    payloadFile: ./usage.ts
    scope: namespace
    optionsSchema:
      type: object
      required: [counter]
      properties:
        counter: { type: string }
  - name: combine
    payloadFile: ./combine.ts
    optionsSchema:
      type: object
      required: [parts]
      properties:
        parts:
          type: object
          additionalProperties: { type: string, pattern: "^/" }
