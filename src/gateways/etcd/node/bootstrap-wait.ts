import { supports } from '../../../base/index.ts';
import { alarms, machineClock } from '../../../system/index.ts';
import { type EtcdNode } from './etcd-node.ts';

const CHECK_MS = 20;
/**
 * The longest time after the node's start for which calls are delayed. It is shorter than the 5 s
 * timeout of `etcdctl`.
 */
const MAX_WAIT_MS = 4_000;

/**
 * Delays calls while a new cluster elects its first leader and raises its level. Scripts written
 * for etcd call right after the start, since etcd accepts no connections until it is ready.
 */
export class BootstrapWait {
  readonly #node: EtcdNode;
  readonly #lateAtMs = machineClock.now() + MAX_WAIT_MS;
  #over: Promise<void> | undefined = undefined;
  #isClosed = false;

  constructor(node: EtcdNode) {
    this.#node = node;
  }

  /** Returns a promise for the end of the wait; undefined if calls can proceed now. */
  wait(): Promise<void> | undefined {
    return this.#isWaiting ? (this.#over ??= this.#poll()) : undefined;
  }

  close(): void {
    this.#isClosed = true;
  }

  get #isWaiting(): boolean {
    const isEarly = !supports(this.#node.level(), 'etcdApi') && !this.#isClosed;
    return isEarly && machineClock.now() < this.#lateAtMs;
  }

  async #poll(): Promise<void> {
    while (this.#isWaiting) await new Promise<void>((resolve) => alarms.set(CHECK_MS, resolve));
  }
}
