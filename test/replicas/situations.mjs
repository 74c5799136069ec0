/** First deploys, restarts and lost disks of a service. A person types what the replicas print. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'holdfast';
import { until } from './listings.mjs';
import { Pods, untilVoters } from './pods.mjs';

const killAll = (pods, signal) => Promise.all(pods.map((pod) => pod.kill(signal)));
const writeBriefly = ({ registry }) => registry.put('early', '', { timeout: '1s' });

function assertWaiting(pods) {
  for (const { output, hasEnded } of pods)
    assert.ok(!hasEnded && !/^listens at/m.test(output), output);
}

/** Runs a function with a new client, which can reach any cluster. */
async function withClient(pods, work) {
  const options = { ...pods.client, requestTimeout: '60s' };
  const client = await until('a client connects', () => connect(options).catch(() => undefined));
  return work(client).finally(() => client.close());
}

/** Three voters under steady writes. An unused storage of backups needs no `init`. */
async function establish(scenario, variables = {}) {
  const pods = await Pods.ofService(scenario, variables);
  const three = await (variables.HOLDFAST_BACKUPS ? pods.serveMany(3) : pods.serveFirst(3));
  await untilVoters(three, 3);
  return { pods, three, check: await scenario.writeSteadily(pods.client) };
}

/** DNS also lists old processes without a replica. Each start waits for the one before. */
async function deployOneAtATime(scenario) {
  const pods = await Pods.ofService(scenario);
  const old = [pods.addHost(), pods.addHost(), pods.addHost()];
  const replicas = await pods.serveFirst(1);
  await assert.rejects(withClient(pods, writeBriefly), /no write before it has 3 voters/);
  for (const host of old) {
    pods.listed.delete(host);
    if (replicas.length < old.length) replicas.push(await pods.serve());
  }
  const check = await scenario.writeSteadily(pods.client);
  const again = await scenario.holdfast(await scenario.advised('init', replicas), pods.variables);
  assert.equal(again.code, 1);
  assert.match(again.output, /Nothing was changed/);
  return check();
}

/** After two orderly stops, the third replica must not acknowledge a write alone. */
async function rollAndReboot(scenario) {
  const { pods, three, check } = await establish(scenario);
  for (const [at, old] of three.entries()) {
    assert.equal(await old.kill('SIGTERM'), 0);
    three[at] = await pods.serve({ host: old.host });
  }
  await check();
  assert.doesNotMatch(scenario.log.join(''), /the client: /, 'a write has failed');
  const [first, second, third] = three;
  await withClient(pods, async ({ registry }) => {
    for (const pod of [first, second]) assert.equal(await pod.kill('SIGTERM'), 0);
    await assert.rejects(registry.put('alone', '', { timeout: '3s' }));
  });
  await pods.loseDisks([third]);
  pods.restart([first, second]);
  return check();
}

/** All crash, and later all stop in order. Two disks suffice each time. */
async function restartAll(scenario) {
  const { pods, three, check } = await establish(scenario);
  await killAll(three, 'SIGKILL');
  const two = await pods.listening(pods.restart(three.slice(1)));
  for (const { output } of two) assert.doesNotMatch(output, /not ready after .*not replicated/);
  await check();
  const running = [...two, await pods.serve({ host: three[0].host })];
  assert.deepEqual(await killAll(running, 'SIGTERM'), [0, 0, 0]);
  pods.restart(running.slice(1));
  return check();
}

/** The replacement must have been filled, since it then makes the majority. */
async function loseOneDisk(scenario) {
  const { pods, three, check } = await establish(scenario);
  const [lost, ...others] = three;
  await pods.loseDisks([lost]);
  await check();
  await untilVoters([...others, await pods.serve({ host: lost.host })], 3);
  await pods.loseDisks([others[0]]);
  return check();
}

