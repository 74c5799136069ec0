/** The identity that this node sends to its peers. */
import { HoldfastError, NEWEST_LEVEL, RELEASE } from '../../base/index.ts';
import { memberOf, type Membership, type NodeId, type SnapshotMeta } from '../../raft/index.ts';
import type {
  PeerIdentity,
  ReleaseIdentity,
  SkipIdentity,
  StartIdentity,
  StorePosition,
} from '../../transport/index.ts';
import type { NodeOptions } from '../runtime/contract.ts';
import { knownVersion } from '../runtime/machine-version.ts';
import { promiseOf } from '../runtime/raft-options.ts';
import { wholeTimeout } from '../runtime/effective-settings.ts';
import { bootstrapIndex, type Seed } from '../bootstrap/seed.ts';
import { bootstrapTerms, type Beginning } from '../bootstrap/shared-settings.ts';
import { HeapGuard } from './heap-guard.ts';

export interface IdentityHooks {
  /** Returns the current membership; undefined before this node knows its cluster. */
  readonly membership: () => Membership | undefined;
  /** Returns the cluster's first snapshot (the bootstrap record), while the store holds it. */
  readonly bootstrap: () => SnapshotMeta | undefined;
  /**
   * The id of the cluster that this node is joining; '' when it joins none, or has not chosen yet.
   */
  readonly joined: () => string;
  /** Returns the bootstrap agreement that this node has stored, as text; '' for none. */
  readonly agreement: () => string;
  readonly position: () => StorePosition;
  /**
   * Returns the tokens of `skipEntries` whose entries no snapshot covers yet; undefined before this
   * node takes part in a cluster.
   */
  readonly pendingSkips: () => readonly string[] | undefined;
}

/** The size limit of the configuration in the handshake message, which also has other fields. */
const MAX_CONFIGURATION_CHARS = 8 * 1024;

export class OwnIdentity {
  readonly storeId: string;
  readonly seed: Seed | undefined;
  readonly bootstrapTerms: string;
  readonly configuration: string;
  readonly heap: HeapGuard;
  readonly #options: NodeOptions;
  readonly #hooks: IdentityHooks;
  #release: ReleaseIdentity;
  readonly #startId: string;
  readonly #startedAt: number;

  constructor(options: NodeOptions, storeId: string, beginning: Beginning, hooks: IdentityHooks) {
    this.#options = options;
    this.storeId = storeId;
    this.#hooks = hooks;
    this.heap = new HeapGuard(options);
    this.seed = beginning.seed;
    this.#startId = options.environment.newId();
    this.#startedAt = options.environment.now();
    this.bootstrapTerms = bootstrapTerms(options.peers, beginning);
    const { configuration = '', proposedConfiguration } = options.stateMachine;
    this.#release = {
      release: RELEASE,
      newestLevel: options.newestLevel ?? NEWEST_LEVEL,
      holdsLevel: options.holdLevel === true,
      proposedConfiguration,
      machineVersion: knownVersion(options.stateMachine),
    };
    if (configuration.length > MAX_CONFIGURATION_CHARS) {
      const rule = `shorten it to at most ${MAX_CONFIGURATION_CHARS}: every handshake sends it`;
      const text = `the state machine's configuration has ${configuration.length} characters`;
      throw new HoldfastError('invalid-argument', `${text}; ${rule}`);
    }
    this.configuration = configuration;
  }

  /** What this node supports. It changes when the migration of a machine fails. */
  get release(): ReleaseIdentity {
    const machines = this.#options.stateMachine.machines?.known;
    if (machines !== undefined && machines.size > 0 && machines !== this.#release.machines) {
      this.#release = { ...this.#release, machines };
    }
    return this.#release;
  }

  /** The id of this node's cluster; '' until the node knows it. */
  get clusterId(): string {
    return this.#hooks.membership()?.clusterId || this.#hooks.joined();
  }

  /** The skip tokens to announce to peers; undefined without the option `skipEntries`. */
  get skips(): SkipIdentity | undefined {
    const { skipEntries: given = [] } = this.#options;
    return given.length === 0 ? undefined : { given, pending: this.#hooks.pendingSkips() ?? given };
  }

  seenBy(listener?: NodeId): PeerIdentity {
    const { id, clusterName, address } = this.#options;
    return {
      id,
      clusterName,
      address,
      clusterId: this.clusterId,
      storeId: this.storeId,
      foundingPeers: this.bootstrapTerms,
      configuration: this.configuration,
      founding: this.#hooks.bootstrap(),
      release: this.release,
      start: this.#startFor(listener),
      stateBudget: this.#options.stateBudget,
      heapCapBytes: this.heap.announcedCap,
      skips: this.skips,
      date: this.#options.downtime && this.#options.environment.date?.(),
    };
  }

  #startFor(listener: NodeId | undefined): StartIdentity {
    const membership = this.#hooks.membership();
    const known = listener && membership && memberOf(membership, listener);
    return {
      startId: this.#startId,
      uptimeMs: this.#options.environment.now() - this.#startedAt,
      promisedMs: promiseOf(this.#options.settings),
      electionTimeoutMs: wholeTimeout(this.#options.settings),
      agreement: this.#hooks.agreement(),
      firstIndex: bootstrapIndex(this.seed, this.#options.environment),
      position: this.#hooks.position(),
      listenerStoreId: known?.storeId,
    };
  }
}
