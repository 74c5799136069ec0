import { alarms, machineClock } from '../../../system/index.ts';
import type { EtcdNode } from './etcd-node.ts';

const CHECK_MS = 500;
/**
 * Listeners are notified after this many election timeouts without a leader: by then a new leader
 * is unlikely to come soon.
 */
const TIMEOUTS = 3;
/** The election timeout to assume if the cluster reports none. */
const ELECTION_TIMEOUT_MS = 1_000;

/** Notifies streams that require a leader when the node has had none for a long time. */
export class LeaderWatch {
  readonly #node: EtcdNode;
  readonly #listeners = new Set<() => void>();
  #lostAtMs: number | undefined = undefined;
  #cancelTimer: (() => void) | undefined = undefined;

  constructor(node: EtcdNode) {
    this.#node = node;
  }

  get hasLeader(): boolean {
    return this.#node.status().leader !== '';
  }

  /** Registers `lost`, which is called at most once. Returns a function that unregisters it. */
  add(lost: () => void): () => void {
    this.#listeners.add(lost);
    this.#cancelTimer ??= alarms.set(CHECK_MS, () => this.#check());
    return () => {
      this.#listeners.delete(lost);
    };
  }

  close(): void {
    this.#cancelTimer?.();
    this.#listeners.clear();
  }

  #check(): void {
    const { leader, electionTimeoutMs = ELECTION_TIMEOUT_MS } = this.#node.status();
    const now = machineClock.now();
    this.#lostAtMs = leader === '' ? (this.#lostAtMs ?? now) : undefined;
    if (this.#lostAtMs !== undefined && now - this.#lostAtMs >= TIMEOUTS * electionTimeoutMs) {
      const listeners = [...this.#listeners];
      this.#listeners.clear();
      for (const lost of listeners) lost();
    }
    const isWanted = this.#listeners.size > 0;
    this.#cancelTimer = isWanted ? alarms.set(CHECK_MS, () => this.#check()) : undefined;
  }
}
