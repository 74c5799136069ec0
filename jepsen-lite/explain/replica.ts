/** A replica outside of any cluster, which replays the commands of a run. */
import { createHash } from 'node:crypto';
import { isBytes, messageOf } from '../../src/base/index.ts';
import type { AppliedCommand, StateMachine } from '../../src/node/index.ts';
import { knownVersion } from '../../src/node/runtime/machine-version.ts';
import { beginSnapshot } from '../../src/node/snapshots/snapshot-stream.ts';
import { watchImportedNumbers, whileDateIsPatched, whilePatched } from './ambient/patches.ts';
import { WatchedCall, type Phase, type AmbientValues, type Use } from './ambient/watched-call.ts';
import { oneChunk } from './contents.ts';
import { isMigration } from './hosted-replica.ts';

export interface ReplicaOrder {
  /** The snapshot to start from; undefined for an empty state. */
  readonly snapshot?: Uint8Array | undefined;
  readonly commands: readonly AppliedCommand[];
  readonly ambient: AmbientValues;
  /** The number of commands after which hashing of the state begins. */
  readonly from?: number;
  /** The number of commands after which to take the snapshot that `ReplicaTrace.kept` returns. */
  readonly kept?: number;
  /**
   * Whether to restore from a snapshot before each command, or less often if the state is large.
   */
  readonly isRestarted?: boolean;
  /** Whether to leave the `Date` constructor unpatched, so that its uses are not recorded. */
  readonly keepsDate?: boolean;
}

export interface ReplicaTrace {
  /** A hash of each result. */
  readonly results: readonly string[];
  /**
   * Hashes of the state, by the number of commands before it. A large state is hashed rarely, but
   * always at the beginning and at the end.
   */
  readonly states: ReadonlyMap<number, string>;
  /** The snapshot taken after `ReplicaOrder.kept` commands. */
  readonly kept: Uint8Array | undefined;
  readonly lastResult: Uint8Array;
  readonly lastState: Uint8Array;
  /** The ambient inputs that the machine used, once for each call site. */
  readonly uses: readonly Use[];
}

/**
 * The approximate budget of snapshot bytes for one replay. It limits how often the state is hashed.
 */
const MAX_BYTES = 2 * 1024 * 1024;

export async function runReplica(
  create: () => StateMachine,
  order: ReplicaOrder,
): Promise<ReplicaTrace> {
  const work = (): Promise<ReplicaTrace> => {
    watchImportedNumbers();
    return applyAll(new WatchedMachine(create, order.ambient), order);
  };
  return await whilePatched(order.keepsDate === true ? work : () => whileDateIsPatched(work));
}

/**
 * Merges uses into `known`, keyed by their text. A call site that was once classified as logging
 * stays so.
 */
export function addUses(known: Map<string, Use>, uses: readonly Use[]): void {
  for (const { kind, name, text, command, isAside } of uses) {
    const first = known.get(text) ?? { kind, name, text, command, isAside };
    known.set(text, { ...first, isAside: first.isAside || isAside });
  }
}

/** A state machine whose uses of ambient inputs are noted. */
class WatchedMachine {
  readonly uses = new Map<string, Use>();
  readonly #create: () => StateMachine;
  readonly #ambient: AmbientValues;
  #machine: StateMachine | undefined = undefined;

  constructor(create: () => StateMachine, ambient: AmbientValues) {
    this.#create = create;
    this.#ambient = ambient;
  }

  /**
   * Creates a new state machine, and restores `snapshot` if given. `next` is the command that
   * follows the snapshot.
   */
  async start(snapshot: Uint8Array | undefined, next: AppliedCommand | undefined): Promise<void> {
    const machine = await this.#during('constructor', async () => this.#create());
    this.#machine = machine;
    if (snapshot === undefined) return;
    const version = next?.context.version ?? knownVersion(machine);
    await this.#during('restore', () => machine.restore(oneChunk(snapshot), { version }));
  }

  apply({ command, context }: AppliedCommand, at: number): Uint8Array {
    const phase = isMigration(context) ? 'migrate' : 'apply';
    const call = new WatchedCall(phase, this.#ambient, {
      index: Math.ceil(context.index),
      at,
    });
    const result = call.run(() => applied(this.#machine!, { command: command.slice(), context }));
    this.#end(call);
    return result;
  }

  snapshot(): Promise<Uint8Array> {
    return this.#during('snapshot', () => snapshotOf(this.#machine!));
  }

  async #during<T>(phase: Phase, work: () => Promise<T>): Promise<T> {
    const call = new WatchedCall(phase, this.#ambient);
    try {
      return await call.run(work);
    } finally {
      this.#end(call);
    }
  }

  #end(call: WatchedCall): void {
    call.isListening = false;
    addUses(this.uses, call.uses);
  }
}

async function applyAll(
  machine: WatchedMachine,
  { snapshot, commands, from = 0, kept: wanted, isRestarted = false }: ReplicaOrder,
): Promise<ReplicaTrace> {
  await machine.start(snapshot, commands[0]);
  const results: string[] = [];
  const states = new Map<number, string>();
  let kept: Uint8Array | undefined;
  let lastResult: Uint8Array = new Uint8Array(0);
  let lastState = await machine.snapshot();
  states.set(0, hashOf(lastState));
  for (const [i, command] of commands.entries()) {
    const done = i + 1;
    const isLast = done === commands.length;
    lastResult = machine.apply(command, i);
    results.push(hashOf(lastResult));
    const isDue = (since: number): boolean =>
      done >= since && (done - since) % gapFor(lastState, commands.length - since) === 0;
    const restarts = isRestarted && isDue(0) && !isLast;
    if (!isLast && !restarts && !isDue(from) && done !== wanted) continue;
    lastState = await machine.snapshot();
    states.set(done, hashOf(lastState));
    if (done === wanted) kept = lastState;
    if (restarts) await machine.start(lastState, commands[done]);
  }
  return { results, states, kept, lastResult, lastState, uses: [...machine.uses.values()] };
}

/** The number of commands between two hashes of a state of this size. */
function gapFor({ length }: Uint8Array, commands: number): number {
  return Math.max(1, Math.ceil((length * commands) / MAX_BYTES));
}

/**
 * Applies a command, and returns its result. A thrown error becomes a result, so that it is
 * compared too.
 */
function applied(machine: StateMachine, { command, context }: AppliedCommand): Uint8Array {
  try {
    const result: unknown = machine.apply(command, context);
    return isBytes(result) ? Uint8Array.from(result) : Buffer.from(`no bytes: ${typeof result}`);
  } catch (error) {
    return Buffer.from(JSON.stringify(`rejected: ${messageOf(error)}`));
  }
}

export async function snapshotOf(machine: StateMachine): Promise<Uint8Array> {
  const chunks = beginSnapshot(machine, { version: knownVersion(machine) });
  const parts: Uint8Array[] = [];
  for (;;) {
    const { done, value } = await chunks.next();
    if (done === true) return Buffer.concat(parts);
    // The machine may overwrite a chunk once the next one is requested.
    parts.push(Uint8Array.from(value));
  }
}

function hashOf(bytes: Uint8Array): string {
  return createHash('sha1').update(bytes).digest('base64');
}
