/** Bad releases and crashes, which replicas have to get through without a person. */
import assert from 'node:assert/strict';
import { until } from './listings.mjs';
import { Pods, untilVoters, votersAmong } from './pods.mjs';

const CRASHES = "process.on('SIGUSR2', () => { throw new Error('bad release'); });";

/** The first step of a deploy of five stops two voters. Then the new release crashes. */
async function rollBackCrashingRelease(scenario) {
  const pods = await Pods.begin(scenario, 'disk');
  const old = await pods.serveFirst(5);
  const check = await scenario.writeSteadily({ discover: pods.discover });
  const voters = await untilVoters(old, 3);
  const bad = await pods.serveMany(2, { after: CRASHES });
  await Promise.all(voters.slice(0, 2).map((pod) => pods.remove(pod)));
  assert.equal((await votersAmong(bad)).length, 0, 'new replicas vote in place of older ones');
  await Promise.all(bad.map((pod) => pods.remove(pod, 'SIGUSR2')));
  await pods.serveMany(2);
  return check();
}

/** The successor of a single replica throws right after its start, as with a missing variable. */
async function failSuccessor(scenario) {
  const pods = await Pods.begin(scenario, 'disk', 'voters: 1,');
  await pods.serveFirst(1);
  const check = await scenario.writeSteadily({ discover: pods.discover });
  const bad = pods.start({ after: "throw new Error('DATABASE_URL is not set');" });
  await bad.exited;
  assert.match(bad.output, /DATABASE_URL is not set/);
  await check();
  await pods.remove(bad);
  return check();
}

/** In a deploy of two, the new replica dies just as the voter gets SIGTERM. */
async function crashBesideHandOver(scenario) {
  const pods = await Pods.begin(scenario, 'disk', 'voters: 1,');
  const [leaves] = await untilVoters(await pods.serveFirst(2), 1);
  const check = await scenario.writeSteadily({ discover: pods.discover });
  const bad = await pods.serve();
  await Promise.all([pods.remove(bad, 'SIGKILL'), pods.remove(leaves)]);
  return check();
}

/** One machine reboots, and a second dies meanwhile. */
async function rebootBesideCrash(scenario) {
  const pods = await Pods.begin(scenario, 'disk');
  const [reboots, dies] = await untilVoters(await pods.serveFirst(3), 3);
  const check = await scenario.writeSteadily({ discover: pods.discover });
  assert.equal(await reboots.kill('SIGTERM'), 0);
  await dies.kill('SIGKILL');
  await pods.serve({ host: reboots.host });
  return check();
}

/** The deploy stalls, names the way through, and is rolled back. */
async function changeClusterName(scenario) {
  const pods = await Pods.begin(scenario, 'memory', 'voters: 1,');
  await pods.serveFirst(1, { replaced: { "clusterName: 'shop',": '' } });
  const check = await scenario.writeSteadily({ discover: pods.discover });
  const named = pods.start();
  const advice = /cannot change clusterName: roll it back.* a backup and the option `restore`/;
  await until('the advice', () => advice.test(named.output));
  assert.doesNotMatch(named.output, /listens at|holdfast init/);
  await pods.remove(named, 'SIGKILL');
  return check();
}

export const MISHAPS = {
  'mishap: a crashing release is rolled back': rollBackCrashingRelease,
  'mishap: the successor of a single replica fails': failSuccessor,
  'mishap: a crash beside a hand-over': crashBesideHandOver,
  'mishap: a crash beside a reboot': rebootBesideCrash,
  'mishap: a deploy changes the name': changeClusterName,
};
