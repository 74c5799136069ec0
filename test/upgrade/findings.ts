/** What the histories of all clients say of an upgrade. */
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
/** For so long at most may no client at all be answered. */
const MAX_SILENCE_MS = 5_000;
/** Of all calls, those that failed since no leader was there to answer. */
const MAX_UNSERVED_SHARE = 0.002;
const NS_PER_MS = 1e6;

/** The cluster could not answer then: a leader or a node was gone. */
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
/** What the workloads ask for: they wait for locks in vain, and let sessions end. */
const RESULTS: ReadonlySet<string> = new Set([
  'locked',
  'lock-timeout',
  'lock-conflict',
  'not-held',
  'session-expired',
]);

export interface Histories {
  /** Where the processes of clients left theirs. */
  readonly directory: string;
  readonly processes: number;
  /** What the judge recorded of what locks guard. */
  readonly guarded: readonly Operation[];
  /** When clients were told to stop, in nanoseconds. */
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

/** Also of a watch that ended. */
function codeOf({ f, error, output }: Operation): string | undefined {
  if (f !== 'watch-ended') return error;
  return (output as { readonly code: string }).code;
}

function rejections(all: readonly Operation[]): Finding {
  const rejected = all.flatMap((one) => {
    const code = codeOf(one);
    if (code === undefined || UNSERVED.has(code)) return [];
    // These wait for long enough, and what they hold is renewed: they lose nothing.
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

/** Of either release: one may be served while the other is not. */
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
