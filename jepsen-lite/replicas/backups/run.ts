/** A simulated run of identical replicas with automatic backups. */
import type { ReplicaRunOptions, ReplicaRunResult } from '../run.ts';
import { drawScenario, type Scenario } from '../scenario.ts';
import { Site } from '../site.ts';
import { BackupStage } from './stage.ts';
import { play } from './stories.ts';

/** The service of the same seed without backups, less what makes a run long. */
function scenarioOf(seed: number): Scenario {
  const drawn = drawScenario(seed);
  return {
    ...drawn,
    size: Math.min(drawn.size, 5),
    isOlder: false,
    omitted: 0,
    fillMs: 0,
    neighborSize: 0,
    manualRecovery: false,
    settings: { ...drawn.settings, voteDelayMs: 15_000 },
    steps: [],
  };
}

/** Runs one seed. A violation is reported in the result, not as a rejection. */
export async function runBackups(options: ReplicaRunOptions): Promise<ReplicaRunResult> {
  const { seed, print } = options;
  const scenario = { ...scenarioOf(seed), ...options.scenario };
  const site = new Site(seed, scenario, print);
  const stage = new BackupStage(site, scenario);
  const { fleet } = stage.blue;
  fleet.note(JSON.stringify(scenario));
  await play(stage, seed).catch((error: unknown) => {
    const text = error instanceof Error ? error.stack : String(error);
    site.violations.report('harness', `the run was aborted: ${text}`);
  });
  if (fleet.safety.isBeyondAssumption) fleet.met('beyondAssumption');
  return {
    seed,
    violation: site.violations.first,
    situations: fleet.situations,
    nodes: scenario.size,
    faults: stage.storage.faults,
    operations: stage.witnesses.reduce((sum, { writes }) => sum + writes.length, 0),
    durationMs: site.world.now,
    traceHash: site.trace.text(),
  };
}
