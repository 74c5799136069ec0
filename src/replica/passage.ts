/** A replica with backups at the gate: it shows what it sees, and carries out the verdict. */
import { HoldfastError, replaces, unreachable } from '../base/index.ts';
import type { Environment } from '../node/index.ts';
import type { OfferResponse, Placement } from '../transport/index.ts';
import type { Affiliation } from './affiliation.ts';
import { isListed, SETTLE_MS, type BootstrapView } from './bootstrap-rule.ts';
import type { ReplicaBackups, ReplicaSettings } from './contract.ts';
import {
  WITHOUT_PEERS,
  type GateView,
  type GateWait,
  type Verdict,
  type Yield,
} from './gate-view.ts';
import type { Search } from './leader-search.ts';
import type { NodeSlot } from './node-slot.ts';
import { NEEDS_REVERT } from './notices.ts';
import { isOpeningStore } from './outage.ts';
import { logOf, peersOf } from './peer-view.ts';
import type { Wait } from './readiness.ts';

/** An ordinary election is over sooner, and so costs no request to the storage. */
const ELECTION_MS = 1_000;
/**
 * The others may have saved a final backup once a replica has had no leader for this long. It is
 * below the time for which `Closing` waits for a silent replica.
 */
const DOUBT_MS = 6_000;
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
  /** See `Peers`. */
  readonly agree: boolean;
  /** See `Peers`. */
  readonly defers: boolean;
  /** Whether `holdfast init` has asked this replica, and no other. */
  readonly isInitiator: boolean;
}

/** A wait for a verdict. */
interface Asking {
  readonly ended: AbortController;
  view: GateView;
  wait: GateWait | undefined;
}

export class Passage {
  readonly #parts: PassageParts;
  #asking: Asking | undefined;
  #wasListed = false;
  #ledAtMs = -Infinity;
  /** When a cluster last seemed to run, or discovery had no result yet. */
  #unsettledAtMs: number;

  constructor(parts: PassageParts) {
    const { settings, environment, backups, addresses } = parts;
    this.#parts = parts;
    this.#unsettledAtMs = environment.now();
    backups.guard({
      name: settings.id,
      addresses,
      isEphemeral: false,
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
    const sealed = this.#parts.backups.needsRevert ? NEEDS_REVERT : SEALED;
    return { closing: 'sealed', ...placement, waitsFor: placement.waitsFor || sealed };
  }

  /** The wait of a leader that only a person can unseal. */
  get leaderWait(): Wait | undefined {
    const { needsRevert } = this.#parts.backups;
    return needsRevert ? { type: 'needs-revert', reason: NEEDS_REVERT } : undefined;
  }

  /** Asks whether the node may start on its store. `wait` is the result of the survey. */
  beforeResuming(wait: Wait | undefined): Wait {
    const { settings, slot } = this.#parts;
    const found = wait?.type === 'surveying' ? 'unknown' : 'other';
    const peers = { ...WITHOUT_PEERS.peers, running: wait ? found : 'none' } as const;
    const log = settings.storedLog;
    if (!slot.isChanging) this.#ask({ ...WITHOUT_PEERS, node: 'closed', log, peers });
    return wait ?? { type: 'surveying' };
  }

  /** Asks whether to begin, or to yield. Returns what the replica waits for. */
  withoutLeader(findings: Findings): Wait {
    const { own, wait } = findings;
    const isBusy = isOpeningStore(own) || (own.hasCluster && own.clusterId === '');
    const isEarly = this.#parts.environment.now() - this.#ledAtMs < ELECTION_MS;
    if (isBusy || isEarly || this.#parts.slot.isChanging) this.withdraw();
    else this.#ask(this.#viewOf(findings));
    const { text = '', needs } = this.#asking?.wait ?? {};
    if (text !== '') return { type: needs === 'revert' ? 'needs-revert' : 'backups', reason: text };
    return wait.type === 'needs-init' && needs !== 'init' ? { type: 'searching' } : wait;
  }

  #viewOf({ view, own, agree, defers, isInitiator }: Findings): GateView {
    const { settings, search } = this.#parts;
    const { nowMs, slackMs = 0 } = view;
    const peers = peersOf(view, own);
    if (peers.running !== 'none' || !search.listing.hasTried) this.#unsettledAtMs = nowMs;
    const isSettled = agree || nowMs - this.#unsettledAtMs >= SETTLE_MS + slackMs;
    const running = peers.running === 'none' && !isSettled ? 'unknown' : peers.running;
    this.#wasListed ||= isListed(view);
    return {
      node: own.hasCluster ? 'leaderless' : 'none',
      log: own.hasCluster ? logOf(own) : undefined,
      isEligible: this.#wasListed || settings.isAdvertised === true || isInitiator,
      consent: isInitiator ? 'init' : undefined,
      peers: { ...peers, running, agree, defers },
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
    const asking: Asking = { ended: new AbortController(), view, wait: undefined };
    const { signal } = asking.ended;
    this.#asking = asking;
    const waits = (wait: GateWait): void => void (asking.wait = wait);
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
        return slot.start({ type: 'bootstrap' });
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
      const canFollow = successor === '' || successor === own || replaces(successor, own);
      if (!isReady() || canFollow) return;
      const text = "this program's client cannot follow the cluster that has the backups now";
      fail(new HoldfastError('wrong-cluster', `${text}: start the process again`));
    });
  }
}
