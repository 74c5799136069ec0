/**
 * Caches the states of single nodes, and how each reacts to each input. The same node state
 * receives the same message in very many cluster states, but the core runs only once.
 */
import { InvariantError } from '../../src/base/index.ts';
import type {
  Membership,
  MembershipTarget,
  Message,
  NodeId,
  RaftOptions,
  SnapshotChunkRequest,
  SnapshotReadRequest,
} from '../../src/raft/index.ts';
import { linkOf, nameOf } from './names.ts';
import type { StateText } from './core-fingerprint.ts';
import { RuleBroken, type Finding } from './finding.ts';
import {
  checkChange,
  checkCommand,
  checkDurable,
  checkMembership,
  checkSent,
} from './node-invariants.ts';
import {
  draftOf,
  startedOn,
  withSnapshot,
  written,
  type NodeDraft,
  type NodeState,
} from './node-state.ts';
import { viewOf, type NodeView } from './node-view.ts';
import { Numbered } from './interning.ts';

/** The code of each input type. An input also carries a numeric value, explained below. */
const INPUTS = {
  /** A message arrives. The value is its interned number. */
  message: 0,
  /** Time passes until the node campaigns or, as leader, sends heartbeats. */
  timeout: 1,
  /** Time passes until one tick before the node's timeout. */
  waiting: 2,
  /** Pending writes complete. The value says how many. */
  written: 3,
  command: 4,
  /** A read is requested. The value identifies the read. */
  read: 5,
  /** The node crashes. The value says how many pending writes reached the disk first. */
  crash: 6,
  /** A leadership transfer is requested. The value is the number of the target node. */
  transfer: 7,
  /** A voter is demoted to a learner. The value is its node number. */
  demote: 8,
  /** A voter is removed. The value is its node number. */
  remove: 9,
  snapshot: 10,
  tick: 11,
} as const;
const INPUT_SPACE = 16;

export type InputType = keyof typeof INPUTS;

/** A read that may be served once everything up to `index` is applied. */
export interface ConfirmedRead {
  readonly read: number;
  readonly index: number;
}

export interface Effect {
  /** The interned number of the node's state after the input. */
  readonly node: number;
  /** The interned numbers of the messages that the node sends. */
  readonly sent: readonly number[];
  readonly reads: readonly ConfirmedRead[];
  readonly finding: Finding | undefined;
}

interface Known {
  readonly state: NodeState;
  readonly view: NodeView;
  readonly effects: Map<number, Effect>;
}

/** A node's output during a step. */
interface Outcome {
  readonly sent: Message[];
  readonly reads: ConfirmedRead[];
}

const COMMAND = Uint8Array.of(1);

export class Nodes {
  readonly #known = new Numbered<Known>();
  readonly #messages = new Numbered<{ readonly message: Message; readonly link: number }>();
  readonly #text: StateText;
  readonly #optionsOf: (id: string) => RaftOptions;

  constructor(text: StateText, optionsOf: (id: string) => RaftOptions) {
    this.#text = text;
    this.#optionsOf = optionsOf;
  }

  get size(): number {
    return this.#known.size;
  }

  view(node: number): NodeView {
    return this.#known.at(node).view;
  }

  message(message: number): Message {
    return this.#messages.at(message).message;
  }

  /** Returns the number of the directed link that the message travels on. */
  link(message: number): number {
    return this.#messages.at(message).link;
  }

  /** Starts a node on this disk, and returns the interned number of its state. */
  started(disk: NodeState['disk'], id: string): number {
    return this.#numberOf(startedOn(disk, this.#optionsOf(id)));
  }

  /** Returns the effect of an input on a node state, from the cache if possible. */
  after(node: number, type: InputType, value = 0): Effect {
    const { effects } = this.#known.at(node);
    const input = value * INPUT_SPACE + INPUTS[type];
    let effect = effects.get(input);
    if (effect === undefined) {
      effect = this.#run(node, type, value);
      effects.set(input, effect);
    }
    return effect;
  }

  #run(node: number, type: InputType, value: number): Effect {
    const { state, view } = this.#known.at(node);
    const draft = draftOf(state);
    const outcome: Outcome = { sent: [], reads: [] };
    let finding: Finding | undefined;
    let next = node;
    try {
      this.#give(draft, view, type, value, outcome);
      takeOutput(draft, outcome);
      next = this.#numberOf(draft);
      checkDurable(this.view(next));
      checkMembership(this.view(next));
      if (type !== 'crash') checkChange(view, this.view(next));
      if (type === 'command') checkCommand(view, this.view(next));
    } catch (error) {
      finding = findingOf(error);
    }
    const sent = outcome.sent.map((message) =>
      this.#messages.numberOf(this.#text.ofMessage(message), () => {
        return { message, link: linkOf(message.from, message.to) };
      }),
    );
    return { node: next, sent, reads: outcome.reads, finding };
  }

  #give(draft: NodeDraft, view: NodeView, type: InputType, value: number, outcome: Outcome): void {
    const { raft } = draft;
    switch (type) {
      case 'message':
        raft.step(this.message(value));
        return;
      case 'timeout':
        for (let ticks = ticksUntilTimeout(draft); ticks > 0; ticks--) raft.tick();
        return;
      case 'waiting':
        for (let ticks = ticksUntilTimeout(draft); ticks > 1; ticks--) raft.tick();
        return;
      case 'written':
        finishWrites(draft, value, outcome);
        return;
      case 'command':
        raft.propose([COMMAND], 0);
        return;
      case 'read':
        raft.read(value);
        return;
      case 'transfer':
        raft.transfer(nameOf(value));
        return;
      case 'demote':
      case 'remove':
        raft.changeMembership(targetOf(view.membership, nameOf(value), type), 0);
        return;
      case 'snapshot':
        saveSnapshot(draft);
        return;
      case 'tick':
        raft.tick();
        return;
      case 'crash': {
        const disk = draft.writes.slice(0, value).reduce(written, draft.disk);
        Object.assign(draft, startedOn(disk, this.#optionsOf(view.id)));
        return;
      }
    }
  }

  #numberOf(state: NodeState): number {
    const { raft, disk, writes, held } = state;
    const first = writes[0]?.token ?? 0;
    const waiting = held.map(({ after, messages }) => {
      return `${after - first}:${messages.map((message) => this.#text.ofMessage(message)).join()}`;
    });
    const parts = [this.#text.ofCore(raft), this.#text.of(disk), this.#text.of(writes)];
    const text = `${raft.$core.id}|${parts.join('|')}|${waiting.join('/')}`;
    return this.#known.numberOf(text, () => {
      return { state, view: viewOf(state), effects: new Map<number, Effect>() };
    });
  }
}

