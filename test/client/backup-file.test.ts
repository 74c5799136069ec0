/** Backups as bytes and files: damage is found with its position, and saving never harms a file. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createReadStream, existsSync } from 'node:fs';
import {
  lstat,
  mkdtemp,
  open as openFile,
  readdir,
  readFile,
  rm,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { crc32, gzipSync } from 'node:zlib';
import { HoldfastError } from '../../src/base/index.ts';
import { inspectBackup, saveBackup } from '../../src/client/backup/backup-file.ts';
import { encodeBackup, type BackupMetadata } from '../../src/protocol/index.ts';
import { encodeCommand, RegistryStateMachine, type SessionId } from '../../src/registry/index.ts';

const METADATA: BackupMetadata = {
  clusterName: 'orders',
  clusterId: 'id',
  node: 'b',
  revision: 40,
  index: 77,
  clusterTime: 41_000,
  savedAt: 1_700_000_000_000,
};

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');

let directory = '';
before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'holdfast-backup-'));
});
after(() => rm(directory, { recursive: true }));

/** The snapshot of a registry with 40 keys and a session. */
function snapshot(): Uint8Array[] {
  const machine = new RegistryStateMachine();
  const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'b' };
  const nothing = new Uint8Array(0);
  for (let index = 1; index <= 40; index++) {
    const value = new Uint8Array(5_500).fill(index);
    const put = { key: `key/${index}`, value, ttlMs: 0, ephemeral: false, lock: false } as const;
    const context = { index, term: 1, time: 1_000 * index };
    machine.apply(encodeCommand(header, { type: 'put', ...put }), context);
  }
  const open = { ttlMs: 9_000, label: '', metadata: nothing, trapExits: false };
  const command = encodeCommand(header, { type: 'openSession', ...open });
  machine.apply(command, { index: 77, term: 1, time: 41_000 });
  return [...machine.snapshotChunks()];
}

async function* source(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks;
}

async function whole(metadata = METADATA, chunks = snapshot()): Promise<Buffer> {
  const pieces: Uint8Array[] = [];
  for await (const piece of encodeBackup(metadata, source(chunks))) pieces.push(piece);
  return Buffer.concat(pieces);
}

function backup(): AsyncGenerator<Uint8Array> {
  return encodeBackup(METADATA, source(snapshot()));
}

test('[LEVEL-1] a snapshot of a later release in a backup is not reported as damage', async () => {
  const later = Buffer.concat(snapshot());
  // After the head of the first block come its kind and the version of the format.
  later[13] = 99;
  later.writeUInt32LE(crc32(later.subarray(12, 12 + later.readUInt32LE(4))), 8);
  const file = join(directory, 'later.hfb');
  await writeFile(file, await whole(METADATA, [later]));
  await assert.rejects(inspectBackup(file), { code: 'wrong-version' });
});

async function* brokenOff(): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(100);
  await Promise.resolve();
  throw new HoldfastError('connection-lost', 'the connection was lost');
}

async function rejection(bytes: Uint8Array): Promise<HoldfastError> {
  const file = join(directory, 'damaged.hfb');
  await writeFile(file, bytes);
  const error = await inspectBackup(file).catch((thrown: unknown) => thrown);
  assert.ok(error instanceof HoldfastError, 'it was taken for a backup');
  return error;
}

test('[BACKUP-10] a saved file is read back with all its metadata', async () => {
  const file = join(directory, 'whole.hfb');
  const progress: number[] = [];
  const bytes = await saveBackup(backup(), file, { onProgress: (so) => progress.push(so) });
  assert.equal(bytes, (await readFile(file)).length);
  assert.equal(progress.at(-1), bytes);
  assert.deepEqual(await inspectBackup(file), {
    ...METADATA,
    compactRevision: 0,
    keys: 40,
    sessions: 1,
    bytes,
  });
});

test('[BACKUP-10] empty chunks of a snapshot leave no trace in its backup', async () => {
  const none = new Uint8Array(0);
  assert.deepEqual(await whole(METADATA, [none, ...snapshot(), none]), await whole());
});

