/** `holdfast/client`, options of a connection, errors. */
import {
  branches,
  codecs,
  compare,
  connect,
  HoldfastError,
  op,
  parseDuration,
  statusOf,
  systemClientEnvironment,
} from 'holdfast';
import * as clientEntry from 'holdfast/client';
import { check, deepEqual, equal, match, ok, refused } from '../checks.mjs';
import { end, listen, nowhere } from './registries.mjs';

await check('holdfast/client is part of holdfast', async () => {
  equal(clientEntry.connect, connect);
  equal(clientEntry.HoldfastError, HoldfastError);
  equal(clientEntry.compare, compare);
  equal(clientEntry.op, op);
  equal(clientEntry.codecs, codecs);
  equal(clientEntry.branches, branches);
  equal(clientEntry.parseDuration, parseDuration);
  equal(clientEntry.statusOf, statusOf);
  equal(clientEntry.systemClientEnvironment, systemClientEnvironment);
});

await check('durations, errors, environment', async () => {
  deepEqual(
    [250, '250ms', '10s', '5m', '2h', '1d'].map((one) => parseDuration(one)),
    [250, 250, 10_000, 300_000, 7_200_000, 86_400_000],
  );
  const error = await refused('invalid-argument', async () => parseDuration('soon', 'ttl'));
  match(error.message, /ttl/);
  const made = new HoldfastError('locked', 'why', {
    outcome: 'unknown',
    leader: 'b',
    resumeFrom: 4,
    issues: [{ path: ['a', 0], message: 'no' }],
    cause: error,
  });
  ok(made instanceof Error && made instanceof HoldfastError);
  deepEqual(
    [
      made.code,
      made.message,
      made.outcome,
      made.leader,
      made.resumeFrom,
      made.issues.length,
      made.cause,
    ],
    ['locked', 'why', 'unknown', 'b', 4, 1, error],
  );
  equal(new HoldfastError('closed', '').outcome, 'not-applied');
  ok(systemClientEnvironment.now() > 0);
  const dice = systemClientEnvironment.random();
  ok(dice >= 0 && dice < 1);
  await new Promise((resolve) => systemClientEnvironment.setTimer(1, resolve));
  systemClientEnvironment.setTimer(1, () => process.exit(9))();
});

await check('connect and registry options', async () => {
  const [seen] = await statusOf({ endpoints: [listen] });
  const { clusterId, clusterName } = seen.status;
  const tuned = await connect({
    endpoints: [listen],
    clusterName,
    clusterId,
    requestTimeout: '3s',
    defaultTtl: '1h',
    sessionTtl: '7s',
    exactlyOnce: false,
    maxInFlight: 2,
  });
  ok((await tuned.registry.put('opt/a', '1')).untilClusterTime > 0);
  equal((await tuned.registry.put('opt/b', '1', { persist: true })).untilClusterTime, undefined);
  equal((await tuned.registry.openSession()).ttlMs, 7000);
  const three = [1, 2, 3].map((one) => tuned.registry.get(`opt/${one}`));
  const settled = await Promise.allSettled(three);
  equal(settled.filter(({ reason }) => reason?.code === 'overloaded').length, 1);
  await tuned.registry.close();
  await refused('closed', () => tuned.registry.get('opt/a'));
  await tuned.close();
  await refused('wrong-cluster', () => connect({ endpoints: [listen], clusterName: 'other' }));
  await refused('wrong-cluster', () => connect({ endpoints: [listen], clusterId: 'other' }));
  await refused('invalid-argument', () => connect({ endpoints: [] }));
  await refused('connection-lost', () => connect({ endpoints: [nowhere], requestTimeout: 300 }));
});

await check('a client disposes of itself', async () => {
  const short = await connect({ endpoints: [listen] });
  await short.registry.put('short', '1');
  await short[Symbol.asyncDispose]();
  await refused('closed', () => short.registry.get('short'));
});

await end();
