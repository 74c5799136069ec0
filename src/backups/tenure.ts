/** A node's time as the leader: it keeps the storage owned, and has the backups saved. */
import { HoldfastError, type BackupStatus } from '../base/index.ts';
import { WITHOUT_PEERS, type GateView } from '../replica/index.ts';
import { yieldedOf } from './catalog.ts';
import { sleep, within, type BackupContext } from './context.ts';
import { isOutsider, SILENCE_MS, type WaitReason } from './gate.ts';
import type { Gatekeeper, Outcome } from './gatekeeper.ts';
import { HEARTBEAT_MS } from './heartbeat.ts';
import { outsiderError, revertText, TWO_CLUSTERS } from './messages.ts';
import { logOf, Saver, type BackupSource } from './saver.ts';
import type { Look } from './standing.ts';
import { keepReplaced } from './upload.ts';
import type { Urgency } from './urgency.ts';

const POLL_MS = 10;
const RETRY_MS = 250;
/** A process that was blocked reads its waiting messages within this time. */
const NEWS_MS = 50;
/** A claim that is not silent after this long is that of a cluster that runs. */
const RIVAL_MS = SILENCE_MS.leader + HEARTBEAT_MS;

export interface Admission {
  readonly isAdmitted: () => boolean;
  readonly admit: () => void;
  readonly dismiss: (outcome: Outcome) => void;
}

export class Tenure {
  /** Why this cluster does not own the storage; undefined once it does. */
  waitsFor: WaitReason | undefined;
  readonly #context: BackupContext;
  readonly #gate: Gatekeeper;
  readonly #source: BackupSource;
  readonly #saver: Saver;
  /** This cluster's epoch; undefined while it is not known to own the storage. */
  #epoch: number | undefined;
  #behindSinceMs = Infinity;
  #otherCluster = '';
  /** The file that a stopping leader has saved while it did not own the storage. */
  #aside: string | undefined;

