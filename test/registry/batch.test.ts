import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  decodeResult,
  encodeCommand,
  encodeBatch,
  splitResults,
  useOfCommand,
  type CommandHeader,
  type RegistryCommand,
  type RegistryResult,
  type SessionId,
} from '../../src/registry/index.ts';
import { everyLog } from './generate.ts';
import { bytes, NONE, Rig, resultOf } from './rig.ts';

const HEADER: CommandHeader = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a' };

function put(key: string, text = 'v'): RegistryCommand {
  return { type: 'put', key, value: bytes(text), ttlMs: 0, ephemeral: false, lock: false };
}

function batch(rig: Rig, commands: readonly RegistryCommand[]): RegistryResult[] {
  const encoded = commands.map((command) => encodeCommand(HEADER, command));
  const results = splitResults(rig.applyBytes(encodeBatch(encoded)), commands.length);
  return results.map((result, i) => decodeResult(result, { command: commands[i]!, node: 'a' }));
}

const OPEN: RegistryCommand = {
  type: 'openSession',
  ttlMs: 1000,
  label: '',
  metadata: NONE,
  trapExits: false,
};

/** Splits a log into batches of these lengths, and at commands that cannot be batched. */
function* partsOf(log: readonly Uint8Array[], lengths: readonly number[]): Generator<Uint8Array[]> {
  let part: Uint8Array[] = [];
  let parts = 0;
  for (const command of log) {
    const joins = useOfCommand(encodeBatch([command])) === 'passed';
    if (part.length > 0 && (!joins || part.length >= lengths[parts % lengths.length]!)) {
      parts++;
      yield part;
      part = [];
    }
    if (joins) part.push(command);
    else yield [command];
  }
  yield part;
}

test('[REG-86] batched commands do what they do one after another', async () => {
  const lengths = fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 1, maxLength: 5 });
  let most = 0;
  await fc.assert(
    fc.property(everyLog(80), lengths, (log, sizes) => {
      const [together, alone] = [new Rig(), new Rig()];
      for (const rig of [together, alone]) rig.raise();
      const commands = log.map(({ header, command }) => encodeCommand(header, command));
      for (const part of partsOf(commands, sizes)) {
        most = Math.max(most, part.length);
        const batchResults =
          part.length === 1
            ? [together.applyBytes(part[0]!)]
            : splitResults(together.applyBytes(encodeBatch(part)), part.length);
        const results = part.map((command) => {
          alone.index = together.index - 1;
          return alone.applyBytes(command);
        });
        assert.deepEqual(batchResults.map(hex), results.map(hex));
        for (const rig of [together, alone]) rig.time += 7;
      }
      assert.deepEqual(together.snapshot(), alone.snapshot());
    }),
    { numRuns: 60 },
  );
  assert.ok(most > 4);
});

function hex(result: Uint8Array): string {
  return Buffer.from(result).toString('hex');
}

test('[REG-86] one of them may fail, and the others go on', () => {
  const rig = new Rig();
  rig.raise();
  const [first, rejected, last] = batch(rig, [put('a'), put(''), put('b')]);
  assert.equal(resultOf(rejected!, 'error').code, 'invalid-key');
  assert.equal(resultOf(last!, 'key').revision, resultOf(first!, 'key').revision + 1);
});

test('[REG-86] a rejection comes at once, even with no space for other results', () => {
  const rig = new Rig();
  rig.raise();
  rig.put('long', 'x'.repeat(1024 * 1024));
  const get = { type: 'txn', compares: [], success: [{ type: 'get', key: 'long' }], failure: [] };
  const read = encodeCommand(HEADER, get as RegistryCommand);
  const parts = [...Array.from({ length: 9 }, () => read), encodeCommand(HEADER, put(''))];
  const results = splitResults(rig.applyBytes(encodeBatch(parts)), parts.length);
  assert.deepEqual([results[0]!.length > 0, results[8]!.length], [true, 0]);
  assert.equal(resultOf(decodeResult(results[9]!), 'error').code, 'invalid-key');
});

test('[REG-87] what the leader does, and what takes its name from the log, is never joined', () => {
  const rig = new Rig();
  rig.raise();
  const others: readonly RegistryCommand[] = [
    OPEN,
    { type: 'tick' },
    { type: 'expireSessions', sessions: [1 as SessionId] },
    { type: 'closeSession', session: 1 as SessionId },
    { type: 'joined', commands: [encodeCommand(HEADER, put('k'))] },
  ];
  for (const command of others) {
    const whole = encodeBatch([encodeCommand(HEADER, put('a')), encodeCommand(HEADER, command)]);
    assert.equal(useOfCommand(whole), 'refused', command.type);
    const [, result] = batch(rig, [put('a'), command]);
    assert.equal(resultOf(result!, 'error').code, 'invalid-command', command.type);
  }
  assert.equal(useOfCommand(encodeBatch([encodeCommand(HEADER, put('a'))])), 'passed');
  assert.equal(useOfCommand(encodeBatch([Uint8Array.of(1, 2, 3)])), 'refused');
});

test('[REG-87] below the third level batched commands are rejected, and nothing happens', () => {
  const rig = new Rig();
  const results = batch(rig, [put('a'), put('b')]);
  assert.deepEqual(
    results.map((result) => resultOf(result, 'error').code),
    ['invalid-command', 'invalid-command'],
  );
  assert.equal(rig.machine.view.counts.keys, 0);
});

test('[REG-124] a node rejects a batch that has an acting session', () => {
  const command = { type: 'joined', commands: [encodeCommand(HEADER, put('a'))] } as const;
  assert.equal(useOfCommand(encodeCommand(HEADER, command)), 'passed');
  const header = { ...HEADER, session: 7 as SessionId };
  assert.equal(useOfCommand(encodeCommand(header, command)), 'refused');
});
