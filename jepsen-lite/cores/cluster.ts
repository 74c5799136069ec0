/** A cluster of cores, without time between its ticks: the dice decide what happens next. */
import { initialMembership, memberOf, NO_INDEX, NO_TERM } from '../../src/raft/index.ts';
import type { Message, NodeId } from '../../src/raft/index.ts';
import type { RandomSource } from '../simulation/random.ts';
import { Violations } from '../simulation/violations.ts';
import { CoreNode, type CoreHost } from './node.ts';
import { CoreSafety } from './safety.ts';

/** Nodes with empty disks, which may be added. */
const SPARES = 2;
/** How many delivered messages may arrive again. */
const REMEMBERED = 100;

/** Messages on the links that it matches are lost, or wait in `held` until it is removed. */
interface Barrier {
  readonly matches: (message: Message) => boolean;
  readonly held: Message[] | undefined;
}

export class CoreCluster implements CoreHost {
  ticks = 0;
  readonly dice: RandomSource;
  readonly options: CoreHost['options'];
  readonly violations: Violations = new Violations(() => this.ticks);
  readonly safety: CoreSafety = new CoreSafety(this.violations);
  readonly nodes: readonly CoreNode[];
  /** The node that has just done something rare. */
  stirredNode: CoreNode | undefined = undefined;
  /** The share of the messages that overtake others on their link. */
  disorder = 0;
  #flight: Message[] = [];
  #delivered: Message[] = [];
  readonly #barriers = new Set<Barrier>();
  readonly #timers = new Set<{ readonly tick: number; readonly run: () => void }>();

  constructor(dice: RandomSource, voters: number, options: CoreHost['options']) {
    this.dice = dice;
    this.options = options;
    const length = voters + SPARES;
    this.nodes = Array.from({ length }, (_, at) => new CoreNode(`n${at + 1}` as NodeId, this));
    const initial = this.nodes.slice(0, voters);
    const members = initial.map(({ id }) => [id, { address: id, storeId: id }] as const);
    const membership = initialMembership('cores', Object.fromEntries(members));
    for (const { disk } of initial) {
      disk.save({ index: NO_INDEX, term: NO_TERM, time: 0, membership });
    }
    for (const node of this.nodes) node.start();
  }

  /** The leader of the latest term. */
  get leader(): CoreNode | undefined {
    const leaders = this.nodes.filter(({ raft }) => raft?.role === 'leader');
    return leaders.toSorted((a, b) => b.raft!.term - a.raft!.term)[0];
  }

  at(id: NodeId): CoreNode {
    return this.nodes.find((node) => node.id === id)!;
  }

  stirred(node: CoreNode): void {
    this.stirredNode = node;
  }

  send(message: Message): void {
    for (const { matches, held } of this.#barriers) {
      if (matches(message)) return void held?.push(message);
    }
    this.#flight.push(message);
  }

  /** Stops the messages that match, also those in flight. Returns the function that ends this. */
  bar(matches: Barrier['matches'], how: 'lost' | 'held'): () => void {
    const barrier: Barrier = { matches, held: how === 'held' ? [] : undefined };
    this.#barriers.add(barrier);
    for (const message of this.#flight.splice(0)) this.send(message);
    return () => {
      this.#barriers.delete(barrier);
      for (const message of barrier.held ?? []) this.send(message);
    };
  }

  /** Drops all that the node has sent. */
  forgetMessages(id: NodeId): void {
    const lists = [...this.#barriers].map(({ held }) => held ?? []);
    for (const list of [this.#flight, this.#delivered, ...lists]) {
      list.splice(0, Infinity, ...list.filter(({ from }) => from !== id));
    }
  }

  loseMessage(): void {
    this.#flight.splice(this.dice.below(this.#flight.length), 1);
  }

  repeatMessage(): void {
    if (this.#delivered.length > 0) this.send(this.dice.pick(this.#delivered));
  }

  after(ticks: number, run: () => void): void {
    this.#timers.add({ tick: this.ticks + ticks, run });
  }

  /** Runs the timers that are due by this tick. */
  runTimers(tick: number): void {
    for (const timer of this.#timers) {
      if (timer.tick <= tick && this.#timers.delete(timer)) timer.run();
    }
  }

  tick(): void {
    this.runTimers(++this.ticks);
    for (const node of this.nodes) {
      if (node.stops.clock === 0) node.input((raft) => raft.tick());
    }
  }

  /** Delivers one message, or lets one node work. Returns false if only a tick can go on. */
  advance(): boolean {
    const busy = this.nodes.filter(({ hasWork }) => hasWork);
    const choices = busy.length + Math.min(this.#flight.length, this.nodes.length);
    if (choices === 0) return false;
    const node = busy[this.dice.below(choices)];
    if (node === undefined) this.#deliver();
    else node.work();
    return true;
  }

  #deliver(): void {
    const drawn = this.dice.below(this.#flight.length);
    const { from, to } = this.#flight[drawn]!;
    const oldest = this.#flight.findIndex((one) => one.from === from && one.to === to);
    const message = this.#flight.splice(this.dice.chance(this.disorder) ? drawn : oldest, 1)[0]!;
    if (this.#delivered.push(message) > REMEMBERED) this.#delivered.shift();
    this.at(to).input((raft) => {
      // Like a node, ignore what would count towards a quorum if the sender has another disk now.
      const { storeId } = this.at(from).disk;
      const isReplaced = (memberOf(raft.membership, from)?.storeId ?? storeId) !== storeId;
      if (!isReplaced || !/Response$|^readIndex/.test(message.type)) raft.step(message);
    });
  }
}