/**
 * Returns the membership in which the voter `id` is removed, or demoted to a promotable learner.
 */
function targetOf(
  { voters, learners, promotable, members }: Membership,
  id: NodeId,
  type: 'demote' | 'remove',
): MembershipTarget {
  const rest = { voters: voters.filter((one) => one !== id), learners, promotable };
  if (type === 'demote') {
    return { ...rest, learners: [...learners, id], promotable: [...promotable, id], members };
  }
  const others = Object.entries(members).filter(([one]) => one !== id);
  return { ...rest, members: Object.fromEntries(others) };
}

function findingOf(error: unknown): Finding {
  if (error instanceof RuleBroken) return { check: error.check, message: error.message };
  if (error instanceof InvariantError) return { check: 'node-died', message: error.message };
  throw error;
}

/**
 * Returns the ticks until a leader's next heartbeat, or until any other node's election timeout.
 */
function ticksUntilTimeout({ raft }: NodeDraft): number {
  const { electionTimeout, electionElapsed, role } = raft.$core;
  return role.type === 'leader' ? raft.ticksUntilDue : electionTimeout - electionElapsed;
}

/** Executes the core's output. Writes are queued as pending; everything else happens at once. */
function takeOutput(draft: NodeDraft, { sent, reads }: Outcome): void {
  const { raft, writes, held } = draft;
  const send = (message: Message): void => {
    checkSent(message, draft.disk);
    sent.push(message);
  };
  while (raft.hasOutput()) {
    const output = raft.takeOutput();
    output.sendNow.forEach(send);
    if (output.persist !== undefined) writes.push(output.persist);
    const last = writes.at(-1);
    if (last === undefined) output.sendAfterPersist.forEach(send);
    else if (output.sendAfterPersist.length > 0) {
      held.push({ after: last.token, messages: output.sendAfterPersist });
    }
    for (const read of output.reads) {
      if (read.type === 'ready') reads.push({ read: read.context, index: read.index });
    }
    for (const request of output.fetch) {
      const { from, through } = request;
      const { entries } = draft.disk;
      raft.entriesFetched(
        request,
        entries.filter(({ index }) => index >= from && index <= through),
      );
    }
    for (const request of output.snapshotReads) {
      const isCurrent = request.snapshot.index === draft.disk.snapshot.index;
      if (isCurrent) send(wholeSnapshot(request, raft.$core.id));
      raft.snapshotChunkSent(request, isCurrent ? 'sent' : 'failed');
    }
    for (const chunk of output.snapshotChunks) {
      draft.disk = withSnapshot(draft.disk, chunk.snapshot);
      raft.snapshotChunkStaged(chunk, { nextOffset: 1, complete: true });
    }
  }
}

/** Builds the message that carries a whole snapshot as a single chunk. */
function wholeSnapshot(
  { to, term, snapshot, offset }: SnapshotReadRequest,
  from: NodeId,
): SnapshotChunkRequest {
  const content = { snapshot, offset, data: COMMAND, last: true };
  return { type: 'snapshotChunkRequest', from, to, term, ...content };
}

/** Saves a snapshot of everything that is applied, and drops the log up to there. */
function saveSnapshot(draft: NodeDraft): void {
  const { raft, disk } = draft;
  const index = raft.status().appliedIndex;
  const term = raft.termAt(index);
  if (index <= disk.snapshot.index || term === undefined) return;
  const snapshot = { index, term, time: 0, membership: raft.membershipAt(index) };
  draft.disk = withSnapshot(disk, snapshot);
  raft.snapshotSaved(snapshot);
  raft.compact(index);
}

function finishWrites(draft: NodeDraft, count: number, { sent }: Outcome): void {
  const done = draft.writes.splice(0, count);
  const { token } = done.at(-1)!;
  draft.disk = done.reduce(written, draft.disk);
  draft.raft.persisted(token);
  while (draft.held.length > 0 && draft.held[0]!.after <= token) {
    for (const message of draft.held.shift()!.messages) {
      checkSent(message, draft.disk);
      sent.push(message);
    }
  }
}
