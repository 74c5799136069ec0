/** The option `shutdown`, and its validation. */
import { constants } from 'node:os';
import { isMainThread } from 'node:worker_threads';
import { checkKnownOptions, invalid, oneLine, optionNames } from '../../base/index.ts';
import { parseDuration, type Duration } from '../../client/index.ts';
import { STOP_SIGNALS } from '../../system/index.ts';
import { checkDrain, type Drain } from './drains.ts';

/** How a signal ends the process. docs/developers/how-to/shutdown.md has the steps. */
export interface ShutdownOptions {
  /**
   * Finishes the work of your service, while the node and its locks still work. It is not called
   * if the signal arrives before `start` has resolved. `node.onShutdown` adds one later.
   */
  readonly drain?: Drain | undefined;
  /**
   * How long the service, and the functions of `withLock` and `lead`, may take to finish; 10 s by
   * default. Then the node stops in any case.
   */
  readonly drainTimeout?: Duration | undefined;
  /** The signals that begin the shutdown: `SIGTERM`, `SIGINT`, and on Windows `SIGBREAK`. */
  readonly signals?: readonly NodeJS.Signals[] | undefined;
}

export interface ShutdownSettings {
  readonly drain: Drain | undefined;
  readonly drainTimeoutMs: number;
  /**
   * A service takes the signals unasked, so the program may drain in a listener of its own. Then
   * the node waits for this, and the exit for the program.
   */
  readonly besideListeners?: (forMs: number) => Promise<unknown>;
  /** Whether a signal interrupts the program's work, so that the exit code must show it. */
  readonly isScript?: () => boolean;
  readonly signals: readonly NodeJS.Signals[];
  /** Set if a watcher's restart may skip the drains. It passes running jobs and locks on. */
  readonly returnWork?: (() => void) | undefined;
}

const NAMES = optionNames<ShutdownOptions>({ drain: true, drainTimeout: true, signals: true });
const UNCATCHABLE: ReadonlySet<unknown> = new Set(['SIGKILL', 'SIGSTOP']);

/**
 * Returns undefined if the option is off.
 *
 * @throws HoldfastError `invalid-argument`
 */
export function resolveShutdown(
  given: boolean | ShutdownOptions | undefined,
): ShutdownSettings | undefined {
  if (given === undefined || given === false) return undefined;
  const options = given === true ? {} : given;
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw invalid('shutdown must be true, false, or an object like { drain: () => app.close() }');
  }
  checkKnownOptions('shutdown', options, NAMES);
  if (!isMainThread) {
    throw invalid(
      "shutdown: only the main thread gets signals, so set it in that thread's Holdfast.start. " +
        'In a framework, use Holdfast.service',
    );
  }
  const { drain, drainTimeout = '10s', signals = STOP_SIGNALS }: ShutdownOptions = options;
  if (drain !== undefined) checkDrain('shutdown.drain', drain);
  checkSignals(signals);
  const drainTimeoutMs = parseDuration(drainTimeout, 'shutdown.drainTimeout');
  return { drain, drainTimeoutMs, signals: [...signals] };
}

function checkSignals(signals: unknown): void {
  const rule = "shutdown.signals must list signals that a process can catch, like ['SIGTERM']";
  if (!Array.isArray(signals) || signals.length === 0) throw invalid(rule);
  for (const signal of signals) {
    const isKnown = typeof signal === 'string' && Object.hasOwn(constants.signals, signal);
    if (isKnown && !UNCATCHABLE.has(signal)) continue;
    throw invalid(`${rule}; not '${oneLine(String(signal), 40)}'`);
  }
}
