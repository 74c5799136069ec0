/** The program's side of the Worker: its start, its end, and the calls in between. */
import { HoldfastError, messageOf, type StopPlan } from '../../base/index.ts';
import type { NodeLogger, NodeStatus } from '../../node/index.ts';
import { startError } from '../../server/lifecycle/start-error.ts';
import { onAbort, MAX_TIMER_MS, type TimerSource } from '../../system/index.ts';
import { isRead, Leaderships } from '../leaderships.ts';
import { SERVE } from './contract.ts';
import type { ProgramCalls, StartedBackend, WorkerCalls, WorkerReads } from './contract.ts';
import type { ProgramEnvironment, WorkerHandle } from './environment.ts';
import { BlockingCalls, PortCalls, receivedError, threadEnded } from './port-calls.ts';
import { LeadershipReader } from './shared-leadership.ts';

/**
 * How long a synchronous read may block the program. It is short, so that a busy node, as with a
 * slow `apply`, does not stall the program too.
 */
const READ_MS = 250;
const CHANGE_MS = 10_000;
const SERVING_MS = 10_000;
/** How long a node whose start was aborted may take to close its store. */
const ABORT_MS = 10_000;

/** What the Worker may ask of a service's program. */
export type ProgramReports = Partial<Pick<ProgramCalls, 'report' | 'print'>>;

export class WorkerLink {
  readonly calls: PortCalls<WorkerCalls>;
  /** Those that the Worker has reported. */
  readonly leading: Leaderships;
  readonly leadership: LeadershipReader;
  readonly #worker: WorkerHandle;
  readonly #timers: TimerSource;
  readonly #log: NodeLogger;
  readonly #reads: BlockingCalls<WorkerReads>;
  /** Resolves to the reason when the Worker has exited, or was given up. */
  readonly #exited = Promise.withResolvers<HoldfastError>();
  readonly #endHandshake: () => void;
  readonly #last = new Map<string, unknown>();
  #isServing = false;
  #isClosed = false;

  /** @param log gets the Worker's lines, if it is redirected */
  constructor(environment: ProgramEnvironment, log: NodeLogger, { report, print }: ProgramReports) {
    const { worker, openPorts } = environment;
    this.#worker = worker;
    this.#timers = environment.timers;
    this.#log = log;
    this.leading = new Leaderships('the node in a Worker');
    this.leadership = new LeadershipReader(environment);
    const calls = openPorts();
    const reads = openPorts();
    const responses = sharedNumber();
    this.calls = new PortCalls(calls.port1, { report, print, ...this.#programCalls() });
    this.#reads = new BlockingCalls(reads.port1, responses);
    let cause: unknown;
    worker.once('error', (error) => (cause = error));
    worker.once('exit', (code) => this.#end(this.#exitError(code, cause)));
    const ports = { calls: calls.port2, reads: reads.port2 };
    const leadership = this.leadership.memory;
    const hasLog = log.isRedirected;
    this.#endHandshake = environment.sendHello({ ...ports, responses, leadership, hasLog });
  }

  get isClosed(): boolean {
    return this.#isClosed || this.calls.isClosed;
  }

  async start(signal: AbortSignal, isServer: boolean): Promise<StartedBackend> {
    let cancelTermination: (() => void) | undefined;
    const abort = (): void => {
      if (this.#isServing) this.calls.notify('abortStart');
      cancelTermination = this.#terminateAfter(this.#isServing ? ABORT_MS : 0);
    };
    const cancel = this.#timers.setTimer(SERVING_MS, () => {
      if (!this.#isServing)
        this.#log.write('warn', `the worker thread has not started a node yet. ${SERVE}`);
    });
    const ignoreAbort = onAbort(signal, abort);
    try {
      if (signal.aborted) abort();
      const started = await this.calls.call('start', isServer);
      this.#last.set('status', started.status);
      return started;
    } catch (error) {
      const why = this.calls.isClosed ? await this.#exited.promise : error;
      this.#close();
      throw startError(why, signal);
    } finally {
      cancel();
      cancelTermination?.();
      this.#endHandshake();
      ignoreAbort();
    }
  }

  /** Reports leaderships until the backend ends. Resolves to the error that stopped it, if any. */
  async run(): Promise<HoldfastError | undefined> {
    try {
      const why = await this.calls.call('run');
      return why && (receivedError(why) as HoldfastError);
    } catch {
      const why = await this.#exited.promise;
      this.#log.write('error', why.message);
      return why;
    } finally {
      this.leadership.end();
      this.leading.end();
      this.#close();
    }
  }

  /** Asks the node to stop. Terminates the Worker if the node has not ended within `limitMs`. */
  stop(plan: StopPlan, limitMs: number): void {
    if (this.isClosed) return;
    this.calls.notify('stop', plan);
    void this.calls.closed.then(this.#terminateAfter(limitMs));
  }

  /** Returns a function that cancels the termination. */
  #terminateAfter(limitMs: number): () => void {
    return this.#timers.setTimer(Math.min(limitMs, MAX_TIMER_MS), () => {
      const text = `the thread of the node did not stop within ${limitMs} ms, and was terminated`;
      // A Worker that is stuck in a native call does not exit, so nothing waits for that.
      this.#worker.unref();
      void this.#worker.terminate();
      const remedy = 'check what blocked it. The next start recovers as after a crash';
      this.#end(new HoldfastError('timeout', `${text}: ${remedy}`));
    });
  }

  #end(why: HoldfastError): void {
    this.calls.close();
    this.#exited.resolve(why);
  }

