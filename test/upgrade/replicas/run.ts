/** Upgrades replicas by a rolling deploy under load, with a rollback in the middle. */
import { gt } from 'semver';
import { Guard } from '../../../jepsen-lite/real/guard.ts';
import { LEVELS } from '../../../src/base/index.ts';
import type { Build } from '../builds.ts';
import type { EmbeddedUpgradeOptions } from '../embedded/run.ts';
import type { Finding } from '../findings.ts';
import { runSteps, type NamedStep } from '../named-steps.ts';
import type { Ending } from '../nodes.ts';
import { Fleet } from './fleet.ts';
import { Service } from './service.ts';

export const DISKS = ['empty disks', 'stores that stay'] as const;

export interface ReplicaUpgradeOptions extends EmbeddedUpgradeOptions {
  readonly disks: (typeof DISKS)[number];
}

interface Builds {
  readonly older: Build;
  readonly newer: Build;
  /** Whether the newer build has a level that the older one lacks. */
  readonly hasNewLevel: boolean;
}

export async function upgradeReplicas(
  { from, to, version, disks, directory }: ReplicaUpgradeOptions,
  report: (finding: Finding) => void,
): Promise<void> {
  const guard = Guard.start(directory);
  const isEmpty = disks === 'empty disks';
  // A replica that stops before its successor starts would wait for most of `handOver`.
  const handOver = isEmpty ? '20s' : '1s';
  const program = { main: new URL('./replica-main.js', import.meta.url) };
  const fleet = new Fleet({ guard, directory, program, handOver, holdLevel: !isEmpty });
  const service = new Service(fleet);
  const hasNewLevel = LEVELS.some(({ release }) => gt(release, version));
  const steps: readonly NamedStep[] = [
    [`four replicas of ${from.name} bootstrap a cluster`, () => service.bootstrap(from)],
    ['clients of both releases begin', () => service.begin([from, to])],
    ...(isEmpty ? onEmptyDisks : onStores)(service, { older: from, newer: to, hasNewLevel }),
    ['no call failed, and no write, job or run was lost or doubled', () => service.check()],
  ];
  try {
    await runSteps(
      steps.map(([what, act]) => [what, () => fleet.during(act())]),
      report,
    );
  } finally {
    await service.close();
    await guard.close();
  }
}

/** The steps in the middle of a deploy, when two replicas have each build. */
function halfway(service: Service, { older, newer }: Builds): readonly NamedStep[] {
  return [
    ...[newer, older].map((build): NamedStep => [
      `a replica of ${build.name} leads, and all members hold the same`,
      () => service.lead(build),
    ]),
    ['the level stays', () => service.keepsLevel()],
  ];
}

/** Nothing holds the level, so it rises by itself after the last old replica has stopped. */
function onEmptyDisks(service: Service, builds: Builds): readonly NamedStep[] {
  const { older, newer, hasNewLevel } = builds;
  const surges = (count: number, what: string, build: Build): readonly NamedStep[] =>
    Array.from({ length: count }, (_, at) => [
      `${what}, ${at + 1} of ${count}: ${build.name} starts, and another replica stops`,
      () => service.surge(build),
    ]);
  const rejection: NamedStep = [
    `${older.name} no longer starts, and the cluster keeps working`,
    () => service.rejectsOnEmptyDisk(older),
  ];
  return [
    ...surges(2, 'half a deploy', newer),
    ...halfway(service, builds),
    ...surges(1, 'the deploy continues', newer),
    ['one old replica keeps the level', () => service.keepsLevel()],
    ...surges(3, 'rollback', older),
    ...surges(4, 'deploy', newer),
    ['the level rises by itself', () => service.reachesNewestLevel()],
    ...(hasNewLevel ? [rejection] : []),
  ];
}

/** The level is held, so a rollback is also possible after the whole deploy. */
function onStores(service: Service, builds: Builds): readonly NamedStep[] {
  const { older, newer, hasNewLevel } = builds;
  const restarts = (what: string, build: Build): readonly NamedStep[] =>
    (['SIGTERM', 'SIGKILL'] satisfies Ending[]).map((ending) => [
      `${what}: a replica gets ${ending}, and ${build.name} starts on its store`,
      () => service.restart(build, ending),
    ]);
  const recreate = (build: Build): NamedStep => [
    `all replicas are killed, and ${build.name} starts on their stores`,
    () => service.recreate(build),
  ];
  const rejection: NamedStep = [
    `${older.name} rejects a store, and ${newer.name} continues on it`,
    () => service.rejectsOnStore(older),
  ];
  return [
    ...restarts('half a deploy', newer),
    ...halfway(service, builds),
    ...restarts('rollback', older),
    ...restarts('deploy, first half', newer),
    ...restarts('deploy, second half', newer),
    ['the level is held', () => service.keepsLevel()],
    recreate(older),
    recreate(newer),
    ['the level is raised', () => service.raiseLevel()],
    ...(hasNewLevel ? [rejection] : []),
  ];
}
