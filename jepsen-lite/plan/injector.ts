/** Injects faults into the processes of a plan. */
import { unreachable } from '../../src/base/index.ts';
import type { Evidence } from '../faults/evidence.ts';
import type { CrashFault, Fault } from '../faults/fault.ts';
import type { DiskFaults } from '../real/disk-faults.ts';
import type { Injector, Later } from '../real/fault-schedule.ts';
import { nothing, type OperatorEffect } from '../real/operator-effect.ts';
import type { Clients } from './clients.ts';
import { Sometimes } from '../simulation/sometimes.ts';
import { isPlanFault } from './draw-faults.ts';
import type { PlanNetwork } from './network.ts';
import { HAS_PROC, textOf } from './processes.ts';
import type { Programs } from './programs.ts';

export interface PlanInjectorParts {
  readonly programs: Programs;
  readonly network: PlanNetwork;
  readonly diskFaults: DiskFaults;
  readonly clients: Clients;
  readonly now: () => number;
}

export class PlanInjector implements Injector {
  readonly sometimes: Sometimes = new Sometimes();
  readonly #diskFaults: { readonly id: string; readonly evidence: Evidence | undefined }[] = [];
  readonly #parts: PlanInjectorParts;

  constructor(parts: PlanInjectorParts) {
    this.#parts = parts;
  }

  /** Whether a disk fault has hit this node, in which case its program may exit. */
  wasTroubled(node: string): boolean {
    return this.#diskFaults.some(({ id, evidence }) => id === node && evidence?.hasActed === true);
  }

  inject(fault: Fault, later: Later): OperatorEffect | Promise<OperatorEffect> {
    const { programs, network } = this.#parts;
    if (!isPlanFault(fault)) return nothing('only Holdfast can have it');
    switch (fault.type) {
      case 'crash':
        return this.#crash(fault);
      case 'powerLoss':
        return this.#crashAll();
      case 'pause':
        if (!programs.isRunning(fault.node)) return nothing(`${fault.node} is down`);
        if (!programs.pause(fault.node)) return nothing(`${fault.node} is paused already`);
        return { targets: [fault.node], undo: () => programs.endPause(fault.node) };
      case 'partition':
        if (!HAS_PROC) return nothing(NEEDS_LINUX);
        return network.part(fault.links, fault.flapMs, later);
      case 'slowLink':
        return HAS_PROC ? network.beginSlowLink(fault) : nothing(NEEDS_LINUX);
      case 'weather':
        return HAS_PROC ? network.beginNoise(fault, programs.ids) : nothing(NEEDS_LINUX);
      case 'clientCut':
        return this.#cutClient(fault.client, fault.how);
      case 'disk':
        return this.#injectDiskFault(fault.node, fault.how);
      default:
        return unreachable(fault);
    }
  }

  /** Undoes all active faults, and restarts the programs that are down. */
  heal(): void {
    const { programs, network, diskFaults, clients } = this.#parts;
    network.healAll();
    for (const { proxies } of clients.callers) proxies.healAll();
    for (const id of programs.ids) {
      if (diskFaults.heal(id)) programs.timeline(id).disk(this.#parts.now(), 'ok');
      programs.endPause(id);
      programs.start(id);
    }
  }

  async #crash({ node: id, whilePending, forMs }: CrashFault): Promise<OperatorEffect> {
    const { programs, diskFaults, now } = this.#parts;
    if (!programs.isRunning(id)) return nothing(`${id} is down`);
    let fromMs = now();
    const kill = (): Promise<void> => {
      fromMs = now();
      return programs.kill(id);
    };
    const undo = (): void => programs.start(id);
    if (!whilePending || !this.#hasShim(id)) {
      await kill();
      return { targets: [id], fromMs, undo, ...(whilePending && { note: NO_WRITE }) };
    }
    const isPending = await diskFaults.whilePending(id, forMs % 2 === 0, kill);
    if (isPending) this.sometimes.met('crashedWhilePending');
    return { targets: [id], fromMs, undo, ...(!isPending && { note: NO_WRITE }) };
  }

  async #crashAll(): Promise<OperatorEffect> {
    const { programs } = this.#parts;
    const running = programs.ids.filter((id) => programs.isRunning(id));
    await Promise.all(running.map((id) => programs.kill(id)));
    const undo = (): void => running.forEach((id) => programs.start(id));
    return { targets: running, undo, note: 'killed: what the system caches is kept' };
  }

  #cutClient(number: number, how: 'reset' | 'frame' | 'corrupt' | 'silence'): OperatorEffect {
    const client = this.#parts.clients.callers[number]?.proxies;
    if (client === undefined) return nothing(`there is no client ${number}`);
    return { targets: [`client-${number}`], ...client.cut(how) };
  }

  #injectDiskFault(id: string, how: Parameters<DiskFaults['begin']>[1]): OperatorEffect {
    const { programs, diskFaults, now } = this.#parts;
    if (!programs.isRunning(id)) return nothing(`${id} is down`);
    if (diskFaults.skipReason === undefined && !this.#hasShim(id)) return nothing(NO_SHIM);
    const observer = { timeline: () => programs.timeline(id), sometimes: this.sometimes };
    const effect = diskFaults.begin(id, how, observer, now);
    this.#diskFaults.push({ id, evidence: effect.evidence });
    return effect;
  }

  /** Whether the program loaded the library that intercepts its access to files. */
  #hasShim(id: string): boolean {
    return textOf(`/proc/${this.#parts.programs.pid(id)}/maps`).includes('disk-shim.so');
  }
}

const NO_WRITE = 'no write was seen at that moment';
const NEEDS_LINUX = 'links between nodes are cut on Linux only';
const NO_SHIM = 'the program does not write files through the C library';
