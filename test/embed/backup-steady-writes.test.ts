/** Automatic backups of a small state that changes all the time, on virtual time. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { SimulatedStorage } from '../../jepsen-lite/replicas/backups/storage.ts';
import { backupsOf } from '../../jepsen-lite/replicas/backups/wiring.ts';
import { Fleet } from '../../jepsen-lite/replicas/fleet.ts';
import { drawScenario } from '../../jepsen-lite/replicas/scenario.ts';
import { Site } from '../../jepsen-lite/replicas/site.ts';
import { SimulatedProcess } from '../../jepsen-lite/simulation/process-clock.ts';
import { KIB } from '../../src/base/index.ts';
import { inspectBackup } from '../../src/client/index.ts';
import { encodeCommand, RegistryStateMachine } from '../../src/registry/index.ts';
import { BARE_HEADER } from '../../src/registry/schema/codec/command.ts';

const MINUTES = 15;

test('[AUTO-21] [AUTO-23] steady writes leave backups small and frequent', async () => {
  const site = new Site(1, drawScenario(1));
  const { world } = site;
  const storage = new SimulatedStorage(new Fleet(site, drawScenario(1), 'r'), false);
  const own = { id: 'a', clusterId: 'c', incarnation: new SimulatedProcess(world, 'a') };
  const settings = { secrets: [], environment: {} };
  const backups = backupsOf(own, settings as never, world, storage.clientOf(own));
  const registry = new RegistryStateMachine();
  Object.defineProperty(registry.leaderSide, 'isLeading', { value: true });
  const status = { clusterId: 'c', role: 'leader', commitIndex: 0 };
  const node = { id: 'a', appliedIndex: 0, status: () => status };
  backups.attach({ node: node as never, registry });

  const put = { type: 'put', value: randomBytes(KIB), ttlMs: 0, ephemeral: false, lock: false };
  const commands = Array.from({ length: 100 }, (_, i) =>
    encodeCommand(BARE_HEADER, { ...put, key: `key/${i}` } as never),
  );
  for (let second = 1; second <= 60 * MINUTES; second++) {
    for (const command of commands)
      registry.apply(command, { index: ++node.appliedIndex, time: world.now } as never);
    await world.runUntil(1_000 * second);
    const { index = 0, bytes = 0 } = storage.backups[0] ?? {};
    assert.ok(node.appliedIndex - index <= 10 * commands.length, `at ${second} s`);
    assert.ok(bytes < 200 * KIB, `${bytes} bytes at ${second} s`);
  }
  backups.close();
  assert.ok(registry.snapshotBytes > 4_096 * KIB, 'the history exceeds a small state');
  const report = await inspectBackup(Readable.from([storage.lastBackupOf('c')!.bytes]));
  assert.deepEqual([report.keys, report.compactRevision], [100, report.revision]);
});
