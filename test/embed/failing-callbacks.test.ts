/** No callback of a program ends its process or its node, however the callback fails. */
import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { existsSync, mkdtempSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { messageOf } from '../../src/base/index.ts';
import * as hf from '../../src/index.ts';
import { callGuarded } from '../../src/system/index.ts';
import { until } from '../support/until.ts';

/** A callback that fails. It stands in for callbacks of every type. */
type Failing = () => never;
/** Hands `fail` to the product, and causes a call of it. */
type Use = (fail: Failing, called: () => Promise<void>) => Promise<unknown>;

function throwing(): never {
  throw new Error('from a getter');
}

/** Any attempt to describe this value throws in turn. */
const HOSTILE: unknown = new Proxy({}, { get: throwing });
const FAILURES: readonly (() => unknown)[] = [
  () => {
    throw HOSTILE;
  },
  () => {
    throw Object.defineProperty(new TypeError('without a stack'), 'stack', { get: throwing });
  },
  () => {
    throw undefined;
  },
  () => Promise.reject(new Error('planted')),
];

const directory = mkdtempSync(join(tmpdir(), 'holdfast-callbacks-'));
const warnings: string[] = [];
// In a hook, since other files may share this process.
before(
  () =>
    void process
      .removeAllListeners('warning')
      .on('warning', ({ message }) => warnings.push(message)),
);

/** The failing callback of the current row, by the name of its hook in `mails` or the node. */
const planted = new Map<string, Failing>();
function unlessPlanted<T>(place: string, usual: () => T): T {
  return (planted.get(place) ?? usual)();
}

const mails = hf.defineStateMachine({
  name: 'mails',
  command: {
    '~standard': {
      version: 1,
      vendor: 'test',
      validate: (value) => unlessPlanted('schema', () => ({ value: value as string })),
    },
  } satisfies hf.StandardSchema<string, string>,
  codec: {
    encode: (text) => unlessPlanted('encode', () => hf.codecs.text.encode(text)),
    decode: (bytes) => unlessPlanted('decode', () => hf.codecs.text.decode(bytes)),
  },
  needs: () => unlessPlanted('needs', () => 1),
  effect: hf.ofType<string>(),
  state: () => ({}),
  apply(_, text, { effect }) {
    if (text === 'mail') effect(text);
    return null;
  },
  query: () => unlessPlanted('query', () => null),
});

const place = { id: 'a', listen: '127.0.0.1:0' };
const node = await hf.Holdfast.start({
  ...place,
  store: new hf.MemoryLogStore(),
  machines: { mails },
  log: () => unlessPlanted('log', () => undefined),
});
const { registry } = node;
const machine = node.machine(mails);
await registry.access.addUser('ada', { password: 'secret' });
after(async () => {
  await node.stop();
  rmSync(directory, { recursive: true, force: true });
});

let names = 0;
const newName = (): string => `name-${names++}`;
/** For calls that may pass the error on to their caller. */
const settled = (call: Promise<unknown>): Promise<unknown> => call.catch(() => undefined);

/** `assert.rejects` would read properties of the error. */
async function rejects(call: Promise<unknown>): Promise<void> {
  const [{ status }] = await Promise.allSettled([call]);
  assert.equal(status, 'rejected');
}

const plantedIn =
  (name: string, act: () => Promise<unknown>): Use =>
  async (fail, called) => {
    planted.set(name, fail);
    await act();
    await called();
    planted.clear();
  };

/** The handler's first call is `first`, if given. The effect has to be handled all the same. */
async function handleMail(
  first: (() => unknown) | undefined,
  options: hf.EffectOptions<string>,
): Promise<void> {
  const ending = new AbortController();
  const handler: hf.EffectHandler<string> = (_, { attempt }) =>
    attempt === 1 && first !== undefined ? first() : ending.abort();
  await machine.propose('mail');
  await machine.effects(handler, { ...options, signal: ending.signal });
  assert.deepEqual(await machine.pendingEffects(), []);
}

/** Writes to a map with these rules, and reads a value that was stored without them. */
async function useMap(rules: object, called: () => Promise<void>): Promise<void> {
  const name = newName();
  const map = await registry.map(name, rules);
  await settled(map.put('own', 1));
  await registry.rawMap(name).put('other', '"text"');
  await called();
  await registry.rawMap(name).remove('other');
  await registry.rawMap(name).put('last', '2');
  const isSeen = (): boolean => map.has('last');
  await until('the failure is reported', isSeen);
  await map.detach();
}

const onChannel =
  (name: string, act: () => Promise<unknown>): Use =>
  async (fail) => {
    const seen: unknown[] = [];
    const next = (message: unknown, channel: unknown): void => void seen.push([message, channel]);
    for (const subscriber of [fail, next]) subscribe(name, subscriber);
    await act();
    for (const subscriber of [fail, next]) unsubscribe(name, subscriber);
    assert.notEqual(seen.length, 0, 'the next subscriber is called');
  };

/** Runs a node with a `StateMachine` that has these members, and checks that it keeps applying. */
async function* noChunks(): AsyncGenerator<Uint8Array> {}

async function useOwnMachine(members: object, called: () => Promise<void>): Promise<void> {
  const stateMachine: hf.StateMachine = {
    apply: (command) => command.slice(),
    query: (request) => request,
    snapshot: noChunks,
    restore: () => Promise.resolve(),
    ...members,
  };
  const own = await hf.Holdfast.start({ ...place, store: new hf.MemoryLogStore(), stateMachine });
  const command = Uint8Array.of(1);
  // The node adapts the size of its batches, so one round may not cause a batch.
  for (let round = 0; round < 5; round++) {
    const proposals = Array.from({ length: 8 }, () => own.propose(command));
    await Promise.allSettled([...proposals, own.query(command)]);
  }
  await Promise.allSettled([own.saveSnapshot()]);
  assert.deepEqual([...(await own.propose(command))], [1]);
  await own.stop();
  assert.equal(await own.stopped, undefined);
  await called();
}

const ofMachine =
  (method: keyof hf.StateMachine): Use =>
  (fail, called) =>
    useOwnMachine({ [method]: fail }, called);
const ofLeader =
  (method: keyof hf.LeaderSide): Use =>
  (fail, called) => {
    const idle = { elected() {}, deposed() {}, due() {}, query: (request: unknown) => request };
    return useOwnMachine({ leaderSide: { ...idle, [method]: fail } }, called);
  };

function openFiles(): readonly string[] {
  const links = readdirSync('/proc/self/fd').map((name) => `/proc/self/fd/${name}`);
  // The descriptor that listed them is closed by now.
  return links.filter((link) => existsSync(link)).map((link) => readlinkSync(link));
}

const put = (): Promise<unknown> => registry.put('key', 'value');
const propose = (): Promise<unknown> => settled(machine.propose('text'));
const mail = (): Promise<void> => handleMail(undefined, {});
const { json } = hf.codecs;

const CALLBACKS: Readonly<Record<string, Use>> = {
  log: plantedIn('log', async () => {
    await using client = await hf.connect({ endpoints: [node.address] });
    await client.registry.limits.set({ maxTxnOps: 1_000 + names++ });
  }),
  'the handler of effects': (fail) => handleMail(fail, {}),
  'onError of effects': (fail) => handleMail(throwing, { onError: fail }),
  'the schema of commands': plantedIn('schema', propose),
  'encode of commands': plantedIn('encode', propose),
  'decode of commands': plantedIn('decode', propose),
  needs: plantedIn('needs', propose),
  'query of a definition': plantedIn('query', () => settled(machine.query())),
  'state of a definition': async (fail) => {
    const machines = { m: hf.defineStateMachine({ name: 'm', state: fail, apply: () => null }) };
    const audit = join(directory, newName());
    await rejects(hf.Holdfast.start({ ...place, store: new hf.MemoryLogStore(), machines, audit }));
    if (process.platform === 'linux') assert.ok(!openFiles().includes(audit));
  },
  'onInvalid of a map': (fail, called) => useMap({ schema: z.number(), onInvalid: fail }, called),
  'validate of a map': (fail, called) => useMap({ validate: fail }, called),
  'encode of a map': (fail, called) => useMap({ codec: { ...json, encode: fail } }, called),
  'decode of a map': (fail, called) => useMap({ codec: { ...json, decode: fail } }, called),
  'a getter of a decoded value': (fail, called) => {
    const get = (): unknown => void settled(Promise.resolve(fail()));
    const decode = (): object => Object.defineProperty({}, 'a', { get, enumerable: true });
    return useMap({ codec: { ...json, decode } }, called);
  },
  'encode of a typed registry': (fail) =>
    rejects(registry.as({ ...json, encode: fail }).put('key', 1)),
  password: async (fail) => {
    let calls = 0;
    const password = (): string => (calls++ === 0 ? fail() : 'secret');
    const login = { user: 'ada', password, requestTimeout: '30s' };
    await using client = await hf.connect({ endpoints: [node.address], ...login });
    assert.equal((await client.registry.access.whoami()).user, 'ada');
  },
  'the body of withLock': async (fail) => {
    await rejects(registry.withLock('lock', {}, fail));
    assert.deepEqual(await registry.lockQueue('lock'), []);
  },
  'onProgress of verify': async (fail) => {
    await settled(node.verify({ onProgress: fail }));
    assert.equal((await node.verify({ quick: true })).diverged, false);
  },
  'onProgress of saveBackup': async (fail) => {
    await settled(hf.saveBackup(node.backup(), join(directory, newName()), { onProgress: fail }));
    assert.ok(readdirSync(directory).every((name) => !name.endsWith('.part')));
  },
  'a subscriber of call:start': onChannel('holdfast:call:start', put),
  'a subscriber of call:end': onChannel('holdfast:call:end', put),
  'a subscriber of command:received': onChannel('holdfast:command:received', put),
  'a subscriber of command:appended': onChannel('holdfast:command:appended', put),
  'a subscriber of command:committed': onChannel('holdfast:command:committed', put),
  'a subscriber of effect:start': onChannel('holdfast:effect:start', () =>
    handleMail(throwing, {}),
  ),
  'a subscriber of effect:end': onChannel('holdfast:effect:end', mail),
  'query of a StateMachine': ofMachine('query'),
  'snapshot of a StateMachine': (fail, called) => {
    // Commands wait for the first snapshot, so only the later ones fail.
    let calls = 0;
    return useOwnMachine({ snapshot: () => (calls++ === 0 ? noChunks() : fail()) }, called);
  },
  'readAhead of a StateMachine': ofMachine('readAhead'),
  'applyBatch of a StateMachine': ofMachine('applyBatch'),
  'opening of a LeaderSide': ofLeader('opening'),
  'elected of a LeaderSide': ofLeader('elected'),
  'deposed of a LeaderSide': ofLeader('deposed'),
  'due of a LeaderSide': ofLeader('due'),
};

// The test runner fails a test during which an exception is uncaught or a rejection unhandled.
for (const [name, use] of Object.entries(CALLBACKS)) {
  test(`[API-560] the process and the node go on when ${name} throws or rejects`, async () => {
    for (const failure of FAILURES) {
      let calls = 0;
      const fail = (): never => {
        calls += 1;
        return failure() as never;
      };
      await use(fail, async () => {
        for (let waitedMs = 0; waitedMs < 5_000; waitedMs++) {
          if (calls > 0) return;
          await sleep(1);
        }
      });
      assert.notEqual(calls, 0, 'the callback is called');
      await nextTurn();
    }
    await put();
  });
}

test('[API-560] an error that no caller receives becomes one warning', async () => {
  for (const [at, failure] of FAILURES.entries()) {
    for (let i = 0; i < 2; i++) callGuarded(`callback ${at}`, failure);
  }
  await nextTurn();
  assert.deepEqual(
    warnings.filter((text) => text.startsWith('callback ')),
    [
      `callback 0 has failed: ${messageOf(HOSTILE)}`,
      'callback 1 has failed: without a stack',
      'callback 2 has failed: undefined',
      'callback 3 has failed: planted',
    ],
  );
});
