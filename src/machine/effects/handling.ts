import { setMaxListeners } from 'node:events';
import { HoldfastError, STOP_STEP_MS } from '../../base/index.ts';
import { sharedController } from '../../client/time/waiting.ts';
import type { Finish, LocalMachine, NodeLeadership } from '../../embed/index.ts';
import { onAbort, systemTimers, type TimerSource } from '../../system/index.ts';
import { CallCounter, type CountingCluster } from './call-counter.ts';
import { MAX_BATCH, type EffectFailure, type EffectSource } from './effect.ts';
import type { EffectHandler, EffectOptions, EffectSettings } from './options.ts';
import { Reports } from './reports.ts';
import { EffectRunner, warningOfRepeats } from './runner.ts';

const ACKNOWLEDGE_BATCH = 1000;
const DROPPED = 'the state machine was dropped, and its effects with it';
/** The advice to log when the cluster rejects a report of failed effects, by error code. */
const REMEDIES: Partial<Record<HoldfastError['code'], string>> = {
  'state-full':
    "The cluster's state is at its memory limit: retry or discard older dead letters (see " +
    '`holdfast machine --help`), or give the nodes more memory',
  'invalid-command': 'Dead letters need cluster level 4: upgrade all nodes, see `holdfast level`',
};

type ReportFailures = (failures: readonly EffectFailure[]) => Promise<unknown>;

export interface HandlingParts<E> {
  /** Yields each period of this node's leadership, until the signal aborts. */
  readonly leaderships: (options: {
    readonly signal: AbortSignal;
  }) => AsyncIterable<NodeLeadership>;
  /**
   * Returns the pending effects of the current state machine instance, which a reinstall replaces.
   */
  readonly source: () => EffectSource<E>;
  readonly acknowledge: (ids: readonly string[]) => Promise<unknown>;
  /**
   * Records failed attempts in the cluster. Absent on a node without the registry, since the
   * registry stores the dead letters.
   */
  readonly reportFailures?: ReportFailures;
  readonly cluster?: CountingCluster;
  readonly warn: LocalMachine['warn'];
  /**
   * Whether this node serves the machine. While it returns false, as after a divergence, no effect
   * is delivered. Always true by default.
   */
  readonly isServed?: () => boolean;
  readonly timers?: TimerSource;
  /** See `LocalMachine.beforeStop`. */
  readonly beforeStop?: (finish: Finish) => () => void;
  readonly handler: EffectHandler<E>;
  readonly options: EffectOptions<E>;
  readonly settings: EffectSettings;
}

/**
 * Delivers effects to the handler whenever this node is the leader. Resolves after the node has
 * stopped or `options.signal` has aborted, once the last handler call has ended.
 */
export async function handleEffects<E>(parts: HandlingParts<E>): Promise<void> {
  const { handler, options, settings, warn, reportFailures, timers = systemTimers } = parts;
  const { isServed = () => true } = parts;
  const done = new Reports(parts.acknowledge, ACKNOWLEDGE_BATCH, timers);
  const failed =
    reportFailures && new Reports(warningIfRejected(reportFailures, warn), MAX_BATCH, timers);
  const counter = parts.cluster && new CallCounter(parts.cluster, timers);
  const reporting = new Set<Promise<unknown>>();
  const onError = trackedIn(reporting, options.onError ?? warningOfRepeats(warn));
  const shared = { handler, onError, settings, done, failed, counter, warn, timers, isServed };
  const close = (): Promise<unknown> =>
    Promise.all([done.close(), failed?.close(), counter?.reports.close()]);
  const runners = new Set<EffectRunner<E>>();
  let isFinishing = false;
  const stop = sharedController();
  const abort = (): void => stop.abort();
  if (options.signal?.aborted === true) abort();
  const ignoreAbort = onAbort(options.signal, abort);

  const lead = ({ signal: lost }: NodeLeadership): void => {
    const dropped = new AbortController();
    const signal = AbortSignal.any([lost, stop.signal, dropped.signal]);
    if (signal.aborted || isFinishing) return;
    // Handlers pass this signal to all their requests, and Node.js warns above ten listeners.
    setMaxListeners(0, signal);
    const source = parts.source();
    const open = source.follow(
      (made) => runner.add(made),
      // Abort in a microtask: the node is in the middle of a command, and aborting runs user code.
      () => queueMicrotask(() => dropped.abort(new HoldfastError('no-such-machine', DROPPED))),
    );
    const runner = new EffectRunner({ ...shared, source, signal }, open);
    runners.add(runner);
    signal.addEventListener('abort', () => {
      source.unfollow();
      runner.refund();
      void runner.ended().then(() => runners.delete(runner));
    });
    runner.start();
  };

  const within = (ms: number, work: Promise<unknown>): Promise<void> =>
    new Promise(
      (resolve) => void work.finally(timers.setDeadline(ms, resolve)).then(() => resolve()),
    );
  const forget = parts.beforeStop?.(async (forMs, abortedMs = 0) => {
    isFinishing = true;
    const handled = Promise.all(Array.from(runners, (runner) => runner.finish()));
    const finished = handled.then(() => Promise.allSettled(reporting));
    await within(forMs, finished);
    for (const runner of runners) runner.warnOfRunning();
    abort();
    await within(abortedMs, finished);
    await within(STOP_STEP_MS.reportEffects, close());
  });
  for await (const leadership of parts.leaderships({ signal: stop.signal })) {
    lead(leadership);
  }
  abort();
  ignoreAbort();
  await Promise.all(Array.from(runners, (runner) => runner.ended()));
  await close();
  forget?.();
}

/** Wraps a callback so that `pending` has its promises until they settle. */
function trackedIn<A extends unknown[]>(
  pending: Set<Promise<unknown>>,
  callback: (...args: A) => unknown,
): (...args: A) => unknown {
  return (...args) => {
    const result = Promise.resolve(callback(...args));
    pending.add(result);
    return result.finally(() => pending.delete(result));
  };
}

/**
 * Wraps `report` to warn once when the cluster rejects the report of a last attempt. Such an effect
 * is stuck: it is not retried, and does not become a dead letter.
 */
function warningIfRejected(report: ReportFailures, warn: (text: string) => void): ReportFailures {
  let hasWarned = false;
  return async (failures) => {
    try {
      await report(failures);
      hasWarned = false;
    } catch (error) {
      const remedy = error instanceof HoldfastError ? REMEDIES[error.code] : undefined;
      if (remedy !== undefined && !hasWarned && failures.some(({ isLast }) => isLast)) {
        hasWarned = true;
        warn(
          'the `effects` handler failed its last attempt for some side effects. They stay ' +
            `pending until the cluster can move them to its dead-letter queue. ${remedy}`,
        );
      }
      throw error;
    }
  };
}
