/**
 * `npm run test:hosts`: deploys the README's program in imitated containers, as each kind of host
 * does by default. It needs Linux and root, and installs iproute2 if that is missing.
 *
 * `-- WORD...` runs the kinds with one of these words in their name, and `-- --verbose` prints
 * their logs.
 */
import assert from 'node:assert/strict';
import { execSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, test } from 'node:test';
import { thirdOf } from '../../dist/test/support/thirds.js';
import { CHECKS } from './checks.mjs';
import { KINDS } from './kinds.mjs';

/** Deploys mostly wait, so several can share two cores. */
const CONCURRENCY = 5;
const LIMIT_MS = 480_000;
const NAMESPACES = ['--net', '--pid', '--kill-child', '--mount-proc'];
/** The shell is process 1, which reaps the processes of killed containers. */
const INIT = ['sh', '-c', '"$@" 2>&1; exit $?', 'sh'];

const args = process.argv.slice(2);
const words = args.filter((one) => !one.startsWith('--'));
const names = thirdOf(Object.keys({ ...KINDS, ...CHECKS }));
const chosen = names.filter(
  (name) => words.length === 0 || words.some((one) => name.includes(one)),
);
assert.ok(chosen.length > 0, 'no kind of host has such a name');
execSync('command -v ip || (apt-get update -qq && apt-get install -qqy iproute2)');

void describe('deploys end, and keep the writes', { concurrency: CONCURRENCY }, () => {
  for (const name of chosen) {
    void test(name, async (t) => {
      const directory = mkdtempSync(join(tmpdir(), 'holdfast-hosts-'));
      t.after(() => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
      const scenario = [process.execPath, join(import.meta.dirname, 'scenario.mjs')];
      const child = spawn('unshare', [...NAMESPACES, ...INIT, ...scenario, name, directory], {
        stdio: ['ignore', 'pipe', 'inherit'],
        timeout: LIMIT_MS,
        killSignal: 'SIGKILL',
      });
      const [log, [code]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
      if (code !== 0 || args.includes('--verbose')) console.log(`${name}:\n${log}`);
      for (const [line] of log.matchAll(/deploy \d took.*/g)) t.diagnostic(line);
      assert.equal(code, 0);
    });
  }
});
