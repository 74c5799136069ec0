/** Decodes commands from the log. Any client may have written them, so they are untrusted input. */
import { HoldfastError, levelFor, supports } from '../base/index.ts';
import { readsJson } from '../client/values/codecs.ts';
import { unawaited } from '../system/index.ts';
import {
  MAX_BATCH,
  MAX_ERROR_CHARS,
  type CallCount,
  type EffectFailure,
} from './effects/effect.ts';
import { checkJsonLimits, MAX_VALUE_DEPTH } from '../machine-state/json-limits.ts';
import { decodeMessage, checkIsJson, type CommandCodec } from './messages.ts';
import { MAX_DEPTH } from '../machine-state/json.ts';

export class CommandDecoder<C> {
  readonly #codec: CommandCodec<C> | undefined;
  /**
   * The JSON objects, arrays and properties counted so far in this transaction. Its commands are
   * applied in one step, so they share the limit `MAX_JSON_PARTS`.
   */
  #parts = 0;

  constructor(codec: CommandCodec<C> | undefined) {
    this.#codec = codec;
  }

  /** Starts a new transaction: resets the count of JSON parts. */
  reset(): void {
    this.#parts = 0;
  }

  /** Decodes a user-defined command. */
  command(bytes: Uint8Array, level: number): C {
    const codec = this.#codec;
    if (codec === undefined) return this.#json(bytes, level) as C;
    if (supports(level, 'jsonLimits') && readsJson(codec)) this.#check(bytes, MAX_VALUE_DEPTH);
    return unawaited('a codec', codec.decode(bytes.subarray(1)));
  }

  /** Decodes the ids of completed effects. */
  acknowledgement(bytes: Uint8Array, level: number): Iterable<string> {
    const ids = this.#json(bytes, level);
    if (!supports(level, 'jsonLimits') || isListOfText(ids)) return ids as string[];
    throw new HoldfastError('invalid-value', 'an acknowledgement is a list of ids of effects');
  }

  /** Decodes the ids of dead letters: timers or effects that failed, and were set aside. */
  ids(bytes: Uint8Array): readonly string[] {
    const ids = this.#json(bytes, levelFor('jsonLimits'));
    if (isListOfText(ids) && ids.length <= MAX_BATCH) return ids;
    throw new HoldfastError('invalid-value', `expected at most ${MAX_BATCH} ids of dead letters`);
  }

  failures(bytes: Uint8Array): readonly EffectFailure[] {
    const list = this.#json(bytes, levelFor('jsonLimits'));
    if (Array.isArray(list) && list.length <= MAX_BATCH && list.every(isFailure)) return list;
    throw new HoldfastError('invalid-value', `expected at most ${MAX_BATCH} failures of effects`);
  }

  calls(bytes: Uint8Array): readonly CallCount[] {
    const list = this.#json(bytes, levelFor('jsonLimits'));
    if (Array.isArray(list) && list.every(isCallCount)) return list;
    throw new HoldfastError('invalid-value', 'expected the counts of calls of effects');
  }

  #json(bytes: Uint8Array, level: number): unknown {
    if (!supports(level, 'jsonLimits')) return decodeMessage(bytes);
    this.#check(bytes, MAX_DEPTH);
    const value = decodeMessage(bytes);
    // Parsing can yield non-JSON values: `1e999` becomes Infinity, and an empty body undefined.
    checkIsJson(value, 'the command');
    return value;
  }

  /**
   * Enforces the limits of `json-limits.ts`. `bytes` may begin with the byte that gives the
   * command's kind: it is a letter, so the scan ignores it.
   */
  #check(bytes: Uint8Array, maxDepth: number): void {
    this.#parts = checkJsonLimits(bytes, 'the command', maxDepth, this.#parts);
  }
}

function isFailure(value: Partial<EffectFailure> | null): value is EffectFailure {
  const { id, attempts, error, isLast } = value ?? {};
  const isError = typeof error === 'string' && error.length <= MAX_ERROR_CHARS;
  const isCount = Number.isSafeInteger(attempts) && attempts! >= 1;
  return typeof id === 'string' && isCount && isError && typeof isLast === 'boolean';
}

function isCallCount(value: unknown): value is CallCount {
  return Array.isArray(value) && typeof value[0] === 'string' && Number.isSafeInteger(value[1]);
}

function isListOfText(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((one) => typeof one === 'string');
}
