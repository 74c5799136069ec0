/** Runs the gate: looks at the storage, writes claims, and waits in between. */
import type { GatedHost, GateView } from '../replica/index.ts';
import { ownerName } from './catalog.ts';
import { sleep, within, type BackupContext } from './context.ts';
import { decide, leads, type Candidate, type Decision, type WaitReason } from './gate.ts';
import { Heartbeat } from './heartbeat.ts';
import { checkNotMistyped } from './lookalike.ts';
import { recordIn, recordText, type OwnerRecord, type Start } from './record.ts';
import { lastEpoch, newestOwner, recordOf, type Look } from './standing.ts';
import { StorageWatch } from './storage-watch.ts';
import { tenancyAfter, UNPROVED, type Tenancy } from './tenancy.ts';

/** Nodes start on their disks once the storage has failed for this long. */
export const FAILED_MS = 3_000;
const CHECK_MS = 100;
/** The pause between two looks is a tenth of the wait so far, within these bounds. */
const PAUSE_MS = { afterFailure: 250, least: 1_000, ofLeader: 2_000, most: 5_000 };

export interface Petition {
  readonly view: () => GateView;
  /** Called after each look that ends in a wait. It may throw, to give up. */
  readonly waits: (reason: WaitReason, failure?: unknown) => unknown;
  /** Changes the record of a claim. */
  readonly claims?: (record: OwnerRecord) => OwnerRecord;
}

/** `look` is undefined for a process that resumes without the storage. */
export interface Outcome {
  readonly decision: Exclude<Decision, { type: 'claim' | 'wait' | 'bypass' }>;
  readonly look: Look | undefined;
}

const WITHOUT_STORAGE: Outcome = { decision: { type: 'resume' }, look: undefined };

/** One call of `pass`. */
interface Run extends Petition {
  readonly signal: AbortSignal;
  readonly begunAtMs: number;
  /** `sinceMs` is the beginning of the first step that has not succeeded. */
  storage:
    | { readonly type: 'working' }
    | { readonly type: 'asked' | 'failing'; readonly sinceMs: number };
}

type Origin = Pick<OwnerRecord, 'parent' | 'keptIndex'>;

interface Claim {
  readonly record: OwnerRecord;
  readonly run: Run;
  /** The look on which it was made. */
  readonly before: Look;
}

export class Gatekeeper {
  /** Undefined for a node with fixed peers. */
  host: GatedHost | undefined;
  readonly watch: StorageWatch;
  readonly heartbeat: Heartbeat;
  readonly #context: BackupContext;
  readonly #writer: string;
  #claim: Claim | undefined;
  #tenancy: Tenancy = UNPROVED;
  #origin: Origin = { parent: '', keptIndex: 0 };

  constructor(context: BackupContext, watch: StorageWatch = new StorageWatch(context)) {
    this.#context = context;
    this.#writer = context.environment.newId();
    this.watch = watch;
    this.heartbeat = new Heartbeat(context);
  }

  /** What the storage has shown before this process's unused claim. */
  get beforeClaim(): Look | undefined {
    return this.#claim?.before;
  }

  /** Call it when the cluster serves. Whoever is sealed after that must claim again. */
  spendClaim(): void {
    this.#claim = undefined;
  }

  /** Notes the data of a recovered cluster for the record with which it claims the storage. */
  beginsWith(origin: Origin): void {
    this.#origin = origin;
  }

