/** `holdfast dump` prints the log of a stopped node. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { Holdfast, type StartOptions } from '../../src/index.ts';
import { runCli } from './run-cli.ts';

function dataPath(t: TestContext): string {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-dump-'));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  return join(root, 'data');
}

function start(data: string, store: StartOptions['store']) {
  return Holdfast.start({ id: 'a', listen: '127.0.0.1:0', data, store, log() {} });
}

for (const kind of ['file', 'sqlite', 'level'] as const) {
  test(`[CLI-580] ${kind}: dump prints the vote, the snapshot and the entries`, async (t) => {
    const data = dataPath(t);
    {
      await using node = await start(data, kind);
      await node.registry.put('early', '1');
      await node.saveSnapshot();
      await node.registry.put('late', 'a value to find');
    }
    const json = await runCli(['dump', '--data', data, '-w', 'json']);
    const { storeId, metadata, snapshot, entries } = JSON.parse(json.stdout);
    assert.equal(metadata.votedFor, 'a');
    const put = entries.find((one: { data: string }) => atob(one.data).includes('a value to find'));

    const lines = (await runCli(['dump', '--data', data])).stdout.trimEnd().split('\n');
    assert.deepEqual(lines.slice(0, 4), [
      `store: ${storeId}`,
      `term: ${metadata.term}`,
      'vote: a',
      `snapshot: index ${snapshot.index}, term ${snapshot.term}, voters a`,
    ]);
    assert.equal(lines.length, 4 + entries.length);
    const fields = [put.index, put.term, Math.round(put.time), 'command', atob(put.data).length];
    assert.ok(lines.includes(fields.join('\t')));
  });
}

test('[CLI-580] dump rejects a running node, which goes on', async (t) => {
  const data = dataPath(t);
  await using node = await start(data, 'file');
  const { code, stderr } = await runCli(['dump', '--data', data]);
  assert.notEqual(code, 0);
  assert.match(stderr, /stop it first/);
  await node.registry.put('key', 'value');
});

test("[CLI-580] dump rejects a mistyped path and a program's own store", async (t) => {
  const data = dataPath(t);
  const mistyped = await runCli(['dump', '--data', data]);
  assert.notEqual(mistyped.code, 0);
  assert.match(mistyped.stderr, /holds no store: check --data/);
  assert.ok(!existsSync(data));
  mkdirSync(join(data, 'custom-store'), { recursive: true });
  writeFileSync(join(data, 'custom-store', 'log'), '');
  assert.match((await runCli(['dump', '--data', data])).stderr, /call dumpLog there/);
});
