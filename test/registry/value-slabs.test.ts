import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultLimits, type Revision, type SessionId } from '../../src/registry/index.ts';
import { bytesOf, KeyVersion, Page, SlabValue } from '../../src/registry/store/key-version.ts';
import { RegistryState } from '../../src/registry/state.ts';
import { MAX_SLAB_VALUE, SLAB_BYTES, ValueSlabs } from '../../src/registry/store/value-slabs.ts';
import { EXCLUSIVE } from '../../src/registry/store/lock-queue-entry.ts';
import { rejected, Rig } from './rig.ts';
import { applyCommand } from './apply-command.ts';

const KEYS = 2_000;
const PUTS = 40_000;
const LIMITS = { ...defaultLimits, historyRevisions: 500 };

/** Texts of 0 to 400 bytes, and sometimes more, that differ for each put. */
function valueOf(sequence: number): string {
  const length = sequence % 97 === 0 ? 2_000 : (sequence * 31) % 400;
  return `${sequence}:`.repeat(1 + length / 6).slice(0, length);
}

/** A registry after many puts, and its expected contents. `keyOf`: the key of each put. */
function lived(keyOf: (sequence: number) => number): [RegistryState, Map<string, string>] {
  const state = new RegistryState(LIMITS);
  const expected = new Map<string, string>();
  const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a' };
  const fixed = { ttlMs: 0, ephemeral: false, lock: false };
  for (let i = 1; i <= PUTS; i++) {
    const key = `key/${keyOf(i)}`;
    const value = valueOf(i);
    if (i % 11 === 0) {
      applyCommand(state, { header, command: { type: 'delete', key } }, i, i);
      expected.delete(key);
    } else {
      const command = { type: 'put', key, value: Buffer.from(value), ...fixed } as const;
      applyCommand(state, { header, command }, i, i);
      expected.set(key, value);
    }
  }
  return [state, expected];
}

const PATTERNS: readonly (readonly [string, (sequence: number) => number])[] = [
  ['all keys alike', (i) => (i * 7919) % KEYS],
  // Long-lived values among many short-lived ones.
  ['a few keys again and again', (i) => (i % 10 === 0 ? (i * 7919) % KEYS : i % 20)],
  ['each key once in a while', (i) => Math.floor(i / 20) % KEYS],
];

for (const [name, keyOf] of PATTERNS) {
  test(`[REG-27] values stay the same when they are moved: ${name}`, () => {
    const [state, expected] = lived(keyOf);
    const slabs = new Set<unknown>();
    let slabBytes = 0;
    let valueBytes = 0;
    for (let i = 0; i < KEYS; i++) {
      const live = state.store.find(`key/${i}`)?.live;
      const found = live === undefined ? undefined : Buffer.from(live.value).toString();
      assert.equal(found, expected.get(`key/${i}`), `key/${i}`);
      if (!(live?.stored instanceof SlabValue) || live.slab instanceof Page) continue;
      const { slab, length } = live.stored;
      valueBytes += length;
      if (!slabs.has(slab)) slabBytes += slab.bytes.length;
      slabs.add(slab);
    }
    assert.ok(valueBytes > 30_000, `${valueBytes} bytes of values share memory`);
    // History, the two slabs being filled, and half of each of the others.
    const most = 2 * valueBytes + LIMITS.historyRevisions * 400 + 3 * 65_536;
    assert.ok(slabBytes <= most, `${slabBytes} bytes are kept for ${valueBytes}, of ${most}`);
  });
}

test('[REG-27] values are right after persist has stored them again', () => {
  const rig = new Rig({ historyRevisions: 5 });
  const waiting: string[] = [];
  let kept = 0;
  for (let i = 1; i < 3500; i++) {
    const isKept = i % 3 === 0;
    const key = isKept ? `kept/${kept++}` : `other/${i % 7}`;
    rig.put(key, String.fromCharCode(97 + (i % 26)).repeat(1000), { ttlMs: 1e9 });
    if (isKept) waiting.push(key);
    else rig.persist(key);
    if (waiting.length === 100) for (const one of waiting.splice(0, 60)) rig.persist(one);
  }
  for (let i = 0; i < kept; i++) {
    const expected = String.fromCharCode(97 + ((3 * (i + 1)) % 26)).repeat(1000);
    assert.equal(Buffer.from(rig.get(`kept/${i}`)!.value).toString(), expected);
  }
});

test('[REG-27] a kept result keeps its own value, not the rest of the slab', () => {
  const state = new RegistryState({ ...LIMITS, historyRevisions: 3 });
  const nobody = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a' };
  const asked = { ttlMs: 1e6, label: '', metadata: new Uint8Array(0), trapExits: false };
  applyCommand(state, { header: nobody, command: { type: 'openSession', ...asked } }, 1, 1);
  const fixed = { ttlMs: 0, ephemeral: false, lock: false };
  const put = (index: number, text: string, sequence: number): void => {
    const header = {
      ...nobody,
      session: sequence === 0 ? nobody.session : (1 as SessionId),
      sequence,
    };
    const command = { type: 'put', key: 'k', value: Buffer.from(text), ...fixed } as const;
    applyCommand(state, { header, command }, index, index);
  };
  put(2, 'asked for again', 1);
  for (let i = 3; i < 20; i++) put(i, 'newer', 0);
  const [result] = [...state.store.sessions.get(1 as SessionId)!.window.results()];
  assert.ok(result?.[1].type === 'key');
  const record = result[1].view.record as NonNullable<
    ReturnType<typeof state.store.find>
  >['latest'];
  assert.ok(!(record.stored instanceof SlabValue));
  assert.equal(Buffer.from(bytesOf(record.stored)).toString(), 'asked for again');
});

