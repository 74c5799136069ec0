# A Holdfast node with the SQLite store. Build the image from the repository root:
#   docker build -f deploy/docker/Dockerfile -t holdfast .
# Configure it with environment variables, such as HOLDFAST_ID=a: see docs/reference/configuration.md.
# It starts only with HOLDFAST_SECRET or certificates: see docs/operators/how-to/containers.md.

FROM node:26-bookworm AS build
WORKDIR /build
COPY . .
RUN npm ci --ignore-scripts --no-audit --no-fund && npm pack
WORKDIR /app
# Installs the SQLite driver in the version that the tests use, and deletes its sources.
RUN version=$(node -p "require('/build/package.json').devDependencies['better-sqlite3']") \
  && npm install --ignore-scripts --no-audit --no-fund \
    /build/holdfast-*.tgz "better-sqlite3@$version" \
  && rm -rf node_modules/better-sqlite3/deps node_modules/better-sqlite3/src

FROM node:26-bookworm-slim
COPY --from=build /app /app
# A new, empty volume inherits the owner and permissions of /data.
RUN ln -s /app/node_modules/.bin/holdfast /usr/local/bin/holdfast \
  && install -d -o node -g node -m 700 /data
COPY deploy/docker/node.yaml /etc/holdfast/node.yaml
# With these endpoints, commands such as `docker exec NAME holdfast status` connect to this container's node.
ENV NODE_ENV=production \
  HOLDFAST_CONFIG=/etc/holdfast/node.yaml \
  HOLDFAST_ENDPOINTS=127.0.0.1:7400
# The user `node`, by its numeric id, so that Kubernetes can verify `runAsNonRoot`.
USER 1000:1000
VOLUME /data
# 7400 is for nodes and clients, 7401 for probes and metrics.
EXPOSE 7400 7401
STOPSIGNAL SIGTERM
# Checks liveness only. A restart would not help a node whose cluster has no leader.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s --retries=3 \
  CMD ["node", "-e", "fetch('http://127.0.0.1:7401/livez').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"]
# Node.js runs as PID 1, without a shell, so it receives the signal from `docker stop`.
ENTRYPOINT ["holdfast"]
CMD ["serve"]
