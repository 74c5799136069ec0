/** One simulated run of a user's state machines, with all that a replay of their commands needs. */
import { messageOf } from '../../src/base/index.ts';
import { knownVersion } from '../../src/node/runtime/machine-version.ts';
import type { HostedMachine } from '../../src/registry/index.ts';
import type { Machines, MachineSource } from '../../src/server/lifecycle/machine-options.ts';
import { acknowledgedIn } from '../explain/contents.ts';
import type { HandlerCall } from '../explain/effects-twice.ts';
import type { RunEvidence } from '../explain/explain-run.ts';
import { HostedLog } from '../explain/hosted-log.ts';
import { HostedReplica } from '../explain/hosted-replica.ts';
import { inThisThread } from '../explain/replica-runner.ts';
import { SeenMachines } from '../explain/seen-machines.ts';
import type { Application } from '../simulation/application.ts';
import { nodeName, type SimulatedCluster } from '../simulation/cluster.ts';
import { drawConfiguration } from '../simulation/configuration.ts';
import type { RunRecord } from '../simulation/run-record.ts';
import { runSimulation, type SimulationOptions, type SimulationResult } from '../simulation/run.ts';
import { failingCalls } from '../simulation/vacuity.ts';
import { clusterWorkloadOf, type ClusterTest } from './cluster-test.ts';
import { workloadOf, type MachineCode, type MachineTest } from './machine-test.ts';
import type { MachineWarnings } from './machine-warnings.ts';
import { firePendingTimers } from './pending-timers.ts';
import { SnapshotCheck } from './snapshot-check.ts';
import { checkVersionsActive } from './version-check.ts';
import { Mistakes, watched } from './watched-machine.ts';

/** The node's name for the copy of the state in which pending timers fire. */
const LATER = 'a later replica';

export interface ObservedRun {
  readonly result: SimulationResult;
  /**
   * Collects the data for replaying each state machine. Absent if the violation needs no
   * explanation.
   */
  readonly evidence?: () => Promise<readonly RunEvidence[]>;
}

/** What the nodes of a run did with one machine. */
interface Observed extends Pick<RunEvidence, 'commands'>, Pick<SimulationResult, 'positions'> {
  readonly seen: SeenMachines;
}

/**
 * Chooses the code version for each node's start. An initial member starts with the earlier code,
 * and is upgraded at its first restart, or else when all faults are healed. A node that joins later
 * starts with the newer code.
 */
class Upgrade<Code> {
  readonly #test: Code & { readonly earlier?: Code };
  readonly #unstarted: Set<string>;
  readonly #outdated = new Set<string>();

  constructor(test: Code & { readonly earlier?: Code }, simulation: SimulationOptions) {
    const { nodes } =
      simulation.configuration ?? drawConfiguration(simulation.seed, simulation.overrides);
    this.#test = test;
    this.#unstarted = new Set(Array.from({ length: nodes }, (_, i) => nodeName(i)));
  }

