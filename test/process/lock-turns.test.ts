/** Many callers in two processes count under one lock, while their leader is killed. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';

test('[LOCK-341] two processes with 200 callers each count to 400, in turns', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-turns-'));
  const [a, b, c] = await freeAddresses(3);
  const nodes = ['a', 'b', 'c'].map((id) => {
    const place = JSON.stringify({ id, peers: { a, b, c }, path: join(root, id) });
    const child = fork('test/process/counting-node.mjs', [place]);
    return { id, child, ready: once(child, 'message'), ended: once(child, 'exit') };
  });
  t.after(async () => {
    await Promise.all(nodes.map(({ child, ended }) => (child.kill('SIGKILL'), ended)));
    rmSync(root, { recursive: true });
  });
  const { leader } = (await Promise.all(nodes.map(({ ready }) => ready)))[0]![0];
  const counts: { readonly id: string; readonly counted: number }[] = [];
  for (const { id, child } of nodes.filter((one) => one.id !== leader)) {
    child.on('message', ({ counted }: { counted: number }) => {
      if (counts.push({ id, counted }) !== 150) return;
      nodes.find((one) => one.id === leader)!.child.kill('SIGKILL');
    });
    child.send('count');
  }
  await until('all callers', () => counts.length === 400, { withinMs: 120_000 });
  counts.sort((one, other) => one.counted - other.counted);
  assert.ok(counts.every(({ counted }, at) => counted === at + 1));
  const share = counts.slice(0, 200).filter(({ id }) => id === counts[0]!.id).length;
  assert.ok(share > 50 && share < 150, `one process had ${share} of the first 200 turns`);
});
