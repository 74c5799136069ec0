/** Images of disks after crashes: a few for each store, and a control that has to fail. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { crashImages } from '../../jepsen-lite/real/crash-images/crash-images.ts';
import { imageAt } from '../../jepsen-lite/real/crash-images/image.ts';
import type { Loss } from '../../jepsen-lite/real/crash-images/loss.ts';
import { findRecorder } from '../../jepsen-lite/real/crash-images/recorder.ts';
import { record } from '../../jepsen-lite/real/crash-images/record.ts';
import { parseTrace, type Step } from '../../jepsen-lite/real/crash-images/trace.ts';
import { RandomSource, randomFor } from '../../jepsen-lite/simulation/random.ts';
import { thirdOf } from '../support/thirds.ts';
import { lacks } from '../support/tools.ts';
import { MAIN, runJepsenLite } from './support/run-jepsen-lite.ts';

const COMPILES = { skip: lacks('a C compiler for Linux') };

const STORES = ['file', 'sqlite', 'level'] as const;

for (const store of thirdOf(STORES)) {
  test(
    `[REAL-4] ${store}: what was acknowledged is in every image of its disk`,
    COMPILES,
    async () => {
      const { images, failures } = await crashImages({ store, images: 16 });
      assert.equal(images, 16);
      assert.deepEqual(failures, []);
    },
  );

  test(`[REAL-4] ${store}: acknowledging before syncing is found`, COMPILES, async () => {
    const options = { store, images: 60, safety: 'unsafe', untilFailure: true } as const;
    const { failures } = await crashImages(options);
    assert.equal(failures.length, 1);
  });

  test(
    `[REAL-5] ${store}: when a write is acknowledged, its whole journal is synced`,
    COMPILES,
    async () => {
      const home = await mkdtemp(join(tmpdir(), 'holdfast-crash-'));
      try {
        const recorder = findRecorder(home);
        const work = { kind: store, safety: 'safe', seed: 3, operations: 150, home } as const;
        const { steps } = await record({ ...work, recorder });
        assert.deepEqual(unsyncedWhenAcknowledged(steps), []);
      } finally {
        await rm(home, { recursive: true, force: true });
      }
    },
  );
}

/** Journals with unsynced changes at the moments when operations were acknowledged. */
function unsyncedWhenAcknowledged(steps: readonly Step[]): string[] {
  const newest = new Map<string, number>();
  const found: string[] = [];
  for (const [number, step] of steps.entries()) {
    if (step.type === 'change' && /\.log$|-wal$/.test(step.path)) newest.set(step.path, number);
    if (step.type === 'sync' && step.before > (newest.get(step.path) ?? 0)) {
      newest.delete(step.path);
    }
    if (step.type === 'remove') newest.delete(step.path);
    if (step.type !== 'progress' || step.done !== step.begun) continue;
    found.push(...[...newest.keys()].map((path) => `operation ${step.done}: ${path}`));
  }
  return found;
}

