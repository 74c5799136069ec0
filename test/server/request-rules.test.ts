/** Requests that Holdfast's client never sends: the node checks their rules itself. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNFILTERED, type Request } from '../../src/protocol/index.ts';
import type { FencingToken, SessionId } from '../../src/registry/index.ts';
import { until } from '../support/until.ts';
import { NetworkClient, NetworkService } from './support/network.ts';

const LONG = 'k'.repeat(70_000);
const WATCH = { type: 'watch', id: 1, start: 'a', end: 'b', from: 1, filter: UNFILTERED } as const;
const GRANT = {
  type: 'awaitGrant',
  id: 1,
  session: 1 as SessionId,
  token: 1 as FencingToken,
} as const;
const CALL = { id: 1, timeoutMs: 0 } as const;
const BEGIN = { type: 'begin', method: 'password', name: 'u', nonce: new Uint8Array(16) } as const;
const ADD = { type: 'add', id: 'b', address: 'b:1', promote: true } as const;

const BROKEN: readonly (readonly [Request, RegExp])[] = [
  [{ ...WATCH, end: 'a' }, /must be after its start/],
  [{ ...WATCH, start: LONG, end: undefined }, /too long for any key/],
  [{ ...WATCH, end: LONG.repeat(20) }, /too-large: request of \d+ bytes/],
  [{ ...GRANT, name: '' }, /must not be empty/],
  [{ ...GRANT, name: LONG }, /too long for any key/],
  [{ ...CALL, type: 'transfer', to: 'a\nb' }, /invalid-argument/],
  [{ ...CALL, type: 'member', change: { ...ADD, id: LONG } }, /a node id must have at most/],
  [{ ...CALL, type: 'member', change: { ...ADD, address: 'nowhere' } }, /must be host:port/],
  [{ type: 'examine', id: 1, diagnostic: { type: 'profile', durationMs: 1e9 } }, /at most 60 s/],
  [{ type: 'login', id: 1, step: { ...BEGIN, name: LONG } }, /name of a user must have at most/],
  [{ type: 'login', id: 1, step: { ...BEGIN, nonce: new Uint8Array(1) } }, /16 to 64 bytes/],
];

test('[CONN-8] a request that breaks a rule gets an error, and its connection stays', async () => {
  await using service = await NetworkService.start();
  using client = await NetworkClient.connect(service);
  for (const [i, [request, rule]] of BROKEN.entries()) {
    client.send({ ...request, id: i + 1 });
    await until(`the response to ${rule}`, () => client.of(i + 1).length > 0);
    const [response] = client.of(i + 1);
    assert.ok(response?.type === 'error' && response.outcome === 'not-applied', `${rule}`);
    assert.match(`${response.code}: ${response.message}`, rule);
    assert.ok(response.message.length < 1000, `${rule}`);
  }
});
