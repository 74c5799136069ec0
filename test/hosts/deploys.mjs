/** Deploys three times as one kind of host does, under load and during a long job. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../dist/test/support/until.js';
import { ONE_IN_MEMORY } from './kinds.mjs';
import { Load } from './load.mjs';
import { Container, containers, followAdvice, PATIENCE, say } from './platform.mjs';

const DEPLOYS = 3;
const LEAST_GRACE_MS = 5_000;

/** Each replaces the old containers, and resolves to the new ones. */
const STRATEGIES = {
  async stopFirst(old, start, stop) {
    await stop(old);
    return await Promise.all(old.map(() => start()));
  },
  async overlap(old, start, stop) {
    const next = await Promise.all(old.map(() => start()));
    await stop(old);
    return next;
  },
  async inPlace(old, start, stop) {
    const next = [];
    for (const one of old) {
      await stop([one]);
      next.push(await start(one.host));
    }
    return next;
  },
};

export async function deployRepeatedly(kind) {
  const { variables, signs, size, deploy, graceMs, signal, killsAll } = kind;
  if ('HOLDFAST_ENDPOINTS' in variables) await new Container(ONE_IN_MEMORY).ready();
  const load = new Load();
  const keepsWrites = graceMs >= LEAST_GRACE_MS || 'HOLDFAST_DATA' in variables;
  const start = (host) => new Container({ ...variables, ...signs }, { host }).ready();
  const stop = async (old) => {
    for (const one of old) one.call('/slow').catch(() => undefined);
    await sleep(200);
    if (keepsWrites) load.require();
    await Promise.all(old.map((one) => one.stop(graceMs, signal)));
  };
  let serving = await Promise.all(Array.from({ length: size }, () => start()));
  await load.check(serving);
  for (let round = 1; round <= (killsAll ? 1 : DEPLOYS); round++) {
    await serving[0].call(`/export/${round}`);
    const hasBegun = () => containers.some(({ log }) => log.includes(`exports ${round}`));
    await until('the job begins', hasBegun, PATIENCE);
    await sleep(2_000);
    const beganMs = performance.now();
    // The kill of all replicas leaves no final backup, so the next ones need a person.
    const reverting = killsAll && followAdvice('snapshot revert', variables);
    [serving] = await Promise.all([STRATEGIES[deploy](serving, start, stop), reverting]);
    const kept = await load.check(serving);
    assert.ok(kept > 0 || !keepsWrites, 'no write was acknowledged');
    const seconds = Math.round((performance.now() - beganMs) / 1_000);
    say(`deploy ${round} took ${seconds} s, and has kept ${kept} required writes`);
    const logs = serving.map(({ log }) => log).join();
    if (graceMs === 0) assert.match(logs, /without a hand-over, so locks/);
    if (!killsAll) assert.doesNotMatch(logs, /this replica waits: .*`holdfast/);
  }
}
