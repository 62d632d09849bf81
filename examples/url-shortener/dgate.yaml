sites:
  http://localhost:
    /:
      methods: POST
      module: ./shortener.ts
    /{id}:
      methods: GET
      module: ./shortener.ts

collections:
  - { name: short_links, visibility: private }

keep_dev_data: true # the links survive a restart of dgate dev
