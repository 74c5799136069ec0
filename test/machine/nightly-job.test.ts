/** A machine's scheduled effects run in real processes, also after the leader was killed. */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { freePorts } from '../support/ports.ts';

const PROGRAM = join(process.cwd(), 'test/machine/nightly-program.mjs');

test('a schedule goes on after a kill, and keeps what failed', { timeout: 60_000 }, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-nightly-'));
  const [a, b, c] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const env = { ...process.env, PEERS: JSON.stringify({ a, b, c }) };
  const running = new Map<ChildProcess, Promise<unknown>>();
  const killAll = async (): Promise<void> => {
    for (const child of running.keys()) child.kill('SIGKILL');
    await Promise.all(running.values());
  };
  t.after(async () => {
    await killAll();
    rmSync(directory, { recursive: true });
  });
  const sent = new Set<string>();
  const secondLetter = Promise.withResolvers<void>();
  let killed: { readonly id: string; readonly letter: string } | undefined;
  const start = (id: string): void => {
    const child = spawn(process.execPath, [PROGRAM, id], { cwd: directory, env });
    running.set(child, once(child, 'close'));
    createInterface({ input: child.stdout }).on('line', (line) => sent.add(line));
    createInterface({ input: child.stderr }).on('line', (line) => {
      // If the kill has hit a running handler, the next leader waits until all voters are back.
      if (line.includes('Restart the nodes that are down') && killed && running.size === 3) {
        start(killed.id);
      }
      const letter = /has a dead letter: effect (\S+) south does not respond/.exec(line)?.[1];
      if (letter === undefined) return;
      if (killed === undefined) {
        killed = { id, letter };
        child.kill('SIGKILL');
      } else if (!child.killed && letter !== killed.letter) secondLetter.resolve();
    });
  };
  for (const id of ['a', 'b', 'c']) start(id);
  await secondLetter.promise;
  await killAll();
  const customers = new Set(Array.from(sent, (line) => line.split(' ').at(-1)));
  assert.deepEqual(customers, new Set(['north', 'west']));
});
