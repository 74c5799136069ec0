/**
 * The queue under faults: what clients do with it, and what has to be true at any moment.
 *
 *     npx jepsen-lite simulate --machine dist/examples/job-queue/jobs-test.js --seeds 1..5
 *     npx jepsen-lite real --machine dist/examples/job-queue/jobs-test.js --time 20s
 */
import { op } from 'holdfast';
import type { ClusterClient, ClusterTest } from 'holdfast/jepsen-lite';
import { jobsOf, type Job } from './jobs.ts';

const jobs = jobsOf(2);

/** A stand-in for your work. A job's task is the number of its attempts that fail, up to three. */
function perform(job: Job) {
  if (job.attempt > Number(job.task)) return { type: 'done', job } as const;
  return { type: 'failed', job, reason: 'busy' } as const;
}

/** Adds a job and a key atomically, so the keys count the jobs even if calls fail. */
async function add({ invoke, machine, registry, random }: ClusterClient, key: string) {
  const task = `${Math.floor(4 * random())}`;
  await invoke('add', { key, value: task }, async () => {
    const job = await machine(jobs).op({ type: 'add', task });
    return registry.txn().then(job, op.put(key, task)).commit();
  });
}

/** Reads the queue and the keys as they were at one revision. */
async function look({ machine, registry }: ClusterClient) {
  const { answer: result, revision } = await machine(jobs).read();
  const added = await registry.count({ prefix: 'added/', revision });
  const key = await registry.get('jobs/open', { revision });
  return { ...result, added, counted: Number(key?.text() ?? 0) };
}
type Seen = Awaited<ReturnType<typeof look>>;

function mistakeIn({ open, ended, added, counted, reasons }: Seen): string | undefined {
  const now = `${open.length} are open, and ${ended} have ended`;
  if (open.length + ended !== added) return `${added} jobs were added, ${now}`;
  if (open.length !== counted) return `the key jobs/open has ${counted}, but ${now}`;
  return reasons.every(([task]) => task === '3') ? undefined : 'a job was given up too early';
}

/** Simulated nodes have no effect handlers, so clients perform open jobs too. */
async function work(client: ClusterClient): Promise<Seen> {
  const queue = client.machine(jobs);
  const seen = await look(client);
  await Promise.all(seen.open.slice(0, 20).map((job) => queue.propose(perform(job))));
  return seen;
}

/**
 * Works until no job is open. Failed jobs wait for retry timers, and stay open if those are lost.
 */
async function workToTheEnd(client: ClusterClient): Promise<Seen> {
  for (let rounds = 1; ; rounds++) {
    const seen = await work(client);
    if (seen.open.length === 0 || mistakeIn(seen) || rounds === 100) return seen;
    await client.pause(100);
  }
}

export default {
  machines: { jobs },
  onStart(node) {
    const queue = node.machine(jobs);
    return queue.effects((job) => queue.propose(perform(job)));
  },
  async workload(client) {
    for (let i = 0; !client.stopped(); i++) {
      await add(client, `added/${client.client}-${i}`);
      const working = () => work(client);
      await client.invoke('work', {}, working, (output) => ({ output }));
      await client.pause(20 * client.random());
    }
  },
  async finish(client) {
    const working = () => workToTheEnd(client);
    await client.invoke('finish', {}, working, (output) => ({ output }));
  },
  check(history) {
    const responded = history.filter(({ type }) => type === 'ok');
    const adds = responded.filter(({ f }) => f === 'add').length;
    const seen = responded.filter(({ f }) => f !== 'add').map(({ output }) => output as Seen);
    const mistake = seen.map(mistakeIn).find(Boolean);
    const last = responded.find(({ f }) => f === 'finish')?.output as Seen | undefined;
    if (mistake !== undefined || last === undefined) return mistake;
    if (last.open.length > 0) return `${last.open.length} jobs never ended`;
    return last.added < adds ? `${adds} jobs were added, and ${last.added} are known` : undefined;
  },
} satisfies ClusterTest;
