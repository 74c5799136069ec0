/** The tables of states and events of a worker, and of a run. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import { nextRunPhase, outcomeOf } from '../../src/client/jobs/run-phase.ts';
import { FIRST_STATE, nextCommand, nextState } from '../../src/client/jobs/worker-phase.ts';
import type { Agenda, WorkerEvent } from '../../src/client/jobs/worker-phase.ts';

const RUN_PHASES = ['running', 'overdue', 'aborted', 'stopping', 'abandoned', 'ended'] as const;
const WORKER_PHASES = ['running', 'draining', 'left', 'closed'] as const;
const SYNC = { type: 'sync', ended: [], wants: [] } as const;
const WANT = { queue: 'q', count: 3 };
const worker = { label: 'w', node: '', since: 1 };
const agenda: Agenda = { worker, ended: [], wants: [WANT], leaves: [], tokens: () => [7] };

test('[JOB-25] [JOB-26] each event of a run, in each phase', () => {
  const events = ['overrun', 'abort', 'stop', 'abandon', 'settle'] as const;
  const rows = RUN_PHASES.map((phase) => events.map((one) => nextRunPhase(phase, one)).join(' '));
  assert.deepEqual(rows, [
    'overdue aborted stopping running ended',
    'overdue aborted stopping overdue ended',
    'aborted aborted aborted abandoned ended',
    'stopping stopping stopping abandoned ended',
    'abandoned abandoned abandoned abandoned ended',
    'ended ended ended ended ended',
  ]);
  const outcomes = (hasThrown: boolean, knowsSignal: boolean) =>
    RUN_PHASES.slice(0, -1)
      .map((phase) => outcomeOf(phase, hasThrown, knowsSignal))
      .join();
  assert.equal(outcomes(false, false), 'done,done,done,done,done');
  assert.equal(outcomes(false, true), 'done,failed,failed,returned,');
  for (const knows of [false, true])
    assert.equal(outcomes(true, knows), 'failed,failed,failed,returned,');
});

test('[JOB-10] each event of a worker, in each phase', () => {
  const events: WorkerEvent[] = [
    { type: 'stop' },
    { type: 'session' },
    { type: 'applied', command: SYNC },
    { type: 'applied', command: { ...SYNC, isLeaving: true } },
    { type: 'close' },
  ];
  const rows = WORKER_PHASES.map((phase) => {
    const state = { ...FIRST_STATE, phase };
    const { wants, isLeaving } = nextCommand(state, agenda) ?? {};
    const sends = isLeaving ? 'leaves' : wants ? 'asks' : 'is silent';
    return `${events.map((event) => nextState(state, event).phase).join(' ')}; ${sends}`;
  });
  assert.deepEqual(rows, [
    'draining running running running closed; asks',
    'draining draining draining left closed; leaves',
    'left draining left left closed; is silent',
    'closed closed closed closed closed; is silent',
  ]);
});

test('[JOB-10] a failed command changes the next one, until one is applied', () => {
  const done = { ...agenda, ended: [['q:1', 8, 'done']] } as const;
  const after = (...error: ConstructorParameters<typeof HoldfastError>) => {
    const state = nextState(FIRST_STATE, { type: 'failed', error: new HoldfastError(...error) });
    assert.deepEqual(
      nextState(state, { type: 'applied', command: { ...SYNC, wants: [WANT] } }),
      FIRST_STATE,
    );
    const { wants, holds } = nextCommand(state, done)!;
    return [wants, holds];
  };
  const outcome = 'not-applied';
  assert.deepEqual(after('timeout', '', { outcome: 'unknown' }), [[WANT], [7, 8]]);
  assert.deepEqual(after('quarantined', '', { outcome }), [[], undefined]);
  const held = after('overloaded', '', { outcome, fields: { reason: 'recovering' } });
  assert.deepEqual(held, [[{ ...WANT, count: 0 }], undefined]);
});

test('[JOB-30] [JOB-32] large results are split, and a queue is left after the last', () => {
  const ended = Array.from(
    { length: 5 },
    () => ['q:1', 8, 'done', 0, '', 'x'.repeat(65_536)] as const,
  );
  const sent = (count: number) => {
    const command = nextCommand(FIRST_STATE, {
      ...agenda,
      ended: ended.slice(0, count),
      leaves: ['q'],
    })!;
    return [command.ended.length, command.leaves];
  };
  assert.deepEqual(
    [sent(5), sent(4)],
    [
      [4, undefined],
      [4, ['q']],
    ],
  );
});
