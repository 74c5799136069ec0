/** Describes how a violation arose: the calls that contradict each other, and faults near them. */
import { describeBriefly } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { faultDetail, faultName, hadEffect } from '../report/fault-text.ts';
import { isLost, lossText } from '../report/hold-text.ts';
import type { InjectedFault, RunRecord } from '../simulation/run-record.ts';

const NS_PER_MS = 1e6;
/** At most this many of the last calls and faults are shown. */
const MAX_SHOWN = 12;

interface TimedEvent {
  readonly atMs: number;
  readonly text: string;
}

/**
 * Lists the violation's calls, and the faults and lost locks that overlap them, in time order.
 * Empty if it cites no calls.
 */
export function describeViolation(record: RunRecord): readonly string[] {
  const { violation, history, faults, holds = [] } = record;
  const calls = (violation?.operations ?? []).flatMap((position) => history[position] ?? []);
  if (calls.length === 0) return [];
  const fromMs = Math.min(...calls.map(({ call }) => call)) / NS_PER_MS;
  const toMs = Math.max(...calls.map(endOf)) / NS_PER_MS;
  const near = faults.filter((one) => {
    return hadEffect(one) && one.fromMs <= toMs && one.toMs >= fromMs;
  });
  const lost = holds.filter((one) => {
    return isLost(one) && one.toMs <= toMs && (one.actedUntilMs ?? one.toMs) >= fromMs;
  });
  const events: TimedEvent[] = [
    ...calls.map(eventOf),
    ...near.map(eventOfFault),
    ...lost.map((hold) => ({ atMs: hold.toMs, text: lossText(hold, record) })),
  ];
  return events
    .toSorted((a, b) => a.atMs - b.atMs)
    .slice(-MAX_SHOWN)
    .map(({ atMs, text }) => `${secondsOf(atMs).padStart(11)}  ${text}`);
}

/**
 * Returns the fraction of the fault phase's whole seconds in which at least one call succeeded. The
 * wait for a holder to lose its lock counts too, since that is what such a run tests.
 */
export function servedShare(record: Pick<RunRecord, 'phases' | 'history' | 'holds'>): number {
  const { phases, history, holds = [] } = record;
  const faults = phases.find(({ name }) => name === 'safety');
  if (faults === undefined) return 1;
  const secondOf = (ms: number): number => Math.floor((ms - faults.fromMs) / 1_000);
  const seconds = Math.max(1, secondOf(faults.toMs));
  const ended = history.flatMap(({ type, return: end }) =>
    type === 'ok' && end !== null ? [secondOf(end / NS_PER_MS)] : [],
  );
  const waited = holds.filter(isLost).flatMap(({ fromMs, toMs }) => {
    return Array.from({ length: secondOf(toMs) - secondOf(fromMs) }, (_, i) => secondOf(toMs) - i);
  });
  const served = [...ended, ...waited].filter((second) => second >= 0 && second < seconds);
  return new Set(served).size / seconds;
}

function endOf({ call, return: end }: Operation): number {
  return end ?? call;
}

function eventOf(operation: Operation): TimedEvent {
  const { call, return: end, node } = operation;
  const until = end === null ? '' : ` (until ${secondsOf(end / NS_PER_MS)})`;
  return { atMs: call / NS_PER_MS, text: `${node}: ${describeBriefly(operation)}${until}` };
}

function secondsOf(ms: number): string {
  return `${(ms / 1_000).toFixed(3)} s`;
}

function eventOfFault({ fault, targets, fromMs, toMs, note }: InjectedFault): TimedEvent {
  const lasted = toMs > fromMs ? `until ${secondsOf(toMs)}` : '';
  const detail = fault.type === 'crash' ? '' : (note ?? faultDetail(fault));
  const more = [lasted, detail].filter((text) => text !== '').join('; ');
  const what = `${targets.join(', ')}: FAULT: ${faultName(fault)}`;
  return { atMs: fromMs, text: more === '' ? what : `${what} (${more})` };
}
