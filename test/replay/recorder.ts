/**
 * Writes the entries of one section. Each is applied at once by the recording build, so a scenario
 * can use its result, and can search for the exact value at which a command is rejected.
 */
import assert from 'node:assert/strict';
import { ByteWriter, FIRST_LEVEL } from '../../src/base/index.ts';
import {
  BARE_HEADER,
  decodeCommand,
  encodeCommand,
  levelForCommand,
  type CommandHeader,
  type RegistryCommand,
  type RegistryLimits,
  type RegistryResult,
  type SessionId,
} from '../../src/registry/index.ts';
import { INITIAL_LIMITS } from '../../src/registry/schema/cluster-limits.ts';
import { versionOfLevel } from '../../src/registry/schema/codec/format.ts';
import { openSession } from './commands.ts';
import { resultOf } from './differences.ts';
import { toText, type Entry, type RecordedEntry, type Subject } from './log-file.ts';
import { Replica, THREW, type Program } from './replica.ts';

/** A script that writes one section of each level's log. */
export interface Scenario {
  readonly name: string;
  /** The first level whose log has the section. */
  readonly since: number;
  /** The registry by default. */
  readonly subject?: Subject;
  /** The section begins at the first level, and raises the level itself. */
  readonly rises?: true;
  write(log: Recorder): void | Promise<void>;
}

type ResultOf<Type> = Extract<RegistryResult, { type: Type }>;
/** The header of a command. A session id stands for a header without a sequence number. */
export type Sender = Partial<CommandHeader> | SessionId;
/** Writes entries that depend on a number, and returns on which side of an edge it lies. */
type Attempt = (log: Recorder, value: number) => boolean;

const ENTRIES_PER_CHECKPOINT = 12;
/** A memory limit that no scenario reaches. */
export const PLENTY = 100_000_000;

export class Recorder {
  level: number = FIRST_LEVEL;
  /** Cluster time in ms of the next entry. */
  time = 1000;
  term = 1;
  readonly entries: RecordedEntry[] = [];
  readonly #program: Program;
  readonly #replica: Replica;
  #limits = INITIAL_LIMITS;
  #sinceCheckpoint = 0;
  #hasCheckpoints = true;

  constructor(program: Program) {
    this.#program = program;
    this.#replica = new Replica(program);
  }

  /** The level of the log that is being recorded. */
  get highestLevel(): number {
    return this.#program.level;
  }

  /** The index of the next entry. */
  get index(): number {
    return this.entries.length + 1;
  }

  #append(content: Omit<Entry, 'index' | 'term' | 'time'>): string | undefined {
    const entry = { index: this.index, term: this.term, time: this.time, ...content };
    this.entries.push(entry);
    const result = this.#replica.apply(entry);
    if (++this.#sinceCheckpoint >= ENTRIES_PER_CHECKPOINT) this.checkpoint();
    return result;
  }

