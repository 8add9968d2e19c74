# Three centers, three managers with three copies, two agents, HAProxy and Prometheus. See docs/guides/compose.md.
#
#   scripts/image.sh && docker compose -f deploy/compose.yaml up -d
#
# It needs Docker 26 or later, to give each service only its own folder of the certificates.
name: baton

x-confined: &confined
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  depends_on: &after-certs
    certs: {condition: service_completed_successfully}

x-certs: &certs {type: volume, source: certs, target: /etc/baton, read_only: true}
x-often: &often {interval: 5s, timeout: 4s, retries: 3, start_period: 5m}

x-daemon: &daemon
  <<: *confined
  build: {context: ../build/image, dockerfile: ../../deploy/Containerfile}
  mem_limit: 1g
  stop_grace_period: 30s

x-center: &center
  <<: *daemon
  mem_limit: 4g # A third of this is its --memory-max, near which new tasks are refused.
  command: [baton-center, --config, /etc/baton/center.toml, --data, /data]
  healthcheck:
    <<: *often
    test: [CMD, baton, check, ready, --http, "127.0.0.1:8180"]

x-manager: &manager
  <<: *daemon
  command: [baton-manager, --config, /etc/baton/manager.toml, --data, /data, --amqp, "0.0.0.0:5671", --drain, 3s]
  # Only so that the centers stop last.
  depends_on: {<<: *after-certs, c1: &started {condition: service_started}, c2: *started, c3: *started}
  healthcheck: # Unlike the proxy's check, it also tells of a missing center.
    <<: *often
    test: [CMD, baton, check, ready, --http, "127.0.0.1:8080"]

x-client: &client
  <<: *confined
  build:
    context: ../build/image
    dockerfile: ../../deploy/Containerfile.agent
    args: {BASE: "${BATON_AGENT_BASE:-python:3-slim}"}
  environment: {BATON_MANAGER: "m1:7101,m2:7101,m3:7101", BATON_TLS_DIR: /etc/baton}
  tmpfs: [/tmp]

x-agent: &agent
  <<: *client
  depends_on: &after-users
    admin: {condition: service_completed_successfully}
  stop_grace_period: 90s
  healthcheck:
    <<: *often
    test: [CMD, baton, whoami, --timeout, 3s]

services:
  # Makes the authority at the first `up`, and renews the certificates at each later one.
  certs:
    <<: *client
    restart: "no"
    depends_on: {}
    volumes: ["certs:/data"]
    command:
      - sh
      - -ec
      - |
        if [ -d certs ]; then baton cert renew --out certs; else
          rm -rf new
          baton cert init --center c1,c2,c3 --manager m1,m2,m3 --also proxy --user worker,prometheus --out new
          mv new certs
        fi
        chmod a+r certs/users/prometheus/tls.key # It runs as another user.

  c1:
    <<: *center
    volumes: ["c1:/data", {<<: *certs, volume: {subpath: certs/c1, nocopy: true}}]
  c2:
    <<: *center
    volumes: ["c2:/data", {<<: *certs, volume: {subpath: certs/c2, nocopy: true}}]
  c3:
    <<: *center
    volumes: ["c3:/data", {<<: *certs, volume: {subpath: certs/c3, nocopy: true}}]

  m1:
    <<: *manager
    volumes: ["m1:/data", {<<: *certs, volume: {subpath: certs/m1, nocopy: true}}]
  m2:
    <<: *manager
    volumes: ["m2:/data", {<<: *certs, volume: {subpath: certs/m2, nocopy: true}}]
  m3:
    <<: *manager
    volumes: ["m3:/data", {<<: *certs, volume: {subpath: certs/m3, nocopy: true}}]

  # Adds the users. With another command it is the operator: docker compose run --rm --no-deps admin baton queue ls
  admin:
    <<: *client
    restart: "no"
    depends_on: {m1: *started, m2: *started, m3: *started} # With full disks they are not healthy, and need the workers.
    volumes: [{<<: *certs, volume: {subpath: certs/admin, nocopy: true}}]
    command:
      - sh
      - -ec
      - |
        baton user ls --timeout 10m >/dev/null
        baton user show worker 2>/dev/null || baton user add worker --allow 'consume:default' --timeout 1m
        baton user show prometheus 2>/dev/null || baton user add prometheus --allow metrics --timeout 1m

  worker-1:
    <<: *agent
    command: [baton, agent, --name, worker-1, --work-dir, /data/tasks, --drain, 80s]
    volumes: ["worker-1:/data", &worker-certs {<<: *certs, volume: {subpath: certs/users/worker, nocopy: true}}]
  worker-2:
    <<: *agent
    command: [baton, agent, --name, worker-2, --work-dir, /data/tasks, --drain, 80s]
    volumes: ["worker-2:/data", *worker-certs]

  proxy:
    <<: *confined
    image: haproxy:2.8-alpine
    entrypoint: [haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
    stop_signal: SIGTERM # The image's waits for all clients to leave.
    volumes: ["./compose/haproxy.cfg:/etc/haproxy/haproxy.cfg:ro"]
    ports: ["127.0.0.1:8000:8080", "127.0.0.1:7100:7101", "127.0.0.1:5671:5671"]
    healthcheck:
      <<: *often
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8404/health"]

  prometheus:
    <<: *confined
    image: prom/prometheus:v2.53.4
    entrypoint: [prometheus, --config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus]
    depends_on: *after-users
    volumes:
      - ./compose/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./prometheus/alerts.yml:/etc/alerts.yml:ro
      - prometheus:/prometheus
      - {<<: *certs, volume: {subpath: certs/users/prometheus, nocopy: true}}
    ports: ["127.0.0.1:9090:9090"]
    healthcheck:
      <<: *often
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9090/-/ready"]

volumes: {certs: {}, c1: {}, c2: {}, c3: {}, m1: {}, m2: {}, m3: {}, worker-1: {}, worker-2: {}, prometheus: {}}
