/** Timers, schedules, failed effects and dead letters of hosted machines. */
import { supports } from '../../../src/base/index.ts';
import { CommandKind, deadLetterKey } from '../../../src/registry/index.ts';
import { activate, call, DATE, lock, message, put, range, text, times, txn } from '../commands.ts';
import { toText } from '../log-file.ts';
import type { Recorder, Scenario } from '../recorder.ts';
import { MACHINE, type Step } from '../scripted-machine.ts';

const TRACE: readonly Step[] = [['traceOrigin']];
const FRAGILE: readonly Step[] = [['internal'], ['throwIfBroken'], ['traceOrigin']];

/** Runs a step that returns the id of a timer. */
function timerOf(log: Recorder, step: Step): string {
  const payload = toText(log.expect('machine', call(step)).payload);
  return (JSON.parse(payload.slice(payload.indexOf(' '))) as [string])[0];
}

function deadLetters(log: Recorder): string[] {
  const start = deadLetterKey(MACHINE, '');
  const [read] = log.expect('txn', txn([range({ start, end: `${start}\xff` })])).results;
  return read?.type === 'range'
    ? read.views.map(({ record }) => record!.key.slice(start.length))
    : [];
}

/** Ticks one ms before a time, and at it. */
function tickAround(log: Recorder, afterMs: number): void {
  log.tick(afterMs - 1);
  log.tick(1);
}

function timers(log: Recorder): void {
  log.send(activate());
  const trace: Step[] = [['trace']];
  log.each([0, -5, 0.5, '1s', 'soon'].map((delay) => call(['context.after', delay, trace])));
  const cancelled = timerOf(log, ['context.after', 100, trace]);
  log.each([cancelled, cancelled, 5].map((id) => call(['context.cancel', id])));
  log.send(
    call([
      'context.after',
      100,
      [
        ['context.after', 0, trace],
        ['keys.put', 'm/k', 'v'],
      ],
    ]),
  );
  log.send(call(['context.after', 100, [['throw', 'no']]]));
  log.send(put('expires too', 'v', { ttlMs: 100 }));
  tickAround(log, 100);
  log.send(call(...times(20, (i) => ['context.after', 20 - (i >> 1), trace] as const)));
  log.time += 20;
  log.each([put('a'), put('b')]);
  log.send(activate(1, false));
  log.tick(1000);
  if (log.level < 4) return;
  log.each([activate(), call(['context.after', 5, trace])]);
  log.time += 5;
  log.raw(log.encode({ type: 'tick' }), 't');
}

function dated(log: Recorder): void {
  log.each([activate(), call(['context.at', 5, TRACE])]);
  log.note(DATE);
  const dates = [DATE + 100, DATE - 5, 1e11, 1e11 - 1, 253_402_300_799_999, 253_402_300_800_000];
  log.each(dates.map((date) => call(['context.at', date, TRACE])));
  log.send(call(['context.after', 100, TRACE]));
  tickAround(log, 100);
  // The machines' date stays ahead after the leader's clock is set back, until it is reset.
  log.note(DATE + 1e9);
  log.send(call(['context.schedule', 's', '@hourly', TRACE], ['context.at', DATE + 5e8, TRACE]));
  log.lead();
  log.note(DATE + 1000);
  log.send(call(['origin']));
  for (const aheadMs of [60_001, -60_001, 60_000]) {
    log.send({ type: 'resetMachineDate', clientDate: DATE + 1000 + aheadMs });
  }
  log.send(call(['origin']));
  log.lead();
}

const schedule = (name: string, when: unknown, steps = TRACE) =>
  call(['context.schedule', name, when, steps]);

const cron = (length: number): string => `${'0'.repeat(length - 8)} * * * *`;

