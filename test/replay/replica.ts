/** Applies recorded entries to the state machine of a build, as a node does. */
import { createHash } from 'node:crypto';
import { messageOf } from '../../src/base/index.ts';
import type { ApplyContext, StateMachine } from '../../src/node/index.ts';
import type { HostedMachine, RegistryStateMachine } from '../../src/registry/index.ts';
import type { Build } from './builds.ts';
import { toBytes, toText, type Entry, type Subject } from './log-file.ts';
import type { Outcome, Section } from './log-file.ts';
import { CODED, MACHINE, MIGRATING, scriptedMachine } from './scripted-machine.ts';

/** What a replica is started with. `level` is the highest level of its log. */
export interface Program {
  readonly build: Build;
  readonly level: number;
  readonly subject: Subject;
}

/** Begins the result of a command that threw. Only a machine in the registry's place may throw. */
export const THREW = 'threw: ';
const SNAPSHOT_CONTEXT = { version: 1 };

export class Replica {
  readonly machine: StateMachine;
  readonly #program: Program;
  readonly #registry: RegistryStateMachine | undefined;
  #level: Entry | undefined;

  constructor(program: Program) {
    this.#program = program;
    const { build, level, subject } = program;
    if (subject === 'machine') {
      this.machine = scriptedMachine(build, level, MACHINE).create();
      return;
    }
    const machines = new Map<string, HostedMachine>();
    const names = [...(level >= 3 ? [MACHINE, MIGRATING] : []), ...(level >= 4 ? [CODED] : [])];
    for (const name of names) {
      machines.set(name, scriptedMachine(build, level, name).guest() as HostedMachine);
    }
    const jobs = level >= 5 && { jobs: new build.JobsMachine() };
    this.#registry = new build.RegistryStateMachine({ machines, ...jobs });
    this.machine = this.#registry;
  }

  /** Applies an entry, and returns its result if it is a command. */
  apply(entry: Entry): string | undefined {
    const { command, level, note, seed, time } = entry;
    if (seed !== undefined) this.#beginWith(toBytes(seed));
    if (note !== undefined) this.#readNote(toBytes(note), time);
    if (level !== undefined) {
      this.#level = entry;
      this.machine.levelRaised?.(level, contextOf(entry));
    }
    if (command === undefined) return undefined;
    try {
      return toText(this.machine.apply(toBytes(command), contextOf(entry)));
    } catch (error) {
      return THREW + toText(Buffer.from(messageOf(error)));
    }
  }

  #readNote(note: Uint8Array, time: number): void {
    new this.#program.build.WallClock(() => 0, this.#registry!).read(note, time);
  }

  #beginWith(seed: Uint8Array): void {
    const restorer = this.#registry!.restorer();
    restorer.push(seed);
    restorer.finish();
  }

  snapshot(): Promise<Buffer> {
    return concatenated(this.machine.snapshot(SNAPSHOT_CONTEXT));
  }

  /** Returns the seed that a survivor makes of this state, and the length of its hold. */
  async seed(index: number): Promise<{ seed: Buffer; holdMs: number }> {
    const survivor = (await this.restored(await this.snapshot())).#registry!;
    const { holdMs } = survivor.beginHold();
    return { seed: await concatenated(survivor.intoSeed(index)), holdMs };
  }

  /** Starts another replica from a snapshot of this one. */
  async restored(snapshot: Uint8Array): Promise<Replica> {
    const replica = new Replica(this.#program);
    await replica.machine.restore(oneChunk(snapshot), SNAPSHOT_CONTEXT);
    // A node announces the level again after a restore.
    if (this.#level !== undefined) replica.apply(this.#level);
    return replica;
  }
}

function contextOf({ index, term, time, skip }: Entry): ApplyContext {
  if (skip === undefined) return { index, term, time };
  const begin = (part: number | string): string | undefined =>
    String(part).startsWith(skip) ? `${index}.${part}` : undefined;
  return { index, term, time, parts: { begin } };
}

async function concatenated(source: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of source) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}

async function* oneChunk(chunk: Uint8Array): AsyncGenerator<Uint8Array> {
  yield chunk;
}

/** With `restoring`, a new replica continues from the snapshot of each checkpoint. */
export type Mode = 'continuous' | 'restoring';

/** Applies a section to an empty state, and returns the outcome of each entry. */
export async function replay(
  build: Build,
  level: number,
  { subject, entries }: Section,
  mode: Mode,
): Promise<Outcome[]> {
  let replica = new Replica({ build, level, subject });
  const outcomes: Outcome[] = [];
  for (const entry of entries) {
    const result = replica.apply(entry);
    const outcome = result === undefined ? {} : { result };
    if (entry.snapshot === undefined) {
      outcomes.push(outcome);
      continue;
    }
    const bytes = await replica.snapshot();
    const snapshot = createHash('sha256').update(bytes).digest('hex').slice(0, 16);
    outcomes.push({ ...outcome, snapshot });
    if (mode === 'restoring') replica = await replica.restored(bytes);
  }
  return outcomes;
}
