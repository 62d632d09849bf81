# Rules, priorities and every middleware. The password is "test".
services:
  traefik:
    image: traefik:v3.7
    command:
      - --providers.docker.exposedByDefault=false
      - --entryPoints.web.address=:80
      - --entryPoints.websecure.address=:443
      - --entryPoints.websecure.http.tls=true
      - --entryPoints.staff.address=:8000
      - --entryPoints.staff.http.middlewares=sso@docker,hardened@docker
  front:
    labels:
      traefik.http.routers.front.rule: Host(`a.test`) || Host(`b.test`) && !PathPrefix(`/hidden`)
      traefik.http.routers.front.priority: 2
      traefik.http.routers.wild.rule: HostRegexp(`^x[0-9]\.wild\.test$$`)
      traefik.http.routers.secure.rule: Host(`secure.test`)
      traefik.http.routers.secure.entrypoints: web,websecure
      traefik.http.routers.secure.middlewares: https,hardened,zip
      traefik.http.routers.plain.rule: Host(`plain.test`)
      traefik.http.routers.plain.entrypoints: web
      traefik.http.middlewares.https.redirectScheme.scheme: https
      traefik.http.middlewares.zip.compress: true
      traefik.http.middlewares.hardened.headers.frameDeny: true
      traefik.http.middlewares.hardened.headers.stsSeconds: 60
      traefik.http.middlewares.hardened.headers.forceSTSHeader: true
      traefik.http.middlewares.hardened.headers.customRequestHeaders.X-Custom: "{secret.a} $${HOME}"
      traefik.http.middlewares.hardened.headers.customResponseHeaders.X-Custom: "{client}"
      traefik.http.middlewares.sso.forwardAuth.address: http://front:4181/verify
      traefik.http.middlewares.sso.forwardAuth.authResponseHeaders: X-Forwarded-User
  api:
    labels:
      traefik.http.services.api.loadbalancer.server.port: 3000
      traefik.http.routers.api.rule: Host(`a.test`) && (PathPrefix(`/api`) || PathPrefix(`/v2/`) || Path(`/exact`))
      traefik.http.routers.api.entrypoints: web,websecure
      traefik.http.routers.api.middlewares: strip
      traefik.http.middlewares.strip.stripPrefix.prefixes: /api,/v2/
      traefik.http.routers.loses.rule: Host(`a.test`) && Path(`/api/7`)
      traefik.http.routers.admin.rule: Host(`a.test`) && PathPrefix(`/api/admin`)
      traefik.http.routers.admin.priority: 500
      traefik.http.routers.admin.entrypoints: web,websecure
      traefik.http.routers.admin.middlewares: staff
      traefik.http.middlewares.staff.chain.middlewares: login,strip
      traefik.http.middlewares.login.basicAuth.users: admin:$$apr1$$H6uskkkW$$IgXLP6ewTrSuBkTrqE8wj/
      traefik.http.middlewares.login.basicAuth.removeHeader: true
      traefik.http.middlewares.login.basicAuth.headerField: X-Forwarded-User
      traefik.http.routers.old.rule: Host(`b.test`) && PathRegexp(`^/old`)
      traefik.http.routers.old.middlewares: move
      traefik.http.middlewares.move.replacePathRegex.regex: ^/old/([0-9]+)
      traefik.http.middlewares.move.replacePathRegex.replacement: /new/$${1}x
      traefik.http.routers.metrics.rule: PathPrefix(`/metrics`)
      traefik.http.routers.metrics.priority: 900
      traefik.http.routers.metrics.entrypoints: web,websecure
      traefik.http.routers.metrics.middlewares: office
      traefik.http.middlewares.office.ipAllowList.sourceRange: 192.0.2.0/24, 2001:db8::/32
