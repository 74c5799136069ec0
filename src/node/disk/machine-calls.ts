/** Calls the state machine for committed commands, and makes answers of what it returns. */
import {
  HoldfastError,
  isBytes,
  isRejection,
  messageOf,
  NewerFormatError,
  plainBytes,
  WrongProgramError,
} from '../../base/index.ts';
import type { Entry } from '../../raft/index.ts';
import type { Environment } from '../runtime/contract.ts';
import type { AppliedCommand, EntryParts, StateMachine } from '../runtime/state-machine.ts';
import { applyFailure, describeResult } from './apply-failure.ts';
import type { EntrySkips } from './entry-skips.ts';
import { WHOLE_COMMAND } from './skip-token.ts';

/** A result that is an error is the same on every replica. */
export type Result = Uint8Array | HoldfastError;

export const NO_RESULT: Uint8Array = new Uint8Array(0);

/**
 * State machines offer different ways to apply commands. Here they all look alike: commands that
 * follow each other go in, and their results come out, at once or after some steps.
 */
export class MachineCalls {
  readonly #machine: StateMachine;
  readonly #environment: Environment;
  readonly #skips: EntrySkips;
  /** Whether the machine skips the parts of an entry by itself. */
  readonly #hasParts: boolean;
  #hasLoggedResult = false;
  /** Until the machine throws. */
  #mayReadAhead = true;
  /** What is left of an unfinished command. */
  #rest: Iterator<unknown, unknown, undefined> | undefined;
  /** Commands up to this log index are applied one by one, because the machine refused a batch. */
  #oneByOneThrough = 0;

  constructor(machine: StateMachine, environment: Environment, skips: EntrySkips) {
    this.#machine = machine;
    this.#environment = environment;
    this.#skips = skips;
    this.#hasParts = 'skippedEntries' in machine;
  }

  /** Whether the machine takes this command together with those that follow it. */
  takesBatch(entry: Entry): boolean {
    if (this.#machine.applyBatch === undefined || entry.type !== 'command') return false;
    return entry.index > this.#oneByOneThrough && !this.#skips.concerns(entry);
  }

  /** Whether a command is applied in part. */
  get isUnfinished(): boolean {
    return this.#rest !== undefined;
  }

  readAhead(entries: readonly Entry[]): void {
    const machine = this.#machine;
    if (machine.readAhead === undefined || !this.#mayReadAhead) return;
    const commands = entries
      .filter((entry) => entry.type === 'command' && !this.#skips.concerns(entry))
      .map(({ data }) => plainBytes(data));
    if (commands.length < 2) return;
    try {
      machine.readAhead(commands);
    } catch (error) {
      this.#mayReadAhead = false;
      const text = `readAhead of the state machine threw: ${messageOf(error)}`;
      this.#environment.log('warn', `${text}. It is not called again`);
    }
  }

  /**
   * Returns the results, or undefined for a command that takes long: `goOn` does the rest. There
   * are no results if the machine refuses a batch: none of it is applied, and `takesBatch` changes.
   */
  apply(
    entries: readonly Entry[],
    version: number,
    isAwaited: boolean,
  ): readonly Result[] | undefined {
    if (entries.length > 1) return this.#applyBatch(entries, version);
    const entry = entries[0]!;
    const skipped = this.#hasParts ? undefined : this.#skips.begin(WHOLE_COMMAND);
    if (skipped !== undefined) {
      return [new HoldfastError('invalid-command', `an operator had entry ${skipped} skipped`)];
    }
    const command = given(entry, version, this.#hasParts ? this.#skips : undefined);
    try {
      const applied = applyCommand(this.#machine, command, isAwaited);
      if (!isUnfinished(applied)) return [this.#checked(entry, applied)];
      this.#rest = applied;
      return undefined;
    } catch (error) {
      return [this.#rejected(entry, error)];
    }
  }

  /** Takes the next step of the unfinished command; returns its result after the last one. */
  goOn(entry: Entry): readonly Result[] | undefined {
    try {
      const step = this.#rest!.next();
      if (step.done !== true) return undefined;
      this.giveUp();
      return [this.#checked(entry, step.value)];
    } catch (error) {
      this.giveUp();
      return [this.#rejected(entry, error)];
    }
  }

  /** Forgets the unfinished command, which holds on to the state that it was changing. */
  giveUp(): void {
    this.#rest = undefined;
  }

  #applyBatch(entries: readonly Entry[], version: number): readonly Result[] {
    let returned: unknown;
    try {
      returned = this.#machine.applyBatch!(entries.map((entry) => given(entry, version)));
    } catch (error) {
      if (stopsNode(error)) throw applyFailure(entries[0]!.index, error, undefined);
      this.#oneByOneThrough = entries.at(-1)!.index;
      return [];
    }
    const results: readonly unknown[] = Array.isArray(returned) ? returned : [];
    return entries.map((entry, i) => {
      const result = results[i];
      if (!(result instanceof Error)) return this.#checked(entry, result);
      this.#skips.open(entry);
      return this.#rejected(entry, result);
    });
  }

  #rejected(entry: Entry, error: unknown): HoldfastError {
    if (stopsNode(error)) throw applyFailure(entry.index, error, this.#skips.withPresentPart());
    const text = `the state machine threw at log index ${entry.index}: ${messageOf(error)}`;
    this.#environment.log('error', text);
    return new HoldfastError('invalid-command', text, { cause: error });
  }

  /** The replicas have changed their state all the same, so the command may have had effects. */
  #checked({ index }: Entry, result: unknown): Result {
    if (isBytes(result)) return result;
    const text = `${describeResult(result)} (at log index ${index})`;
    if (!this.#hasLoggedResult) this.#environment.log('error', text);
    this.#hasLoggedResult = true;
    return new HoldfastError('invalid-command', text, { outcome: 'unknown' });
  }
}

/**
 * Calls the method that suits the command best, of those that the machine has. Returns what it
 * returns: bytes, which may be empty unless the result `isNeeded`, or the rest of the work.
 */
export function applyCommand(
  machine: StateMachine,
  { command, context }: AppliedCommand,
  isNeeded: boolean,
): unknown {
  if (machine.applyInSteps !== undefined) return machine.applyInSteps(command, context, isNeeded);
  if (isNeeded || machine.applyUnanswered === undefined) return machine.apply(command, context);
  machine.applyUnanswered(command, context);
  return NO_RESULT;
}

/** Whether `applyCommand` returned the rest of the work. */
export function isUnfinished(
  applied: unknown,
): applied is Iterator<undefined, Uint8Array, undefined> {
  return (
    !isBytes(applied) &&
    typeof (applied as Partial<Iterator<unknown>> | undefined)?.next === 'function'
  );
}

/** Errors that the other replicas may not have had stop this one. */
function stopsNode(error: unknown): boolean {
  return (
    error instanceof NewerFormatError || error instanceof WrongProgramError || !isRejection(error)
  );
}

function given(entry: Entry, version: number, parts?: EntryParts): AppliedCommand {
  const { index, term, time, data } = entry;
  const context =
    parts === undefined ? { index, term, time, version } : { index, term, time, version, parts };
  return { command: plainBytes(data), context };
}
