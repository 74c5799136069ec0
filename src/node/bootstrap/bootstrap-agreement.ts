/**
 * The agreement that the initial members reach before any of them bootstraps the cluster: the exact
 * stores that it begins with. See docs/internals/decisions/bootstrap.md for the protocol and its
 * proof.
 */
import { unlessThrows } from '../../base/index.ts';
import type { LogIndex, Metadata, NodeId, Term } from '../../raft/index.ts';
import type { PeerIdentity } from '../../transport/index.ts';

const MARK = 'founding ';

export interface BootstrapAgreement {
  /**
   * The proposal number. A node never accepts an earlier round, nor two agreements of one round.
   */
  readonly round: number;
  /** The store id of every initial member. */
  readonly storeIds: ReadonlyMap<NodeId, string>;
  /**
   * The index at which the log begins: 0, or beyond any index that earlier clusters can reach.
   */
  readonly index: LogIndex;
}

/** Serializes an agreement. Equal agreements give equal texts. */
export function agreementText({ round, storeIds, index }: BootstrapAgreement): string {
  const stores = [...storeIds].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return `${MARK}${JSON.stringify([round, index, ...stores])}`;
}

/** Parses the output of `agreementText`. Returns undefined for any other text. */
export function parseAgreement(text: string): BootstrapAgreement | undefined {
  if (!text.startsWith(MARK)) return undefined;
  const parts = unlessThrows((): unknown => JSON.parse(text.slice(MARK.length)));
  if (!Array.isArray(parts)) return undefined;
  const [round, index, ...stores] = parts as unknown[];
  if (!Number.isSafeInteger(round) || !Number.isSafeInteger(index)) return undefined;
  if (!stores.every(isStore)) return undefined;
  return { round: round as number, storeIds: new Map(stores), index: index as LogIndex };
}

function isStore(part: unknown): part is [NodeId, string] {
  return Array.isArray(part) && part.length === 2 && part.every((one) => typeof one === 'string');
}

/**
 * An agreement is stored as a vote: a vote for a future cluster, cast before the first term. Every
 * store persists votes, and no election reads a vote of term 0.
 */
export function agreementAsVote(agreement: BootstrapAgreement): Metadata {
  return { term: 0 as Term, votedFor: agreementText(agreement) as NodeId };
}

export function storedAgreement({ term, votedFor }: Metadata): BootstrapAgreement | undefined {
  return term === 0 && votedFor !== undefined ? parseAgreement(votedFor) : undefined;
}

/** Returns the metadata with any agreement removed, for use in elections. */
export function withoutAgreement(metadata: Metadata): Metadata {
  return storedAgreement(metadata) === undefined ? metadata : { ...metadata, votedFor: undefined };
}

export interface InitialMember {
  readonly id: NodeId;
  readonly storeId: string;
  readonly peers: ReadonlyMap<NodeId, string>;
  readonly agreed: BootstrapAgreement | undefined;
  /** The other initial members that have connected and have no cluster yet. */
  readonly met: ReadonlyMap<NodeId, PeerIdentity>;
  /** The index at which the log begins if this node proposes the agreement. */
  readonly index: LogIndex;
}

/** Whether all initial members have reported that they stored the same agreement. */
export function isUnanimous({ peers, agreed, met }: InitialMember): boolean {
  if (agreed === undefined || met.size < peers.size - 1) return false;
  const text = agreementText(agreed);
  return [...met.values()].every(({ start }) => start.agreement === text);
}

/** Returns the newest agreement announced by a peer that this node can accept, if any. */
export function offeredAgreement(initialMember: InitialMember): BootstrapAgreement | undefined {
  const newest = agreementsOf(initialMember).toSorted((a, b) => b.round - a.round);
  const own = initialMember.agreed?.round ?? 0;
  return newest.find((one) => one.round > own && isAcceptable(one, initialMember));
}

/**
 * Returns the agreement that this node would propose. Returns undefined until all other initial
 * members have connected, and if this node's stored agreement is still valid and unopposed.
 */
export function proposedAgreement(initialMember: InitialMember): BootstrapAgreement | undefined {
  const { peers, agreed, met, index } = initialMember;
  if (met.size < peers.size - 1) return undefined;
  const storeIds = storesSeen(initialMember);
  const announced = agreementsOf(initialMember);
  const own = agreed?.round ?? 0;
  const isCurrent = agreed !== undefined && sameStores(agreed.storeIds, storeIds);
  const text = agreed === undefined ? '' : agreementText(agreed);
  const isOpposed = announced.some((one) => one.round >= own && agreementText(one) !== text);
  if (isCurrent && !isOpposed) return undefined;
  const round = 1 + Math.max(own, ...announced.map((one) => one.round));
  // A new proposal for the same stores reuses the earlier index, so that the nodes' proposals
  // converge.
  const alike = [...announced, ...(agreed === undefined ? [] : [agreed])].filter((one) => {
    return sameStores(one.storeIds, storeIds);
  });
  const latest = Math.max(index, ...[...met.values()].map(({ start }) => start.firstIndex));
  const highest = Math.max(...alike.map((one) => one.index));
  return { round, storeIds, index: (alike.length === 0 ? latest : highest) as LogIndex };
}

/** The store ids of this node and of the initial members that have connected. */
export function storesSeen({ id, storeId, met }: InitialMember): Map<NodeId, string> {
  const storeIds = new Map([[id, storeId]]);
  for (const [peer, identity] of met) storeIds.set(peer, identity.storeId);
  return storeIds;
}

function agreementsOf({ met }: InitialMember): BootstrapAgreement[] {
  const announced = [...met.values()].map(({ start }) => parseAgreement(start.agreement));
  return announced.filter((one) => one !== undefined);
}

/** Whether an agreement lists exactly this node's peers, with the store ids that it has seen. */
function isAcceptable({ storeIds }: BootstrapAgreement, initialMember: InitialMember): boolean {
  const { id, storeId, peers, met } = initialMember;
  if (storeIds.size !== peers.size || storeIds.get(id) !== storeId) return false;
  return [...peers.keys()].every((peer) => {
    const known = met.get(peer)?.storeId;
    return storeIds.has(peer) && (known === undefined || storeIds.get(peer) === known);
  });
}

function sameStores(a: ReadonlyMap<NodeId, string>, b: ReadonlyMap<NodeId, string>): boolean {
  return a.size === b.size && [...a].every(([id, storeId]) => b.get(id) === storeId);
}
