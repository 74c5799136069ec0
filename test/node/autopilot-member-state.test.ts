/** What the leader concludes about a member, on both sides of each limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  hasEnded,
  isUnfit,
  silenceLimits,
  stateOf,
  type MemberFacts,
} from '../../src/node/autopilot/member-state.ts';

const LIMITS = { quietMs: 8_000, deadMs: 16_000 };
/** A standby that has just missed a heartbeat. */
const STANDBY: MemberFacts = {
  role: 'standby',
  offered: 'up',
  offerAgeMs: 0,
  responds: false,
  silentMs: 0,
  isConnected: true,
  isUnreached: false,
  hasStoreFailed: false,
  isAddressTaken: false,
};
const GONE = { isConnected: false, silentMs: 3_001, offerAgeMs: 3_001 };

/** How the member differs from `STANDBY`, and the conclusions. */
const CASES: readonly (readonly [Partial<MemberFacts>, string])[] = [
  [{ responds: true }, 'up'],
  [{ silentMs: 8_000 }, 'up'],
  [{ silentMs: 8_001 }, 'quiet'],
  [{ silentMs: 16_000 }, 'quiet'],
  [{ silentMs: 16_001 }, 'dead'],
  [{ role: 'voter', responds: true }, 'up'],
  [{ role: 'voter' }, 'quiet'],
  [{ isAddressTaken: true, responds: true }, 'up'],
  [{ isAddressTaken: true }, 'replaced'],
  [{ isAddressTaken: true, offered: 'leaving', silentMs: 16_001 }, 'replaced'],
  [{ offered: 'leaving', responds: true }, 'leaving'],
  [{ offered: 'leaving', role: 'voter', silentMs: 8_000 }, 'leaving'],
  [{ offered: 'leaving', silentMs: 8_001 }, 'late'],
  [{ offered: 'leaving', silentMs: 16_001 }, 'dead'],
  [{ offered: 'late', responds: true }, 'late'],
  [GONE, 'quiet ended'],
  [{ ...GONE, offered: 'leaving' }, 'leaving ended'],
  [{ ...GONE, silentMs: 3_000 }, 'up'],
  [{ ...GONE, offerAgeMs: 3_000 }, 'up'],
  [{ ...GONE, isConnected: true }, 'up'],
  [{ ...GONE, isUnreached: true }, 'up'],
  [{ isUnreached: true, silentMs: 8_000 }, 'up'],
  [{ isUnreached: true, silentMs: 8_001 }, 'quiet unfit'],
  [{ isUnreached: true, silentMs: 8_001, role: 'voter' }, 'quiet'],
  [{ hasStoreFailed: true, silentMs: 8_000 }, 'up'],
  [{ hasStoreFailed: true, silentMs: 8_001, role: 'voter' }, 'quiet unfit'],
];

test("a member's state follows from its responses, its connection and its offer", () => {
  for (const [changes, expected] of CASES) {
    const facts = { ...STANDBY, ...changes };
    const found: string[] = [stateOf(facts, LIMITS)];
    if (hasEnded(facts)) found.push('ended');
    if (isUnfit(facts, LIMITS)) found.push('unfit');
    assert.equal(found.join(' '), expected, JSON.stringify(changes));
  }
});

test('a long election timeout allows a longer silence', () => {
  assert.deepEqual(silenceLimits(1_000), { quietMs: 3_000, deadMs: 10_000 });
  assert.deepEqual(silenceLimits(4_000), LIMITS);
});
