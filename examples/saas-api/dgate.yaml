set: saas-api # what "dgate apply --prune" may delete

# The values of these secrets live on each server.
secrets:
  - name: JWT_SECRET
  - name: WEBHOOK_SECRET

services:
  - { name: shared, urls: ["${SHARED_SHARD:-http://127.0.0.1:9001}"] }
  - { name: dedicated, urls: ["${DEDICATED_SHARD:-http://127.0.0.1:9002}"] }
  - { name: billing, urls: ["${BILLING:-http://127.0.0.1:9003}"] }

sites:
  ${API_ADDRESS:-http://localhost}:
    name: api
    /health: { respond: ok }
    /v1/**:
      guard:
        payloadFile: ./src/tenant.ts
        options:
          plans:
            free: { shard: shared, rate: 10/1h }
            pro: { shard: shared, rate: 600/1m }
            enterprise: { shard: dedicated, rate: 6000/1m }
      module:
        - ./src/limits.ts
        - { payloadFile: ./src/redact.ts, options: { members: [cost, internalNotes] } }
    /v1/dashboard:
      module: ./src/dashboard.ts
    /webhooks/billing:
      methods: POST
      service: billing
      modules: [{ name: "dgate:webhook", options: { format: github, secret: WEBHOOK_SECRET } }]
