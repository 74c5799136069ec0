/** When a leaving replica ends, on both sides of each limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Environment } from '../../src/node/index.ts';
import { Closing } from '../../src/replica/closing.ts';
import type { ReplicaBackups } from '../../src/replica/contract.ts';
import {
  leaveDecision,
  type ClosingView,
  type LeaveView,
} from '../../src/replica/leave-decision.ts';

/** A member that has just begun a hand-over, which ends at 30 s. */
const MEMBER: LeaveView = {
  nowMs: 10_000,
  handOver: { sinceMs: 10_000, forMs: 20_000 },
  hasData: true,
  knowsLeader: true,
  hasFixedLeader: false,
  isAlone: false,
  hadOthersAtMs: -Infinity,
  closing: undefined,
};

function closingAt(step: ClosingView['step'], drainedAtMs = 10_000): ClosingView {
  const backups: Partial<ReplicaBackups> = { seal: () => undefined };
  const closing = new Closing(backups as ReplicaBackups, { now: () => drainedAtMs } as Environment);
  closing.drained();
  closing.follow(step);
  return closing.view(MEMBER.handOver);
}

function check(rows: readonly (readonly [Partial<LeaveView>, string])[]): void {
  for (const [changes, expected] of rows) {
    const { type, notice = '' } = leaveDecision({ ...MEMBER, ...changes });
    assert.equal(`${type} ${notice}`.trim(), expected, JSON.stringify(changes));
  }
}

test('[REPLICA-4] a member waits for a successor while one may come', () => {
  check([
    [{ nowMs: 29_999 }, 'stay handsOver'],
    [{ nowMs: 30_000 }, 'end handOverFailed'],
    [{ knowsLeader: false }, 'stay handsOver'],
    [{ hasFixedLeader: true }, 'end'],
    [{ isAlone: true, hadOthersAtMs: 4_999 }, 'end'],
    [{ isAlone: true, hadOthersAtMs: 5_000 }, 'stay handsOver'],
  ]);
});

test('a replica without data stays only to notify the leader', () => {
  check([
    [{ hasData: false, nowMs: 10_999 }, 'stay'],
    [{ hasData: false, nowMs: 11_000 }, 'end'],
    [{ hasData: false, knowsLeader: false }, 'end'],
    [{ hasData: false, handOver: { sinceMs: 9_900, forMs: 100 } }, 'end'],
    [{ hasData: false, nowMs: 11_000, closing: closingAt('sealed') }, 'end'],
  ]);
});

test('a member with backups stays for the final one, also after a long drain', () => {
  check([
    [{ closing: closingAt(undefined), isAlone: true }, 'stay'],
    [{ closing: closingAt(undefined), hasFixedLeader: true }, 'end'],
    [{ closing: closingAt(undefined), nowMs: 29_999 }, 'stay'],
    [{ closing: closingAt(undefined), nowMs: 30_000 }, 'end handOverFailed'],
    [{ closing: closingAt(undefined, 31_000), nowMs: 33_999 }, 'stay'],
    [{ closing: closingAt(undefined, 31_000), nowMs: 34_000 }, 'end handOverFailed'],
    [{ closing: closingAt('sealed'), nowMs: 36_999 }, 'stay'],
    [{ closing: closingAt('sealed'), nowMs: 37_000 }, 'end finalBackupFailed'],
    [{ closing: closingAt('sealed', 31_000), nowMs: 37_999 }, 'stay'],
    [{ closing: closingAt('sealed', 31_000), nowMs: 38_000 }, 'end finalBackupFailed'],
    [{ closing: closingAt('saved') }, 'end'],
    [{ closing: closingAt('saved'), nowMs: 40_000 }, 'end'],
  ]);
});
