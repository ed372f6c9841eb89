# Quorate's container image (docs/containers.md). Build it in the root of the repository:
#   docker build -f packaging/docker/Dockerfile -t quorate:0.8.0 .

FROM debian:12-slim AS build
WORKDIR /src
# The tools come first, so that a change of the sources does not install them again. micromamba and npm need the certificates.
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY tools/setup.sh tools/toolchain.sh tools/
ENV PATH=/opt/toolchain/bin:$PATH
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates \
 && tools/toolchain.sh /opt/toolchain && tools/setup.sh run
# Node.js has its own list of authorities. With the system's too, npm works wherever apt and micromamba do.
ENV NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt
COPY . .
# The most compilers that run at once. The build runs fewer if its memory or its CPU quota is too small for them.
ARG JOBS
RUN cmake -S . -B build -G Ninja -DBUILD_TESTING=OFF \
 && cmake --build build --target quorate --parallel "${JOBS:-$(nproc)}" \
 && strip build/quorate \
 && strip -o build/libstdc++.so.6 "$(g++ -print-file-name=libstdc++.so)"

FROM debian:12-slim
# The libraries that the binary links, the SASL mechanisms that it loads, and the programs that health checks call.
RUN apt-get update \
 && apt-get install -y --no-install-recommends \
      libcom-err2 libedit2 libfmt9 libgssapi-krb5-2 libk5crypto3 libkrb5-3 libpcre2-8-0 libsasl2-2 libsasl2-modules \
      libsasl2-modules-gssapi-mit libsnappy1v5 libspdlog1.10 libssl3 libstdc++6 libxxhash0 libzstd1 zlib1g \
      curl netcat-openbsd wget \
 && rm -rf /var/lib/apt/lists/*
# The official ZooKeeper image has the same ids, so its volumes need no chown. Group 0 may write too, for platforms that
# choose the user id themselves.
RUN groupadd --gid 1000 quorate \
 && useradd --uid 1000 --gid 1000 --no-create-home --home-dir /data --shell /usr/sbin/nologin quorate \
 && install -d -o 1000 -g 0 -m 0770 /conf /data /datalog \
 && mkdir -p /opt/bitnami/zookeeper && ln -s /usr/local/bin /opt/bitnami/zookeeper/bin
COPY --from=build /src/build/quorate /usr/local/bin/quorate
# The binary needs the C++ library of its compiler, which is newer than Debian's.
COPY --from=build /src/build/libstdc++.so.6 /usr/local/lib/gcc/
RUN echo /usr/local/lib/gcc >/etc/ld.so.conf.d/00-gcc.conf && ldconfig
COPY packaging/docker/docker-entrypoint.sh /docker-entrypoint.sh
COPY packaging/docker/bin/ /usr/local/bin/
COPY packaging/docker/lib/ /usr/local/lib/quorate/
COPY LICENSE packaging/debian/copyright /usr/share/doc/quorate/
# A missing library fails the build here, not the first start.
RUN quorate --version

LABEL org.opencontainers.image.title="Quorate" \
      org.opencontainers.image.description="A coordination service for ZooKeeper clients" \
      org.opencontainers.image.licenses="Apache-2.0"
ENV ZOO_CONF_DIR=/conf ZOO_DATA_DIR=/data ZOO_DATA_LOG_DIR=/datalog
# As in the official image, the entry point starts as root to take over new volumes, and runs the server as user 1000.
USER 0:0
# Health checks for the official image often call ./bin/zkServer.sh.
WORKDIR /usr/local
VOLUME ["/data", "/datalog"]
EXPOSE 2181 2888 8080
ENTRYPOINT ["/docker-entrypoint.sh"]
CMD ["quorate", "serve"]
