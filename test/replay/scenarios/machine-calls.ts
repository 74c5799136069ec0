/** Machines beside the operations of a transaction, and the rarer paths of timers. */
import { CommandKind, type Revision, type TxnOp } from '../../../src/registry/index.ts';
import { datedTimerKey } from '../../../src/registry/schema/index.ts';
import { activate, call, DATE, get, leasePut, lock, message, put, putQuota } from '../commands.ts';
import { range, remove, text, times, txn, under } from '../commands.ts';
import { PLENTY, type Recorder, type Scenario } from '../recorder.ts';
import { MACHINE, type Step } from '../scripted-machine.ts';

const TRACE: readonly Step[] = [['traceOrigin']];
const READ: Step = ['record', 'm/k'];

/** Each operation on a key before and after each thing that a machine does with it. */
function besideOperations(log: Recorder): void {
  const session = log.session();
  log.send(activate());
  const operations: TxnOp[] = [
    put('m/k', '7', { ttlMs: 50, ephemeral: true }),
    leasePut('m/k', { ttlMs: 60 }),
    leasePut('m/k', { value: undefined }),
    put('m/k', '7', { ttlMs: 50, keepTtl: true }),
    leasePut('m/k', { ttlMs: 60, keepTtl: true }),
    { type: 'expire', key: 'm/k', ttlMs: 90 },
    { type: 'increment', key: 'm/k', by: 1 },
    remove('m/k'),
    { type: 'deleteRange', ...under('m') },
    { type: 'deleteRange', ...under('n') },
    get('m/k'),
    range(under('m')),
  ];
  const calls = [
    call(READ),
    call(['keys.put', 'm/k', '8', { ttl: 70, ephemeral: true }], READ),
    call(['keys.delete', 'm/k'], READ),
    call(['keys.put', 'm/k', '8'], ['keys.delete', 'm/k'], ['keys.put', 'm/k', '99'], READ),
  ];
  for (const operation of operations) {
    log.withoutCheckpoints(() => {
      for (const one of calls) {
        log.each([put('m/k', '1', { ttlMs: 40 }), txn([operation, one])], session);
        log.each([put('m/k', '1'), txn([one, operation, one])], session);
      }
    });
  }
  log.each([put('m/k'), putQuota('m/', 1), txn([call(['keys.put', 'm/new', 'v'])])]);
  log.send(txn([call(['keys.put', 'm/new', 'v']), remove('m/k')]));
}

/** Timers of more than `maxValueBytes` in all are checked against the memory limit at once. */
function timersInFullMemory(log: Recorder): void {
  log.send(activate());
  log.limits({ maxValueBytes: 1000 });
  const timers = times(8, () => ['context.after', 1e6, [['ignore', text(500)]]] as const);
  log.memoryEdge(call(...timers));
  log.memory(1);
  log.send(call(...timers, ['throw', 'the timers were accepted']));
  log.memory(PLENTY);
  // The memory suffices for the first timers, and ends before the step that throws.
  log.edge(1, PLENTY, (trial, heapBytes) => {
    trial.memory(heapBytes);
    const result = trial.send(call(...timers, ['throw', 'the timers were accepted']));
    return result?.type !== 'error' || result.code !== 'state-full';
  });
}

/** Timers that were postponed while the leader's clock was ahead, and a reset of the date. */
function postponedAhead(log: Recorder): void {
  log.note(DATE);
  log.each([activate(), lock('m/k')], log.session());
  const blocked: Step[] = [['keys.put', 'm/k', 'v']];
  log.send(call(['context.at', DATE + 10, blocked], ['context.at', DATE + 5e8, blocked]));
  log.send(call(['context.schedule', 's', '@daily', blocked]));
  log.lead();
  log.note(DATE + 1e9);
  log.tick(1);
  log.note(DATE + 1000);
  log.send({ type: 'resetMachineDate', clientDate: DATE + 1000 });
  log.checkpoint();
  for (let i = 0; i < 2; i++) log.tick(1);
}

/** A reset spreads its changes of many schedules over several revisions. */
function manyResets(log: Recorder): void {
  log.note(DATE + 1e9);
  log.send(activate());
  for (const part of ['a', 'b', 'c']) {
    log.send(call(...times(90, (i): Step => ['context.schedule', part + i, '@daily', []])));
  }
  log.note(DATE);
  log.send({ type: 'resetMachineDate', clientDate: DATE });
}

/** Plans the schedule with an error, as a leader does that finds no next run. */
function failPlan(log: Recorder, name: string, revisionsAgo = 0): void {
  const start = datedTimerKey(MACHINE, '');
  const [read] = log.expect('txn', txn([range({ start, end: `${start}\xff` })])).results;
  const views = read?.type === 'range' ? read.views : [];
  const { key, modRevision } = views.find(({ record }) => record!.key.endsWith(name))!.record!;
  const revision = (modRevision - revisionsAgo) as Revision;
  log.send({ type: 'planSchedules', plans: [{ key, revision, due: 0, error: 'no next run' }] });
  log.checkpoint();
}

const schedule = (name: string): Step => ['context.schedule', name, '@daily', TRACE];

function failedPlans(log: Recorder): void {
  log.note(DATE);
  log.each([activate(), call(schedule('first'))]);
  failPlan(log, 'first', 1);
  failPlan(log, 'first');
  // A retry does not replace a schedule that has been set since.
  log.each([call(schedule('first'), schedule('second')), message(CommandKind.retry, ['@first'])]);
  failPlan(log, 'first');
  log.limits({ maxMachineTimers: 1 });
  for (let i = 0; i < 2; i++) failPlan(log, 'second');
  log.tick(59_999);
  log.tick(1);
  log.send(call(['context.unschedule', 'second'], ['context.unschedule', 'second']));
}

function skippedSchedule(log: Recorder): void {
  log.note(DATE);
  log.each([activate(), call(['context.schedule', 's', '@hourly', TRACE])]);
  log.lead();
  log.time += 3_600_000;
  log.raw(log.encode({ type: 'tick' }), 's');
}

export const MACHINE_CALLS: readonly Scenario[] = [
  { name: 'machines beside operations', since: 3, write: besideOperations },
  { name: 'timers in a full memory', since: 4, write: timersInFullMemory },
  { name: 'timers postponed by a clock that is ahead', since: 4, write: postponedAhead },
  { name: 'a reset of many schedules', since: 4, write: manyResets },
  { name: 'failed plans of schedules', since: 4, write: failedPlans },
  { name: 'a skipped run of a schedule', since: 4, write: skippedSchedule },
];
