/**
 * The stop of all replicas, if they have backups. The leader decides, and its placements notify the
 * others.
 *
 *     open ──all leave──> sealed ──members are sealed──> saving ──final backup──> saved
 *       ^────────────────────┴───────a successor comes──────┘
 *
 * The same happens when a voter must end, and those that stay are no majority. A leader that stays
 * then returns to `open` with the loss of its leadership, or with the return of a majority.
 *
 * A sealed node accepts no write and renews no session, also if it is elected later.
 */
import { STOP_STEP_MS, type ReplicaSummary } from '../base/index.ts';
import type { Environment } from '../node/index.ts';
import { majority } from '../raft/index.ts';
import type { Offer, Placement } from '../transport/index.ts';
import type { ReplicaBackups } from './contract.ts';
import type { ClosingView } from './leave-decision.ts';
import type { HandOver } from './phase.ts';

/** A new leader has heard of all replicas after this long. */
const COLLECT_MS = 1_500;
/** A silent replica that has not said that it leaves may be blocked, and counts for this long. */
const SILENT_MS = 10_000;
/** A leaving spare ends without waiting for a response, so its last offer may be lost. */
const SILENT_SPARE_MS = 3_000;
/** How long the leader waits for the seals of members that do not respond. */
const SEAL_MS = 1_000;
/** How long the leader stays after the final backup, to notify the others. */
const LINGER_MS = 500;
/** The final backup begins this long before a member ends, whatever others still do. */
const DUE_MS = 2_000;
/** A replica whose program has used up the hand-over's time stays for this much longer. */
const AFTER_DRAIN_MS = DUE_MS + 1_000;
/** How often a leaving replica without a leader looks for the final backup. */
const LOOK_MS = 1_000;
/** After this long without a leader, it saves a backup of its own. */
const RESCUE_MS = 3_000;
/** Changes are saved at once until this long after the last offer of a leaving replica. */
const HURRY_MS = 2_000;

type Phase =
  | { readonly type: 'open' }
  | { readonly type: 'sealed'; readonly sinceMs: number }
  | { readonly type: 'saving'; readonly ended: AbortController }
  | { readonly type: 'saved'; readonly untilMs: number };

export class Closing {
  readonly #backups: ReplicaBackups;
  readonly #environment: Environment;
  /** On the leader: the last offer of each replica. */
  readonly #offers = new Map<string, { readonly offer: Offer; readonly atMs: number }>();
  /** The replicas that are known to leave. A voter among them needs no wait by a later leader. */
  #left: readonly string[] = [];
  #leadsSinceMs = Infinity;
  #drainedAtMs = Infinity;
  #looksAtMs = -Infinity;
  #phase: Phase = { type: 'open' };

  constructor(backups: ReplicaBackups, environment: Environment) {
    this.#backups = backups;
    this.#environment = environment;
  }

  /** The field `closing` of this leader's placements. */
  get step(): Placement['closing'] {
    const { type } = this.#phase;
    return type === 'open' ? undefined : type === 'saved' ? type : 'sealed';
  }

  /** Whether the final backup exists, and this replica has nothing left to do. */
  get isOver(): boolean {
    return this.#phase.type === 'saved' && this.#environment.now() >= this.#phase.untilMs;
  }

  /** Call it when this replica's program makes no more calls. */
  drained(): void {
    this.#drainedAtMs = Math.min(this.#drainedAtMs, this.#environment.now());
  }

  view(handOver: HandOver): ClosingView {
    const { step, isOver } = this;
    return { step, isOver, limitMs: this.#limitMs(handOver, step) };
  }

  /** Returns how long this replica's hand-over may take. */
  #limitMs({ sinceMs, forMs }: HandOver, step: Placement['closing']): number {
    const drainMs = this.#drainedAtMs - sinceMs;
    if (step === undefined) return Math.max(forMs, drainMs + AFTER_DRAIN_MS);
    return Math.max(forMs, drainMs) + STOP_STEP_MS.finalBackup;
  }

