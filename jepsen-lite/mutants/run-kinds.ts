/** The kinds of runs that search for a bug without hints. */
import type { Extra } from '../faults/extras.ts';
import { SIMULATED_GROUPS } from '../faults/simulated-groups.ts';
import type { RunOverrides } from '../simulation/configuration.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';
import { turnOf } from '../simulation/rotation.ts';
import { simulatedWorkloads } from '../workloads/index.ts';
import { BACKUPS, CORES, ONE_MACHINE, REPLICAS, STORES } from './mutant.ts';

interface RunKind {
  /** Its share of the processor time, in percent. */
  readonly share: number;
  /** The usual processor time of one run, relative to the other kinds. */
  readonly cost: number;
  /** @param turn counts the runs of this kind, from 1 */
  overrides(seed: number, turn: number, faultsMs: number): RunOverrides;
}

export type KindName =
  | ('cores' | 'storm' | 'contention' | 'broad' | 'short' | 'mixed')
  | ('stores' | 'replicas' | 'backups' | 'oneMachine');

export const RUN_KINDS: Readonly<Record<KindName, RunKind>> = {
  cores: { share: 10, cost: 8, overrides: () => ({ workload: CORES }) },
  storm: { share: 10, cost: 6, overrides: stormRun },
  contention: { share: 16, cost: 14, overrides: contentionRun },
  broad: { share: 16, cost: 22, overrides: broadRun },
  replicas: { share: 12, cost: 13, overrides: () => ({ workload: REPLICAS }) },
  stores: { share: 4, cost: 10, overrides: () => ({ workload: STORES }) },
  short: { share: 14, cost: 16, overrides: shortRun },
  mixed: { share: 13, cost: 55, overrides: (_seed, _turn, faultsMs) => ({ faultsMs }) },
  backups: { share: 3, cost: 17, overrides: () => ({ workload: BACKUPS }) },
  oneMachine: { share: 2, cost: 9, overrides: () => ({ workload: ONE_MACHINE }) },
};

/** These check the most promises. */
const BROAD = ['registry', 'holds', 'registry', 'sessions', 'write-paths', 'renewals'];
/**
 * These get a single node and no outages. A round of `registry` ends at its first doubt, and a new
 * leader prolongs the sessions of `renewals`.
 */
const CALM = ['registry', 'renewals'];
/** Their runs are long, whatever the time of their faults. */
const LONG = ['overload', 'extremes'];

function inTurn<T>(turn: number, purpose: string, choices: readonly T[]): T {
  return choices[turnOf(turn, purpose, choices.length)]!;
}

/** The cheapest workload, so that the time goes to the nodes and their faults. */
function stormRun(seed: number, _turn: number, faultsMs: number): RunOverrides {
  const extras: readonly Extra[][] = [[], [], [], ['lateMessages'], ['slowApplying']];
  return {
    workload: 'commands',
    nodes: inTurn(seed, 'storm nodes', [3, 3, 5]),
    extras: inTurn(seed, 'storm extras', extras),
    faultsMs: faultsMs / 2,
    isStorm: true,
  };
}

function contentionRun(seed: number, _turn: number, faultsMs: number): RunOverrides {
  const extras: readonly Extra[][] = [[], ['lostResponses'], ['lateCommands'], ['steps']];
  return {
    workload: 'contention',
    nodes: inTurn(seed, 'contention nodes', [1, 3, 3]),
    extras: inTurn(seed, 'contention extras', extras),
    faultsMs: faultsMs / 3,
    isStorm: true,
  };
}

function broadRun(seed: number, turn: number, faultsMs: number): RunOverrides {
  const workload = BROAD[(turn - 1) % BROAD.length]!;
  const calm: RunOverrides = { nodes: 1, faults: ['clock'] };
  const faults = CALM.includes(workload) ? calm : shortFaults(seed);
  return { workload, faultsMs: faultsMs / 2, ...faults };
}

function shortRun(seed: number, turn: number, faultsMs: number): RunOverrides {
  const names = Object.entries(simulatedWorkloads).flatMap(([name, create]) =>
    create().mustFail !== undefined || LONG.includes(name) ? [] : name,
  );
  const workload = inTurn(turn, 'short workloads', names);
  return { workload, faultsMs: faultsMs / 2, ...shortFaults(seed) };
}

/** All ordinary faults, a few groups of them, or extras. */
function shortFaults(seed: number): RunOverrides {
  const dice = new RandomSource(randomFor(seed, 'short run'));
  // With fewer groups, their faults overlap more often.
  const others = SIMULATED_GROUPS.filter((group) => group !== 'pause-holder');
  const faults = dice.shuffled(others).slice(0, 2 + dice.below(2));
  const choices: readonly RunOverrides[] = [
    { extras: [] },
    { faults },
    { faults: ['member', 'partition'] },
    {},
  ];
  return inTurn(seed, 'short faults', choices);
}