/** Writes that only the two had may be lost, so all replicas have this one. */
async function loseTwoDisks(scenario) {
  const pods = await Pods.ofService(scenario);
  const [survivor, ...lost] = await untilVoters(await pods.serveFirst(3), 3);
  return withClient(pods, async (client) => {
    const token = () => client.registry.withLock('job', {}, async (lock) => lock.token);
    await client.registry.put('kept', 'yes');
    const before = await token();
    await client.verify();
    await pods.loseDisks(lost);
    const empty = pods.restart(lost);
    const report = await scenario.follow('recover', [survivor], pods.variables);
    assertWaiting(empty);
    const words = [
      ...(await scenario.advised('recover', [survivor])),
      ...report.match(/--abandon \S+$/m)[0].split(' '),
    ];
    assert.equal((await scenario.holdfast(words, pods.variables)).code, 0);
    await pods.listening(empty);
    assert.match(survivor.output, /Writes that only lost voters had are gone/);
    assert.equal((await client.registry.get('kept'))?.text(), 'yes');
    assert.ok((await until('a lock is granted', () => token().catch(() => undefined))) > before);
    return 1;
  });
}

/** A final backup has every write. After a crash, only a person may accept the newest backup. */
async function loseAllWithBackups(scenario) {
  const HOLDFAST_BACKUPS = join(scenario.directory, 'backups');
  const { pods, three, check } = await establish(scenario, { HOLDFAST_BACKUPS });
  const saved = await check();
  await pods.loseDisks(three, 'SIGTERM');
  const next = await pods.listening(pods.restart(three));
  const writes = await check();
  await pods.loseDisks(next);
  const empty = pods.restart(next);
  await scenario.advised('snapshot revert', empty);
  assertWaiting(empty);
  await scenario.follow('snapshot revert', empty, pods.variables);
  await pods.listening(empty);
  await withClient(pods, async ({ registry }) => {
    assert.ok((await registry.count({ prefix: 'key/' })) >= saved);
    await registry.put('later', '');
  });
  return writes;
}

async function loseAllWithoutBackups(scenario) {
  const pods = await Pods.ofService(scenario);
  const file = join(scenario.directory, 'saved.hfb');
  const read = () => withClient(pods, async ({ registry }) => (await registry.get('kept'))?.text());
  let three = await pods.serveFirst(3);
  await withClient(pods, ({ registry }) => registry.put('kept', 'yes'));
  assert.equal((await scenario.holdfast(['snapshot', 'save', file], pods.variables)).code, 0);
  for (const restores of [false, true]) {
    await pods.loseDisks(three);
    if (restores) pods.variables.HOLDFAST_RESTORE = file;
    three = pods.restart(three);
    await scenario.advised('init', three);
    assertWaiting(three);
    await scenario.follow('init', three, pods.variables);
    await pods.listening(three);
    assert.equal(await read(), restores ? 'yes' : undefined);
  }
  scenario.bootstraps = 3;
  return 1;
}

/** Discovery hides the disks from an empty replica, in the deploy that adds the backups. */
async function addBackupsBesideEmptyDisk(scenario) {
  const { pods, three, check } = await establish(scenario);
  const [lost, ...kept] = three;
  await killAll(kept, 'SIGKILL');
  await pods.loseDisks([lost]);
  for (const { host } of kept) pods.listed.delete(host);
  const backups = join(scenario.directory, 'backups');
  pods.variables.HOLDFAST_BACKUPS = backups;
  const empty = await pods.serve({ host: lost.host });
  for (const { host } of kept) pods.listed.add(host);
  const [returned] = await pods.listening(pods.restart(kept));
  await until('the empty cluster ends', () => /discovery had hidden/.test(empty.output));
  assert.doesNotMatch(empty.output, /saved the backup/);
  await until('the cluster saves', () => readdirSync(backups).some((one) => one.includes('.hfb')));
  assert.ok(!returned.hasEnded, returned.output);
  scenario.bootstraps = 2;
  return check();
}

export const SITUATIONS = {
  '[DURABLE-2] situation: a first deploy starts one replica at a time': deployOneAtATime,
  '[DURABLE-4] situation: a rolling deploy on the same disks, and two reboots': rollAndReboot,
  '[DURABLE-4] situation: all restart, and the service scales to zero': restartAll,
  '[DURABLE-4] situation: one disk is lost': loseOneDisk,
  '[DURABLE-3] situation: two disks are lost': loseTwoDisks,
  '[DURABLE-2] [DURABLE-3] situation: all disks are lost, with backups': loseAllWithBackups,
  '[DURABLE-2] situation: all disks are lost, without backups': loseAllWithoutBackups,
  '[DURABLE-2] situation: backups are added while discovery hides the disks':
    addBackupsBesideEmptyDisk,
};
