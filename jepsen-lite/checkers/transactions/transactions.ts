/**
 * Checks transactions over lists and registers by their dependencies, following Adya's definition
 * of isolation levels, and Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from
 * Experimental Observations". If the dependencies have no forbidden cycle but leave the order of
 * some writes open, a history passes only once a search has found such an order.
 */
import type { Operation } from '../../history/operation.ts';
import { timesOf } from '../linearizability.ts';
import {
  knownCheckOptions,
  provesNothing,
  type CheckOptions,
  type Checker,
  type Contradiction,
  type Verdict,
} from '../verdict.ts';
import { Findings, KINDS, type Anomaly, type AnomalyKind, type IsolationLevel } from './anomaly.ts';
import { chainsOf, type Chain } from './chains.ts';
import { committedOf, lastWrites, type Committed } from './committed.ts';
import { cyclesOf, type Cycle } from './cycles.ts';
import { linkInTime, linkKey, linkProcesses } from './dependencies.ts';
import { cycleAnomaly, lateAnomaly, writeOrderAnomaly } from './explain.ts';
import { Graph, type Edges } from './graph.ts';
import { observationsOf, type KeyHistory } from './key-history.ts';
import { findInReads, misread } from './reads.ts';
import { Schedule } from './schedule.ts';
import { latePath } from './time-order.ts';
import { transactionsOf, type Transaction } from './transaction.ts';
import { searchWriteOrder } from './write-order.ts';

interface Facts {
  readonly all: readonly Transaction[];
  readonly keys: ReadonlyMap<string, KeyHistory>;
  readonly committed: Committed;
  readonly skewNs: number;
}

const NS_PER_MS = 1e6;

export const transactions: Checker = {
  name: 'transactions',
  promise: 'transactions take effect one by one, in an order that their reads and times allow',
  check(history, options = {}) {
    knownCheckOptions(options);
    return check(history, options);
  },
};

function check(history: readonly Operation[], options: CheckOptions): Verdict {
  const { now, deadlineMs } = timesOf(options);
  const all = transactionsOf(history);
  if (all.length === 0) {
    return { type: 'unknown', why: 'the history has none of the operations to check: txn' };
  }
  const { keys, misreads, unusable } = observationsOf(all);
  if (unusable !== undefined) return { type: 'unknown', why: unusable };
  const findings = new Findings(options.level ?? 'strict-serializable');
  for (const one of misreads) findings.add('internal', () => misread(one));
  for (const key of keys.values()) findInReads(key, findings);
  const committed = committedOf(all, findings.isForbidden('G1a') ? keys.values() : []);
  const facts = { all, keys, committed, skewNs: (options.skewMs ?? 0) * NS_PER_MS };
  const edges = findInOrder(facts, findings);
  const [first, ...further] = findings.all.map(({ kind, count, ...anomaly }) => {
    const { title, from } = KINDS[kind];
    return contradictionOf(count === 1 ? title : `${title} (the first of ${count})`, from, anomaly);
  });
  if (first !== undefined) {
    return { type: 'illegal', ...first, ...(further.length > 0 && { further }) };
  }
  const reads = [...keys.values()].reduce((sum, key) => sum + key.reads.length, 0);
  if (reads === 0) return provesNothing('a completed read of what others may write');
  const checked = { transactions: all.length, reads };
  const chains = openChains(facts, findings.level);
  if (chains.length === 0) return { type: 'ok', how: 'rules', checked };
  const schedule = new Schedule(edges, all, findings.level, facts.skewNs);
  const order = searchWriteOrder(schedule, chains, () => now() > deadlineMs);
  if (order.type === 'none') {
    const anomaly = writeOrderAnomaly(order.conflict);
    return {
      type: 'illegal',
      ...contradictionOf('a cycle in every order of writes', findings.level, anomaly),
    };
  }
  if (order.type === 'found') return { type: 'ok', how: 'search', checked };
  const why = 'no order of the writes was found, nor a proof of none, within the time limit';
  return { type: 'unknown', why: `${why}; lists that are read often show that order` };
}

/**
 * Looks for dependency cycles, and then for violations of real-time order. Returns the
 * dependencies.
 */
function findInOrder({ all, keys, committed, skewNs }: Facts, findings: Findings): Edges {
  const graph = new Graph(all.length);
  for (const key of keys.values()) linkKey(graph, key, committed);
  const add = (edges: Edges, { kind, path }: Cycle): void => {
    findings.add(kind, () => cycleAnomaly({ edges, all, keys }, path));
  };
  const isWanted = (kind: AnomalyKind): boolean => findings.isForbidden(kind);
  const edges = graph.edges();
  const cycles = cyclesOf(edges, isWanted);
  for (const cycle of cycles) add(edges, cycle);
  if (cycles.length > 0 || !findings.isForbidden('real-time')) return edges;
  for (const key of keys.values()) linkInTime(graph, key, committed, skewNs);
  linkProcesses(graph, committed, skewNs);
  const inTime = graph.edges();
  const cyclesInTime = cyclesOf(inTime, isWanted);
  for (const { path } of cyclesInTime) add(inTime, { kind: 'real-time', path });
  const late = cyclesInTime.length === 0 ? latePath(inTime, all, skewNs) : undefined;
  if (late !== undefined) {
    findings.add('real-time', () => lateAnomaly({ edges: inTime, all, keys }, late));
  }
  return inTime;
}

/**
 * Returns the chains of the keys whose write order can still change the verdict. Below snapshot
 * isolation there are none, since any order that keeps the dependencies is valid. Above it, only
 * registers have any.
 */
function openChains({ keys, committed }: Facts, level: IsolationLevel): Chain[][] {
  if (level === 'read-uncommitted' || level === 'read-committed') return [];
  return [...keys.values()]
    .filter(({ isList }) => !isList || level === 'snapshot-isolation')
    .map((key) => chainsOf(key, lastWrites(key, committed)))
    .filter((chains) => chains.length > 1);
}

function contradictionOf(
  title: string,
  level: IsolationLevel,
  { text, transactions: named }: Anomaly,
): Contradiction {
  const inOrder = [...new Set(named)].toSorted((a, b) => a.at - b.at);
  return {
    message: `${title}, which ${level} forbids: ${text}`,
    operations: inOrder.map(({ operation }) => operation),
    names: inOrder.map(({ name }) => name),
  };
}
