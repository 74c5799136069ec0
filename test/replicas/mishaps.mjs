/** Bad releases, crashes and first rollouts, which replicas have to get through without a person. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'holdfast';
import { until } from './listings.mjs';
import { Pods, untilVoters, votersAmong } from './pods.mjs';

const RECOVERY = /this replica replaces the cluster .* Writes that only lost voters had are gone/;
const CRASHES = "process.on('SIGUSR2', () => { throw new Error('bad release'); });";

const assertNoRecovery = ({ log }) => assert.doesNotMatch(log.join(''), RECOVERY);

/** The first step of a deploy of five stops two voters. Then the new release crashes. */
async function rollBackCrashingRelease(scenario) {
  const pods = await Pods.begin(scenario, 'emptyDir');
  const old = await pods.serveMany(5);
  const check = await scenario.writeSteadily({ discover: pods.discover });
  const voters = await untilVoters(old, 3);
  const bad = await pods.serveMany(2, { after: CRASHES });
  await Promise.all(voters.slice(0, 2).map((pod) => pods.remove(pod)));
  assert.equal((await votersAmong(bad)).length, 0, 'new replicas vote in place of older ones');
  await Promise.all(bad.map((pod) => pods.remove(pod, 'SIGUSR2')));
  await pods.serveMany(2);
  assertNoRecovery(scenario);
  return check();
}

/** The successor of a single replica throws right after its start, as with a missing variable. */
async function failSuccessor(scenario) {
  const pods = await Pods.begin(scenario, 'disk');
  await pods.serve();
  const check = await scenario.writeSteadily({ discover: pods.discover });
  const bad = pods.start({ after: "throw new Error('DATABASE_URL is not set');" });
  await bad.exited;
  assert.match(bad.output, /DATABASE_URL is not set/);
  await check();
  await pods.remove(bad);
  return check();
}

/** Writes that only the two had may be lost, so this one is older than their crash. */
async function crashTwoOfThree(scenario) {
  const pods = await Pods.begin(scenario, 'memory');
  const three = await pods.serveMany(3);
  await untilVoters(three, 3);
  const client = await connect({ discover: pods.discover, requestTimeout: '60s' });
  scenario.defer(() => client.close());
  const token = () => client.registry.withLock('job', {}, async (lock) => lock.token);
  await client.registry.put('kept', 'yes');
  const before = await token();
  await client.verify();
  const [survivor, ...lost] = three;
  await Promise.all(lost.map((pod) => pod.kill('SIGKILL')));
  await Promise.all(lost.map(({ host }) => pods.serve({ host })));
  assert.match(survivor.output, RECOVERY);
  assert.equal((await client.registry.get('kept'))?.text(), 'yes');
  assert.ok((await until('a lock is granted', () => token().catch(() => undefined))) > before);
  return 1;
}

/** In a deploy of two, the new replica dies just as an old one gets SIGTERM. */
async function crashBesideHandOver(scenario) {
  const pods = await Pods.begin(scenario, 'emptyDir', 'settings: { voteDelayMs: 15_000 },');
  const [, leaves] = await untilVoters(await pods.serveMany(2), 2);
  const check = await scenario.writeSteadily({ discover: pods.discover });
  const bad = await pods.serve();
  await Promise.all([pods.remove(bad, 'SIGKILL'), pods.remove(leaves)]);
  return check();
}

/** One machine reboots, and a second dies meanwhile. */
async function rebootBesideCrash(scenario) {
  const pods = await Pods.begin(scenario, 'disk');
  const [reboots, dies] = await untilVoters(await pods.serveMany(3), 3);
  const check = await scenario.writeSteadily({ discover: pods.discover });
  assert.equal(await reboots.kill('SIGTERM'), 0);
  await dies.kill('SIGKILL');
  await pods.serve({ host: reboots.host });
  assertNoRecovery(scenario);
  return check();
}

/** The deploy stalls, names the way through, and is rolled back. */
async function changeClusterName(scenario) {
  const pods = await Pods.begin(scenario, 'memory');
  await pods.serve({ replaced: { "clusterName: 'shop',": '' } });
  const check = await scenario.writeSteadily({ discover: pods.discover });
  const named = pods.start();
  const advice = /cannot change clusterName: roll it back.* a backup and the option `restore`/;
  await until('the advice', () => advice.test(named.output));
  // Longer than a closed port blocks a bootstrap.
  await sleep(10_000);
  assert.doesNotMatch(named.output, /listens at/);
  await pods.remove(named, 'SIGKILL');
  return check();
}

/** As with Docker Compose, DNS also lists the old processes, whose port for replicas is closed. */
async function rollOutFirst(scenario) {
  const pods = await Pods.begin(scenario, 'memory');
  const old = [pods.addHost(), pods.addHost(), pods.addHost()];
  const replicas = [await pods.serve()];
  const check = await scenario.writeSteadily({ discover: pods.discover });
  for (const host of old) {
    pods.listed.delete(host);
    if (replicas.length < old.length) replicas.push(await pods.serve());
  }
  await untilVoters(replicas, 3);
  return check();
}

export const MISHAPS = {
  'mishap: a crashing release is rolled back': rollBackCrashingRelease,
  'mishap: the successor of a single replica fails': failSuccessor,
  'mishap: two of three crash': crashTwoOfThree,
  'mishap: a crash beside a hand-over': crashBesideHandOver,
  'mishap: a crash beside a reboot': rebootBesideCrash,
  'mishap: a deploy changes the name': changeClusterName,
  'mishap: the first rollout lists processes without a replica': rollOutFirst,
};
