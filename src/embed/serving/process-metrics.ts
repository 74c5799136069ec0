/** Metrics of the whole process, which a node shares with the program that embeds it. */
import { getHeapStatistics } from 'node:v8';
import { lacksDescriptors } from '../../base/index.ts';
import { workMetrics } from '../../client/calls/work-metrics.ts';
import { counter, gauge, type Metric, type Sample } from '../../metrics/index.ts';
import { programThread } from './program-thread.ts';

/**
 * @param certificateEnd when the node's certificate expires, in ms since 1970; undefined without
 * TLS
 */
export function processMetrics(certificateEnd: number | undefined): readonly Metric[] {
  const { user, system } = process.cpuUsage();
  const { report } = programThread;
  return [
    gauge('holdfast_process_memory_bytes', 'Resident memory of the process.', memoryInUse()),
    gauge(
      'holdfast_process_heap_bytes',
      'Memory in use in the JavaScript heap.',
      getHeapStatistics().used_heap_size + (report?.heapBytes ?? 0),
    ),
    counter(
      'holdfast_process_cpu_seconds_total',
      'CPU time of the process, all threads included.',
      (user + system) / 1e6,
    ),
    counter(
      'holdfast_event_loop_busy_seconds_total',
      'Time that the event loop was busy. A rate near 1 means that it is saturated.',
      (report?.busyMs ?? performance.eventLoopUtilization().active) / 1000,
    ),
    gauge(
      'holdfast_process_start_time_seconds',
      'When the process was started, in seconds since 1970.',
      performance.timeOrigin / 1000,
    ),
    gauge(
      'holdfast_certificate_expires_seconds',
      "When the node's certificate or a CA certificate in its chain expires, whichever is " +
        'first, in seconds since 1970. Absent without TLS.',
      certificateEnd === undefined ? [] : [{ value: certificateEnd / 1000 }],
    ),
    ...(report?.work ?? workMetrics()),
  ];
}

/** In a service's Worker, the delays of the program's event loop replace those of the node's. */
export function ofProgram(metric: Metric): Metric {
  return programThread.report?.replaced.find(({ name }) => name === metric.name) ?? metric;
}

/**
 * Returns the resident set size, or no sample if the process is out of file descriptors, since
 * reading the size needs one.
 */
function memoryInUse(): readonly Sample[] {
  try {
    return [{ value: process.memoryUsage.rss() }];
  } catch (error) {
    if (lacksDescriptors(error)) return [];
    throw error;
  }
}