  /** Returns what the offers of this leaving replica add. */
  offered(handOver: HandOver): Pick<Offer, 'stop' | 'isSealed' | 'left'> {
    const leftMs = handOver.sinceMs + this.#limitMs(handOver, undefined) - this.#environment.now();
    const stop = leftMs === Infinity ? 'draining' : leftMs <= DUE_MS ? 'due' : undefined;
    return { stop, isSealed: this.#phase.type !== 'open', left: this.#left };
  }

  noteOffer(offer: Offer): void {
    if (offer.state !== 'up') this.#backups.hurry(HURRY_MS);
    this.#offers.set(offer.id, { offer, atMs: this.#environment.now() });
  }

  /** Takes the step of another leader. */
  follow(step: Placement['closing']): void {
    const nowMs = this.#environment.now();
    this.#leadsSinceMs = Infinity;
    this.#offers.clear();
    if (step === 'saved') this.#enter({ type: step, untilMs: nowMs });
    else this.#enter(step === 'sealed' ? { type: step, sinceMs: nowMs } : { type: 'open' });
  }

  /** Call it while this replica leaves without a leader, which may have saved and ended. */
  async lookForFinal(leaderlessMs: number): Promise<void> {
    if (this.#environment.now() < this.#looksAtMs) return;
    this.#looksAtMs = Infinity;
    if (await this.#backups.hasEnded(leaderlessMs >= RESCUE_MS)) this.follow('saved');
    else this.#looksAtMs = this.#environment.now() + LOOK_MS;
  }

  /** @param isAlone whether it is certain that no other replica runs */
  lead(own: Offer, replicas: readonly ReplicaSummary[], isAlone: boolean): void {
    const nowMs = this.#environment.now();
    this.#leadsSinceMs = Math.min(this.#leadsSinceMs, nowMs);
    this.noteOffer(own);
    const members = replicas.filter(({ role }) => role !== 'spare');
    for (const [id, { offer, atMs }] of this.#offers) {
      const isLeavingSpare = offer.state !== 'up' && !members.some((one) => one.id === id);
      if (nowMs - atMs > (isLeavingSpare ? SILENT_SPARE_MS : SILENT_MS)) this.#offers.delete(id);
    }
    const offers = Array.from(this.#offers.values(), ({ offer }) => offer);
    const ofMembers = members.map(({ id }) => this.#offers.get(id)?.offer);
    const isDue = [own, ...ofMembers].some((one) => one?.stop === 'due');
    const hasHeir = members.some(({ state }) => state === 'up');
    const voters = members.flatMap(({ id, role }) => (role === 'voter' ? [id] : []));
    this.#left = voters.filter((id) => hasLeft(id, offers));
    const lacksVoter = voters.some((id) => !this.#offers.has(id) && !this.#left.includes(id));
    const knowsAllAfterMs = lacksVoter ? SILENT_MS : COLLECT_MS;
    const isUsed = offers.some(({ state, stop }) => state === 'up' || stop === 'draining');
    // At its end, a voter that leaves would take the majority with it.
    const staying = offers.filter(({ state, isFilled }) => state === 'up' && isFilled);
    const goesOn = staying.length >= majority(voters.length);
    const phase = this.#phase;
    if (phase.type === 'saved') {
      if (own.state === 'up' && goesOn) this.#reopen();
    } else if (phase.type === 'open') {
      const knowsAll = isAlone || nowMs - this.#leadsSinceMs >= knowsAllAfterMs;
      const allLeave = own.state !== 'up' && !hasHeir && knowsAll && !isUsed;
      if (allLeave || (isDue && !goesOn)) this.#enter({ type: 'sealed', sinceMs: nowMs });
    } else if (isDue ? goesOn : offers.some(({ state }) => state === 'up')) {
      this.#enter({ type: 'open' });
    } else if (phase.type === 'sealed') {
      const isAgreed = ofMembers.every((one) => one?.isSealed === true);
      if (isAgreed || nowMs - phase.sinceMs >= SEAL_MS) this.#save().catch(() => undefined);
    }
  }

  /** Call it while this replica stays, and does not lead. Its cluster may come back. */
  stay(): void {
    if (this.#phase.type !== 'open') this.#reopen();
  }

  #reopen(): void {
    if (this.#phase.type === 'saved') this.#phase = { type: 'open' };
    this.#enter({ type: 'open' });
  }

  /** Gives up the final backup, since the replica ends. Its node stays sealed. */
  end(): void {
    if (this.#phase.type === 'saving') this.#phase.ended.abort();
    this.#backups.close();
  }

  /** Rejects if the backup is given up. */
  async #save(): Promise<void> {
    const ended = new AbortController();
    this.#enter({ type: 'saving', ended });
    await this.#backups.saveLast(true, ended.signal);
    const untilMs = this.#environment.now() + (this.#offers.size > 1 ? LINGER_MS : 0);
    if (!ended.signal.aborted) this.#enter({ type: 'saved', untilMs });
  }

  #enter(next: Phase): void {
    if (this.#phase.type === 'saved') return;
    if (this.#phase.type === 'saving') this.#phase.ended.abort();
    this.#phase = next;
    this.#backups.seal(next.type !== 'open');
  }
}

/** Whether a replica's own offer says that it leaves, or else that of a former leader. */
function hasLeft(id: string, offers: readonly Offer[]): boolean {
  const own = offers.find((offer) => offer.id === id);
  if (own === undefined) return offers.some(({ left }) => left?.includes(id));
  return own.state !== 'up' && own.stop !== 'draining';
}
