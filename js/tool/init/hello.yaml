keep_dev_data: true # dgate dev keeps its data in .dgate/dev
set: hello # for apply: names the resources of this project
sites:
  http://*: # any host; a name such as app.example.com gets HTTPS
    name: hello
    /hello/{name}:
      module: # scope: one instance for all routes; background: timers outlive their request
        - { name: hello-timing, payloadFile: ./timing.ts, scope: namespace, background: true }
        - { name: hello, payloadFile: ./hello.ts, scope: namespace, background: true }
