/** Saves this node's own snapshots while it continues to apply entries. */
import { HoldfastError, messageOf } from '../../base/index.ts';
import { mayKeepChunks, type LogStore } from '../../log-store/index.ts';
import { machineVersionOf } from '../../raft/index.ts';
import type { Entry, LogIndex, Raft, SnapshotMeta } from '../../raft/index.ts';
import type { SnapshotFailure } from '../runtime/contract.ts';
import { settle, type Runtime } from '../runtime/runtime.ts';
import type { LogBudget } from '../runtime/settings.ts';
import { LogRetention } from './log-retention.ts';
import { takeSnapshot, MAX_CHUNK_BYTES } from './snapshot-stream.ts';
import type { SnapshotThrottle, SnapshotStream, StreamHooks } from './snapshot-stream.ts';
import { isLarge, SnapshotSchedule } from './snapshot-schedule.ts';
import type { StateMachine } from '../runtime/state-machine.ts';
import type { RestartCosts } from './restart-costs.ts';
import { blocker, nextPhase, type Conditions, type SaveReason } from './saver-phase.ts';
import type { SaverEvent, SaverPhase } from './saver-phase.ts';
import { UnsavedPermissions } from './unsaved-permissions.ts';

/**
 * The thresholds at which a running node saves a large state: the snapshot must shorten a restart
 * by `leastGainMs`, and by `gainPerSave` times the CPU time of saving. With a factor of 4, a
 * follower spent a fifth of its time on snapshots while clients overwrote the same keys.
 */
const RUNNING = { leastGainMs: 5000, gainPerSave: 12 };
/**
 * The thresholds at which a stopping node saves its state. They are lower than `RUNNING`: the node
 * has no other work, and a restart is certain.
 */
const STOPPING = { leastGainMs: 250, gainPerDuration: 0.25 };
/**
 * How many snapshots may be postponed while the state may be wrong (`StateMachine.isSuspect`).
 * After that the state is saved anyway, since the log would fill the disk.
 */
const MAX_OVERDUE_IF_SUSPECT = 10;

/**
 * The last entry applied; undefined while a snapshot is being restored or a command is partly
 * applied.
 */
export type AppliedPosition = Pick<SnapshotMeta, 'index' | 'term' | 'time'> | undefined;

/** What the saver needs to know about how the node applies its log. */
interface SaverHooks extends Pick<StreamHooks, 'onBegin'> {
  readonly applied: () => AppliedPosition;
  /** Whether the node is still replaying the log that its store had at the start. */
  readonly isReplaying: () => boolean;
  readonly logBudget: LogBudget | undefined;
  readonly costs: RestartCosts;
  /** Whether a snapshot may be taken at this entry; otherwise it waits for a later one. */
  readonly isAllowedAt: (entry: Pick<SnapshotMeta, 'index' | 'term'>) => boolean;
}

/** The last snapshot that this node saved since its start. */
interface SavedSnapshot {
  /** When the snapshot was saved, in ms of `Environment.now`. */
  readonly atMs: number;
  readonly tookMs: number;
}

interface Request {
  readonly resolve: (index: LogIndex) => void;
  readonly reject: (error: HoldfastError) => void;
}

interface Save {
  readonly throttle: SnapshotThrottle;
  readonly startedAtMs: number;
  /** The requests that this snapshot serves: all that came before it was taken. */
  readonly requests: Request[];
}

/**
 * Saves one snapshot at a time. A scheduled snapshot (see `SnapshotSchedule`) that falls due during
 * a save is skipped, but later ones are taken (openraft dropped them all).
 *
 * A failed snapshot changes nothing else: the node continues, keeps its log, and retries at the
 * next scheduled index. For a large state that index may be far away, so the node also retries when
 * the log hardly grows.
 */
