/** Events, timers and schedules within `apply`. */
import { HoldfastError, supports, utf8ToByteString } from '../base/index.ts';
import { parseTtl } from '../client/values/arguments.ts';
import type { Duration } from '../client/index.ts';
import { LAST_DATE, scheduleId, type ByteString } from '../registry/index.ts';
import { encodeCommand, checkIsJson, type CommandCodec } from './messages.ts';
import type { OpenCommand } from './open-command.ts';
import { checkRunnable } from './runnable-rule.ts';
import { scheduleRule, type ScheduleOptions } from '../client/schedules/schedules.ts';
import {
  addChange,
  Change,
  hashOfBytes,
  hashOfNumber,
  hashOfText,
  isNet,
} from '../machine-state/digest.ts';

/** Emits an event, optionally under a topic. A watch can follow a single topic. */
export interface Emit<Event> {
  (event: Event): void;
  (topic: string, event: Event): void;
}

/**
 * The lowest date that `at` accepts, in ms since 1970, unless the cluster's own date is lower. A
 * smaller number is in early 1973 or before, so the caller most likely passed seconds or a delay.
 */
const FIRST_DATE = 1e11;
const MAX_NAME_CHARS = 200;

/** Implements the events, timers and schedules of the `apply` context. */
export class OpenTimers<C, Event> {
  readonly #command: OpenCommand;
  readonly #codec: CommandCodec<C> | undefined;

  constructor(command: OpenCommand, codec: CommandCodec<C> | undefined) {
    this.#command = command;
    this.#codec = codec;
  }

  readonly emit: Emit<Event> = (...given: readonly [Event] | readonly [string, Event]): void => {
    const registry = this.#command.registryFor('emit');
    const [topic, event] = given.length === 1 ? ['', given[0]] : given;
    if (typeof topic !== 'string') {
      throw new HoldfastError('invalid-value', 'emit takes an event, or a topic and an event');
    }
    checkIsJson(event, 'the event');
    const json = JSON.stringify(event);
    registry.emit(utf8ToByteString(topic), utf8ToByteString(json));
    addChange(Change.event, hashOfText(topic), hashOfText(json));
  };

  readonly after = (delay: Duration, command: C): string => {
    const registry = this.#command.registryFor('after');
    const hasPassed =
      typeof delay === 'number' && delay < 0 && supports(registry.level, 'schedules');
    // A delay of 0 becomes 1 ms, so that the timer never fires in the entry that sets it. From
    // level 4 on, so does a negative delay.
    const ms = delay === 0 || hasPassed ? 1 : parseTtl(delay, 'the delay');
    return registry.after(ms, this.#bodyOf(command, hashOfNumber(ms)));
  };

  readonly at = (date: number | Date, command: C): string => {
    const registry = this.#command.registryFor('at');
    const due = Math.ceil(date instanceof Date ? date.getTime() : date);
    const first = registry.date < FIRST_DATE ? 0 : FIRST_DATE;
    if (typeof date === 'string' || !(due >= first && due <= LAST_DATE)) {
      const rule = 'at takes a Date, or ms since 1970, of the years 1974 to 9999';
      throw new HoldfastError('invalid-value', `${rule}. For a delay use \`after\``);
    }
    return registry.at(due, this.#bodyOf(command, hashOfNumber(due)));
  };

  readonly schedule = (name: string, when: string | ScheduleOptions, command: C): void => {
    const registry = this.#command.registryFor('schedule');
    const rule = scheduleRule(when, registry.level);
    if (supports(registry.level, 'runnableSchedules')) checkRunnable(rule);
    const more = isNet ? ` ${rule.missed} ${rule.overlap}` : '';
    const body = this.#bodyOf(command, hashOfText(`${name} ${rule.cron} ${rule.timeZone}${more}`));
    registry.schedule(scheduleName(name), rule, body);
  };

  readonly unschedule = (name: string): boolean =>
    this.#cancel('unschedule', scheduleId(scheduleName(name)));

  readonly cancel = (timer: string): boolean => {
    if (typeof timer === 'string') return this.#cancel('cancel', utf8ToByteString(timer));
    this.#command.registryFor('cancel');
    throw new HoldfastError('invalid-value', 'cancel takes the id that `after` returned');
  };

  #cancel(call: string, id: ByteString): boolean {
    const wasSet = this.#command.registryFor(call).cancel(id);
    if (wasSet) addChange(Change.cancel, hashOfText(id));
    return wasSet;
  }

  #bodyOf(command: C, hashOfTime: number): Uint8Array {
    const body = encodeCommand(command, this.#codec);
    addChange(Change.timer, hashOfTime, hashOfBytes(body));
    return body;
  }
}

function scheduleName(name: string): ByteString {
  if (typeof name === 'string' && name !== '' && name.length <= MAX_NAME_CHARS) {
    return utf8ToByteString(name);
  }
  const rule = `the name of a schedule is text of 1 to ${MAX_NAME_CHARS} characters`;
  throw new HoldfastError('invalid-value', rule);
}
