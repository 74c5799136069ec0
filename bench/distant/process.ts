/** One replica, which runs until its parent disconnects: `node process.js JSON`. */
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import type * as Library from '../../src/index.ts';
import { startReplica } from '../first-deploy.ts';

export interface ReplicaSpec {
  readonly library: string;
  readonly path: string;
  readonly listen: string;
  readonly advertise: string;
  readonly discover: readonly string[];
  /** If set, the replica bootstraps the cluster, with a snapshot of this size. */
  readonly megabytes?: number;
}

const { library, path, megabytes, ...addresses }: ReplicaSpec = JSON.parse(process.argv[2] ?? '');
const { FileLogStore, MemoryLogStore, Holdfast }: typeof Library = await import(
  pathToFileURL(library).href
);
const log = (): void => undefined;
process.on('disconnect', () => process.exit());

async function backupOf(count: number): Promise<string> {
  const { listen } = addresses;
  const source = await Holdfast.start({ id: 'a', listen, store: new MemoryLogStore(), log });
  for (let i = 0; i < count; i++) await source.registry.put(`blobs/${i}`, randomBytes(1e6));
  await writeFile(`${path}.hfb`, source.backup());
  await source.stop();
  return `${path}.hfb`;
}

const options = {
  ...addresses,
  ...(megabytes !== undefined && { restore: await backupOf(megabytes) }),
  store: new FileLogStore({ path }),
  // Releases without services give votes at once, and reject this setting.
  settings: 'service' in Holdfast ? { voteDelayMs: 1 } : {},
  log,
};
const node = await startReplica(library, options, megabytes !== undefined);
process.on('message', () => process.send!(node.status()));
process.send!(node.status());
