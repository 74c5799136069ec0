/** The holds in a history of the workload `holds`, as their callers saw them. */
import type { Operation } from '../../history/operation.ts';
import { GUARDED_CALLS, HOLD_CALLS } from './records.ts';
import type { Caller, Lead, Section, Take } from './records.ts';

/** What a program saw of one signal. */
export interface Seen {
  /** The moments at which the signal had not aborted. None for a hold without a signal. */
  readonly looks: Operation[];
  lost?: Operation;
  /** The moment at which the caller ended the hold, or its function returned. */
  end?: Operation;
}

export interface KnownCaller extends Caller {
  readonly beganNs: number;
}

export interface CallerHold extends Seen {
  readonly take: Operation;
  readonly key: string;
  readonly token: number;
  readonly by: KnownCaller;
  readonly delayMs: number;
  readonly isNested: boolean;
  /** The first `breakLock` of its token that may have taken effect. */
  readonly broken: Operation | undefined;
  /** The `stop` of its program. */
  readonly stop: Operation | undefined;
}

export interface NodeLead extends Seen, Lead {
  readonly lead: Operation;
}

interface SeenSection extends Seen, Section {
  readonly begin: Operation;
}

export interface HoldsView {
  /** Returns the operations with these names, in the order of their calls. */
  named(...names: readonly string[]): readonly Operation[];
  readonly callers: ReadonlyMap<number, KnownCaller>;
  readonly holds: readonly CallerHold[];
  readonly leads: readonly NodeLead[];
  readonly sections: readonly SeenSection[];
  /** The writes to the keys of locks that the cluster has acknowledged. */
  readonly writes: readonly Operation[];
}

export function viewOf(history: readonly Operation[]): HoldsView {
  const named: HoldsView['named'] = (...names) => history.filter(({ f }) => names.includes(f));
  const callers = new Map(
    named('caller').map(({ value, call }) => {
      return [(value as Caller).caller, { ...(value as Caller), beganNs: call }];
    }),
  );
  const seen = seenIn(history);
  const breaks = named('break').filter(({ type }) => type !== 'fail');
  const stops = named('stop');
  const holds = named(...HOLD_CALLS)
    .filter(hasOutput)
    .map((take): CallerHold => {
      const { hold, caller, delayMs, isNested } = take.value as Take;
      const [key, token, by] = [take.key!, take.output as number, callers.get(caller)!];
      const broken = breaks.find((one) => one.key === key && one.value === token);
      const stop = stops.find(({ value }) => value === by.program);
      return { ...seen(hold), take, key, token, by, delayMs, isNested, broken, stop };
    });
  const leads = named('lead').map((lead) => {
    return { ...seen((lead.value as Lead).hold), ...(lead.value as Lead), lead };
  });
  const sections = named('section').map((begin) => {
    return { ...seen((begin.value as Section).hold), ...(begin.value as Section), begin };
  });
  return {
    named,
    callers,
    holds,
    leads,
    sections,
    writes: named(...GUARDED_CALLS).filter(hasOutput),
  };
}

export function hasOutput({ type, output }: Operation): boolean {
  return type === 'ok' && output !== null;
}

export function seenIn(history: readonly Operation[]): (hold: number) => Seen {
  const all = new Map<number, Seen>();
  const of = (hold: number): Seen => all.get(hold) ?? all.set(hold, { looks: [] }).get(hold)!;
  for (const operation of history) {
    const { f, value } = operation;
    if (f === 'holding') for (const hold of value as number[]) of(hold).looks.push(operation);
    else if (f === 'lost' || f === 'end') of(value as number)[f] = operation;
  }
  return of;
}

/** Whether the hold's function was still running when the `stop` of its program returned. */
export function outlastsStop({ take, stop, end }: CallerHold): boolean {
  return take.f === 'withLock' && stop?.output === true && (end?.call ?? Infinity) > stop.return!;
}
