/** Describes the holds of locks, for the report, its script and the terminal. */
import type { HoldEnd, LockHold, RunRecord } from '../simulation/run-record.ts';
import { faultName } from './fault-text.ts';
import { durationText, secondsText } from './numbers.ts';

/** A loss is described with this many of the last faults that hit the holder. */
const MAX_FAULTS = 3;
const MAX_NAMES = 3;

export const END_TEXTS: Readonly<Record<HoldEnd, string>> = {
  released: 'released',
  expired: 'session expired',
  broken: 'broken',
  overtaken: 'lock lost',
  died: 'process ended',
  held: 'still held',
};

/** Whether the lock was taken from a holder that may have gone on acting under it. */
export function isLost({ end }: LockHold): boolean {
  return end === 'expired' || end === 'broken' || end === 'overtaken';
}

/** A line with the names of the locks that were held and never lost, if there are any. */
export function neverLostLines(held: ReadonlySet<string>, lost: ReadonlySet<string>): string[] {
  const kept = [...held].filter((lock) => !lost.has(lock)).map((lock) => `'${lock}'`);
  if (kept.length === 0) return [];
  const more = kept.length > MAX_NAMES ? ` and ${kept.length - MAX_NAMES} more locks` : '';
  return [`not tested: no holder ever lost ${kept.slice(0, MAX_NAMES).join(', ')}${more}`];
}

/** The token and the session, as far as they are known: `token 12, session 7`. */
export function holdDetail({ token, session }: LockHold): string {
  const parts = [
    ...(token === undefined ? [] : [`token ${token}`]),
    ...(session === undefined ? [] : [`session ${session.id}`]),
  ];
  return parts.join(', ');
}

/** Says who lost which lock and why, which faults hit it then, and who got the lock next. */
export function lossText(hold: LockHold, { holds = [], faults }: RunRecord): string {
  const { lock, holder, toMs, actedUntilMs } = hold;
  const hits = faults.filter((one) => {
    return one.targets.includes(holder) && one.fromMs <= toMs && one.toMs >= hold.fromMs;
  });
  const next = holds.find((one) => one !== hold && one.lock === lock && one.fromMs >= toMs);
  return [
    `${holder} lost the lock ${lock}${tokenText(hold)}${causeText(hold)}`,
    ...hits.slice(-MAX_FAULTS).map(({ fault, fromMs, toMs: endMs }) => {
      return `fault: ${faultName(fault)}, ${secondsText(fromMs)} to ${secondsText(endMs)}`;
    }),
    ...(next === undefined
      ? []
      : [`${next.holder} got it at ${secondsText(next.fromMs)}${tokenText(next)}`]),
    ...(actedUntilMs === undefined
      ? []
      : [`${holder} acted as its holder until ${secondsText(actedUntilMs)}`]),
  ].join('; ');
}

function tokenText({ token }: LockHold): string {
  return token === undefined ? '' : ` (token ${token})`;
}

function causeText({ end, session }: LockHold): string {
  if (end === 'broken') return ': it was broken';
  if (end !== 'expired' || session === undefined) return '';
  return `: its session ${session.id} expired, with a TTL of ${durationText(session.ttlMs)}`;
}
