/** Keeps the wanted replicas running, and replaces them in deploys, as Kubernetes does. */
import { HoldfastError, messageOf, NEWEST_LEVEL } from '../../src/base/index.ts';
import { NO_FINAL_BACKUP } from '../../src/replica/notices.ts';
import { SimulatedDisk } from '../simulation/disk.ts';
import type { Fleet } from './fleet.ts';
import { HAND_OVER_MS, ReplicaProcess } from './process.ts';
import type { ProcessSetup, SimulatedReplica } from './fleet-view.ts';

/** SIGKILL follows SIGTERM after this time. */
const GRACE_MS = HAND_OVER_MS + 10_000;
/** The minimum delay before a process that has ended is restarted. */
const BACK_OFF_MS = 500;
/** The delays before the restarts of a release that crashes. The last one is repeated. */
const CRASH_LOOP_MS = [BACK_OFF_MS, 10_000, 20_000, 40_000];

/** One version of the service. */
interface Template extends Pick<
  ProcessSetup,
  'newestLevel' | 'stateBytes' | 'restores' | 'crashMs'
> {
  /** Whether its processes embed no replica. They are available at once, with a closed port. */
  readonly hasNoReplica?: boolean;
}

/** A slot for one replica. Its disk outlasts its processes. */
export interface Pod {
  readonly template: Template;
  readonly zone: string;
  readonly disk: SimulatedDisk;
  address: string;
  process: SimulatedReplica | undefined;
  /** Whether the pod is being removed: it is not restarted, and its disk is deleted. */
  isDeleted: boolean;
  /** Whether the pod's next process gets a new address. */
  moves: boolean;
  /** How many of its processes have ended. */
  exits: number;
  /** Keeps the pod from starting a process. Discovery does not list a pod that is `down`. */
  hold?: 'pending' | 'down' | undefined;
  /** Whether the pod runs beside the wanted replicas, and does not count as one. */
  isExtra?: boolean;
}

export function templateOf(isOlder: boolean): Template {
  return { newestLevel: isOlder ? NEWEST_LEVEL - 1 : NEWEST_LEVEL };
}

