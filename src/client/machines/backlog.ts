/** Calls that list a state machine's timers and dead letters, and retry or discard dead letters. */
import { byteStringToUtf8, HoldfastError } from '../../base/index.ts';
import { CommandKind, MAX_BATCH } from '../../registry/schema/index.ts';
import type { ReadOptions, WriteOptions } from '../api/keys.ts';
import type { RawMachine, RawWork } from '../api/machines.ts';
import {
  decodeQueryResponse,
  decodeApplied,
  decodeMessage,
  encodeMessage,
  type CommandCodec,
} from './messages.ts';

/** A pending timer or a schedule. Dates are in ms since 1970. */
export interface MachineTimer<C> {
  readonly id: string;
  readonly command: C;
  /** When the timer fires next; undefined while the leader has not computed that date yet. */
  readonly next: number | undefined;
  /** The name of the schedule, if this is a schedule or one of its runs. */
  readonly schedule?: string;
  readonly cron?: string;
  readonly timeZone?: string;
  /**
   * How often the timer was postponed because its command was rejected. `error` is the code of the
   * last rejection.
   */
  readonly attempts: number;
  readonly error?: string;
}

/** A timer, a scheduled run or an effect that has failed permanently. */
export type DeadLetter<C, E> = {
  readonly id: string;
  readonly error: string;
  readonly attempts: number;
  /** When the work failed permanently, in ms since 1970. */
  readonly failedAt: number;
} & (
  | { readonly type: 'timer'; readonly command: C }
  | { readonly type: 'schedule'; readonly command: C; readonly schedule: string }
  | { readonly type: 'effect'; readonly effect: E }
);

/** The calls for a machine's timers and dead letters. */
export interface BacklogCalls<C, E> {
  /** Lists the timers and schedules. It reads in pages, so concurrent changes may be missed. */
  timers(options?: ReadOptions): AsyncIterable<MachineTimer<C>>;
  /** Lists the dead letters: work that has failed permanently. It reads in pages, like `timers`. */
  deadLetters(options?: ReadOptions): AsyncIterable<DeadLetter<C, E>>;
  /**
   * Runs dead letters again. Each keeps its id, and its count of attempts starts at 0. Returns how
   * many of the ids it found.
   */
  retry(ids: string | readonly string[], options?: WriteOptions): Promise<number>;
  /** Deletes dead letters. Returns how many of the ids it found. */
  discard(ids: string | readonly string[], options?: WriteOptions): Promise<number>;
}

export class Backlog<C, E> implements BacklogCalls<C, E> {
  readonly #machine: RawMachine;
  readonly #codec: CommandCodec<C> | undefined;

  constructor(machine: RawMachine, codec: CommandCodec<C> | undefined) {
    this.#machine = machine;
    this.#codec = codec;
  }

  async *timers(options?: ReadOptions): AsyncIterable<MachineTimer<C>> {
    for await (const work of this.#machine.work('timers', options)) {
      yield timerOf(work, this.#commandIn(work.body));
    }
  }

  async *deadLetters(options?: ReadOptions): AsyncIterable<DeadLetter<C, E>> {
    for await (const work of this.#machine.work('deadLetters', options)) {
      yield work.header.isEffect
        ? failedEffect(work)
        : failedTimer(work, this.#commandIn(work.body));
    }
  }

  #commandIn(body: Uint8Array): C {
    const codec = this.#codec;
    return codec === undefined ? (decodeMessage(body) as C) : codec.decode(body.subarray(1));
  }

  retry(ids: string | readonly string[], options?: WriteOptions): Promise<number> {
    return this.#settle(CommandKind.retry, ids, options);
  }

  discard(ids: string | readonly string[], options?: WriteOptions): Promise<number> {
    return this.#settle(CommandKind.discard, ids, options);
  }

  async #settle(
    kind: number,
    given: string | readonly string[],
    options: WriteOptions | undefined,
  ): Promise<number> {
    const ids: unknown = typeof given === 'string' ? [given] : given;
    if (!Array.isArray(ids) || ids.some((id) => typeof id !== 'string')) {
      throw new HoldfastError('invalid-argument', 'pass the id of a dead letter, or a list of ids');
    }
    let found = 0;
    for (let at = 0; at < ids.length; at += MAX_BATCH) {
      const body = encodeMessage(kind, ids.slice(at, at + MAX_BATCH));
      const { payload } = await this.#machine.propose({ body, needs: 1 }, options);
      found += decodeApplied<number>(payload).result;
    }
    return found;
  }
}

export function timerOf<C>({ id, header, next }: RawWork, command: C): MachineTimer<C> {
  const { schedule, rule, attempts = 0, error } = header;
  return {
    id,
    command,
    next,
    ...(schedule !== undefined && { schedule: byteStringToUtf8(schedule) }),
    ...(rule && { cron: rule.cron, timeZone: rule.timeZone }),
    attempts,
    ...(error !== undefined && { error }),
  };
}

export function failedEffect<E>(work: RawWork): DeadLetter<never, E> {
  return { type: 'effect', ...failureOf(work), effect: decodeQueryResponse(work.body) as E };
}

export function failedTimer<C>(work: RawWork, command: C): DeadLetter<C, never> {
  const { schedule } = work.header;
  if (schedule === undefined) return { type: 'timer', ...failureOf(work), command };
  return { type: 'schedule', ...failureOf(work), command, schedule: byteStringToUtf8(schedule) };
}

function failureOf({ id, header }: RawWork): Omit<DeadLetter<never, never>, 'type'> {
  const { error = '', attempts = 0, failedAt = 0 } = header;
  return { id, error: byteStringToUtf8(error), attempts, failedAt };
}
