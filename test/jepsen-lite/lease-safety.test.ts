/** The check that sessions last for their TTL. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaseSafety } from '../../jepsen-lite/simulation/lease-safety.ts';
import { Sometimes } from '../../jepsen-lite/simulation/sometimes.ts';
import { Violations } from '../../jepsen-lite/simulation/violations.ts';
import { encodeLeaseQuery, encodeLeaseResponse } from '../../src/registry/schema/codec/lease.ts';
import { BARE_HEADER, encodeCommand, type SessionId } from '../../src/registry/schema/index.ts';

const SESSION = 7 as SessionId;
const OTHER = 8 as SessionId;

/** A renewal: when it was requested and confirmed, and the TTL in its response. */
type Renewal = readonly [requestedMs: number, confirmedMs: number, ttlMs: number];

/** Returns the violation, if the session expires at `expiredMs` after these renewals. */
function violationOf(expiredMs: number, renewals: readonly Renewal[], trustsClocks = true) {
  let nowMs = 0;
  const violations = new Violations(() => nowMs);
  const safety = Object.assign(new LeaseSafety(violations, new Sometimes()), { trustsClocks });
  const request = encodeLeaseQuery({ type: 'keepAlive', sessions: [OTHER, SESSION] });
  const expiry = encodeCommand(BARE_HEADER, { type: 'expireSessions', sessions: [SESSION] });
  const events: [number, () => void][] = [[expiredMs, () => safety.applied(expiry)]];
  let responses = 0;
  for (const [requestedMs, confirmedMs, ttlMs] of renewals) {
    const payload = encodeLeaseResponse({ type: 'keepAlive', ttlMs: [60_000, ttlMs] });
    let done: ReturnType<LeaseSafety['watching']>;
    events.push([requestedMs, () => (done = safety.watching('n1', request, () => responses++))]);
    events.push([confirmedMs, () => done({ type: 'ok', payload })]);
  }
  for (const [atMs, happen] of events.toSorted(([a], [b]) => a - b)) {
    nowMs = atMs;
    happen();
  }
  assert.equal(responses, renewals.length);
  return violations.first?.message;
}

test('[CHECK-490] a session that expires within its TTL after a renewal is found', () => {
  const renewal = [100, 300, 1_000] as const;
  assert.equal(
    violationOf(1_070, [renewal]),
    'session 7 expired 970 ms after a renewal that n1 confirmed for 1000 ms',
  );
  assert.equal(violationOf(1_085, [renewal]), undefined, 'within the declared drift');
  assert.equal(violationOf(600, [renewal], false), undefined, 'with bad clocks');
  assert.equal(violationOf(600, [[100, 300, 0]]), undefined, 'after a rejected renewal');
});

test('[CHECK-490] the latest request counts, whenever its confirmation arrives', () => {
  assert.match(violationOf(600, [[100, 700, 1_000]])!, /expired 500 ms after/);
  const overtaken = [100, 900, 1_000] as const;
  assert.match(violationOf(1_200, [overtaken, [500, 600, 1_000]])!, /expired 700 ms after/);
});

test('[CHECK-490] a query of another state machine is passed on', () => {
  const safety = new LeaseSafety(new Violations(() => 0), new Sometimes());
  safety.trustsClocks = true;
  assert.equal(safety.watching('n1', Uint8Array.of(200, 1), assert.ok), assert.ok);
});
