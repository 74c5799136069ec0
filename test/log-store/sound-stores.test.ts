/** Stores that lack nothing are opened, whatever happened to their directory. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { findLogDamage } from '../../adapters/level/log-check.ts';
import { decompressSnappy } from '../../adapters/level/snappy.ts';
import { assertLog, entries } from '../../src/log-store/conformance/rig.ts';
import { createLevel } from './stores.ts';
import { withRig } from './with-rig.ts';

test('[LOG-31] level: a database that was compressed or repaired elsewhere is read', async () => {
  await withRig(createLevel, async (rig, directory) => {
    const store = await rig.open(directory);
    await store.storeEntries(entries(1, 300));
    await store.close();
    const repaired = rig.directory();
    cpSync(directory, repaired, { recursive: true });
    const db = new ClassicLevel(join(directory, 'log'));
    await db.open();
    await db.compactRange('\0', '\xff');
    await db.close();
    await assertLog(await rig.open(directory), entries(1, 300));
    await ClassicLevel.repair(join(repaired, 'log'));
    await assertLog(await rig.open(repaired), entries(1, 300));
  });
});

test('[LOG-31] level: a deleted log file that reappears after a crash is ignored', async () => {
  await withRig(createLevel, async (rig, directory) => {
    const path = join(directory, 'log');
    const store = await rig.open(directory);
    await store.storeEntries(entries(1, 5));
    const [old] = readdirSync(path).filter((name) => name.endsWith('.log'));
    const bytes = readFileSync(join(path, old!));
    await store.close();
    await (await rig.open(directory)).close();
    assert.ok(!readdirSync(path).includes(old!), 'LevelDB has deleted it');
    bytes[20]! ^= 1;
    writeFileSync(join(path, old!), bytes);
    await assertLog(await rig.open(directory), entries(1, 5));
  });
});

test('[LOG-31] level: log files are read in the order of their numbers', async () => {
  await withRig(createLevel, async (rig, directory) => {
    const store = await rig.open(directory);
    await store.storeEntries(entries(1, 5));
    const path = join(directory, 'log');
    const [name] = readdirSync(path).filter((one) => one.endsWith('.log'));
    const whole = readFileSync(join(path, name!));
    const logs = rig.directory();
    const torn = whole.subarray(0, whole.length - 3);
    writeFileSync(join(logs, '999999.log'), whole);
    writeFileSync(join(logs, '1000000.log'), torn);
    assert.equal(findLogDamage(logs), undefined, 'the newest write was torn');
    writeFileSync(join(logs, '999999.log'), torn);
    writeFileSync(join(logs, '1000000.log'), whole);
    assert.equal(findLogDamage(logs)?.code, 'corrupt-data', 'later writes follow the torn one');
  });
});

function block(hex: string): string {
  return decompressSnappy(Buffer.from(hex, 'hex')).toString();
}

test('[LOG-31] Snappy: literals, and copies that overlap their own output', () => {
  assert.equal(block('0308616263'), 'abc');
  // "ab", then a copy of 8 bytes from 2 bytes before.
  assert.equal(block('0a0461621102'), 'ababababab');
  for (const broken of ['0308', '05086162630105', '0308616264ff']) {
    assert.throws(() => block(broken), RangeError);
  }
});
