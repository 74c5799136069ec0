/** Owners of a store that are frozen, and wake up later. */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { AcknowledgedMark, readAcknowledged } from '../../src/log-store/acknowledged-mark.ts';

const PROGRAM = fileURLToPath(new URL('owner-child.js', import.meta.url));
const home = mkdtempSync(join(tmpdir(), 'holdfast-frozen-'));
const owners: Owner[] = [];
after(() => {
  for (const owner of owners) owner.child.kill('SIGKILL');
  rmSync(home, { recursive: true, force: true });
});
/** Other systems have no frozen containers that share a disk, and no such names. */
const options = { skip: process.platform !== 'linux' };

class Owner {
  readonly child: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  /** With `locks: false`, as on a system without the command `flock`. */
  constructor(exportName: string, directory: string, { locks }: { readonly locks: boolean }) {
    const args = ['--disable-warning=HOLDFAST_NO_KERNEL_LOCK', PROGRAM, exportName, directory];
    this.child = spawn(process.execPath, args, {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: { ...process.env, PATH: locks ? process.env['PATH'] : delimiter },
    });
    this.#lines = createInterface({ input: this.child.stdout! })[Symbol.asyncIterator]();
    owners.push(this);
  }

  async says(): Promise<string | undefined> {
    return (await this.#lines.next()).value as string | undefined;
  }

  async does(command: string): Promise<string | undefined> {
    this.child.stdin!.write(`${command}\n`);
    return await this.says();
  }

  async end(): Promise<void> {
    this.child.kill('SIGKILL');
    await once(this.child, 'close');
  }
}

function directoryFor(name: string): string {
  return mkdtempSync(join(home, `${name}-`));
}

for (const kind of ['createFile', 'createSqlite', 'createLevel']) {
  test(`[LOG-511] ${kind}: a frozen owner keeps its store`, options, async () => {
    const directory = directoryFor(kind);
    const first = new Owner(kind, directory, { locks: true });
    assert.equal(await first.does('open'), 'opened at 0');
    assert.equal(await first.does('write 1 1'), 'wrote 1');
    first.child.kill('SIGSTOP');
    const second = new Owner(kind, directory, { locks: true });
    assert.equal(await second.does('open'), 'refused: data-in-use');
    first.child.kill('SIGCONT');
    assert.equal(await first.does('write 2 1'), 'wrote 2');
    // The owner's children must not keep the lock.
    assert.equal(await first.does('spawn'), 'spawned');
    first.child.kill('SIGKILL');
    await once(first.child, 'exit');
    assert.equal(await second.does('open'), 'opened at 2');
    assert.equal(await second.does('close'), 'closed');
  });
}

test(
  '[LOG-512] without a lock, a frozen owner acknowledges nothing after it was taken for dead',
  options,
  async () => {
    const directory = directoryFor('unlocked');
    const first = new Owner('createFile', directory, { locks: false });
    await first.does('open');
    assert.equal(await first.does('write 1 1'), 'wrote 1');
    // The owner is frozen between its check and its write, and wakes up there.
    await first.does('hesitate 300');
    assert.equal(await first.does('write 2 1'), 'writing');
    first.child.kill('SIGSTOP');
    const second = new Owner('createFile', directory, { locks: false });
    assert.equal(await second.does('open'), 'opened at 1');
    assert.equal(await second.does('write 2 2'), 'wrote 2');
    first.child.kill('SIGCONT');
    assert.equal(await first.says(), 'refused: data-in-use');
    assert.equal(await first.does('write 3 1'), 'refused: data-in-use');
    assert.equal(await second.does('write 3 2'), 'wrote 3');
    await second.end();
    await first.end();
    const third = new Owner('createFile', directory, { locks: false });
    assert.equal(await third.does('open'), 'opened at 3');
    assert.equal(await third.does('term 2'), 'term 2');
    assert.equal(await third.does('close'), 'closed');
  },
);

test(
  '[LOG-512] without a lock, the late write of a frozen owner hits no file that was used again',
  options,
  async () => {
    const directory = directoryFor('reused');
    const first = new Owner('createSmallSegments', directory, { locks: false });
    await first.does('open');
    assert.equal(await first.does('write 1 1'), 'wrote 1');
    await first.does('hesitate 300');
    assert.equal(await first.does('write 2 1'), 'writing');
    first.child.kill('SIGSTOP');
    const second = new Owner('createSmallSegments', directory, { locks: false });
    assert.equal(await second.does('open'), 'opened at 1');
    assert.equal(await second.does('replace 40 2'), 'replaced 40');
    first.child.kill('SIGCONT');
    assert.equal(await first.says(), 'refused: data-in-use');
    await second.end();
    await first.end();
    const third = new Owner('createSmallSegments', directory, { locks: false });
    assert.equal(await third.does('open'), 'opened at 40');
    for (let at = 1; at <= 40; at++) assert.equal(await third.does(`term ${at}`), 'term 2');
    assert.equal(await third.does('close'), 'closed');
  },
);

test('[LOG-512] what a former owner acknowledges late is not taken for its successor', () => {
  const path = join(directoryFor('mark'), 'mark');
  const held = { last: 5, lastTerm: 2, term: 2, hasVoted: false };
  const former = new AcknowledgedMark(path, 'a store');
  const next = new AcknowledgedMark(path, 'a store');
  next.write(held);
  former.write({ ...held, last: 9 });
  assert.deepEqual(readAcknowledged(path, 'a store'), held);
  for (const mark of [former, next]) mark.close();
});

for (const kind of ['createSqlite', 'createLevel']) {
  test(
    `[LOG-512] ${kind}: without the lock, that of the database excludes others`,
    options,
    async () => {
      const directory = directoryFor(kind);
      const first = new Owner(kind, directory, { locks: false });
      await first.does('open');
      first.child.kill('SIGSTOP');
      const second = new Owner(kind, directory, { locks: false });
      assert.equal(await second.does('open'), 'refused: data-in-use');
    },
  );
}
