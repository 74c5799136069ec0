import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultLimits, type Revision, type SessionId } from '../../src/registry/index.ts';
import { RegistryState } from '../../src/registry/state.ts';
import type { Page } from '../../src/registry/store/key-version.ts';
import { MAX_PAGE_VALUE, PAGE_BYTES } from '../../src/registry/store/value-pages.ts';
import { applyCommand } from './apply-command.ts';
import { Rig, textOf } from './rig.ts';

/** The edges of the sizes that pages take, and three lengths of one size class. */
const LENGTHS = [1024, 1025, 4000, 4095, 4096, 4097, MAX_PAGE_VALUE, MAX_PAGE_VALUE + 1];
const HEADER = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a' };

function textFor(sequence: number, length: number): string {
  return Buffer.alloc(length, `${sequence}:`).toString();
}

/** Applies puts and deletes to a state that keeps one revision. */
class Keys {
  readonly state = new RegistryState({ ...defaultLimits, historyRevisions: 1 });
  #index = 0;

  put(key: string, value: Uint8Array): void {
    const command = { type: 'put', key, value, ttlMs: 0, ephemeral: false, lock: false } as const;
    applyCommand(this.state, { header: HEADER, command }, ++this.#index, 0);
  }

  delete(key: string): void {
    const command = { type: 'delete', key } as const;
    applyCommand(this.state, { header: HEADER, command }, ++this.#index, 0);
  }

  memoriesOf(keys: readonly string[]): Set<ArrayBufferLike> {
    const pageOf = (key: string): Page => this.state.store.find(key)!.live!.slab as Page;
    return new Set(keys.map((key) => pageOf(key).bytes.buffer));
  }
}

function named(prefix: string, length: number): string[] {
  return Array.from({ length }, (_, i) => `${prefix}${i}`);
}

test('[REG-27] values in pages stay the same when they move, in history and after restores', () => {
  let rig = new Rig({ historyRevisions: 40 });
  const expected = new Map<string, string>();
  let earlier = { revision: 0, values: new Map(expected) };
  const valuesAt = (revision: number): Map<string, string | undefined> =>
    new Map(rig.list('', revision).map(({ record }) => [record!.key, textOf(record)]));
  for (let i = 1; i <= 1500; i++) {
    const key = `key/${(i * i * 31 + i) % 127}`;
    if (i % 7 === 0) {
      rig.delete(key);
      expected.delete(key);
    } else {
      expected.set(key, textFor(i, LENGTHS[i % LENGTHS.length]!));
      rig.put(key, expected.get(key)!, { ttlMs: 1e9 });
      if (i % 5 === 0) rig.persist(key);
    }
    if (i % 100 === 80) earlier = { revision: rig.stats().revision, values: new Map(expected) };
    if (i % 100 !== 0) continue;
    if (i % 500 === 0) rig = rig.restored(rig.snapshot());
    assert.deepEqual(valuesAt(0), expected);
    assert.deepEqual(valuesAt(earlier.revision), earlier.values);
  }
});

test('[REG-27] scattered deletes free whole pages, which values of other sizes reuse', () => {
  const keys = new Keys();
  const all = named('a', 1024);
  for (const key of all) keys.put(key, new Uint8Array(4096));
  const before = keys.memoriesOf(all);
  assert.equal(before.size * PAGE_BYTES, 1024 * 4096);
  const staying = all.filter((_, i) => i % 10 === 0);
  for (const key of all) if (!staying.includes(key)) keys.delete(key);
  assert.equal(keys.memoriesOf(staying).size, 2);

  const others = named('b', 400);
  for (const key of others) keys.put(key, new Uint8Array(8192));
  assert.ok([...keys.memoriesOf(others)].every((memory) => before.has(memory)));
});

test('[REG-27] a lent version keeps its value when its slot is reused', () => {
  const keys = new Keys();
  keys.put('k', Buffer.from(textFor(0, 2000)));
  const lent = keys.state.store.find('k')!.at(1 as Revision)!;
  lent.isBorrowed = true;
  for (let i = 1; i < 10; i++) keys.put('k', Buffer.from(textFor(i, 2000)));
  assert.equal(lent.slab, undefined);
  assert.equal(textOf(lent), textFor(0, 2000));
});

test('V8 counts the memory of 80 MiB of pages at most', () => {
  const keys = new Keys();
  const all = named('a', 5200);
  const value = Buffer.from(textFor(1, MAX_PAGE_VALUE));
  for (const key of all) keys.put(key, value);
  const counted = [...keys.memoriesOf(all)].filter((memory) => memory instanceof ArrayBuffer);
  assert.equal(counted.length * PAGE_BYTES, 80 * 1024 * 1024);
  assert.ok(value.equals(keys.state.store.find(all.at(-1)!)!.live!.value));
});
