/**
 * Tries the image as one node, and as the three nodes of `deploy/kubernetes`. Runs in a network of
 * its own, which has nothing but loopback addresses. `main.mjs` starts it.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { chownSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../dist/src/client/index.js';
import { until } from '../../dist/test/support/until.js';
import { Container } from './container.mjs';
import { run } from './image.mjs';

const directory = resolve(process.argv[2]);
const image = JSON.parse(readFileSync(join(directory, 'image.json'), 'utf8'));
const [userId, groupId] = image.user.split(':').map(Number);
const secret = randomBytes(32).toString('hex');
const LONGEST_MS = 60_000;
const PATIENCE = { withinMs: LONGEST_MS, everyMs: 100 };
/** The default grace period of `docker stop`. */
const GRACE_MS = 10_000;

run('ip', ['link', 'set', 'lo', 'up']);
const hosts = join(directory, 'hosts');
writeFileSync(hosts, '');
run('mount', ['--bind', hosts, '/etc/hosts']);

const running = new Set();
function start({ env, ...settings }) {
  const container = new Container(image, { env: { HOLDFAST_SECRET: secret, ...env }, ...settings });
  running.add(container);
  return container;
}
process.on('exit', () => running.forEach((one) => one.destroy()));

/** A new volume, with the owner that an engine gives it. */
function volume() {
  const folder = mkdtempSync(join(directory, 'volume-'));
  chownSync(folder, userId, groupId);
  return folder;
}

async function statusOf(address, path, headers = {}) {
  const response = await fetch(`http://${address}:7401${path}`, { headers }).catch(() => undefined);
  return response?.status;
}

/** Ends it as an engine does. */
async function stop(container) {
  const began = Date.now();
  container.signal(image.signal);
  const code = await Promise.race([container.exited, sleep(GRACE_MS, 'still running')]);
  assert.equal(code, 0, container.log);
  running.delete(container);
  return Date.now() - began;
}

test('the image does not start without a secret', async () => {
  const env = { HOLDFAST_ID: 'a', HOLDFAST_ADVERTISE: '127.0.0.1:7400', HOLDFAST_SECRET: '' };
  const node = start({ env, mounts: [`${volume()}:/data`] });
  assert.equal(await node.exited, 2, node.log);
  assert.match(node.log, /HOLDFAST_SECRET/);
});

test('the image serves as process 1, without root and on a read-only root', async () => {
  const mounts = [`${volume()}:/data`];
  const node = start({ env: { HOLDFAST_ID: 'a', HOLDFAST_ADVERTISE: '127.0.0.1:7400' }, mounts });
  await until(
    'the node is ready',
    async () => (await statusOf('127.0.0.1', '/readyz')) === 200,
    PATIENCE,
  );
  const status = readFileSync(`/proc/${node.pid}/status`, 'utf8');
  assert.match(status, /^NSpid:\t\d+\t1$/m);
  assert.match(status, /^Uid:\t1000\t/m);
  assert.match(status, /^CapEff:\t0+$/m);
  for (const command of [image.healthcheck, ['holdfast', 'put', 'greeting', 'hello']]) {
    const other = start({ command });
    assert.equal(await other.exited, 0, other.log);
  }
  const token = start({ command: ['holdfast', 'metrics-token'] });
  assert.equal(await token.exited, 0, token.log);
  const authorization = `Bearer ${token.log.trim()}`;
  assert.equal(await statusOf('127.0.0.1', '/metrics', { authorization }), 200);
  assert.equal(await statusOf('127.0.0.1', '/metrics'), 401);
  await stop(node);
  const check = start({ command: image.healthcheck });
  assert.equal(await check.exited, 1, 'the health check finds out that no node answers');
});

test('a node that waits for its peers is alive, not ready, and can be stopped', async () => {
  const env = { HOLDFAST_ID: 'a', HOLDFAST_PEERS: 'a=127.0.0.1:7400,b=b:7400,c=c:7400' };
  const node = start({ env, mounts: [`${volume()}:/data`] });
  await until(
    'the node lives',
    async () => (await statusOf('127.0.0.1', '/livez')) === 200,
    PATIENCE,
  );
  assert.equal(await statusOf('127.0.0.1', '/readyz'), 503);
  await stop(node);
});

