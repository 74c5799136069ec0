/**
 * The code for Windows and macOS, with stand-ins for what their documentation describes.
 * `npm run test:windows` runs the package on Node.js for Windows.
 */
import assert from 'node:assert/strict';
import childProcess from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { signalAll } from '../../src/cli/locks/locked-processes.ts';
import { isMovable, mayWriteBeside } from '../../src/cli/recovery/recover-in-place.ts';
import { familyOf, parseProcesses } from '../../src/cli/locks/windows-processes.ts';
import { FileLogStore } from '../../src/index.ts';

/** Call it after the modules of Node.js have their mocks. */
function pretend(t: TestContext, system: NodeJS.Platform): void {
  const { platform } = process;
  Object.defineProperty(process, 'platform', { value: system });
  syncBuiltinESMExports();
  t.after(() => {
    Object.defineProperty(process, 'platform', { value: platform });
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
}

function storeDirectory(t: TestContext): string {
  const path = fs.mkdtempSync(join(tmpdir(), 'holdfast-systems-'));
  t.after(() => fs.rmSync(path, { recursive: true }));
  return path;
}

test("[CLI-790] Windows: a command's orphans are found, and no process with a reused pid", () => {
  const rows = [
    'CreationDate               ParentProcessId  ProcessId',
    '20260301125900.000000+060  100              11', // of an earlier process 100
    '20260301130001.000000+060  100              12',
    '20260301140002.000000+120  12               13',
    '20260301130005.000000+060  7                100', // the pid of the command, reused
    '20260301130006.000000+060  100              14',
    '20260301130003.000000+060  200              15', // its parent was known, and has ended
  ];
  const all = parseProcesses(Buffer.from(rows.join('  \r\r\n'), 'utf16le').toString('latin1'));
  const startedAt = '2026-03-01T12:00:00.000Z';
  const known = [
    { pid: 100, parent: 1, startedAt },
    { pid: 200, parent: 100, startedAt },
  ];
  const pids = familyOf(known, all).map(({ pid }) => pid);
  assert.deepEqual(pids, [12, 15, 13]);
});

test('[CLI-790] Windows: known processes are killed first, and a failed listing warns', (t) => {
  const steps: unknown[] = [];
  t.mock.method(childProcess, 'execFileSync', () => {
    steps.push('list');
    throw new Error('timed out');
  });
  t.mock.method(process, 'kill', (pid: number) => steps.push(pid));
  const warn = t.mock.method(process, 'emitWarning', () => undefined);
  pretend(t, 'win32');
  const known = [10, 11].map((pid) => ({ pid, parent: pid - 1, startedAt: undefined }));
  signalAll({ pid: 10, mark: 'mark', terminalSession: '', known }, 'SIGKILL');
  assert.deepEqual(steps.slice(0, 3), [10, 11, 'list']);
  assert.match(String(warn.mock.calls[0]?.arguments[0]), /may outlive its lock/);
});

test('[REPLICA-118] Windows: recover works inside the directory, which may be a root', (t) => {
  const path = storeDirectory(t);
  assert.equal(mayWriteBeside('/'), false);
  pretend(t, 'win32');
  assert.equal(isMovable(path), false);
});

const row = (ids: string, command: string): string => `${ids} Sun Mar  1 13:00:00 2026 ${command}`;

test("[CLI-791] macOS: on a terminal a command's orphans are found, except daemons", (t) => {
  t.mock.method(childProcess, 'execFileSync', (_file: string, [flags]: string[]) => {
    const marks = flags!.includes('E') ? ' HOLDFAST_LOCK_MARKS=mark' : '';
    const marked = [row('  11   1 ttys001', `sleep 9${marks}`), row('  12   1 ??', `ssh${marks}`)];
    return [...marked, row('  13   1 ttys001', 'vi'), ''].join('\n');
  });
  const kill = t.mock.method(process, 'kill', () => true);
  pretend(t, 'darwin');
  signalAll({ pid: 10, mark: 'mark', terminalSession: '', known: [] }, 'SIGKILL');
  const killed = kill.mock.calls.map((call) => call.arguments[0]);
  assert.deepEqual(killed, [11]);
});

test('[LOG-520] macOS: on a file system without locks, the heartbeat guards a store', async (t) => {
  const path = storeDirectory(t);
  const { openSync } = fs;
  t.mock.method(fs, 'openSync', (...args: Parameters<typeof openSync>) => {
    if (!String(args[0]).endsWith('.held')) return openSync(...args);
    throw Object.assign(new Error('not supported'), { errno: -constants.errno.EOPNOTSUPP });
  });
  const warn = t.mock.method(process, 'emitWarning', () => undefined);
  pretend(t, 'darwin');
  await using store = new FileLogStore({ path });
  await store.open({ newStoreId: 'a' });
  assert.match(String(warn.mock.calls[0]?.arguments[0]), /file system has no locks/);
  await assert.rejects(new FileLogStore({ path }).open({ newStoreId: 'b' }), {
    code: 'data-in-use',
  });
});
