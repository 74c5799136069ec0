/**
 * `npm run test:replicas`: deploys a service of real processes under load, with DNS, TLS, closed
 * access and empty disks, while an outside client holds a lock. `-- --long` makes twenty deploys in
 * place of two, and has four times the keys. It bounds how long calls wait while a processor is
 * idle. It takes Linux, where all of 127.0.0.0/8 is loopback.
 *
 * Then it runs the manual's programs through `scenarios.mjs`, for which it installs pm2 from npm.
 * `-- --listings [WORD...]` runs only the scenarios, or those with such a word in their name.
 *
 * `-- --quick` is the short form for CI. It makes one deploy less, and scales to 6 replicas in
 * place of 12.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'holdfast';
import { initReplicas } from '../../dist/src/embed/backends/replica/init.js';
import { until } from '../../dist/test/support/until.js';
import { callSteadily, shared, tally, trust } from './common.mjs';
import { startDns } from './dns.mjs';
import { idleMsWithin } from './idle-time.mjs';
import { Orchestrator } from './orchestrator.mjs';
import { installPm2 } from './pm2.mjs';
import { runScenarios } from './scenarios.mjs';

const IS_LONG = process.argv.includes('--long');
const IS_QUICK = process.argv.includes('--quick');
const WORDS = process.argv.slice(2).filter((one) => !one.startsWith('--'));
const DEPLOYS = IS_LONG ? 20 : IS_QUICK ? 1 : 2;
const SIZES = [3, IS_QUICK ? 6 : 12, 3];
const MAX_WAIT_MS = 1_500;
const MAX_STEP_MS = 120_000;
const KEYS = IS_LONG ? 200_000 : 50_000;
const VALUE = 'v'.repeat(256);

const directory = mkdtempSync(join(tmpdir(), 'holdfast-replicas-'));
const pm2 = installPm2(join(directory, 'pm2'));
// The scenarios that need pm2 report a failure.
pm2.catch(() => undefined);

// Reading these certificates would slow the start of each replica.
delete process.env.NODE_EXTRA_CA_CERTS;

const faults = [];
/** The number of acknowledged writes of each caller. */
const acknowledged = new Map();
let slowestMs = 0;
/** The longest wait of a call that a lack of processors does not explain. */
let stalledMs = 0;
/** A replica that has applied the log up to here counts as a copy of the data. */
let dataIndex = 1;

function noteCall({ caller, count, ms, fault }) {
  if (fault !== undefined) faults.push(`${caller}: ${fault}`);
  if (count === undefined) return;
  acknowledged.set(caller, count);
  slowestMs = Math.max(slowestMs, ms);
  stalledMs = Math.max(stalledMs, Math.min(ms, idleMsWithin(ms)));
}

const service = new Orchestrator(directory, noteCall);
const dns = await startDns(() => service.hosts());
service.discover = Orchestrator.nameAt(dns.address);

const linesWith = (text) => service.log.filter((line) => line.includes(text));
const statuses = () => [...service.pods].flatMap(({ status }) => status ?? []);
const copies = () => statuses().filter(({ appliedIndex }) => appliedIndex >= dataIndex).length;

async function step(name, work) {
  const began = performance.now();
  slowestMs = stalledMs = 0;
  let fewest = copies();
  const counting = setInterval(() => (fewest = Math.min(fewest, copies())), 20);
  const late = sleep(MAX_STEP_MS, undefined, { ref: false }).then(() =>
    assert.fail(`${name} hangs`),
  );
  await Promise.race([work(), late]).finally(() => clearInterval(counting));
  const seconds = ((performance.now() - began) / 1000).toFixed(1);
  console.log(`${name}: ${seconds} s, slowest call ${slowestMs | 0} ms, fewest copies ${fewest}`);
  if (stalledMs > MAX_WAIT_MS) {
    faults.push(`${name}: a call waited ${stalledMs | 0} ms while a processor was idle`);
  }
  if (fewest < 2) faults.push(`${name}: only ${fewest} replicas held the data`);
}

async function killLeader() {
  const leader = () => service.staying.find(({ status }) => status?.isLeader);
  await until('a leader', leader, { withinMs: 120_000, everyMs: 50 });
  await service.stop(leader(), 'SIGKILL');
  await service.start();
}

async function load({ registry }) {
  let next = 0;
  const write = async () => {
    while (next < KEYS) await registry.put(`key/${next++}`, VALUE);
  };
  await Promise.all(Array.from({ length: 200 }, write));
  dataIndex = Math.min(...statuses().map(({ appliedIndex }) => appliedIndex || Infinity));
}

async function init() {
  await until('all wait for init', () => linesWith('holdfast init').length >= service.pods.size, {
    withinMs: MAX_STEP_MS,
  });
  await initReplicas({ endpoints: service.endpoints(), clusterName: 'holdfast', tls: shared });
}

async function run() {
  await Promise.all([service.scaleTo(4), init()]);
  const { discover } = service;
  const admin = await connect({ discover, tls: shared });
  await admin.registry.access.addUser('ops', { roles: ['root'], password: 'secret' });
  await admin.registry.access.enableAuth();
  await admin.close();
  const outside = await connect({ discover, tls: trust, user: 'ops', password: 'secret' });
  const lock = await outside.registry.lock('held');
  const stopping = new AbortController();
  const calling = callSteadily(outside, 'outside', stopping.signal, noteCall);

  for (let deploy = 1; deploy <= DEPLOYS; deploy++) {
    const surge = deploy % 2 === 0 ? 1 : 0.25;
    await step(`deploy ${deploy}, surge ${100 * surge}%`, () => service.deploy(surge));
  }
  for (const count of SIZES) await step(`scale to ${count}`, () => service.scaleTo(count));
  await step('the leader is killed', killLeader);
  await load(outside);
  await step(`deploy with ${KEYS} keys, surge 100%`, () => service.deploy(1));

  stopping.abort();
  await calling;
  const before = new Map(acknowledged);
  const counted = await outside.machine(tally).query();
  for (const [caller, count] of before)
    assert.ok(counted[caller] >= count, `${caller} lost writes`);
  assert.equal(await outside.registry.count({ prefix: 'key/' }), KEYS);
  assert.equal(lock.signal.aborted, false, 'the lock was lost');
  await lock.unlock();
  await outside.close();
  assert.deepEqual(faults, []);
  assert.equal(linesWith('begins the cluster').length, 1);
  const writes = [...before.values()].reduce((sum, count) => sum + count);
  console.log(`ok: ${writes} writes of ${before.size} callers, none lost and none failed`);
}

try {
  if (!process.argv.includes('--listings')) await run();
  await service.killAll();
} catch (error) {
  writeFileSync(join(directory, 'log'), service.log.join('\n'));
  console.error(error, faults, `\nThe replicas' log is in ${join(directory, 'log')}`);
  await service.killAll();
  process.exit(1);
}
dns.close();
const choice = { isLong: IS_LONG, words: WORDS };
if (!(await runScenarios({ ...choice, pm2, logs: directory }))) process.exit(1);
await pm2.catch(() => undefined);
rmSync(directory, { recursive: true });
