/**
 * The phases of a node. However it ends, it closes its transport and its store.
 *
 *     new ──start──> starting ──takes part──> running ──stop──> stopping ──finished──> stopped
 *                       │                        │                                        ▲
 *                       │                        └── cannot continue (`#die`) ────────────┤
 *                       ├── stop ──> stopping ──released──────────────────────────────────┤
 *                       └── start fails ──────────────────────────────────────────────────┘
 */
import {
  HoldfastError,
  InvariantError,
  needsNewerRelease,
  NewerFormatError,
  REPORT_BUG,
  throwIfNewer,
  messageOf,
} from '../base/index.ts';
import type { SnapshotMeta } from '../raft/index.ts';
import { OPENS_STORE } from './disk/open-store.ts';
import { drain } from './drain.ts';
import type { Engine } from './engine.ts';
import { markOutdated, type OutdatedBy } from './members/outdated-store.ts';
import type { CallTiming } from './runtime/call-timing.ts';
import type { NodeOptions } from './runtime/contract.ts';
import { EffectiveSettings } from './runtime/effective-settings.ts';
import { Instruments } from './runtime/instruments.ts';
import { LoopScheduler } from './runtime/loop-scheduler.ts';
import { LoopStalls } from './runtime/loop-stalls.ts';
import type { Runtime } from './runtime/runtime.ts';
import { startNode, type RunningNode } from './start-node.ts';
import { StartProgress } from './start-progress.ts';

const RESTART = 'and a restart is as safe as after a crash';

type Phase = 'new' | 'starting' | 'running' | 'stopping' | 'stopped';

export class Lifecycle {
  readonly #options: NodeOptions;
  readonly #scheduler: LoopScheduler;
  readonly #runtime: Runtime;
  readonly #progress = new StartProgress();
  #phase: Phase = 'new';
  #starting: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;
  #running: RunningNode | undefined;
  #fatal: HoldfastError | undefined;
  #campaignBlocker: string | undefined;
  /** Why this store is out of date, once a peer has reported that it is. */
  #outdatedBy: OutdatedBy | undefined;

