/** Lets a follower find out from its own log that a forwarded command will never be applied. */
import { crc32 } from '../../base/index.ts';
import type { Entry } from '../../raft/index.ts';

/** Only this many bytes at each end of a command are hashed, so that long ones cost no more. */
const HASHED_BYTES = 128;

/** Hashes a command. Equal commands have equal fingerprints; different commands rarely collide. */
function fingerprintOf(command: Uint8Array): number {
  const { length } = command;
  if (length <= 2 * HASHED_BYTES) return crc32(command);
  return crc32(command, length - HASHED_BYTES, length, crc32(command, 0, HASHED_BYTES, length));
}

/**
 * Fingerprints of the entries that were committed while forwarded commands waited. The entries
 * themselves leave memory once they are applied. This relies on leaders appending the bytes of a
 * forwarded command unchanged, as one entry.
 */
export class CommittedCommands {
  #fingerprints: number[] = [];
  /** The index of the entry before the first fingerprint. Earlier entries are unknown. */
  #startsAfter = 0;

  /** Records the next committed entries. After a gap, the entries before it are unknown. */
  add(entries: readonly Entry[]): void {
    const after = entries[0]!.index - 1;
    if (after !== this.#startsAfter + this.#fingerprints.length) this.restartAfter(after);
    for (const { data } of entries) this.#fingerprints.push(fingerprintOf(data));
  }

  restartAfter(index: number): void {
    this.#fingerprints.length = 0;
    this.#startsAfter = index;
  }

  dropThrough(index: number): void {
    const count = Math.min(index - this.#startsAfter, this.#fingerprints.length);
    if (count <= 0) return;
    this.#fingerprints = this.#fingerprints.slice(count);
    this.#startsAfter += count;
  }

  /** Returns a test of whether a command may be among the committed entries after an index. */
  search(): (command: Uint8Array, after: number) => boolean {
    const start = this.#startsAfter;
    const lastIndexes = new Map(this.#fingerprints.map((one, i) => [one, start + 1 + i]));
    return (command, after) =>
      after < start || (lastIndexes.get(fingerprintOf(command)) ?? 0) > after;
  }
}
