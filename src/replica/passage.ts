/** A replica with backups at the gate: it shows what it sees, and carries out the verdict. */
import { HoldfastError, replaces, unreachable } from '../base/index.ts';
import type { Environment } from '../node/index.ts';
import type { OfferResponse, Placement } from '../transport/index.ts';
import type { Affiliation } from './affiliation.ts';
import { isListed, SETTLE_MS, slackMsOf, type BootstrapView } from './bootstrap-rule.ts';
import type { ReplicaBackups, ReplicaSettings } from './contract.ts';
import { WITHOUT_PEERS, type GateView, type Verdict, type Yield } from './gate-view.ts';
import type { Search } from './leader-search.ts';
import type { NodeSlot } from './node-slot.ts';
import { isOpeningStore } from './outage.ts';
import { logOf, peersOf } from './peer-view.ts';
import type { Wait } from './readiness.ts';

/** An ordinary election is over sooner, and so costs no request to the storage. */
const ELECTION_MS = 1_000;
/** A cluster that has had no leader for this long may have been taken for dead. */
const DOUBT_MS = 15_000;
const SEALED = 'the leader checks that no later cluster has the backups';

export interface PassageParts {
  readonly settings: ReplicaSettings;
  readonly environment: Environment;
  readonly slot: NodeSlot;
  readonly search: Search;
  readonly cluster: Affiliation;
  readonly backups: ReplicaBackups;
  readonly addresses: () => readonly string[];
  readonly isReady: () => boolean;
  readonly fail: (error: unknown) => void;
}

/** What the rules for replicas without a storage have found. */
export interface Findings {
  readonly view: BootstrapView;
  /** What this replica responds to the others. */
  readonly own: OfferResponse;
  readonly wait: Wait;
  readonly isDue: boolean;
  readonly isAble: boolean;
  readonly isHalf: boolean;
}

/** A wait for a verdict. `reason` is empty while it is about the peers. */
interface Asking {
  readonly ended: AbortController;
  view: GateView;
  reason: string;
}

export class Passage {
  readonly #parts: PassageParts;
  #asking: Asking | undefined;
  #wasListed = false;
  #ledAtMs = -Infinity;
  /** When a cluster last seemed to run, or discovery had no result yet. */
  #unsettledAtMs: number;

  constructor(parts: PassageParts) {
    const { settings, environment, backups, cluster, addresses } = parts;
    this.#parts = parts;
    this.#unsettledAtMs = environment.now();
    backups.guard({
      name: settings.id,
      addresses,
      isEphemeral: settings.isEphemeral === true,
      mayRecover: () => cluster.mayRecover,
      dismissed: (verdict) => this.#carryOut(verdict),
    });
    backups.admit(false);
  }

