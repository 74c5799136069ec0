/** Reports the resource usage and the event loop delays of a node's process. */
import { availableParallelism, freemem, loadavg, release, totalmem } from 'node:os';
import { monitorEventLoopDelay, PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { setTimeout } from '../../system/index.ts';

/** The sampling interval for event loop delays. Shorter delays are not measured. */
const RESOLUTION_MS = 10;

/** Observes the process for `durationMs`, and returns the report. */
export async function processReport(durationMs: number): Promise<object> {
  const pausesMs: number[] = [];
  const collector = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) pausesMs.push(duration);
  });
  collector.observe({ entryTypes: ['gc'] });
  const delays = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  const before = performance.eventLoopUtilization();
  delays.enable();
  // The timer must not keep the process alive.
  await new Promise<void>((resolve) => void setTimeout(resolve, durationMs).unref());
  delays.disable();
  collector.disconnect();
  const { utilization } = performance.eventLoopUtilization(before);
  return {
    node: process.version,
    platform: `${process.platform} ${release()} ${process.arch}`,
    uptimeSeconds: Math.round(process.uptime()),
    observedMs: durationMs,
    eventLoop: {
      busy: Math.round(utilization * 1000) / 1000,
      // Each delay includes `resolutionMs`, the interval of the measuring timer.
      delayMs: {
        p50: ms(delays.percentile(50)),
        p99: ms(delays.percentile(99)),
        max: ms(delays.max),
      },
      resolutionMs: RESOLUTION_MS,
    },
    garbageCollection: {
      pauses: pausesMs.length,
      totalMs: pausesMs.reduce((sum, one) => sum + one, 0),
      longestMs: Math.max(0, ...pausesMs),
    },
    resources: countsOf(process.getActiveResourcesInfo()),
    machine: {
      processors: availableParallelism(),
      load: loadavg(),
      memoryBytes: totalmem(),
      freeBytes: freemem(),
      allowedBytes: Math.min(process.constrainedMemory(), totalmem()),
    },
    memory: process.memoryUsage(),
    usage: process.resourceUsage(),
    heap: getHeapStatistics(),
    heapSpaces: getHeapSpaceStatistics(),
  };
}

/** Converts to milliseconds, with two decimals. */
function ms(nanoseconds: number): number {
  return Math.round(nanoseconds / 1e4) / 100;
}

/** How many sockets, timers and so on are open. */
function countsOf(names: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const name of names) counts[name] = (counts[name] ?? 0) + 1;
  return counts;
}
