# Three members on one machine. The manual describes this file in docs/start/containers.md. In the unpacked tarball, run:
#   docker compose up --detach --wait

# A fixed name keeps the volumes when a later release is unpacked into another directory.
name: conclave

x-member: &member
  build:
    context: .
    dockerfile: Containerfile
  restart: unless-stopped
  mem_limit: 1g
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    # The image has no curl. Unlike conclavectl, this check starts no JVM and needs no password.
    test:
      - CMD
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/2381 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3 && head -n 1 <&3 | grep ' 200 '
    interval: 5s
    timeout: 5s
    start_period: 2m

x-environment: &environment
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_LISTEN_METRICS_URLS: http://0.0.0.0:2381
  ETCD_INITIAL_CLUSTER: conclave-1=http://conclave-1:2380,conclave-2=http://conclave-2:2380,conclave-3=http://conclave-3:2380
  # A member with an empty volume takes its place again by itself.
  ETCD_AUTO_JOIN: "true"
  # With CLUSTER_STATE=existing, the members found no new cluster even if all volumes are lost.
  ETCD_INITIAL_CLUSTER_STATE: ${CLUSTER_STATE:-new}
  # During an upgrade, ETCD_HOLD_VERSION=true keeps the way back open.
  ETCD_HOLD_VERSION: ${ETCD_HOLD_VERSION:-false}

# The members have neither TLS nor users, so their ports are published only to this machine.
services:
  conclave-1:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: conclave-1
      ETCD_ADVERTISE_CLIENT_URLS: http://conclave-1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://conclave-1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["data-1:/data"]
  conclave-2:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: conclave-2
      ETCD_ADVERTISE_CLIENT_URLS: http://conclave-2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://conclave-2:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["data-2:/data"]
  conclave-3:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: conclave-3
      ETCD_ADVERTISE_CLIENT_URLS: http://conclave-3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://conclave-3:2380
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["data-3:/data"]

volumes:
  data-1:
  data-2:
  data-3:
