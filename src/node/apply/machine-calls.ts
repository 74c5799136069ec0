/** Calls the state machine for committed commands, and converts what it returns into results. */
import {
  comesFromDatabase,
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
import { isResumable } from './resume.ts';
import { WHOLE_COMMAND } from './skip-token.ts';

/** The result of a command. An error here is deterministic: every replica gets the same one. */
export type Result = Uint8Array | HoldfastError;

export const NO_RESULT: Uint8Array = new Uint8Array(0);

/**
 * One interface over the different apply methods of state machines: it takes consecutive commands,
 * and returns their results at once or after several steps.
 */
export class MachineCalls {
  readonly #machine: StateMachine;
  readonly #environment: Environment;
  readonly #skips: EntrySkips;
  /** Whether the machine implements `skipEntries` itself, for single parts of an entry. */
  readonly #hasParts: boolean;
  #hasLoggedResult = false;
  /** Whether the machine's `readAhead` is still called; false once it has thrown. */
  #mayReadAhead = true;
  /** The remaining steps of a partly applied command. */
  #rest: Iterator<unknown, unknown, undefined> | undefined;
  /** Commands up to this log index are applied one by one, because the machine rejected a batch. */
  #oneByOneThrough = 0;

  constructor(machine: StateMachine, environment: Environment, skips: EntrySkips) {
    this.#machine = machine;
    this.#environment = environment;
    this.#skips = skips;
    this.#hasParts = 'skippedEntries' in machine;
  }

  /** Whether this command may be batched with those that follow it. */
  takesBatch(entry: Entry): boolean {
    if (this.#machine.applyBatch === undefined || entry.type !== 'command') return false;
    return entry.index > this.#oneByOneThrough && !this.#skips.concerns(entry);
  }

  /** Whether a command is partly applied. */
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
      this.#environment.log(
        'warn',
        `${text}. It is not called again. No command is lost, but correct that method`,
      );
    }
  }

  /**
   * Applies commands and returns their results, or undefined for a long command, which `resume`
   * continues. The array is empty if the machine rejects a batch: none of it is applied, and
   * `takesBatch` returns false for its entries.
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
      return [
        new HoldfastError(
          'invalid-command',
          `entry ${skipped} was skipped at an operator's request (skipEntries): it was not applied`,
        ),
      ];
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
  resume(entry: Entry): readonly Result[] | undefined {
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

  /** Drops the unfinished command, which keeps a reference to the state that it was changing. */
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
    // The errors of an unknown database look the same as rejections.
    if (stopsNode(error) || isResumable(this.#machine)) {
      throw applyFailure(entry.index, error, this.#skips.withCurrentPart());
    }
    const text = `the state machine threw at log index ${entry.index}: ${messageOf(error)}`;
    this.#environment.log('error', `${text}. The node continues; check \`apply\` for a bug`);
    return new HoldfastError('invalid-command', text, { cause: error });
  }

  /** Checks that a result is bytes. If not, the outcome is unknown: the state may have changed. */
  #checked({ index }: Entry, result: unknown): Result {
    if (isBytes(result)) return result;
    const text = `${describeResult(result)} (at log index ${index})`;
    if (!this.#hasLoggedResult) this.#environment.log('error', text);
    this.#hasLoggedResult = true;
    return new HoldfastError('invalid-command', text, { outcome: 'unknown' });
  }
}

/**
 * Calls the most suitable apply method that the machine has. Returns its return value: bytes, which
 * may be empty unless `isNeeded`, or an iterator of the remaining steps.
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

/** Whether `applyCommand` returned an iterator of the remaining steps. */
export function isUnfinished(
  applied: unknown,
): applied is Iterator<undefined, Uint8Array, undefined> {
  return (
    !isBytes(applied) &&
    typeof (applied as Partial<Iterator<unknown>> | undefined)?.next === 'function'
  );
}

/** Whether an error of `apply` stops this node, because other replicas may not have hit it. */
function stopsNode(error: unknown): boolean {
  if (error instanceof NewerFormatError || error instanceof WrongProgramError) return true;
  return !isRejection(error) || comesFromDatabase(error);
}

function given(entry: Entry, version: number, parts?: EntryParts): AppliedCommand {
  const { index, term, time, data } = entry;
  const context =
    parts === undefined ? { index, term, time, version } : { index, term, time, version, parts };
  return { command: plainBytes(data), context };
}
