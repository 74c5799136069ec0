/** A replica's rate-limited log lines about lasting conditions. */
import type { Environment, LogLevel } from '../node/index.ts';
import type { Addressee } from './commands.ts';
import { needsPerson, waitsFor, type Readiness } from './readiness.ts';

export const NO_FINAL_BACKUP: string =
  'all replicas stop, but no final backup was saved in time: only their disks have the writes ' +
  'since the last backup. Check the storage of backups, close it ' +
  'only in `afterShutdown`, or raise handOver';
/** Anonymous callers see these, so only the log names the storage, its errors and its owner. */
const WAITS_FOR_BACKUPS =
  'the backups cannot be read yet, or another cluster has them: see the log';
export const NEEDS_REVERT: string =
  'the newest backup may lack acknowledged writes. Start the last cluster on its disks. If those ' +
  'are lost for good, give these writes up with `holdfast snapshot revert "$HOLDFAST_BACKUPS"`';
export const OTHER_OWNER = 'the storage of backups belongs to another cluster: see the log';
const KEEPS_TRYING = 'This replica keeps trying; see docs/operators/runbooks/lost-replicas.md';

/** How long a replica is not ready before it logs a warning. An ordinary start takes less. */
const WARN_AFTER_MS = 8_000;
/** A first deploy is the one wait for a person that is expected, so it is reported sooner. */
const INIT_AFTER_MS = 1_000;
const HAND_OVER_WARN_MS = 3_000;
const WAITS_AGAIN_MS = 30_000;
const FEW_COPIES_MS = 60_000;
/** A leader counts its copies more often than this, even in a busy process. */
const COUNT_GAP_MS = 10_000;
const REPEAT_MS = 600_000;
/** Another cluster is reported for this long after it was last seen: two scans, and a margin. */
const SEEN_MS = 25_000;

export class Notices {
  readonly #environment: Environment;
  readonly #own: Addressee;
  /** When each kind of line was last logged. */
  readonly #loggedAt = new Map<string, number>();
  /** The waits for a person that have been logged since the replica last served. */
  readonly #advised = new Set<Readiness['type']>();
  #other = { text: '', atMs: -Infinity };
  /** Since when the exit waits for the hand-over alone, and no longer for the program's drain. */
  #waitsSinceMs: number | undefined;
  #fewCopies: { readonly sinceMs: number; readonly seenAtMs: number } | undefined;

  /** The present wait for a person. */
  #stuck: { readonly wait: Readiness; readonly sinceMs: number } | undefined;
  #stuckAtMs = -Infinity;

  constructor(environment: Environment, own: Addressee) {
    this.#environment = environment;
    this.#own = own;
  }

