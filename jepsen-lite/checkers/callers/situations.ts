/** Counts the calls, losses and faults that runs of the workload `holds` should reach. */
import type { Operation } from '../../history/operation.ts';
import { GUARDED_CALLS, HOLD_CALLS, PROGRAM_KINDS } from './records.ts';
import type { Guarded, ProgramFault, ProgramKind } from './records.ts';
import { hasOutput, outlastsStop, viewOf, type CallerHold, type HoldsView } from './view.ts';

/** A situation in words, and its occurrences in a history. */
type Situation = readonly [text: string, find: (view: HoldsView) => readonly unknown[]];

export const KIND_TEXTS: Readonly<Record<ProgramKind, string>> = {
  client: 'a client',
  embedded: 'an embedded node',
  replica: 'a replica',
  worker: 'a node in a Worker',
  replicaInWorker: 'a replica in a Worker',
};

const holdsWith =
  (test: (hold: CallerHold, view: HoldsView) => boolean): Situation[1] =>
  (view) =>
    view.holds.filter((hold) => test(hold, view));

/** Whether the hold was granted before the operation, and neither lost nor ended. */
function lastsAt({ take, lost, end }: CallerHold, { call }: Operation): boolean {
  return take.return! <= call && call <= Math.min(lost?.call ?? Infinity, end?.call ?? Infinity);
}

function during(f: string, output?: ProgramFault): Situation[1] {
  return (view) =>
    view.named(f).filter((one) => {
      if (output !== undefined && one.output !== output) return false;
      return view.holds.some((hold) => hold.by.program === one.value && lastsAt(hold, one));
    });
}

/** The writes that were rejected with this code, and whose callers saw such a loss of a hold. */
function fenced(code: string, isOwn?: true): Situation[1] {
  return (view) =>
    view.named(...GUARDED_CALLS).filter(({ type, error, value }) => {
      const isLost = ({ lost, by }: CallerHold): boolean =>
        by.caller === (value as Guarded).caller &&
        lost?.output === code &&
        (!isOwn || by.session === 'own');
      return type === 'fail' && error === code && view.holds.some(isLost);
    });
}

const capital = (name: string): string => name[0]!.toUpperCase() + name.slice(1);

export function each<Name extends string, Found>(
  prefix: string,
  names: readonly Name[],
  situation: (name: Name) => Found,
): Record<string, Found> {
  return Object.fromEntries(names.map((name) => [prefix + capital(name), situation(name)]));
}

const callText = (call: string): string => (call === 'putLock' ? 'a put with lock' : call);

const SITUATIONS: Readonly<Record<string, Situation>> = {
  ...each('heldBy', HOLD_CALLS, (call): Situation => [
    `${callText(call)} took a lock`,
    holdsWith(({ take }) => take.f === call),
  ]),
  ...each(
    'nested',
    HOLD_CALLS.filter((call) => call !== 'acquire'),
    (call): Situation => [
      `${callText(call)} took a lock that its caller held`,
      holdsWith(({ take, isNested }) => take.f === call && isNested),
    ],
  ),
  ...each('heldOn', PROGRAM_KINDS, (kind): Situation => [
    `${KIND_TEXTS[kind]} held a lock`,
    (view) => {
      const starts = view.named('start').filter(({ output }) => output === kind);
      return view.holds.filter(({ by }) => starts.some(({ value }) => value === by.program));
    },
  ]),
  outerHoldEndedFirst: [
    'a nested hold outlasted the one around it',
    holdsWith(({ isNested, end, by }, { holds }) => {
      const lastsOn = (one: CallerHold): boolean => one.by === by && lastsAt(one, end!);
      return !isNested && end !== undefined && holds.some((one) => one.isNested && lastsOn(one));
    }),
  ],
  turnAwaited: [
    'a caller without a session got a lock after another of its program, which it had waited for',
    holdsWith(({ by, key, take }, { holds }) => {
      const endsMeanwhile = ({ end }: CallerHold): boolean =>
        end !== undefined && take.call < end.call && end.call <= take.return!;
      const isAhead = (one: CallerHold): boolean =>
        one.by !== by && one.by.program === by.program && one.key === key && endsMeanwhile(one);
      return by.session === 'own' && holds.some((one) => one.by.session === 'own' && isAhead(one));
    }),
  ],
  holdExpired: [
    'a hold was lost with its session',
    holdsWith(({ lost }) => lost?.output === 'session-expired'),
  ],
  holdBroken: [
    'a holder learned that its lock was broken',
    holdsWith(({ lost, broken }) => lost?.output === 'not-held' && broken !== undefined),
  ],
  delayWaitedOut: [
    'a lock passed on after its holder had lost it with a lock-delay',
    holdsWith(({ lost, delayMs, key, token }, { holds }) => {
      const isDelayed = lost?.output === 'session-expired' && delayMs > 0;
      return isDelayed && holds.some((one) => one.key === key && one.token > token);
    }),
  ],
  counted: ['a holder counted up', ({ writes }) => writes.filter(({ f }) => f === 'count')],
  fencedAfterExpiry: ['a write failed after its session was lost', fenced('session-expired')],
  fencedInOwnSession: [
    "a write failed after the client's own session was lost",
    fenced('session-expired', true),
  ],
  fencedAfterBreak: ['a write failed after its lock was broken', fenced('not-held')],
  holderPaused: ['a program was paused while it held a lock', during('fault', 'pause')],
  holderCrashed: ['a program ended without a stop while it held a lock', during('exit')],
  holderStopped: ['a program stopped while it held a lock', during('stop')],
  functionOutlastedStop: ['a function of withLock outlasted a stop', holdsWith(outlastsStop)],
  waiterStopped: [
    'a program stopped while a call waited for a lock',
    (view) => view.named(...HOLD_CALLS).filter((one) => one.type === 'ok' && one.output === null),
  ],
  workerDied: ['a Worker died while its program held a lock', during('fault', 'workerDies')],
  workerStuck: ['a Worker stuck while its program held a lock', during('fault', 'workerSticks')],
  workerTerminated: [
    'a stop terminated a Worker that was stuck',
    (view) => view.named('exit').filter(({ output }) => output === 'timeout'),
  ],
  programLed: ['leaderships() yielded a term', ({ leads }) => leads],
  programDeposed: [
    'the signal of a leadership aborted',
    ({ leads }) => leads.filter(({ lost }) => lost !== undefined),
  ],
  unawaitedOverTransfer: [
    'an unawaited write was in flight when a transfer of leadership began, and succeeded',
    (view) => {
      const writes = view.named('unawaited').filter(hasOutput);
      const isInFlight = ({ call }: Operation): boolean =>
        writes.some((one) => one.call <= call && call < one.return!);
      return view.named('transfer').filter(isInFlight);
    },
  ],
};

/** The situations in words, by their names. */
export const HOLD_SITUATIONS: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(SITUATIONS).map(([name, [text]]) => [name, text]),
);

export function holdSituationsIn(history: readonly Operation[]): Record<string, number> {
  const view = viewOf(history);
  const all = Object.entries(SITUATIONS);
  return Object.fromEntries(all.map(([name, [, find]]) => [name, find(view).length]));
}
