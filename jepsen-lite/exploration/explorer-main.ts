/**
 * The child process that runs an exploration. It imports the Raft core only after installing the
 * module hook that supplies the core's rewritten sources.
 */
import { setImmediate } from 'node:timers/promises';
import { loadPlanted } from '../mutants/planted-modules.ts';
import type { Exploration, Explored, FromExplorer, ToExplorer } from './messages.ts';

const PROGRESS_MS = 200;

let isStopped = false;

process.on('message', (message: ToExplorer) => {
  if (message.type === 'stop') isStopped = true;
  else void explore(message).then(send);
});
// Ignore Ctrl-C here: the parent process handles it.
process.on('SIGINT', () => {});
process.on('disconnect', () => process.exit());

function send(message: FromExplorer): void {
  process.send?.(message);
}

async function explore({ sources, setting, task }: Exploration): Promise<FromExplorer> {
  loadPlanted(sources);
  const { Cluster } = await import('./cluster.ts');
  const { initialStateOf } = await import('./initial-state.ts');
  const { Search } = await import('./search.ts');
  const { describeTrace } = await import('./trace-text.ts');
  const cluster = new Cluster(setting);
  const start = initialStateOf(cluster, setting);
  if ('length' in task) return { type: 'repeated', story: describeTrace(cluster, start, task) };
  const before = process.cpuUsage();
  let reportedAt = performance.now();
  const result = await new Search(cluster, task).run(start, async (progress) => {
    if (performance.now() - reportedAt < PROGRESS_MS) return true;
    reportedAt = performance.now();
    send({ type: 'progress', ...progress });
    await setImmediate();
    return !isStopped;
  });
  const { user, system } = process.cpuUsage(before);
  const story = describeTrace(cluster, start, result.path ?? []);
  const explored: Explored = { ...result, cpuMs: (user + system) / 1_000, story };
  return { type: 'explored', ...explored };
}
