/**
 * Checks Raft's guarantees for terms, votes and logs (paper, figure 3) at every write and every
 * message of every node.
 */
import type { RecoveredLog, WriteBatch } from '../../src/log-store/index.ts';
import { withoutAgreement } from '../../src/node/bootstrap/bootstrap-agreement.ts';
import type { Entry, Membership, SnapshotMeta } from '../../src/raft/index.ts';
import type { PeerMessage } from '../../src/transport/index.ts';
import { digestOf, LogView } from './log-view.ts';
import { checkAcknowledged, type AcknowledgementContext } from './acknowledged-entries.ts';
import { CommitTerms } from './commit-terms.ts';
import { CommittedEntries } from './committed-entries.ts';
import { GivenVotes, isQuorum } from './elections.ts';
import { LoggedMemberships } from './logged-memberships.ts';
import type { Sometimes } from './sometimes.ts';
import type { Violations } from './violations.ts';

/** Terms stay far below this, so that an index and a term together make one key. */
const TERM_SPACE = 2 ** 20;

interface KnownEntry {
  readonly digest: number;
  /** The term of the preceding entry; undefined if no node that wrote this entry held that one. */
  previousTerm: number | undefined;
}

interface NodeLogs {
  /** The durable log plus requested writes: the log in the memory of the node. */
  readonly asked: LogView;
  readonly durable: LogView;
  /** Entries after this index may have been removed by an unfinished or failed write. */
  keptThrough: number;
}

/** A node's active membership first, and then recent ones. */
type MembershipsOf = (node: string) => readonly Membership[];

