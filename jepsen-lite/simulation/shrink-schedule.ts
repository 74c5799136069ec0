/** Smaller variants of a whole schedule: less time, fewer nodes, fewer clients, shorter gaps. */
import { LEADER, type DirectedLink, type Fault } from '../faults/fault.ts';
import { nodeName } from './cluster.ts';
import { lastClient, sharesOf, type Configuration } from './configuration.ts';
import { neighbourNames } from './neighbour.ts';
import type { WholeSchedule } from './run.ts';

/** The length to which a long idle gap between two events is shortened. */
const SHORT_GAP_MS = 20;
/** A snapshot interval, in log entries, that is shorter than any that a seed draws. */
const EAGER_ENTRIES = 4;

/** Ends the faults at `endMs`, and drops those that begin later. */
export function upTo(schedule: WholeSchedule, endMs: number): WholeSchedule {
  const faultsMs = Math.ceil(endMs);
  const faults = schedule.faults.filter(({ atMs }) => atMs < faultsMs);
  return { ...schedule, faults, configuration: { ...schedule.configuration, faultsMs } };
}

/**
 * Drops the first `fromMs` of the fault phase, and moves all later events earlier by that time.
 * @param faultsFromMs when the faults begin, since operations count from the beginning of the run
 */
export function since(
  schedule: WholeSchedule,
  fromMs: number,
  faultsFromMs: number,
): WholeSchedule {
  const { configuration } = schedule;
  const byMs = Math.floor(fromMs);
  const sooner = <T extends { readonly atMs: number }>(one: T): T => ({
    ...one,
    atMs: one.atMs - byMs,
  });
  // Keep the calls of the workload's setup, which come before the faults begin.
  const isKept = ({ atMs }: { readonly atMs: number }): boolean =>
    atMs < faultsFromMs || atMs >= faultsFromMs + byMs;
  return {
    ...schedule,
    configuration: shortened(configuration, 0, byMs),
    faults: schedule.faults.filter(({ atMs }) => atMs >= byMs).map(sooner),
    operations: schedule.operations
      .filter(isKept)
      .map((one) => (one.atMs < faultsFromMs ? one : sooner(one))),
  };
}

/** Removes `byMs` from the fault phase, right after `afterMs`. */
function shortened(configuration: Configuration, afterMs: number, byMs: number): Configuration {
  const sooner = (ms: number): number => Math.max(Math.min(ms, afterMs), ms - byMs);
  const mix = configuration.mix?.map(({ atMs = 0, untilMs, ...share }) => ({
    ...share,
    atMs: sooner(atMs),
    ...(untilMs !== undefined && { untilMs: sooner(untilMs) }),
  }));
  const faultsMs = Math.max(1, configuration.faultsMs - byMs);
  return { ...configuration, faultsMs, ...(mix && { mix }) };
}

/** Keeps only the first `nodes` nodes, and drops the faults that name a removed node. */
export function fewerNodes(schedule: WholeSchedule, nodes: number): WholeSchedule {
  const { configuration } = schedule;
  const left = new Set<string>(Array.from({ length: nodes }, (_, i) => nodeName(i)));
  const smaller = {
    ...configuration,
    nodes,
    disks: configuration.disks.slice(0, nodes),
    clockRates: configuration.clockRates.slice(0, nodes),
    ...(configuration.newestLevels !== undefined && {
      newestLevels: configuration.newestLevels.slice(0, nodes),
    }),
  };
  const [last, newLast] = [lastClient(configuration), lastClient(smaller)];
  return {
    ...schedule,
    configuration: smaller,
    operations: schedule.operations.map((one) =>
      one.client >= last ? { ...one, client: one.client - last + newLast } : one,
    ),
    faults: schedule.faults.flatMap((fault) => amongNodes(fault, left)),
  };
}

function amongNodes(fault: Fault, left: ReadonlySet<string>): readonly Fault[] {
  const isLeft = (node: string): boolean =>
    node === LEADER || left.has(node) || neighbourNames.includes(node);
  if (fault.type === 'partition') {
    const links = fault.links.filter((link: DirectedLink) => link.every(isLeft));
    const isGone = links.length === 0 && fault.links.length > 0;
    return isGone ? [] : [{ ...fault, links }];
  }
  const named = [
    ...('node' in fault ? [fault.node] : []),
    ...('from' in fault ? [fault.from] : []),
    ...('to' in fault ? [fault.to] : []),
  ];
  return named.every(isLeft) ? [fault] : [];
}

/** Takes snapshots as often as possible, so that a run that needs one needs fewer operations. */
export function eagerSnapshots(schedule: WholeSchedule): WholeSchedule | undefined {
  const { configuration } = schedule;
  const { settings } = configuration;
  if ((settings.snapshotEveryEntries ?? Infinity) <= EAGER_ENTRIES) return undefined;
  const eager = { ...settings, snapshotEveryEntries: EAGER_ENTRIES, trailingEntries: 0 };
  return { ...schedule, configuration: { ...configuration, settings: eager } };
}

