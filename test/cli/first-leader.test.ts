/** status: a cluster that has just started. */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePorts } from '../support/ports.ts';
import { runCli, startCli } from './run-cli.ts';

test('[CLI-187] [CLI-202] status waits for a first leader, and shows all members', async () => {
  const addresses = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  const peers = addresses.map((address, at) => `n${at}=${address}`).join(',');
  const settings = ['--store', 'memory', '--peers', peers, '--set', 'electionTimeoutMs=400'];
  const nodes = addresses.map((address, at) =>
    startCli(['serve', '--id', `n${at}`, '--listen', address, ...settings]),
  );
  try {
    await Promise.all(nodes.map((node) => node.printed(/ serves/)));
    const status = await runCli(['status', '--endpoints', addresses.join(',')]);
    assert.equal(status.code, 0, status.stderr);
    assert.match(status.stdout, /leader/);
    assert.equal((await runCli(['lock', 'x', '--endpoints', addresses[0]!])).code, 0);
    for (const address of addresses) {
      const locks = await runCli(['locks', '-w', 'json', '--endpoints', address]);
      const [lock] = JSON.parse(locks.stdout);
      assert.ok(lock.holders[0].remainingMs > 0, 'only the leader knows the time left');
    }
    const all = await runCli(['status', '--all', '-w', 'json', '--endpoints', addresses[0]!]);
    const rows: Record<string, unknown>[] = JSON.parse(all.stdout);
    assert.deepEqual(rows.map(({ id }) => String(id)).toSorted(), ['n0', 'n1']);
    const [nowhere] = await freePorts(1);
    const added = ['member', 'add', `n2=127.0.0.1:${nowhere}`, '--endpoints', addresses[0]!];
    assert.equal((await runCli(added)).code, 0);
    const lacking = await runCli(['status', '--all', '--endpoints', addresses[0]!]);
    assert.equal(lacking.code, 4, 'the cluster works, and a member is missing');
    assert.match(lacking.stdout, /^n2 .* unreachable/m, 'the others know its id');
    let reported = lacking;
    // The leader names a member after some seconds.
    const end = performance.now() + 60_000;
    while (!reported.stderr.includes('has not responded') && performance.now() < end) {
      reported = await runCli(['status', '--all', '--endpoints', addresses[0]!]);
    }
    assert.match(
      reported.stderr,
      /^[^;]* n2 at [^;]* has not responded for \d+ s\n$/,
      'named once',
    );
    const healthy = await runCli(['status', '--endpoints', addresses.join(',')]);
    assert.equal(healthy.code, 0, 'health checks of these nodes must not fail for another one');
  } finally {
    for (const node of nodes) node.kill('SIGTERM');
    await Promise.all(nodes.map((node) => node.result));
  }
});

test('[CLI-187] status also waits for nodes on disks, whose log begins beyond 0', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'holdfast-first-leader-'));
  const addresses = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  const peers = addresses.map((address, at) => `n${at}=${address}`).join(',');
  const settings = ['--store', 'file', '--peers', peers, '--set', 'electionTimeoutMs=60000'];
  const nodes = addresses.map((address, at) => {
    const own = ['--id', `n${at}`, '--listen', address, '--data', join(directory.path, `${at}`)];
    return startCli(['serve', ...own, ...settings]);
  });
  try {
    await Promise.all(nodes.map((node) => node.printed(/bootstrapped the cluster/)));
    const beganAtMs = performance.now();
    const status = await runCli(['status', '-w', 'json', '--endpoints', addresses.join(',')]);
    assert.ok(JSON.parse(status.stdout)[0].commitIndex > 0);
    assert.match(status.stderr, /no-leader/);
    assert.ok(performance.now() - beganAtMs >= 3_000);
  } finally {
    for (const node of nodes) node.kill('SIGKILL');
    await Promise.all(nodes.map((node) => node.result));
  }
});
