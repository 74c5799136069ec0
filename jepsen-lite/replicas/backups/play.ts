/** Which story a seed has, and what happens before and after it. */
import { busyService } from '../busy/peak.ts';
import { BusyTrial } from '../busy/trial.ts';
import { HAND_OVER_MS } from '../process.ts';
import type { Peak, Scenario } from '../scenario.ts';
import { disturbStorage, start } from './acts.ts';
import { copies } from './copies.ts';
import type { Platform } from './platform.ts';
import { blueGreen, cutOff, newName, oldDisks, otherSecret, ownerReturns } from './rivals.ts';
import type { BackupStage, Group } from './stage.ts';
import { deploy, frozenStop, kill, oneByOne, restart, restartInOutage } from './stories.ts';
import { shortGrace, shortLife, staleLeader, stop, successors, survivor } from './stories.ts';
import { checkYielded } from './yielded.ts';

/** `scenario` and `platform` have what the story needs. The seed draws the rest. */
interface Story {
  readonly run: (stage: BackupStage) => Promise<Group>;
  readonly scenario?: Partial<Scenario>;
  readonly platform?: Partial<Platform>;
  /** Whether the storage has no faults, and the processes stop without a drain. */
  readonly isUndisturbed?: boolean;
}

const STORIES: readonly Story[] = [
  { run: stop },
  { run: staleLeader },
  { run: frozenStop },
  { run: oneByOne },
  { run: successors },
  { run: shortGrace },
  { run: restart },
  { run: shortLife },
  { run: deploy },
  { run: kill },
  { run: survivor },
  { run: blueGreen },
  { run: ownerReturns },
  { run: cutOff, scenario: { size: 3, voters: 3 }, platform: { lists: 'reachable' } },
  { run: cutOff, scenario: { size: 3, voters: 3 } },
  { run: oldDisks, scenario: { isInMemory: false } },
  { run: restartInOutage, scenario: { isInMemory: false } },
  { run: otherSecret, platform: { hasSecret: true } },
  { run: newName, platform: { hasSecret: true } },
];

/** It takes a turn of each other story in rotation, so that their seeds keep their runs. */
const COPIES = { period: 21, story: { run: copies, platform: { hasPreviews: true } } };

/** Consecutive seeds take turns. */
export function storyOf(seed: number): Story {
  if (seed % COPIES.period === 0) return COPIES.story;
  return STORIES[seed % STORIES.length]!;
}

/** The story of a seed with the fault `busy`. */
export function busyStory(seed: number, peak: Peak): Story {
  async function busy(stage: BackupStage): Promise<Group> {
    await new BusyTrial({ ...stage.blue, until: stage.until.bind(stage) }, peak).run();
    stage.checkClusterLasts('a peak of load');
    return stage.blue;
  }
  const platform = { limitsStarts: false };
  return { run: busy, scenario: busyService(seed, peak), platform, isUndisturbed: true };
}

/** Starts the service, and lets it go through the story. */
export async function play(stage: BackupStage, { run, isUndisturbed }: Story): Promise<void> {
  const { dice } = stage.site;
  await stage.serves(start(stage.blue));
  if (stage.isOver) return;
  await stage.pass(dice.between(0, 5_000));
  if (isUndisturbed !== true) {
    stage.drainMs = dice.pick([0, 0, 2_000, 10_000, HAND_OVER_MS]);
    if (dice.chance(0.5)) disturbStorage(stage);
  }
  stage.blue.fleet.met(run.name);
  stage.blue.fleet.note(`story: ${run.name}, with drains of up to ${stage.drainMs} ms`);
  await stage.serves(await run(stage));
  if (stage.yielder !== undefined) checkYielded(stage.yielder, stage.storage);
}
