/** Queues and schedules in simulated programs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { queuesChecker } from '../../jepsen-lite/checkers/queues/checker.ts';
import { NODE_PROGRESS_MS } from '../../jepsen-lite/checkers/queues/records.ts';
import type { Begun, Served } from '../../jepsen-lite/checkers/queues/records.ts';
import { JOB_SITUATIONS } from '../../jepsen-lite/checkers/queues/situations.ts';
import { NS_PER_MS } from '../../jepsen-lite/checkers/queues/view.ts';
import type { Verdict } from '../../jepsen-lite/checkers/verdict.ts';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import { queueMutants } from '../../jepsen-lite/mutants/queue-mutants.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import type { RunRecord } from '../../jepsen-lite/simulation/run-record.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { inThird } from '../support/thirds.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const MAX_SEEDS = 40;
const BACKUP: Fault = { type: 'backup', atMs: 4_000, forMs: 0, node: 'n1' };

/** A single node is cheap. The programs bring their own faults. */
async function passing(
  seed: number,
  faultsMs: number,
  faults: Fault[],
  nodes = 1,
): Promise<RunRecord> {
  const overrides = { workload: 'jobs', nodes, clients: 3, faultsMs, extras: [] };
  const { record } = await runSimulation({ seed, overrides, faults });
  assert.equal(outcomeOf(record), 'passed', `seed ${seed}: ${record.violation?.message}`);
  return record;
}

test('[JEPSEN-480] the workload jobs passes, and is inconclusive without a lost run', async () => {
  const { history, sometimes } = await passing(1, 6_000, [BACKUP]);
  assert.ok(sometimes['dateRestored']! > 0);
  const beforeAnyRepeat = history.slice(0, history.findIndex(({ f }) => f === 'result') + 1);
  const verdict = queuesChecker.check(beforeAnyRepeat);
  assert.match(verdict.type === 'unknown' ? verdict.why : verdict.type, /a run that was lost/);
});

test('[JEPSEN-480] it checks progress while one of three voters stays away', async () => {
  const { history, sometimes } = await passing(1, 0, [], 3);
  assert.equal(sometimes['voterAway'], 1);
  // The same history, but the majority had served for much longer before the repeats began.
  const served = history.find(({ f }) => f === 'served')!;
  const { program, from } = served.value as Served;
  const repeat = history.find(
    ({ f, value }) => f === 'run' && (value as Begun).program === program,
  )!;
  const stalled = (byMs: number): Verdict => {
    const shift = (ns: number): number => (ns < repeat.call ? ns : ns + byMs * NS_PER_MS);
    const shifted = history.map((one) => ({
      ...one,
      call: shift(one.call),
      return: one.return && shift(one.return),
    }));
    return queuesChecker.check(shifted.slice(0, history.indexOf(served) + 1));
  };
  const leftMs = NODE_PROGRESS_MS - ((repeat.value as Begun).date - from);
  assert.equal(stalled(leftMs - 5_000).type, 'ok');
  const verdict = stalled(leftMs + 1_000);
  assert.match(
    verdict.type === 'illegal' ? verdict.message : verdict.type,
    /^no progress: .* the majority without n\d served/,
  );
});

/** `npm run test:long` runs them. */

test('[JEPSEN-480] it reaches all of its situations', inThird(3), async () => {
  let missing = Object.keys(JOB_SITUATIONS);
  for (let seed = 1; seed <= MAX_SEEDS && missing.length > 0; seed++) {
    const { sometimes } = await passing(
      seed,
      15_000,
      seed === 1 ? [BACKUP] : [],
      seed === 2 ? 3 : 1,
    );
    missing = missing.filter((name) => sometimes[name] === 0);
  }
  assert.deepEqual(missing, []);
});

test('[JEPSEN-480] it finds the planted bugs of jobs', inThird(1), async () => {
  const ids = queueMutants.map(({ id }) => id);
  const options = ['--only', ids.join(), '--time', '15s', '--no-shrink', '-w', 'json'];
  const { code, stdout, stderr } = await runJepsenLite('mutants', ...options);
  const lines = stdout.trim().split('\n').slice(0, -1);
  const found = lines.map((line) => JSON.parse(line).outcome.check);
  // A queue that is withheld for good keeps the workload from ending, before its checker runs.
  const expected = ids.map((id) => (id === 'job-suspicion' ? 'liveness' : 'queues'));
  assert.deepEqual(found, expected, stderr);
  assert.equal(code, 0);
});
