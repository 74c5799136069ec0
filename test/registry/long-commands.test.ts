/** Commands on many keys, which the registry executes in steps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import {
  encodeCommand,
  encodeBatch,
  RegistryStateMachine,
  type CommandHeader,
  type RegistryCommand,
  type Revision,
  type SessionId,
} from '../../src/registry/index.ts';

const KEYS = 1_500;
const HOUR_MS = 3_600_000;
const EMPTY = new Uint8Array(0);
const ONE = Uint8Array.of(1);
const HEADER: CommandHeader = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a' };

/** Two replicas: one applies each command at once, and the other in steps. */
class Replicas {
  readonly atOnce: RegistryStateMachine = new RegistryStateMachine();
  readonly inSteps: RegistryStateMachine = new RegistryStateMachine();
  time = 1_000;
  #index = 0;

  /** Returns the index of the command, and the number of its steps. */
  apply(command: RegistryCommand, session = 0): { readonly index: number; readonly steps: number } {
    const header = { session: session as SessionId, sequence: 0, acknowledged: 0, node: 'a' };
    const context = { index: ++this.#index, term: 1, time: this.time };
    const bytes = encodeCommand(header, command);
    const wanted = this.atOnce.apply(bytes, context);
    const { revision, counts } = this.inSteps.view;
    const applied = this.inSteps.applyInSteps(bytes, context, true);
    if (applied instanceof Uint8Array) {
      assert.deepEqual(applied, wanted);
      return { index: this.#index, steps: 0 };
    }
    for (let steps = 1; ; steps++) {
      assert.equal(this.inSteps.view.isWhole, false);
      assert.deepEqual([this.inSteps.view.revision, this.inSteps.view.counts], [revision, counts]);
      const since = this.inSteps.feed.eventsSince((revision + 1) as Revision, '', undefined, 1);
      assert.ok(since.type === 'compacted' || since.events.length === 0);
      const step = applied.next();
      if (step.done !== true) continue;
      assert.deepEqual(step.value, wanted);
      assert.equal(this.inSteps.view.isWhole, true);
      return { index: this.#index, steps };
    }
  }

  raise(): void {
    const context = { index: this.#index, term: 1, time: this.time };
    for (const machine of [this.atOnce, this.inSteps]) machine.levelRaised(NEWEST_LEVEL, context);
  }

  open(): number {
    const ask = { ttlMs: HOUR_MS, label: '', metadata: EMPTY, trapExits: true } as const;
    return this.apply({ type: 'openSession', ...ask }).index;
  }

  put(key: string, ttlMs = 0, session = 0): void {
    const ephemeral = session !== 0;
    this.apply({ type: 'put', key, value: ONE, ttlMs, ephemeral, lock: false }, session);
  }

  check(): void {
    const [one, other] = [this.atOnce, this.inSteps].map((machine) =>
      Buffer.concat([...machine.snapshotChunks()]),
    );
    assert.ok(one!.equals(other!), 'both replicas have the same state');
  }
}

/** Each function prepares the state, and returns the long-running command. */
const LONG: Readonly<Record<string, (replicas: Replicas) => RegistryCommand>> = {
  'keys that expire together': (replicas) => {
    for (let i = 0; i < KEYS; i++) replicas.put(`t/${i}`, HOUR_MS);
    replicas.time += HOUR_MS;
    return { type: 'tick' };
  },
  'the end of a session': (replicas) => {
    const session = replicas.open();
    // In another order than that of the keys.
    for (let i = 0; i < KEYS; i++) replicas.put(`e/${(i * 7) % KEYS}`, 0, session);
    return { type: 'closeSession', session: session as SessionId };
  },
  'a transaction that deletes a range': (replicas) => {
    for (let i = 0; i < KEYS; i++) replicas.put(`d/${i}`);
    const success = [{ type: 'deleteRange', start: 'd/', end: 'd0' }] as const;
    return { type: 'txn', compares: [], success, failure: [] };
  },
  'a dropped table': (replicas) => {
    const peer = replicas.open() as SessionId;
    replicas.apply({ type: 'openTable', table: 't', linked: false });
    const [table, key] = ['t', 'one'];
    replicas.apply({ type: 'tableStore', table, key, value: ONE, connect: undefined });
    for (let i = 0; i < KEYS; i++) {
      replicas.apply({ type: 'tableConnect', table, key, edge: 'monitor', peer });
    }
    return { type: 'dropTable', table: 't' };
  },
  'a dropped map': (replicas) => {
    const map = { map: 'm', created: 0 as Revision };
    const session = replicas.open();
    replicas.apply({ type: 'openMap', ...map, persist: true, prune: false }, session);
    for (let i = 0; i < KEYS; i++) {
      replicas.apply({ type: 'mapPut', ...map, key: `${i}`, value: ONE }, session);
    }
    return { type: 'dropMap', ...map };
  },
  'commands that share an entry': (replicas) => {
    replicas.raise();
    for (let i = 0; i < KEYS; i++) replicas.put(`d/${i}`);
    const success = [{ type: 'deleteRange', start: 'd/', end: 'd0' }] as const;
    const clear: RegistryCommand = { type: 'txn', compares: [], success, failure: [] };
    const commands = ['a', 'b', 'c'].map((key) => putOf(key));
    return batchOf([...commands, clear, ...commands]);
  },
};

function putOf(key: string): RegistryCommand {
  return { type: 'put', key, value: ONE, ttlMs: 0, ephemeral: false, lock: false };
}

function batchOf(commands: readonly RegistryCommand[]): RegistryCommand {
  return { type: 'joined', commands: commands.map((command) => encodeCommand(HEADER, command)) };
}

for (const [what, prepare] of Object.entries(LONG)) {
  test(`[NODE-81] ${what}: many steps, none of them visible`, () => {
    const replicas = new Replicas();
    const command = prepare(replicas);
    const { steps } = replicas.apply(command);
    assert.ok(steps >= KEYS, `${steps} steps`);
    replicas.check();
    replicas.put('after');
    replicas.check();
  });
}

test('[NODE-81] many short commands that share an entry pause, too', () => {
  const replicas = new Replicas();
  replicas.raise();
  const many = Array.from({ length: KEYS }, (_, i) => putOf(`k/${i}`));
  const { steps } = replicas.apply(batchOf(many));
  assert.ok(steps >= KEYS / 20, `${steps} steps`);
  replicas.check();
});

test('[SRV-52] an error after a pause is no rejection either', () => {
  const registry = new RegistryStateMachine();
  const context = { index: 1, term: 1, time: 1 };
  registry.levelRaised(NEWEST_LEVEL, context);
  const puts = Array.from({ length: 100 }, (_, i) => encodeCommand(HEADER, putOf(`k/${i}`)));
  const steps = registry.applyInSteps(encodeBatch(puts), context, true);
  assert.ok(!(steps instanceof Uint8Array));
  // Simulates any bug: a command finds an impossible state.
  Object.defineProperty(context, 'term', {
    get: () => {
      throw new TypeError('term of undefined');
    },
  });
  assert.throws(() => steps.next(), { name: 'HoldfastError', code: 'internal' });
});

test('a transaction takes steps if any of its parts may take long', () => {
  const replicas = new Replicas();
  replicas.raise();
  for (let i = 0; i < KEYS; i++) replicas.put(`k/${i}`);
  const range = { start: 'k/', end: 'k0' };
  const empty = { type: 'txn', compares: [], success: [], failure: [] } as const;
  const get = { type: 'get', key: 'k/1' } as const;
  const read = {
    type: 'range',
    ...range,
    limit: 0,
    keysOnly: true,
    revision: 0 as Revision,
  } as const;
  const absent = { target: 'version', operator: 'equal', operand: 0 } as const;
  const parts = [
    { success: [get] },
    { success: [get, read] },
    { success: [{ ...empty, success: [read] }] },
    { compares: [{ ...absent, start: 'k/1', end: 'k/1\0' }], failure: [read] },
    { compares: [{ ...absent, ...range }] },
  ];
  const areLong = parts.map((part) => replicas.apply({ ...empty, ...part }).steps > 0);
  assert.deepEqual(areLong, [false, true, true, true, true]);
});
