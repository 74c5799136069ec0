/**
 * One call of a user's state machine on a replica, and the ambient inputs that it uses. The clock
 * and the random numbers of a command are derived from its log index and the chosen
 * `AmbientValues`.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { callSite, type CallSite } from './call-site.ts';
import type { Fakes, Kind } from './sources.ts';

export interface AmbientValues {
  readonly clock: 'usual' | 'other' | 'past' | 'present' | 'future';
  /**
   * Which random numbers a replica gets. `lowest` and `highest` apply only to each command's first
   * number, so that retry loops still end.
   */
  readonly chance: 'usual' | 'other' | 'lowest' | 'highest';
  /** Whether the environment, the locale and the time zone are altered. */
  readonly isElsewhere: boolean;
  /** The names of locale and time zone inputs that are not altered even with `isElsewhere`. */
  readonly trusted?: readonly string[] | undefined;
}

export const USUAL: AmbientValues = { clock: 'usual', chance: 'usual', isElsewhere: false };

export type Phase =
  | 'apply'
  | 'migrate'
  | 'snapshot'
  | 'restore'
  | 'state'
  | 'constructor'
  | 'a module';

/** One use of an ambient input, such as the clock, by a state machine. */
export interface Use {
  readonly kind: Kind;
  /** The input's name, such as `Date.now()` or `process.env.MODE`. */
  readonly name: string;
  /** The description for messages, such as `apply calls Date.now() at jobs.js:12:9`. */
  readonly text: string;
  /** The position of the command among those of the replica; undefined outside of commands. */
  readonly command: number | undefined;
  /**
   * Whether the use seems to serve only logging or a temporary file. It is then reported only if it
   * changes a result or the state. A function of the runtime is no violation either, but a warning.
   */
  readonly isAside: boolean;
}

export interface Input {
  readonly kind: Kind;
  readonly name: string;
}

interface SeenUse extends Use {
  readonly value: unknown;
  isAside: boolean;
}

const HOUR_MS = 3_600_000;
/**
 * The start of each fake clock, and how far it advances per command and per reading. With the
 * `future` clock, the commands cover every hour and every day of the week.
 */
const CLOCKS = {
  usual: { fromMs: Date.UTC(2030, 0, 1), commandMs: 1_000, stepMs: 1 },
  other: { fromMs: Date.UTC(2030, 0, 2, 0, 0, 12, 346), commandMs: 1_000, stepMs: 1 },
  past: { fromMs: HOUR_MS, commandMs: 1_000, stepMs: 1 },
  future: { fromMs: Date.UTC(2999, 5, 15, 13), commandMs: 25 * HOUR_MS, stepMs: 1_000 * HOUR_MS },
} as const;
const { now: realNow } = Date;
/** Stack traces are expensive, so only the first uses of each input in a call are traced. */
const MAX_STACKS = 4;
const LOG_SWITCH = /^process\.env\.(\w*_)?(DEBUG|LOG|LOGGING|VERBOSE|TRACE|COLOR)(_\w*)?$/;
/** The call site of a use that has no frame on the stack. */
const NO_SITE: CallSite = {
  location: '',
  library: undefined,
  isInLogger: false,
  isInFirstState: false,
};

const calls = new AsyncLocalStorage<WatchedCall>();

/** Returns the state machine call in progress; undefined when any other code is running. */
export function currentCall(): WatchedCall | undefined {
  const call = calls.getStore();
  return call?.isListening === true ? call : undefined;
}

/** Disables `AsyncLocalStorage`, whose promise tracking slows down all other code. */
export function stopTracking(): void {
  calls.disable();
}

export class WatchedCall implements Fakes {
  readonly uses: SeenUse[] = [];
  /** Whether uses are recorded. False after the call, and while this class's own code runs. */
  isListening = true;
  readonly #phase: Phase;
  readonly #ambient: AmbientValues;
  readonly #index: number;
  readonly #command: number | undefined;
  readonly #stacks = new Map<string, number>();
  #readings = 0;
  #drawn = 0;

  constructor(phase: Phase, ambient: AmbientValues, command?: { index: number; at: number }) {
    this.#phase = phase;
    this.#ambient = ambient;
    this.#index = command?.index ?? 0;
    this.#command = command?.at;
  }

