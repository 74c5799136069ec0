/** A node's side of a transport, which records every callback. */
import { NEWEST_LEVEL, RELEASE } from '../../../src/base/index.ts';
import type { LogIndex, NodeId, Term } from '../../../src/raft/index.ts';
import type {
  PeerIdentity,
  PeerMessage,
  TransportEnvironment,
  TransportHandlers,
} from '../../../src/transport/index.ts';
import type { Rejection } from '../../../src/wire/index.ts';

export function nodeId(name: string): NodeId {
  return name as NodeId;
}

export function identityOf(name: string, changes: Partial<PeerIdentity> = {}): PeerIdentity {
  return {
    id: nodeId(name),
    clusterName: 'test',
    clusterId: '',
    storeId: `store-${name}`,
    address: `${name}:1`,
    foundingPeers: '',
    configuration: '',
    founding: undefined,
    release: {
      release: RELEASE,
      newestLevel: NEWEST_LEVEL,
      holdsLevel: false,
      proposedConfiguration: undefined,
    },
    start: {
      startId: `start-${name}`,
      uptimeMs: 1,
      position: { lastTerm: 1, lastIndex: 1, term: 1 },
      firstIndex: 0,
      promisedMs: 400,
      agreement: '',
      listenerStoreId: undefined,
      electionTimeoutMs: 400,
    },
    ...changes,
  };
}

export class Recorder implements TransportHandlers {
  own: PeerIdentity;
  rejection: string | undefined = undefined;
  readonly seen: PeerIdentity[] = [];
  readonly received: { readonly message: PeerMessage; readonly peer: PeerIdentity }[] = [];
  /** The sender of each part of a message. */
  readonly parts: NodeId[] = [];
  readonly lost: NodeId[] = [];
  readonly rejections: Rejection[] = [];
  /** The start of a member that may replace another; undefined: none may. */
  preferred: string | undefined = undefined;
  readonly notices: string[] = [];
  members: NonNullable<TransportHandlers['members']> = () => ({});

  constructor(own: PeerIdentity) {
    this.own = own;
  }

  identity(): PeerIdentity {
    return this.own;
  }
  admit(): string | undefined {
    return this.rejection;
  }
  peerSeen(peer: PeerIdentity): void {
    this.seen.push(peer);
  }
  message(message: PeerMessage, peer: PeerIdentity): void {
    this.received.push({ message, peer });
  }
  arriving(peer: PeerIdentity): void {
    this.parts.push(peer.id);
  }
  peerLost(id: NodeId): void {
    this.lost.push(id);
  }
  staysConnected(present: PeerIdentity): boolean {
    return this.preferred === undefined || present.start?.startId === this.preferred;
  }
  refuseStore(): undefined {}
  refused(rejection: Rejection): void {
    this.rejections.push(rejection);
  }
  notice(line: string): void {
    this.notices.push(line);
  }

  hasSeen(name: string): boolean {
    return this.seen.some((peer) => peer.id === name);
  }
  noticed(pattern: RegExp): number {
    return this.notices.filter((line) => pattern.test(line)).length;
  }
  /** Rounds of the heartbeats received, in order of arrival. */
  rounds(): number[] {
    return this.received.flatMap(({ message }) =>
      message.type === 'heartbeatRequest' ? [message.round] : [],
    );
  }
}

export const systemEnvironment: TransportEnvironment = {
  now: () => performance.now(),
  setTimer(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    return () => clearTimeout(timer);
  },
  defer: (callback) => void setImmediate(callback),
  random: () => Math.random(),
};

export function heartbeat(from: string, to: string, round: number): PeerMessage {
  const base = { from: nodeId(from), to: nodeId(to), term: 1 as Term };
  return { type: 'heartbeatRequest', ...base, round, commit: 0 as LogIndex };
}

export function snapshotChunk(from: string, to: string, data: Uint8Array): PeerMessage {
  const base = { from: nodeId(from), to: nodeId(to), term: 1 as Term };
  const membership = {
    clusterId: 'c',
    voters: [nodeId(from)],
    outgoing: [],
    learners: [],
    promotable: [],
    members: { [nodeId(from)]: { address: 'a:1', storeId: 's' } },
  };
  const snapshot = { index: 5 as LogIndex, term: 1 as Term, time: 0, membership };
  return { type: 'snapshotChunkRequest', ...base, snapshot, offset: 0, data, last: false };
}

export function append(from: string, to: string, data: Uint8Array): PeerMessage {
  const [index, term] = [1 as LogIndex, 1 as Term];
  const entry = { index, term, time: 0, type: 'command', data, recorded: undefined } as const;
  const position = {
    round: 1,
    prevIndex: 0 as LogIndex,
    prevTerm: 0 as Term,
    commit: 0 as LogIndex,
  };
  const base = { from: nodeId(from), to: nodeId(to), term };
  return { type: 'appendRequest', ...base, ...position, entries: [entry] };
}

export function forward(from: string, to: string, payload: Uint8Array): PeerMessage {
  const base = { from: nodeId(from), to: nodeId(to), requestId: 1 };
  return { type: 'forwardRequest', ...base, kind: 'propose', payload };
}