  /** Returns undefined if the thread is busy or has ended. */
  ask<Name extends keyof WorkerReads>(
    name: Name,
    ...args: Parameters<WorkerReads[Name]>
  ): ReturnType<WorkerReads[Name]> | undefined {
    return this.#try(name, args)?.value;
  }

  /** Returns the current value, or the last known one if the thread is busy or has ended. */
  read<Name extends keyof WorkerReads>(
    name: Name,
    ...args: Parameters<WorkerReads[Name]>
  ): ReturnType<WorkerReads[Name]> | undefined {
    const response = this.#try(name, args);
    if (response !== undefined) this.#last.set(name, response.value);
    return this.#last.get(name) as ReturnType<WorkerReads[Name]> | undefined;
  }

  #try<Name extends keyof WorkerReads>(name: Name, args: Parameters<WorkerReads[Name]>) {
    if (this.isClosed || this.#reads.isBehind) return undefined;
    return this.#reads.call(READ_MS, name, ...args);
  }

  status(): NodeStatus | undefined {
    const status = this.read('status');
    if (status === undefined || (!this.isClosed && !this.leadership.isOverdue)) return status;
    // The last status of a stuck Worker is outdated: other nodes replace such a leader.
    return {
      ...status,
      role: this.isClosed ? 'stopped' : 'follower',
      ready: false,
      leader: undefined,
      leaderAddress: undefined,
    };
  }

  /**
   * Changes a setting on the node's thread, and blocks until that is done.
   * @throws HoldfastError the node's own error, `stopped` or `timeout`
   */
  change<Name extends keyof WorkerReads>(name: Name, ...args: Parameters<WorkerReads[Name]>): void {
    if (this.isClosed) throw threadEnded();
    if (this.#reads.call(CHANGE_MS, name, ...args) !== undefined) return;
    const text = `the worker thread did not respond within ${CHANGE_MS} ms: check what blocks it`;
    const effect = 'The change may still take effect when the thread continues';
    throw new HoldfastError('timeout', `${text}. ${effect}`, { outcome: 'unknown' });
  }

  #programCalls(): Omit<ProgramCalls, keyof ProgramReports> {
    return {
      serving: () => void (this.#isServing = true),
      log: this.#log.write,
      leadership: (term, number) => this.leadership.reported(this.leading, term, number),
      readsLeaderships: () => isRead(this.leading),
    };
  }

  #close(): void {
    this.#isClosed = true;
    this.calls.close();
    this.#reads.close();
  }

  #exitError(exitCode: number, cause: unknown): HoldfastError {
    if (!this.#isServing && cause === undefined) {
      return new HoldfastError('invalid-argument', `thread: the Worker has exited. ${SERVE}`);
    }
    const isFull = (cause as NodeJS.ErrnoException | null)?.code === 'ERR_WORKER_OUT_OF_MEMORY';
    const what = isFull
      ? "ran out of memory: raise maxOldGenerationSizeMb in the Worker's resourceLimits, or " +
        'for a service --max-old-space-size'
      : cause === undefined
        ? `exited with code ${exitCode}: look for process.exit() or terminate() of the Worker`
        : `failed: ${messageOf(cause)}`;
    return new HoldfastError('internal', `the thread of the node ${what}`, { cause });
  }
}

function sharedNumber(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
}
