/** Shows effects that were handled more than once, with what happened in between. */
import { faultName } from '../report/fault-text.ts';
import { secondsText } from '../report/numbers.ts';
import type { Explanation, RunRecord } from '../simulation/run-record.ts';

/** One call of an effect handler. */
export interface HandlerCall {
  readonly node: string;
  readonly id: string;
  readonly effect: unknown;
  readonly fromMs: number;
  /** When the handler returned or threw; undefined if its process ended first. */
  readonly toMs?: number | undefined;
  readonly isDone: boolean;
  /** Describes how the effect is known to be done, if not by a handler's success. */
  readonly how?: string;
}

const MAX_SHOWN = 3;
const MAX_EVENTS = 6;
const MAX_TEXT = 100;

/** @param effectOf looks up an effect by id, if the calls do not include it */
export async function effectsTwice(
  record: RunRecord,
  calls: readonly HandlerCall[],
  effectOf: (id: string) => Promise<unknown>,
): Promise<readonly Explanation[]> {
  const byId = new Map<string, HandlerCall[]>();
  for (const call of calls) {
    // By throwing, a handler reports that it did nothing.
    if (!call.isDone && call.toMs !== undefined) continue;
    byId.set(call.id, [...(byId.get(call.id) ?? []), call]);
  }
  const twice = [...byId.values()].filter((some) => some.length > 1);
  if (twice.length === 0) return [];
  // Two successes are a certain duplicate. A handler whose process ended may not have run fully.
  const certain = twice.filter((some) => some.filter(({ isDone }) => isDone).length > 1);
  const shown = [...new Set([...certain, ...twice])].slice(0, MAX_SHOWN);
  const count = { text: countText(certain.length, twice.length), details: [REMEDY] };
  const explained = shown.map(async (some) => {
    const { id, effect = await effectOf(id) } = some[0]!;
    return { text: `Effect ${id}, ${inShort(effect)}:`, details: story(record, some) };
  });
  return [count, ...(await Promise.all(explained))];
}

const REMEDY =
  'keep the id of an effect together with the work, and skip an id that is there: ' +
  'an effect comes again until its end is in the log';

function countText(certain: number, all: number): string {
  const times = all === 1 ? 'effect was' : 'effects were';
  return `${all} ${times} handled more than once, ${certain} of them with two successes.`;
}

function inShort(effect: unknown): string {
  const text = JSON.stringify(effect) ?? 'of unknown content';
  return text.length > MAX_TEXT ? `${text.slice(0, MAX_TEXT)}...` : text;
}

function story(record: RunRecord, calls: readonly HandlerCall[]): readonly string[] {
  const [first, second] = calls.slice(0, 2) as [HandlerCall, HandlerCall];
  const between = eventsBetween(record, first, second);
  // Keep the last event, which is usually the leader change.
  const shown =
    between.length > MAX_EVENTS ? [...between.slice(0, MAX_EVENTS - 1), between.at(-1)!] : between;
  return [callEvent(first), ...shown, callEvent(second)]
    .toSorted((a, b) => a.atMs - b.atMs)
    .map(({ atMs, text }) => `${secondsText(atMs)}  ${text}`);
}

interface Event {
  readonly atMs: number;
  readonly text: string;
}

function callEvent({ node, fromMs, toMs, isDone, how }: HandlerCall): Event {
  return isDone
    ? { atMs: toMs ?? fromMs, text: `${how ?? 'its handler succeeded'} at ${node}` }
    : { atMs: fromMs, text: `its handler was called at ${node}, whose process then ended` };
}

/** Faults of the two nodes that were active meanwhile, and changes of the leader. */
function eventsBetween(
  { faults, nodes }: RunRecord,
  first: HandlerCall,
  second: HandlerCall,
): readonly Event[] {
  const [beginMs, endMs] = [first.fromMs, second.toMs ?? second.fromMs];
  const hits = faults
    .filter(({ fromMs, toMs }) => fromMs <= endMs && toMs >= beginMs)
    .filter(({ targets }) => targets.includes(first.node) || targets.includes(second.node))
    .map(({ fault, targets, fromMs: atMs }) => {
      return { atMs, text: `fault: ${faultName(fault)} (${targets.join(', ')})` };
    });
  const leaders = nodes.flatMap(({ node, role }) =>
    role.flatMap(([atMs, name]) => {
      const isNew = name === 'leader' && atMs >= beginMs && atMs <= endMs;
      return isNew ? [{ atMs, text: `${node} leads` }] : [];
    }),
  );
  return [...hits, ...leaders].toSorted((a, b) => a.atMs - b.atMs);
}
