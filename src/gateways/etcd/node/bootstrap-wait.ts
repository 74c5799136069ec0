import { alarms, machineClock } from '../../../system/index.ts';
import { NEEDED_LEVEL, type EtcdNode } from './etcd-node.ts';

const CHECK_MS = 20;
/** Counted from the node's start. Shorter than the 5 s timeout of `etcdctl`. */
const PATIENCE_MS = 4_000;

/**
 * Holds calls while a new cluster elects its first leader and raises its level. etcd accepts no
 * connections until it is ready, so scripts begin to call at once.
 */
export class BootstrapWait {
  readonly #node: EtcdNode;
  readonly #lateAtMs = machineClock.now() + PATIENCE_MS;
  #over: Promise<void> | undefined = undefined;
  #isClosed = false;

  constructor(node: EtcdNode) {
    this.#node = node;
  }

  /** Undefined if there is nothing to wait for. */
  wait(): Promise<void> | undefined {
    return this.#goesOn ? (this.#over ??= this.#poll()) : undefined;
  }

  close(): void {
    this.#isClosed = true;
  }

  get #goesOn(): boolean {
    const isEarly = this.#node.level() < NEEDED_LEVEL && !this.#isClosed;
    return isEarly && machineClock.now() < this.#lateAtMs;
  }

  async #poll(): Promise<void> {
    while (this.#goesOn) await new Promise<void>((resolve) => alarms.set(CHECK_MS, resolve));
  }
}
