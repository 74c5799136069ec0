/** Evaluates an upgrade from the histories of all clients. */
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { readHistory } from '../../jepsen-lite/history/read.ts';
import type { Verdict } from '../../jepsen-lite/checkers/verdict.ts';
import { evaluate } from '../../jepsen-lite/workloads/evaluate.ts';
import { historyFile } from './client-messages.ts';
import { workloadsOf } from './load.ts';

export interface Finding {
  readonly what: string;
  readonly isGood: boolean;
  readonly why: string;
}

/** Numbers of processes in a history: each process of clients counts its own from 0. */
const PROCESSES_EACH = 1_000_000;
/** The longest allowed time in which no client gets a result. */
const MAX_SILENCE_MS = 5_000;
/** The largest allowed share of calls that fail for lack of a leader. */
const MAX_UNSERVED_SHARE = 0.002;
const NS_PER_MS = 1e6;

/** The errors of a cluster that could not serve a call: a leader or a node was gone. */
const UNSERVED: ReadonlySet<string> = new Set([
  'no-quorum',
  'not-leader',
  'no-leader',
  'transferring',
  'overloaded',
  'stopped',
  'timeout',
  'connection-lost',
]);
/** Expected errors: the workloads wait for locks in vain, and let sessions expire. */
const RESULTS: ReadonlySet<string> = new Set([
  'locked',
  'lock-timeout',
  'lock-conflict',
  'not-held',
  'session-expired',
]);

export interface Histories {
  /** The directory with the histories of the client processes. */
  readonly directory: string;
  readonly processes: number;
  /** The recorded accesses to the counters that locks guard. */
  readonly guarded: readonly Operation[];
  /** When the clients were asked to stop, in nanoseconds. */
  readonly stoppedNs: number;
}

export async function findingsIn(histories: Histories): Promise<readonly Finding[]> {
  const { directory, processes, guarded, stoppedNs } = histories;
  const findings: Finding[] = [];
  const all: Operation[] = [];
  for (const workload of workloadsOf(0, () => Promise.resolve(null))) {
    const { name } = workload;
    const history = guarded.filter(({ key }) => key?.startsWith(`${name}/`));
    for (let number = 0; number < processes; number++) {
      const own = await readHistory(historyFile(directory, name, number));
      const first = (number + 1) * PROCESSES_EACH;
      for (const one of own) history.push({ ...one, process: first + one.process });
    }
    all.push(...history);
    for (const { checker, promise, verdict } of evaluate(workload, history).results) {
      findings.push({
        what: `${name}, ${checker}: ${promise}${checkedIn(verdict)}`,
        isGood: verdict.type === 'ok',
        why: verdict.type === 'illegal' ? verdict.message : JSON.stringify(verdict),
      });
    }
  }
  const calls = all.filter((one) => one.call !== one.return && one.call < stoppedNs);
  return [...findings, rejections(all), unserved(calls), silence(calls, stoppedNs)];
}

function checkedIn(verdict: Verdict): string {
  if (verdict.type !== 'ok') return '';
  const counts = Object.entries(verdict.checked).map(([what, count]) => `${count} ${what}`);
  return ` (${counts.join(', ')})`;
}

/** The error code of an operation, or of a watch that ended. */
function codeOf({ f, error, output }: Operation): string | undefined {
  if (f !== 'watch-ended') return error;
  return (output as { readonly code: string }).code;
}

function rejections(all: readonly Operation[]): Finding {
  const rejected = all.flatMap((one) => {
    const code = codeOf(one);
    if (code === undefined || UNSERVED.has(code)) return [];
    // These calls wait long enough, and their sessions are renewed, so they must not fail.
    const isPatient = one.f === 'with-lock' || one.f === 'watch-ended';
    return RESULTS.has(code) && !isPatient ? [] : [`${one.f} ${one.key ?? ''}: ${code}`];
  });
  const why = `${rejected.length} were: ${[...new Set(rejected)].slice(0, 5).join('; ')}`;
  return { what: 'no client was refused', isGood: rejected.length === 0, why };
}

function unserved(calls: readonly Operation[]): Finding {
  const counts: Record<string, number> = {};
  for (const { error } of calls) {
    if (error !== undefined && UNSERVED.has(error)) counts[error] = (counts[error] ?? 0) + 1;
  }
  const count = Object.values(counts).reduce((sum, one) => sum + one, 0);
  const what = `of ${calls.length} calls, ${count} failed while a leader or a node was gone`;
  const isGood = calls.length > 0 && count <= calls.length * MAX_UNSERVED_SHARE;
  return { what, isGood, why: `more than ${MAX_UNSERVED_SHARE * 100}%: ${JSON.stringify(counts)}` };
}

/** Checks the longest outage for each release: one may be served while the other is not. */
function silence(calls: readonly Operation[], stoppedNs: number): Finding {
  const latest = new Map<number, number>();
  let longestNs = 0;
  const responded = calls.filter(({ type, return: end }) => type === 'ok' && end! < stoppedNs);
  for (const { process, return: end } of responded.toSorted((a, b) => a.return! - b.return!)) {
    const clients = Math.floor(process / PROCESSES_EACH);
    longestNs = Math.max(longestNs, end! - (latest.get(clients) ?? end!));
    latest.set(clients, end!);
  }
  const ms = Math.round(longestNs / NS_PER_MS);
  const what = `clients of one release were without any answer for ${ms} ms at most`;
  return { what, isGood: ms <= MAX_SILENCE_MS, why: `more than ${MAX_SILENCE_MS} ms` };
}
