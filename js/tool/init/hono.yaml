keep_dev_data: true # dgate dev keeps its data in .dgate/dev
set: app # for apply: names the resources of this project
sites:
  http://*: # any host; a name such as app.example.com gets HTTPS
    name: app
    /hello/**:
      module:
        name: app
        payloadFile: ./app.ts
        scope: namespace # one instance for all routes
        background: true # timers outlive their request, as connection pools need
