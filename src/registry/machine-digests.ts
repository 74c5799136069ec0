/**
 * Detects when a machine on this replica applies a log entry differently than it did on the leader.
 * That happens after an edit of `apply` without a new version, or if `apply` is not deterministic.
 *
 * Each replica records a digest of what the machine did in each entry. The leader appends its
 * digests to the log, and every replica compares them with its own, also when it replays its log. A
 * mismatch does not change the replicated state, so it cannot stop a cluster.
 */
import { supports } from '../base/index.ts';
import type { ByteString } from './schema/basics.ts';
import type { EntryDigests } from './schema/machine-types.ts';

/** The most digests per machine that await comparison. At this limit the older half is dropped. */
const MAX_UNCHECKED = 100_000;
/** The name under which `diverged` lists the registry, once its revisions may differ. */
export const REGISTRY: ByteString = '';

interface Unchecked {
  readonly indexes: number[];
  readonly digests: number[];
}

export class MachineDigests {
  readonly #unchecked = new Map<ByteString, Unchecked>();
  /** For each diverged machine, the first log index that differed. Stored in snapshots. */
  diverged: ReadonlyMap<ByteString, number> = new Map();
  /** For each diverged machine, the leader's version of Node.js and this node's, if known. */
  readonly runtimes: Map<ByteString, readonly (number | undefined)[]> = new Map();
  /** What stops this node if the migration at that log index, which it lacks, has succeeded. */
  readonly lacked: Map<number, Error> = new Map();
  /** The log index of the last noted command, until the next commit of the store. */
  #openIndex = 0;

  /** Mixes a command's digest into the digest of its log entry. */
  note(machine: ByteString, index: number, digest: number, level: number): void {
    const flag = supports(level, 'netDigests') ? 1 : 0;
    this.#openIndex = flag * index;
    let own = this.#unchecked.get(machine);
    if (own === undefined) this.#unchecked.set(machine, (own = { indexes: [], digests: [] }));
    const { indexes, digests } = own;
    const last = indexes.length - 1;
    if (last >= 0 && indexes[last] === index) {
      digests[last] = (Math.imul(digests[last]!, 31) + (digest << flag)) | 0;
      return;
    }
    if (indexes.length >= MAX_UNCHECKED) forget(own, MAX_UNCHECKED / 2);
    indexes.push(index);
    digests.push(digest << flag);
  }

  /** From level 5 on, the lowest bit of a digest says whether its command made a revision. */
  committed(index: number, isRevision: boolean): void {
    const isFlagged = isRevision && index === this.#openIndex;
    this.#openIndex = 0;
    if (!isFlagged) return;
    for (const { indexes, digests } of this.#unchecked.values()) {
      if (indexes.at(-1) === index) digests[digests.length - 1]! |= 1;
    }
  }

  /** The digests that are not in the log yet, for at most `limit` entries. */
  unchecked(limit: number): readonly EntryDigests[] {
    const all: EntryDigests[] = [];
    let left = limit;
    for (const [machine, own] of this.#unchecked) {
      const indexes = own.indexes.slice(0, left);
      if (indexes.length === 0 || this.diverged.has(machine)) continue;
      all.push({ machine, indexes, digests: own.digests.slice(0, left) });
      left -= indexes.length;
    }
    return all.toSorted((a, b) => (a.machine < b.machine ? -1 : 1));
  }

  replaceUnchecked(all: readonly EntryDigests[]): void {
    this.#unchecked.clear();
    for (const { machine, indexes, digests } of all) {
      this.#unchecked.set(machine, { indexes: [...indexes], digests: [...digests] });
    }
  }

  /**
   * Compares the leader's digests with this replica's, and adds to `diverged` if they differ.
   * Entries that this replica got through a snapshot have no digest, and are skipped.
   */
  check({ machine, indexes, digests }: EntryDigests, level: number): void {
    const own = this.#unchecked.get(machine);
    if (own === undefined) return;
    let at = 0;
    for (const [i, index] of indexes.entries()) {
      while (at < own.indexes.length && own.indexes[at]! < index) at++;
      if (own.indexes[at] !== index || own.digests[at++] === digests[i]) continue;
      if (this.lacked.has(index)) throw this.lacked.get(index)!;
      this.mark(machine, index);
      const flag = (own.digests[at - 1]! | digests[i]!) & Number(supports(level, 'netDigests'));
      if (flag === 1) this.mark(REGISTRY, this.diverged.get(machine)!);
    }
    forget(own, at);
  }

  mark(name: ByteString, index: number): void {
    if (!this.diverged.has(name)) this.diverged = new Map(this.diverged).set(name, index);
  }

  /** Clears a divergence, when the current state is accepted or the machine is dropped. */
  reset(machine: ByteString): void {
    this.#unchecked.delete(machine);
    if (!this.diverged.has(machine)) return;
    this.diverged = new Map(Array.from(this.diverged).filter(([name]) => name !== machine));
  }

  /** The message for a diverged machine: what happened, the likely causes, and how to recover. */
  describe(machine: ByteString, level: number): string {
    const index = this.diverged.get(machine)!;
    if (this.lacked.has(index) || machine === REGISTRY) {
      const why = this.lacked.has(index)
        ? 'lacks the migration of a state machine'
        : 'has a state machine that diverged from the leader';
      const what = 'so it serves neither keys nor locks: revisions and fencing tokens may differ';
      const runbook = 'docs/operators/runbooks/diverged-machine.md';
      return `this node ${why} at log index ${index}, ${what}. See ${runbook}`;
    }
    const [leaders, own] = this.runtimes.get(machine) ?? [];
    const cause =
      leaders !== undefined && leaders !== own
        ? `the leader ran Node.js ${leaders} and this one runs Node.js ${own}, which changes the ` +
          'results of functions such as `Math.pow`'
        : '`apply` depends on a clock, on randomness or on the version of Node.js';
    const repair = supports(level, 'freshSnapshots')
      ? "this node fetches the leader's state, whose results clients have received"
      : 'restart this node with an empty data directory (keep the old one)';
    return (
      `state machine ${machine} diverged from the leader at log index ${index}, so this node ` +
      `does not serve it. Likely causes: ${cause}; or \`apply\` was changed without a new ` +
      '`version`. Give all nodes the same deterministic code and the same Node.js, and give the ' +
      `change a \`version\`. If another node serves the machine, ${repair}. If none does, ` +
      'restart with the earlier code and Node.js, or keep the new results: if all nodes have the ' +
      `same state, run \`holdfast machine accept ${machine}\`, or start the program once with ` +
      '`await node.machine(definition).accept()` before its other calls'
    );
  }
}

function forget({ indexes, digests }: Unchecked, count: number): void {
  indexes.splice(0, count);
  digests.splice(0, count);
}
