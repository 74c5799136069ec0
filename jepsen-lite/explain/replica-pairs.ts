/**
 * Finds out why replicas differ. Applies the commands of a run to pairs of new replicas that differ
 * in one circumstance each, and looks for the first command with a different result or state. The
 * use of an ambient input is a cause even if no pair differs, unless it is for logging.
 */
import type { AppliedCommand } from '../../src/node/index.ts';
import type { Kind } from './ambient/sources.ts';
import { USUAL, type AmbientValues, type Use } from './ambient/watched-call.ts';
import { resultIn, stateIn } from './contents.ts';
import { differencesOf, type Difference } from './differences.ts';
import { addUses, type ReplicaOrder, type ReplicaTrace } from './replica.ts';
import { isReordered } from './restore-remedy.ts';

/** Makes one replica; `isEarlier`: with the earlier version of the code. */
export type RunReplica = (order: ReplicaOrder, isEarlier?: boolean) => Promise<ReplicaTrace>;

export interface TwinOptions {
  readonly run: RunReplica;
  readonly commands: readonly AppliedCommand[];
  /** The newest version that the earlier code supports. */
  readonly earlierVersion?: number | undefined;
  /** Log indexes of snapshots that nodes restored in the run; the last one is tried. */
  readonly restoredAt: readonly number[];
  /** See `MachineTest.harmless`. */
  readonly harmless?: readonly string[] | undefined;
}

export type Circumstance =
  /** Nothing is different. */
  | { readonly type: 'none' }
  /** An ambient input is different. */
  | { readonly type: Kind }
  | { readonly type: 'version'; readonly earlier: number }
  /** The second replica restored a snapshot after this command; if absent, before each command. */
  | { readonly type: 'restore'; readonly after?: number };

export interface Cause {
  readonly circumstance: Circumstance;
  /** Undefined if the cause lies outside of commands. */
  readonly command: AppliedCommand | undefined;
  /** Empty if an ambient input was used, but the values that were tried changed nothing. */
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

const MOST_DIFFERENCES = 5;
const MOST_USES = 3;
/** The values to try instead of the usual ones. The extremes cross every deadline and threshold. */
const OTHER_VALUES: Readonly<Record<Kind, readonly Partial<AmbientValues>[]>> = {
  clock: [{ clock: 'other' }, { clock: 'past' }, { clock: 'future' }, { clock: 'present' }],
  chance: [{ chance: 'other' }, { chance: 'lowest' }, { chance: 'highest' }],
  environment: [{ isElsewhere: true }],
  locale: [{ isElsewhere: true }],
};

/** Returns the first circumstance that makes replicas differ. */
export async function findCause(options: TwinOptions): Promise<Cause | undefined> {
  if (options.commands.length === 0) return undefined;
  const cause = await new Twins(options).run();
  if (cause === undefined || cause.uses.length > 0) return cause;
  // The proxy of `Date` fails `value.constructor === Date`, so it may have made the difference.
  const run: RunReplica = (order, isEarlier) =>
    options.run({ ...order, keepsDate: true }, isEarlier);
  return await new Twins({ ...options, run }).run();
}

class Twins {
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
    const kinds = new Set([...this.#uses.values()].map(({ kind }) => kind));
    const pairs = [
      // Not every input can be faked, so a used input also explains a difference within an
      // identical pair.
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

  /** The uses that are violations regardless of their values. */
  get #breaches(): readonly Use[] {
    const { harmless = [] } = this.#options;
    const uses = [...this.#uses.values()];
    return uses.filter(({ name, isAside }) => !isAside && !harmless.includes(name));
  }

  #causeByUse(): Cause | undefined {
    const [first] = this.#breaches;
    if (first === undefined) return undefined;
    const circumstance = { type: first.kind };
    const command = this.#commands[first.command ?? -1];
    return { circumstance, command, differences: [], uses: this.#usesFor(circumstance) };
  }

  #usesFor({ type }: Circumstance): readonly Use[] {
    const uses = new Set([...this.#breaches, ...this.#uses.values()]);
    return [...uses].filter(({ kind }) => type === kind || type === 'none').slice(0, MOST_USES);
  }

  #ambient(type: Kind): readonly Pair[] {
    // An altered date or order nearly always has an effect, also where no real locale would.
    const usual = { ...USUAL, trusted: this.#options.harmless };
    return OTHER_VALUES[type].map((other) => this.#pair({ type }, { ...usual, ...other }));
  }

  /** Runs a replica of the newer code, whose commands begin after `begin` others. */
  async #run(order: ReplicaOrder, begin = 0): Promise<ReplicaTrace> {
    const trace = await this.#options.run(order);
    const placed = trace.uses.map((use) => {
      return use.command === undefined ? use : { ...use, command: begin + use.command };
    });
    addUses(this.#uses, placed);
    return trace;
  }

  #plain(order: Omit<ReplicaOrder, 'surroundings'>): Promise<ReplicaTrace> {
    return this.#run({ ...order, surroundings: USUAL });
  }

  #pair(
    circumstance: Circumstance,
    surroundings: ReplicaOrder['surroundings'],
    isRestarted = false,
  ): Pair {
    return {
      circumstance,
      begin: 0,
      end: this.#commands.length,
      second: (order) => this.#run({ ...order, surroundings, isRestarted }),
    };
  }

  /** Both versions have to agree as long as the earlier one is active. */
  #versions(): Pair[] {
    const { earlierVersion: earlier, run } = this.#options;
    if (earlier === undefined) return [];
    const newer = this.#commands.findIndex(({ context }) => (context.version ?? 1) > earlier);
    const end = newer === -1 ? this.#commands.length : newer;
    const second: Pair['second'] = (order) => run({ ...order, surroundings: USUAL }, true);
    return end === 0 ? [] : [{ circumstance: { type: 'version', earlier }, begin: 0, end, second }];
  }

  /**
   * The number of commands after which a replica starts from a snapshot: as a node did in the run,
   * or half of them. In its own process, it lacks whatever other replicas keep outside their state.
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
      second: (order) => this.#run({ ...order, snapshot, surroundings: USUAL }, begin),
    };
  }

  /** Replays ever fewer commands, until the last one is the first with a difference. */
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
      // The state may be too large to be hashed after each command.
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
      differences: [...ofResult, ...ofState].slice(0, MOST_DIFFERENCES),
      isReordered: isReordered(ofResult, ofState, [one.lastState, other.lastState]),
      uses: this.#usesFor(circumstance),
    };
  }
}

/**
 * The first number of commands after which the replicas certainly differ, and the last one before
 * it after which their states were equal.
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
