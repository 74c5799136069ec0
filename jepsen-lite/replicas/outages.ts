/** Steps in which all replicas end, and stores return where they do not belong. */
import { handOverLateMs } from '../../src/base/index.ts';
import type { Fleet } from './fleet.ts';
import type { Orchestrator, Pod } from './orchestrator.ts';
import { HAND_OVER_MS } from './process.ts';
import type { Outage } from './scenario.ts';

/** Long enough for a replica to forget silent addresses. */
const ALONE_MS = 45_000;
/** Long enough for returning replicas to elect a leader, and for a leader's scan. */
const RETURN_MS = 25_000;
/** The longest copy that fits the time of a hand-over, which settles for one copy after 75%. */
const FITTING_FILL_MS = handOverLateMs(HAND_OVER_MS);

/** The parts of a run that an outage needs. */
export interface Stage {
  readonly fleet: Fleet;
  readonly orchestrator: Orchestrator;
  pass(ms: number): Promise<void>;
  /** Lets time pass until the condition holds. Returns false if it does not within that time. */
  until(isMet: () => boolean, withinMs: number): Promise<boolean>;
  /** Declares that this step may destroy the stores of a majority, and so need a person. */
  riskMajority(): void;
  isMajorityAtRisk(): boolean;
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

/** Scaling in may stop all members at once, and then one copy has to fit the hand-over. */
export function scaleTo(stage: Stage, size: number): void {
  const { fleet, orchestrator } = stage;
  const shrinks = size < orchestrator.pods.length;
  if (shrinks && fleet.scenario.fillMs > FITTING_FILL_MS) stage.riskMajority();
  orchestrator.size = size;
}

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
    scaleTo(stage, orchestrator.size - 1);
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
  orchestrator.size = Math.max(orchestrator.size, fleet.scenario.voters);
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
