/**
 * Finds out why replicas diverge. It replays a run's commands on pairs of new replicas that differ
 * in one circumstance each, and looks for the first command with a different result or state. Using
 * an ambient input, such as the clock, counts as a cause even if no pair differs, unless it is only
 * for logging.
 */
import type { AppliedCommand } from '../../src/node/index.ts';
import { USUAL, type AmbientValues, type Use } from './ambient/watched-call.ts';
import { resultIn, stateIn } from './contents.ts';
import { differencesOf, type Difference } from './differences.ts';
import { addUses, type ReplicaOrder, type ReplicaTrace } from './replica.ts';
import { isReordered } from './restore-remedy.ts';

/**
 * Replays commands on one new replica, with the earlier version of the code if `isEarlier` is set.
 */
export type RunReplica = (order: ReplicaOrder, isEarlier?: boolean) => Promise<ReplicaTrace>;

export interface TwinOptions {
  readonly run: RunReplica;
  readonly commands: readonly AppliedCommand[];
  /** The newest version that the earlier code supports. */
  readonly earlierVersion?: number | undefined;
  /** Log indexes of snapshots that nodes restored in the run; the last one is tried. */
  readonly restoredAt: readonly number[];
  /** The ambient inputs that the user declared harmless; see `MachineTest.harmless`. */
  readonly harmless?: readonly string[] | undefined;
}

/** The ambient inputs that a replay can vary. It has no other runtime. */
type Kind = Exclude<Use['kind'], 'runtime'>;
type VariedUse = Use & { readonly kind: Kind };

export type Circumstance =
  /** Both replicas run under the same conditions. */
  | { readonly type: 'none' }
  /** The replicas get different values of one kind of ambient input, such as the clock. */
  | { readonly type: Kind }
  | { readonly type: 'version'; readonly earlier: number }
  /**
   * The second replica is restored from a snapshot: after log index `after`, or before each command
   * if that is absent.
   */
  | { readonly type: 'restore'; readonly after?: number };

export interface Cause {
  readonly circumstance: Circumstance;
  /** The first command that differs; undefined if the cause lies outside of commands. */
  readonly command: AppliedCommand | undefined;
  /**
   * How the results and states differ. Empty if an ambient input was used, but the values tried
   * changed nothing.
   */
  readonly differences: readonly Difference[];
  /** Whether the replicas seem to have iterated over the same entries in a different order. */
  readonly isReordered?: boolean;
  /** The ambient inputs that may be to blame. */
  readonly uses: readonly Use[];
}

/** Two replicas that differ in one circumstance. The second skips the first `begin` commands. */
interface Pair {
  readonly circumstance: Circumstance;
  readonly begin: number;
  readonly end: number;
  readonly second: (order: Pick<ReplicaOrder, 'commands' | 'from'>) => Promise<ReplicaTrace>;
}

const MAX_DIFFERENCES = 5;
const MAX_USES = 3;
/**
 * For each kind of ambient input, the values to try instead of the usual ones. The extreme ones
 * cross any deadline or threshold in the user's code.
 */
const OTHER_VALUES: Readonly<Record<Kind, readonly Partial<AmbientValues>[]>> = {
  clock: [{ clock: 'other' }, { clock: 'past' }, { clock: 'future' }, { clock: 'present' }],
  chance: [{ chance: 'other' }, { chance: 'lowest' }, { chance: 'highest' }],
  environment: [{ isElsewhere: true }],
  locale: [{ isElsewhere: true }],
};

/** Returns the first circumstance that makes replicas differ. */
export async function findCause(options: TwinOptions): Promise<Cause | undefined> {
  if (options.commands.length === 0) return undefined;
  const cause = await new ReplicaPair(options).run();
  if (cause === undefined || cause.uses.length > 0) return cause;
  // The proxy for `Date` breaks `value.constructor === Date`, and may itself have caused the
  // difference. Repeat without it.
  const run: RunReplica = (order, isEarlier) =>
    options.run({ ...order, keepsDate: true }, isEarlier);
  return await new ReplicaPair({ ...options, run }).run();
}

