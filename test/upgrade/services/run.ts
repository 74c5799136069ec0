/** Takes a service with a secret to the new build and back, under load. */
import { gt } from 'semver';
import { Guard } from '../../../jepsen-lite/real/guard.ts';
import { LEVELS } from '../../../src/base/index.ts';
import type { Build } from '../builds.ts';
import type { EmbeddedUpgradeOptions } from '../embedded/run.ts';
import type { Finding } from '../findings.ts';
import { runSteps, type NamedStep } from '../named-steps.ts';
import { Deployment, type Layout } from './deployment.ts';

export interface ServiceUpgradeOptions extends EmbeddedUpgradeOptions {
  readonly layout: Layout;
  readonly isQuick: boolean;
}

const REPLICAS = 3;
const ROUNDS = {
  'one folder': roundInOneFolder,
  'memory with backups': roundWithBackups,
  memory: roundFromMemory,
  disks: roundOnDisks,
};

export async function upgradeService(
  { from, to, version, layout, isQuick, directory }: ServiceUpgradeOptions,
  report: (finding: Finding) => void,
): Promise<void> {
  const guard = Guard.start(directory);
  const service = new Deployment(layout, directory, guard);
  const size = layout === 'one folder' ? 1 : REPLICAS;
  const round = ROUNDS[layout];
  const hasNewLevel = LEVELS.some(({ release }) => gt(release, version));
  const steps: NamedStep[] = [
    [`${from.name} begins`, () => service.begin(from, size)],
    ...round(service, from, to),
  ];
  if (!isQuick && service.hasBackups) {
    steps.push([`deploy of ${to.name}`, () => service.roll(to, size)], ...round(service, to, from));
    steps.push(...rollbackByBackup(service, from, to, size));
    if (hasNewLevel) steps.push(...atNewLevel(service, from, to, size));
  }
  steps.push(['no call failed, and no write or job was lost or doubled', () => service.check()]);
  try {
    await runSteps(
      steps.map(([what, act]) => [what, () => service.fleet.during(act())]),
      report,
    );
  } finally {
    await service.fleet.kill();
    await guard.close();
  }
}

/** Begins and ends with one process of the build `own`. */
function roundInOneFolder(service: Deployment, own: Build, other: Build): NamedStep[] {
  const joins = (build: Build): NamedStep => [`${build.name} joins`, () => service.start(build)];
  return [
    [`${other.name} joins, and takes the store over`, () => service.roll(other, 1)],
    [`${own.name} joins, and takes it back`, () => service.roll(own, 1)],
    joins(own),
    joins(other),
    [
      'the holder freezes for longer than a TTL, and is killed',
      () => service.freezeAndKillHolder(),
    ],
    [`only ${other.name} remains`, () => service.stop(own)],
    ['it stops with a final backup, and the folder is deleted', () => service.stopAll()],
    [`${own.name} begins from that backup`, () => service.start(own)],
  ];
}

/** Begins and ends with replicas of the build `own`. */
function roundWithBackups(service: Deployment, own: Build, other: Build): NamedStep[] {
  return [
    [`all replicas roll to ${other.name}`, () => service.roll(other, REPLICAS)],
    ['they stop with a final backup', () => service.stopAll()],
    [`${other.name} claims the storage, and restores`, () => service.start(other, REPLICAS)],
    [`all roll back to ${own.name}`, () => service.roll(own, REPLICAS)],
    [`one rolls to ${other.name}`, () => service.roll(other, 1)],
    ['it leads and saves a backup, and all members hold the same', () => service.lead(other)],
    ['replicas of both releases stop together, with a final backup', () => service.stopAll()],
    [`${own.name} begins from that backup`, () => service.start(own, REPLICAS)],
  ];
}

function roundFromMemory(service: Deployment, older: Build, newer: Build): NamedStep[] {
  return [
    [`all replicas roll to ${newer.name}, onto disks`, () => service.roll(newer, REPLICAS)],
    ['all stop, and go on from their disks', () => service.restartAll(newer)],
    [`all roll back to ${older.name}`, () => service.roll(older, REPLICAS)],
  ];
}

function roundOnDisks(service: Deployment, older: Build, newer: Build): NamedStep[] {
  return [
    [`${newer.name} takes one disk after the other`, () => service.rollInPlace(newer)],
    [`${older.name} takes them back`, () => service.rollInPlace(older)],
    [`all replicas roll to ${newer.name}, onto new disks`, () => service.roll(newer, REPLICAS)],
    [`all stop, and ${older.name} goes on from their disks`, () => service.restartAll(older)],
  ];
}

/** Begins and ends with the newer build, which has begun from a backup. */
function rollbackByBackup(
  service: Deployment,
  older: Build,
  newer: Build,
  size: number,
): NamedStep[] {
  return [older, newer].flatMap((build): NamedStep[] => [
    ['all stop, and only their backup stays', () => service.stopAll()],
    [`${build.name} begins from it, at the former level`, () => service.start(build, size)],
  ]);
}

function atNewLevel(service: Deployment, older: Build, newer: Build, size: number): NamedStep[] {
  return [
    ['the level is raised', () => service.raiseLevel()],
    [`${older.name} no longer joins`, () => service.rejects(older)],
    ['all stop with a final backup', () => service.stopAll()],
    [`${older.name} rejects that backup`, () => service.rejects(older)],
    [`${newer.name} begins from it`, () => service.start(newer, size)],
  ];
}
