/** Faults of network, disks, processes, clocks and discovery, for replicas that come and go. */
import { linksOf } from '../faults/partition-links.ts';
import type { DiskFailure } from '../simulation/disk.ts';
import type { Fleet } from './fleet.ts';
import type { Orchestrator, Pod } from './orchestrator.ts';
import type { SimulatedReplica } from './fleet-view.ts';

/** Starts a fault, and returns the function that ends it, if it needs one. */
type Fault = (victim: SimulatedReplica, forMs: number, pod: Pod) => (() => void) | void;

const SHAPES = ['pair', 'halves', 'oneWay', 'bridge'] as const;
const DISK_FAILURES: readonly DiskFailure[] = [
  { type: 'slow', latencyMs: 400 },
  { type: 'stuck' },
  { type: 'full' },
  { type: 'error', written: false },
];

/** Schedules random faults that begin and end within `forMs`. Returns their number. */
export function injectFaults(fleet: Fleet, orchestrator: Orchestrator, forMs: number): number {
  const { world, dice, safety } = fleet;
  const endMs = world.now + forMs;
  const wide = Object.entries(wideFaultsOf(fleet));
  const faults = [...wide, ...Object.entries(faultsOf(fleet, orchestrator))];
  const begin = (name: string, lastsMs: number, end: ReturnType<Fault>): void => {
    fleet.note(`fault: ${name} for ${Math.round(lastsMs)} ms`);
    if (end !== undefined) world.after(lastsMs, end);
  };
  const inject = (): void => {
    const pods = orchestrator.pods.filter(({ process }) => process !== undefined);
    if (pods.length === 0) return;
    const leading = pods.find(({ process }) => process === safety.cluster.leader);
    const pod = leading !== undefined && dice.chance(0.4) ? leading : dice.pick(pods);
    const victim = pod.process!;
    const [name, fault] = dice.pick(faults);
    const lastsMs = Math.min(dice.magnitude(300, 15_000), endMs - world.now);
    fleet.met(name);
    begin(`${name} at ${victim.id}`, lastsMs, fault(victim, lastsMs, pod));
  };
  if (dice.chance(0.6)) {
    const [name, fault] = dice.pick(wide);
    fleet.met(name);
    begin(name, forMs * dice.between(0.5, 1), fault());
  }
  const count = 1 + dice.below(forMs / 1_500);
  for (let i = 0; i < count; i++) world.after(forMs * dice.random(), inject);
  return count;
}

/** Faults without a victim, which also hit replicas that start later. */
function wideFaultsOf(fleet: Fleet): Record<string, () => () => void> {
  const { dice, network, discovery } = fleet;
  return {
    split: () => {
      const sides: Record<string, boolean> = {};
      network.sideOf = (id) => (sides[id] ??= dice.chance(0.5));
      return () => (network.sideOf = undefined);
    },
    weather: () => {
      const [loss, duplicate] = [dice.between(0, 0.3), dice.between(0, 0.2)];
      network.noise = { loss, duplicate, delayMs: dice.between(0, 300), corrupt: 0.01 };
      return () => (network.noise = undefined);
    },
    lateResponses: () => {
      fleet.responseDelayMs = 1_200;
      return () => (fleet.responseDelayMs = 0);
    },
    discovery: () => {
      discovery.fault = dice.pick(['empty', 'fails', 'hangs']);
      return () => (discovery.fault = undefined);
    },
  };
}

function faultsOf(fleet: Fleet, orchestrator: Orchestrator): Record<string, Fault> {
  const { world, dice } = fleet;
  return {
    partition: (victim) => partition(fleet, victim),
    isolation: (victim) => partition(fleet, victim, 'one'),
    pause: ({ incarnation }, forMs) => incarnation.pause(world.now + forMs, dice.chance(0.2)),
    clock: ({ incarnation: { clock } }) => {
      if (dice.chance(0.3)) clock.jump(dice.magnitude(100, 20_000));
      clock.rate = dice.between(0.6, 1.6);
      return () => (clock.rate = 1);
    },
    disk: (_victim, _forMs, { disk }) => {
      disk.set(dice.pick(DISK_FAILURES));
      return () => disk.set(undefined);
    },
    crash: (victim, _forMs, pod) => {
      pod.moves = dice.chance(0.5);
      victim.kill(dice.chance(0.5));
    },
    lostDisk: (victim, _forMs, { disk }) => {
      victim.kill(dice.chance(0.5));
      disk.replace(undefined);
    },
    lostPod: (_victim, _forMs, pod) => orchestrator.destroy(pod, dice.chance(0.5)),
    eviction: (_victim, _forMs, pod) => orchestrator.delete(pod),
  };
}

function partition(fleet: Fleet, victim: SimulatedReplica, shape?: 'one'): () => void {
  const { dice, network } = fleet;
  const others = dice.shuffled(fleet.all().filter((one) => one !== victim));
  const ids = [victim, ...others].map(({ id }) => id);
  const links = linksOf(shape ?? dice.pick(SHAPES), ids);
  for (const [from, to] of links) network.cut(from, to);
  return () => {
    for (const [from, to] of links) network.heal(from, to);
  };
}
