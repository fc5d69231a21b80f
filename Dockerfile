# Builds the container image from the source: docker build --tag deposito --tag deposito:0.11.0 .
# test/image/ reads this file and runs its commands without a container engine.

# No `--platform` here: Docker's legacy builder and Debian 12's buildah do not set BUILDPLATFORM, and no fallback suits
# both. So another architecture is built under emulation. The legacy builder does not set TARGETARCH either.
FROM node:26-slim AS build
ARG TARGETARCH
WORKDIR /src
COPY . .
RUN npm run release -- --draft --architecture "${TARGETARCH:-$(dpkg --print-architecture)}" \
  && mkdir app \
  && tar --extract --gzip --file release/*.tar.gz --strip-components=1 --directory app

FROM debian:13-slim
RUN apt-get update \
  && apt-get install --yes --no-install-recommends ca-certificates curl libatomic1 \
  && rm -rf /var/lib/apt/lists/*
COPY --from=build /src/app /opt/deposito
COPY container/docker-entrypoint.sh container/mc /usr/bin/
# With `sh -c 'mkdir /data/x && minio server /data'`, dash would stay process 1 and drop SIGTERM. bash replaces itself
# with the last command.
# A new volume gets the owner of the folder that it covers, so the data paths that compose files use for MinIO exist.
# Their group lets root write there if the container has no capabilities. MinIO's certificates are in /root/.minio.
RUN ln -sf bash /usr/bin/sh \
  && chmod 755 /usr/bin/docker-entrypoint.sh /usr/bin/mc \
  && ln -s /opt/deposito/deposito /usr/local/bin/deposito \
  && ln -s /opt/deposito/deposito /usr/bin/minio \
  && useradd --create-home --user-group --uid 1000 deposito \
  && install --directory --owner=1000 --group=1000 --mode=770 /data /export /minio_data /mnt/data /bitnami/minio/data \
  && install --directory --owner=1000 --group=1000 --mode=755 /home/deposito /home/deposito/.minio \
  && install --directory --mode=711 /root \
  && ln -s ../home/deposito/.minio /root/.minio
# deposito prepares its folder as root, and then becomes this user. The group tells this start from `user: "0:0"`, which
# stays root. Kubernetes ignores the group, so there an empty DEPOSITO_RUN_AS asks for root.
ENV DEPOSITO_RUN_AS=1000:1000
USER 0:1000
VOLUME /data
# S3; the console and the HTTP API; other nodes.
EXPOSE 9000 9001 19000
HEALTHCHECK --interval=10s --timeout=10s --start-period=60s CMD ["deposito", "healthcheck"]
ENTRYPOINT ["/usr/bin/docker-entrypoint.sh"]
CMD ["server", "/data"]
