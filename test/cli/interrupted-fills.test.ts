/**
 * Interrupts everything that fills a store at each of its writes: each call of the driver that
 * changes the store, and each rename or removal around it. A kill is simulated by a copy of the
 * files at that moment. The conformance suite covers kills within one call of a driver.
 *
 * By default it kills a sample. `FILL_SWEEP=all` kills and fails every operation on every store.
 */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { LevelMedium } from '../../adapters/level/level-medium.ts';
import { SqliteMedium } from '../../adapters/sqlite/sqlite-medium.ts';
import { storeIn, usualStoreKind } from '../../src/cli/store-choice.ts';
import type { DurableKind } from '../../src/cli/store-choice.ts';
import { codec } from '../../src/gateways/etcd/api/index.ts';
import { backupStore, copyLogStore, Holdfast } from '../../src/index.ts';
import { FileMedium } from '../../src/log-store/file/file-medium.ts';
import { freePorts } from '../support/ports.ts';
import { runsThird } from '../support/thirds.ts';
import { runCli } from './run-cli.ts';
import { database, sealed, type Entry } from '../etcd/support/bolt.ts';

const KINDS = ['file', 'sqlite', 'level'] as const;
const KEYS = ['k2', 'k3', 'k4', 'k5', 'k6', 'k7'];
/** Large enough for two chunks in the snapshot, and two batches of entries after it. */
const valueOf = (key: string): string => key.repeat(key < 'k5' ? 50_000 : 200_000);

const home = fs.mkdtempSync(join(tmpdir(), 'holdfast-fills-'));
after(() => fs.rmSync(home, { recursive: true, force: true }));
const [backup, etcdSnapshot] = [join(home, 'backup.hfb'), join(home, 'etcd.db')];
const clusterIds = new Map<DurableKind, string>();
let address = '';

async function start(data: string, kind = usualStoreKind(data)) {
  return await Holdfast.start({ id: 'a', peers: { a: address }, data, store: kind, log: () => {} });
}

before(async () => {
  address = `127.0.0.1:${(await freePorts(1))[0]}`;
  for (const kind of KINDS) {
    await using node = await start(join(home, kind), kind);
    for (const key of KEYS) {
      if (key === 'k5') await node.saveSnapshot();
      await node.registry.put(key, valueOf(key));
    }
    clusterIds.set(kind, node.status().clusterId);
  }
  await backupStore({ store: await storeIn('file', join(home, 'file')), file: backup });
  const key = KEYS.map((name, at): Entry => {
    const revision = Buffer.from(`${'\0'.repeat(8)}_${'\0'.repeat(8)}`);
    revision.writeBigUInt64BE(BigInt(at + 2));
    const pair = { key: Buffer.from(name), value: Buffer.from(valueOf(name)), version: 1 };
    const fields = { ...pair, create_revision: at + 2, mod_revision: at + 2 };
    return [revision, codec.encode('KeyValue', fields)];
  });
  fs.writeFileSync(etcdSnapshot, sealed(database({ key, meta: [] })));
});

/** Runs before each write, with its name. */
let beforeWrite: ((name: string) => void) | undefined;

function intercept(owner: object, names: readonly string[]): void {
  for (const name of names) {
    const real = Reflect.get(owner, name) as (...given: unknown[]) => unknown;
    const write = function (this: unknown, ...given: unknown[]): unknown {
      const path = typeof given[0] === 'string' ? basename(given[0]) : '';
      if (!isLock(path)) beforeWrite?.(`${name} ${path}`);
      return real.apply(this, given);
    };
    const rejecting = async function (this: unknown, ...given: unknown[]): Promise<unknown> {
      return write.apply(this, given);
    };
    Reflect.set(owner, name, owner === fs.promises ? rejecting : write);
  }
}

function isLock(path: string): boolean {
  return /owner|holdfast\.lock/.test(basename(path));
}

for (const { prototype } of [FileMedium, SqliteMedium, LevelMedium]) {
  intercept(prototype, ['open', 'commit', 'putChunk', 'deleteChunks', 'destroy']);
}
intercept(fs, ['renameSync']);
/** While set, the parent of a data directory cannot be written. Permissions do not stop root. */
let isVolume = false;
const { accessSync } = fs;
fs.accessSync = (path, mode) => {
  if (isVolume && fs.existsSync(join(String(path), 'data'))) throw new Error('EROFS');
  accessSync(path, mode);
};
intercept(fs.promises, ['rename', 'rm']);
syncBuiltinESMExports();

/** Copies the files as a killed process would leave them, without the locks of this process. */
function imageOf(root: string): string {
  const image = fs.mkdtempSync(join(home, 'image-'));
  for (let tries = 1; ; tries++) {
    try {
      fs.cpSync(root, image, { recursive: true, filter: (path) => !isLock(path) });
      return image;
    } catch (error) {
      // A driver's thread has deleted a file meanwhile.
      if (tries === 5) throw error;
    }
  }
}

async function cli(...args: string[]): Promise<void> {
  const { code, stderr } = await runCli(args);
  if (code !== 0) throw new Error(stderr);
}

const otherThan = (kind: DurableKind): DurableKind => KINDS[(KINDS.indexOf(kind) + 1) % 3]!;

function restore(file: string, data: string, kind: DurableKind): Promise<void> {
  const flags = ['--id', 'a', '--peers', `a=${address}`, '--data', data, '--store', kind];
  return cli('snapshot', 'restore', file, ...flags);
}

interface Operation {
  /** The kind of store that the data directory has at first. */
  readonly initial?: (kind: DurableKind) => DurableKind;
  run(data: string, kind: DurableKind): Promise<void>;
}