export class LogSafety {
  readonly #violations: Violations;
  readonly #sometimes: Sometimes;
  readonly #nodes = new Map<string, NodeLogs>();
  /** The logs of lost disks. */
  readonly #former: { readonly node: string; readonly view: LogView }[] = [];
  readonly #entries = new Map<number, KnownEntry>();
  readonly #votes = new GivenVotes();
  readonly #memberships = new LoggedMemberships();
  readonly #commits: CommitTerms;
  /** By term, the last entry that was known to be committed when its leader was elected. */
  readonly #committedBefore = new Map<number, number>();
  readonly #leaders = new Map<number, string>();
  readonly #acknowledging: AcknowledgementContext = {
    leaderOf: (term) => this.#leaders.get(term),
    durable: (node) => this.#logsOf(node).durable,
    asked: (node) => this.#logsOf(node).asked,
  };
  readonly #committed = new CommittedEntries();

  constructor(violations: Violations, sometimes: Sometimes) {
    this.#violations = violations;
    this.#sometimes = sometimes;
    this.#commits = new CommitTerms(violations);
  }

  #logsOf(node: string): NodeLogs {
    let logs = this.#nodes.get(node);
    if (logs === undefined) {
      logs = { asked: new LogView(), durable: new LogView(), keptThrough: Infinity };
      this.#nodes.set(node, logs);
    }
    return logs;
  }

  /**
   * Called when the node's disk is lost or rolled back. Its former log still counts towards the
   * quorums of earlier commits.
   */
  forget(node: string): void {
    const logs = this.#nodes.get(node);
    if (logs !== undefined) this.#former.push({ node, view: logs.durable });
    this.#nodes.delete(node);
  }

  opened(node: string, opened: RecoveredLog): void {
    // Ignore the bootstrap agreement: it is stored in the same record as the vote, and may change
    // before the first vote.
    const recovered = { ...opened, metadata: withoutAgreement(opened.metadata) };
    const logs = this.#logsOf(node);
    const { durable, keptThrough } = logs;
    const found = new LogView();
    found.recover(recovered);
    const lost = durable.firstNotIn(found, Math.min(durable.last, keptThrough));
    if (lost !== undefined) {
      const text = `${node} opened its store without entry ${lost}, which was durable`;
      this.#report('durability', text, node);
    }
    if (found.term < durable.term) {
      const text = `${node} came back in term ${found.term}, though ${durable.term} was durable`;
      this.#report('durability', text, node);
    }
    const { term, votedFor } = durable;
    if (found.term === term && votedFor !== undefined && found.votedFor !== votedFor) {
      const text = `${node} came back in term ${term} without its vote for ${votedFor}`;
      this.#report('durability', `${text}, which was durable`, node);
    }
    this.#memberships.opened(node, recovered.snapshot);
    const asked = new LogView();
    asked.recover(recovered);
    this.#nodes.set(node, { asked, durable: found, keptThrough: Infinity });
  }

  asked(node: string, batch: WriteBatch): void {
    const logs = this.#logsOf(node);
    const { asked } = logs;
    this.#checkMetadata(node, asked, batch);
    const wrong = this.#votes.wrongWith(node, asked, batch);
    if (wrong !== undefined) this.#report('vote-up-to-date', wrong, node);
    logs.keptThrough = (batch.truncateFrom ?? Infinity) - 1;
    const before = this.#cutBy(asked, batch);
    asked.apply(batch);
    for (const entry of batch.entries ?? []) this.#checkEntry(node, asked, entry);
    this.#checkCut(node, asked, before);
  }

  #checkMetadata(node: string, view: LogView, { metadata }: WriteBatch): void {
    if (metadata === undefined) return;
    const { term, votedFor } = metadata;
    if (term < view.term) {
      this.#report('term-monotone', `${node} went from term ${view.term} to ${term}`, node);
    }
    const changed = view.votedFor !== undefined && view.votedFor !== votedFor;
    if (term === view.term && changed) {
      const text = `${node} voted for ${view.votedFor} and then for ${votedFor ?? 'nobody'}`;
      this.#report('one-vote', `${text} in term ${term}`, node);
    }
  }

  /** Returns the terms of the entries that a batch truncates, by index. */
  #cutBy(view: LogView, { truncateFrom }: WriteBatch): ReadonlyMap<number, number> | undefined {
    if (truncateFrom === undefined || truncateFrom > view.last) return undefined;
    const cut = new Map<number, number>();
    for (let index: number = truncateFrom; index <= view.last; index++) {
      const term = view.termAt(index);
      if (term !== undefined) cut.set(index, term);
    }
    return cut;
  }

  #checkCut(node: string, view: LogView, cut: ReadonlyMap<number, number> | undefined): void {
    if (cut === undefined) return;
    for (const [index, term] of cut) {
      if (view.holds(index, term)) continue;
      this.#sometimes.met('logTruncated');
      if (this.#leaders.get(term) === node) this.#sometimes.met('leaderDeposed');
      if (this.#leaders.get(view.term) === node) {
        const text = `${node}, leader of term ${view.term}, removed entry ${index}`;
        this.#report('leader-append-only', `${text} of its own log`, node);
      }
      if (term === view.term) {
        const text = `${node} removed entry ${index} of term ${term}, in that very term`;
        this.#report('needless-cut', `${text}, whose leader only appends`, node);
      }
      if (this.#committed.termAt(index) === term) {
        const text = `${node} removed entry ${index} of term ${term}, which was committed`;
        this.#report('committed-stays', text, node);
      }
      return;
    }
  }

  /**
   * Checks Log Matching: entries with equal index and term have equal contents, and their
   * predecessors have equal terms. By induction, all earlier entries are equal.
   */
  #checkEntry(node: string, view: LogView, entry: Entry): void {
    const { index, term } = entry;
    const digest = digestOf(entry);
    const previousTerm = view.termAt(index - 1);
    const key = index * TERM_SPACE + term;
    const known = this.#entries.get(key);
    if (known === undefined) {
      this.#entries.set(key, { digest, previousTerm });
      this.#memberships.written(entry);
      return;
    }
    if (known.digest !== digest) {
      const text = `${node} holds another entry ${index} of term ${term} than others do`;
      this.#report('log-matching', text, node);
    }
    known.previousTerm ??= previousTerm;
    if (previousTerm !== undefined && previousTerm !== known.previousTerm) {
      const text = `${node} holds entry ${index} of term ${term} after one of term ${previousTerm}`;
      this.#report('log-matching', `${text}, others after one of ${known.previousTerm}`, node);
    }
  }

  durable(node: string, batch: WriteBatch): void {
    const logs = this.#logsOf(node);
    logs.durable.apply(batch);
    logs.keptThrough = Infinity;
  }

  snapshotSaved(node: string, meta: SnapshotMeta): void {
    const { asked, durable } = this.#logsOf(node);
    const wrong = this.#memberships.wrongWith(node, asked, meta);
    if (wrong !== undefined) this.#report('snapshot-membership', wrong, node);
    asked.snapshotAt(meta.index);
    durable.snapshotAt(meta.index);
  }

  /**
   * Checks a message as it is sent: a leader's election and commit index must be valid, and a vote
   * or an acknowledged entry must be on the sender's disk.
   */
  sent(
    message: PeerMessage,
    membershipsOf: MembershipsOf,
    commitOf: (node: string) => number,
  ): void {
    const { from, to, type } = message;
    if (type === 'appendRequest' || type === 'heartbeatRequest') {
      this.#leads(from, message.term, membershipsOf, commitOf);
      this.#checkCommit(message, membershipsOf);
    } else if (type === 'voteRequest') {
      this.#votes.asked(message, membershipsOf(from)[0]);
      this.#checkVoteDurable(from, message.term, from);
    } else if (type === 'voteResponse' && message.granted) {
      this.#votes.sent(message);
      this.#checkVoteDurable(from, message.term, to);
    } else if (type === 'appendResponse') {
      checkAcknowledged(message, this.#acknowledging, this.#violations);
    } else if (type === 'snapshotChunkResponse' && message.installed) {
      this.#checkInstalled(from, message.snapshotIndex);
    }
  }

  #checkInstalled(node: string, index: number): void {
    const { durable } = this.#logsOf(node);
    if (index <= Math.max(durable.last, durable.snapshotIndex)) return;
    const text = `${node} acknowledged a snapshot at entry ${index}, which is not on its disk`;
    this.#report('acknowledged-durable', text, node);
  }

  #checkCommit(
    {
      from,
      term,
      commit,
    }: { readonly from: string; readonly term: number; readonly commit: number },
    membershipsOf: MembershipsOf,
  ): void {
    this.#commits.sent(
      { leader: from, term, commit },
      this.#committedBefore.get(term) ?? 0,
      () => membershipsOf(from),
      (id) => this.#views(id).some((view) => view.reaches(commit, term)),
    );
  }

  #leads(
    node: string,
    term: number,
    membershipsOf: MembershipsOf,
    commitOf: (node: string) => number,
  ): void {
    const known = this.#leaders.get(term);
    if (known === node) return;
    if (known !== undefined) {
      const text = `${known} and ${node} both lead term ${term}`;
      this.#violations.report('election-safety', text, [known, node]);
      return;
    }
    this.#leaders.set(term, node);
    // Include the leader's own commit index: it may have committed entries in an earlier term that
    // no node has applied yet.
    this.#committedBefore.set(term, Math.max(this.#committed.last, commitOf(node)));
    this.#sometimes.met('leaderElected');
    if (!this.#votes.suffice(node, term, membershipsOf(node))) {
      const text = `${node} leads term ${term} without the votes of a majority`;
      this.#report('election-quorum', text, node);
    }
    const { asked } = this.#logsOf(node);
    this.#detectFigure8(asked, term);
    const last = this.#committed.lastBefore(term);
    const committedTerm = this.#committed.termAt(last);
    if (committedTerm === undefined || asked.holds(last, committedTerm)) return;
    const text = `${node} leads term ${term} without entry ${last}`;
    this.#report('leader-completeness', `${text} of term ${committedTerm}, committed before`, node);
  }

  /**
   * Counts the situation of the paper's figure 8: an uncommitted entry of an earlier term is on a
   * majority, and must not be committed by counting replicas (section 5.4.2).
   */
  #detectFigure8(log: LogView, term: number): void {
    for (let index = log.last; index > this.#committed.last; index--) {
      const entryTerm = log.termAt(index);
      // Entries that a snapshot replaced are committed.
      if (entryTerm === undefined) return;
      if (entryTerm === term) continue;
      const logs = [...this.#nodes.values()];
      const holders = logs.filter(({ durable }) => durable.holds(index, entryTerm)).length;
      if (holders > logs.length / 2) this.#sometimes.met('figure8');
      return;
    }
  }

  #checkVoteDurable(node: string, term: number, votedFor: string): void {
    const { durable } = this.#logsOf(node);
    if (durable.term === term && durable.votedFor === votedFor) return;
    const on = `on disk stand term ${durable.term} and ${durable.votedFor ?? 'no vote'}`;
    const text = `${node} spoke of its vote for ${votedFor} in term ${term}, but ${on}`;
    // A vote of an earlier term may be sent after a later term has reached the disk.
    if (durable.term <= term) this.#report('vote-durable', text, node);
  }

  /**
   * Checks an entry that a node applies: it must be durable on a quorum, and equal the entry that
   * other nodes applied at this index.
   */
  applied(
    node: string,
    index: number,
    term: number,
    anyMembership: (holds: (membership: Membership) => boolean) => boolean,
  ): void {
    const known = this.#committed.termAt(index);
    if (known !== undefined) {
      if (known === term) return;
      const text = `${node} applied entry ${index} of term ${term}, others that of term ${known}`;
      this.#report('state-machine-safety', text, node);
      return;
    }
    this.#committed.add(index, term, this.#logsOf(node).asked.term);
    if (anyMembership((one) => this.#onMajority(one, index, term))) return;
    const text = `${node} applied entry ${index} of term ${term}`;
    this.#report('commit-quorum', `${text}, which is durable on no majority of the voters`, node);
  }

  #onMajority(membership: Membership, index: number, term: number): boolean {
    return isQuorum(membership, (id) => this.#holds(id, index, term));
  }

  #holds(id: string, index: number, term: number): boolean {
    return this.#views(id).some((view) => view.holds(index, term));
  }

  /** The logs on the node's current disk and on its former ones. */
  #views(id: string): LogView[] {
    const former = this.#former.flatMap(({ node, view }) => (node === id ? view : []));
    const durable = this.#nodes.get(id)?.durable;
    return durable === undefined ? former : [durable, ...former];
  }

  /** The last index that is known to be committed. */
  get lastCommitted(): number {
    return this.#committed.last;
  }

  /** Whether the node `one` durably holds every entry that `other` does. */
  holdsAll(one: string, other: string): boolean {
    const { durable } = this.#logsOf(other);
    const held = this.#logsOf(one).durable;
    // Entries that `other` has compacted are committed, so compare with the committed log too.
    const last = Math.min(this.#committed.last, durable.last);
    const term = this.#committed.termAt(last);
    if (term !== undefined && !held.holds(last, term)) return false;
    return durable.firstNotIn(held, durable.last) === undefined;
  }

  lastDurable(node: string): number {
    return this.#nodes.get(node)?.durable.last ?? 0;
  }

  #report(check: string, message: string, node: string): void {
    this.#violations.report(check, message, [node]);
  }
}
