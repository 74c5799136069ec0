/** The rows of docs/reference/hosts.md, with the defaults that each host documents. */
import { randomBytes } from 'node:crypto';

const SECRET = { HOLDFAST_SECRET: randomBytes(32).toString('hex') };
/** `/run/volume` and `/run/bucket` outlast the containers. */
const SAVED = { ...SECRET, HOLDFAST_DISCOVER: 'local', HOLDFAST_BACKUPS: '/run/bucket' };
const BUCKET = { ...SAVED, HOLDFAST_MAY_LOSE_DATA: 'true' };
const VOLUME = { ...SAVED, HOLDFAST_DATA: '/run/volume' };
const DISCOVER = { ...SAVED, HOLDFAST_DISCOVER: 'dns:shop.internal:7400' };
/** Each host has its own `/run/disk`. */
export const REPLICAS = { ...DISCOVER, HOLDFAST_DATA: '/run/disk' };
const MEMORY = { ...DISCOVER, HOLDFAST_MAY_LOSE_DATA: 'true' };
const FEW = { HOLDFAST_VOTERS: '1' };
export const ONE_IN_MEMORY = { ...MEMORY, ...FEW };
const CLIENTS = { ...SECRET, HOLDFAST_ENDPOINTS: 'shop.internal:7400' };

const DOCKER = { graceMs: 10_000 };
const COMPOSE_REPLICAS = { variables: MEMORY, size: 3, deploy: 'stopFirst' };
const FLY = { signs: { FLY_MACHINE_ID: '1' }, graceMs: 5_000, signal: 'SIGINT', dns: 'ipv6' };
const RAILWAY = { signs: { RAILWAY_REPLICA_ID: '1' }, graceMs: 0, dns: 'ipv6' };
const RAISED_GRACE = {
  signs: { ...RAILWAY.signs, RAILWAY_DEPLOYMENT_DRAINING_SECONDS: '30' },
  graceMs: 30_000,
};
const RENDER = { signs: { RENDER_SERVICE_ID: '1' }, graceMs: 30_000 };
const HEROKU = { signs: { DYNO: 'web.1' }, graceMs: 30_000 };
const ECS = { signs: { ECS_CONTAINER_METADATA_URI_V4: 'set' }, graceMs: 30_000, dns: 'healthy' };
const CLOUD_RUN = { signs: { K_SERVICE: 'shop' }, graceMs: 10_000 };

/** `deploy` names a function in `deploys.mjs`. */
export const KINDS = {
  'Compose, web and worker': { ...DOCKER, variables: VOLUME, size: 2, deploy: 'stopFirst' },
  '[DURABLE-3] Compose, replicas in memory': { ...DOCKER, ...COMPOSE_REPLICAS, killsAll: true },
  "Compose, the manual's file": {
    variables: VOLUME,
    size: 3,
    deploy: 'stopFirst',
    graceMs: 30_000,
  },
  'Kamal, one': { ...DOCKER, variables: VOLUME, size: 1, deploy: 'overlap' },
  'Kamal, several': { ...DOCKER, variables: VOLUME, size: 2, deploy: 'overlap' },
  'Fly.io, one': { ...FLY, variables: VOLUME, size: 1, deploy: 'inPlace' },
  'Fly.io, two': { ...FLY, variables: { ...REPLICAS, ...FEW }, size: 2, deploy: 'inPlace' },
  'Fly.io, three': { ...FLY, variables: REPLICAS, size: 3, deploy: 'inPlace' },
  'Railway, one': { ...RAILWAY, variables: VOLUME, size: 1, deploy: 'stopFirst' },
  'Railway, several': {
    ...RAILWAY,
    ...RAISED_GRACE,
    variables: MEMORY,
    size: 3,
    deploy: 'overlap',
  },
  'Render, one': { ...RENDER, variables: VOLUME, size: 1, deploy: 'stopFirst' },
  'Render, several': { ...RENDER, variables: MEMORY, size: 3, deploy: 'overlap' },
  'Heroku, one': { ...HEROKU, variables: BUCKET, size: 1, deploy: 'stopFirst' },
  'Heroku, several': { ...HEROKU, variables: CLIENTS, size: 2, deploy: 'stopFirst' },
  'ECS, one': { ...ECS, variables: ONE_IN_MEMORY, size: 1, deploy: 'overlap' },
  'ECS, several': { ...ECS, variables: MEMORY, size: 3, deploy: 'overlap' },
  'Cloud Run': { ...CLOUD_RUN, variables: CLIENTS, size: 2, deploy: 'overlap' },
};