/** Lets all nodes support every level from the beginning; undefined if they do already. */
export function withoutLevels(schedule: WholeSchedule): WholeSchedule | undefined {
  const { newestLevels, ...configuration } = schedule.configuration;
  if (newestLevels === undefined) return undefined;
  const faults = schedule.faults.filter(({ type }) => type !== 'upgrade' && type !== 'raiseLevel');
  return { ...schedule, configuration, faults };
}

/**
 * Keeps only the pauses of holders, which are all that most misuses of a lock need; undefined if
 * the run has none, or nothing else.
 */
export function onlyHolderPauses(schedule: WholeSchedule): WholeSchedule | undefined {
  const { extras: _, ...configuration } = schedule.configuration;
  const faults = schedule.faults.filter(({ type }) => type === 'holderPause');
  if (faults.length === 0 || faults.length === schedule.faults.length) return undefined;
  return { ...schedule, configuration, faults };
}

/** Returns one schedule for each extra, with that extra removed from the configuration. */
export function withoutExtras(schedule: WholeSchedule): readonly WholeSchedule[] {
  const { extras = [], ...configuration } = schedule.configuration;
  return extras.map((left) => {
    const others = extras.filter((extra) => extra !== left);
    return { ...schedule, configuration: { ...configuration, extras: others } };
  });
}

/**
 * Keeps only the workloads with these names, and their calls. The other clients stay, idle, since
 * the number of a client decides its calls.
 */
export function onlyWorkloads(schedule: WholeSchedule, names: readonly string[]): WholeSchedule {
  const { configuration } = schedule;
  const shares = sharesOf(configuration);
  const mix = shares.filter(({ workload }) => names.includes(workload));
  const last = lastClient(configuration);
  const operations = schedule.operations.flatMap((one) => {
    if (one.client < last)
      return mix.some(({ clients }) => clients.includes(one.client)) ? one : [];
    const at = mix.findIndex((share) => share === shares[one.client - last]);
    return at < 0 ? [] : { ...one, client: last + at };
  });
  return { ...schedule, configuration: { ...configuration, mix }, operations };
}

/** Removes the last clients if they make no calls; undefined if each is needed. */
export function fewerClients(schedule: WholeSchedule): WholeSchedule | undefined {
  const { clients, mix } = schedule.configuration;
  // Ignore higher client numbers: they belong to the harness's own clients, which make the final
  // reads.
  const busy = schedule.operations.map(({ client }) => client).filter((one) => one < clients);
  const needed = Math.max(0, ...busy.map((client) => client + 1));
  if (needed === clients) return undefined;
  const gone = clients - needed;
  return {
    ...schedule,
    configuration: {
      ...schedule.configuration,
      clients: needed,
      ...(mix && {
        mix: mix.map((one) => ({ ...one, clients: one.clients.filter((at) => at < needed) })),
      }),
    },
    operations: schedule.operations.map((one) =>
      one.client < clients ? one : { ...one, client: one.client - gone },
    ),
    faults: schedule.faults.filter((fault) => !('client' in fault) || fault.client < needed),
  };
}

/**
 * Shortens one of the long gaps between two events; undefined when there are fewer gaps.
 * @param rank 0 is the longest
 * @param fromMs when the faults begin, since operations count from the beginning of the run
 */
export function gapClosed(
  schedule: WholeSchedule,
  rank: number,
  fromMs: number,
): WholeSchedule | undefined {
  const { faults, operations, configuration } = schedule;
  const called = operations.map(({ atMs }) => atMs - fromMs).filter((atMs) => atMs > 0);
  const times = [0, ...faults.map(({ atMs }) => atMs), ...called].toSorted((a, b) => a - b);
  const gaps = times
    .map((atMs, i) => ({ atMs, lengthMs: (times[i + 1] ?? atMs) - atMs }))
    .filter(({ lengthMs }) => lengthMs > 2 * SHORT_GAP_MS)
    .toSorted((a, b) => b.lengthMs - a.lengthMs);
  const gap = gaps[rank];
  if (gap === undefined) return undefined;
  const byMs = Math.floor(gap.lengthMs - SHORT_GAP_MS);
  const sooner = <T extends { readonly atMs: number }>(one: T, afterMs: number): T =>
    one.atMs > afterMs ? { ...one, atMs: one.atMs - byMs } : one;
  return {
    ...schedule,
    configuration: shortened(configuration, gap.atMs, byMs),
    faults: faults.map((fault) => sooner(fault, gap.atMs)),
    operations: operations.map((operation) => sooner(operation, fromMs + gap.atMs)),
  };
}
