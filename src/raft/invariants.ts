/**
 * Checks Raft's invariants after every input, both within the new state and against the previous
 * state. Modelled on LogCabin's checker, and meant for tests and simulation.
 */
import { invariant } from '../base/index.ts';
import type { Core } from './core.ts';
import { logIndex, NO_INDEX, NO_TERM } from './entry.ts';
import { isMember, isVoter } from './membership.ts';
import type { Progress } from './progress.ts';
import type { LeaderRole } from './roles.ts';
import { snapshotIndexOf, statusOf } from './status.ts';
import type { LogIndex, Message, NodeId, Role, Term } from './types.ts';

/** A copy of the state at one check. The object is reused, since checks are frequent. */
class ObservedState {
  role: Role = 'follower';
  term: Term = NO_TERM;
  votedFor: NodeId | undefined = undefined;
  commitIndex: LogIndex = NO_INDEX;
  commitTerm: Term | undefined = undefined;
  appliedIndex: LogIndex = NO_INDEX;
  lastIndex: LogIndex = NO_INDEX;
  lastTerm: Term = NO_TERM;
  snapshotIndex: LogIndex = NO_INDEX;
  leaderRole: LeaderRole | undefined = undefined;
  /** On a leader, the followers and the match index of each. */
  readonly followers: Progress[] = [];
  readonly matches: LogIndex[] = [];

  capture(core: Core): void {
    const { role, log } = core;
    this.role = role.type;
    this.term = core.term;
    this.votedFor = core.votedFor;
    this.commitIndex = core.commitIndex;
    this.commitTerm = log.termAt(core.commitIndex);
    this.appliedIndex = core.appliedIndex;
    this.lastIndex = log.lastIndex;
    this.lastTerm = log.lastTerm;
    this.snapshotIndex = snapshotIndexOf(core);
    this.leaderRole = role.type === 'leader' ? role : undefined;
    this.#captureFollowers();
  }

  #captureFollowers(): void {
    let count = 0;
    if (this.leaderRole !== undefined) {
      for (const progress of this.leaderRole.progress.values()) {
        this.followers[count] = progress;
        this.matches[count++] = progress.match;
      }
    }
    if (this.followers.length === count) return;
    this.followers.length = count;
    this.matches.length = count;
  }
}

/** Serializes the parts of the state that messages can change. */
function effectsOfMessages(core: Core): string {
  const { term, votedFor, leader, commitIndex, electionElapsed, log, out } = core;
  const outputs = [out.reads.length, out.snapshotChunks.length];
  const common = [term, votedFor, leader, commitIndex, electionElapsed, log.lastIndex, outputs];
  return [core.role.type, common, effectsOnRole(core)].join(' ');
}

function effectsOnRole({ role }: Core): readonly unknown[] {
  if (role.type === 'follower') return [role.campaignWhenDurable];
  if (role.type !== 'leader') return [role.votes.granted.size, role.votes.rejected.size];
  return [...role.progress.values()].map(({ state, match, next, ackedRound, lastReplyTick }) =>
    [state.type, match, next, ackedRound, lastReplyTick].join('/'),
  );
}

export class InvariantChecker {
  readonly #core: Core;
  readonly #assert: Assert;
  #before = new ObservedState();
  #now = new ObservedState();

