/**
 * Two registries differ only in what one user may not see. That user must not be able to
 * distinguish them. Hidden writes keep their revisions and log indexes equal, so responses are
 * compared whole.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  decodeQueryResponse,
  decodeQuery,
  encodeEvents,
  encodeLeaseQuery,
  encodeQuery,
  authorize,
  NODE,
  readRange,
  withLeaseLogin,
  type KeyRange,
  type RegistryCommand,
  type RegistryQuery,
  type Revision,
} from '../../src/registry/index.ts';
import { UnknownQueryError } from '../../src/registry/schema/codec/query.ts';
import { COMMANDS } from './permission-tables.ts';
import {
  commandOn,
  everyQuery,
  GRANTS,
  HIDDEN,
  leaseQuery,
  NAMES,
  range,
  SESSIONS,
  UNREADABLE,
  value,
  VISIBLE,
} from './observer-requests.ts';
import { bytes, resultOf } from './rig.ts';
import { RightsRig } from './rights-rig.ts';

const RUNS = process.env['HOLDFAST_LONG'] === undefined ? 20 : 300;
const OWN = SESSIONS.at(-1)!;
const ANY = 0 as Revision;

class World extends RightsRig {
  readonly login: number;

  /** `secret` is in all that describes the sessions of other users. */
  constructor(secret: string) {
    super();
    this.login = this.userWith('observer', GRANTS);
    const other = this.userWith(`user ${secret}`, [
      { ...GRANTS[0]!, start: secret, end: undefined },
    ]);
    this.closed();
    while (this.index < SESSIONS[0]! - 1) this.tick();
    for (const id of SESSIONS) {
      const [login, text] = id === OWN ? [this.login, 'own'] : [other, secret];
      assert.equal(resultOf(this.do(opening(text), { login }), 'session').session, id);
    }
    this.machine.leaderSide.elected(this.time);
  }

  responseTo(query: RegistryQuery): unknown {
    const result = decodeQueryResponse(this.machine.query(encodeQuery(query), this.login));
    // The totals are public: `/metrics` has them.
    if (result.type === 'stats') return { ...result.stats, keys: 0, sessions: 0 };
    // These two are the revision of the last change of permissions, and a log index.
    if (result.type !== 'rights') return result;
    return { ...result, rights: { ...result.rights, at: 0, lastId: 0 } };
  }

  /** What a watch of the range would send from the beginning, or why it is rejected. */
  watched(keys: KeyRange): unknown {
    const required = readRange(keys, {
      isOpen: (id) => this.machine.view.openedWith(id) !== undefined,
    });
    const rejection = authorize(this.rights, this.login, required);
    return rejection ?? encodeEvents(this.events(1, keys.start, keys.end));
  }

  catchUpWith(other: World): void {
    while (this.machine.view.revision < other.machine.view.revision) this.put('padding', '');
  }
}

function opening(text: string): RegistryCommand {
  const described = { label: text, metadata: bytes(text) };
  return { type: 'openSession', ttlMs: 600_000, trapExits: true, ...described };
}

const foreign = fc.constantFrom(...SESSIONS.slice(0, -1));
const secret = fc.constantFrom('a', 'b', 'c');

const hiddenCommand: fc.Arbitrary<RegistryCommand> = fc.oneof(
  { weight: 6, arbitrary: commandOn(HIDDEN) },
  secret.map(opening),
  secret.map((name): RegistryCommand => {
    const user = { id: 0, name, roles: [], maxSessions: 0, writesPerSecond: 0 };
    return { type: 'putUser', at: ANY, user };
  }),
  secret.map((name): RegistryCommand => {
    const role = { id: 0, name, powers: [], auditsReads: false, grants: GRANTS };
    return { type: 'putRole', at: ANY, role };
  }),
  fc.nat(3).map((maxKeys): RegistryCommand => {
    return { type: 'putQuota', at: ANY, quota: { prefix: 'pay/', maxKeys, maxBytes: 0 } };
  }),
);

/** One command of each type, with names that the user may not use. */
const listedCommand = fc.constantFrom(
  ...Object.values(COMMANDS)
    .flat()
    // Only nodes propose these, and the user's own session has to stay.
    .filter(([, permission]: readonly unknown[]) => permission !== 'admin')
    .map(([command]) => command),
);

const step = fc.record({
  by: foreign,
  /** The commands of other users, for each world its own. */
  hidden: fc.tuple(hiddenCommand, hiddenCommand),
  unreadable: fc.tuple(fc.constantFrom(...UNREADABLE), value, value),
  /** A command of another user that the observer may see. */
  visible: commandOn(VISIBLE),
  own: fc.oneof(commandOn(VISIBLE), commandOn(NAMES), listedCommand),
  queries: everyQuery,
  leases: leaseQuery,
  watched: range,
});

type Step = typeof step extends fc.Arbitrary<infer One> ? One : never;

function diverge(worlds: readonly [World, World], { by, hidden, unreadable }: Step): void {
  const [key, ...values] = unreadable;
  worlds.forEach((world, i) => {
    world.time += 100;
    // Keys that expire do so in revisions that the next commands must not shift.
    world.tick();
    world.do(hidden[i]!, { session: by, login: NODE });
  });
  const [left, right] = worlds;
  left.catchUpWith(right);
  right.catchUpWith(left);
  left.index = right.index = Math.max(left.index, right.index);
  worlds.forEach((world, i) => {
    world.do({ type: 'put', key, value: values[i]!, ttlMs: 0, ephemeral: false, lock: false });
  });
}

function run(steps: readonly Step[]): void {
  const worlds = [new World('a'), new World('b')] as const;
  const same = (what: unknown, respond: (world: World) => unknown): void => {
    assert.deepEqual(respond(worlds[0]), respond(worlds[1]), fc.stringify(what));
  };
  for (const one of steps) {
    diverge(worlds, one);
    const { by, visible, own, queries, leases, watched } = one;
    for (const world of worlds) world.do(visible, { session: by });
    same(own, (world) => world.do(own, { session: OWN, login: world.login }));
    for (const query of queries) same(query, (world) => world.responseTo(query));
    same(watched, (world) => world.watched(watched));
    same(leases, ({ machine, login, time }) => {
      return machine.leaderSide.query(withLeaseLogin(login, encodeLeaseQuery(leases)), time);
    });
  }
}

test('[SM-155] no response to a user depends on what the user may not see', async () => {
  await fc.assert(fc.property(fc.array(step, { minLength: 5, maxLength: 20 }), run), {
    numRuns: RUNS,
  });
});

test('[SM-155] every query that can be decoded has a generator', async () => {
  const encoded = (await fc.sample(everyQuery, { seed: 1, numRuns: 20 })).flat().map(encodeQuery);
  const exists = (tag: number): boolean => {
    try {
      return Boolean(decodeQuery(Uint8Array.of(encoded[0]![0]!, tag)));
    } catch (error) {
      return !(error instanceof UnknownQueryError);
    }
  };
  const tags = Array.from({ length: 256 }, (_, tag) => tag).filter(exists);
  assert.deepEqual(new Set(encoded.map((query) => query[1])), new Set(tags));
});