test('[BACKUP-11] any flipped bit and any truncation is found, with the position', async () => {
  const bytes = await whole();
  const step = Math.floor(bytes.length / 30);
  for (const at of [0, 5, 9, 13, 20, 30, 60, bytes.length - 1, bytes.length - 40]) {
    const flipped = Buffer.from(bytes);
    flipped[at]! ^= 0x08;
    const error = await rejection(flipped);
    const isVersion = at >= 8 && at < 12;
    assert.equal(error.code, isVersion ? 'wrong-version' : 'corrupt-data', `${at}`);
    assert.match(error.message, isVersion ? /format version/ : /at byte \d+: /);
  }
  for (let at = 100; at < bytes.length; at += step) {
    const flipped = Buffer.from(bytes);
    flipped[at]! ^= 0x01;
    assert.match((await rejection(flipped)).message, /at byte \d+: (the checksum|a part claims)/);
  }
  for (let length = 0; length < bytes.length; length += step) {
    assert.match((await rejection(bytes.subarray(0, length))).message, /truncated|too short/);
  }
  assert.match((await rejection(bytes.subarray(0, -1))).message, /truncated/);
});

test('[BACKUP-11] valid parts in the wrong order are rejected', async () => {
  const bytes = await whole();
  assert.match((await rejection(Buffer.concat([bytes, bytes]))).message, /trailing data/);
  const opening = bytes.subarray(0, 12);
  const metadata = bytes.subarray(12, 12 + 9 + bytes.readUInt32LE(13));
  const rest = bytes.subarray(12 + metadata.length);
  assert.match((await rejection(Buffer.concat([opening, rest]))).message, /part 2 out of place/);
  const twice = Buffer.concat([opening, metadata, metadata, rest]);
  assert.match((await rejection(twice)).message, /part 1 out of place/);
  const other = await whole({ ...METADATA, node: 'c' });
  const forged = Buffer.concat([other.subarray(0, 12 + metadata.length), rest]);
  assert.match((await rejection(forged)).message, /the SHA-256 at the end does not match/);
  const first = rest.subarray(0, 9 + rest.readUInt32LE(1));
  const without = Buffer.concat([opening, metadata, rest.subarray(first.length)]);
  assert.equal((await rejection(without)).code, 'corrupt-data');
  const chunks = snapshot();
  assert.match((await rejection(await whole(METADATA, []))).message, /missing/);
  assert.match(
    (await rejection(await whole(METADATA, chunks.slice(0, -1)))).message,
    /block|truncated/,
  );
});

test('[BACKUP-11] other files, and contents that contradict metadata, are rejected', async () => {
  assert.match((await rejection(Buffer.from('SQLite format 3'))).message, /neither a backup/);
  assert.match((await rejection(new Uint8Array(0))).message, /too short/);
  const ofEtcd = Buffer.from(`${'00'.repeat(16)}edda0ced02000000`, 'hex');
  assert.match((await rejection(ofEtcd)).message, /snapshot of etcd.*holdfast snapshot restore/);
  const other = await rejection(await whole({ ...METADATA, revision: 41 }));
  assert.match(other.message, /header has revision 41 .* its contents are revision 40/);
  const missing = await inspectBackup(join(directory, 'nowhere')).catch((error: unknown) => error);
  assert.ok(missing instanceof HoldfastError && missing.code === 'invalid-argument');
  assert.match(missing.message, /ENOENT/);
});

