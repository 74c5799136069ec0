/** Steps in which all replicas end, and stores return where they do not belong. */
import type { Offer } from '../../src/transport/index.ts';
import type { Fleet } from './fleet.ts';
import type { Orchestrator, Pod } from './orchestrator.ts';
import type { Outage } from './scenario.ts';

/** Long enough for a replica to forget silent addresses, and to bootstrap a cluster. */
const ALONE_MS = 45_000;
/** Long enough for returning replicas to elect a leader, and for a leader's scan. */
const RETURN_MS = 25_000;

/** The parts of a run that an outage needs. */
export interface Stage {
  readonly fleet: Fleet;
  readonly orchestrator: Orchestrator;
  pass(ms: number): Promise<void>;
  settle(): Promise<void>;
  /** Ends the clients and checks their history, before their cluster is given up. */
  endClients(): void;
}

export const OUTAGES: Readonly<Record<Outage['type'], (stage: Stage) => Promise<void>>> = {
  blackout,
  copy,
  restore,
};

function powerOff({ orchestrator }: Stage, hold: Pod['hold']): Pod[] {
  const pods = [...orchestrator.pods];
  orchestrator.hold(pods, hold);
  for (const { process } of pods) process?.kill(true);
  return pods;
}

async function blackout(stage: Stage): Promise<void> {
  const { fleet, orchestrator } = stage;
  orchestrator.size = fleet.scenario.voters + 3;
  await stage.settle();
  const spare = orchestrator.pods.filter(({ process }) => !process?.node).slice(0, 1);
  const pods = powerOff(stage, 'down');
  orchestrator.hold(spare, undefined);
  await stage.pass(ALONE_MS);
  orchestrator.hold(pods, undefined);
}

async function copy(stage: Stage): Promise<void> {
  const { orchestrator } = stage;
  while (orchestrator.size > 1) {
    orchestrator.size -= 1;
    await stage.settle();
  }
  const [original] = powerOff(stage, 'pending');
  if (original === undefined) return;
  const copies = [orchestrator.create(), orchestrator.create()];
  for (const pod of copies) {
    pod.isExtra = true;
    pod.disk.replace(original.disk.keepImage());
  }
  await startListed(stage, [original, ...copies]);
}

async function restore(stage: Stage): Promise<void> {
  const { fleet, orchestrator } = stage;
  const restores = fleet.safety.cluster.membership?.clusterId;
  const old = powerOff(stage, 'down');
  for (const pod of old) pod.isExtra = true;
  orchestrator.template = { ...orchestrator.template, restores };
  fleet.safety.forget();
  stage.endClients();
  await stage.settle();
  await startListed(stage, old);
}

/** Starts the pods once discovery lists them. Later it removes the extra ones that still run. */
async function startListed(stage: Stage, pods: readonly Pod[]): Promise<void> {
  const { fleet, orchestrator } = stage;
  orchestrator.expectsOutdated = true;
  orchestrator.hold(pods, 'pending');
  await stage.pass(fleet.scenario.staleMs);
  orchestrator.hold(pods, undefined);
  await stage.pass(RETURN_MS);
  for (const pod of pods.filter(({ isExtra }) => isExtra)) {
    await stage.settle();
    orchestrator.delete(pod);
  }
  orchestrator.expectsOutdated = false;
}

/**
 * Does what the command `recover` does. Returns false if no replica has a cluster, or they have
 * several.
 */
export function recover(fleet: Fleet): boolean {
  const survivors = fleet.all().flatMap((replica) => {
    const { clusterId, node, startId } = replica.respond({ abandon: '' } as Offer);
    return clusterId === ''
      ? []
      : [{ replica, clusterId, startId, lastTerm: 0, lastIndex: 0, ...node }];
  });
  const [best] = survivors.toSorted((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex);
  if (best === undefined || survivors.some((one) => one.clusterId !== best.clusterId)) return false;
  // The command asks the operator to repeat it.
  if (survivors.some(({ startId }) => startId === undefined)) return true;
  fleet.note(`the majority is lost: ${best.replica.id} is asked to recover`);
  best.replica.incarnation.run(() => best.replica.respond({ abandon: best.clusterId } as Offer));
  return true;
}
