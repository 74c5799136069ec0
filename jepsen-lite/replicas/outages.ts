/** Steps in which all replicas end, and stores return where they do not belong. */
import { obstacleAmong, survivorsOf } from '../../src/replica/index.ts';
import type { Offer } from '../../src/transport/index.ts';
import type { Fleet } from './fleet.ts';
import type { Orchestrator, Pod } from './orchestrator.ts';
import type { Outage } from './scenario.ts';

/** Long enough for a replica to forget silent addresses, and to bootstrap a cluster. */
const ALONE_MS = 45_000;
/** Long enough for returning replicas to elect a leader, and for a leader's scan. */
export const RETURN_MS = 25_000;

/** The parts of a run that an outage needs. */
export interface Stage {
  readonly fleet: Fleet;
  readonly orchestrator: Orchestrator;
  pass(ms: number): Promise<void>;
  /** Lets time pass until the condition holds. Returns false if it does not within that time. */
  until(isMet: () => boolean, withinMs: number): Promise<boolean>;
  /** Declares that this step may cost the majority. */
  excuseLoss(): void;
  isLossExcused(): boolean;
  /** Whether the run has its verdict, or cannot have one. */
  isOver(): boolean;
  faultsEndInMs(): number;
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
  const asked = fleet.all().map((replica) => {
    return { ...replica.respond({ abandon: '' } as Offer), replica };
  });
  const survivors = survivorsOf(asked);
  if (survivors[0] === undefined) return false;
  const { replica, clusterId } = survivors[0];
  const obstacle = obstacleAmong(survivors, clusterId);
  // For the other obstacles, the command asks the operator to repeat it.
  if (obstacle !== undefined) return obstacle.type !== 'other-cluster';
  fleet.note(`the majority is lost: ${replica.id} is asked to recover`);
  replica.incarnation.run(() => replica.respond({ abandon: clusterId } as Offer));
  return true;
}