test('[BACKUP-703] gzip is read from a file and from a stream, whatever its name', async () => {
  const bytes = await whole();
  const expected = await inspectBackup(source([bytes]));
  const packed = gzipSync(bytes);
  const file = join(directory, 'packed.hfb');
  await writeFile(file, packed);
  assert.deepEqual(await inspectBackup(file), expected);
  const members = [gzipSync(bytes.subarray(0, 5)), gzipSync(bytes.subarray(5))];
  const padded = [packed, Buffer.alloc(2_000)];
  for (const chunks of [[packed.subarray(0, 1), packed.subarray(1)], members, padded]) {
    assert.deepEqual(await inspectBackup(source(chunks)), expected);
  }
  for (const length of [2, 30, packed.length >> 1, packed.length - 1]) {
    const { code, message } = await rejection(packed.subarray(0, length));
    assert.deepEqual([code, /gzip stream is cut off/.test(message)], ['corrupt-data', true]);
  }
  const wrongCrc = Buffer.from(packed).fill(0, packed.length - 8, packed.length - 4);
  assert.match((await rejection(wrongCrc)).message, /gzip stream is invalid/);
  assert.match((await rejection(gzipSync(bytes.subarray(0, -1)))).message, /damaged .* truncated/);
  async function* lost(): AsyncGenerator<Uint8Array> {
    yield gzipSync(bytes, { level: 0 }).subarray(0, 1_000);
    throw new HoldfastError('connection-lost', 'the connection was lost');
  }
  await assert.rejects(inspectBackup(lost()), { code: 'connection-lost' });
});

test('[BACKUP-703] gzip is unpacked to half of the memory at most', async (t) => {
  const packed = gzipSync(await whole());
  t.mock.method(process, 'constrainedMemory', () => 400_000);
  const { code, message } = await rejection(packed);
  assert.equal(code, 'too-large');
  assert.match(message, /half of the memory.*gunzip -c FILE/);
});

test('[BACKUP-703] an endless stream is rejected early, and closed', async () => {
  const zeros = Buffer.alloc(65_536);
  for (const pack of [(bytes: Buffer) => bytes, gzipSync]) {
    for (const start of [zeros, await whole()]) {
      let close: () => void;
      const closed = new Promise<void>((resolve) => (close = resolve));
      async function* endless(): AsyncGenerator<Uint8Array> {
        try {
          yield pack(start);
          for (let count = 0; count < 2_000; count++) yield pack(zeros);
          assert.fail('it was read to the end');
        } finally {
          close();
        }
      }
      await assert.rejects(inspectBackup(endless()), { code: 'corrupt-data' });
      await closed;
    }
  }
});

test('[BACKUP-704] other files are named with their remedy, and not called damaged', async () => {
  const bytes = await whole();
  const tar = Buffer.concat([latin1('a.hfb'.padEnd(257, '\0')), latin1('ustar  \0'), bytes]);
  const ofEtcd = Buffer.from(`${'00'.repeat(8)}04${'00'.repeat(7)}edda0ced02000000`, 'hex');
  const cases: readonly (readonly [Buffer, RegExp])[] = [
    [tar, /tar -xf FILE/],
    [gzipSync(tar), /tar -xzf FILE/],
    [gzipSync(gzipSync(bytes)), /after gunzip, it is compressed with gzip/],
    [Buffer.concat([latin1('PK\x03\x04'), bytes]), /unzip FILE/],
    [latin1('\x28\xb5\x2f\xfd'), /zstd -dc FILE/],
    [latin1('\xfd7zXZ\0'), /xz -dc FILE/],
    [latin1('BZh91AY&SY'), /bzip2 -dc FILE/],
    [Buffer.from(`\ufeff${bytes.toString('latin1')}`, 'utf16le'), /PowerShell.*save it again/],
    [Buffer.from(`\ufeff${bytes.toString()}`), /UTF-8.*save it again/],
    ...[gzipSync(bytes), ofEtcd].map((one) => [Buffer.from(one.toString()), /UTF-8/] as const),
    ...[bytes, gzipSync(bytes), ofEtcd].map(
      (one) => [latin1(one.toString('base64')), /base64 -d FILE/] as const,
    ),
    [Buffer.concat([latin1('[motd]\n'), bytes]), /tail -c \+8 FILE/],
    [latin1('\n<!DOCTYPE html>'), /error page/],
    [latin1('{"key":"a"}'), /holdfast import/],
    [latin1('age-encryption.org/v1'), /decrypt/],
    [latin1(''), /it is empty/],
    [gzipSync(''), /after gunzip, it is empty/],
    [latin1('\n'), /is neither a backup/],
  ];
  for (const [contents, remedy] of cases) {
    const error = await inspectBackup(source([contents])).catch((thrown: unknown) => thrown);
    assert.ok(error instanceof HoldfastError);
    assert.equal(error.code, 'corrupt-data');
    assert.match(error.message, remedy);
    assert.doesNotMatch(error.message, /damaged/);
  }
});

