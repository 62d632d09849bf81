# docker build --tag dgate .
ARG DEBIAN=12
FROM debian:$DEBIAN AS build
WORKDIR /dgate
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates make
COPY package.json package-lock.json .npmrc ./
COPY tools tools
RUN tools/bootstrap
COPY . .
RUN make && tools/image-root /image

FROM scratch
COPY --from=build /image /
USER 10001:10001
WORKDIR /var/lib/dgate
VOLUME /var/lib/dgate
EXPOSE 8080
HEALTHCHECK CMD ["/usr/bin/dgate-server", "--ready"]
ENTRYPOINT ["/usr/bin/dgate-server"]