function schedules(log: Recorder): void {
  log.note(DATE);
  log.send(activate());
  const rules = [
    'often',
    '0 23 * * *',
    '0 24 * * *',
    '*/60 * * * *',
    '*/61 * * * *',
    '0 9 * * FIR',
    '0 2-1 * * *',
    '0 2 ? * 2 *',
    '0 0 2 ? * 6L 2030',
    'H 2 * * *',
    '@every 5m',
    'Mon 09:00',
    '@dayly',
    '0 0 30 2 *',
    '0 0 L-2 * *',
    cron(257),
    cron(256),
    ...['no zone', text(257), text(256)].map((timeZone) => ({ cron: '@daily', timeZone })),
    ...['Europe/Berln', 'Germany/Berlin'].map((timeZone) => ({ cron: '@daily', timeZone })),
    { cron: '@daily', missed: 'some' },
    { cron: '@daily', unknown: 1 },
  ];
  log.each(rules.map((rule) => schedule('s', rule)));
  log.each(['', text(201), text(200)].map((name) => schedule(name, '@daily')));
  log.each([text(200), 'none'].map((name) => call(['context.unschedule', name])));
  for (const missed of ['once', 'all', 'skip'])
    log.send(schedule(missed, { cron: '0  * * * *', missed }));
  log.send(schedule('fails', { cron: '0 * * * *', timeZone: 'Europe/Berlin' }, [['throw', 'no']]));
  log.lead();
  log.each([schedule('once', '0 * * * *'), schedule('once', '0 * * * *', [['trace']])]);
  // The runs are on time, a minute late, just later than that, and hours late.
  for (const sinceMs of [3_599_999, 3_600_000, 7_260_000, 10_860_001, 22_000_000, 22_001_000]) {
    log.time = 1000 + sinceMs;
    log.tick();
    log.lead();
  }
  log.send(message(CommandKind.retry, deadLetters(log)));
  log.lead();
  // Without space for a dead letter, a schedule that cannot be planned is tried again later.
  log.limits({ maxMachineTimers: 1 });
  log.lead();
  log.tick(3_600_000);
  log.lead();
}

function postponed(log: Recorder): void {
  log.note(DATE);
  const session = log.session();
  log.each([activate(), lock('m/k')], session);
  // The pause grows with the attempts, and with the number of timers.
  log.send(call(...times(250, () => ['context.after', 1e8, []] as const)));
  log.send(call(['context.after', 1, [['keys.put', 'm/k', 'v']]]));
  log.tick(1);
  for (const pauseMs of [1000, 1250, 1250]) tickAround(log, pauseMs);
  log.send({ type: 'closeSession', session });
  log.tick(2000);
}

function overlaps(log: Recorder): void {
  log.note(DATE);
  log.send(activate());
  for (const overlap of ['allow', 'skip', 'wait', 'some'])
    log.send(schedule(overlap, { cron: '* * * * * *', overlap }, [['context.effect', overlap]]));
  for (let i = 0; i < 4; i++) {
    log.lead();
    log.tick(1000);
  }
}

const report = (...all: readonly object[]) => message(CommandKind.failures, all);

function failures(log: Recorder): void {
  log.note(DATE);
  log.each([activate(), call(['assign', 'broken'])]);
  const { index } = log;
  log.send(call(...times(3, (i) => ['context.effect', { number: i }] as const)));
  const failure = (i: number, isLast: boolean, error = 'down') =>
    ({ id: `${index}/${i}`, attempts: 2, error, isLast }) as const;
  log.time += 10;
  log.each([500, 501].map((length) => report(failure(0, false, text(length)))));
  log.each([100, 101].map((count) => report(...times(count, () => failure(9, true)))));
  if (supports(log.level, 'countedCalls')) {
    for (const count of [2, 1, -1, -2, 0.5])
      log.send(message(CommandKind.calls, [[`${index}/2`, count]]));
  }
  log.send(report(failure(0, true), failure(1, true)));
  log.send(call(['context.after', 5, FRAGILE], ['context.after', 6, FRAGILE]));
  log.limits({ maxMachineTimers: 3 });
  log.tick(6);
  log.send(report(failure(2, true)));
  log.checkpoint();
  const [first, ...others] = deadLetters(log);
  log.send(call(['assign', 'mended']));
  log.each([message(CommandKind.discard, [first, 'none']), message(CommandKind.retry, others)]);
  log.each(
    [100, 101].map((count) =>
      message(
        CommandKind.discard,
        times(count, () => 'none'),
      ),
    ),
  );
  log.tick(1);
  tickAround(log, 999);
}

export const TIMERS: readonly Scenario[] = [
  { name: 'timers', since: 3, write: timers },
  { name: 'timers with dates', since: 4, write: dated },
  { name: 'schedules', since: 4, write: schedules },
  { name: 'overlapping runs', since: 5, write: overlaps },
  { name: 'postponed timers', since: 4, write: postponed },
  { name: 'dead letters', since: 4, write: failures },
];
