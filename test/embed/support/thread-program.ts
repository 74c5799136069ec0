/**
 * One replica of a program, with an event loop of its own. It holds a lock and handles effects. A
 * message has it block for so many ms and report; null has it stop.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { defineStateMachine, Holdfast } from 'holdfast';
import { block, counterOf, nodeWorker } from './thread-parts.ts';

const counter = counterOf(defineStateMachine);

export interface Report {
  readonly term: number;
  readonly leads: boolean;
  /** Whether a leadership that the program has seen is not aborted. */
  readonly believesToLead: boolean;
  /** Why the lock that was held since the last report is lost. */
  readonly loss: string | undefined;
  readonly handled: readonly number[];
}

const port = parentPort!;
const node = await Holdfast.start({ thread: nodeWorker(workerData), log() {} });
const handled: number[] = [];
void node.machine(counter).effects((count) => handled.push(count));
let leadership: AbortSignal | undefined;
void (async () => {
  for await (const { signal } of node.leaderships()) leadership = signal;
})();
const acquire = () => node.registry.acquire(node.id, { ttl: '2s', wait: '20s' });
let lock = await acquire();

async function report(blockMs: number): Promise<Report> {
  block(blockMs);
  const believesToLead = leadership?.aborted === false;
  const loss = (lock.signal.reason as Error | undefined)?.message;
  if (loss !== undefined) lock = await acquire();
  const { term, role } = node.status();
  return { term, leads: role === 'leader', believesToLead, loss, handled };
}

port.on('message', (blockMs: number | null) => {
  if (blockMs === null) void node.stop({ handOver: 0 }).then(() => port.close());
  else void report(blockMs).then((one) => port.postMessage(one));
});
port.postMessage('started');
