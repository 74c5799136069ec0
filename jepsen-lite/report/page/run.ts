/** Prepares a run for drawing: times in ms as typed arrays, clients packed into rows. */
import type { DrawnOrder, PageData } from '../encoding.ts';
import type { Operation } from '../../history/operation.ts';
import type { Message, RunRecord } from '../../simulation/run-record.ts';
import { kindColors } from '../kinds.ts';
import { holdRowsOf, type HoldRows } from './hold-rows.ts';
import { drawnPoints } from './points.ts';

const NS_PER_MS = 1e6;

/** One row of the timeline's clients: processes that follow each other without overlapping. */
export interface ClientRow {
  /** The row's operations as indexes into the history, sorted by call time. They do not overlap. */
  readonly operations: readonly number[];
  readonly processes: readonly number[];
}

/** An order that was found, with a moment for each of its operations. */
export interface OrderPath {
  readonly order: DrawnOrder;
  readonly pointsMs: Float64Array;
}

/** Latencies of calls that returned; notes, which take no time, do not count. */
interface Latencies {
  readonly meanMs: number;
  readonly minMs: number;
  readonly maxMs: number;
}

export interface Run {
  readonly record: RunRecord;
  readonly durationMs: number;
  /** Each operation's call time in ms, by its index in the history. */
  readonly callMs: Float64Array;
  /** Each operation's return time in ms; Infinity if it never returned. */
  readonly returnMs: Float64Array;
  /**
   * Where each operation's bar ends, in ms. If it never returned, that is the next call in its row.
   */
  readonly endMs: Float64Array;
  readonly row: Int32Array;
  /** The colour of the call, as an index into the theme's colours. */
  readonly kind: Uint8Array;
  readonly rows: readonly ClientRow[];
  readonly holdRows: HoldRows;
  readonly latencies: Latencies;
  /** The median transit time of messages, in ms; 0 if none is known. */
  readonly flightMs: number;
  readonly paths: readonly OrderPath[];
  /**
   * For each operation: the index of the path that contains it, and its position there; -1 if there
   * is none.
   */
  readonly pathOf: Int32Array;
  readonly positionInPath: Int32Array;
  /** Operations that the violation names. */
  readonly accused: ReadonlySet<number>;
  /** When the contradiction occurred, which may be long before it was found. */
  readonly violationMs: number | undefined;
  readonly keys: readonly string[];
  readonly processes: readonly number[];
}

export function prepareRun({ record, orders }: PageData): Run {
  const { history } = record;
  const callMs = Float64Array.from(history, (one) => one.call / NS_PER_MS);
  const returnMs = Float64Array.from(history, (one) =>
    one.return === null ? Infinity : one.return / NS_PER_MS,
  );
  const ends = returnMs.filter((ms) => ms !== Infinity);
  const lastMs = ends.reduce((a, b) => Math.max(a, b), 0);
  const durationMs = Math.max(record.durationMs, lastMs, 1);
  const { rows, row, endMs } = packRows(history, callMs, returnMs, durationMs);
  const kinds = [...new Set(history.map(({ f }) => f))];
  const colors = kindColors(kinds);
  const colorOf = new Map(kinds.map((f, i) => [f, colors[i]!]));
  const paths = orders.map((order) => ({
    order,
    pointsMs: drawnPoints(order.operations, callMs, returnMs),
  }));
  const pathOf = new Int32Array(history.length).fill(-1);
  const positionInPath = new Int32Array(history.length).fill(-1);
  paths.forEach(({ order }, path) => {
    order.operations.forEach((operation, position) => {
      pathOf[operation] = path;
      positionInPath[operation] = position;
    });
    if (order.stuck >= 0) pathOf[order.stuck] = path;
  });
  const stuck = orders.map((order) => order.stuck).filter((operation) => operation >= 0);
  const named = record.violation?.operations ?? [];
  const accused = new Set(named.length > 0 ? named : stuck);
  return {
    record,
    durationMs,
    callMs,
    returnMs,
    endMs,
    row,
    kind: Uint8Array.from(history, ({ f }) => colorOf.get(f)!),
    rows,
    holdRows: holdRowsOf(record.holds ?? []),
    latencies: latenciesOf(callMs, returnMs),
    flightMs: flightOf(record.messages.kept),
    paths,
    pathOf,
    positionInPath,
    accused,
    violationMs: violationMsOf(record, [...accused], callMs, returnMs),
    keys: [...new Set(history.flatMap(({ key }) => (key === undefined ? [] : [key])))].toSorted(),
    processes: [...new Set(history.map(({ process }) => process))].toSorted((a, b) => a - b),
  };
}

