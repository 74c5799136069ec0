/** The timers and schedules that machines set and cancel in one command. */
import { bytesToByteString, levelFor, limitFields, supports } from '../../base/index.ts';
import type { ExecutionContext } from '../execution-context.ts';
import { RejectedCall, throwIfRejected } from '../machine-caller.ts';
import { checkTtl, checkValue, registryError } from '../limit-checks.ts';
import { bytesOfRecord, fitsInMemory, mayGrow, growthError } from './machine-growth.ts';
import { datedTimerKey, timerId, timerKey } from '../schema/reserved-keys.ts';
import type { ByteString } from '../schema/basics.ts';
import { MAX_BATCH } from '../schema/machine-kinds.ts';
import {
  decodeTimer,
  encodeTimer,
  scheduleId,
  type ScheduleRule,
  type TimerHeader,
  type TimerRecord,
} from '../schema/timer-record.ts';
import { MachineRecordChanges, type NewRecord } from './machine-records.ts';

/**
 * A timer is a record that expires, so it survives restarts, snapshots and backups. `fireTimer`
 * executes its command. Each method throws `RejectedCall` when a limit is exceeded.
 */
export class MachineTimerChanges {
  readonly #context: ExecutionContext;
  readonly #records: MachineRecordChanges;
  #count = 0;

  constructor(context: ExecutionContext) {
    this.#context = context;
    this.#records = new MachineRecordChanges(context, context.state.store.timers);
  }

  /** The bytes of memory that the buffered timer changes would add. */
  get addedBytes(): number {
    return this.#records.addedBytes;
  }

  /**
   * Sets a timer and returns its id. `index` is the unique index of the machine's command. `ms` is
   * at least 1, so a timer never fires in the log entry that set it.
   */
  after(machine: ByteString, index: number, ms: number, body: Uint8Array): ByteString {
    const { limits, store } = this.#context.state;
    throwIfRejected(checkTtl(ms, limits) ?? checkValue(body, limits));
    const id = timerId(index, this.#count);
    this.#set(machine, timerKey(machine, id), { value: body, expiresAt: store.time + ms });
    this.#count++;
    return id;
  }

  /**
   * Like `after`, but the timer fires at the date `due`, or as soon as possible if that has passed.
   */
  at(machine: ByteString, index: number, due: number, body: Uint8Array): ByteString {
    this.#checkDated('at', body);
    const id = timerId(index, this.#count);
    const value = encodeTimer({ header: { due }, body });
    const expiresAt = due > this.#context.state.date ? due : this.#earliestFutureDate;
    this.#set(machine, datedTimerKey(machine, id), { value, expiresAt });
    this.#count++;
    return id;
  }

  /** Sets or replaces a schedule. If its rule is unchanged, the date of its next run is kept. */
  schedule(machine: ByteString, name: ByteString, rule: ScheduleRule, body: Uint8Array): void {
    this.#checkDated('schedule', body);
    const key = datedTimerKey(machine, scheduleId(name));
    const before = this.#records.find(key);
    const old = before && decodeTimer(before.value);
    if (old === undefined || !isSameRule(old.header.rule, rule)) {
      const { date, level } = this.#context.state;
      const previous = old && supports(level, 'checkedSchedules') ? previousOf(old) : undefined;
      const header = { schedule: name, rule, after: date, previous, lastRun: old?.header.lastRun };
      this.#set(machine, key, { value: encodeTimer({ header, body }), expiresAt: undefined });
    } else if (bytesToByteString(old.body) !== bytesToByteString(body)) {
      const value = encodeTimer({ header: old.header, body });
      this.#set(machine, key, { value, expiresAt: before!.expiresAt });
    }
  }

  /** Turns a dead letter back into a timer, unless its schedule has got another rule since. */
  restore(machine: ByteString, id: ByteString, { header, body }: TimerRecord): void {
    const key = datedTimerKey(machine, id);
    const { attempts: _attempts, error: _error, failedAt: _failedAt, previous, ...rest } = header;
    const found = this.#records.find(key);
    const old = found && decodeTimer(found.value);
    if (old && !(previous && isSameRule(old.header.rule, previous.rule))) return;
    const fresh = old
      ? { ...rest, after: this.#context.state.date, previous: previousOf(old) }
      : rest;
    const expiresAt = header.rule === undefined ? this.#earliestFutureDate : undefined;
    this.#set(machine, key, { value: encodeTimer({ header: fresh, body }), expiresAt }, MAX_BATCH);
  }

  /** Cancels a timer. Returns false if it has already fired or been cancelled. */
  cancel(machine: ByteString, id: ByteString): boolean {
    const records = this.#records;
    return records.remove(timerKey(machine, id)) || records.remove(datedTimerKey(machine, id));
  }

  /** The earliest date that is not yet due in this log entry. */
  get #earliestFutureDate(): number {
    return this.#context.state.leaderClock + 1;
  }

  #checkDated(call: string, body: Uint8Array): void {
    const { level, limits } = this.#context.state;
    if (!supports(level, 'schedules')) {
      const needed = levelFor('schedules');
      const text = `\`${call}\` needs level ${needed}; \`holdfast level\` shows the level`;
      throw new RejectedCall(registryError('wrong-version', text));
    }
    throwIfRejected(checkValue(body, limits));
  }

  #set(machine: ByteString, key: ByteString, record: NewRecord, allowedChanges = 0): void {
    const { limits } = this.#context.state;
    const records = this.#records;
    if (!mayGrow(this.#context)) throw new RejectedCall(growthError('the number of its timers'));
    if (records.countOf(machine) >= limits.maxMachineTimers && records.find(key) === undefined) {
      const text = `the machine has ${limits.maxMachineTimers} timers (maxMachineTimers)`;
      throw new RejectedCall(
        registryError('overloaded', text, limitFields('maxMachineTimers', limits.maxMachineTimers)),
      );
    }
    records.checkChangeCount(allowedChanges);
    const addedBytes = records.addedBytes + bytesOfRecord(key, record.value.length);
    // Check now: one command could set enough timers to exhaust memory before its final check.
    if (addedBytes > limits.maxValueBytes && !fitsInMemory(this.#context, addedBytes)) {
      throw new RejectedCall(growthError('the number of its timers'));
    }
    records.put(key, record);
  }

  /** Applies the changes as part of the pending revision. */
  keep(): void {
    this.#records.keep();
  }
}

function isSameRule(a: ScheduleRule | undefined, b: ScheduleRule | undefined): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/** The rule to return to if the one that replaces this schedule's has no date. */
function previousOf({ header: { previous, rule, after } }: TimerRecord): TimerHeader['previous'] {
  return previous ?? { rule: rule!, after: after! };
}