export class Orchestrator {
  template: Template;
  size = 0;
  /** How many replicas may run beyond `size` during a deploy, as a fraction of it. */
  surge = 0;
  /** How long a replica must be ready before a deploy stops another one for it. */
  minReadyMs = 0;
  pods: Pod[] = [];
  /**
   * Whether a process of the current `template` has exited because the cluster needs a newer
   * release, or more memory.
   */
  isRejected = false;
  /** Whether a process may end with an error of its disk. */
  expectsFailures = false;
  /** Whether a process may end because its store is a copy, or belongs to a replaced cluster. */
  expectsOutdated = false;
  /** Whether a process may end because the storage belongs to a service with another secret. */
  expectsMismatch = false;
  /** Whether a process may end because the newest backup is damaged. */
  expectsDamage = false;
  /** A liveness probe ends a process that is not ready this long after its start. */
  startLimitMs: number | undefined = undefined;
  readonly #fleet: Fleet;
  #processes = 0;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.template = templateOf(fleet.scenario.isOlder);
  }

  /** Whether exactly the wanted replicas run, and all are ready. */
  get isDone(): boolean {
    const isGood = (pod: Pod): boolean => pod.template === this.template && isAvailable(pod);
    const wanted = this.pods.filter((pod) => pod.isExtra !== true || pod.isDeleted);
    return wanted.length === this.size && wanted.every(isGood);
  }

  reconcile(): void {
    const { size } = this;
    const { dice, world } = this.#fleet;
    const active = this.pods.filter((pod) => !pod.isDeleted && pod.isExtra !== true);
    const current = active.filter(({ template }) => template === this.template);
    const surge = Math.ceil(this.surge * size);
    const missing = Math.min(size - current.length, size + surge - active.length);
    for (let i = 0; i < missing; i++) this.create();
    const old = active.filter((pod) => !current.includes(pod));
    if (old.length === 0 && current.length <= size) return;
    const counts = (pod: Pod): boolean =>
      isAvailable(pod) && (pod.process?.readyAtMs ?? -Infinity) <= world.now - this.minReadyMs;
    let spare = active.filter(counts).length - (surge === 0 ? size - 1 : size);
    for (const pod of dice.shuffled(old)) if (!isAvailable(pod) || spare-- > 0) this.delete(pod);
    for (const pod of dice.shuffled(current).slice(size)) this.delete(pod);
  }

  delete(pod: Pod): void {
    pod.isDeleted = true;
    if (pod.process === undefined) this.#remove(pod);
    else this.terminate(pod);
  }

  terminate({ process }: Pod): void {
    if (process === undefined) return;
    this.#fleet.note(`SIGTERM for ${process.id}`);
    process.terminate();
    this.#fleet.world.after(GRACE_MS, () => process.kill(false));
  }

  /** Removes the pod and its disk at once, without a graceful stop. */
  destroy(pod: Pod, power: boolean): void {
    pod.isDeleted = true;
    if (pod.process === undefined) this.#remove(pod);
    else pod.process.kill(power);
  }

  hold(pods: readonly Pod[], hold: Pod['hold']): void {
    for (const pod of pods) pod.hold = hold;
    this.#publish();
  }

  /** Gives up pods that are held, and replaces them. They keep their disks and addresses. */
  detach(pods: readonly Pod[]): void {
    this.pods = this.pods.filter((pod) => !pods.includes(pod));
    this.#publish();
  }

  attach(pods: readonly Pod[]): void {
    this.pods = [...pods, ...this.pods];
    this.hold(pods, undefined);
  }

  create(): Pod {
    const { dice, scenario } = this.#fleet;
    const maxLatencyMs = dice.magnitude(0.1, 10);
    const latency = { minLatencyMs: maxLatencyMs / 2, maxLatencyMs };
    const pod: Pod = {
      template: this.template,
      zone: `zone-${dice.below(scenario.zones)}`,
      disk: new SimulatedDisk({ ...latency, isSynchronous: dice.chance(0.2) }, dice),
      address: this.#freeAddress(),
      process: undefined,
      isDeleted: false,
      moves: false,
      exits: 0,
    };
    this.pods.push(pod);
    this.#publish();
    this.#fleet.dark.delete(pod.address);
    if (pod.template.hasNoReplica !== true) this.#startAfter(pod, 0);
    return pod;
  }

  #freeAddress(): string {
    const { dice, scenario } = this.#fleet;
    const { taken, used } = this.#fleet.site;
    for (let i = 0; ; i++) {
      const address = `host-${scenario.reusesAddresses ? i : dice.below(10_000)}:7400`;
      const isUsed = used.has(address);
      if (taken.has(address) || (isUsed && !scenario.reusesAddresses)) continue;
      if (isUsed) this.#fleet.met('addressReused');
      used.add(address);
      taken.add(address);
      return address;
    }
  }

  #publish(): void {
    const listed = this.pods.filter(({ hold }) => hold !== 'down');
    this.#fleet.discovery.publish(listed.map(({ address }) => address));
  }

  #remove(pod: Pod): void {
    if (!this.pods.includes(pod)) return;
    this.pods = this.pods.filter((one) => one !== pod);
    this.#fleet.site.taken.delete(pod.address);
    if (this.#fleet.dice.chance(0.5)) this.#fleet.dark.add(pod.address);
    this.#publish();
  }

  #startAfter(pod: Pod, leastMs: number): void {
    const fleet = this.#fleet;
    fleet.world.after(leastMs + fleet.scenario.startMs * fleet.dice.random(), () => {
      if (pod.isDeleted) return;
      if (pod.hold !== undefined) return this.#startAfter(pod, BACK_OFF_MS);
      if (pod.moves) {
        const former = pod.address;
        pod.address = this.#freeAddress();
        fleet.site.taken.delete(former);
        this.#publish();
      }
      const { address, zone, disk, template } = pod;
      const name = `${fleet.letter}${++this.#processes}`;
      const setup = { name, address, zone, disk, ...template };
      const was = disk.owner !== undefined ? ', on a kept store' : '';
      fleet.note(`${setup.name} starts at ${address} in ${zone}, level ${setup.newestLevel}${was}`);
      pod.moves = false;
      pod.process = new ReplicaProcess(fleet, setup, (why) => this.#exited(pod, why));
      this.#probe(pod, pod.process);
    });
  }

  #probe(pod: Pod, process: SimulatedReplica): void {
    if (this.startLimitMs === undefined) return;
    this.#fleet.world.after(this.startLimitMs, () => {
      if (pod.process !== process || process.isReady || process.isLeaving) return;
      this.#fleet.met('startLimited');
      this.terminate(pod);
    });
  }

  #exited(pod: Pod, why: unknown): void {
    const { id } = pod.process!;
    this.#fleet.note(`${id} has ended${why === undefined ? '' : `: ${messageOf(why)}`}`);
    pod.process = undefined;
    const loopMs = CRASH_LOOP_MS[pod.exits++] ?? CRASH_LOOP_MS.at(-1)!;
    if (pod.isDeleted) this.#remove(pod);
    else this.#startAfter(pod, pod.template.crashMs === undefined ? BACK_OFF_MS : loopMs);
    if (why === undefined) return;
    const code = why instanceof HoldfastError ? why.code : 'internal';
    if (code === 'wrong-version' && pod.template.newestLevel < NEWEST_LEVEL) {
      this.#fleet.met('releaseRejected');
      this.isRejected ||= pod.template === this.template;
    } else if (code === 'state-full' && pod.template.stateBytes !== undefined) {
      this.#fleet.met('memoryRejected');
      this.isRejected ||= pod.template === this.template;
    } else if (this.expectsMismatch && code === 'configuration-mismatch') {
      this.#fleet.met('secretRejected');
    } else if (this.expectsDamage && code === 'corrupt-data') {
      this.#fleet.met('damageRejected');
    } else if (messageOf(why) === NO_FINAL_BACKUP) {
      // `writes-kept` checks what that costs.
      this.#fleet.met('finalBackupFailed');
    } else if (this.expectsOutdated && (code === 'data-in-use' || code === 'wrong-cluster')) {
      this.destroy(pod, false);
    } else if (!this.expectsFailures || !code.startsWith('disk-')) {
      const text = why instanceof Error && code === 'internal' ? why.stack : messageOf(why);
      this.#fleet.violations.report('replica-fails', `${id} has ended with ${code}: ${text}`, [id]);
    }
  }
}

export function isAvailable({ process, template }: Pod): boolean {
  return template.hasNoReplica ?? (process?.isReady === true && !process.isLeaving);
}
