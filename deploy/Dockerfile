# Stator in a container: docker build -t stator -f deploy/Dockerfile . && docker run -p 127.0.0.1:8000:8000 stator
# What comes after `stator` are options of `stator serve`, or another command; DynamoDB Local's own options work too.
# Nothing here needs BuildKit, which Debian 12's Docker does not use by default.
FROM debian:12 AS build
ENV DEBIAN_FRONTEND=noninteractive
# deploy/toolchain fetches the compiler and CMake with it.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
WORKDIR /stator
COPY . .
# The default is the quickstart's build. `deploy/package image` passes 0, which takes longer and gives a faster server.
ARG STATOR_QUICK_PACKAGE=1
ARG STATOR_NO_PROFILE
RUN deploy/package deb

FROM debian:12-slim
COPY --from=build /stator/build/packages/stator_*.deb /tmp/stator.deb
RUN apt-get update \
  && apt-get install -y --no-install-recommends /tmp/stator.deb ca-certificates curl \
  && rm -rf /tmp/stator.deb /var/lib/apt/lists/* \
  && install -d -o stator -g stator /var/lib/stator /var/lib/stator-shared
USER stator
WORKDIR /var/lib/stator
VOLUME /var/lib/stator
# The published ports decide who reaches a container, so the server need not ask for --auth.
ENV STATOR_HOST=0.0.0.0 STATOR_ALLOW_OPEN=1 STATOR_DATA_DIR=/var/lib/stator
EXPOSE 8000 8100 8200
# The certificate is not checked: it need not name this address. STATOR_ADMIN_PORT may be a service's tcp:// address.
HEALTHCHECK --interval=5s --start-period=30s \
  CMD ["sh", "-c", "case $STATOR_ADMIN_PORT in [0-9]*) p=$STATOR_ADMIN_PORT;; *) p=8100;; esac; for s in http https; do curl -fsk --noproxy '*' -m 2 $s://127.0.0.1:$p/readyz && exit 0; done; exit 1"]
ENTRYPOINT ["stator"]
CMD ["serve"]
