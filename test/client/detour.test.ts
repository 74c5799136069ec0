/** When the calls of a fixed peer's program leave its node, and when they return. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OpenEndpoint } from '../../src/client/link/link.ts';
import { RetryingLink } from '../../src/client/link/retrying-link.ts';
import { VirtualTime } from './support/virtual-time.ts';
import { fixedDeadline } from '../../src/client/time/call-deadline.ts';

/**
 * Each node serves from the given time on, and otherwise fails a request at its timeout. The own
 * node is `home`, and `leader` never connects.
 */
function program(servesFromMs: Record<string, number>, { code = 'no-quorum', hears = false } = {}) {
  const time = new VirtualTime();
  const [startMs, dialed] = [time.now(), [] as string[]];
  const open: OpenEndpoint = (node, events) => {
    const waitMs = () => Math.max(1, startMs + servesFromMs[node]! - time.now());
    // Like a node without data, the own one reports no level.
    const level = node === 'home' ? {} : { level: 8 };
    const notice = { type: 'leader', id: 0, address: 'leader', ...level } as const;
    dialed.push(node);
    if (node !== 'leader') {
      events.opened(node);
      time.setTimer(hears ? 1 : waitMs(), () => events.response(notice));
    }
    return {
      close: () => undefined,
      send: (request) => {
        const { id, timeoutMs } = { timeoutMs: 1, ...request };
        const failure = { id, code, message: code, outcome: 'not-applied', leader: '' } as const;
        const ok = { type: 'ok', id, payload: Buffer.from(node) } as const;
        const response = waitMs() <= timeoutMs ? ok : ({ type: 'error', ...failure } as const);
        time.setTimer(Math.min(waitMs(), timeoutMs), () => events.response(response));
      },
    };
  };
  const others = { open, addresses: () => ['leader', 'other'] };
  const timing = { environment: time, connectTimeoutMs: 1_000, silenceMs: 0, maxInFlight: 9 };
  const link = new RetryingLink({
    ...timing,
    endpoints: ['home'],
    open,
    others,
    followLeader: false,
  });
  const write = async () => {
    const request = { type: 'propose', command: new Uint8Array(0) } as const;
    const { response } = await time.until(
      link.call({ request, repeatable: true, deadline: fixedDeadline(time, 5_000) }),
    );
    return response.type === 'ok' && String(Buffer.from(response.payload));
  };
  return { time, dialed, write, link };
}

for (const hears of [false, true]) {
  test(`[DIAL-6] no call fails if its node hears ${hears ? 'its' : 'no'} leader`, async () => {
    const { time, write } = program({ home: 20_000, other: 0 }, { hears });
    assert.equal(await write(), 'other');
    await time.advance(22_000);
    assert.equal(await write(), 'home');
  });
}

test('[DIAL-6] the level that a detour has shown outlasts it', async () => {
  const { time, write, link } = program({ home: 20_000, other: 0 });
  assert.deepEqual([await write(), link.level], ['other', 8]);
  await time.advance(22_000);
  assert.deepEqual([await write(), link.level], ['home', 8]);
});

test('[DIAL-6] a long election causes no detour, although another node serves first', async () => {
  const { write, dialed } = program({ home: 2_200, other: 2_100 });
  assert.deepEqual([await write(), dialed], ['home', ['home', 'leader', 'other']]);
});

test('[DIAL-6] a node that serves dials no other, and keeps no timer', async () => {
  const { time, write, dialed } = program({ home: 0, other: 0 });
  await write();
  await time.advance(10_000);
  assert.deepEqual([dialed, time.timers], [['home'], 0]);
});

test('[DIAL-6] the program of a removed node gets its error', async () => {
  const { write } = program({ home: Infinity, other: 0 }, { code: 'removed-node' });
  await assert.rejects(write(), { code: 'removed-node' });
});
