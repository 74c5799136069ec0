import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect, Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { SETTINGS } from './support/cluster.ts';

const home = mkdtempSync(join(tmpdir(), 'holdfast-audited-'));
after(() => rmSync(home, { recursive: true }));

function start(audit: string): Promise<HoldfastNode> {
  const store = new MemoryLogStore();
  return Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store,
    settings: SETTINGS,
    http: true,
    audit,
  });
}

/** The authors and keys of writes, from the audit lines that have keys. */
function writes(path: string): unknown[] {
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  return lines
    .map((line) => JSON.parse(line) as Record<string, unknown>)
    .filter(({ keys }) => keys !== undefined)
    .map(({ client, request, keys, result }) => [client, request, keys, result]);
}

test('[WHO-10] the file has the writes of programs, local and remote', async () => {
  const path = join(home, 'all');
  const node = await start(path);
  await node.registry.put('own', '1');
  const client = await connect({ endpoints: [node.address], name: 'report' });
  await client.registry.put('remote', '1');
  const lock = await node.registry.acquire('remote');
  await assert.rejects(client.registry.delete('remote'), { code: 'locked' });
  await client.close();
  const names = node.metrics().map(({ name }) => name);
  assert.ok(names.includes('holdfast_audit_lines_left_out_total'));
  await lock.unlock();
  await node.stop();
  const here = 'the program of this node';
  assert.deepEqual(writes(path), [
    [here, 'put', ['own'], 'done'],
    ['report', 'put', ['remote'], 'done'],
    [here, 'lock', ['remote'], 'done'],
    ['report', 'delete', ['remote'], 'locked'],
  ]);
});

test('[WHO-19] a change in the live page has the address of its user', async () => {
  const path = join(home, 'page');
  const node = await start(path);
  const body = JSON.stringify({ key: 'page', value: '1' });
  const headers = { 'content-type': 'application/json' };
  const url = `http://${node.address}/ui/key`;
  const reply = await fetch(url, { method: 'PUT', body, headers });
  assert.equal(reply.status, 200, await reply.text());
  await node.stop();
  const line = readFileSync(path, 'utf8')
    .split('\n')
    .find((text) => text.includes('"txn"'));
  const { client, address, result } = JSON.parse(line ?? '{}') as Record<string, unknown>;
  assert.deepEqual([client, address, result], ['the live page', '127.0.0.1', 'done']);
});

test('[WHO-15] a node does not start with a file that it cannot write', async () => {
  await assert.rejects(start(join(home, 'missing', 'file')), {
    code: 'invalid-argument',
    message: /^audit: cannot write to .*ENOENT.*: name a file that this process may write/,
  });
});