  /**
   * Whether the inputs are faked. Only commands get fakes: other calls may name files by the real
   * time or a random number.
   */
  get isFaked(): boolean {
    return this.#command !== undefined;
  }

  /**
   * Whether console output is dropped. It is during a replay, since the nodes have already printed
   * it.
   */
  get isMuted(): boolean {
    return this.#phase !== 'a module';
  }

  run<T>(work: () => T): T {
    return calls.run(this, work);
  }

  /** Runs the watcher's own code, during which uses are not recorded. */
  unheard<T>(work: () => T): T {
    this.isListening = false;
    try {
      return work();
    } finally {
      this.isListening = true;
    }
  }

  /**
   * Records a use, and returns the value that the state machine gets.
   * @param depth see `callSite`; `anywhere` counts the use whichever code has made it
   */
  used({ kind, name }: Input, value: unknown, depth: number | 'anywhere' = 0): unknown {
    const stacks = this.#stacks.get(kind + name) ?? 0;
    if (stacks === MAX_STACKS) return value;
    this.#stacks.set(kind + name, stacks + 1);
    const site = this.unheard(() =>
      depth === 'anywhere' ? (callSite(0) ?? NO_SITE) : callSite(depth),
    );
    if (site === undefined) return value;
    const phase = site.isInFirstState ? 'state' : this.#phase;
    // Ignore uses in a constructor: any value that it stores shows up as a difference between
    // snapshots.
    if (phase === 'constructor') return value;
    const isSwitch = LOG_SWITCH.test(name) || (name === 'process.env.NODE_ENV' && !!site.library);
    const isAside = site.isInLogger || isSwitch || name === 'os.tmpdir()' || kind === 'runtime';
    const text = useText(phase, name, site);
    this.uses.push({ kind, name, text, command: this.#command, isAside, value });
    const { isElsewhere, trusted = [] } = this.#ambient;
    const mayDiffer = kind === 'environment' || (kind === 'locale' && !trusted.includes(name));
    return this.isFaked && isElsewhere && mayDiffer ? altered(value) : value;
  }

  /** Marks earlier clock readings, and values that the log line contains, as used for logging. */
  logged(line: string): void {
    for (const use of this.uses) {
      const { kind, value } = use;
      const isPlain = typeof value === 'string' || typeof value === 'number';
      if (kind === 'clock' || kind === 'chance' || use.name.endsWith('Usage()')) use.isAside = true;
      else if (isPlain && line.includes(String(value))) use.isAside = true;
    }
  }

  now(): number {
    const { clock } = this.#ambient;
    if (clock === 'present') return realNow();
    const { fromMs, commandMs, stepMs } = CLOCKS[clock];
    return fromMs + this.#index * commandMs + this.#readings++ * stepMs;
  }

  /**
   * Returns a fake random number in [0, 1), determined by the command's log index, the count of
   * draws so far, and `AmbientValues.chance`.
   */
  random(): number {
    this.#drawn += 1;
    const { chance } = this.#ambient;
    if (this.#drawn === 1 && chance === 'lowest') return 0;
    if (this.#drawn === 1 && chance === 'highest') return 1 - Number.EPSILON;
    let hash = Math.imul(this.#index + 1, 0x9e3779b1) ^ Math.imul(this.#drawn, 0x85ebca6b);
    hash = Math.imul(hash ^ (hash >>> 15) ^ (chance === 'usual' ? 0 : 0x27d4eb2f), 0x2c1b3c6d);
    hash = Math.imul(hash ^ (hash >>> 13), 0x297a2d39);
    return ((hash ^ (hash >>> 16)) >>> 0) / 2 ** 32;
  }
}

function useText(phase: Phase, name: string, { location, library }: CallSite): string {
  const how = `${name.endsWith(')') ? 'calls' : 'reads'} ${name}`;
  const through = library === undefined ? '' : ` through ${library}`;
  return `${phase} ${how}${through}${location === '' ? '' : ` at ${location}`}`;
}

/** A different value that another node could plausibly have. */
function altered(value: unknown): unknown {
  if (typeof value === 'number') return value + 1;
  if (typeof value === 'string') return `${value}1`;
  return value ?? '1';
}