  constructor(context: BackupContext, gate: Gatekeeper, source: BackupSource) {
    this.#context = context;
    this.#gate = gate;
    this.#source = source;
    this.#saver = new Saver(context, source, () =>
      gate.heartbeat.isRecorded && !this.#isUnwritten ? this.#epoch : undefined,
    );
  }

  /**
   * Whether this cluster has begun on the unused storage, and still rejects writes. Discovery may
   * have hidden another, whose data an empty backup would seem to replace.
   */
  get #isUnwritten(): boolean {
    const { backups = [], records = [] } = this.#gate.watch.last ?? {};
    const hasBegun = backups.length === 0 && records.some(({ start }) => start === 'begin');
    return hasBegun && this.#source.node.autopilot?.lacksVoters === true;
  }

  status(): Pick<BackupStatus, 'savedAt' | 'lagMs' | 'otherCluster'> {
    return { ...this.#saver.status(), otherCluster: this.#otherCluster };
  }

  /** Works until the signal aborts. */
  run(admission: Admission, urgency: Urgency, signal: AbortSignal): void {
    const loops = [this.#keepOwning(admission, signal), this.#saver.keepSaving(urgency, signal)];
    Promise.all(loops).catch(() => undefined);
  }

  /** Saves all entries up to the present end of the log. The node must accept no more writes. */
  async saveLast(
    isFinal: boolean,
    sealedIndex: number | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const { node } = this.#source;
    const { term } = node.status();
    await this.#applied(signal);
    const view = (): GateView => ({
      ...WITHOUT_PEERS,
      node: 'stopping',
      log: logOf(this.#source),
      sealedIndex,
    });
    await within([signal], (own) => this.#ownAndSave(isFinal, view, own));
    // If this process was blocked, another leader may have undone the seal.
    await sleep(this.#context, NEWS_MS, signal);
    if (node.status().term !== term)
      throw new HoldfastError('not-leader', 'the leader has changed');
  }

  async #applied(signal: AbortSignal): Promise<void> {
    const { node } = this.#source;
    const { lastIndex, role } = node.status();
    const index = role === 'stopped' ? node.appliedIndex : lastIndex;
    while (node.appliedIndex < index) await sleep(this.#context, POLL_MS, signal);
  }

  /** Lets every later leader know that a final backup may exist. */
  async #closeSeal(signal: AbortSignal): Promise<void> {
    const { node } = this.#source;
    while (node.autopilot?.setSeal('closed') === false) await sleep(this.#context, POLL_MS, signal);
    await this.#applied(signal);
  }

  async #ownAndSave(isFinal: boolean, view: () => GateView, signal: AbortSignal): Promise<void> {
    const waits = async (reason: WaitReason, failure: unknown): Promise<void> => {
      this.#waits(reason, failure);
      if (reason === 'deposed') throw deposedError();
      if (reason !== 'owner' && reason !== 'two-clusters') return;
      this.#aside ??= await this.#saver.saveYielded(signal);
    };
    const { decision, look } = await this.#gate.pass({ view, waits }, signal);
    if (decision.type === 'ended' || this.#isUnwritten) return;
    const owning = this.#own(look!, signal);
    // The next holder of the store must not take these heartbeats for those of a living source.
    this.#gate.heartbeat.amend({ holder: '' });
    await owning;
    while (!this.#gate.heartbeat.isRecorded) await sleep(this.#context, POLL_MS, signal);
    if (isFinal) await this.#closeSeal(signal);
    await this.#saver.save(this.#epoch!, isFinal, signal);
    if (this.#aside !== undefined) await this.#context.storage.delete(this.#aside, signal);
  }

  async #keepOwning(admission: Admission, signal: AbortSignal): Promise<void> {
    const view = (): GateView => ({
      ...WITHOUT_PEERS,
      node: admission.isAdmitted() ? 'serving' : 'sealed',
      log: logOf(this.#source),
      seal: this.#source.node.autopilot?.seal,
    });
    const waits = async (reason: WaitReason, failure: unknown): Promise<void> => {
      this.#waits(reason, failure);
      if (reason === 'two-clusters') await this.#leaveTrace(signal);
    };
    for (;;) {
      const outcome = await this.#gate.pass({ view, waits }, signal);
      const mayServe = outcome.decision.type === 'resume';
      const isDismissed = !mayServe && (await this.#stillLeads());
      signal.throwIfAborted();
      if (isDismissed) return admission.dismiss(outcome);
      if (mayServe) admission.admit();
      const look = mayServe ? outcome.look : undefined;
      if (look !== undefined) await this.#own(look, signal);
      await sleep(this.#context, look === undefined ? RETRY_MS : HEARTBEAT_MS, signal);
    }
  }

  async #own(look: Look, signal: AbortSignal): Promise<void> {
    this.#gate.hold(look, logOf(this.#source).clusterId, signal);
    await keepReplaced(this.#context, look, signal);
    this.#epoch = look.records[0]!.epoch;
    this.waitsFor = undefined;
    this.#behindSinceMs = Infinity;
    this.#otherCluster = '';
    this.#saver.found(look.backups[0]);
    this.#context.report('own', undefined);
  }

  #waits(reason: WaitReason, failure: unknown): void {
    const { environment, storage, report } = this.#context;
    this.#epoch = undefined;
    this.waitsFor = reason;
    if (reason === 'storage') return report('access', failure);
    this.#gate.heartbeat.release();
    if (reason === 'deposed') return report('own', deposedError());
    this.#behindSinceMs = Math.min(this.#behindSinceMs, environment.now());
    if (reason === 'owner' && environment.now() - this.#behindSinceMs < RIVAL_MS) return;
    const look = this.#gate.watch.last!;
    if (reason === 'revert') {
      return report('own', new HoldfastError('wrong-cluster', revertText(storage.address, look)));
    }
    const other = `another cluster, last seen on ${look.records[0]?.host}`;
    this.#otherCluster = `${storage.address} belongs to ${other}`;
    const harm = 'the two share neither data nor locks, and this one saves no backups';
    const remedy = isOutsider(reason) ? outsiderError('It', reason, look).message : TWO_CLUSTERS;
    report('own', new HoldfastError('wrong-cluster', `it belongs to ${other}: ${harm}. ${remedy}`));
  }

  /** After a crash, the other cluster's backups replace this one's data. A file then shows that. */
  async #leaveTrace(signal: AbortSignal): Promise<void> {
    const { host, watch } = this.#gate;
    const hasTrace = yieldedOf(watch.last!, logOf(this.#source).clusterId).length > 0;
    if (host === undefined || hasTrace) return;
    await this.#context.attempt('save', signal, () => this.#saver.saveYielded(signal));
  }

  /** The backups of the next leader are ahead of a deposed one too. */
  async #stillLeads(): Promise<boolean> {
    const { node } = this.#source;
    const error = await new Promise((resolve) => node.readBarrier('linearizable', resolve));
    return error === undefined && node.status().role === 'leader';
  }
}

function deposedError(): HoldfastError {
  return new HoldfastError('not-leader', 'the newest backup has writes that this node lacks');
}