class ReplicaPair {
  readonly #options: TwinOptions;
  readonly #commands: readonly AppliedCommand[];
  readonly #uses = new Map<string, Use>();

  constructor(options: TwinOptions) {
    this.#options = options;
    this.#commands = options.commands;
  }

  async run(): Promise<Cause | undefined> {
    const restart = this.#restart();
    const plain = await this.#plain({ commands: this.#commands, kept: restart });
    const [first] = this.#breaches;
    const kinds = new Set(this.#varied.map(({ kind }) => kind));
    const pairs = [
      // Compare two identical replicas only if no input was used. Not every input can be faked, so
      // a used one could make even those differ.
      ...(first === undefined ? [this.#pair({ type: 'none' }, USUAL)] : this.#ambient(first.kind)),
      ...[...kinds].filter((kind) => kind !== first?.kind).flatMap((kind) => this.#ambient(kind)),
      ...this.#versions(),
      this.#pair({ type: 'restore' }, USUAL, true),
      ...(plain.kept === undefined ? [] : [this.#restoredAfter(restart, plain.kept)]),
    ];
    for (const pair of pairs) {
      const cause = await this.#causeOf(plain, pair);
      if (cause === undefined) continue;
      const [breach] = this.#breaches;
      const isExplained = breach === undefined || breach.kind === pair.circumstance.type;
      return isExplained ? cause : this.#causeByUse();
    }
    return this.#causeByUse();
  }

  get #varied(): readonly VariedUse[] {
    return [...this.#uses.values()].filter((use): use is VariedUse => use.kind !== 'runtime');
  }

  /** The uses of ambient inputs that are violations even if no replica differs. */
  get #breaches(): readonly VariedUse[] {
    const { harmless = [] } = this.#options;
    return this.#varied.filter(({ name, isAside }) => !isAside && !harmless.includes(name));
  }

  #causeByUse(): Cause | undefined {
    const [first] = this.#breaches;
    if (first === undefined) return undefined;
    const circumstance = { type: first.kind };
    const command = this.#commands[first.command ?? -1];
    return { circumstance, command, differences: [], uses: this.#usesFor(circumstance) };
  }

  #usesFor({ type }: Circumstance): readonly Use[] {
    const uses = new Set([...this.#breaches, ...this.#varied]);
    return [...uses].filter(({ kind }) => type === kind || type === 'none').slice(0, MAX_USES);
  }

  #ambient(type: Kind): readonly Pair[] {
    // Leave harmless locale inputs unaltered: the altered value nearly always has an effect, even
    // where no real locale would.
    const usual = { ...USUAL, trusted: this.#options.harmless };
    return OTHER_VALUES[type].map((other) => this.#pair({ type }, { ...usual, ...other }));
  }

  /**
   * Runs a replica of the newer code, and records its uses. `begin` is the number of commands that
   * it skips.
   */
  async #run(order: ReplicaOrder, begin = 0): Promise<ReplicaTrace> {
    const trace = await this.#options.run(order);
    const placed = trace.uses.map((use) => {
      return use.command === undefined ? use : { ...use, command: begin + use.command };
    });
    addUses(this.#uses, placed);
    return trace;
  }

  #plain(order: Omit<ReplicaOrder, 'ambient'>): Promise<ReplicaTrace> {
    return this.#run({ ...order, ambient: USUAL });
  }

  #pair(circumstance: Circumstance, ambient: ReplicaOrder['ambient'], isRestarted = false): Pair {
    return {
      circumstance,
      begin: 0,
      end: this.#commands.length,
      second: (order) => this.#run({ ...order, ambient, isRestarted }),
    };
  }

  /**
   * Pairs the newer code with the earlier code, which must agree while the earlier version is
   * active.
   */
  #versions(): Pair[] {
    const { earlierVersion: earlier, run } = this.#options;
    if (earlier === undefined) return [];
    const newer = this.#commands.findIndex(({ context }) => (context.version ?? 1) > earlier);
    const end = newer === -1 ? this.#commands.length : newer;
    const second: Pair['second'] = (order) => run({ ...order, ambient: USUAL }, true);
    return end === 0 ? [] : [{ circumstance: { type: 'version', earlier }, begin: 0, end, second }];
  }

  /**
   * Returns after how many commands to restore a new replica from a snapshot: where a node did in
   * the run, or else halfway. That replica lacks any variables that the machine keeps outside its
   * state.
   */
  #restart(): number {
    const commands = this.#commands;
    const index = this.#options.restoredAt.at(-1) ?? 0;
    const inRun = commands.findIndex(({ context }) => context.index > index);
    return inRun > 0 ? inRun : Math.ceil(commands.length / 2);
  }

  #restoredAfter(begin: number, snapshot: Uint8Array): Pair {
    const after = this.#commands[begin - 1]!.context.index;
    return {
      circumstance: { type: 'restore', after },
      begin,
      end: this.#commands.length,
      second: (order) => this.#run({ ...order, snapshot, ambient: USUAL }, begin),
    };
  }

  /** Finds the first command at which the pair differs, by replaying ever shorter prefixes. */
  async #causeOf(plain: ReplicaTrace, pair: Pair): Promise<Cause | undefined> {
    const { begin, second } = pair;
    let [first, end, from, width] = [plain, pair.end, begin, Infinity];
    for (;;) {
      const commands = this.#commands.slice(begin, end);
      const other = await second({ commands, from: from - begin });
      const found = firstDifference(first, other, begin);
      if (found === undefined) return undefined;
      const before = width;
      width = found.end - found.equal;
      const isLast = found.end === end && found.end === first.results.length;
      // Also stop when the range no longer narrows: a large state is not hashed after each command.
      if (isLast && (width <= 1 || width >= before)) {
        return await this.#described(pair, end, first, other);
      }
      end = found.end;
      from = found.equal;
      first = await this.#plain({ commands: this.#commands.slice(0, end), from });
    }
  }

  async #described(
    { circumstance, begin }: Pair,
    end: number,
    one: ReplicaTrace,
    other: ReplicaTrace,
  ): Promise<Cause> {
    const command = end === begin ? undefined : this.#commands[end - 1]!;
    const results = [one, other].map(({ lastResult: bytes }) => ({
      bytes,
      value: resultIn(bytes),
    }));
    const states = await Promise.all(
      [one, other].map(async ({ lastState: bytes }) => ({ bytes, value: await stateIn(bytes) })),
    );
    const ofResult =
      command === undefined ? [] : [...differencesOf('result', results[0]!, results[1]!)];
    const ofState = [...differencesOf('state', states[0]!, states[1]!)];
    return {
      circumstance,
      command,
      differences: [...ofResult, ...ofState].slice(0, MAX_DIFFERENCES),
      isReordered: isReordered(ofResult, ofState, [one.lastState, other.lastState]),
      uses: this.#usesFor(circumstance),
    };
  }
}

/**
 * Brackets the first difference: the replicas differ after `end` commands, and were last seen equal
 * after `equal` commands.
 */
function firstDifference(
  first: ReplicaTrace,
  second: ReplicaTrace,
  begin: number,
): { readonly equal: number; readonly end: number } | undefined {
  const result = second.results.findIndex((hash, i) => hash !== first.results[begin + i]);
  const last = result === -1 ? Infinity : begin + result + 1;
  let equal = begin;
  for (const [done, hash] of second.states) {
    const known = first.states.get(begin + done);
    if (known === undefined || begin + done > last) continue;
    if (known !== hash) return { equal: Math.min(equal, begin + done), end: begin + done };
    equal = begin + done;
  }
  return last === Infinity ? undefined : { equal: Math.min(equal, last - 1), end: last };
}
