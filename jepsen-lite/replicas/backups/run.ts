/** A simulated run of identical replicas with automatic backups. */
import { peakOf } from '../busy/peak.ts';
import type { ReplicaRunOptions, ReplicaRunResult } from '../run.ts';
import { drawScenario, type Scenario } from '../scenario.ts';
import { Site } from '../site.ts';
import { drawPlatform } from './platform.ts';
import { busyStory, play, storyOf } from './play.ts';
import { BackupStage } from './stage.ts';

/** Ticks and heartbeats take most of a run's time. */
const TIMERS = { electionTimeoutMs: 1_000, tickMs: 1_000 / 6, heartbeatMs: 1_000 / 3 };

/** The service of the same seed without backups, less what makes a run long. */
function scenarioOf(seed: number): Scenario {
  const drawn = drawScenario(seed);
  const size = Math.min(drawn.size, 5);
  return {
    ...drawn,
    size,
    voters: size < 3 ? 1 : Math.max(3, drawn.voters),
    isInMemory: seed % 2 === 0,
    isOlder: false,
    omitted: 0,
    fillMs: 0,
    neighborSize: 0,
    settings: { ...drawn.settings, ...TIMERS, voteDelayMs: 15_000 },
    steps: [],
  };
}

/** Runs one seed. A violation is reported in the result, not as a rejection. */
export async function runBackups(options: ReplicaRunOptions): Promise<ReplicaRunResult> {
  const { seed, print } = options;
  const peak = peakOf(seed, options.busy);
  const story = peak === undefined ? storyOf(seed) : busyStory(seed, peak);
  const platform = { ...drawPlatform(seed), ...story.platform };
  const scenario = { ...scenarioOf(seed), ...story.scenario, ...options.scenario };
  const site = new Site(seed, scenario, print);
  const stage = new BackupStage(site, scenario, platform);
  const { fleet } = stage.blue;
  fleet.note(JSON.stringify({ ...platform, ...scenario }));
  await play(stage, story).catch((error: unknown) => {
    const text = error instanceof Error ? error.stack : String(error);
    site.violations.report('harness', `the run was aborted: ${text}`);
  });
  return {
    seed,
    violation: site.violations.first,
    situations: { ...stage.green.fleet.situations, ...fleet.situations },
    nodes: scenario.size,
    faults: stage.storage.faults,
    operations: stage.witnesses.reduce((sum, { writes }) => sum + writes.length, 0),
    durationMs: site.world.now,
    traceHash: site.trace.text(),
  };
}
