/** The jobs and runs in a history of the workload `jobs`, as the programs saw them. */
import type { AddedJob } from '../../../src/client/index.ts';
import type { Operation } from '../../history/operation.ts';
import { seenIn, type Seen } from '../callers/view.ts';
import type {
  Addition,
  Begun,
  Declaration,
  Failure,
  Healed,
  Listed,
  Restored,
  RunResult,
} from './records.ts';
import { POLICY } from './records.ts';

export interface Run extends Begun, Seen {
  readonly begin: Operation;
  readonly queue: string;
  readonly declared: Declaration;
  /** How its handler ended, if it did so before its signal aborted. */
  readonly result: RunResult | undefined;
  /** The first `stop` of its handle or its program. */
  readonly stop: Operation | undefined;
  /** The end of its process. */
  readonly exit: Operation | undefined;
  /** The call of `onError` for it. */
  readonly failure: (Failure & { readonly failed: Operation }) | undefined;
  /** Whether it began after `dormant`. From then on, no node and no program fails. */
  readonly isCalm: boolean;
}

export interface Add extends Addition {
  readonly add: Operation;
  /** Undefined unless it was acknowledged. */
  readonly added: AddedJob | undefined;
}

/** The part of a history that belongs to one cluster: the first one, or a restored one. */
export interface Era {
  /** Returns the operations with this name, in the order of their calls. */
  readonly named: (name: string) => readonly Operation[];
  readonly adds: readonly Add[];
  /** In the order of their tokens. */
  readonly runs: readonly Run[];
  /** The runs of each job by its id, in the order of their tokens. */
  readonly jobs: ReadonlyMap<string, readonly Run[]>;
  /** The jobs that were left at the end; undefined if they were not listed. */
  readonly listed: readonly Listed[] | undefined;
}

export interface JobsView {
  /** The first cluster, and then those that were restored from its backup. */
  readonly eras: readonly Era[];
  readonly adds: readonly Add[];
  readonly runs: readonly Run[];
  readonly hasTrueDates: boolean;
  readonly hasMemoryLimit: boolean;
  /** Converts a date of a program into the time of the history. */
  readonly nsOf: (date: number) => number;
}

export const NS_PER_MS = 1e6;

export function viewOf(history: readonly Operation[]): JobsView {
  const parts: Operation[][] = [[]];
  for (const operation of history) {
    if (operation.f === 'restored') parts.push([]);
    parts.at(-1)!.push(operation);
  }
  const eras = parts.map(eraOf);
  const healed = eras[0]!.named('healed')[0]?.value as Healed | undefined;
  const runs = eras.flatMap((era) => era.runs);
  return {
    eras,
    adds: eras.flatMap(({ adds }) => adds),
    runs,
    hasTrueDates: healed?.hasTrueDates === true,
    hasMemoryLimit: healed?.hasMemoryLimit !== false,
    nsOf: (date) => (runs[0]?.begin.call ?? NaN) + (date - (runs[0]?.date ?? 0)) * NS_PER_MS,
  };
}

function eraOf(history: readonly Operation[]): Era {
  const byName = groupBy(history, ({ f }) => f);
  const named: Era['named'] = (name) => byName.get(name) ?? [];
  const seen = seenIn(history);
  const results = new Map(named('result').map(({ value, output }) => [value, output as RunResult]));
  const byValue = (name: string) => new Map(named(name).map((one) => [one.value, one]));
  const [stops, unworks, exits] = [byValue('stop'), byValue('unwork'), byValue('exit')];
  const failures = new Map(
    named('failed').map((failed) => {
      return [(failed.value as Failure).token, { ...(failed.value as Failure), failed }];
    }),
  );
  const calmNs = named('dormant')[0]?.call ?? Infinity;
  const declarations = new Map(
    named('declare').map(({ value }) => [(value as Declaration).handler, value as Declaration]),
  );
  const runs = named('run').map((begin): Run => {
    const [begun, queue] = [begin.value as Begun, begin.key!];
    const signal = seen(begun.run);
    return {
      ...begun,
      ...signal,
      begin,
      queue,
      declared: declarations.get(begun.handler)!,
      result: signal.lost === undefined ? results.get(begun.run) : undefined,
      stop: unworks.get(begun.handler) ?? stops.get(begun.program),
      exit: exits.get(begun.program),
      failure: failures.get(begun.token),
      isCalm: begin.call >= calmNs,
    };
  });
  runs.sort((a, b) => a.token - b.token);
  const adds = named('add').map((add): Add => {
    return { ...(add.value as Addition), add, added: (add.output as AddedJob | null) ?? undefined };
  });
  const listed = (named('list').at(-1)?.output as readonly Listed[] | null) ?? undefined;
  return { named, adds, runs, jobs: groupBy(runs, ({ id }) => id), listed };
}

export function groupBy<T, Key>(items: readonly T[], keyOf: (item: T) => Key): Map<Key, T[]> {
  const groups = new Map<Key, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    (groups.get(key) ?? groups.set(key, []).get(key)!).push(item);
  }
  return groups;
}

/** Each run that was followed by another of its job, and that one. */
export function repeatsIn({ jobs }: Era): (readonly [Run, Run])[] {
  return [...jobs.values()].flatMap((runs) => {
    return runs.slice(1).map((next, i) => [runs[i]!, next] as const);
  });
}

/** Whether a `stop` may have handed the run back, so that it is no attempt. */
export function mayBeDrained({ result, stop, isBlind, isCalm, end }: Run, next: Run): boolean {
  if (stop === undefined || stop.call > next.begin.call) return false;
  // In a healed cluster nothing shortens a drain.
  const abortNs = stop.call + (isCalm ? (POLICY.drain - 1) * NS_PER_MS : 0);
  return result === undefined || (isBlind === true && end!.call > abortNs);
}

/** Whether its process ended while it ran, before any `stop` or `onError`. */
export function hasCrashed({ lost, end, stop, failure }: Run): boolean {
  return [lost, end, stop, failure].every((one) => one === undefined);
}

/** The runs that were repeated since their process or its session was lost. */
export function lossesIn(era: Era): readonly Run[] {
  const isLost = (run: Run): boolean =>
    (run.result === 'returned' && !run.isBlind) ||
    run.lost?.output === 'session-expired' ||
    hasCrashed(run);
  return repeatsIn(era)
    .map(([run]) => run)
    .filter(isLost);
}

/** The losses that began before the cluster was healed. */
export function lossesUnderFaults({ eras: [era] }: JobsView): readonly Run[] {
  const healedNs = era!.named('healed')[0]?.call ?? Infinity;
  return lossesIn(era!).filter(({ begin }) => begin.call < healedNs);
}

export function nameOf({ id, queue, attempt, token, program }: Run): string {
  return `attempt ${attempt} of ${id} (${queue}, token ${token}) in ${program}`;
}

/** When the backup of a restored cluster was taken; -1 for the first cluster. */
export function backupNsOf(era: Era): number {
  return (era.named('restored')[0]?.value as Restored | undefined)?.backupNs ?? -1;
}

export function addText({ job, add, added }: Add): string {
  return `job ${job} (${add.key}${added === undefined ? '' : `, id ${added.id}`})`;
}