/** Encodes text as `strace -xx` prints strings. */
function hex(text: string): string {
  return [...Buffer.from(text)].map((byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('');
}

const AT = { directory: '/store', progressFile: '/progress' };
const TRACE = [
  `7 openat(AT_FDCWD, "${hex('/store/a')}", O_RDWR|O_CREAT, 0644) = 3</store/a>`,
  `7 fsync(9</store>) = 0`,
  `7 pwrite64(3</store/a>, "${hex('abcd')}", 4, 0) = 4`,
  `8 fdatasync(3</store/a> <unfinished ...>`,
  `7 pwrite64(3</store/a>, "${hex('ef')}", 2, 4) = 2`,
  `8 <... fdatasync resumed>) = 0`,
  `7 pwrite64(4</elsewhere/a>, "${hex('zz')}", 2, 4) = 2`,
  `7 pwrite64(5</progress>, "${hex(' 2 1\n')}", 5, 0) = 5`,
].join('\n');

test('[REAL-5] a sync covers what was written before it began, and nothing later', () => {
  const steps = parseTrace(TRACE, AT);
  const dice = new RandomSource(randomFor(1, 'images'));
  const dropped = imageAt(steps, steps.length, 'dropped', dice);
  assert.equal(dropped.files.get('/store/a')?.toString(), 'abcd');
  assert.deepEqual([dropped.begun, dropped.done], [2, 1]);
  const kept = imageAt(steps, steps.length, 'kept', dice);
  assert.equal(kept.files.get('/store/a')?.toString(), 'abcdef');
  assert.equal(kept.files.size, 1);
});

test('[REAL-5] a write that syncs itself covers its own bytes only', () => {
  const trace = [
    `7 openat(AT_FDCWD, "${hex('/store/a')}", O_RDWR|O_CREAT, 0644) = 3</store/a>`,
    `7 fsync(9</store>) = 0`,
    `7 openat(AT_FDCWD, "${hex('/store/a')}", O_RDWR|O_DSYNC) = 4</store/a>`,
    `7 pwrite64(3</store/a>, "${hex('abcd')}", 4, 0) = 4`,
    `7 pwrite64(4</store/a>, "${hex('ef')}", 2, 4) = 2`,
    `7 openat(AT_FDCWD, "${hex('/store/a')}", O_RDWR) = 4</store/a>`,
    `7 pwrite64(4</store/a>, "${hex('gh')}", 2, 6) = 2`,
  ].join('\n');
  const steps = parseTrace(trace, AT);
  const dropped = imageAt(steps, steps.length, 'dropped', new RandomSource(randomFor(1, 'images')));
  assert.equal(dropped.files.get('/store/a')?.toString(), '\0\0\0\0ef');
});

test('[REAL-5] a name lasts once its directory was synced, and not with its file alone', () => {
  const created = (name: string): string =>
    `7 openat(AT_FDCWD, "${hex(`/store/${name}`)}", O_RDWR|O_CREAT, 0644) = 3</store/${name}>`;
  const trace = [
    created('a'),
    created('b'),
    `7 fsync(9</store>) = 0`,
    `7 rename("${hex('/store/a')}", "${hex('/store/c')}") = 0`,
    `7 unlink("${hex('/store/b')}") = 0`,
    created('d'),
    `7 fsync(3</store/d>) = 0`,
  ].join('\n');
  const steps = parseTrace(trace, AT);
  const namesAfter = (loss: Loss, seed = 1): string => {
    const { files } = imageAt(
      steps,
      steps.length,
      loss,
      new RandomSource(randomFor(seed, 'names')),
    );
    return [...files.keys()]
      .map((path) => path.slice(-1))
      .toSorted()
      .join('');
  };
  assert.equal(namesAfter('dropped'), 'ab');
  assert.equal(namesAfter('kept'), 'cd');
  // Their order is kept, so the later changes are the ones that are lost.
  const seen = new Set(Array.from({ length: 50 }, (_, seed) => namesAfter('torn', seed)));
  assert.deepEqual([...seen].toSorted(), ['ab', 'bc', 'c', 'cd']);
});

test(
  '[REAL-4] the command names its recorder, or what to install if none works',
  COMPILES,
  async () => {
    const some = await runJepsenLite('crash-images', '--images', '4');
    assert.equal(some.code, 0, some.stderr);
    assert.match(some.stdout, /^sqlite: 4 of 4 images recovered/);
    assert.match(some.stdout, /recorded by (strace|a preloaded library)\n$/);
    const { status, stderr } = spawnSync(process.execPath, [MAIN, 'crash-images'], {
      env: { ...process.env, PATH: '' },
      encoding: 'utf8',
    });
    assert.equal(status, 3);
    assert.match(stderr, /strace is not installed; no C compiler works here .*: install one\n$/);
  },
);
