# Builds the container image from the Linux release archive:
# npm run release -- --draft && docker build --tag deposito:0.4.0 .
FROM debian:13-slim
ARG TARGETARCH
ADD release/deposito-*-linux-$TARGETARCH.tar.gz /opt/
RUN ln -s /opt/deposito-*/deposito /usr/local/bin/ \
  && useradd --create-home --uid 1000 deposito \
  && install --directory --owner=deposito --group=deposito --mode=700 /data
USER 1000
VOLUME /data
EXPOSE 4001 4101 4201
ENTRYPOINT ["deposito"]
CMD ["--help"]
