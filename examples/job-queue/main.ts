/**
 * A job queue on three nodes that keep their data in files. Clients add mails, and the node that
 * leads sends them. Meanwhile the nodes are upgraded, one after another.
 *
 *     npm run example job-queue
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { compare, connect, FileLogStore, Holdfast, op } from 'holdfast';
import { jobsOf, type Job } from './jobs.ts';

const COUNT = 60;
const port = Number(process.env['PORT'] ?? 7461);
const peers = { a: `127.0.0.1:${port}`, b: `127.0.0.1:${port + 1}`, c: `127.0.0.1:${port + 2}` };
const directory = await mkdtemp(join(tmpdir(), 'holdfast-jobs-'));

/** A stand-in for your work. Returns the reason if it fails. */
function send({ task, attempt }: Job): string | undefined {
  if (task.endsWith('50')) return 'no such address';
  return task.endsWith('5') && attempt === 1 ? 'the mail server is busy' : undefined;
}

async function start(id: keyof typeof peers, version: 1 | 2) {
  const jobs = jobsOf(version);
  const store = new FileLogStore({ path: join(directory, id) });
  // By default a cluster waits for a minute before it activates a new version.
  const settings = { levelDelayMs: 500 };
  const node = await Holdfast.start({ id, peers, store, settings, machines: { jobs } });
  const queue = node.machine(jobs);
  // Called on the leader. If it stops before it could report, the next leader does the job again.
  void queue.effects((job) => {
    const reason = send(job);
    return queue.propose(
      reason === undefined ? { type: 'done', job } : { type: 'failed', job, reason },
    );
  });
  return node;
}

/** Any number of these may run, also in other processes: each mail is added once. */
async function addMails(name: string): Promise<void> {
  await using client = await connect({ endpoints: Object.values(peers) });
  const queue = client.machine(jobsOf(1));
  await using lock = await client.registry.acquire('adding');
  const before = Number((await client.registry.get('added'))?.text() ?? 0);
  for (let i = before + 1; i <= COUNT; i++) {
    // Both changes happen or neither, and only while the lock is held with this fencing token.
    const added = await client.registry
      .txn()
      .if(compare.held(lock))
      .then(await queue.op({ type: 'add', task: `mail ${i}` }), op.put('added', `${i}`))
      .commit();
    if (!added.succeeded) throw new Error(`${name} has lost the lock`);
  }
  console.log(`${name} has added ${COUNT - before} mails, with the token ${lock.token}`);
}

const nodes = await Promise.all([start('a', 1), start('b', 1), start('c', 1)]);
await using client = await connect({ endpoints: Object.values(peers) });
const queue = client.machine(jobsOf(2));

const { revision } = await queue.read();
const adding = Promise.all([addMails('first'), addMails('second')]);
for (const [i, id] of (['a', 'b', 'c'] as const).entries()) {
  await nodes[i]!.stop();
  nodes[i] = await start(id, 2);
  console.log(`${id} has version 2 of the queue`);
}
while (nodes[0].status().machines?.[0]?.version !== 2) await sleep(50);
await adding;
await queue.propose({ type: 'add', task: 'mail 150' });

const ends = { done: 0, 'given up': 0 };
for await (const { event } of queue.watch({ from: revision + 1 })) {
  ends[event.end] += 1;
  if (ends.done + ends['given up'] > COUNT) break;
}
const open = (await client.registry.get('jobs/open'))?.text();
const { reasons } = await queue.query();
console.log(`mails sent: ${ends.done}, given up: ${ends['given up']}, open: ${open}`);
console.log(`version 2 knows why: ${reasons.map((one) => one.join(': ')).join('; ')}`);
await Promise.all(nodes.map((node) => node.stop()));
await rm(directory, { recursive: true });
