import { setMaxListeners } from 'node:events';
import { HoldfastError } from '../../base/index.ts';
import type { NodeLeadership } from '../../embed/index.ts';
import {
  addAbortListener,
  removeAbortListener,
  systemTimers,
  type TimerSource,
} from '../../system/index.ts';
import { MAX_BATCH, type EffectFailure, type EffectNote, type PendingEffect } from './effect.ts';
import type { EffectHandler, EffectOptions, EffectSettings } from './options.ts';
import { Reports } from './reports.ts';
import { EffectRunner } from './runner.ts';

const ACKNOWLEDGED_TOGETHER = 1000;
const DROPPED = 'the state machine was dropped, and its effects with it';
/** What helps if a report of failures is rejected, by the code of the rejection. */
const REMEDIES: Partial<Record<HoldfastError['code'], string>> = {
  'state-full': 'The state is full: retry or discard dead letters, or give the nodes more memory',
  'invalid-command': 'Dead letters need level 4; `holdfast level` shows the level',
};

type ReportFailures = (failures: readonly EffectFailure[]) => Promise<unknown>;

/** The state machine of the node whose effects are handled. */
export interface EffectSource<E> {
  /**
   * Returns the effects that are not acknowledged now, and passes later ones to `listener` until
   * `unfollow` is called. `onDropped` is called if the machine is dropped, and with it all effects.
   */
  follow(
    listener: (made: readonly PendingEffect<E>[]) => void,
    onDropped: () => void,
  ): Iterator<PendingEffect<E>>;
  unfollow(): void;
  has(id: string): boolean;
  noteOf(id: string): EffectNote | undefined;
}

export interface HandlingParts<E> {
  /** Returns the leaderships of the node, until the signal aborts. */
  readonly leaderships: (options: {
    readonly signal: AbortSignal;
  }) => AsyncIterable<NodeLeadership>;
  /** Returns the state machine as it is now. Re-installing a node replaces it. */
  readonly source: () => EffectSource<E>;
  readonly acknowledge: (ids: readonly string[]) => Promise<unknown>;
  /** Absent without the registry, which keeps dead letters. */
  readonly reportFailures?: ReportFailures;
  readonly warn: (text: string) => void;
  /** While it returns false, no effect is handed out. Absent: always true. */
  readonly isServed?: () => boolean;
  readonly timers?: TimerSource;
  /**
   * Has the node call `finish` before it stops, and wait a moment for it. Returns a function that
   * takes it back.
   */
  readonly beforeStop?: (finish: () => Promise<void>) => () => void;
  readonly handler: EffectHandler<E>;
  readonly options: EffectOptions<E>;
  readonly settings: EffectSettings;
}

/**
 * Calls the handler whenever this node leads. Resolves when the node has stopped or the signal of
 * the options has aborted, and the last handler has ended.
 */
export async function handleEffects<E>(parts: HandlingParts<E>): Promise<void> {
  const { handler, options, settings, warn, reportFailures, timers = systemTimers } = parts;
  const { isServed = () => true } = parts;
  const done = new Reports(parts.acknowledge, ACKNOWLEDGED_TOGETHER, timers);
  const failed =
    reportFailures && new Reports(warningIfRejected(reportFailures, warn), MAX_BATCH, timers);
  const shared = {
    handler,
    onError: options.onError,
    settings,
    done,
    failed,
    warn,
    timers,
    isServed,
  };
  const close = (): Promise<unknown> => Promise.all([done.close(), failed?.close()]);
  const runners = new Set<EffectRunner<E>>();
  const stop = new AbortController();
  const abort = (): void => stop.abort();
  if (options.signal?.aborted === true) abort();
  addAbortListener(options.signal, abort);

  const lead = ({ signal: lost }: NodeLeadership): void => {
    const dropped = new AbortController();
    const signal = AbortSignal.any([lost, stop.signal, dropped.signal]);
    if (signal.aborted) return;
    // Handlers pass it to all their requests. Node.js would warn of a leak from the eleventh on.
    setMaxListeners(0, signal);
    const source = parts.source();
    const open = source.follow(
      (made) => runner.add(made),
      // The node is in the middle of applying a command, and handlers listen to the signal.
      () => queueMicrotask(() => dropped.abort(new HoldfastError('no-such-machine', DROPPED))),
    );
    const runner = new EffectRunner({ ...shared, source, signal }, open);
    runners.add(runner);
    signal.addEventListener('abort', () => {
      source.unfollow();
      void runner.ended().then(() => runners.delete(runner));
    });
    runner.start();
  };

  const forget = parts.beforeStop?.(async () => {
    await Promise.all(Array.from(runners, (runner) => runner.finish()));
    await close();
  });
  for await (const leadership of parts.leaderships({ signal: stop.signal })) {
    lead(leadership);
  }
  abort();
  forget?.();
  removeAbortListener(options.signal, abort);
  await Promise.all(Array.from(runners, (runner) => runner.ended()));
  await close();
}

/** Effects without attempts left are stuck for as long as their report is rejected. */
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
        warn(`effects without attempts left stay pending, and are no dead letters yet. ${remedy}`);
      }
      throw error;
    }
  };
}