export class SnapshotSaver {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #store: LogStore;
  readonly #stateMachine: StateMachine;
  readonly #hooks: SaverHooks;
  readonly #costs: RestartCosts;
  readonly #schedule: SnapshotSchedule;
  readonly #retention: LogRetention | undefined;
  readonly #permissions: UnsavedPermissions;
  #phase: SaverPhase<Save> = { type: 'idle' };
  /**
   * How many scheduled snapshots are overdue, for example because they fell within a batch or the
   * replay of the stored log.
   */
  #overdueCount = 0;
  /** The size of the state after the last applied entry; undefined before the first. */
  #bytes: number | undefined;
  #hasLoggedSizeError = false;
  #hasLoggedLargeChunk = false;
  /** Requests that wait for the next snapshot. */
  readonly #requests: Request[] = [];
  #failure: SnapshotFailure | undefined;
  #last: SavedSnapshot | undefined;
  /**
   * How many hosted machines the state had dropped: in the last snapshot, and when a snapshot was
   * last requested because of a drop.
   */
  readonly #dropped = { saved: 0, asked: 0 };

  constructor(
    runtime: Runtime,
    raft: Raft,
    store: LogStore,
    stateMachine: StateMachine,
    hooks: SaverHooks,
  ) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#store = store;
    this.#stateMachine = stateMachine;
    this.#hooks = hooks;
    this.#costs = hooks.costs;
    const { snapshotEveryEntries, snapshotEveryBytes } = runtime.settings;
    // A state of unknown size may be large.
    const logBudget = this.#stateBytes(-1) < 0 ? undefined : hooks.logBudget;
    this.#retention = logBudget && new LogRetention(logBudget);
    this.#schedule = new SnapshotSchedule(snapshotEveryEntries, snapshotEveryBytes, {
      logBudget,
      shareOf: (index) => this.#staggerAt(index),
      payback: (bytes) => this.#payback(bytes),
    });
    this.#permissions = new UnsavedPermissions(stateMachine);
  }

  #on(event: SaverEvent<Save>): void {
    this.#phase = nextPhase(this.#phase, event);
    if (this.#phase.type === 'saving-at-stop') this.#phase.save.throttle.unthrottle();
  }

  #blocker(reason: SaveReason, position: AppliedPosition): keyof Conditions | undefined {
    const replaying = this.#hooks.isReplaying();
    const suspect = this.#stateMachine.isSuspect === true;
    const conditions = {
      stopped: this.#phase.type === 'stopped',
      saving: this.#phase.save !== undefined,
      unreadable: position === undefined,
      forbidden: position !== undefined && !this.#hooks.isAllowedAt(position),
      replaying,
      replayingLarge: replaying && this.#overdueCount === 1 && isLarge(this.#bytes ?? 0),
      suspect,
      keepsLog: suspect && this.#overdueCount < MAX_OVERDUE_IF_SUSPECT,
      failed: this.#failure !== undefined,
    };
    return blocker(conditions, reason);
  }

  /** This node's rank among the members, from 0 to 1. It staggers their snapshots. */
  #staggerAt(index: LogIndex): number {
    const ids = Object.keys(this.#raft.membershipAt(index).members);
    return ids.filter((id) => id < this.#runtime.id).length / Math.max(ids.length, 1);
  }

  /**
   * Whether changes of permissions are missing from the last snapshot. Always false for a sole
   * member, which can apply its log after a restart without a quorum.
   */
  get #lacksPermissions(): boolean {
    return this.#permissions.exist && Object.keys(this.#raft.membership.members).length > 1;
  }

  /** Why the last snapshot was not saved; undefined when it was. */
  get failure(): SnapshotFailure | undefined {
    return this.#failure;
  }

  get last(): SavedSnapshot | undefined {
    return this.#last;
  }

  /**
   * Takes a snapshot if one is due. Call right after each entry is applied, so that the snapshot
   * shows the state at that entry. Within a batch the state is ahead, so the snapshot waits for
   * `isLast`.
   */
  applied(entry: Entry, isLast: boolean): void {
    const bytes = this.#stateBytes();
    this.#bytes = bytes;
    this.#costs.applied(entry);
    this.#retention?.applied(entry);
    this.#saveDrop();
    const commands = entry.type === 'command' ? this.#runtime.countJoined?.(entry.data) : 1;
    if (this.#schedule.passed(entry, bytes, commands)) this.#overdueCount += 1;
    if (this.#overdueCount === 0 || !isLast) return;
    const blocked = this.#blocker('scheduled', entry);
    if (blocked !== undefined && blocked !== 'saving') return;
    this.#overdueCount = 0;
    if (blocked === 'saving') this.#schedule.missed();
    else this.#save(entry);
  }

  /**
   * Whether the last snapshot still has a machine that has since been dropped, or whose migration
   * has failed. The next start applies the log from there, and needs that very code.
   */
  get hasUnsavedDrop(): boolean {
    return this.#drops > this.#dropped.saved;
  }

  get hasMachines(): boolean {
    return (this.#stateMachine.machines?.inForce.size ?? 0) > 0;
  }

  get #drops(): number {
    const { dropped, failedMigrations = 0 } = this.#stateMachine.machines ?? {};
    return (dropped?.size ?? 0) + failedMigrations;
  }

  #saveDrop(): void {
    if (this.#drops === this.#dropped.asked) return;
    this.#dropped.asked = this.#drops;
    // Ignore a failure: it is logged, and any later snapshot records the drop too.
    this.saveNow().catch(() => undefined);
  }

  /** Returns `snapshotBytes`, if there is one. The size only affects when snapshots are taken. */
  #stateBytes(unknown = 0): number {
    try {
      return this.#stateMachine.snapshotBytes ?? unknown;
    } catch (error) {
      if (!this.#hasLoggedSizeError) {
        const text = `snapshotBytes of the state machine threw: ${messageOf(error)}`;
        const effect = 'It counts as 0, which only affects when snapshots are taken';
        this.#runtime.environment.log('warn', `${text}. ${effect}: correct that getter`);
      }
      this.#hasLoggedSizeError = true;
      return unknown;
    }
  }

  /**
   * Starts a postponed snapshot. Also starts one ahead of schedule if the state is large and the
   * log has grown little for a while, or if a change of permissions has been unsaved for some time.
   */
  tick(): void {
    this.serveRequests();
    const position = this.#hooks.applied();
    if (position === undefined || this.#blocker('tick', position) !== undefined) return;
    const nowMs = this.#runtime.environment.now();
    // Cached, so that an idle node does not ask the state machine at every tick.
    this.#bytes ??= this.#stateBytes();
    const isEarly =
      this.#schedule.isDueEarly(position.index, this.#bytes, nowMs) ||
      (this.#lacksPermissions &&
        this.#permissions.isDue(nowMs, this.#bytes, this.#staggerAt(position.index)));
    if (this.#overdueCount === 0 && !isEarly) return;
    this.#overdueCount = 0;
    this.#save(position);
  }

  /** Whether hosted machines call for a fresh snapshot, and a right one can be saved at once. */
  get canRefresh(): boolean {
    const isWanted = this.hasMachines || this.#drops > 0;
    return isWanted && this.#blocker('repair', this.#hooks.applied()) === undefined;
  }

  /** Whether a follower should get a newer snapshot than that at `index`, and so less log. */
  prefersNewerThan(index: LogIndex): boolean {
    if (this.#retention === undefined) return this.canRefresh;
    const pays = index < this.#raft.snapshotIndex || this.#retention.outweighs(this.#bytes ?? 0);
    return pays ? this.#blocker('repair', this.#hooks.applied()) === undefined : this.canRefresh;
  }

  /** Begins a snapshot, unless one is under way. A failure is logged. */
  refresh(): void {
    if (!this.#phase.save && this.#requests.length === 0) this.saveNow().catch(() => undefined);
  }

  /** Saves the current state now; resolves to its log index. */
  saveNow(): Promise<LogIndex> {
    return new Promise((resolve, reject) => {
      this.#requests.push({ resolve, reject });
      this.#runtime.post(() => this.serveRequests());
    });
  }

  /**
   * Decides whether a node that must stop within this time saves its state. A snapshot is wanted if
   * it shortens the next start, or if the log since the last one changes permissions or drops a
   * machine. With hosted machines it always is, since the next start may have other code.
   */
  verdictAtStop(withinMs: number): 'save' | 'needless' | 'too-slow' {
    const bytes = this.#bytes ?? 0;
    const throttle = this.#awaitedAtStop?.throttle;
    const durationMs = this.#costs.durationMs(bytes - (throttle?.effort.bytes ?? 0));
    const leastGainMs = Math.max(STOPPING.leastGainMs, STOPPING.gainPerDuration * durationMs);
    const isNeeded = this.#lacksPermissions || this.hasMachines;
    const pays = isNeeded || this.#costs.gainMs(bytes, 'snapshot') > leastGainMs;
    const reason = this.hasUnsavedDrop || throttle ? 'unfinished' : pays ? 'restart' : undefined;
    if (reason === undefined || this.#blocker(reason, undefined) !== undefined) return 'needless';
    // After a machine was dropped, try to save however long it takes: without a snapshot, the next
    // start needs that machine's code.
    return (this.hasUnsavedDrop ? 0 : durationMs) < withinMs ? 'save' : 'too-slow';
  }

  /** The snapshot in progress, if a stopping node should finish it instead of starting another. */
  get #awaitedAtStop(): Save | undefined {
    const needsNewest = this.hasUnsavedDrop || this.hasMachines;
    return isLarge(this.#bytes ?? 0) && !needsNewest ? this.#phase.save : undefined;
  }

  /** Saves the state without throttling, or finishes the snapshot in progress. */
  saveAtStop(): Promise<LogIndex> {
    this.#on({ type: 'hurry' });
    const save = this.#awaitedAtStop;
    if (save === undefined) return this.saveNow();
    return new Promise((resolve, reject) => save.requests.push({ resolve, reject }));
  }

  /**
   * Returns the restart time that a snapshot would gain, relative to its cost: 1 breaks even.
   * Returns 0 during the replay after a start, or if a snapshot is already due.
   */
  #payback(bytes: number): number {
    if (this.#overdueCount > 0 || this.#hooks.isReplaying()) return 0;
    const costMs = RUNNING.gainPerSave * this.#costs.saveMs(bytes);
    return this.#costs.gainMs(bytes, 'attempt') / Math.max(RUNNING.leastGainMs, costMs);
  }

  restored(): void {
    this.#costs.restored(this.#stateBytes());
    this.#schedule.restart();
    this.#retention?.restored();
    this.#overdueCount = 0;
    this.#bytes = undefined;
    this.#dropped.saved = this.#drops;
    this.#dropped.asked = this.#drops;
    this.#permissions.saved(this.#permissions.revision);
  }

  /**
   * Saves nothing more. A state machine that failed in the middle of a command may have applied
   * half of it, and a snapshot would persist that.
   */
  stop(): void {
    const requests = [...(this.#phase.save?.requests ?? []), ...this.#requests.splice(0)];
    this.#on({ type: 'stop' });
    const error = new HoldfastError('stopped', `node ${this.#runtime.id} was stopped`);
    for (const { reject } of requests) reject(error);
  }

  /** Serves the pending `saveNow` requests. Call it again when the state can be read. */
  serveRequests(): void {
    if (this.#requests.length === 0) return;
    const position = this.#hooks.applied();
    if (position === undefined || this.#blocker('requested', position) !== undefined) return;
    const { snapshotIndex } = this.#raft;
    if (position.index > snapshotIndex) this.#save(position);
    else for (const { resolve } of this.#requests.splice(0)) resolve(snapshotIndex);
  }

  #save({ index, term, time }: Pick<SnapshotMeta, 'index' | 'term' | 'time'>): void {
    const meta: SnapshotMeta = { index, term, time, membership: this.#raft.membershipAt(index) };
    const drops = this.#drops;
    const hasFailedMigrations = (this.#stateMachine.machines?.failedMigrations ?? 0) > 0;
    const { revision } = this.#permissions;
    let stream: SnapshotStream;
    const bytes = this.#stateBytes();
    this.#schedule.taken(bytes);
    this.#costs.saving(bytes);
    const requests = this.#requests.splice(0);
    try {
      const version = machineVersionOf(meta.membership);
      stream = takeSnapshot(this.#stateMachine, { index, version }, this.#runtime.environment, {
        isStopped: () => this.#phase.type === 'stopped',
        mayKeep: mayKeepChunks(this.#store),
        onBegin: this.#hooks.onBegin,
        divided: (chunkBytes) => this.#divided(chunkBytes),
      });
    } catch (error) {
      this.#failed(meta, requests, error);
      return;
    }
    const save = { throttle: stream.pace, startedAtMs: this.#runtime.environment.now(), requests };
    this.#on({ type: 'begin', save });
    const saved = this.#store.saveSnapshot(meta, stream.chunks);
    // End the iterator explicitly: the state machine keeps the snapshot's state until then, and a
    // store may stop reading early.
    const end = (): Promise<void> => stream.end();
    saved.then(end, end).catch(() => {});
    settle(
      this.#runtime,
      saved,
      () => {
        const mayHaveFailure = drops > this.#dropped.saved && hasFailedMigrations;
        this.#dropped.saved = drops;
        this.#permissions.saved(revision);
        this.#saved(meta, save);
        // A follower that lacks a failed migration must get the snapshot in its place.
        if (mayHaveFailure) this.#raft.compact(index);
      },
      (error) => this.#failed(meta, requests, error),
    );
  }

  #saved(meta: SnapshotMeta, { throttle, startedAtMs, requests }: Save): void {
    this.#on({ type: 'end' });
    this.#costs.saved(throttle.effort);
    const atMs = this.#runtime.environment.now();
    this.#last = { atMs, tookMs: atMs - startedAtMs };
    this.#runtime.instruments.snapshots.add(1);
    this.#failure = undefined;
    // Do not record this snapshot if a newer one was received while it was being written.
    if (this.#raft.snapshotIndex < meta.index) {
      this.#raft.snapshotSaved(meta);
      const byCount = meta.index - this.#runtime.settings.trailingEntries;
      const through = this.#retention?.saved(meta.index, this.#bytes ?? 0, byCount) ?? byCount;
      if (through >= this.#raft.firstIndex) this.#raft.compact(through as LogIndex);
    }
    for (const { resolve } of requests) resolve(meta.index);
    this.serveRequests();
  }

  #failed({ index }: SnapshotMeta, requests: readonly Request[], error: unknown): void {
    this.#on({ type: 'end' });
    this.#schedule.missed();
    this.#runtime.instruments.snapshotFailures.add(1);
    const reason = messageOf(error);
    const times = (this.#failure?.times ?? 0) + 1;
    this.#failure = { index, reason, times };
    const text =
      `snapshot at ${index} was not saved: ${reason}. ` +
      'The log is kept and grows until a snapshot is saved; the node tries again';
    this.#runtime.environment.log('error', text);
    const failure = new HoldfastError('internal', text, { cause: error });
    for (const { reject } of requests) reject(failure);
    this.serveRequests();
  }

  #divided(bytes: number): void {
    if (this.#hasLoggedLargeChunk) return;
    this.#hasLoggedLargeChunk = true;
    const text =
      `the state machine yielded ${bytes} bytes of its snapshot at once. That blocks the node: ` +
      `yield chunks of at most ${MAX_CHUNK_BYTES} bytes`;
    this.#runtime.environment.log('warn', text);
  }
}
