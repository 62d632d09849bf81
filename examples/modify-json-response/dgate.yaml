sites:
  http://localhost:
    /items/{id}:
      name: items
      upstream: 127.0.0.1:9001
      module: ./modify.js
