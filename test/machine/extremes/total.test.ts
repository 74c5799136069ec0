/**
 * Commands and queries at and beyond every limit, as any program can send them without our client.
 * `PROPERTY_SEED=17` tries others.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MIB, NEWEST_LEVEL } from '../../../src/base/index.ts';
import { effectId } from '../../../src/machine/effects/effect.ts';
import { decodeApplied } from '../../../src/machine/messages.ts';
import {
  decodeQueryResponse,
  decodeCommand,
  decodeResult,
  defaultLimits,
  encodeCommand,
  EXCLUSIVE,
  isRejection,
  useOfCommand,
  withLeaseLogin,
  withLogin,
  type RegistryCommand,
  type Revision,
  type SessionId,
} from '../../../src/registry/index.ts';
import { BARE_HEADER, isReservedForLeader } from '../../../src/registry/schema/codec/command.ts';
import { resultsIn } from '../../../src/registry/schema/codec/batch.ts';
import { timerId } from '../../../src/registry/schema/reserved-keys.ts';
import { NONE } from '../../registry/rig.ts';
import { generate, header, TYPES } from './commands.ts';
import { hoard } from './hoarder.ts';
import { anyLeaseQuery, anyQuery } from './queries.ts';
import { fill, ofNode, Replicas, rigAt, SLACK, timed } from './replicas.ts';
import { COMMAND_BYTES, type Known, Source } from './source.ts';

const IS_LONG = process.env['HOLDFAST_LONG'] !== undefined;
const FIRST_SEED = Number(process.env['PROPERTY_SEED'] ?? 1);
const SEEDS = IS_LONG ? 2 : 1;
const ROUNDS = IS_LONG ? 15 : 3;
const KEYS = 2_000;
const MAX_STEP_MS = 100;
const MEMORY = { heapBytes: 48 * MIB, totalBytes: 64 * MIB };
/** Transactions and machines have the most ways to go wrong. */
const MIX = [
  ...TYPES,
  ...Array<'txn'>(16).fill('txn'),
  ...Array<'machine'>(6).fill('machine'),
  'joined',
] as const;
const ANY = 0 as Revision;

function newKnown(): Known {
  return {
    limits: defaultLimits,
    revision: 1,
    sequence: 0,
    token: 1,
    sessions: [0],
    ids: [1],
    work: ['1/0'],
    messages: ['none'],
  };
}

const quickest = (ask: () => unknown): number => Math.min(timed(ask).ms, timed(ask).ms);

class Trial {
  readonly known = newKnown();
  readonly source: Source;
  readonly replicas: Replicas;
  /** The types of the commands that were executed. */
  readonly done = new Set<string>();
  #logins: readonly number[] = [0];

  constructor(seed: number, level: number, isClosed: boolean) {
    this.source = new Source(seed, this.known);
    const rig = rigAt(level);
    fill(rig, KEYS);
    rig.machine.leaderSide.elected(rig.time);
    this.replicas = new Replicas(rig);
    if (isClosed) this.#logins = [0, this.#addUser('none', []), this.#addUser('root', [1])];
    this.settle();
  }

