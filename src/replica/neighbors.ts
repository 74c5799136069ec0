/** The addresses at which other replicas may run, and the last response from each. */
import type { KnownAddress, OfferResponse, OfferResult } from '../transport/index.ts';

/** How long a silent address is kept after discovery drops it, since it may belong to a member. */
const FORGET_MS = 30_000;
const MAX_ADDRESSES = 2_000;

export interface Neighbor {
  readonly address: string;
  /**
   * When the address last responded, sent an offer or was discovered, here or at another replica.
   */
  heardAtMs: number;
  /** The result of the last offer to this address; undefined until there is one. */
  result: OfferResult | undefined;
  /** When the offer that produced `result` was sent. */
  resultAtMs: number;
  askedAtMs: number;
  /** When the address last sent an offer. */
  calledAtMs?: number;
  /** An offer to this address is in flight. */
  isAsked: boolean;
}

export function responseOf({ result }: Neighbor): OfferResponse | undefined {
  return result !== undefined && 'id' in result ? result : undefined;
}

/** Whether no process listened at the address when it was last asked, and none has called since. */
export function isVacant({ result, resultAtMs, calledAtMs = -Infinity }: Neighbor): boolean {
  const hasNone = result !== undefined && 'reason' in result && result.isVacant === true;
  return hasNone && calledAtMs < resultAtMs;
}

/** Records the result of the offer that was sent at `askedAtMs`. */
export function recordResult(neighbor: Neighbor, result: OfferResult): void {
  neighbor.isAsked = false;
  neighbor.result = result;
  neighbor.resultAtMs = neighbor.askedAtMs;
}

export class Neighbors {
  readonly #own: string;
  readonly #all = new Map<string, Neighbor>();

  constructor(ownAddress: string) {
    this.#own = ownAddress;
  }

  all(): Neighbor[] {
    return [...this.#all.values()];
  }

  get(address: string): Neighbor | undefined {
    return this.#all.get(address);
  }

  responses(): OfferResponse[] {
    return this.all().flatMap((one) => responseOf(one) ?? []);
  }

  /** Records that the replica at this address has sent an offer. */
  called(address: string, nowMs: number): void {
    this.heard(address, nowMs);
    const caller = this.#all.get(address);
    if (caller !== undefined) caller.calledAtMs = nowMs;
  }

  /** Records that a replica was seen, or reported, at this address at that time. */
  heard(address: string, atMs: number): void {
    const known = this.#all.get(address);
    if (known !== undefined) known.heardAtMs = Math.max(known.heardAtMs, atMs);
    else if (address !== this.#own && this.#all.size < MAX_ADDRESSES) {
      const unasked = { result: undefined, resultAtMs: 0, askedAtMs: -Infinity, isAsked: false };
      this.#all.set(address, { address, heardAtMs: atMs, ...unasked });
    }
  }

  /**
   * Lists the addresses to pass to another replica, each with the time since it was last heard.
   * Without that age, two replicas would gossip a dead address back and forth forever.
   */
  known(nowMs: number): KnownAddress[] {
    return this.all().map(({ address, heardAtMs }) => {
      return { address, silentMs: Math.max(0, Math.ceil(nowMs - heardAtMs)) };
    });
  }

  forgetSilent(nowMs: number): void {
    for (const { address, heardAtMs, isAsked } of this.#all.values()) {
      if (!isAsked && nowMs - heardAtMs > FORGET_MS) this.#all.delete(address);
    }
  }
}
