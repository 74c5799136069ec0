/**
 * What clients do with the queue under faults, and how the result is checked. The same test runs in
 * simulated clusters and on real processes:
 *
 *     npm run example fault-injection-queue
 *     npx jepsen-lite real --machine dist/examples/fault-injection-queue/queue-test.js
 *     JOBS=100000 npx jepsen-lite real --machine dist/examples/fault-injection-queue/queue-test.js
 */
import type { StateMachineNode } from 'holdfast';
import type { MachineClient, MachineTest, Operation } from 'holdfast/jepsen-lite';
import { jobs as firstVersion } from './jobs-1.ts';
import { jobs } from './jobs-2.ts';
import { perform } from './work.ts';

/** The number of initial jobs, which make the state large. */
const BACKLOG = Number(process.env['JOBS'] ?? 0);
const LARGE_BATCH = 5_000;
const BATCH = 20;

function sizeOf(batch: number): number {
  return batch * LARGE_BATCH <= BACKLOG ? LARGE_BATCH : BATCH;
}

interface Counts {
  readonly finished: number;
  readonly givenUp: number;
}

/** On real processes the leader hands out the work. */
export function handOut(version: typeof firstVersion | typeof jobs) {
  return (node: StateMachineNode) => {
    const queue = version.use(node);
    return queue.effects(async (attempt) => queue.propose(perform(attempt)), { concurrency: 256 });
  };
}

/** Performs pending attempts. They stay pending if a call fails. */
async function work(client: MachineClient): Promise<void> {
  const queue = jobs.use(client);
  const attempts = await queue.pendingEffects(20);
  await Promise.all(attempts.map(({ effect }) => queue.propose(perform(effect))));
  if (attempts.length > 0) await queue.acknowledge(attempts.map(({ id }) => id));
}

async function add(client: MachineClient): Promise<void> {
  const queue = jobs.use(client);
  for (let batch = 1, first = 1; !client.stopped(); await client.pause(10 * client.random())) {
    const size = sizeOf(batch);
    const tasks = Array.from({ length: size }, (_, i) => `mail ${first + i}`);
    const adding = () => queue.propose({ type: 'add', batch, tasks });
    const added = await client.invoke('add', { value: batch }, adding);
    // After an error, retry the same batch.
    if (added === undefined) continue;
    batch += 1;
    first += size;
  }
}

function check(history: readonly Operation[]): string | undefined {
  const adds = history.filter(({ f }) => f === 'add');
  const counts = history.findLast(({ f, type }) => f === 'count' && type === 'ok');
  if (counts === undefined) return 'the jobs were not counted';
  const { finished, givenUp } = counts.output as Counts;
  const done = finished + givenUp;
  let added = 0;
  let batch = 1;
  for (const { type } of adds) if (type === 'ok') added += sizeOf(batch++);
  // Whether the last batch was added may be unknown.
  const most = adds.at(-1)?.type === 'ok' ? added : added + sizeOf(batch);
  if (done === added || done === most) return undefined;
  return `${added} jobs were added, and ${done} were done`;
}

export default {
  stateMachine: jobs.create,
  onStart: handOut(jobs),
  harmless: ['process.env.JOBS'], // Only the clients use it.
  earlier: { stateMachine: firstVersion.create, onStart: handOut(firstVersion) },
  workload: async (client) => {
    if (client.client === 0) return add(client);
    for (; !client.stopped(); await client.pause(10 * client.random())) {
      await work(client).catch(() => undefined);
    }
  },
  finish: async (client) => {
    const queue = jobs.use(client);
    const counting = () => queue.query();
    for (;;) {
      await work(client).catch(() => undefined);
      const counts = await client.invoke('count', {}, counting, (output) => ({ output }));
      if (counts?.open === 0) return;
    }
  },
  check,
} satisfies MachineTest;