/** The pods of `deploy/kubernetes`. An address stands for a pod's own network. */
class Pods {
  #pods = new Map();
  #volumes = new Map();
  #names = new Map();
  #config = join(directory, 'config');

  constructor() {
    mkdirSync(this.#config);
    writeFileSync(join(this.#config, 'node.yaml'), readFileSync('deploy/kubernetes/node.yaml'));
  }

  start(id, address) {
    if (!this.#volumes.has(id)) this.#volumes.set(id, volume());
    const pod = start({
      env: {
        HOLDFAST_ID: id,
        HOLDFAST_LISTEN: `${address}:7400`,
        HOLDFAST_HTTP: `http://${address}:7401`,
      },
      mounts: [
        `${this.#volumes.get(id)}:/data`,
        `${this.#config}:/etc/holdfast`,
        `${hosts}:/etc/hosts`,
      ],
    });
    this.#pods.set(id, { pod, address });
  }

  /** Sets a pod's DNS record; without an address the name is unknown. */
  name(id, address) {
    this.#names.set(id, address);
    const lines = [...this.#names].filter(([, known]) => known !== undefined);
    const text = lines.map(([one, at]) => `${at} ${one}.holdfast-nodes.holdfast.svc\n`).join('');
    writeFileSync(hosts, text);
  }

  async stop(id) {
    this.name(id, undefined);
    return await stop(this.#pods.get(id).pod);
  }

  async ready(id) {
    const { pod, address } = this.#pods.get(id);
    await until(
      `${id} is ready`,
      async () => (await statusOf(address, '/readyz')) === 200,
      PATIENCE,
    ).catch((error) => {
      throw new Error(`${error.message}\n${pod.log}`);
    });
  }
}

/** Writes one key after the other, until it is stopped. */
async function load(registry, ending) {
  const written = [];
  let longestMs = 0;
  for (let i = 0; !ending.aborted; i++) {
    const began = Date.now();
    await registry.put(`load/${i}`, String(i));
    longestMs = Math.max(longestMs, Date.now() - began);
    written.push(i);
    await sleep(5);
  }
  return { written, longestMs };
}

test('pods whose names resolve late and whose addresses change lose no write', async (t) => {
  const ids = ['holdfast-0', 'holdfast-1', 'holdfast-2'];
  const pods = new Pods();
  ids.forEach((id, i) => pods.start(id, `127.0.1.${i}`));
  await sleep(3_000);
  for (const [i, id] of ids.entries()) {
    pods.name(id, `127.0.1.${i}`);
    await sleep(500);
  }
  for (const id of ids) await pods.ready(id);

  const endpoints = ids.map((id) => `${id}.holdfast-nodes.holdfast.svc:7400`);
  const client = await connect({ endpoints, secret, requestTimeout: LONGEST_MS });
  const ending = new AbortController();
  const loaded = load(client.registry, ending.signal);
  // The order in which a StatefulSet replaces its pods.
  for (const [i, id] of [...ids.entries()].toReversed()) {
    const tookMs = await pods.stop(id);
    await sleep(1_000);
    pods.start(id, `127.0.2.${i}`);
    await sleep(1_000);
    pods.name(id, `127.0.2.${i}`);
    await pods.ready(id);
    t.diagnostic(`${id} stopped in ${tookMs} ms and is ready again`);
    await sleep(1_000);
  }
  ending.abort();
  const { written, longestMs } = await loaded;
  t.diagnostic(`${written.length} writes, the slowest took ${longestMs} ms`);
  assert.ok(longestMs < 10_000, `a write took ${longestMs} ms`);

  // All at once, and each pod gets the address that another one had.
  await Promise.all(ids.map((id) => pods.stop(id)));
  const addressOf = (i) => `127.0.2.${(i + 1) % ids.length}`;
  ids.forEach((id, i) => pods.start(id, addressOf(i)));
  ids.forEach((id, i) => pods.name(id, addressOf(i)));
  for (const id of ids) await pods.ready(id);
  const kept = new Set();
  for await (const { key } of client.registry.records({ prefix: 'load/' })) kept.add(key);
  assert.deepEqual(
    written.filter((i) => !kept.has(`load/${i}`)),
    [],
  );
  await client.close();
  await Promise.all(ids.map((id) => pods.stop(id)));
});