  /** Returns the code for a node that starts now. */
  start(id = ''): Code {
    const { earlier } = this.#test;
    this.#outdated.delete(id);
    if (!this.#unstarted.delete(id) || earlier === undefined) return this.#test;
    this.#outdated.add(id);
    return earlier;
  }

  readonly isOutdated = (id: string): boolean => this.#outdated.has(id);
}

/** Runs a state machine in place of the registry. */
export async function runInPlace(
  test: MachineTest,
  simulation: SimulationOptions,
  warnings: MachineWarnings,
): Promise<ObservedRun> {
  const upgrade = new Upgrade<MachineCode>(test, simulation);
  const mistakes = new Mistakes();
  const snapshots = new SnapshotCheck();
  const seen = new SeenMachines();
  const effects: HandlerCall[] = [];
  const application = (id?: string): Application => {
    const machine = upgrade.start(id).stateMachine();
    seen.started(id, machine);
    warnings.started(machine);
    return watched(machine, mistakes, snapshots, (index, result) => {
      if (id !== undefined) seen.onResult(id, index, result);
    });
  };
  const simulated = await runSimulation({
    ...simulation,
    workload: () => workloadOf(test),
    parts: {
      application,
      isOutdated: upgrade.isOutdated,
      ...(test.earlier && { afterWorkload: checkVersionsActive }),
      onProposal: (node, command, atMs) => effects.push(...callsOf(node, command, atMs)),
    },
  });
  const { commands } = snapshots;
  const result = changed(simulated, { writes: commands.length });
  const { first } = mistakes;
  // A modified command often causes other violations, so it is reported in their place.
  const isCause = first?.check === 'apply-changes-command';
  if (first !== undefined && (isCause || result.record.violation === undefined)) {
    return failed(result, first.check, first.message);
  }
  // Report a snapshot that changes while it is read in place of any other violation: it makes nodes
  // diverge, and is the likely cause.
  const mistake = await snapshots.run(test.stateMachine());
  if (mistake !== undefined) return failed(result, 'snapshot-changes', mistake);
  const observed = { commands, seen, positions: result.positions };
  return {
    result,
    evidence: async () => [{ ...(await evidenceOf(test, observed, result)), effects }],
  };
}

/** Runs state machines beside the registry. */
export async function runBeside(
  test: ClusterTest,
  simulation: SimulationOptions,
  warnings: MachineWarnings,
): Promise<ObservedRun> {
  const upgrade = new Upgrade<Pick<ClusterTest, 'machines'>>(test, simulation);
  const logs = new Map(
    Object.keys(test.machines).map((name) => [name, new HostedLog(warnings.observerOf(name))]),
  );
  const machinesOf = (id: string): Machines => {
    const recorded = Object.entries(upgrade.start(id).machines).map(([name, source]) => {
      const hosted = (): unknown =>
        logs.get(name)?.recorded(id, hostedOf(source)) ?? source.guest();
      return [name, { name, guest: hosted }] as const;
    });
    return Object.fromEntries(recorded);
  };
  let healed: SimulatedCluster | undefined;
  const afterWorkload = async (cluster: SimulatedCluster): Promise<void> => {
    healed = cluster;
    if (test.earlier !== undefined) await checkVersionsActive(cluster);
  };
  const simulated = await runSimulation({
    ...simulation,
    workload: () => clusterWorkloadOf(test),
    parts: { machinesOf, isOutdated: upgrade.isOutdated, afterWorkload },
  });
  const writes = [...logs.values()].reduce((sum, { kept }) => sum + kept, 0);
  // Without machine writes or failing calls, the clients may have used only the registry. Writes
  // are then counted from the history.
  const isKnown =
    writes > 0 || (logs.size > 0 && failingCalls(simulated.record.history).length > 0);
  const result = isKnown ? changed(simulated, { writes }) : simulated;
  if (healed !== undefined && writes > 0 && !healed.violations.isOver) {
    const later = [...logs].map(([name, log]) => {
      return [name, log.recorded(LATER, hostedOf(test.machines[name]!))] as const;
    });
    try {
      firePendingTimers(healed, new Map(later));
    } catch (error) {
      return failed(result, 'apply-throws', `a pending timer stops its node: ${messageOf(error)}`);
    }
  }
  const ofMachine = async ([machine, log]: [string, HostedLog]): Promise<RunEvidence> => {
    const earlier = test.earlier?.machines[machine];
    const code = {
      ...test,
      ...codeOf(test.machines[machine]!),
      earlier: earlier && codeOf(earlier),
    };
    return { ...(await evidenceOf(code, log, result)), machine };
  };
  return { result, evidence: () => Promise.all([...logs].map(ofMachine)) };
}

function hostedOf(source: MachineSource): HostedMachine {
  return source.guest() as HostedMachine;
}

function codeOf(source: MachineSource): Pick<MachineCode, 'stateMachine'> {
  return { stateMachine: () => new HostedReplica(hostedOf(source)) };
}

interface ReplayedCode extends Pick<MachineTest, 'stateMachine' | 'harmless'> {
  readonly earlier?: Pick<MachineCode, 'stateMachine'> | undefined;
}

async function evidenceOf(
  code: ReplayedCode,
  { commands, seen, positions }: Observed,
  { record, restores }: SimulationResult,
): Promise<RunEvidence> {
  const { earlier, harmless } = code;
  const [node = ''] = record.violation?.nodes ?? [];
  return {
    run: inThisThread(code),
    haveOwnModules: false,
    harmless,
    commands,
    earlierVersion: earlier && knownVersion(earlier.stateMachine()),
    restores,
    versions: seen.versions,
    states: await seen.unlike(node, commands, positions),
    results: seen.differing,
  };
}

/**
 * Converts a command that acknowledges effects into handler calls. In a simulation, clients do the
 * handlers' work.
 */
function callsOf(node: string, command: Uint8Array, atMs: number): HandlerCall[] {
  const ids = acknowledgedIn(command);
  const call = { node, fromMs: atMs, toMs: atMs, isDone: true, how: 'a client acknowledged it' };
  return ids.map((id) => ({ ...call, id, effect: undefined }));
}

function changed(result: SimulationResult, change: Partial<RunRecord>): SimulationResult {
  return { ...result, record: { ...result.record, ...change } };
}

function failed(result: SimulationResult, check: string, message: string): ObservedRun {
  const atMs = result.record.durationMs;
  const violation = { check, message, atMs, nodes: [], operations: [] };
  return { result: changed(result, { violation }) };
}
