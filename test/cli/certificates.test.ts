/**
 * Every way in which a node joins or rejoins when each node has its own certificate, under every
 * rule of `--peer-certificates`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { thirdOf } from '../support/thirds.ts';
import { buildOf, cliOf } from '../upgrade/builds.ts';
import { RELEASES } from '../upgrade/releases.ts';
import { lacks } from '../support/tools.ts';
import { SecuredCluster } from './secured-cluster.ts';

const INITIAL_MEMBERS = ['a', 'b', 'c'];
/** By default these certificates lead to the rule `id`. */
const RULES = thirdOf([undefined, 'address', 'any']);

async function bootstrapped(rule: string | undefined, program?: string): Promise<SecuredCluster> {
  const cluster = new SecuredCluster(rule);
  cluster.program = program;
  cluster.authority('ca');
  cluster.trust('ca');
  for (const id of INITIAL_MEMBERS) await cluster.move(id);
  for (const id of [...INITIAL_MEMBERS, 'me']) cluster.certify(id);
  await Promise.all(
    INITIAL_MEMBERS.map((id) => cluster.serve(id, INITIAL_MEMBERS).printed(/ serves /)),
  );
  await cluster.write();
  return cluster;
}

for (const rule of RULES) {
  const by = `rule ${rule ?? 'by default'}`;

  test(`[NODE-114] after a snapshot, empty nodes get in over TLS, ${by}`, async () => {
    await using cluster = await bootstrapped(rule);
    await cluster.kill('b');
    cluster.loseDisk('b');
    cluster.serve('b', INITIAL_MEMBERS);
    await cluster.votes('a', 'b', 'c');
    {
      await using client = await cluster.connect();
      await client.reinstall('c');
    }
    await cluster.votes('a', 'b', 'c');
    const added = await cluster.move('d');
    cluster.certify('d');
    cluster.serve('d', [], '--join');
    assert.equal((await cluster.command('member', 'add', added)).code, 0);
    await cluster.votes('a', 'b', 'c', 'd');
  });

  test(`[NODE-114] after recover, empty nodes get in over TLS, ${by}`, async () => {
    await using cluster = await bootstrapped(rule);
    await cluster.kill('a', 'b', 'c');
    for (const id of ['b', 'c']) cluster.loseDisk(id);
    await cluster.recover('a');
    await cluster.serve('a', []).printed(/ serves /);
    await cluster.kill('a');
    await cluster.serve('a', [], '--join').printed(/ serves /);
    for (const id of ['b', 'c']) {
      const added = `${id}=${cluster.addresses.get(id)}`;
      cluster.serve(id, id === 'b' ? [] : INITIAL_MEMBERS, ...(id === 'b' ? ['--join'] : []));
      const { code, stderr } = await cluster.command('member', 'add', added);
      assert.equal(code, 0, stderr);
      await cluster.votes('a', id);
    }
    await cluster.votes(...INITIAL_MEMBERS);
  });

  test(`[NODE-115] a node comes back from another host with its certificate, ${by}`, async (t) => {
    const reason = lacks('a second loopback address');
    if (reason !== false) return t.skip(reason);
    await using cluster = await bootstrapped(rule);
    await cluster.kill('b');
    await cluster.move('b', '127.0.0.2');
    // Its peers verify the recorded host until they know the new one.
    cluster.certify('b', 'ca', '127.0.0.1');
    cluster.serve('b', INITIAL_MEMBERS);
    await cluster.votes(...INITIAL_MEMBERS);
    cluster.certify('b');
    await cluster.kill('b');
    cluster.serve('b', INITIAL_MEMBERS);
    await cluster.votes(...INITIAL_MEMBERS);
  });

  test(`[NODE-115] the authority is replaced without a stop, ${by}`, async () => {
    await using cluster = await bootstrapped(rule);
    cluster.authority('next');
    cluster.trust('ca', 'next');
    await cluster.haveRenewed(1);
    for (const id of [...INITIAL_MEMBERS, 'me']) cluster.certify(id, 'next');
    await cluster.haveRenewed(2);
    cluster.trust('next');
    await cluster.haveRenewed(3);
    await cluster.votes(...INITIAL_MEMBERS);
    // The restarted node needs new connections to all its peers.
    await cluster.kill('b');
    cluster.loseDisk('b');
    cluster.serve('b', INITIAL_MEMBERS);
    await cluster.votes(...INITIAL_MEMBERS);
  });
}

test('[NODE-114] an empty node gets into the last release’s cluster after a snapshot', async () => {
  const released = cliOf(buildOf(RELEASES.at(-1)!, 'packed'));
  await using cluster = await bootstrapped(undefined, released);
  cluster.program = undefined;
  for (const id of INITIAL_MEMBERS) {
    await cluster.kill(id);
    if (id === 'b') cluster.loseDisk(id);
    cluster.serve(id, INITIAL_MEMBERS);
    await cluster.votes(...INITIAL_MEMBERS);
  }
});
