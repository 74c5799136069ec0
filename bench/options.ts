/** Parses and checks the options of the command line. */
import { usageError } from '../src/cli/exit.ts';
import type { StoreKind } from './clusters/bench-cluster.ts';
import { NODE_VERSION } from './other-node.ts';

export type DurableStore = Exclude<StoreKind, 'memory'>;

export interface BenchOptions {
  /** Names of families. */
  readonly rows: readonly string[];
  readonly runs: number;
  /** The turns into which a run beside an earlier build is split. The next two times are of one. */
  readonly turns: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
  readonly stores: readonly DurableStore[];
  /**
   * The numbers of calls in flight to measure, for families that support it; undefined for the
   * family's own.
   */
  readonly inFlight: readonly number[] | undefined;
  /** Whether to measure etcd in the same rounds. */
  readonly etcd: boolean;
  /** Whether to measure Redis beside a service. */
  readonly redis: boolean;
  /** Whether to measure BullMQ beside jobs and the footprint. */
  readonly bullMq: boolean;
  /** The release or commit to measure in the same rounds; `release` is the last one. */
  readonly earlier: string | undefined;
  /** The program of etcd or its folder. By default the newest etcd is installed. */
  readonly etcdPath: string | undefined;
  /** The version of Node.js to measure on; undefined for that of this process. */
  readonly node: string | undefined;
  /** Whether to measure the bundled package. Profiles use the modules, to name source files. */
  readonly isPacked: boolean;
  /** Measures only what the table of comparisons with etcd shows. */
  readonly summary: boolean;
  /** Measures fewer points for a shorter time, to see that everything runs. */
  readonly quick: boolean;
  readonly profileDirectory: string | undefined;
  readonly jsonFile: string | undefined;
  readonly htmlFile: string | undefined;
  readonly dataDirectory: string | undefined;
}

/** The options as commander returns them. */
export interface RawOptions {
  readonly rows?: string;
  readonly runs?: string;
  readonly time?: string;
  readonly store?: string;
  readonly inFlight?: string;
  readonly compare?: string;
  readonly etcd?: string;
  readonly node?: string;
  readonly summary?: boolean;
  readonly quick?: boolean;
  readonly profile?: string;
  readonly json?: string;
  readonly html?: string;
  readonly data?: string;
}

const STORES: readonly DurableStore[] = ['sqlite', 'level', 'file'];
const OTHER_SYSTEMS = new Set(['etcd', 'redis', 'bullmq']);
const MAX_RUNS = 100;
/** The largest number of calls that a client keeps in flight. */
const MAX_IN_FLIGHT = 10_000;
const MIN_TIME_MS = 100;
const MAX_TIME_MS = 600_000;
const USUAL = { runs: '5', time: '3s' };
const SUMMARY = { runs: '5', time: '1500ms' };
const SUMMARY_ROWS = 'put,put-sqlite,put-level,get,cold,idle,large,kubernetes';
const EARLIER_ROWS = 'put,get,locks,etcd-put';
/** The families that can measure an earlier build. */
const COMPARABLE_ROWS = [
  ...EARLIER_ROWS.split(','),
  'footprint',
  'with-lock',
  'distant-lock',
  'joining',
  'mixed',
  'transaction',
  'values',
  'etcd-get',
  'etcd-watch',
  'jobs',
  'service',
  'busy',
  'overload',
  'shared-key',
];
const QUICK = { runs: '1', time: '600ms' };
/** The warm-up as a share of the measured time; at least long enough to compile hot code. */
const WARM_UP_SHARE = 2 / 3;
const MIN_WARM_UP_MS = 300;
/** The speed of a shared machine changes within seconds, so two builds alternate more often. */
const MAX_TURN_MS = 500;

