/** What a report shows of locks, and of the seed and the clocks that belong to a lock's failure. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { holdsOf } from '../../jepsen-lite/checkers/holds.ts';
import { settingText } from '../../jepsen-lite/report/record-text.ts';
import { reportHtml } from '../../jepsen-lite/report/report.ts';
import type { LockHold, RunRecord } from '../../jepsen-lite/simulation/run-record.ts';
import { eventLines } from '../../jepsen-lite/simulation/run-text.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { shrink } from '../../jepsen-lite/simulation/shrink.ts';
import { FakePage } from './support/fake-page.ts';
import { sampleRecord } from './support/sample-record.ts';

const overrides = { workload: 'lock-unfenced', faultsMs: 6_000, nodes: 3, clients: 3 };
const simulated = runSimulation({ seed: 2, overrides, faults: [] });

test('[KIT-309] a simulation records each hold with its client, session and end', async () => {
  const { holds = [], history } = (await simulated).record;
  const believed = holdsOf(history);
  assert.ok(believed.length > 5);
  for (const { key, token, holder, fromNs } of believed) {
    const hold = holds.find((one) => one.lock === key && one.token === token)!;
    assert.equal(`session ${hold.session!.id}`, holder);
    assert.match(hold.holder, /^client-\d+$/);
    assert.ok(hold.fromMs <= fromNs / 1e6);
  }
  for (const [i, { lock, session, fromMs, toMs, end }] of holds.entries()) {
    assert.ok(session!.fromMs <= fromMs && toMs <= session!.toMs);
    assert.ok(holds.slice(i + 1).every((later) => later.lock !== lock || later.fromMs >= toMs));
    if (end === 'expired') assert.equal(toMs, session!.toMs);
  }
  const ends = new Set(holds.map(({ end }) => end));
  assert.ok(ends.has('released') && ends.has('expired'), [...ends].join());
});

const session = { id: 7, ttlMs: 2_000, fromMs: 900, toMs: 4_000 };
const lock = '<counter>';
const holds: LockHold[] = [
  { lock, holder: 'client-1', token: 12, session, fromMs: 1_000, toMs: 4_000, end: 'expired' },
  { lock, holder: 'client-0', token: 13, fromMs: 4_000, toMs: 9_000, end: 'released' },
];
const pause = { type: 'clientPause', client: 1, atMs: 2_000, forMs: 3_000 } as const;
const record: RunRecord = {
  ...sampleRecord({ operations: 20, durationMs: 12_000 }),
  faults: [{ fault: pause, targets: ['client-1'], fromMs: 2_000, toMs: 5_000 }],
  holds,
};
const LOSS =
  'client-1 lost the lock <counter> (token 12): its session 7 expired, with a TTL of 2.00 s; ' +
  'fault: client pauses, 2.000 s to 5.000 s; client-0 got it at 4.000 s (token 13)';

test('[KIT-309] the page and the steps of a run show holders, sessions and expiries', () => {
  const html = reportHtml(record);
  assert.ok(html.includes(LOSS.replace('<', '&lt;').replace('>', '&gt;')));
  assert.ok(eventLines(record).some((line) => line.endsWith(`4000.0 ms  ${LOSS}`)));
  const page = new FakePage(html, '#at=3000');
  const written = page.takeWritten();
  const texts = ['Locks', lock, 'client-0', 'client-1', 'token 12, session 7', 'session expired'];
  for (const text of texts) assert.ok(written.includes(text), text);
  const holders = page.element('moment-holds').textContent;
  assert.equal(holders, '<counter>: client-1 (token 12, session 7)');
  const tips = Array.from({ length: 60 }, (_, i) => {
    page.pointer('pointermove', 350, 10 * i);
    return page.element('tooltip').textContent;
  });
  assert.ok(tips.some((tip) => /holder client-1 .* session 7, with a TTL of 2.00 s/.test(tip)));
});

test('[KIT-309] of many locks the lane keeps those that were lost', () => {
  const others = Array.from({ length: 40 }, (_, i) => ({ ...holds[1]!, lock: `#${i}` }));
  const page = new FakePage(reportHtml({ ...record, holds: [...others, ...holds] }));
  const written = page.takeWritten();
  assert.ok(written.includes('Locks (24 of 42 rows)') && written.includes(lock));
  const plain = reportHtml({ ...record, holds: [] });
  assert.ok(!new FakePage(plain).takeWritten().includes('Locks') && !plain.includes('Lost locks'));
});

test('[KIT-310] a skewed clock is shown at the top and at its node', () => {
  const html = reportHtml({ ...record, configuration: { clockRates: [1, 1.478, 0.9] } });
  assert.ok(html.includes('47.8 % off') && html.includes('n2 runs at 1.478× real time'));
  const written = new FakePage(html).takeWritten().filter((text) => text.startsWith('clock '));
  assert.deepEqual(written, ['clock 1.478×', 'clock 0.900×']);
});

test('[KIT-310] settings keep their whole digits', () => {
  assert.equal(
    settingText([16_384, 1_048_576, 20_000.4, 0.123_456]),
    '16384; 1048576; 20000; 0.1235',
  );
});

test('[KIT-310] the report of a shrunk run names the seed that failed', async () => {
  const { schedule } = await simulated;
  const violation = { check: 'check', message: 'wrong', atMs: 1, nodes: [], operations: [] };
  const failing = { ...record, seed: 2, violation };
  // Smaller schedules fail only with other seeds.
  const shrunk = await shrink(
    { record: failing, schedule },
    {
      run: async (trial) => ({
        record: trial.seed === 2 ? record : { ...failing, seed: trial.seed },
        schedule: trial,
      }),
      maxRuns: 300,
    },
  );
  assert.notEqual(shrunk.record.seed, 2);
  assert.match(reportHtml(shrunk.record), /<title>Violation: \S+, seed 2, shrunk<\/title>/);
});