test('[REG-27] empty values take no space in a slab, which they would never fill', () => {
  const state = new RegistryState(LIMITS);
  assert.ok(!(state.store.values.store(new Uint8Array(0)) instanceof SlabValue));
  assert.ok(state.store.values.store(new Uint8Array(1)) instanceof SlabValue);
});

/** A version outside any store, with a value of 1,000 bytes. */
function versionOf(slabs: ValueSlabs, sequence: number): KeyVersion {
  const stored = slabs.store(Buffer.from(`${sequence}`.padEnd(1000, '.')));
  const revision = sequence as Revision;
  const nobody = 0 as SessionId;
  const key = `${sequence}`;
  const version = new KeyVersion();
  return version.become(key, stored, revision, revision, 1, nobody, undefined, '', 0, undefined);
}

/** Releases a version that was replaced and has left history. */
function drop(slabs: ValueSlabs, version: KeyVersion): void {
  version.isLatest = false;
  slabs.passed(version);
  slabs.dropped(version);
}

test('[REG-27] memory is reused, and old versions never show new values', () => {
  const slabs = new ValueSlabs();
  const memories = new Set<ArrayBufferLike>();
  const gone: KeyVersion[] = [];
  for (let sequence = 1; sequence <= 2000; sequence++) {
    const version = versionOf(slabs, sequence);
    memories.add(version.slab!.bytes.buffer);
    drop(slabs, version);
    gone.push(version);
  }
  assert.ok(memories.size <= 3, `${memories.size} slabs for one value at a time`);
  assert.throws(() => gone[0]!.value, /a value that is wanted is there/);
});

test('[REG-27] dropping a version twice throws before its memory is reused', () => {
  const slabs = new ValueSlabs();
  const versions = Array.from({ length: 100 }, (_, i) => versionOf(slabs, i + 1));
  for (const version of versions) {
    version.isLatest = false;
    slabs.passed(version);
  }
  const twice = (): void => {
    for (const version of versions) for (let i = 0; i < 2; i++) slabs.dropped(version);
  };
  assert.throws(twice, /values are dropped once/);
});

function memoriesOf(versions: readonly KeyVersion[]): Set<ArrayBufferLike> {
  return new Set(versions.map(({ slab }) => slab!.bytes.buffer));
}

test('V8 counts the memory of 32 MiB of slabs at most', () => {
  const slabs = new ValueSlabs();
  const value = new Uint8Array(MAX_SLAB_VALUE);
  const memories = new Set<ArrayBufferLike>();
  while (memories.size < 600) {
    const stored = slabs.store(value);
    assert.ok(stored instanceof SlabValue);
    memories.add(stored.slab.bytes.buffer);
  }
  const counted = [...memories].filter((memory) => memory instanceof ArrayBuffer);
  assert.equal(counted.length * SLAB_BYTES, 32 * 1024 * 1024);
});

test('[REG-27] as many empty slabs are kept as are in use', () => {
  const slabs = new ValueSlabs();
  const fill = (): KeyVersion[] => Array.from({ length: 10_000 }, (_, i) => versionOf(slabs, i));
  const staying = fill();
  const burst = fill();
  const before = memoriesOf(burst);
  for (const version of burst) drop(slabs, version);
  const second = fill();
  const again = memoriesOf(second);
  const known = [...again].filter((memory) => before.has(memory)).length;
  assert.ok(known >= again.size - 2, `${known} of ${again.size} are used again`);

  for (const version of [...staying, ...second]) drop(slabs, version);
  const all = new Set([...memoriesOf(staying), ...again]);
  const kept = [...memoriesOf(fill())].filter((memory) => all.has(memory)).length;
  assert.ok(kept <= 66, `${kept} were kept though none was in use`);
});

for (const [what, change] of [
  [
    'for their delay',
    (rig: Rig, id: SessionId) => void rig.do({ type: 'expireSessions', sessions: [id] }),
  ],
  ['at a new level', (rig: Rig) => rig.raise()],
] as const) {
  test(`[REG-27] values of restored locks, stored again ${what}, are dropped once each`, () => {
    const before = new Rig({ historyRevisions: 10 });
    const session = before.open();
    for (const name of ['x', 'y', 'z']) {
      before.token(name, session, { ...EXCLUSIVE, delayMs: 5_000 });
    }
    const rig = before.restored(before.snapshot());
    change(rig, session);
    assert.equal(rejected(rig.lock('x', rig.open(), false), 'locked').includes('x'), true);
    for (let i = 0; i < 5_000; i++) rig.put('k', 'v'.repeat(200));
    assert.equal(rig.view('k').record?.version, 5_000);
  });
}
