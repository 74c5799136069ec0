import type { RecoveredLog } from '../log-store/index.ts';
import type { Membership } from '../raft/index.ts';
import type { StorePosition, TransportHandlers } from '../transport/index.ts';
import type { OutdatedBy } from './members/outdated-store.ts';
import type { Beginning } from './bootstrap/shared-settings.ts';
import { OwnIdentity } from './members/own-identity.ts';
import { PeerAdmission } from './members/peer-admission.ts';
import { Peers } from './members/peers.ts';
import type { NodeOptions } from './runtime/contract.ts';
import type { Runtime } from './runtime/runtime.ts';
import type { StartProgress } from './start-progress.ts';

export interface WiringContext {
  readonly options: NodeOptions;
  readonly runtime: Runtime;
  readonly progress: StartProgress;
  readonly isStopping: () => boolean;
  /** Called when a peer reports that this node's store is out of date. */
  readonly outdated: (code: OutdatedBy, reason: string) => void;
}

/**
 * Connects the transport to the node. Peers may connect before the engine exists, so each handler
 * looks up the parts that the start has produced by then.
 */
export class PeerWiring {
  readonly peers: Peers;
  readonly #context: WiringContext;
  readonly #self: OwnIdentity;
  readonly #admission: PeerAdmission;

  constructor(context: WiringContext, recovered: RecoveredLog, beginning: Beginning) {
    this.#context = context;
    const { options, progress } = context;
    const membership = (): Membership | undefined =>
      progress.engine?.raft.membership ?? progress.bootstrapRecord?.membership;
    this.#self = new OwnIdentity(options, recovered.storeId, beginning, {
      membership,
      bootstrap: () => {
        const { engine, bootstrapRecord: record } = progress;
        const isStored = engine === undefined || engine.raft.snapshotIndex === record?.index;
        return isStored ? record : undefined;
      },
      joined: () => progress.joinedClusterId,
      agreement: () => progress.bootstrap?.agreement ?? '',
      position: () => positionOf(progress, recovered),
      pendingSkips: () => progress.engine?.skipSnapshot.pending,
    });
    this.peers = new Peers(options, this.#self, membership, context.runtime.slackMs);
    this.#admission = new PeerAdmission(options, this.#self, {
      membership,
      isLeader: () => progress.engine?.raft.role === 'leader',
      disagreement: (text) => progress.bootstrap?.disagreement(text),
      connected: (id) => this.peers.connected(id),
      isSilent: (id) => this.peers.isSilent(id),
    });
  }

  handlers(): TransportHandlers {
    const { options, runtime, progress, outdated } = this.#context;
    const { peers } = this;
    return {
      identity: (listener) => this.#self.seenBy(listener),
      members: () => peers.members(),
      admit: (peer) => this.#admission.admit(peer),
      peerSeen: (peer) => {
        peers.seen(peer);
        progress.bootstrap?.peerSeen(peer);
        progress.engine?.calls.forwardSender.reached(peer.id);
        runtime.schedule();
      },
      message: (message, peer) => {
        if (peers.isOfThisCluster(peer)) progress.mainLoop?.received(message, peer);
      },
      arriving: (peer) => {
        if (peers.isOfThisCluster(peer)) progress.mainLoop?.arriving(peer);
      },
      slackMs: peers.slackMs,
      transferred: (direction, id, bytes) => runtime.instruments[direction].add(id, bytes),
      peerLost: (id) => {
        peers.lost(id);
        progress.bootstrap?.peerLost(id);
        progress.mainLoop?.peerLost(id);
      },
      staysConnected: (present, newcomer) => this.#admission.staysConnected(present, newcomer),
      refuseStore: (peer) => peers.positions.check(peer),
      refused: ({ code, reason }) => {
        if (code === 'data-in-use' || code === 'corrupt-data') outdated(code, reason);
      },
      // A stopping node is about to close its connections, and its peers may be stopping too.
      notice: (line) =>
        options.environment.log(this.#context.isStopping() ? 'debug' : 'warn', line, true),
    };
  }
}

function positionOf({ engine }: StartProgress, recovered: RecoveredLog): StorePosition {
  if (engine === undefined) {
    const { lastIndex, termRuns, metadata } = recovered;
    return { lastTerm: termRuns.at(-1)?.term ?? 0, lastIndex, term: metadata.term };
  }
  const { raft } = engine;
  return { lastTerm: raft.termAt(raft.lastIndex) ?? 0, lastIndex: raft.lastIndex, term: raft.term };
}
