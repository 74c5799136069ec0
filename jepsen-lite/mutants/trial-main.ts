/**
 * The child process that runs simulations with a planted bug. It installs the loader hook before it
 * imports anything else, so that no module is loaded without its edits.
 */
import type { SimulationResult } from '../simulation/run.ts';
import { BACKUPS, hasOwnCommand, REPLICAS } from './mutant.ts';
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
      send(await (hasOwnCommand(message.overrides.workload) ? runOfService : run)(message));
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

async function simulatorOf(workload: string) {
  if (workload === REPLICAS) return (await import('../replicas/run.ts')).runReplicas;
  if (workload === BACKUPS) return (await import('../replicas/backups/run.ts')).runBackups;
  return (await import('../one-machine/run.ts')).runOneMachine;
}

async function runOfService({ seed, overrides }: PlannedRun): Promise<FromTrial> {
  const workload = overrides.workload!;
  const simulate = await simulatorOf(workload);
  const before = process.cpuUsage();
  const { nodes, faults, operations, durationMs, situations, violation } = await simulate({ seed });
  const cost = { simulatedMs: durationMs, cpuMs: cpuMsSince(before) };
  const size = { workload, nodes, faults, operations };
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