const OPERATIONS: Readonly<Record<string, Operation>> = {
  copyLogStore: {
    async run(data, kind) {
      const from = await storeIn(otherThan(kind), join(home, otherThan(kind)));
      await copyLogStore(from, await storeIn(kind, data));
    },
  },
  'change-store': {
    initial: otherThan,
    run: (data, kind) => cli('change-store', '--data', data, '--to', kind),
  },
  restore: { run: (data, kind) => restore(backup, data, kind) },
  'the import from etcd': { run: (data, kind) => restore(etcdSnapshot, data, kind) },
  recover: {
    initial: (kind) => kind,
    run: (data, kind) => cli('recover', '--data', data, '--abandon', clusterIds.get(kind)!),
  },
  'recover on a volume': {
    initial: (kind) => kind,
    async run(data, kind) {
      isVolume = true;
      try {
        await cli('recover', '--data', data, '--abandon', clusterIds.get(kind)!);
      } finally {
        isVolume = false;
        assert.deepEqual(fs.readdirSync(dirname(data)), ['data']);
      }
    },
  },
};

type Outcome = 'all data' | 'refused' | 'no store';

const IS_INTERRUPTED =
  /was interrupted: (repeat that (copy|restore)|run (the same recover|`holdfast change-store`))/;

/** Starts a node as `serve` does. */
async function outcomeOf(data: string): Promise<Outcome> {
  const started = await start(data).catch((error: Error) => {
    assert.match(error.message, IS_INTERRUPTED);
  });
  if (started === undefined) return 'refused';
  await using node = started;
  const values = await Promise.all(KEYS.map((key) => node.registry.get(key)));
  if (values.every((value) => value === undefined)) return 'no store';
  const isWhole = values.every((value, at) => value?.text() === valueOf(KEYS[at]!));
  assert.ok(isWhole, 'the node serves a part of the data');
  return 'all data';
}

/** What a repeated operation reports if the first run had completed the store. */
const IS_DONE = /holds a \w+ store already|start its (node|cluster)/;

/** Checks what an interruption has left in `root`, and that repeating the operation heals it. */
async function check(root: string, operation: Operation, kind: DurableKind): Promise<Outcome> {
  const [twin, data] = [imageOf(root), join(root, 'data')];
  const outcome = await outcomeOf(join(twin, 'data'));
  await operation.run(data, kind).catch((error: Error) => {
    assert.equal(outcome, 'all data', error.message);
    assert.match(error.message, IS_DONE);
  });
  assert.equal(usualStoreKind(data), kind);
  const remains = fs.readdirSync(data).filter((name) => name.startsWith('holdfast.db'));
  if (kind !== 'sqlite') assert.deepEqual(remains, []);
  assert.equal(await outcomeOf(data), 'all data');
  for (const path of [root, twin]) fs.rmSync(path, { recursive: true });
  return outcome;
}

/** Runs the operation in a new directory, which it returns. */
async function attempt(
  operation: Operation,
  kind: DurableKind,
  onWrite: (name: string, root: string) => void,
): Promise<string> {
  const root = fs.mkdtempSync(join(home, 'run-'));
  const [data, initial] = [join(root, 'data'), operation.initial?.(kind)];
  if (initial !== undefined) fs.cpSync(join(home, initial), data, { recursive: true });
  beforeWrite = (name) => onWrite(name, root);
  await operation
    .run(data, kind)
    .catch((error: Error) => assert.match(error.message, /injected|no space left to write/));
  beforeWrite = undefined;
  return root;
}

/** Fails write number `at`. A full disk also fails all later writes. */
function failing(at: number, code: 'EIO' | 'ENOSPC'): () => void {
  let count = 0;
  return () => {
    const fails = code === 'EIO' ? count++ === at : count++ >= at;
    if (fails) throw Object.assign(new Error(`injected ${code}`), { code });
  };
}

const SAMPLE = [
  'copyLogStore file',
  'change-store sqlite',
  'restore level',
  'recover file',
  ...(runsThird(1) ? ['recover on a volume sqlite'] : []),
];
const isFull = process.env['FILL_SWEEP'] === 'all';

for (const [name, operation] of Object.entries(OPERATIONS)) {
  for (const kind of KINDS.filter((one) => isFull || SAMPLE.includes(`${name} ${one}`))) {
    test(`[LOG-40] ${name} into a ${kind} store is all or nothing at each write`, async (t) => {
      const images: (readonly [string, string])[] = [];
      const whole = await attempt(operation, kind, (write, root) => {
        images.push([write, imageOf(root)]);
      });
      assert.equal(await check(whole, operation, kind), 'all data');
      // Nothing can be marked before the driver has created the store.
      const created = images.findIndex(([write]) => write.startsWith('putChunk'));
      const counts = { 'all data': 0, refused: 0, 'no store': 0 };
      for (const [at, [write, image]] of images.entries()) {
        for (const fault of isFull ? (['kill', 'EIO', 'ENOSPC'] as const) : (['kill'] as const)) {
          const root =
            fault === 'kill' ? image : await attempt(operation, kind, failing(at, fault));
          const place = `${fault} at write ${at}, ${write}`;
          const outcome = await check(root, operation, kind).catch((cause: Error) => {
            throw new Error(`${place}: ${cause.message}`, { cause });
          });
          counts[outcome]++;
          if (outcome === 'no store') assert.ok(!operation.initial && at < created, place);
        }
      }
      // A start finishes an interrupted move by itself.
      assert.equal(counts.refused > 0, name !== 'change-store');
      t.diagnostic(`${images.length} writes: ${JSON.stringify(counts)}`);
    });
  }
}
