/** Stores timers and effects that failed permanently, until they are retried or discarded. */
import { supports } from '../../base/index.ts';
import type { ExecutionContext } from '../execution-context.ts';
import type { ByteString } from '../schema/basics.ts';
import { MAX_BATCH } from '../schema/machine-kinds.ts';
import { deadLetterKey } from '../schema/reserved-keys.ts';
import {
  decodeTimer,
  encodeTimer,
  type TimerHeader,
  type TimerRecord,
} from '../schema/timer-record.ts';
import { MachineRecordChanges } from './machine-records.ts';

/**
 * Buffers one command's changes to dead letters. A command may make `MAX_BATCH` changes even if
 * `maxTxnOps` is lower.
 */
export class DeadLetters {
  readonly #context: ExecutionContext;
  readonly #records: MachineRecordChanges;
  readonly #added: [machine: ByteString, id: ByteString, header: TimerHeader][] = [];

  constructor(context: ExecutionContext) {
    this.#context = context;
    this.#records = new MachineRecordChanges(context, context.state.store.deadLetters);
  }

  get addedBytes(): number {
    return this.#records.addedBytes;
  }

  /**
   * Adds a dead letter. Returns false if the machine already has `maxMachineTimers` of them. Old
   * ones are never evicted: the caller keeps the failed timer or effect, and retries later.
   */
  add(machine: ByteString, id: ByteString, { header, body }: TimerRecord): boolean {
    const { limits, date: failedAt, level } = this.#context.state;
    if (this.#records.countOf(machine) >= limits.maxMachineTimers) return false;
    this.#records.checkChangeCount(MAX_BATCH);
    // The position of `failedAt` shows the level of a stored letter: see `comparedLetter`.
    const dated = supports(level, 'netDigests') ? { failedAt, ...header } : { ...header, failedAt };
    const value = encodeTimer({ header: dated, body });
    this.#records.put(deadLetterKey(machine, id), { value, expiresAt: undefined });
    this.#added.push([machine, id, header]);
    return true;
  }

  /** Removes a dead letter and returns it; undefined if there is none with this id. */
  take(machine: ByteString, id: ByteString): TimerRecord | undefined {
    const key = deadLetterKey(machine, id);
    const record = this.#records.find(key);
    const letter = record && decodeTimer(record.value);
    this.#records.remove(key, MAX_BATCH);
    return letter;
  }

  /** Applies the changes as part of the pending revision. */
  keep(): void {
    this.#records.keep();
    for (const added of this.#added) this.#context.state.machines.observer?.deadLetter(...added);
  }
}
