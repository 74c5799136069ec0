/** Seeded values at, below and beyond limits, which together fill at most one command. */
import { MIB } from '../../../src/base/index.ts';
import type { RegistryLimits } from '../../../src/registry/index.ts';

/** The default of `maxCommandBytes` for clients. */
export const COMMAND_BYTES: number = 2 * MIB;
const NUMBERS = [0, 1, 2, 127, 128, 2 ** 16, 2 ** 31, 2 ** 32, 2 ** 53 - 1];
const ODD_NUMBERS = [-0, -1, 0.5, NaN, Infinity, -Infinity, 1e308, 2 ** 53];
/** The platform's out-of-memory and stack overflow messages, and texts that Holdfast interprets. */
const PHRASES = [
  'out of memory',
  'Array buffer allocation failed',
  'Maximum call stack size exceeded',
  'config/maxSessions',
  '__proto__',
  '\xff\xfe',
  '\0',
  '\0V',
  '\0A',
  '\0wm\0',
  'k/0000000000000001',
];

/** What exists in the state, so that commands get past the first checks. */
export interface Known {
  limits: RegistryLimits;
  revision: number;
  sequence: number;
  /** The token of the last lock. */
  token: number;
  readonly sessions: number[];
  /** The ids of users, roles and logins. */
  readonly ids: number[];
  /** The ids of effects and dead letters. */
  readonly work: string[];
  /** Every error message that the product has returned so far. */
  readonly messages: string[];
}

export class Source {
  readonly known: Known;
  #seed: number;
  #bytesLeft = 0;
  /** The probability of an extreme value. Commands with few of them get furthest. */
  #wildness = 0;

  constructor(seed: number, known: Known) {
    this.#seed = seed;
    this.known = known;
  }

  /** Begins the next command. */
  begin(bytes: number = COMMAND_BYTES): void {
    this.#bytesLeft = bytes - 128;
    this.#wildness = this.pick([0, 0.15, 0.3, 0.6]);
  }

  random(): number {
    this.#seed = (this.#seed + 0x9e37_79b9) | 0;
    let mixed = Math.imul(this.#seed ^ (this.#seed >>> 16), 0x21f0_aaad);
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a_2d97);
    return ((mixed ^ (mixed >>> 15)) >>> 0) / 2 ** 32;
  }

  below(count: number): number {
    return Math.floor(this.random() * count);
  }

  flag(): boolean {
    return this.random() < 0.5;
  }

  isWild(): boolean {
    return this.random() < this.#wildness;
  }

  pick<T>(all: readonly T[]): T {
    return all[this.below(all.length)]!;
  }

  maybe<T>(make: () => T): T | undefined {
    return this.flag() ? make() : undefined;
  }

  /** `usual`, or a whole number at an edge. */
  whole(usual: number, limit = 0): number {
    return this.isWild() ? this.pick([...NUMBERS, limit, limit + 1]) : usual;
  }

  /** `usual`, or any number that eight bytes can hold. */
  float(usual: number, limit: number): number {
    return this.isWild() ? this.pick([...NUMBERS, ...ODD_NUMBERS, limit, limit + 1]) : usual;
  }

  /** A count at an edge of `limit`, or as many items of this size as fit into the command. */
  size(limit: number, itemBytes: number): number {
    const most = Math.max(0, Math.floor(this.#bytesLeft / itemBytes));
    const size = Math.min(most, this.pick([0, limit - 1, limit, limit, limit + 1, most]));
    this.#bytesLeft -= size * itemBytes;
    return size;
  }

  /** One of the usual texts, one of the product's own, or one of an extreme length. */
  text(usual: readonly string[], limit: number): string {
    if (!this.isWild()) return this.pick(usual);
    const phrase = this.pick(this.flag() ? PHRASES : this.known.messages);
    if (this.flag()) return phrase;
    const fill = this.pick([phrase, this.pick(usual), 'k', '\xff', '[', '{"a":', '9']);
    return ''.padEnd(this.size(limit, 1), fill || 'k');
  }

  bytes(usual: readonly string[], limit: number): Uint8Array {
    return Buffer.from(this.text(usual, limit), 'latin1');
  }

  /** A few items, or an extreme number of small ones. */
  list<T>(
    limit: number,
    itemBytes: number,
    make: (i: number) => T,
    small: (i: number) => T = make,
  ): T[] {
    if (!this.isWild()) return Array.from({ length: this.below(4) }, (_, i) => make(i));
    const length = this.size(limit, itemBytes);
    const wildness = this.#wildness;
    this.#wildness = 0;
    const distinct = Array.from({ length: Math.min(length, 2 * limit) }, (_, i) => small(i));
    this.#wildness = wildness;
    const items: T[] = [];
    for (let i = 0; i < length; i++) items.push(distinct[i % distinct.length]!);
    return items;
  }
}
