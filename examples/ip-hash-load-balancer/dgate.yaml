sites:
  http://localhost:
    upstream: [127.0.0.1:9001, 127.0.0.1:9002]
    module: ./balancer.ts
