/**
 * The child process that runs simulations with a planted bug. It installs the loader hook before it
 * imports anything else, so that no module is loaded without its edits.
 */
import type { SimulationResult } from '../simulation/run.ts';
import type { RunSummary } from '../simulation/run-summary.ts';
import { BACKUPS, CORES, hasOwnRunner, REPLICAS, STORES } from './mutant.ts';
import { loadPlanted } from './planted-modules.ts';
import type { PlannedRun } from './search-plan.ts';
import type { FromTrial, ToTrial } from './trial-messages.ts';

let last: SimulationResult | undefined;

process.on('message', (message: ToTrial) => {
  void handle(message);
});
process.on('disconnect', () => process.exit());

async function handle(message: ToTrial): Promise<void> {
  switch (message.type) {
    case 'simulate':
      loadPlanted(message.sources);
      send({ type: 'ready' });
      return;
    case 'run':
      send(await (hasOwnRunner(message.overrides.workload) ? runOther : run)(message));
      return;
    case 'shrink':
      send(await makeSmall(message.forMs));
      return;
  }
}

function send(message: FromTrial): void {
  process.send?.(message);
}

async function run({ seed, overrides }: PlannedRun): Promise<FromTrial> {
  const { runSimulation } = await import('../simulation/run.ts');
  const before = process.cpuUsage();
  last = await runSimulation({ seed, overrides });
  const cpuMs = cpuMsSince(before);
  const { record, schedule } = last;
  const { violation } = record;
  return {
    type: 'ran',
    seed,
    workload: record.workload.name,
    nodes: schedule.configuration.nodes,
    faults: record.faults.length,
    operations: record.history.length,
    simulatedMs: record.durationMs,
    cpuMs,
    sometimes: record.sometimes,
    violation: violation && { check: violation.check, message: violation.message },
  };
}

/** Loads the code of the run, and returns the function that makes it. */
async function runnerOf({ seed, overrides }: PlannedRun): Promise<() => Promise<RunSummary>> {
  const { workload, isThorough = false } = overrides;
  if (workload === REPLICAS) {
    const { runReplicas } = await import('../replicas/run.ts');
    return () => runReplicas({ seed, scenario: { hasSecondInit: isThorough } });
  }
  const runSeed = await seedRunnerOf(workload);
  return () => runSeed({ seed });
}

async function seedRunnerOf(workload: string | undefined) {
  if (workload === CORES) return (await import('../cores/run.ts')).runCores;
  if (workload === STORES) return (await import('../stores/run.ts')).runStores;
  if (workload === BACKUPS) return (await import('../replicas/backups/run.ts')).runBackups;
  return (await import('../one-machine/run.ts')).runOneMachine;
}

async function runOther(planned: PlannedRun): Promise<FromTrial> {
  const { seed, overrides } = planned;
  const simulate = await runnerOf(planned);
  const before = process.cpuUsage();
  const { nodes, faults, operations, durationMs, situations, violation } = await simulate();
  const cost = { simulatedMs: durationMs, cpuMs: cpuMsSince(before) };
  const size = { workload: overrides.workload!, nodes, faults, operations };
  return { type: 'ran', seed, ...size, ...cost, sometimes: situations, violation };
}

function cpuMsSince(before: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

async function makeSmall(forMs: number): Promise<FromTrial> {
  const { runSimulation } = await import('../simulation/run.ts');
  const { shrink } = await import('../simulation/shrink.ts');
  if (last === undefined) throw new Error('nothing was run that could be made small');
  const before = process.cpuUsage();
  const { schedule, violation } = await shrink(last, {
    run: runSimulation,
    mayContinue: () => cpuMsSince(before) < forMs,
  });
  const { faults, operations, configuration } = schedule;
  return {
    type: 'shrunk',
    faults: faults.length,
    operations: operations.length,
    nodes: configuration.nodes,
    message: violation.message,
  };
}
