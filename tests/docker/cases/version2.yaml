# The rules of Traefik 2, a redirecting entry point and a certificate resolver.
services:
  traefik:
    image: traefik:v2.11
    command:
      - --providers.docker.exposedbydefault=false
      - --entrypoints.web.address=:80
      - --entrypoints.web.http.redirections.entrypoint.to=websecure
      - --entrypoints.websecure.address=:443
      - --certificatesresolvers.le.acme.email=admin@example.com
      - --certificatesresolvers.le.acme.tlschallenge=true
  shop:
    labels:
      - traefik.http.routers.shop.rule=Host(`shop.example`, `www.shop.example`)
      - traefik.http.routers.shop.tls.certresolver=le
  items:
    labels:
      - traefik.http.routers.items.rule=Host(`shop.example`) && PathPrefix(`/items/{id:[0-9]+}`, `/cart`)
      - traefik.http.routers.items.tls=true
      - traefik.http.routers.items.middlewares=move
      - traefik.http.middlewares.move.replacepathregex.regex=/7/(.*)
      - traefik.http.middlewares.move.replacepathregex.replacement=/seven/$$1
      - traefik.http.routers.wild.rule=HostRegexp(`{name}.wild.test`)
      - traefik.http.routers.wild.tls=true