  #idOf(command: RegistryCommand): number {
    const result = decodeResult(this.replicas.apply(ofNode(command)).result);
    assert.equal(result.type, 'rights');
    return result.id;
  }

  #addUser(name: string, roles: readonly number[]): number {
    const rates = { maxSessions: 0, writesPerSecond: 0 };
    const user = this.#idOf({ type: 'putUser', at: ANY, user: { id: 0, name, roles, ...rates } });
    const login = { id: 0, user, endsAt: 0, method: { type: 'certificate', name } } as const;
    return this.#idOf({ type: 'putLogin', at: ANY, login });
  }

  /** Undoes what would make later commands fail early: lowered limits and changed permissions. */
  settle(): void {
    const roles = this.#logins.length > 1 ? [] : [1];
    this.replicas.apply(ofNode({ type: 'setGuest', at: ANY, roles, secret: new Uint8Array(0) }));
    this.replicas.apply(ofNode({ type: 'changeLimits', limits: defaultLimits }));
    this.replicas.apply(ofNode({ type: 'setMemoryLimit', limit: MEMORY }));
  }

  /** Opens a session with a table, a map and two locks, for the next commands to work on. */
  prepare(): void {
    const { known, replicas } = this;
    const login = this.#logins.at(-1)!;
    const apply = (command: RegistryCommand, session = known.sessions.at(-1) as SessionId) =>
      decodeResult(
        replicas.apply(encodeCommand({ ...BARE_HEADER, session, login }, command)).result,
      );
    const opening = { ttlMs: 1e4, label: '', metadata: NONE, trapExits: false };
    apply({ type: 'closeSession', session: known.sessions.at(-1) as SessionId });
    const opened = apply({ type: 'openSession', ...opening }, BARE_HEADER.session);
    if (opened.type === 'session') known.sessions.push(opened.session);
    apply({ type: 'openTable', table: 'a', linked: false });
    apply({ type: 'openMap', map: 'a', created: ANY, persist: true, prune: false });
    apply({ type: 'lockTree' });
    const lock = apply({
      type: 'lock',
      name: 'lock',
      wait: true,
      metadata: NONE,
      terms: EXCLUSIVE,
    });
    if (lock.type === 'lock') known.token = lock.token;
  }

  /** Makes an effect, and a timer that becomes a dead letter. */
  prepareWork(): void {
    const { known, replicas } = this;
    for (const way of ['throwers', 'effect'] as const) {
      const made = decodeResult(replicas.apply(ofNode(hoard({ way, name: '', size: 9 }))).result);
      if (made.type !== 'machine') continue;
      const { index } = decodeApplied(made.payload);
      known.work.push(way === 'effect' ? effectId(index, 0) : timerId(index, 0));
    }
  }

  get login(): number {
    return this.source.pick(this.source.below(3) === 0 ? this.#logins : this.#logins.slice(-1));
  }

  /** Sometimes with a byte changed or the end cut off. Undefined if no node would append it. */
  #bytesOf(command: RegistryCommand): Uint8Array | undefined {
    const { source } = this;
    const drawn = header(source);
    // Nodes reject a batch that has an acting session.
    const session = command.type === 'joined' ? BARE_HEADER.session : drawn.session;
    let bytes = encodeCommand({ ...drawn, session }, command);
    if (isReservedForLeader(command)) return bytes;
    if (source.below(16) === 0) bytes[source.below(Math.min(bytes.length, 64))] = source.below(256);
    if (source.below(32) === 0) bytes = bytes.subarray(0, source.below(bytes.length));
    const isBatch = command.type === 'joined' && !source.flag();
    // Nodes of release 0.3 append batches of any size.
    if (useOfCommand(bytes) === 'refused' && !(isBatch && bytes[0] === 7)) return undefined;
    return withLogin(this.login, bytes);
  }

  /** Returns the time of the longest step. */
  command(type: RegistryCommand['type']): number {
    const { source, known, replicas } = this;
    const { machine } = replicas.first;
    source.begin();
    const bytes = this.#bytesOf(generate(source, type));
    if (bytes === undefined) return 0;
    const admission = timed(() => machine.view.checkItems(bytes));
    const { result, stepMs } = replicas.apply(bytes);
    for (const part of resultsIn(result).slice(0, 10)) this.#learn(type, part);
    known.revision = machine.view.revision;
    if (/Limit|Guest/.test(type)) this.settle();
    return Math.max(admission.ms, stepMs);
  }

  #learn(type: string, bytes: Uint8Array): void {
    if (!isRejection(bytes)) this.done.add(type);
    if (bytes.length === 0 || type === 'put' || type === 'joined' || bytes.length > 10_000) return;
    const result = decodeResult(bytes);
    if (result.type === 'error') this.known.messages.push(result.message);
    if (result.type === 'rights' && result.id > 1) this.known.ids.push(result.id);
  }

  /** Returns the time of a query, and of a query of the leader. */
  queries(): number {
    const { source, login } = this;
    const { machine, time } = this.replicas.first;
    source.begin(MIB);
    const query = anyQuery(source);
    source.begin(MIB);
    const ofLeader = withLeaseLogin(login, anyLeaseQuery(source));
    return Math.max(
      quickest(() => decodeQueryResponse(machine.query(query, login).slice())),
      quickest(() => machine.leaderSide.query(ofLeader, time)),
    );
  }
}

function run(seed: number, level: number, isClosed: boolean): Trial {
  const trial = new Trial(seed, level, isClosed);
  for (let round = 0; round < ROUNDS; round++) {
    for (const type of MIX) {
      const where = `PROPERTY_SEED=${seed}, round ${round}, ${type}`;
      if (type !== 'txn') trial.prepare();
      if (type === 'machine') trial.prepareWork();
      const stepMs = trial.command(type);
      const queryMs = trial.queries();
      if (level < NEWEST_LEVEL) continue;
      assert.ok(stepMs <= MAX_STEP_MS, `${where}: a step took ${stepMs} ms`);
      assert.ok(queryMs <= MAX_STEP_MS, `${where}: the query after it took ${queryMs} ms`);
      const { freeBytes } = trial.replicas.first.machine.view;
      assert.ok(freeBytes >= -SLACK * MEMORY.heapBytes, `${where}: ${freeBytes} bytes are free`);
    }
    if (round % 3 === 2) trial.replicas.compare();
  }
  return trial;
}

for (const isClosed of [false, true]) {
  const access = isClosed ? 'closed' : 'open';

  test(`[REG-120] apply is total, quick and within its memory, with access ${access}`, () => {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      const { done } = run(seed, NEWEST_LEVEL, isClosed);
      const never = TYPES.filter((type) => !done.has(type));
      assert.ok(never.length < TYPES.length / 3, `never carried out: ${never.join()}`);
    }
  });
}

test('[REG-120] apply is total for a log of level 3, and equal on restored replicas', () => {
  run(FIRST_SEED, 3, true);
});

test('[REG-120] every command that can be decoded has a generator', () => {
  const source = new Source(1, newKnown());
  const tagAt = encodeCommand(BARE_HEADER, { type: 'tick' }).length - 1;
  const generated = TYPES.map((type) => encodeCommand(BARE_HEADER, generate(source, type))[tagAt]);
  const newest = encodeCommand(BARE_HEADER, { type: 'setMemoryLimit', limit: undefined });
  const exists = (tag: number): boolean => {
    try {
      return Boolean(decodeCommand(newest.with(tagAt, tag).subarray(0, tagAt + 1)));
    } catch (error) {
      return !String(error).includes('no command has the number');
    }
  };
  const tags = Array.from({ length: 256 }, (_, tag) => tag).filter(exists);
  assert.deepEqual(new Set(generated), new Set(tags));
});

test('[REG-120] the generators fill a command', () => {
  const source = new Source(1, newKnown());
  for (const type of ['put', 'txn', 'machine', 'putUser', 'acknowledgeNotices'] as const) {
    let longest = 0;
    for (let i = 0; i < 500 && longest < COMMAND_BYTES / 2; i++) {
      source.begin();
      longest = encodeCommand(BARE_HEADER, generate(source, type)).length;
    }
    assert.ok(longest >= COMMAND_BYTES / 2, type);
  }
});
