import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemClientEnvironment, type ClientProgram } from '../../src/client/index.ts';
import { harness, type Harness, type HarnessOptions } from './support/harness.ts';

const PROGRAM: ClientProgram = { name: 'orders.js', host: 'web-1', pid: 17 };

function described(options: HarnessOptions = {}): Harness {
  const made = harness(options);
  made.time.program = PROGRAM;
  return made;
}

test('[WHO-2] every session names the client that opened it', async () => {
  const { time, registry } = described();
  await time.until(registry.openSession({ label: 'mine', metadata: 'für mich' }));
  await time.until(registry.put('k', 'v'));
  await time.until(registry.acquire('job'));
  await time.until(registry.election('leader').campaign('me'));
  const sessions = await time.until(registry.sessions());
  assert.ok(sessions.length >= 3, `${sessions.length} sessions`);
  for (const { label, client, metadata } of sessions) {
    assert.deepEqual(client, PROGRAM, label);
    assert.equal(new TextDecoder().decode(metadata), label === 'mine' ? 'für mich' : '');
  }
});

test('[WHO-2] the option name replaces the file name of the program', async () => {
  const { time, registry, another } = described({ name: 'nightly report' });
  await time.until(registry.openSession());
  await time.until(another({ name: '' }).openSession());
  const sessions = await time.until(registry.sessions());
  const names = sessions.map(({ client }) => client?.name);
  assert.deepEqual(names, ['nightly report', 'orders.js']);
  assert.throws(() => another({ name: 'n'.repeat(256) }), { code: 'invalid-argument' });
});

test('[WHO-3] a description that does not fit is left out', async () => {
  const { time, registry } = described();
  const { maxLabelBytes } = await time.until(registry.limits.get());
  const metadata = new Uint8Array(maxLabelBytes).fill(7);
  await time.until(registry.openSession({ metadata }));
  const [session] = await time.until(registry.sessions());
  assert.equal(session?.client, undefined);
  assert.deepEqual(session?.metadata, metadata);
  const tooLong = new Uint8Array(maxLabelBytes + 1);
  const opening = time.until(registry.openSession({ metadata: tooLong }));
  await assert.rejects(opening, { code: 'too-large' });
});

test('[WHO-2] a client knows its program, machine and process', () => {
  const { program } = systemClientEnvironment;
  assert.equal(program?.pid, process.pid);
  assert.match(program?.name ?? '', /^[^/\\]+$/);
  assert.notEqual(program?.host, '');
});