/** Returns when the replicas diverged; undefined if that is not known. */
export function causeMsOf(violation: RunRecord['violation']): number | undefined {
  return violation?.explanations?.find(({ atMs }) => atMs !== undefined)?.atMs;
}

/**
 * Returns the time at which to mark the violation: the last return among its operations, or else
 * the time of its cause.
 */
function violationMsOf(
  { violation }: RunRecord,
  accused: readonly number[],
  callMs: Float64Array,
  returnMs: Float64Array,
): number | undefined {
  if (accused.length === 0) return causeMsOf(violation) ?? violation?.atMs;
  const endOf = (i: number): number => (returnMs[i] === Infinity ? callMs[i]! : returnMs[i]!);
  return accused.reduce((last, i) => Math.max(last, endOf(i)), -Infinity);
}

function latenciesOf(callMs: Float64Array, returnMs: Float64Array): Latencies {
  let sum = 0;
  let count = 0;
  let minMs = Infinity;
  let maxMs = 0;
  returnMs.forEach((ms, i) => {
    const tookMs = ms - callMs[i]!;
    if (tookMs === Infinity || tookMs <= 0) return;
    sum += tookMs;
    count++;
    minMs = Math.min(minMs, tookMs);
    maxMs = Math.max(maxMs, tookMs);
  });
  if (count === 0) return { meanMs: 0, minMs: 1, maxMs: 10 };
  return { meanMs: sum / count, minMs, maxMs };
}

function flightOf(messages: readonly Message[]): number {
  const flights = messages.flatMap(({ sentMs, receivedMs }) =>
    receivedMs === null ? [] : [receivedMs - sentMs],
  );
  return flights.toSorted((a, b) => a - b)[flights.length >> 1] ?? 0;
}

interface Packed {
  readonly rows: readonly ClientRow[];
  readonly row: Int32Array;
  readonly endMs: Float64Array;
}

/**
 * Packs processes into rows. A process ends after a call of unknown outcome, so a later one can
 * reuse its row.
 */
function packRows(
  history: readonly Operation[],
  callMs: Float64Array,
  returnMs: Float64Array,
  durationMs: number,
): Packed {
  const ofProcess = new Map<number, number[]>();
  history.forEach(({ process }, i) => {
    const list = ofProcess.get(process);
    if (list === undefined) ofProcess.set(process, [i]);
    else list.push(i);
  });
  const rows: { operations: number[]; processes: number[] }[] = [];
  const row = new Int32Array(history.length);
  const lives = [...ofProcess].toSorted((a, b) => callMs[a[1][0]!]! - callMs[b[1][0]!]!);
  for (const [process, operations] of lives) {
    const bornMs = callMs[operations[0]!]!;
    let position = rows.findIndex((one) =>
      isOver(history, one.operations, returnMs, callMs, bornMs),
    );
    if (position === -1) position = rows.push({ operations: [], processes: [] }) - 1;
    rows[position]!.processes.push(process);
    for (const i of operations) {
      rows[position]!.operations.push(i);
      row[i] = position;
    }
  }
  const endMs = Float64Array.from(returnMs);
  for (const { operations } of rows) {
    operations.forEach((i, at) => {
      if (endMs[i] !== Infinity) return;
      const next = operations[at + 1];
      endMs[i] = next === undefined ? durationMs : callMs[next]!;
    });
  }
  return { rows, row, endMs };
}

function isOver(
  history: readonly Operation[],
  operations: readonly number[],
  returnMs: Float64Array,
  callMs: Float64Array,
  bornMs: number,
): boolean {
  const last = operations.at(-1)!;
  if (history[last]!.type === 'info') return callMs[last]! < bornMs;
  return returnMs[last]! < bornMs;
}