  /** Resolves once the gate has decided. Rejects when the signal aborts. */
  pass(petition: Petition, given: AbortSignal): Promise<Outcome> {
    const begunAtMs = this.#context.environment.now();
    this.watch.interrupt();
    return within([given, this.#context.closed], (signal) => {
      const run: Run = { ...petition, signal, begunAtMs, storage: { type: 'working' } };
      return Promise.race([this.#untilDecided(run), this.#untilFailed(run)]);
    });
  }

  /** Sends the heartbeats of the highest epoch for this cluster, until the signal aborts. */
  hold({ records: [top] }: Look, clusterId: string, signal: AbortSignal): void {
    const held = this.heartbeat.record;
    const known = held?.epoch === top!.epoch ? held : top!;
    const record = { ...this.#signed(known), clusterId, start: known.start || 'resume' };
    this.heartbeat.hold(record, top!, signal);
    this.#tenancy = { type: 'owner' };
  }

  async #untilFailed(run: Run): Promise<Outcome> {
    for (;;) {
      const leftMs = this.#failsSinceMs(run) + FAILED_MS - this.#context.environment.now();
      if (leftMs <= 0 && this.#mayResumeWithoutStorage(run)) return WITHOUT_STORAGE;
      await sleep(this.#context, Math.min(FAILED_MS, Math.max(CHECK_MS, leftMs)), run.signal);
    }
  }

  #mayResumeWithoutStorage(run: Run): boolean {
    const own = this.#candidate(run);
    const { last } = this.watch;
    // An open seal says nothing of another cluster's claim, which the last look may have shown.
    const isReplaced = last !== undefined && recordOf(last, own.log) !== last.records[0];
    return decide('failed', isReplaced ? { ...own, seal: undefined } : own).type === 'resume';
  }

  /** A storage that is only slow has not failed, however many calls a step takes. */
  #failsSinceMs({ storage }: Run): number {
    if (storage.type === 'working') return Infinity;
    if (storage.type === 'failing') return storage.sinceMs;
    return Math.max(storage.sinceMs, this.#context.storage.respondedAtMs);
  }

  async #untilDecided(run: Run): Promise<Outcome> {
    for (;;) {
      const step = await this.#step(run).catch((failure: unknown) => ({ failure }));
      run.signal.throwIfAborted();
      if ('failure' in step) {
        this.watch.interrupt();
        run.storage = { type: 'failing', sinceMs: this.#failsSinceMs(run) };
        await run.waits('storage', step.failure);
        await sleep(this.#context, this.#pauseMs(run, PAUSE_MS.afterFailure), run.signal);
        continue;
      }
      const { decision, look } = step;
      if (decision.type === 'claim') continue;
      if (decision.type === 'bypass') return WITHOUT_STORAGE;
      if (decision.type !== 'wait') return { decision, look };
      await run.waits(decision.reason);
      await this.#pause(run, look);
    }
  }

  /** Looks, decides, and makes the write that the gate asks for. */
  async #step(run: Run): Promise<{ readonly decision: Decision; readonly look: Look }> {
    const { environment } = this.#context;
    if (run.storage.type === 'working') run.storage = { type: 'asked', sinceMs: environment.now() };
    const look = await this.watch.look(run.signal);
    run.signal.throwIfAborted();
    const { log } = this.#candidate(run);
    if (log !== undefined) this.#tenancy = tenancyAfter(this.#tenancy, look, log);
    const own = this.#candidate(run);
    const decision = decide(look, own);
    if (decision.type === 'claim') await this.#makeClaim(run, look, own, decision.start);
    run.storage = { type: 'working' };
    this.#context.report('access', undefined);
    return { decision, look };
  }

  async #makeClaim(run: Run, before: Look, own: Candidate, start: Start): Promise<void> {
    const { storage } = this.#context;
    if (lastEpoch(before) === 0) await checkNotMistyped(this.#context, run.signal);
    const usual = this.#recordFor(before, own, start);
    const wanted = run.claims?.(usual) ?? usual;
    const last = this.#claim;
    // A retry keeps its id, since the first call may still arrive.
    const isRetry =
      last?.run === run && last.record.epoch === wanted.epoch && last.record.start === wanted.start;
    const claim = isRetry ? last : { record: wanted, run, before };
    this.#claim = claim;
    await storage.create(ownerName(wanted.epoch), recordText(claim.record), run.signal);
    this.heartbeat.claimed();
  }

  #recordFor(look: Look, { log }: Candidate, start: Start): OwnerRecord {
    const former = recordOf(look, log);
    const blank = recordIn(lastEpoch(look) + 1, '{}');
    const claim = this.#context.environment.newId();
    const record = this.#signed({ ...blank, start, claim, beat: 1, rank: former?.rank ?? 0 });
    if (start === 'resume') {
      const { parent, keptIndex } = former ?? this.#origin;
      return { ...record, clusterId: log!.clusterId, term: former?.term ?? 0, parent, keptIndex };
    }
    const { clusterId: parent = '' } = newestOwner(look) ?? {};
    const { index = 0 } = look.backups[0] ?? {};
    return { ...record, replica: this.host?.name ?? '', parent, keptIndex: index };
  }

  #signed(record: OwnerRecord): OwnerRecord {
    const { clusterName, host, storage, secrets = [], rank = 0 } = this.#context;
    const { platform, environmentId } = this.#context;
    const { name = '', addresses, isEphemeral = false } = this.host ?? {};
    const members = addresses?.() ?? [];
    const cluster = { members, secrets, isEphemeral, platform, environmentId };
    const holder = members.length === 0 ? name : '';
    const own = { clusterName, host, holder, writer: this.#writer, storage: storage.address };
    const standing = { rank: Math.max(record.rank, rank), isOfTest: this.#context.isTest === true };
    return { ...record, ...own, ...cluster, ...standing };
  }

  #candidate(run: Run): Candidate {
    const { secrets = [], adopts, rank = 0, platform, environmentId } = this.#context;
    const { mayTakeAnyRank = false, isPreview = false, copySign } = this.#context;
    const view = run.view();
    return {
      ...view,
      log: view.log && { ...view.log, bootstrapper: this.host?.name },
      // A leader that has appeared since the claim has ended its run.
      claim: this.#claim && { id: this.#claim.record.claim, isFresh: this.#claim.run === run },
      secrets,
      adopts,
      platform,
      environmentId,
      rank,
      mayTakeAnyRank,
      isPreview,
      copySign,
      tenancy: this.#tenancy.type,
      mayYield: this.host !== undefined,
    };
  }

  /** Waits for the next look. That comes early if the same result would now end the wait. */
  async #pause(run: Run, look: Look): Promise<void> {
    const { environment } = this.#context;
    const sinceMs = environment.now();
    const forMs = this.#pauseMs(run, PAUSE_MS.least);
    for (let passedMs = 0; passedMs < forMs;) {
      await sleep(this.#context, CHECK_MS, run.signal);
      passedMs = environment.now() - sinceMs;
      const later = { ...look, watchedMs: look.watchedMs + passedMs };
      if (decide(later, this.#candidate(run)).type !== 'wait') return;
    }
  }

  #pauseMs(run: Run, leastMs: number): number {
    const { environment } = this.#context;
    const mostMs = leads(run.view()) ? PAUSE_MS.ofLeader : PAUSE_MS.most;
    const tenthMs = (environment.now() - run.begunAtMs) / 10;
    return Math.min(mostMs, Math.max(leastMs, tenthMs)) * (1 - environment.random() / 4);
  }
}
