/** When a call that a node has rejected is sent again, and how it ends. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CallOptions } from '../../src/client/api/common.ts';
import { NO_SESSION, type ClientSessions } from '../../src/client/calls/acting-session.ts';
import { RegistryCalls } from '../../src/client/calls/registry-calls.ts';
import { Sequencer } from '../../src/client/calls/write-sequencer.ts';
import { PendingCall, type CallHost } from '../../src/client/link/pending-call.ts';
import { RenewalRequest } from '../../src/client/sessions/renewals.ts';
import { registrySettings } from '../../src/client/values/settings.ts';
import { encodeCommand, type SessionId } from '../../src/registry/index.ts';
import { BARE_HEADER } from '../../src/registry/schema/codec/command.ts';
import { failure, harness } from './support/harness.ts';
import { fixedDeadline } from '../../src/client/time/call-deadline.ts';

for (const [rejection, code] of [
  ['no-leader', 'no-quorum'],
  ['quarantined', 'quarantined'],
  ['removed-node', 'removed-node'],
  ['wiped-node', 'wiped-node'],
] as const) {
  test(`a write rejected with ${rejection} pauses, and ends with ${code}`, async () => {
    const { time, cluster, registry } = harness({ endpoints: ['a:1'] });
    await time.until(registry.put('first', 'v'));
    cluster.latencyMs = () => 0;
    cluster.leader = '';
    const sentAtMs: number[] = [];
    cluster.fateOf = ({ type }) => {
      if (type !== 'propose') return { type: 'served' };
      sentAtMs.push(time.now());
      return { type: 'refused', code: rejection };
    };
    const error = await time.until(failure(registry.put('a', '1', { timeout: '1s' })));
    assert.deepEqual([error.code, error.outcome], [code, 'not-applied']);
    assert.ok(sentAtMs[1]! - sentAtMs[0]! >= 5, `it was sent at ${sentAtMs.join(', ')}`);
  });
}

test('[API-540] a write without a number that is rejected at once is not applied', async () => {
  const { time, registry } = harness();
  const error = await time.until(failure(registry.openSession({ ttl: '1ms' })));
  assert.equal(error.outcome, 'not-applied');
});

test('a call that gets a retry-after is resent once, after that time', () => {
  const pauses: (number | undefined)[] = [];
  const host = { now: () => 0, again: (_call, _pause, ms) => void pauses.push(ms) } as CallHost;
  const deadline = fixedDeadline(host as never, 1_000);
  const call = { request: { type: 'status' }, repeatable: true, deadline } as const;
  const outcome = { onResponse: () => assert.fail('answered'), failed: assert.fail };
  const pending = new PendingCall(call, 0, host, outcome);
  const error = { code: 'overloaded', message: '', outcome: 'not-applied', leader: '' } as const;
  pending.response({ type: 'error', id: 1, ...error, fields: { retryAfterMs: 300 } });
  assert.deepEqual(pauses, [300]);
});

test('a renewal is given up once all of its sessions have ended', () => {
  let signal!: AbortSignal;
  const link = {
    call: (call: { deadline: { signal: AbortSignal } }) =>
      new Promise(() => ({ signal } = call.deadline)),
  };
  const session = { id: 1, deadlineMs: 1, renewing: () => {} };
  const request = new RenewalRequest([session, session] as never);
  void request.send({ link, environment: { now: () => 0 } } as never);
  request.ended();
  assert.equal(signal.aborted, false);
  request.ended();
  assert.equal(signal.aborted, true);
});

test('a call is rejected at once if it would have to wait beyond its deadline', () => {
  const codes: string[] = [];
  const host = { now: () => 0, settled: () => {} } as unknown as CallHost;
  const deadline = fixedDeadline(host as never, 300);
  const call = { request: { type: 'status' }, repeatable: true, deadline } as const;
  const failed = ({ code }: { code: string }): void => void codes.push(code);
  const pending = new PendingCall(call, 0, host, { onResponse: () => assert.fail(), failed });
  const error = { code: 'overloaded', message: '', outcome: 'not-applied', leader: '' } as const;
  pending.response({ type: 'error', id: 1, ...error, fields: { retryAfterMs: 300 } });
  pending.lost('it has ended already');
  assert.deepEqual(codes, ['overloaded']);
});

for (const [wait, window, maxWindow] of [
  ["room in the client's window", 1, 2],
  ["room in the registry's window", 2, 1],
] as const) {
  test(`a write that ends while it waits for ${wait} is never applied`, async () => {
    const { time, cluster, link, registry } = harness();
    const { id } = await time.until(registry.openSession({ ttl: '1m' }));
    cluster.raise();
    cluster.apply(encodeCommand(BARE_HEADER, { type: 'changeLimits', limits: { maxWindow } }));
    const sessions = { find: () => undefined } as unknown as ClientSessions;
    const calls = new RegistryCalls(link, time, registrySettings({}), () => sessions);
    const session = { ...NO_SESSION, session: id as SessionId, sequencer: new Sequencer(window) };
    const write = (key: string, options?: CallOptions): Promise<unknown> =>
      calls.proposeAs({ type: 'delete', key }, session, calls.deadline(options));
    const { revision } = cluster.registry.view;
    for (const key of ['timeout', 'aborted']) await time.until(registry.put(key, ''));
    for (const end of ['timeout', 'aborted']) {
      cluster.fateOf = () => ({ type: 'held' });
      const first = write('first');
      await time.advance(10);
      cluster.fateOf = () => ({ type: 'served' });
      const stop = new AbortController();
      const timeout = end === 'timeout' ? '50ms' : '5s';
      const ended = failure(write(end, { timeout, signal: stop.signal }));
      await time.advance(100);
      if (end === 'aborted') stop.abort();
      cluster.held.pop()!();
      await time.until(first);
      const { code, outcome } = await time.until(ended);
      assert.deepEqual([code, outcome], [end, 'not-applied']);
    }
    await time.advance(100);
    assert.equal(cluster.registry.view.revision, revision + 2);
  });
}

test('[API-21] a write in doubt gets no new number if its retry meets a full window', async () => {
  const { time, cluster, registry } = harness();
  await time.until(registry.put('opens the session', ''));
  // From level 5 on the write keeps its number, and is sent again.
  cluster.raise(4);
  cluster.apply(encodeCommand(BARE_HEADER, { type: 'changeLimits', limits: { maxWindow: 1 } }));
  const fates = ['held', 'doubted'] as const;
  let attempts = 0;
  cluster.fateOf = ({ type }) => ({ type: (type === 'propose' && fates[attempts++]) || 'served' });
  void registry.put('first', '').catch(() => {});
  await time.advance(10);
  const { code, outcome } = await time.until(failure(registry.put('second', '')));
  assert.deepEqual([code, outcome, attempts], ['overloaded', 'unknown', 3]);
});
