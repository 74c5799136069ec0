/**
 * `shop.mjs [KEYS]` prints a report on the service's state. With a number, it first writes that many
 * keys, adds jobs, and takes a lock for a session that outlasts the process.
 */
import { createHash } from 'node:crypto';
import { defineStateMachine, Holdfast } from 'holdfast';

const runs = defineStateMachine({
  name: 'runs',
  state: () => ({ count: 0 }),
  apply: (state) => ++state.count,
});
const node = Holdfast.service('shop', {
  machines: { runs },
  registry: { requestTimeout: '1m', sessionTtl: '10m' },
});
const { registry } = node;
await node.start();

const keys = Number(process.argv[2] ?? 0);
for (let first = 0; first < keys; first += 1_000) {
  const put = (_, at) => registry.put(`key/${first + at}`, String(at).padEnd(100, '.'));
  await Promise.all(Array.from({ length: 1_000 }, put));
}
if (keys > 0) {
  for (const mail of ['a', 'b']) await node.jobs.queue('mails').add(mail);
  await registry.lock('held');
}

const hash = createHash('sha256');
let count = 0;
for await (const record of registry.records({ prefix: 'key/' })) {
  hash.update(`${record.key} ${record.version} ${record.modRevision} ${record.text()}\n`);
  count++;
}
const state = {
  count,
  hash: hash.digest('hex'),
  holders: (await registry.lockQueue('held')).map(({ session, token }) => [session, token]),
  jobs: (await node.jobs.list()).map((job) => [job.id, job.state]),
};
const token = await registry.withLock('free', (lock) => lock.token);
const { result: run } = await node.machine(runs).propose('run');
console.log(JSON.stringify({ store: node.status().node.store, state, token, run }));
if (keys > 0) process.exit();
await node.stop();
