# docker build --tag dgate .
# docker build --tag dgate:etcd --target with-etcd .    also contains etcd, for clusters
ARG DEBIAN=13
FROM debian:$DEBIAN AS build
WORKDIR /dgate
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates make
COPY package.json package-lock.json .npmrc ./
COPY tools tools
RUN tools/bootstrap
COPY . .
ARG DGATE_COMMIT
RUN make && tools/image-root /image

FROM golang:1.26 AS build-etcd
COPY tools/etcd /dgate/tools/
RUN install -D "$(CGO_ENABLED=0 /dgate/tools/etcd 3.6)" /image/usr/bin/etcd && \
    install -D -m 644 "$(go env GOMODCACHE)"/go.etcd.io/etcd/server/v3@*/LICENSE /image/usr/share/doc/etcd/copyright

FROM scratch AS server
COPY --from=build /image /
USER 10001:10001
WORKDIR /var/lib/dgate
VOLUME /var/lib/dgate
EXPOSE 8080
HEALTHCHECK CMD ["/usr/bin/dgate-server", "--ready"]
ENTRYPOINT ["/usr/bin/dgate-server"]

FROM server AS with-etcd
COPY --from=build-etcd /image/usr /usr

# The default target.
FROM server
