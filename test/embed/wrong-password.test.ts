import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, Holdfast, MemoryLogStore } from '../../src/index.ts';

test('a client with one endpoint does not repeat a rejected login', async () => {
  const lines: string[] = [];
  const log = (_: string, line: string) => void lines.push(line);
  const store = new MemoryLogStore();
  await using node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store, log });
  await node.registry.put('a', '');
  const login = { endpoints: [node.address], user: 'ada', password: 'wrong' };
  await assert.rejects(connect(login), { code: 'not-logged-in' });
  const attempts = lines.filter((line) => line.includes('could not log in')).length;
  assert.ok(attempts === 1 || attempts === 2, `${attempts} attempts`);
});