  constructor(options: NodeOptions, clock: CallTiming) {
    this.#options = options;
    const { id, environment, settings, stateMachine } = options;
    const instruments = new Instruments();
    const stalls = new LoopStalls(
      environment,
      () => Object.keys(this.#progress.engine?.raft.membership.members ?? {}).length === 1,
    );
    this.#scheduler = new LoopScheduler(environment, instruments.delays, {
      late: (lateMs) => stalls.late(lateMs),
      iterate: () => this.#progress.mainLoop?.run(),
      nextIterationAt: () => this.#progress.mainLoop?.nextIterationAt ?? Infinity,
      failed: (error) => this.#die(fatalError(error)),
    });
    const followed = new EffectiveSettings(
      settings,
      () => this.#progress.engine?.raft.membership.electionTimeoutMs,
    );
    this.#runtime = {
      id,
      environment,
      instruments,
      stalls,
      slackMs: () => (this.#progress.engine?.raft.slackTicks ?? 0) * followed.present.tickMs,
      clock,
      get settings() {
        return followed.present;
      },
      joinedIn: (command) => stateMachine.joinedIn?.(command),
      countJoined: (command) =>
        stateMachine.countJoined?.(command) ?? stateMachine.joinedIn?.(command)?.length ?? 1,
      shedding: options.shedding,
      sentAs: (command) => stateMachine.sentAs?.(command) ?? command,
      post: (completion) => this.#scheduler.post(completion),
      schedule: () => this.#scheduler.schedule(),
      hurry: () => this.#progress.mainLoop?.queued(),
    };
  }

  get phase(): Phase {
    return this.#phase;
  }

  get instruments(): Instruments {
    return this.#runtime.instruments;
  }

  get isIdle(): boolean {
    return this.#phase === 'running' && this.#progress.mainLoop?.isIdle === true;
  }

  get storeId(): string {
    return this.#progress.storeId;
  }

  /** Undefined until the start is complete. It remains after the node has stopped. */
  get running(): RunningNode | undefined {
    return this.#running;
  }

  /** A status phrase to follow the node's name while it opens its store; otherwise undefined. */
  get opening(): string | undefined {
    return this.#phase === 'starting' && this.storeId === '' ? OPENS_STORE : undefined;
  }

  /** The running components; undefined until this node has bootstrapped or joined a cluster. */
  get engine(): Engine | undefined {
    return this.#progress.engine;
  }

  /** The cluster's first snapshot (the bootstrap record), if the engine was started on it. */
  get bootstrap(): SnapshotMeta | undefined {
    return this.#progress.bootstrapRecord;
  }

  /** The error that calls get now; undefined while calls are accepted. */
  get rejection(): HoldfastError | undefined {
    const { id } = this.#options;
    if (this.#phase === 'running') return undefined;
    if (this.#phase === 'starting') {
      const work = this.#progress.engine?.catchUp.work ?? this.opening;
      if (work !== undefined) return new HoldfastError('no-leader', `${id} ${work}`);
      const missing = this.#progress.bootstrap?.missing() ?? [];
      const waiting = missing.length === 0 ? '' : `: waiting for ${missing.join(', ')}`;
      return new HoldfastError('no-leader', `${id} has not found its cluster yet${waiting}`);
    }
    return this.#fatal ?? new HoldfastError('stopped', `node ${id} is not running`);
  }

  /** Why this node must not lead, as given to `suspendCampaigns`; undefined if it may. */
  get campaignBlocker(): string | undefined {
    return this.#campaignBlocker;
  }

  suspendCampaigns(reason: string | undefined): void {
    const engine = this.#progress.engine;
    if (this.#phase !== 'running' || engine === undefined || reason === this.#campaignBlocker)
      return;
    this.#campaignBlocker = reason;
    this.#runtime.post(() => {
      if (reason === undefined) engine.permit.allow('operator');
      else engine.permit.forbid('operator');
    });
    this.#runtime.schedule();
  }

  start(): Promise<void> {
    if (this.#phase !== 'new') {
      const text = 'a node can be started only once; create a new one';
      return Promise.reject(new HoldfastError('invalid-argument', text));
    }
    this.#phase = 'starting';
    this.#starting = this.#startOrRelease();
    return this.#starting;
  }

  async #startOrRelease(): Promise<void> {
    try {
      const running = await startNode({
        options: this.#options,
        runtime: this.#runtime,
        scheduler: this.#scheduler,
        progress: this.#progress,
        isStopping: () => this.#phase === 'stopping',
        fatal: (error) => this.#die(error),
        outdated: (code, reason) => {
          this.#outdatedBy = code;
          this.#die(new HoldfastError(code, reason));
        },
      });
      // No `await` may come between this check and the change of phase.
      this.#progress.throwIfAborted();
      this.#running = running;
      this.#phase = 'running';
    } catch (error) {
      this.#end(messageOf(error));
      await this.#release();
      throwIfNewer(error);
      throw error;
    }
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    const phase = this.#phase;
    const { id } = this.#options;
    if (phase === 'starting') {
      // `start` notices this at its next step, releases everything and rejects.
      this.#phase = 'stopping';
      this.#progress.abort(new HoldfastError('stopped', `node ${id} was stopped`));
      await this.#starting?.catch(() => {});
      return;
    }
    if (phase !== 'running' || this.#running === undefined) {
      if (this.#fatal === undefined) this.#phase = 'stopped';
      return;
    }
    this.#phase = 'stopping';
    await drain(this.#running, () => this.#phase !== 'stopping');
    this.#end(`node ${id} was stopped`);
    await this.#release();
  }

  #end(message: string): void {
    this.#phase = 'stopped';
    this.#scheduler.stop();
    this.#progress.engine?.failAll(message);
    this.#progress.engine?.stop();
  }

  async #release(): Promise<void> {
    const { transport, store, environment } = this.#options;
    if (this.#outdatedBy !== undefined) {
      await markOutdated(store, this.#outdatedBy).catch((error: unknown) => {
        const text =
          `cannot mark the store as out of date: ${messageOf(error)}. Move it aside, and never ` +
          'start a node on it again: the previous error says why, and what to do';
        environment.log('error', text);
      });
    }
    for (const part of [transport, store]) {
      await part.close().catch((error: unknown) => {
        const text = `closing the ${part === store ? 'store' : 'transport'} failed`;
        environment.log('warn', `${text}: ${messageOf(error)}. The node stops anyway, ${RESTART}`);
      });
    }
  }

  /** Stops the node after a fatal error: it writes and sends nothing more. */
  #die(error: HoldfastError): void {
    if (this.#phase === 'stopped') return;
    this.#fatal = error;
    this.#options.environment.log('error', `the node is stopping: ${error.message}`);
    this.#end(`the node stopped: ${error.message}`);
    this.#progress.abort(error);
    this.#stopping ??= this.#release();
    this.#options.onFatal?.(error);
  }
}

function fatalError(error: unknown): HoldfastError {
  if (error instanceof HoldfastError) return error;
  if (error instanceof NewerFormatError) return needsNewerRelease(error);
  const isBug = error instanceof InvariantError;
  const kind = isBug ? `a broken invariant (${REPORT_BUG}). Expected` : 'an unexpected error';
  const text = `${kind}: ${messageOf(error)}. The node writes nothing more, ${RESTART}`;
  return new HoldfastError('internal', text, { outcome: 'unknown', cause: error });
}
