# Three servers on one machine, for clients on 127.0.0.1:2181 to 2183 (docs/containers.md).
#   docker compose -f packaging/docker/compose.yaml up --build --wait
name: quorate

x-server: &server
  image: quorate:0.8.0
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  user: "1000:1000"
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  depends_on:
    secret: {condition: service_completed_successfully}
  healthcheck:
    test: [CMD, quorate, status]
    interval: 10s
    timeout: 10s
    start_period: 30s

x-environment: &environment
  ZOO_SERVERS: >-
    server.1=quorate1:2888:3888;2181
    server.2=quorate2:2888:3888;2181
    server.3=quorate3:2888:3888;2181
  ZOO_4LW_COMMANDS_WHITELIST: srvr,ruok,mntr,conf
  # Docker forwards the ports below, so your own machine counts as remote. The second line gives it the console and the
  # whole history without a login. Remove that line if you publish a port beyond 127.0.0.1.
  ZOO_CFG_EXTRA: >-
    clusterSecretFile=/secret/cluster-secret quorumListenOnAllIPs=true
    admin.anonymousReads=true history.showRemovedTo=anyone

services:
  # Builds the image, and creates the secret with which the servers authenticate each other, once.
  secret:
    image: quorate:0.8.0
    build: {context: ../.., dockerfile: packaging/docker/Dockerfile}
    user: "1000:1000"
    command:
      - sh
      - -c
      - test -s /conf/cluster-secret || (umask 077 && head -c 32 /dev/urandom | base64 >/conf/cluster-secret)
    # A new volume takes the owner of the directory that it is mounted on.
    volumes: ["secret:/conf"]

  quorate1:
    <<: *server
    environment: {<<: *environment, ZOO_MY_ID: "1"}
    ports: ["127.0.0.1:2181:2181", "127.0.0.1:8080:8080"]
    volumes: ["data1:/data", "datalog1:/datalog", "secret:/secret:ro"]

  quorate2:
    <<: *server
    environment: {<<: *environment, ZOO_MY_ID: "2"}
    ports: ["127.0.0.1:2182:2181", "127.0.0.1:8081:8080"]
    volumes: ["data2:/data", "datalog2:/datalog", "secret:/secret:ro"]

  quorate3:
    <<: *server
    environment: {<<: *environment, ZOO_MY_ID: "3"}
    ports: ["127.0.0.1:2183:2181", "127.0.0.1:8082:8080"]
    volumes: ["data3:/data", "datalog3:/datalog", "secret:/secret:ro"]

volumes:
  secret:
  data1:
  data2:
  data3:
  datalog1:
  datalog2:
  datalog3:
