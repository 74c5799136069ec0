/**
 * One process of a `Holdfast.service`. Until SIGTERM it holds a lock of its own, counts under a
 * common lock, and adds and runs jobs. A failed call or a lost lock ends it with exit code 1.
 */
import type { HoldfastService, ServiceOptions } from '../../../src/index.ts';
import type { Release } from '../embedded/jobs.ts';
import { pause } from '../pace.ts';
import { exitWithError } from '../replicas/exit.ts';
import { discovered, LEVEL_DELAY_MS, type ReplicaSettings } from '../replicas/settings.ts';
import { note } from './ledger.ts';
import { LEDGER, NAME, OLD_IN_MEMORY, SESSION_TTL_MS } from './settings.ts';

const PAUSE_MS = 50;
const ledger = process.env[LEDGER]!;

/** The secret, the backups and the folder come from the variables. */
function optionsOf(settings: ReplicaSettings): ServiceOptions {
  const { listen, path, create, holdLevel, handOver } = settings;
  const common = {
    holdLevel,
    registry: { requestTimeout: '1m', sessionTtl: SESSION_TTL_MS },
    settings: { snapshotEveryEntries: 100, levelDelayMs: LEVEL_DELAY_MS, voteDelayMs: 1 },
  };
  if (process.env['HOLDFAST_DISCOVER'] === 'local') return common;
  const replica = { ...common, listen, handOver, discover: () => discovered(settings) };
  const isOld = create !== undefined;
  return isOld && process.env[OLD_IN_MEMORY] ? replica : { ...replica, data: path };
}

async function countOnce({ registry, jobs }: HoldfastService): Promise<void> {
  await registry.withLock('counter', async ({ token }) => {
    const count = await registry.increment('count');
    note(ledger, { type: 'counted', count, token });
    await jobs.queue('counts').add(count);
    note(ledger, { type: 'added', count });
  });
}

function runJob(count: number): void {
  note(ledger, { type: 'ran', count });
}

async function main(): Promise<void> {
  const settings = JSON.parse(process.argv[2]!) as ReplicaSettings;
  const { Holdfast } = (await import(settings.entry)) as Release;
  const service = Holdfast.service(NAME, optionsOf(settings));
  service.jobs.queue<number>('counts').work(runJob, { lostDelay: '1s' });
  await service.start();
  const stopping = new AbortController();
  const working = service.registry.withLock(`alive/${process.pid}`, async ({ signal }) => {
    process.send!(service.status().node?.id ?? `process ${process.pid}`);
    while (!stopping.signal.aborted) {
      await countOnce(service);
      signal.throwIfAborted();
      await pause(PAUSE_MS);
    }
  });
  service.onShutdown(() => {
    stopping.abort();
    return working;
  });
  await working;
}

process.once('disconnect', () => process.exit(1));
main().catch(exitWithError);
