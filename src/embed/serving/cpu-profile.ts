import { HoldfastError } from '../../base/index.ts';
import { setTimeout } from '../../system/index.ts';

/** The number of profiles running in this process, which may have several nodes. */
let running = 0;
/**
 * The most concurrent profiles. Each costs CPU time, but the limit must let all nodes of an
 * in-process test cluster run one.
 */
const MAX_RUNNING = 8;

/**
 * Records a CPU profile of this process. Returns it as a `.cpuprofile`, which the developer tools
 * of browsers and editors open.
 *
 * @throws HoldfastError `overloaded`
 */
export async function cpuProfile(durationMs: number): Promise<string> {
  if (running >= MAX_RUNNING) {
    throw new HoldfastError(
      'overloaded',
      "the node's process is being profiled already: try again later",
    );
  }
  using ending = new DisposableStack();
  running += 1;
  ending.defer(() => void (running -= 1));
  // Imported lazily, since some builds of Node.js lack the inspector.
  const { Session } = await import('node:inspector/promises');
  const session = new Session();
  session.connect();
  ending.defer(() => session.disconnect());
  await session.post('Profiler.enable');
  await session.post('Profiler.start');
  // The timer must not keep the process alive.
  await new Promise<void>((resolve) => void setTimeout(resolve, durationMs).unref());
  const { profile } = await session.post('Profiler.stop');
  return JSON.stringify(profile);
}