  /** Returns the sentence for probes and `status`. */
  describe(wait: Readiness): string {
    if (wait.type === 'backups') return WAITS_FOR_BACKUPS;
    return wait.type === 'needs-revert' ? NEEDS_REVERT : waitsFor(wait, this.#own);
  }

  /** Says what a person must do; '' unless the replica has waited for one for a while. */
  get advice(): string {
    if (this.#stuck === undefined) return '';
    const { wait, sinceMs } = this.#stuck;
    const afterMs = wait.type === 'needs-init' ? INIT_AFTER_MS : WARN_AFTER_MS;
    return this.#environment.now() - sinceMs < afterMs ? '' : this.describe(wait);
  }

  /** Call it regularly, with what keeps the replica from serving. It logs each advice once. */
  advise(wait: Readiness | undefined): void {
    const last = this.#stuck;
    const isSame = last !== undefined && last.wait.type === wait?.type;
    const sinceMs = isSame ? last.sinceMs : this.#environment.now();
    this.#stuck = wait && needsPerson(wait) ? { wait, sinceMs } : undefined;
    if (this.#stuck !== undefined) this.#stuckAtMs = this.#environment.now();
    if (wait === undefined) this.#advised.clear();
    else if (this.advice !== '' && !this.#advised.has(wait.type)) {
      this.#advised.add(wait.type);
      this.#environment.log('warn', `this replica waits: ${waitsFor(wait, this.#own)}`);
    }
  }

  /** Describes another cluster that was seen recently; '' if there is none. See `ReplicaStatus`. */
  get otherCluster(): string {
    return this.#environment.now() - this.#other.atMs < SEEN_MS ? this.#other.text : '';
  }

  foundOtherCluster(own: string, other: string, address: string): void {
    const kind = other === own ? 'a second cluster with the id' : 'another cluster,';
    const text = `${address} belongs to ${kind} ${other}`;
    this.#other = { text, atMs: this.#environment.now() };
    const how = other === own ? "this replica's cluster has split" : `this replica is in ${own}`;
    const harm = `${how}, and the two share neither data nor locks`;
    const remedy =
      'If it belongs to another service, correct discovery, and give each service its own ' +
      'clusterName. Otherwise choose one cluster to give up: back it up, stop all its replicas, ' +
      'and delete their stores. See docs/operators/runbooks/alerts.md';
    this.#log('other', REPEAT_MS, 'error', `${text}: ${harm}. ${remedy}`);
  }

  waits(wait: Readiness, forMs: number): void {
    if (!this.#isOverdue(forMs)) return;
    const reason = waitsFor(wait, this.#own);
    const line = `not ready after ${seconds(forMs)}: ${reason}. ${KEEPS_TRYING}`;
    this.#log('waits', WAITS_AGAIN_MS, 'warn', line);
  }

  /** Reports that a replica which is ready has had no leader for this long. */
  lacksLeader(wait: Readiness, forMs: number): void {
    if (!this.#isOverdue(forMs)) return;
    const reason = waitsFor(wait, this.#own);
    const line = `calls have failed for ${seconds(forMs)}: ${reason}. ${KEEPS_TRYING}`;
    this.#log('lacksLeader', WAITS_AGAIN_MS, 'warn', line);
  }

  /** The time in which the replica has waited for a person does not count. */
  #isOverdue(forMs: number): boolean {
    return Math.min(forMs, this.#environment.now() - this.#stuckAtMs) >= WARN_AFTER_MS;
  }

  /** A leader calls this regularly, with the result of `lackOfCopies`. */
  copies(lack: string): void {
    const nowMs = this.#environment.now();
    const last = this.#fewCopies;
    const sinceMs = last && nowMs - last.seenAtMs < COUNT_GAP_MS ? last.sinceMs : nowMs;
    this.#fewCopies = lack === '' ? undefined : { sinceMs, seenAtMs: nowMs };
    if (lack === '' || nowMs - sinceMs < FEW_COPIES_MS) return;
    const line =
      `${lack}, and that has lasted for ${seconds(nowMs - sinceMs)}. A crash may now stop the ` +
      'cluster or lose writes: `holdfast member list` shows which replicas lack the data';
    this.#log('copies', REPEAT_MS, 'warn', line);
  }

  handsOver(forMs: number): void {
    const nowMs = this.#environment.now();
    this.#waitsSinceMs ??= nowMs;
    if (nowMs - this.#waitsSinceMs < HAND_OVER_WARN_MS) return;
    const line =
      `stopping: waiting up to ${seconds(forMs)} (handOver) for a replacement, ` +
      'which is another replica that takes over the role of this one';
    this.#log('handsOver', Infinity, 'warn', line);
  }

  handOverFailed(forMs: number): void {
    const line =
      `no replacement within ${seconds(forMs)}: no other replica has taken over, so this one ` +
      'stops, but stays a member. If all members stop, only their stores keep the data. Unless ' +
      'you are stopping the whole service, start a new replica, and raise handOver if it needs ' +
      'longer to receive the data';
    this.#environment.log('warn', line);
  }

  finalBackupFailed(): void {
    this.#environment.log('error', NO_FINAL_BACKUP);
  }

  repeat(level: LogLevel, line: string): void {
    this.#log(level, REPEAT_MS, level, line);
  }

  #log(kind: string, everyMs: number, level: LogLevel, line: string): void {
    const nowMs = this.#environment.now();
    const lastMs = this.#loggedAt.get(kind);
    if (lastMs !== undefined && nowMs - lastMs < everyMs) return;
    this.#loggedAt.set(kind, nowMs);
    this.#environment.log(level, line);
  }
}

function seconds(ms: number): string {
  return `${Math.round(ms / 1000)} s`;
}
