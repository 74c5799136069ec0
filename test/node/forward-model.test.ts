/** The follower's side of forwarding against a model, with repeated, partial and late responses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRandom, RandomSource } from '../../jepsen-lite/simulation/random.ts';
import { World } from '../../jepsen-lite/simulation/world.ts';
import { decodeWork, encodeResults } from '../../src/node/calls/forward-codec.ts';
import { ForwardSender, type ForwardKind } from '../../src/node/calls/forward-sender.ts';
import type { CallResult } from '../../src/node/index.ts';
import { failure, type Waiter } from '../../src/node/runtime/waiter.ts';
import { makeEntry, type LogIndex, type NodeId, type Term } from '../../src/raft/index.ts';
import type { ForwardRequest, ForwardResponse } from '../../src/transport/index.ts';
import { bytes } from './support/machine.ts';
import { runtimeOf } from './support/runtime.ts';

const PEERS = ['b', 'c'] as NodeId[];
const KINDS: readonly ForwardKind[] = ['propose', 'propose', 'leaderQuery', 'membership'];
/** The leader's possible results, each with the resulting outcome of the call. */
const RESULTS: readonly (readonly [CallResult, string])[] = [
  [{ type: 'ok', payload: bytes('') }, 'ok'],
  [failure('not-leader', ''), 'retried'],
  [failure('not-leader', '', { outcome: 'unknown' }), 'unknown'],
  [failure('overloaded', ''), 'not-applied'],
];

interface Call {
  readonly name: string;
  readonly request: ForwardRequest;
  readonly slot: number;
  readonly deadline: number;
  readonly term: number;
  isCommitted: boolean;
}

const nameOf = (command: Uint8Array): string => Buffer.from(command).toString();

class Model {
  readonly #dice: RandomSource;
  readonly #sender: ForwardSender;
  readonly #requests: ForwardRequest[] = [];
  #open: Call[] = [];
  #ended: string[] = [];
  #expected: string[] = [];
  #now = 0;
  #term = 1;
  #index = 0;
  #leader = PEERS[0]!;
  #silent: NodeId | undefined;

  constructor(seed: number) {
    this.#dice = new RandomSource(createRandom(seed));
    this.#sender = new ForwardSender(runtimeOf(new World(seed)), {
      send: (request) => void this.#requests.push(request),
      term: () => this.#term as Term,
      leader: () => this.#leader,
      settledIndex: () => this.#index,
      isSilent: (peer) => peer === this.#silent,
      unavailable: (outcome) => failure('timeout', '', { outcome }),
      unasked: () => {},
      retry: (_, waiters) => {
        for (const { command } of waiters) this.#ended.push(`${nameOf(command)} retried`);
      },
    });
  }

  step(): void {
    const share = this.#dice.random();
    if (share < 0.3 || this.#requests.length === 0) this.#send();
    else if (share < 0.6) this.#respond();
    else if (share < 0.8) this.#passTime();
    else if (share < 0.96) this.#commit(share > 0.9);
    else this.#lose(this.#dice.pick(PEERS));
    assert.deepEqual(this.#ended.splice(0).toSorted(), this.#expected.splice(0).toSorted());
    const { length, queries, bytes: size } = this.#sender;
    assert.deepEqual(
      [length, queries, size],
      [
        this.#open.length,
        this.#open.filter(({ request }) => request.kind === 'leaderQuery').length,
        this.#open.reduce((sum, { name }) => sum + name.length, 0),
      ],
    );
  }

  #expect(end: string, isHit: (call: Call) => boolean): void {
    for (const { name } of this.#open.filter(isHit)) this.#expected.push(`${name} ${end}`);
    this.#open = this.#open.filter((call) => !isHit(call));
  }

  #send(): void {
    const waiters = Array.from({ length: 1 + this.#dice.below(3) }, (_, slot): Waiter => {
      const name = `${this.#requests.length}/${slot}`;
      const done = (result: CallResult): void => {
        this.#ended.push(`${name} ${result.type === 'ok' ? 'ok' : result.error.outcome}`);
      };
      const deadline = this.#now + 1 + this.#dice.below(8);
      const rest = { holder: undefined, batch: undefined, slot: 0, arrivedAt: 0 };
      return { command: bytes(name), done, deadline, ...rest };
    });
    this.#sender.send(this.#dice.pick(KINDS), this.#leader, [...waiters]);
    const request = this.#requests.at(-1)!;
    const { commands, term } = decodeWork(request.payload);
    assert.equal(term, this.#term);
    waiters.forEach(({ deadline }, slot) => {
      const name = nameOf(commands[slot]!);
      this.#open.push({ name, request, slot, deadline, term, isCommitted: false });
    });
  }

  /** Any recent request gets a response, also one that has ended, and also from the wrong node. */
  #respond(): void {
    const request = this.#dice.pick(this.#requests.slice(-4));
    const from = this.#dice.chance(0.8) ? request.to : this.#dice.pick(PEERS);
    const isMeant = (call: Call): boolean => call.request === request && from === request.to;
    let result: ForwardResponse['result'];
    if (this.#dice.chance(0.2)) {
      const outcome = this.#dice.pick(['unknown', 'not-applied'] as const);
      result = { type: 'error', code: 'not-leader', message: '', outcome, leader: undefined };
      if (outcome === 'unknown') this.#expectNoResponse(isMeant);
      else this.#expect('retried', isMeant);
    } else {
      const slot = this.#dice.below(3);
      const [response, end] = this.#dice.pick(RESULTS);
      result = { type: 'ok', payload: encodeResults([{ slot, result: response }], 4) };
      this.#expect(end, (call) => isMeant(call) && call.slot === slot);
    }
    const { requestId, from: to } = request;
    this.#sender.received({ type: 'forwardResponse', from, to, requestId, result });
  }

  #passTime(): void {
    this.#now += 1;
    this.#expect('unknown', ({ deadline }) => deadline <= this.#now);
    this.#sender.tick(this.#now);
    this.#sender.expire(this.#now);
  }

  /** Commits an open command of this term, or the first entry of the next leader. */
  #commit(isNewTerm: boolean): void {
    if (isNewTerm) {
      this.#term += 1;
      this.#leader = this.#dice.pick(PEERS);
      this.#silent = this.#dice.pick([undefined, ...PEERS]);
      this.#expect(
        'retried',
        ({ request: { kind }, isCommitted }) =>
          kind === 'leaderQuery' || (kind === 'propose' && !isCommitted),
      );
      this.#expect('unknown', ({ request }) => request.to === this.#silent);
    }
    const call = this.#open.find(({ term, isCommitted }) => term === this.#term && !isCommitted);
    if (call !== undefined) call.isCommitted = true;
    const [index, term] = [++this.#index as LogIndex, this.#term as Term];
    this.#sender.committed([makeEntry(index, term, 0, 'command', bytes(call?.name ?? ''))]);
  }

  #lose(peer: NodeId): void {
    this.#expectNoResponse(({ request }) => request.to === peer);
    this.#sender.lost(peer);
  }

  #expectNoResponse(isHit: (call: Call) => boolean): void {
    this.#expect('retried', (call) => isHit(call) && call.request.kind === 'leaderQuery');
    this.#expect('unknown', isHit);
  }
}

