# A three-node cluster on one machine, for trying Holdfast and for development. Run in this directory:
#   (umask 077; echo "HOLDFAST_SECRET=$(openssl rand -hex 32)" > .env)
#   docker compose up --build --wait
#   docker compose exec a holdfast status
# In production, run each node on its own machine: see docs/operators/how-to/containers.md.
name: holdfast

x-node: &node
  image: holdfast
  build:
    context: ../..
    dockerfile: deploy/docker/Dockerfile
  restart: on-failure
  # Keep this equal to HOLDFAST_STOP_TIMEOUT_MS below.
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  ulimits:
    nofile: 65536
  # Checks readiness, so that `--wait` waits until the node serves clients. The image's own check covers only liveness.
  healthcheck:
    test:
      - CMD
      - node
      - -e
      # Quoted, because YAML would read the colon as the start of a mapping value.
      - "fetch('http://127.0.0.1:7401/readyz').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"
    interval: 5s
    timeout: 5s
    start_period: 60s

x-environment: &environment
  HOLDFAST_SECRET: ${HOLDFAST_SECRET:?make one with `openssl rand -hex 32`, and write it to .env}
  HOLDFAST_PEERS: a=a:7400,b=b:7400,c=c:7400
  # Lets a stopping node use `stop_grace_period` to save a snapshot, which speeds up its next start.
  HOLDFAST_STOP_TIMEOUT_MS: '30000'
  # For `holdfast` commands run inside the containers.
  HOLDFAST_ENDPOINTS: a:7400,b:7400,c:7400

services:
  a:
    <<: *node
    environment: { <<: *environment, HOLDFAST_ID: a }
    volumes: ['a:/data']
  b:
    <<: *node
    environment: { <<: *environment, HOLDFAST_ID: b }
    volumes: ['b:/data']
  c:
    <<: *node
    environment: { <<: *environment, HOLDFAST_ID: c }
    volumes: ['c:/data']

  # These commands add Prometheus with the alerts, and Grafana with the dashboard on http://127.0.0.1:3000:
  #   echo "METRICS_TOKEN=$(docker compose exec -T a holdfast metrics-token)" >> .env
  #   docker compose --profile monitoring up --wait
  prometheus:
    profiles: [monitoring]
    image: prom/prometheus:v3.5.0
    configs:
      - { source: prometheus, target: /etc/prometheus/prometheus.yml }
    volumes:
      - ../prometheus/holdfast.rules.yml:/etc/prometheus/holdfast.rules.yml:ro
      - prometheus:/prometheus
  grafana:
    profiles: [monitoring]
    image: grafana/grafana:12.1.0
    ports: ['127.0.0.1:3000:3000']
    # Log in as `admin`, with the token as the password.
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${METRICS_TOKEN:-}
    configs:
      - { source: datasource, target: /etc/grafana/provisioning/datasources/holdfast.yaml }
      - { source: dashboards, target: /etc/grafana/provisioning/dashboards/holdfast.yaml }
    volumes:
      - ../grafana/holdfast.json:/etc/grafana/dashboards/holdfast.json:ro

volumes:
  a:
  b:
  c:
  prometheus:

configs:
  prometheus:
    content: |
      global:
        scrape_interval: 15s
        evaluation_interval: 15s
      rule_files: [holdfast.rules.yml]
      scrape_configs:
        - job_name: holdfast
          authorization: { credentials: '${METRICS_TOKEN:-}' }
          static_configs:
            - targets: ['a:7401', 'b:7401', 'c:7401']
  datasource:
    content: |
      apiVersion: 1
      datasources:
        - { name: Prometheus, type: prometheus, url: 'http://prometheus:9090', isDefault: true }
  dashboards:
    content: |
      apiVersion: 1
      providers:
        - { name: Holdfast, type: file, options: { path: /etc/grafana/dashboards } }
