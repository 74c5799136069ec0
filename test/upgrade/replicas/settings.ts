/** What the run passes to a replica, and the options that both of its threads derive from that. */
import { readFileSync } from 'node:fs';
import type { ReplicaOptions } from '../../../src/index.ts';
import { choresOf, type ChoresDefinition } from '../embedded/chores.ts';
import { jobsOf, type Release } from '../embedded/jobs.ts';

export interface ReplicaSettings {
  /** The file that `import 'holdfast'` leads to. */
  readonly entry: string;
  /** A file with the addresses of all replicas in JSON. It stands for DNS. */
  readonly discoveryFile: string;
  readonly listen: string;
  readonly path: string;
  readonly isOnThread: boolean;
  /** Only for a release that has this option. */
  readonly create?: boolean;
  readonly holdLevel: boolean;
  readonly handOver: string;
}

/** Much shorter than a deploy, so that a level that rises too early is noticed. */
export const LEVEL_DELAY_MS = 500;

export interface Machines {
  readonly jobs: ReturnType<typeof jobsOf>;
  readonly chores: ChoresDefinition;
}

export function machinesOf(release: Release): Machines {
  return { jobs: jobsOf(release), chores: choresOf(release) };
}

export function discovered({ discoveryFile }: ReplicaSettings): string[] {
  return JSON.parse(readFileSync(discoveryFile, 'utf8')) as string[];
}

export function optionsOf(
  release: Release,
  settings: ReplicaSettings,
  machines: Machines,
): ReplicaOptions {
  const { listen, path, create, holdLevel, handOver } = settings;
  return {
    discover: () => discovered(settings),
    ...(create !== undefined && { create }),
    listen,
    holdLevel,
    handOver,
    store: new release.FileLogStore({ path }),
    machines: { ...machines },
    // Snapshots come often, so that a new replica receives one that the other release has written.
    settings: { snapshotEveryEntries: 100, trailingEntries: 20, levelDelayMs: LEVEL_DELAY_MS },
  };
}
