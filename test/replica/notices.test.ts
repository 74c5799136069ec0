/** What a replica says while it waits for a person. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Environment } from '../../src/node/index.ts';
import { commandFor } from '../../src/replica/commands.ts';
import { Notices } from '../../src/replica/notices.ts';
import type { Wait } from '../../src/replica/readiness.ts';

const OWN = { address: 'a:1', clusterName: 'shop', discover: 'dns:shop:1' };
const outage = { type: 'lost-majority', missing: ['b at b:1'], survivors: ['a:1'] } as const;
const RECOVER = '`holdfast recover --discover dns:shop:1 --cluster shop`';
const INIT = '`holdfast init --discover dns:shop:1 --cluster shop`';
const REVERT: Wait = { type: 'needs-revert', reason: '`holdfast snapshot revert s3://bucket`' };

/** Each wait for a person, the second in which it is logged, and its remedy. */
const WAITS: readonly [Wait, number, string][] = [
  [{ type: 'needs-init', closed: [], isListed: true }, 1, INIT],
  [{ type: 'leaderless', clusterId: 'c', outage }, 8, RECOVER],
  [{ type: 'cluster-exists', problem: outage, members: ['b:1'] }, 8, RECOVER],
  [{ type: 'needs-voters', wanted: 3 }, 8, 'HOLDFAST_VOTERS=1'],
  [REVERT, 8, 'holdfast snapshot revert s3://bucket'],
];

function replica() {
  let seconds = 0;
  const lines: string[] = [];
  const environment: Partial<Environment> = {
    now: () => 1_000 * seconds,
    log: (level, line) => void lines.push(`${seconds} ${level} ${line}`),
  };
  const notices = new Notices(environment as Environment, OWN);
  const waitUntil = (end: number, wait: Wait): void => {
    for (; seconds < end; seconds++) {
      notices.advise(wait);
      notices.waits(wait, 1_000 * seconds);
      notices.lacksLeader(wait, 1_000 * seconds);
    }
  };
  return { notices, lines, waitUntil };
}

for (const [wait, second, remedy] of WAITS) {
  test(`[DURABLE-6] the wait ${wait.type} is logged once in each outage`, () => {
    const { notices, lines, waitUntil } = replica();
    waitUntil(1_000, wait);
    assert.equal(lines.length, 1);
    assert.ok(lines[0]!.startsWith(`${second} warn this replica waits: `), lines[0]);
    assert.ok(lines[0]!.includes(remedy), lines[0]);
    assert.equal(notices.advice, notices.describe(wait));
    waitUntil(1_002, { type: 'searching' });
    assert.equal(notices.advice, '');
    waitUntil(2_000, wait);
    assert.equal(lines.length, 1);
    notices.advise(undefined);
    waitUntil(3_000, wait);
    assert.equal(lines.length, 2);
  });
}

test('[DURABLE-6] an election needs no person, and is logged as a delay', () => {
  const { notices, lines, waitUntil } = replica();
  waitUntil(9, { type: 'leaderless', clusterId: 'c', outage: { type: 'electing', address: 'b' } });
  assert.equal(notices.advice, '');
  assert.match(lines.join(), /^8 warn not ready after 8 s.*8 warn calls have failed/);
});

test('[AUTO-8] [DURABLE-6] probes get the command `revert` without the address', () => {
  const text = replica().notices.describe(REVERT);
  assert.match(text, /`holdfast snapshot revert "\$HOLDFAST_BACKUPS"`/);
  assert.doesNotMatch(text, /bucket/);
});

test('[DURABLE-6] a command can be pasted into a shell', () => {
  const own = { ...OWN, clusterName: "ann's shop", discover: '[::1]:1', hasSecret: true };
  assert.equal(
    commandFor('init', own),
    "`holdfast init --discover '[::1]:1' --cluster 'ann'\\''s shop'` with the service's secret",
  );
});