test('[BACKUP-12] an interrupted save leaves no file and changes none', async () => {
  const file = join(directory, 'kept.hfb');
  await writeFile(file, 'precious');
  await assert.rejects(saveBackup(brokenOff(), file, { force: true }), /was lost/);
  assert.equal(await readFile(file, 'utf8'), 'precious');
  await assert.rejects(saveBackup(brokenOff(), join(directory, 'new.hfb')), /was lost/);
  assert.deepEqual(
    (await readdir(directory)).filter((name) => /part|new/.test(name)),
    [],
  );
});

test('[BACKUP-12] two forced saves to one file leave one whole backup', async () => {
  const file = join(directory, 'both.hfb');
  await Promise.all([
    saveBackup(backup(), file, { force: true }),
    saveBackup(backup(), file, { force: true }),
  ]);
  assert.equal((await inspectBackup(file)).keys, 40);
  assert.ok(!(await readdir(directory)).some((name) => name.startsWith('both.hfb.')));
});

test('[LOG-503] a backup is saved where directories cannot be synced', async (t) => {
  const handle = await openFile(directory);
  const handles = Object.getPrototypeOf(handle) as typeof handle;
  await handle.close();
  const sync = Reflect.get(handles, 'sync') as (this: unknown) => unknown;
  t.mock.method(handles, 'sync', async function (this: typeof handle) {
    if (!(await this.stat()).isDirectory()) return sync.call(this);
    throw Object.assign(new Error('EPERM'), { code: 'EPERM' });
  });
  const file = join(directory, 'windows.backup');
  await saveBackup(backup(), file);
  assert.ok(existsSync(file));
});

test('[BACKUP-12] a file is replaced only when forced, by one save at a time', async () => {
  const file = join(directory, 'again.hfb');
  await writeFile(file, 'old');
  await assert.rejects(saveBackup(brokenOff(), file), /exists already/, 'before it is taken');
  assert.equal(await readFile(file, 'utf8'), 'old');
  await saveBackup(backup(), file, { force: true });
  assert.equal((await inspectBackup(file)).keys, 40);
  const busy = join(directory, 'busy.hfb');
  await writeFile(`${busy}.part`, 'of another save');
  await assert.rejects(saveBackup(backup(), busy), /another save is running/);
  assert.equal(existsSync(busy), false);
  assert.equal(await readFile(`${busy}.part`, 'utf8'), 'of another save');
});

test('[BACKUP-12] a link stays, and the file behind it gets the backup', async () => {
  const [file, link] = [join(directory, 'behind.hfb'), join(directory, 'linked.hfb')];
  await symlink('behind.hfb', link);
  await saveBackup(backup(), link);
  assert.equal((await inspectBackup(file)).keys, 40);
  await assert.rejects(saveBackup(backup(), link), /exists already/);
  await writeFile(file, 'old');
  await saveBackup(backup(), link, { force: true });
  assert.equal((await inspectBackup(file)).keys, 40);
  assert.ok((await lstat(link)).isSymbolicLink());
});

test('[BACKUP-12] a pipe or device gets the bytes, and is never replaced', async (t) => {
  if (process.platform === 'win32') return t.skip('it has no such names');
  assert.ok((await saveBackup(backup(), '/dev/null')) > 0);
  assert.ok((await lstat('/dev/null')).isCharacterDevice());
  const pipe = join(directory, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const read = inspectBackup(createReadStream(pipe));
  await saveBackup(backup(), pipe, { force: true });
  assert.equal((await read).keys, 40);
  assert.ok((await lstat(pipe)).isFIFO());
  await assert.rejects(saveBackup(backup(), directory, { force: true }), /is a folder/);
});