  tick(hasLeader: boolean): void {
    const nowMs = this.#parts.environment.now();
    if (nowMs - this.#ledAtMs > DOUBT_MS && this.#ledAtMs > -Infinity) {
      this.#parts.backups.admit(false);
      this.#ledAtMs = -Infinity;
    }
    if (!hasLeader) return;
    if (!this.#parts.backups.isAdmitted) this.#parts.backups.followRole();
    this.#ledAtMs = this.#unsettledAtMs = nowMs;
    this.withdraw();
  }

  withdraw(): void {
    this.#asking?.ended.abort();
    this.#asking = undefined;
  }

  /** Call it for each placement from another replica. Its leader has passed the gate, or not. */
  follow({ closing }: Placement): void {
    this.#parts.backups.abandonClaim();
    this.#parts.backups.admit(closing === undefined);
  }

  /** Keeps all replicas from becoming ready, and from serving, while this leader is sealed. */
  limit(placement: Placement): Placement {
    if (this.#parts.backups.isAdmitted) return placement;
    return { closing: 'sealed', ...placement, waitsFor: placement.waitsFor || SEALED };
  }

  /** Asks whether the node may start on its store. `wait` is the result of the survey. */
  beforeResuming(wait: Wait | undefined): Wait {
    const { settings, slot, cluster } = this.#parts;
    const found = wait?.type === 'surveying' ? 'unknown' : 'other';
    const peers = { ...WITHOUT_PEERS.peers, running: wait ? found : 'none' } as const;
    const { mayRecover } = cluster;
    const log = settings.storedLog;
    if (!slot.isChanging) this.#ask({ ...WITHOUT_PEERS, node: 'closed', log, mayRecover, peers });
    return wait ?? { type: 'surveying' };
  }

  /** Asks whether to begin, or to go on alone. Returns what the replica waits for. */
  withoutLeader(findings: Findings): Wait {
    const { own, wait } = findings;
    const isBusy = isOpeningStore(own) || (own.hasCluster && own.clusterId === '');
    const isEarly = this.#parts.environment.now() - this.#ledAtMs < ELECTION_MS;
    if (isBusy || isEarly || this.#parts.slot.isChanging) this.withdraw();
    else this.#ask(this.#viewOf(findings));
    const reason = this.#asking?.reason;
    return reason ? { type: 'backups', reason } : wait;
  }

  #viewOf({ view, own, isDue, isAble, isHalf }: Findings): GateView {
    const { settings, search, cluster } = this.#parts;
    const peers = peersOf(view, own);
    if (peers.running !== 'none' || !search.listing.hasTried) this.#unsettledAtMs = view.nowMs;
    const settleMs = SETTLE_MS + slackMsOf(settings.electionTimeoutMs);
    const isSettled = isDue || view.nowMs - this.#unsettledAtMs >= settleMs;
    const running = peers.running === 'none' && !isSettled ? 'unknown' : peers.running;
    this.#wasListed ||= isListed(view);
    return {
      node: own.hasCluster ? 'leaderless' : 'none',
      log: own.hasCluster ? logOf(own) : undefined,
      isHalf,
      isEligible: isAble && (this.#wasListed || settings.isAdvertised === true),
      mayCreate: cluster.mayCreate,
      mayRecover: cluster.mayRecover,
      returnMs: view.vacantAfterMs,
      peers: { ...peers, running, agree: isDue },
    };
  }

  #ask(view: GateView): void {
    const { backups, search, settings, fail } = this.#parts;
    const { clusterId, members = [] } = backups.owner ?? {};
    // Without a secret, nothing shows that a new replica belongs to the service in the record.
    const mayJoin = settings.hasSecret === true || clusterId === view.log?.clusterId;
    search.recorded = mayJoin ? members : [];
    // A claim that has led to no cluster must fall silent.
    if (view.peers.running === 'none') backups.abandonClaim();
    if (this.#asking !== undefined) {
      this.#asking.view = view;
      return;
    }
    const asking: Asking = { ended: new AbortController(), view, reason: '' };
    const { signal } = asking.ended;
    this.#asking = asking;
    const waits = (reason: string): void => void (asking.reason = reason);
    backups
      .pass(() => asking.view, waits, signal)
      .then((verdict) => signal.aborted || this.#carryOut(verdict))
      .catch((error: unknown) => signal.aborted || fail(error));
  }

  #carryOut(verdict: Verdict): void {
    const { slot, cluster, fail } = this.#parts;
    this.withdraw();
    switch (verdict.type) {
      case 'resume':
        return cluster.resume();
      case 'begin':
        if (cluster.hasCluster) return cluster.recover('a majority of the voters is gone');
        return slot.start({ type: 'bootstrap' });
      case 'continue':
        return cluster.continueAlone(verdict.term);
      case 'yield':
        return this.#yield(verdict);
      case 'fail':
        return fail(verdict.error);
      default:
        return unreachable(verdict);
    }
  }

  #yield(verdict: Yield): void {
    const { slot, cluster, isReady, fail } = this.#parts;
    const { successor } = verdict;
    const own = cluster.knownId;
    slot.giveUp(verdict, () => {
      cluster.rebind(isReady() ? successor : '');
      if (!isReady() || successor === own || replaces(successor, own)) return;
      const text = "this program's client cannot follow the cluster that has the backups now";
      fail(new HoldfastError('wrong-cluster', `${text}: start the process again`));
    });
  }
}
