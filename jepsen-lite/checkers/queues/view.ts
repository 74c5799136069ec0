/** The jobs and runs in a history of the workload `jobs`, as the programs saw them. */
import type { AddedJob } from '../../../src/client/index.ts';
import type { Operation } from '../../history/operation.ts';
import { seenIn, type Seen } from '../callers/view.ts';
import type {
  Addition,
  Begun,
  Declaration,
  Healed,
  Listed,
  Restored,
  RunResult,
} from './records.ts';

export interface Run extends Begun, Seen {
  readonly begin: Operation;
  readonly queue: string;
  readonly declared: Declaration;
  /** How its handler ended, if it did so before its signal aborted. */
  readonly result: RunResult | undefined;
  /** The `stop` of its program. */
  readonly stop: Operation | undefined;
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
  named(name: string): readonly Operation[];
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
}

export function viewOf(history: readonly Operation[]): JobsView {
  const parts: Operation[][] = [[]];
  for (const operation of history) {
    if (operation.f === 'restored') parts.push([]);
    parts.at(-1)!.push(operation);
  }
  const eras = parts.map(eraOf);
  const healed = eras[0]!.named('healed')[0]?.value as Healed | undefined;
  return {
    eras,
    adds: eras.flatMap(({ adds }) => adds),
    runs: eras.flatMap(({ runs }) => runs),
    hasTrueDates: healed?.hasTrueDates === true,
  };
}

function eraOf(history: readonly Operation[]): Era {
  const byName = groupBy(history, ({ f }) => f);
  const named: Era['named'] = (name) => byName.get(name) ?? [];
  const seen = seenIn(history);
  const results = new Map(named('result').map(({ value, output }) => [value, output as RunResult]));
  const stops = new Map(named('stop').map((stop) => [stop.value, stop]));
  const calmNs = named('dormant')[0]?.call ?? Infinity;
  const declarations = new Map(
    named('declare').map(({ key, value }) => {
      return [`${(value as Declaration).program} ${key}`, value as Declaration];
    }),
  );
  const runs = named('run').map((begin): Run => {
    const [begun, queue] = [begin.value as Begun, begin.key!];
    const signal = seen(begun.run);
    return {
      ...begun,
      ...signal,
      begin,
      queue,
      declared: declarations.get(`${begun.program} ${queue}`)!,
      result: signal.lost === undefined ? results.get(begun.run) : undefined,
      stop: stops.get(begun.program),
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

/** Whether the `stop` of its program may have handed the run back, so that it is no attempt. */
export function mayBeDrained({ result, stop }: Run, next: Run): boolean {
  return result === undefined && stop !== undefined && stop.call <= next.begin.call;
}

/** The runs that were repeated since their process or its session was lost. */
export function lossesIn(era: Era): readonly Run[] {
  const isLost = ({ result, lost, end, stop }: Run): boolean =>
    result === 'returned' ||
    lost?.output === 'session-expired' ||
    (lost === undefined && end === undefined && stop === undefined);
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
