/** A node joins with a token from the command line; a client's certificate cannot create one. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../support/ports.ts';
import { runCli, startCli, type RunningCli } from './run-cli.ts';

/** The tests run with the tree's root as working directory. */
const FIXTURES = 'test/transport/fixtures/members';
const data = mkdtempSync(join(tmpdir(), 'holdfast-token-'));
const nodes: RunningCli[] = [];
let at: string[] = [];

/** Each file has both, certificate and key. */
function tls(name: string): string[] {
  const file = `${FIXTURES}/${name}.pem`;
  return ['--tls-ca', `${FIXTURES}/ca.pem`, '--tls-cert', file, '--tls-key', file];
}

function serve(id: string, listen: string, ...more: readonly string[]): RunningCli {
  const store = id === 'a' ? ['--data', data] : ['--store', 'memory'];
  const node = startCli(['serve', '--id', id, '--listen', listen, ...store, ...more]);
  nodes.push(node);
  return node;
}

before(async () => {
  at = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  await serve('a', at[0]!, ...tls('a')).printed(/a serves/);
  // A node that would begin alone adds no member.
  const alone = nodes.pop()!;
  alone.kill('SIGKILL');
  await alone.result;
  await serve('a', at[0]!, '--join', ...tls('a')).printed(/a serves/);
});

after(async () => {
  for (const node of nodes) node.kill('SIGKILL');
  await Promise.all(nodes.map((node) => node.result));
  rmSync(data, { recursive: true });
});

async function ok(...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runCli([
    ...args,
    '--endpoints',
    at[0]!,
    '--timeout',
    '10s',
  ]);
  assert.equal(code, 0, stderr);
  return stdout.trim();
}

test('[CLI-151] a node whose certificate does not name it joins with a token only', async () => {
  await ok('member', 'add', `d=${at[1]}`, ...tls('web'));
  const rejected = serve('d', at[1]!, '--join', ...tls('web'));
  await nodes[0]!.printed(
    /does not name 'd', and 'd' has no join token: .*`holdfast member token`/,
  );
  rejected.kill('SIGKILL');
  await rejected.result;
  const token = await ok('member', 'token', '--id', 'd', ...tls('a'));
  serve('d', at[1]!, '--join', '--token', token, ...tls('web'));
  await nodes[0]!.printed(/d is at/);
  let members = '';
  for (let tries = 0; tries < 100 && !members.includes(`d\t${at[1]}\tvoter`); tries++) {
    await sleep(100);
    members = await ok('member', 'list', ...tls('a'));
  }
  const status = await runCli(['status', '--endpoints', at[1]!, ...tls('a')]);
  assert.match(status.stdout, /follower/);
});

test('[CLI-151] options that exclude each other are bad usage', async () => {
  const wrong: readonly (readonly [args: readonly string[], rule: RegExp])[] = [
    [['--token', 'x'], /--token requires --tls-ca/],
    [['--token', 'x', ...tls('a')], /joinToken is incomplete/],
    [['--client-certificates', 'optional'], /--client-certificates requires --tls-ca/],
    [['--peer-certificates', 'all', ...tls('a')], /must be id, address or any, not 'all'/],
  ];
  for (const [args, rule] of wrong) {
    const serving = ['serve', '--id', 'e', '--listen', at[2]!, '--store', 'memory', ...args];
    const { code, stderr } = await runCli(serving);
    assert.match(stderr, rule);
    assert.equal(code, 2);
  }
  const none = await runCli(['member', 'token', '--id', 'd', '--endpoints', at[0]!]);
  assert.match(none.stderr, /a join token is signed with a member's key/);
  assert.equal(none.code, 2);
});
