# The example of "make run". Each save of this file or of a module goes live.
#
# ${NAME:-default} is an environment variable with a default. Example: PORT=9000 make run
sites:
  http://*: # any host; a name such as app.example.com gets HTTPS
    # curl http://127.0.0.1:8080/hello/world
    /hello/{name}:
      name: hello
      methods: GET
      module: ./hello.ts

    # curl -i http://127.0.0.1:8080/echo/some/path?a=1
    /echo/**:
      name: echo
      upstream: 127.0.0.1:${TEST_SERVER_PORT:-8888}
      stripPath: true
      module: ./timing.ts
      tags: [accept:path_bypass] # it reaches every path of the test server, without a guard

proxy:
  port: ${PORT:-8080}
admin:
  port: ${ADMIN_PORT:-9080}

# An upstream for trials: it responds with the request that it received.
test_server:
  port: ${TEST_SERVER_PORT:-8888}

# Routes and data that you add with the console or the CLI stay in .dgate/dev.
keep_dev_data: true
