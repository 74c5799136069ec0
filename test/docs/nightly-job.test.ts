/** The nightly job of release 0.4.0 runs on schedule, also after its leader was killed. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { freePorts } from '../support/ports.ts';
import { inPackage } from './compile.ts';
import { blocksOf } from './pages.ts';

/** The page's program on free ports, and in less time. */
async function programText(): Promise<string> {
  const [block] = blocksOf('test/docs/earlier/listings.md');
  const ports = await freePorts(3);
  const replacements: readonly [string, string][] = [
    ...ports.map((port, i): [string, string] => [`127.0.0.1:751${i + 1}`, `127.0.0.1:${port}`]),
    ["'0 2 * * *'", "'* * * * * *'"],
    ["retryDelay: '1s'", 'retryDelay: 1'],
  ];
  return replacements.reduce((text, [from, to]) => {
    assert.ok(text.includes(from), `the program contains ${from}`);
    return text.replace(from, to);
  }, block!.text);
}

test('a nightly job goes on after a kill, and keeps what failed', { timeout: 60_000 }, async () => {
  await inPackage(async (directory) => {
    const file = join(directory, 'nightly.mjs');
    writeFileSync(file, await programText());
    const env = { ...process.env, FAILS: 'south' };
    const children = ['a', 'b', 'c'].map((id) =>
      spawn(process.execPath, [file, id], { cwd: directory, env }),
    );
    const ended = children.map((child) => once(child, 'close'));
    const sent = new Set<string>();
    const withDeadLetter = new Set<unknown>();
    await new Promise<void>((resolve) => {
      for (const child of children) {
        createInterface({ input: child.stdout }).on('line', (line) => sent.add(line));
        createInterface({ input: child.stderr }).on('line', (line) => {
          if (!/has a dead letter: effect \S+ south does not respond/.test(line)) return;
          if (withDeadLetter.add(child).size === 2) resolve();
          else child.kill('SIGKILL');
        });
      }
    });
    for (const child of children) child.kill('SIGKILL');
    await Promise.all(ended);
    const customers = new Set(Array.from(sent, (line) => line.split(' ').at(-1)));
    assert.deepEqual(customers, new Set(['north', 'west']));
  });
});