test('[NODE-12] [NODE-13] [NODE-14] a forwarded call ends once, and is retried if safe', () => {
  for (let seed = 1; seed <= 10; seed++) {
    const model = new Model(seed);
    for (let step = 0; step < 200; step++) model.step();
  }
});

/** A sender whose leader is `b`, with the numbers of commands in the requests that it sends. */
function sending() {
  const runtime = runtimeOf(new World());
  const state = { term: 1, requests: [] as ForwardRequest[], outcomes: [] as string[] };
  const sender = new ForwardSender(runtime, {
    send: (request) => void state.requests.push(request),
    term: () => state.term as Term,
    leader: () => PEERS[0],
    settledIndex: () => 0,
    isSilent: () => false,
    unavailable: (outcome) => failure('timeout', '', { outcome }),
    unasked: () => void state.outcomes.push('unasked'),
    retry: () => assert.fail(),
  });
  const done = (result: CallResult): void => {
    state.outcomes.push(result.type === 'ok' ? 'ok' : result.error.outcome);
  };
  const rest = { done, deadline: 1e9, holder: undefined, batch: undefined, slot: 0, arrivedAt: 0 };
  const send = (...lengths: number[]): void => {
    const waiters = lengths.map((length) => ({ command: new Uint8Array(length), ...rest }));
    sender.send('propose', PEERS[0]!, waiters);
  };
  const sent = (): number[] =>
    state.requests.splice(0).map(({ payload }) => decodeWork(payload).commands.length);
  return { ...runtime.settings, sender, state, send, sent };
}

test('forwarded commands are split into requests by their size and their number', () => {
  const { maxAppendBytes, send, sent } = sending();
  send(1, maxAppendBytes - 1, 1, 1, maxAppendBytes + 1, 1);
  assert.deepEqual(sent(), [2, 2, 1, 1]);
  send(...Array.from({ length: 4_097 }, () => 0));
  assert.deepEqual(sent(), [4_096, 1]);
});

test('[NODE-12] a request is repeated only in its term, and while it has no response', () => {
  const { electionTimeoutMs, sender, state, send, sent } = sending();
  send(1, 1);
  send(1);
  const { requestId, from: to, to: from } = state.requests[0]!;
  const repeated = (timeouts: number): number[] => {
    sender.tick(timeouts * electionTimeoutMs);
    return sent();
  };
  assert.deepEqual([sent(), repeated(0.9), repeated(1.1), repeated(2)], [[2, 1], [], [2, 1], []]);
  sender.reached(PEERS[1]!);
  assert.deepEqual(repeated(2), []);
  const payload = encodeResults([{ slot: 0, result: RESULTS[0]![0] }], 4);
  sender.received({
    type: 'forwardResponse',
    from,
    to,
    requestId,
    result: { type: 'ok', payload },
  });
  sender.reached(from);
  assert.deepEqual(repeated(2), [1]);
  state.term = 2;
  assert.deepEqual(repeated(9), []);
  sender.failAll('the node stops');
  assert.deepEqual([state.outcomes, sender.length], [['ok', 'unknown', 'unknown'], 0]);
});

test('[NODE-12] a request whose calls have all expired is forgotten', () => {
  const { sender, state, send, sent } = sending();
  send(1);
  const { requestId, from: to, to: from } = state.requests[0]!;
  sender.expire(1e9);
  const result = { type: 'ok', payload: encodeResults([], 4) } as const;
  sender.received({ type: 'forwardResponse', from, to, requestId, result });
  assert.deepEqual([sent(), state.outcomes], [[1], ['unknown', 'unasked']]);
});
