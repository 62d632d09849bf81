proxy: {port: 8080, tls: {}, static_dirs: null}
routes: [{name: r}]
sites:
  "*.a.localhost": &a {name: n, namespace: s, module: m.ts, modules: [x], folder: ../p, acme: false}
  http://b.a.localhost:8080: [unix:/a.sock, h:1]
  http://[::1]:81:
    discover: {srv: x}
    policies: {Static: {index: [a]}, auth: {}}
    /**: {module: ./a.js, requestTimeout: 1s, policies: {auth: false}}
    /: ./public
    /s/*: {service: s, folder: /srv}
