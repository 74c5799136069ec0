/**
 * Nodes in a separate process, which is forked with a small heap. It ends with its parent. The
 * argument is a list of their options in JSON. Logs and reports are those of the first node.
 */
import { subscribe } from 'node:diagnostics_channel';
import { existsSync, readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { Holdfast, MemoryLogStore, type RegistryNodeOptions } from 'holdfast';

export type SmallOptions = Partial<Omit<RegistryNodeOptions, 'store' | 'log'>>;

export interface Report {
  readonly memory: NodeJS.MemoryUsage;
  readonly role: string;
  readonly term: number;
  /** The highest value of each sample of the connection metrics, by its name and label values. */
  readonly peaks: Readonly<Record<string, number>>;
  /** The most processor time between two turns of the event loop, since the wish `time`. */
  readonly stallMs: number;
  /** The remote address of each inbound socket that the process has not closed. */
  readonly openFrom: readonly string[];
}

const SAMPLE_MS = 50;
const THREAD_TIME = '/proc/thread-self/schedstat';

const all = JSON.parse(process.argv[2]!) as readonly SmallOptions[];
process.once('disconnect', () => process.exit());
// A line may be logged while the parent leaves.
process.once('error', () => process.exit());
const inbound = new Map<Socket, string>();
subscribe('net.server.socket', (message) => {
  const { socket } = message as { socket: Socket };
  inbound.set(socket, socket.remoteAddress ?? '');
  socket.once('close', () => inbound.delete(socket));
});
const nodes = await Promise.all(
  all.map((options, i) =>
    Holdfast.start({
      id: 'a',
      listen: '127.0.0.1:0',
      ...options,
      store: new MemoryLogStore(),
      log: (_level, line) => void (i === 0 && process.send?.({ line })),
    }),
  ),
);
const node = nodes[0]!;
const peaks: Record<string, number> = {};

function sample(): void {
  for (const { name, samples } of node.metrics()) {
    if (!name.startsWith('holdfast_connection')) continue;
    for (const { labels = {}, value } of samples) {
      const key = [name, ...Object.values(labels)].join(' ');
      peaks[key] = Math.max(peaks[key] ?? 0, value);
    }
  }
}

let stallMs = 0;
let stallTimer: NodeJS.Timeout | undefined;

/** The processor time of this thread on Linux. Elsewhere it includes the garbage collector's. */
function processorMs(): number {
  if (existsSync(THREAD_TIME)) return parseInt(readFileSync(THREAD_TIME, 'utf8'), 10) / 1e6;
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

function timeStalls(): void {
  let beforeMs = processorMs();
  stallMs = 0;
  clearInterval(stallTimer);
  stallTimer = setInterval(() => {
    const nowMs = processorMs();
    stallMs = Math.max(stallMs, nowMs - beforeMs);
    beforeMs = nowMs;
  }, 2);
}

setInterval(sample, SAMPLE_MS);
process.on('message', (message) => {
  if (message === 'lead') node.transfer(node.id).catch(() => undefined);
  if (message === 'time') timeStalls();
  sample();
  const { role, term } = node.status();
  const openFrom = [...inbound.values()];
  const report: Report = { memory: process.memoryUsage(), role, term, peaks, stallMs, openFrom };
  process.send?.({ report });
});
process.send?.({ address: node.address });
