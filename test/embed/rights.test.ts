/** The behaviour of a program that may use only a part of the keys. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../src/client/index.ts';
import {
  decodeResult,
  encodeCommand,
  NODE,
  type Revision,
  type RightsCommand,
  type SessionId,
} from '../../src/registry/index.ts';
import type { RunningServer } from '../../src/server/index.ts';
import { TestCluster } from '../server/support/cluster.ts';

const ROOT_ROLE = 1;
const HEADER = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a', login: NODE };
const at = 0 as Revision;

/** Resolves to the id of the record; undefined if the command was rejected. */
function change({ node }: RunningServer, command: RightsCommand): Promise<number | undefined> {
  return new Promise((resolve) => {
    node.propose(encodeCommand(HEADER, command), (response) => {
      const result = response.type === 'ok' ? decodeResult(response.payload) : undefined;
      resolve(result?.type === 'rights' ? result.id : undefined);
    });
  });
}

/** Guests may read and write the keys from `a` to `end`. */
async function allow(server: RunningServer, end: string, id = 0): Promise<number> {
  const grants = [{ kind: 'keys', verbs: ['read', 'write'], start: 'a', end }] as const;
  const role = { id, name: 'guest', powers: [], auditsReads: false, grants };
  return (await change(server, { type: 'putRole', at, role }))!;
}

async function close(server: RunningServer): Promise<number> {
  const admin = { id: 0, name: 'admin', roles: [ROOT_ROLE], maxSessions: 0, writesPerSecond: 0 };
  let user: number | undefined;
  // Changes of rights are rejected until the cluster has reached its newest level.
  while (user === undefined) user = await change(server, { type: 'putUser', at, user: admin });
  const method = { type: 'certificate', name: 'admin' } as const;
  await change(server, { type: 'putLogin', at, login: { id: 0, user, endsAt: 0, method } });
  const role = await allow(server, 'c');
  await change(server, { type: 'setGuest', at, roles: [role], secret: new Uint8Array(0) });
  return role;
}

test('[SM-145] [SM-149] clients learn what they may not do, and watches end', async () => {
  await using cluster = await TestCluster.start();
  const leader = await cluster.leader();
  const role = await close(leader);
  const endpoints = Array.from(cluster.options.values(), ({ listen }) => listen);
  await using client = await connect({ endpoints });
  const { registry } = client;
  await registry.put('a', '1');
  assert.equal((await registry.get('a'))?.text(), '1');
  const denied = { code: 'denied', outcome: 'not-applied' };
  await assert.rejects(registry.put('z', '1'), { ...denied, message: /write key "z"/ });
  await assert.rejects(registry.get('z'), denied);
  await assert.rejects(registry.list(), { ...denied, message: /read all keys: log in/ });
  await assert.rejects(registry.lock('z'), denied);
  const keys: string[] = [];
  const watching = (async (): Promise<void> => {
    for await (const event of registry.watch({ prefix: 'b', from: 1 })) {
      keys.push(event.key);
      await allow(leader, 'b', role);
    }
  })();
  await registry.put('b1', '1');
  await assert.rejects(watching, { code: 'denied', message: /read all keys that begin with "b"/ });
  assert.deepEqual(keys, ['b1']);
  await assert.rejects(registry.put('b2', '1'), denied);
  await registry.put('a', '2');
});