  constructor(core: Core) {
    this.#core = core;
    this.#assert = (condition, message) => {
      if (!condition) invariant(condition, message, statusOf(core));
    };
    this.#before.capture(core);
    this.check();
  }

  /**
   * Returns a function to call after a message with a stale term is handled, or undefined for other
   * messages. It asserts that the message changed no state, though it may get a response. A
   * pre-vote rejection is exempt: it counts even if its sender has an older term.
   */
  untouchedBy(message: Message): (() => void) | undefined {
    const isRejection = message.type === 'preVoteResponse' && !message.granted;
    if (message.term >= this.#core.term || isRejection) return undefined;
    const before = effectsOfMessages(this.#core);
    const rule = `${message.type} of an earlier term changes nothing`;
    return () => this.#assert(effectsOfMessages(this.#core) === before, rule);
  }

  check(): void {
    const [core, before, now] = [this.#core, this.#before, this.#now];
    checkLog(core, this.#assert);
    checkRole(core, this.#assert);
    now.capture(core);
    checkSince(core, before, now, this.#assert);
    this.#before = now;
    this.#now = before;
  }
}

type Assert = (condition: boolean, message: string) => void;

function checkLog(core: Core, assert: Assert): void {
  const { log, memberships } = core;
  assert(core.appliedIndex <= core.commitIndex, 'only what is committed is applied');
  assert(core.commitIndex <= log.lastIndex, 'the commit index is in the log');
  assert(log.persistedIndex <= log.lastIndex, 'only what is in the log is durable');
  assert(log.firstIndex <= log.lastIndex + 1, 'the log begins at or before its end');
  assert(log.firstIndex <= (core.snapshot?.index ?? 0) + 1, 'a snapshot covers what was compacted');
  assert(core.appliedIndex <= log.persistedIndex, 'only what is durable here is applied');
  assert(log.memoryFirst <= log.persistedIndex + 1, 'what is not durable is in memory');
  assert(log.lastTerm <= core.term, 'no entry is of a later term than the node');
  assert(log.termAt(core.commitIndex) !== undefined, 'the term at the commit index is known');
  assert(memberships.index <= log.lastIndex, 'the active membership is in the log');
  if (memberships.index <= snapshotIndexOf(core)) return;
  const { type = 'membership' } = log.entryInMemory(memberships.index) ?? {};
  assert(type === 'membership', 'the entry of the active membership was not replaced');
}

function checkRole(core: Core, assert: Assert): void {
  const { role } = core;
  switch (role.type) {
    case 'follower':
      assert(role.leader !== core.id, 'nobody follows itself');
      return;
    case 'preCandidate':
    case 'candidate':
      assert(core.campaignAllowed, 'campaigns only where it is allowed');
      assert(
        role.type === 'preCandidate' || core.votedFor === core.id,
        'a candidate votes for itself',
      );
      return;
    case 'leader':
      checkLeader(core, role, assert);
      return;
  }
}

function checkLeader(core: Core, role: LeaderRole, assert: Assert): void {
  const { log, membership } = core;
  assert(core.votedFor === core.id, 'a leader voted for itself');
  assert(log.lastTerm === core.term, 'a leader has an entry of its term');
  assert(
    role.termStart < log.firstIndex || log.termAt(role.termStart) === core.term,
    'the term starts with an entry of its own',
  );
  assert(
    isVoter(membership, core.id) || core.memberships.index > core.commitIndex || role.retiring,
    'a leader is a voter until its removal is committed',
  );
  let uncommitted = 0;
  for (let i = Math.max(core.commitIndex, role.termStart) + 1; i <= log.lastIndex; i++) {
    uncommitted += log.entryInMemory(logIndex(i))!.data.length;
  }
  assert(role.uncommittedBytes === uncommitted, 'uncommitted bytes are those of the entries');
  for (const [id, progress] of role.progress) {
    assert(id !== core.id && isMember(membership, id), 'progress is kept of the other members');
    assert(progress.match <= log.lastIndex, 'nobody holds more than the leader');
    assert(progress.match < progress.next, 'what is held is not sent again');
    assert(progress.next <= log.lastIndex + 1, 'nothing is sent that is not there');
    assert(
      progress.state.type === 'replicate' || progress.inflight.messages === 0,
      'only a pipeline has messages in flight',
    );
    assert(
      progress.inflight.messages > 0 || progress.inflight.bytes === 0,
      'no bytes are in flight without a message',
    );
  }
  assert(
    role.progress.size ===
      Object.keys(membership.members).length - (isMember(membership, core.id) ? 1 : 0),
    'every other member is tracked',
  );
}

function checkSince(core: Core, before: ObservedState, now: ObservedState, assert: Assert): void {
  const { log } = core;
  assert(now.term >= before.term, 'terms never fall');
  assert(
    now.term > before.term || before.votedFor === undefined || now.votedFor === before.votedFor,
    'one vote a term',
  );
  assert(now.commitIndex >= before.commitIndex, 'the commit index never falls');
  assert(now.appliedIndex >= before.appliedIndex, 'nothing is applied twice');
  assert(now.snapshotIndex >= before.snapshotIndex, 'snapshots are never replaced by older ones');
  const commitTerm = log.termAt(before.commitIndex);
  assert(commitTerm === undefined || commitTerm === before.commitTerm, 'what is committed stays');
  if (before.leaderRole === undefined || before.leaderRole !== now.leaderRole) {
    assert(
      now.role !== 'leader' || before.role === 'candidate' || before.role === 'leader',
      'a leader was a candidate',
    );
    return;
  }
  assert(now.term === before.term, 'a leader stays in its term');
  assert(
    now.lastIndex >= before.lastIndex && log.termAt(before.lastIndex) === before.lastTerm,
    'a leader only appends (section 5.3)',
  );
  before.followers.forEach((progress, i) => {
    assert(progress.match >= before.matches[i]!, 'what a follower holds it keeps');
  });
}