  /** Makes the last entry a checkpoint. Its hash is computed once the section is complete. */
  checkpoint(): void {
    if (!this.#hasCheckpoints) return;
    this.entries.push({ ...this.entries.pop()!, snapshot: '' });
    this.#sinceCheckpoint = 0;
  }

  /** Writes entries with only one checkpoint, at their end. */
  withoutCheckpoints(write: () => void): void {
    this.#hasCheckpoints = false;
    write();
    this.#hasCheckpoints = true;
    this.checkpoint();
  }

  raise(level: number): void {
    this.level = level;
    this.#append({ level });
  }

  /** Writes a leader's note that its wall clock shows `date`. */
  note(date: number): void {
    this.#append({ note: toText(new ByteWriter().varint(date - this.time).finish()) });
  }

  /** Goes on as a cluster that was recovered from this state. Resolves to its hold in ms. */
  async recover(): Promise<number> {
    const { seed, holdMs } = await this.#replica.seed(this.index);
    this.#append({ seed: toText(seed) });
    this.checkpoint();
    return holdMs;
  }

  /** Writes a command as it is. For `skip` see `Entry`. */
  raw(bytes: Uint8Array, skip?: string): RegistryResult | undefined {
    const command = toText(bytes);
    const result = this.#append({ command, ...(skip !== undefined && { skip }) })!;
    if (this.#program.subject === 'machine') return undefined;
    assert.ok(!result.startsWith(THREW), result);
    return resultOf(command, result);
  }

  /**
   * Encodes a command. One of a later level gets the format version of the current level, since
   * nodes admit it to the log only in that form. All releases must then reject it alike.
   */
  encode(command: RegistryCommand, sender: Sender = {}): Uint8Array {
    const header = typeof sender === 'number' ? { session: sender } : sender;
    const bytes = encodeCommand({ ...BARE_HEADER, node: 'a', ...header }, command).slice();
    if (levelForCommand(bytes) > this.level) bytes[0] = versionOfLevel(this.level);
    return bytes;
  }

  /** Whether the current level has this command. */
  has(command: RegistryCommand): boolean {
    return levelForCommand(encodeCommand(BARE_HEADER, command)) <= this.level;
  }

  send(command: RegistryCommand, sender?: Sender): RegistryResult | undefined {
    return this.raw(this.encode(command, sender));
  }

  /** Runs a query, which is no entry of the log. */
  query(bytes: Uint8Array): Uint8Array {
    return this.#replica.machine.query(bytes);
  }

  /** Sends each command, whatever its result. */
  each(commands: readonly RegistryCommand[], sender?: Sender): void {
    for (const command of commands) this.send(command, sender);
  }

  accepts(command: RegistryCommand, sender?: Sender): boolean {
    return this.send(command, sender)?.type !== 'error';
  }

  /** Sends a command whose result must have the given type. */
  expect<Type extends RegistryResult['type']>(
    type: Type,
    command: RegistryCommand,
    sender?: Sender,
  ): ResultOf<Type> {
    const result = this.send(command, sender);
    assert.equal(result?.type, type, `${command.type}: ${JSON.stringify(result)}`);
    return result as ResultOf<Type>;
  }

  session(sender?: Sender): SessionId {
    return this.expect('session', openSession(), sender).session;
  }

  /** Lets time pass, and writes a `tick`. */
  tick(afterMs = 0): ResultOf<'done'> {
    this.time += afterMs;
    return this.expect('done', { type: 'tick' });
  }

  limits(some: Partial<RegistryLimits>): void {
    this.#limits = { ...this.#limits, ...some };
    this.expect('done', { type: 'setLimits', limits: this.#limits });
  }

  memory(heapBytes: number, totalBytes: number = PLENTY): void {
    this.expect('done', { type: 'setMemoryLimit', limit: { heapBytes, totalBytes } });
  }

  /** Writes the digests and the plans of schedules that the recording build proposes as leader. */
  lead(): void {
    const leader = this.#replica.machine.leaderSide!;
    this.time += 250;
    leader.elected(this.time);
    for (let round = 0; round < 6; round++) {
      const bytes = leader.due(this.time, { isAgreed: false, level: this.level });
      const type = bytes && decodeCommand(bytes).command.type;
      if (type === 'checkMachines' || type === 'planSchedules') this.raw(bytes!.slice());
    }
    leader.deposed();
  }

  /**
   * Writes an attempt on both sides of its edge: with the last value that gives false, then with
   * the first that gives true. It must give false for `from`, and true for `to`.
   */
  edge(from: number, to: number, attempt: Attempt): void {
    assert.equal(attempt(this, this.#search(from, to, attempt)[0]), false);
    // The first attempt may have changed the state, and with it the edge.
    assert.equal(attempt(this, this.#search(from, to, attempt)[1]), true);
  }

  /** Sends a command with a limit just too low for it, and just high enough. */
  limitEdge(name: keyof RegistryLimits, command: RegistryCommand, sender?: Sender): void {
    const before = this.#limits[name];
    const lowest = name === 'maxSessionTtlMs' ? this.#limits.minSessionTtlMs : 1;
    this.edge(lowest, before, (log, value) => {
      log.limits({ [name]: value });
      return log.accepts(command, sender);
    });
    this.limits({ [name]: before });
  }

  /** Like `limitEdge`, for the heap of the memory limit. */
  memoryEdge(command: RegistryCommand, sender?: Sender): void {
    this.edge(1, PLENTY, (log, value) => {
      log.memory(value);
      return log.accepts(command, sender);
    });
    this.memory(PLENTY);
  }

  #search(from: number, to: number, attempt: Attempt): [number, number] {
    let [no, yes] = [from, to];
    while (Math.abs(yes - no) > 1) {
      const middle = Math.floor((no + yes) / 2);
      if (attempt(this.#copy(), middle)) yes = middle;
      else no = middle;
    }
    return [no, yes];
  }

  #copy(): Recorder {
    const copy = new Recorder(this.#program);
    for (const entry of this.entries) {
      copy.entries.push(entry);
      copy.#replica.apply(entry);
    }
    copy.#limits = this.#limits;
    return Object.assign(copy, { level: this.level, time: this.time, term: this.term });
  }
}
