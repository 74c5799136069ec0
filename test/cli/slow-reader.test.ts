/** Commands that print much wait for the reader of their output, and end when it leaves. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { CLI } from '../../jepsen-lite/real/process-cluster.ts';
import { connect } from '../../src/client/index.ts';
import { oneNode } from './one-node.ts';

const ITEMS = 5;
const node = oneNode();

/** Makes every write of `body` fill the output, and returns how often it waited for the reader. */
async function pausesOf(body: () => Promise<unknown>): Promise<number> {
  const { stdout } = process;
  const others = stdout.listenerCount('drain');
  const state = { pauses: 0, ended: false };
  Object.defineProperty(stdout, 'writableNeedDrain', { configurable: true, value: true });
  try {
    const done = body().finally(() => (state.ended = true));
    while (!state.ended) {
      if (stdout.listenerCount('drain') > others) {
        state.pauses++;
        stdout.emit('drain');
      }
      await setImmediate();
    }
    await done;
  } finally {
    Reflect.deleteProperty(stdout, 'writableNeedDrain');
  }
  return state.pauses;
}

test('[CLI-510] commands that print much wait for a slow reader after each item', async () => {
  await using client = await connect({ endpoints: [node.endpoint] });
  const { registry } = client;
  const { revision } = await registry.list();
  const map = await registry.map('m');
  const table = await registry.table('t');
  for (let i = 0; i < ITEMS; i++) {
    await registry.put(`k/${i}`, 'v');
    await map.put(`${i}`, i);
    await table.store(`${i}`, 'v');
    await registry.lock(`l/${i}`);
    await registry.openSession();
    await registry.table(`t${i}`);
    await registry.map(`m${i}`);
  }
  const past = ['--from', String(revision + 1), '--count', String(ITEMS)];
  const commands = [
    ['list', 'k/'],
    ['export', 'k/'],
    ['map', 'entries', 'm'],
    ['map', 'list'],
    ['table', 'entries', 't'],
    ['table', 'list'],
    ['session', 'list'],
    ['locks', 'l/'],
    ['changes', 'k/'],
    ['watch', 'k/', ...past],
    ['map', 'watch', 'm', ...past],
  ];
  for (const [verb = '', ...rest] of commands) {
    for (const format of ['simple', 'json', 'table']) {
      const args = [verb, ...rest, '-w', format];
      const pauses = await pausesOf(() => node.ok(...args));
      assert.ok(pauses >= ITEMS, `${args.join(' ')} waited ${pauses} times`);
    }
  }
});

test('[CLI-181] a list ends quietly when its reader has gone', async () => {
  await using client = await connect({ endpoints: [node.endpoint] });
  // Far more than a pipe holds.
  for (let i = 0; i < 8; i++) await client.registry.put(`big/${i}`, 'x'.repeat(1_000_000));
  for (const format of ['simple', 'json']) {
    const args = [CLI, 'list', 'big/', '-w', format, '--endpoints', node.endpoint];
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    let stderr = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    child.stdout.once('data', () => child.stdout.destroy());
    const [code]: unknown[] = await once(child, 'close');
    assert.deepEqual([code, stderr], [0, '']);
  }
});
