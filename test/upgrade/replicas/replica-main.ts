/**
 * One replica of a service. It sends its parent its id when it is ready, and then holds a lock and
 * counts until SIGTERM. A failed call or a lost lock goes to stderr, with exit code 1.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Worker } from 'node:worker_threads';
import type { HoldfastNode } from '../../../src/index.ts';
import { handleChores } from '../embedded/chores.ts';
import { handleJobs, type Release } from '../embedded/jobs.ts';
import { pause } from '../pace.ts';
import { exitWithError } from './exit.ts';
import { machinesOf, optionsOf, type Machines, type ReplicaSettings } from './settings.ts';

const THREAD = new URL('./thread-main.js', import.meta.url);
const PAUSE_MS = 200;

function start(
  release: Release,
  settings: ReplicaSettings,
  machines: Machines,
): Promise<HoldfastNode> {
  const registry = { requestTimeout: '20s', sessionTtl: '30s' };
  if (!settings.isOnThread) {
    return release.Holdfast.start({ ...optionsOf(release, settings, machines), registry });
  }
  return release.Holdfast.start({ thread: new Worker(THREAD, { workerData: settings }), registry });
}

/** The lock and each increment have to outlast all changes of this replica's role. */
async function work({ registry }: HoldfastNode, stopping: AbortSignal): Promise<void> {
  const name = randomUUID();
  await registry.withLock(`alive/${name}`, {}, async ({ signal }) => {
    for (let count = 1; !stopping.aborted; count++) {
      assert.equal(await registry.increment(`count/${name}`), count);
      signal.throwIfAborted();
      await pause(PAUSE_MS);
    }
  });
}

async function main(): Promise<void> {
  const settings = JSON.parse(process.argv[2]!) as ReplicaSettings;
  const release = (await import(settings.entry)) as Release;
  const machines = machinesOf(release);
  const node = await start(release, settings, machines);
  const stopping = new AbortController();
  process.once('SIGTERM', () => stopping.abort());
  handleJobs(node, machines.jobs);
  handleChores(node, machines.chores);
  process.send!(node.id);
  const stopped = work(node, stopping.signal).then(() => node.stop());
  const error = await Promise.race([node.stopped, stopped]);
  if (error !== undefined) throw error;
  await stopped;
}

process.once('disconnect', () => process.exit(1));
main().then(() => process.exit(0), exitWithError);
