/** `holdfast dev`: a cluster whose processes start and end with it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freeRange } from '../support/ports.ts';
import { runCli, startCli, type RunningCli } from './run-cli.ts';

async function startDev(nodes = 1): Promise<{ dev: RunningCli; port: string }> {
  const [port] = (await freeRange()).match(/\d+/)!;
  const args = ['dev', '--nodes', String(nodes), '--store', 'memory', '--port', port];
  const dev = startCli(args);
  await dev.printed(/The cluster is ready/);
  return { dev, port };
}

/** Resolves when no process listens there any more. */
async function untilGone(port: string): Promise<void> {
  const endpoint = `127.0.0.1:${port}`;
  for (;;) {
    const asked = ['get', 'k', '--consistency', 'local', '--timeout', '200ms'];
    const { stderr } = await runCli([...asked, '--endpoints', endpoint]);
    if (/ECONNREFUSED/.test(stderr)) return;
  }
}

test('[CLI-25] a second dev on the same port prints the reason and ends', async () => {
  const { dev, port } = await startDev();
  const args = ['dev', '--nodes', '1', '--store', 'memory', '--port', port];
  const second = await runCli(args);
  dev.kill('SIGINT');
  assert.equal((await dev.result).code, 0);
  assert.equal(second.code, 1, second.stdout);
  assert.equal(second.stdout, '', 'nothing was started');
  assert.match(second.stderr, /^holdfast: address-in-use: .*another 'holdfast dev'.*--port.*\n$/);
  await untilGone(port);
});

test('the nodes end when their dev process is killed', async () => {
  const { dev, port } = await startDev();
  dev.kill('SIGKILL');
  await untilGone(port);
});

test('[SHUTDOWN-11] Ctrl-C stops three nodes without a warning', async () => {
  const { dev } = await startDev(3);
  dev.kill('SIGINT');
  const { code, stdout } = await dev.result;
  const stopping = stdout.slice(stdout.indexOf('\nstopping\n'));
  assert.equal(stopping.match(/ stops: /g)?.length, 3, stdout);
  assert.doesNotMatch(stopping, / (warn|error) /);
  assert.equal(code, 0);
});

test('status leaves the unused ports of a local range out of its table', async () => {
  const { dev, port } = await startDev();
  const { stdout } = await runCli(['status', '--discover', `local:${port}-${Number(port) + 2}`]);
  dev.kill('SIGINT');
  await dev.result;
  assert.match(stdout, /leader/);
  assert.doesNotMatch(stdout, /unreachable/);
});
