sites:
  http://localhost:
    methods: GET
    module:
      name: visits
      payloadFile: ./visits.ts
      schedules: ["0 0 * * *"]
