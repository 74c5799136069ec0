/** Stores timers and effects that failed permanently, until they are retried or discarded. */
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

/** The dead letter changes of one command. `MAX_BATCH` changes are allowed for any `maxTxnOps`. */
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
   * Returns false if the machine has `maxMachineTimers` dead letters. No dead letter is ever
   * dropped to make space: the caller keeps the work, and tries again later.
   */
  add(machine: ByteString, id: ByteString, { header, body }: TimerRecord): boolean {
    const { limits, date } = this.#context.state;
    if (this.#records.countOf(machine) >= limits.maxMachineTimers) return false;
    this.#records.checkChangeCount(MAX_BATCH);
    const value = encodeTimer({ header: { ...header, failedAt: date }, body });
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
