/** A story in which copies of a service have its variables, and wait beside it. */
import { ancestorsOfRestored, formatLineage } from '../../../src/base/index.ts';
import type { BackupStorage } from '../../../src/backups/index.ts';
import type { NodeId, RaftNode } from '../../../src/node/index.ts';
import { registryApplication } from '../../simulation/application.ts';
import { SimulatedProcess } from '../../simulation/process-clock.ts';
import { killAll, start, stopAll } from './acts.ts';
import type { BackupStage, Group } from './stage.ts';
import { deploy } from './stories.ts';
import { backupsOf, registryOf } from './wiring.ts';

/** The copy sees a heartbeat within this time, although some calls fail. */
const FIRST_HEARTBEAT_MS = 25_000;
const LONGEST_GAP_MS = 40_000;

/** Green is a preview. Neither it nor a restored node may take the storage while blue is down. */
export async function copies(stage: BackupStage): Promise<Group> {
  const { blue, green, site } = stage;
  green.orchestrator.expectsMismatch = true;
  start(green);
  startRestoredCopy(stage);
  await stage.pass(FIRST_HEARTBEAT_MS);
  if (site.dice.chance(0.3)) await deploy(stage);
  if (site.dice.chance(0.7)) await stopAll(stage);
  else killAll(stage);
  blue.orchestrator.size = 0;
  await stage.pass(site.dice.between(0, LONGEST_GAP_MS));
  if (stage.witnesses.some(({ fleet }) => fleet === green.fleet))
    site.violations.report('copy-waits', "a preview has begun from production's backups");
  return start(blue);
}

/** Runs the backups of a sole node with fixed peers, which a person has restored from blue's. */
function startRestoredCopy({ site, storage, blue, witnesses }: BackupStage): void {
  const id = 'copy' as NodeId;
  const ancestors = ancestorsOfRestored(witnesses.at(-1)!.clusterId);
  const clusterId = `${'c'.repeat(32)}-1-${formatLineage({ bootstrappedAt: 1, ancestors })}-0`;
  const copy = { id, clusterId, incarnation: new SimulatedProcess(site.world, id) };
  const client = storage.clientOf(copy);
  const create: BackupStorage['create'] = (name, ...rest) => {
    if (name.startsWith('owner-'))
      site.violations.report('copy-waits', 'a restored copy claims the backups of its source');
    return client.create(name, ...rest);
  };
  const backups = backupsOf(copy, blue.fleet.backups!, site.world, { ...client, create });
  const registry = registryOf(registryApplication({}));
  const status = { clusterId, role: 'leader', lastTerm: 1, commitIndex: 1 };
  const node = {
    id,
    appliedIndex: 1 as RaftNode['appliedIndex'],
    status: () => status as ReturnType<RaftNode['status']>,
    readBarrier: () => undefined,
  };
  Object.defineProperty(registry.leaderSide, 'isLeading', { value: true });
  backups.attach({ node, registry });
}
