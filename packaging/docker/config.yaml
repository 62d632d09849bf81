storage: { dir: /var/lib/dgate/data }
proxy: { host: "::", port: 80, tls: { port: 443 } }
admin:
  host: 0.0.0.0
  auth_method: key
  key_auth: { keys: ["${ADMIN_KEY}"] }
namespaces:
  - name: docker
    allowedHosts: ["*"] # the hosts that labels may name, such as "*.example.com"
