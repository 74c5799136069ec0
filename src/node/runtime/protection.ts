/**
 * Keeps a node from serving data openly that were protected before. A store records the protection
 * after its vote, which every kind of store keeps, and every copy takes along. Release 0.8.0 reads
 * that as a vote for another node: it casts none in that term, and overwrites it in the next.
 * The note of `apply/stale-index.ts` stands between the two.
 */
import { HoldfastError } from '../../base/index.ts';
import type { LogStore, RecoveredLog } from '../../log-store/index.ts';
import { NO_TERM, type LogIndex, type Metadata, type NodeId } from '../../raft/index.ts';

/** `tls` only encrypts. With `ca` or `secret`, the node also verifies whoever connects. */
export type Protection = 'tls' | 'ca' | 'secret';

/** How a start protects the node's port. */
export interface PortProtection {
  readonly kind: Protection | undefined;
  /** Whether it may have less than the store has had. */
  readonly isInsecure: boolean;
}

/** What a store keeps after each vote of this start. */
export interface VoteMarks {
  readonly kind: Protection | undefined;
  readonly staleIndex: LogIndex | undefined;
}

/** Follows the id of the node that has got the vote. No id has a space. */
const MARK = ' protected by ';
const INDEX_MARK = ' resumes except at ';
const STRENGTHS: Readonly<Record<Protection, number>> = { tls: 1, ca: 2, secret: 2 };
const WORDS: Readonly<Record<Protection, readonly [had: string, remedy: string]>> = {
  tls: ['TLS', 'Give it --tls-cert and --tls-key, or the option tls'],
  ca: ['TLS and a CA', 'Give it --tls-ca, --tls-cert and --tls-key, or the option tls with ca'],
  secret: ['a secret', 'Set HOLDFAST_SECRET, or the option secret'],
};

/** Returns the protection with which a store has last run. */
export function protectionIn({ votedFor }: Metadata): Protection | undefined {
  return votedFor?.split(MARK)[1] as Protection | undefined;
}

/** Returns the index in a store's note, if its machine has last run with `appliedIndex`. */
export function staleIndexIn({ votedFor }: Metadata): LogIndex | undefined {
  const noted = votedFor?.split(MARK)[0]!.split(INDEX_MARK)[1];
  return noted === undefined ? undefined : (Number(noted) as LogIndex);
}

/** @throws HoldfastError `configuration-mismatch` if the start would drop a protection */
export function checkProtection(
  before: Protection | undefined,
  now: PortProtection | undefined,
): void {
  if (before === undefined || now === undefined || now.isInsecure) return;
  if (now.kind !== undefined && STRENGTHS[now.kind] >= STRENGTHS[before]) return;
  const [had, remedy] = WORDS[before];
  const fact = `this node's store has run with ${had}, which this start lacks`;
  const other =
    'To remove that protection, start once with HOLDFAST_INSECURE=true, or the option insecure';
  throw new HoldfastError('configuration-mismatch', `${fact}. ${remedy}. ${other}`);
}

/** Returns what a store has to keep for these metadata. */
export function withMarks(metadata: Metadata, { kind, staleIndex }: VoteMarks): Metadata {
  const index = staleIndex === undefined ? '' : `${INDEX_MARK}${staleIndex}`;
  const marks = kind === undefined ? index : `${index}${MARK}${kind}`;
  // Before the first term a store has no cluster, and its vote has other uses.
  if (marks === '' || metadata.term === NO_TERM) return metadata;
  return { term: metadata.term, votedFor: `${metadata.votedFor ?? ''}${marks}` as NodeId };
}

/** Returns the metadata of a seed that replaces a store with this protection. */
export function seedMetadata(kind: Protection | undefined): Metadata {
  return { term: NO_TERM, votedFor: kind && (`${MARK}${kind}` as NodeId) };
}

/** Makes an open store record this start's marks. Returns the log as Raft has to see it. */
export async function recordMarks(
  store: LogStore,
  recovered: RecoveredLog,
  marks: VoteMarks,
): Promise<RecoveredLog> {
  const { term, votedFor } = recovered.metadata;
  const metadata = {
    term,
    votedFor: (votedFor?.split(MARK)[0]!.split(INDEX_MARK)[0] || undefined) as NodeId | undefined,
  };
  const marked = withMarks(metadata, marks);
  if (marked.votedFor !== votedFor) await store.storeMetadata(marked);
  return { ...recovered, metadata };
}
