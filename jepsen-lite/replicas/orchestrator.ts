/** Keeps the wanted replicas running, and replaces them in deploys, as Kubernetes does. */
import { HoldfastError, messageOf, NEWEST_LEVEL } from '../../src/base/index.ts';
import { SimulatedDisk } from '../simulation/disk.ts';
import type { Fleet } from './fleet.ts';
import { HAND_OVER_MS, ReplicaProcess } from './process.ts';
import type { SimulatedReplica } from './fleet-view.ts';

/** SIGKILL follows SIGTERM after this time. */
const GRACE_MS = HAND_OVER_MS + 10_000;
/** The minimum delay before a process that has ended is restarted. */
const BACK_OFF_MS = 500;

/** One version of the service. */
interface Template {
  readonly newestLevel: number;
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
}

export function templateOf(isOlder: boolean): Template {
  return { newestLevel: isOlder ? NEWEST_LEVEL - 1 : NEWEST_LEVEL };
}

export class Orchestrator {
  template: Template;
  size = 0;
  /** How many replicas may run beyond `size` during a deploy, as a fraction of it. */
  surge = 0;
  pods: Pod[] = [];
  /**
   * Whether a process of the current `template` has exited because the cluster needs a newer
   * release.
   */
  isRejected = false;
  /** Whether a process may end with an error of its disk. */
  expectsFailures = false;
  readonly #fleet: Fleet;
  readonly #usedAddresses = new Set<string>();
  #processes = 0;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.template = templateOf(fleet.scenario.isOlder);
  }

  /** Whether exactly the wanted replicas run, and all are ready. */
  get isDone(): boolean {
    const isGood = (pod: Pod): boolean => pod.template === this.template && isAvailable(pod);
    return this.pods.length === this.size && this.pods.every(isGood);
  }

  reconcile(): void {
    const { size } = this;
    const { dice } = this.#fleet;
    const active = this.pods.filter((pod) => !pod.isDeleted);
    const current = active.filter(({ template }) => template === this.template);
    const surge = Math.ceil(this.surge * size);
    const missing = Math.min(size - current.length, size + surge - active.length);
    for (let i = 0; i < missing; i++) this.#create();
    const old = active.filter((pod) => !current.includes(pod));
    if (old.length === 0 && current.length <= size) return;
    let spare = active.filter(isAvailable).length - (surge === 0 ? size - 1 : size);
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

  #create(): void {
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
    };
    this.pods.push(pod);
    this.#publish();
    this.#startAfter(pod, 0);
  }

  #freeAddress(): string {
    const { dice, scenario } = this.#fleet;
    const taken = new Set(this.pods.map(({ address }) => address));
    for (let i = 0; ; i++) {
      const address = `host-${scenario.reusesAddresses ? i : dice.below(10_000)}:7400`;
      const isUsed = this.#usedAddresses.has(address);
      if (taken.has(address) || (isUsed && !scenario.reusesAddresses)) continue;
      if (isUsed) this.#fleet.met('addressReused');
      this.#usedAddresses.add(address);
      return address;
    }
  }

  #publish(): void {
    this.#fleet.discovery.publish(this.pods.map(({ address }) => address));
  }

  #remove(pod: Pod): void {
    this.pods = this.pods.filter((one) => one !== pod);
    if (this.#fleet.dice.chance(0.5)) this.#fleet.dark.add(pod.address);
    this.#publish();
  }

  #startAfter(pod: Pod, leastMs: number): void {
    const fleet = this.#fleet;
    fleet.world.after(leastMs + fleet.scenario.startMs * fleet.dice.random(), () => {
      if (pod.isDeleted) return;
      if (pod.moves) {
        pod.address = this.#freeAddress();
        this.#publish();
      }
      const { address, zone, disk, template } = pod;
      const setup = { name: `r${++this.#processes}`, address, zone, disk, ...template };
      const was = disk.owner !== undefined ? ', on a kept store' : '';
      fleet.note(`${setup.name} starts at ${address} in ${zone}, level ${setup.newestLevel}${was}`);
      pod.moves = false;
      pod.process = new ReplicaProcess(fleet, setup, (why) => this.#exited(pod, why));
    });
  }

  #exited(pod: Pod, why: unknown): void {
    const { id } = pod.process!;
    this.#fleet.note(`${id} has ended${why === undefined ? '' : `: ${messageOf(why)}`}`);
    pod.process = undefined;
    if (pod.isDeleted) this.#remove(pod);
    else this.#startAfter(pod, BACK_OFF_MS);
    if (why === undefined) return;
    const code = why instanceof HoldfastError ? why.code : 'internal';
    if (code === 'wrong-version' && pod.template.newestLevel < NEWEST_LEVEL) {
      this.#fleet.met('releaseRejected');
      this.isRejected ||= pod.template === this.template;
    } else if (!this.expectsFailures || !code.startsWith('disk-')) {
      const text = why instanceof Error && code === 'internal' ? why.stack : messageOf(why);
      this.#fleet.violations.report('replica-fails', `${id} has ended with ${code}: ${text}`, [id]);
    }
  }
}

export function isAvailable({ process }: Pod): boolean {
  return process?.isReady === true && !process.isLeaving;
}
