/** Checks that all replicas apply the same commands, in the same order, with the same results. */
import { crc32 } from 'node:zlib';
import { FIRST_LEVEL } from '../../src/base/index.ts';
import type { Restore } from './run-record.ts';
import type { Violations } from './violations.ts';

/** A command, as the first node applied it. */
interface AppliedCommand {
  /** Hash over this command, its result, and everything before it. */
  readonly chain: number;
  /** Index of the previous command; entries between them are not commands. */
  readonly before: number;
}

const NO_RESULT = new Uint8Array(0);

export class StateSafety {
  readonly #violations: Violations;
  readonly #commands = new Map<number, AppliedCommand>();
  /** The indexes of all commands, ascending. */
  readonly #order: number[] = [];
  /** For each node, the log index of the last command that it applied. */
  readonly #positions = new Map<string, number>();
  /** By index of the last included command, the hash of a whole snapshot. */
  readonly #snapshots = new Map<number, string>();
  /** For each node, the cluster level that its state has reached. */
  readonly #levels = new Map<string, number>();
  /** For each cluster level, the log index at which it took effect. */
  readonly #rises = new Map<number, number>();

  /** Every restore of a snapshot. */
  readonly restores: Restore[] = [];

  constructor(violations: Violations) {
    this.#violations = violations;
  }

  get positions(): ReadonlyMap<string, number> {
    return this.#positions;
  }

  /** Index of the last command that the node's state includes. */
  positionOf(node: string): number {
    return this.#positions.get(node) ?? 0;
  }

  /** Records that the node starts with an empty state. */
  begun(node: string): void {
    this.#positions.set(node, 0);
    this.#levels.set(node, FIRST_LEVEL);
  }

  levelOf(node: string): number {
    return this.#levels.get(node) ?? FIRST_LEVEL;
  }

  /**
   * The node's state learns of the cluster's level at this log index. A higher level may change the
   * state, so it counts as a command. Returns true if this node is the first at that level.
   */
  levelLearned(node: string, index: number, level: number): boolean {
    const before = this.levelOf(node);
    if (level < before) {
      this.#report(
        'level',
        `${node} fell from level ${before} to ${level} at entry ${index}`,
        node,
      );
    }
    if (level <= before) return false;
    this.#levels.set(node, level);
    const known = this.#rises.get(level);
    this.#rises.set(level, known ?? index);
    if (known !== undefined && known !== index) {
      const text = `${node} rose to level ${level} at entry ${index}, others at entry ${known}`;
      this.#report('level', text, node);
    } else if (index > 0) {
      this.applied(node, index, Uint8Array.of(level), NO_RESULT);
    }
    return known === undefined;
  }

  /**
   * Checks an applied command against what other nodes applied. Returns true if this node is the
   * first to apply it.
   */
  applied(node: string, index: number, command: Uint8Array, result: Uint8Array): boolean {
    const before = this.positionOf(node);
    this.#positions.set(node, index);
    const start = ((this.#commands.get(before)?.chain ?? 0) ^ index) >>> 0;
    const chain = crc32(result, crc32(command, start));
    const known = this.#commands.get(index);
    if (known === undefined) {
      this.#first(node, index, { chain, before });
      return true;
    }
    if (known.before !== before) {
      const text = `${node} applied entry ${index} after ${before}, others after ${known.before}`;
      this.#report('apply-order', text, node);
    } else if (known.chain !== chain) {
      const text = `entry ${index} had another result at ${node} than at other nodes`;
      this.#report('state-equal', text, node);
    }
    return false;
  }

  #first(node: string, index: number, command: AppliedCommand): void {
    const last = this.#order.at(-1) ?? 0;
    if (index <= last) {
      this.#report('apply-order', `${node} applied entry ${index}, which others skipped`, node);
    }
    this.#commands.set(index, command);
    this.#order.push(index);
  }

  /** The node restored the snapshot at this log index. */
  restored(node: string, index: number): void {
    this.restores.push({ node, index, atMs: this.#violations.nowMs });
    const order = this.#order;
    let low = 0;
    let high = order.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (order[middle]! <= index) low = middle + 1;
      else high = middle;
    }
    this.#positions.set(node, low === 0 ? 0 : order[low - 1]!);
    const levels = [...this.#rises].filter(([, from]) => from <= index).map(([level]) => level);
    this.#levels.set(node, Math.max(FIRST_LEVEL, ...levels));
  }

  /** Checks that all snapshots taken after the command at `position` have the same hash. */
  snapshot(node: string, position: number, hash: string): void {
    const known = this.#snapshots.get(position);
    if (known === undefined) this.#snapshots.set(position, hash);
    else if (known !== hash) {
      const text = `the state of ${node} after entry ${position} differs from that of others`;
      this.#report('state-equal', text, node);
    }
  }

  #report(check: string, message: string, node: string): void {
    this.#violations.report(check, message, [node]);
  }
}