/** @throws ExitError that names the option, the value and the rule */
export function parseOptions(raw: RawOptions, families: readonly string[]): BenchOptions {
  const quick = raw.quick === true;
  const summary = raw.summary === true;
  const usual = quick ? QUICK : summary ? SUMMARY : USUAL;
  const runMs = time(raw.time ?? usual.time);
  const peers = raw.compare?.split(',').map((name) => name.trim()) ?? [];
  const [earlier, ...more] = peers.filter((name) => !OTHER_SYSTEMS.has(name));
  if (more.length > 0) {
    throw usageError(`--compare ${raw.compare}: one run takes one release or commit`);
  }
  const turns = earlier === undefined ? 1 : Math.ceil(runMs / MAX_TURN_MS);
  const measureMs = Math.round(runMs / turns);
  const fewerRows = summary ? SUMMARY_ROWS : earlier === undefined ? undefined : EARLIER_ROWS;
  const rows = listOf('--rows', raw.rows ?? fewerRows, families);
  if (earlier !== undefined && raw.rows !== undefined) checkComparable(rows, earlier);
  const { node } = raw;
  if (node !== undefined && !NODE_VERSION.test(node)) {
    throw usageError(`--node ${node}: a version like 26 or 26.1.0`);
  }
  const isFileOnly = fewerRows !== undefined;
  return {
    rows,
    runs: runs(raw.runs ?? usual.runs),
    turns,
    warmUpMs: Math.max(MIN_WARM_UP_MS, Math.round(measureMs * WARM_UP_SHARE)),
    measureMs,
    stores: listOf('--store', raw.store ?? (isFileOnly ? 'file' : undefined), STORES),
    inFlight: raw.inFlight === undefined ? undefined : inFlight(raw.inFlight),
    etcd: peers.includes('etcd') || raw.etcd !== undefined || summary,
    redis: peers.includes('redis'),
    bullMq: peers.includes('bullmq'),
    earlier,
    etcdPath: raw.etcd,
    node,
    isPacked: raw.profile === undefined,
    summary,
    quick,
    profileDirectory: raw.profile,
    jsonFile: raw.json,
    htmlFile: raw.html,
    dataDirectory: raw.data,
  };
}

function checkComparable(rows: readonly string[], earlier: string): void {
  const other = rows.find((name) => !COMPARABLE_ROWS.includes(name));
  if (other === undefined) return;
  const choices = COMPARABLE_ROWS.join(', ');
  throw usageError(
    `--rows: --compare ${earlier} cannot compare '${other}'; choose from ${choices}`,
  );
}

function listOf<T extends string>(flag: string, text: string | undefined, all: readonly T[]): T[] {
  if (text === undefined) return [...all];
  const wanted = text.split(',').map((name) => name.trim());
  const unknown = wanted.find((name) => !all.some((one) => one === name));
  if (unknown !== undefined) {
    throw usageError(`${flag}: there is no '${unknown}'; choose from ${all.join(', ')}`);
  }
  return all.filter((name) => wanted.includes(name));
}

function inFlight(text: string): number[] {
  const numbers = text.split(',').map(Number);
  if (numbers.every((one) => Number.isInteger(one) && one >= 1 && one <= MAX_IN_FLIGHT)) {
    return numbers;
  }
  throw usageError(`--in-flight ${text}: whole numbers from 1 to ${MAX_IN_FLIGHT}, like 1,100`);
}

function runs(text: string): number {
  const number = Number(text);
  if (Number.isInteger(number) && number >= 1 && number <= MAX_RUNS) return number;
  throw usageError(`--runs ${text}: a whole number from 1 to ${MAX_RUNS}`);
}

function time(text: string): number {
  const match = /^(\d+(?:\.\d+)?)(ms|s|m)$/.exec(text);
  const unit = { ms: 1, s: 1000, m: 60_000 }[match?.[2] ?? 'ms'] ?? 1;
  const ms = Number(match?.[1]) * unit;
  if (ms >= MIN_TIME_MS && ms <= MAX_TIME_MS) return ms;
  throw usageError(`--time ${text}: from 100ms to 10m, like 500ms, 3s or 1m`);
}
