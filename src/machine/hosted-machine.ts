import {
  FIRST_LEVEL,
  HoldfastError,
  isPromise,
  messageOf,
  supports,
  utf8ToByteString,
  type StateEntry,
} from '../base/index.ts';
import type { ApplyContext } from '../node/index.ts';
import {
  OWN_PROGRAM,
  RejectedCall,
  type Caller,
  type HostedMachine,
  type MachineCall,
  type MachineReader,
} from '../registry/index.ts';
import { CommandDecoder } from './command-decoder.ts';
import { OpenKeys } from './command-keys.ts';
import { OpenTimers } from './command-timers.ts';
import { effectId, originOf } from './effects/effect.ts';
import { firstEffects } from './effects/pending.ts';
import { StoredEffects } from './effects/stored-effects.ts';
import { inspect } from './inspection.ts';
import {
  CommandKind,
  decodeQuery,
  encodeQueryResponse,
  encodeApplied,
  QueryKind,
  checkIsJson,
} from './messages.ts';
import { OpenCommand } from './open-command.ts';
import type { CommandContext, StateMachineOptions, StateOf } from './options.ts';
import { randomOf, type Random } from './random.ts';
import { nextRun } from '../client/schedules/schedules.ts';
import {
  addChange,
  Change,
  currentDigest,
  isNet,
  mixValue,
  resetDigest,
} from '../machine-state/digest.ts';
import { lastHash } from '../machine-state/json.ts';
import { keepDecoded, QUERY_KEPT_BYTES } from '../machine-state/off-heap.ts';
import { State, type StateReader } from '../machine-state/state.ts';
import { resetSources } from '../machine-state/strings.ts';

/** The version to assume if the definition or the context has none. */
const FIRST_VERSION = 1;

/** A state machine built from the functions of a definition. */
export class DefinedHostedMachine<S extends object, I, C, R, Q, A, E, V> implements HostedMachine {
  readonly version: number;
  readonly options: StateMachineOptions<S, I, C, R, Q, A, E, V>;
  /**
   * The cluster level. Used only if the machine replaces the registry: otherwise each `MachineCall`
   * carries the level.
   */
  level: number = FIRST_LEVEL;
  digest = 0;
  readonly runtime: number = Number.parseInt(process.versions.node, 10);
  readonly nextRun: typeof nextRun = nextRun;
  readonly stored: StoredEffects<E>;
  readonly #state: State<S>;
  readonly #decoder: CommandDecoder<C>;
  /** Whether there are changes to commit or roll back. */
  #isOpen = false;
  /** The number of effects that the current command has requested. */
  #effects = 0;
  readonly #command = new OpenCommand();
  readonly #keys: OpenKeys;
  readonly #timers: OpenTimers<C, V>;
  readonly #random: Random;

  constructor(options: StateMachineOptions<S, I, C, R, Q, A, E, V>) {
    this.options = options;
    this.version = options.version ?? FIRST_VERSION;
    this.#state = new State(options.state);
    this.stored = new StoredEffects(this.#state);
    this.#random = randomOf(this.#command, options.name ?? '');
    this.#decoder = new CommandDecoder(options.codec);
    this.#keys = new OpenKeys(this.#command, options.writes);
    this.#timers = new OpenTimers(this.#command, options.codec);
  }

  get bytes(): number {
    return this.#state.bytes;
  }

  get heapBytes(): number {
    return this.#state.heapBytes;
  }

  get effects(): number {
    return this.#state.effects.size;
  }

  get unhandled(): string | undefined {
    return this.stored.unhandled;
  }

  get oldestEffectDate(): number | undefined {
    return this.stored.oldestDate;
  }

  get unknownProperties(): readonly string[] {
    return this.#state.unknownProperties;
  }

  /**
   * Applies a command, and returns its encoded result. If `isAwaited` is false, no caller waits for
   * the result, so encoding is skipped. That does not affect the state.
   */
  run(command: Uint8Array, context: ApplyContext | MachineCall, isAwaited = true): Uint8Array {
    this.#command.context = context;
    this.#command.randomCount = 0;
    if (!this.#isOpen) this.#decoder.reset();
    resetSources(command.length);
    this.#begin('level' in context ? context.level : FIRST_LEVEL);
    try {
      const result = this.#execute(command, context);
      if (result !== undefined) {
        checkIsJson(result, 'the result');
        addChange(Change.result, isNet ? mixValue(0, result) : lastHash());
      }
      const encoded = isAwaited ? encodeApplied(context.index, result) : NO_RESULT;
      this.#state.check();
      return encoded;
    } catch (error) {
      throw isFrozen(error) ? frozen(error) : error;
    } finally {
      this.#end();
    }
  }

  get migrations(): readonly number[] {
    return Object.keys(this.options.migrate ?? {}).map(Number);
  }

  /** Only a running step may change the state: other code runs between two of them. */
  *migrate(from: number, to: number, level: number): Generator<undefined, void> {
    const steps = this.#migrationSteps(from, to, level);
    for (let digest = 0; ; yield) {
      this.#begin(level);
      try {
        if (steps.next().done === true) return;
      } finally {
        this.#end();
        this.digest = digest = (digest + this.digest) | 0;
      }
    }
  }

  *#migrationSteps(from: number, to: number, level: number): Generator<unknown, void> {
    // Migrations run in version order, since JavaScript enumerates integer keys in ascending order.
    for (const [version, step] of Object.entries(this.options.migrate ?? {})) {
      if (Number(version) <= from || Number(version) > to) continue;
      const result: unknown = step(this.#fields);
      if (isPromise(result)) rejectAsync(result, 'migrate');
      for (const one of isGenerator(result) && supports(level, 'migrationSteps') ? result : []) {
        if (isGenerator(one)) throw new TypeError('`migrate` yielded a generator: use `yield*`');
        yield;
      }
      this.#state.check();
    }
  }

  #begin(level: number): void {
    resetDigest(supports(level, 'netDigests'));
    this.#state.begin();
    this.#isOpen = true;
  }

  #end(): void {
    this.#command.context = undefined;
    this.#state.end();
    this.digest = currentDigest();
    resetDigest(false);
  }

  commit(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#state.commit();
    this.stored.commit();
  }

  rollBack(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#state.rollBack();
    this.stored.rollBack();
  }

  #execute(command: Uint8Array, context: ApplyContext | MachineCall): unknown {
    const level = 'level' in context ? context.level : this.level;
    const [kind] = command;
    if (kind === CommandKind.own)
      return this.#apply(this.#decoder.command(command, level), context);
    if (kind === CommandKind.acknowledgement) {
      for (const id of this.#decoder.acknowledgement(command, level)) this.stored.remove(id);
      return undefined;
    }
    if ('caller' in context && supports(level, 'deadLetters')) {
      if (kind === CommandKind.failures) {
        return this.stored.fail(this.#decoder.failures(command), context);
      }
      if (kind === CommandKind.calls && supports(level, 'countedCalls')) {
        return this.stored.count(this.#decoder.calls(command), context);
      }
      if (kind === CommandKind.retry || kind === CommandKind.discard) {
        return this.#settle(this.#decoder.ids(command), kind === CommandKind.retry, context);
      }
    }
    throw new HoldfastError('invalid-command', 'propose commands through `use(node)`');
  }

  #apply(command: C, call: ApplyContext | MachineCall): R {
    const { options } = this;
    const context = this.#contextOf(call);
    if (options.internal !== undefined && !('due' in context.caller) && options.internal(command)) {
      const text = 'this command is internal: only timers and schedules of the machine may give it';
      throw new RejectedCall({ type: 'error', code: 'denied', message: text });
    }
    this.#effects = 0;
    const result = options.apply(this.#fields, command, context);
    if (isPromise(result)) rejectAsync(result, 'apply');
    return result;
  }

  /** Retries or discards dead letters, and returns how many it found. */
  #settle(ids: readonly string[], isRetry: boolean, call: MachineCall): number {
    let found = 0;
    for (const id of ids.map((text) => utf8ToByteString(text))) {
      const letter = call.takeDeadLetter(id);
      if (letter === undefined) continue;
      found++;
      if (isRetry && letter.header.isEffect) this.stored.restore(id, letter, call);
      else if (isRetry) call.restoreTimer(id, letter);
    }
    return found;
  }

  get #fields(): StateOf<S> {
    return this.#state.fields as StateOf<S>;
  }

  #contextOf(call: ApplyContext | MachineCall): CommandContext<E, C, V> {
    const { index, term, time, version = FIRST_VERSION } = call;
    const { emit, after, at, schedule, unschedule, cancel } = this.#timers;
    const effect = this.#effect;
    const keys = this.#keys;
    const random = this.#random;
    // Without the registry there is no date, and the caller is always a program that embeds a node.
    const [date, caller] = 'caller' in call ? [call.date, call.caller] : [Number.NaN, OWN_PROGRAM];
    // oxfmt-ignore
    return {
      index, term, time, date, version, caller, random,
      effect, keys, emit, after, at, schedule, unschedule, cancel,
    };
  }

  readonly #effect = (effect: E): void => {
    const call = this.#command.context;
    if (call === undefined) return this.#state.assertOpen();
    const isNoted = 'caller' in call && supports(call.level, 'deadLetters');
    const isStable = 'caller' in call && supports(call.level, 'timerEffectIds');
    const origin = isStable ? originOf(this.options.name ?? '', call.caller) : undefined;
    this.stored.add(call.index, this.#effects, effect, isNoted ? call.date : undefined, origin);
    // Count only after `add` has succeeded, so that effect ids match those of release 0.2.0.
    this.#effects += 1;
  };

  effectsOf(run: Caller, known: number): number {
    const origin = originOf(this.options.name ?? '', run)!;
    let count = known;
    while (this.stored.has(effectId(origin, count))) count++;
    while (count > 0 && !this.stored.has(effectId(origin, count - 1))) count--;
    return count;
  }

  drop(): void {
    this.rollBack();
    this.#state.first()();
    this.stored.dropped();
  }

  query(request: Uint8Array): Uint8Array {
    const asked = decodeQuery(request);
    const [kind] = request;
    if (kind === QueryKind.own) return encodeQueryResponse(this.#ask(asked as Q));
    if (kind === QueryKind.pending)
      return encodeQueryResponse(firstEffects(this.#state, Number(asked)));
    const inspected = inspect(this.options, this.#state, kind, asked);
    if (inspected !== undefined) return inspected;
    throw new HoldfastError('invalid-argument', 'query through `use(node)`');
  }

  #ask(request: Q): A {
    const { query } = this.options;
    if (query === undefined) {
      throw new HoldfastError('invalid-argument', 'this state machine defines no `query`');
    }
    keepDecoded(QUERY_KEPT_BYTES);
    try {
      const found = query.call(this.options, this.#fields, request);
      if (isPromise(found)) rejectAsync(found, 'query');
      return found;
    } finally {
      keepDecoded(0);
    }
  }

  capture(): Iterable<Uint8Array> {
    return this.#state.snapshot();
  }

  entries(): Iterable<StateEntry> {
    return this.#state.entries();
  }

  reader(): MachineReader {
    let reader: StateReader | undefined;
    return {
      push: (chunk) => (reader ??= this.#state.reader()).push(chunk),
      finish: () => {
        const replace = reader?.finish() ?? this.#state.first();
        return () => {
          this.rollBack();
          replace();
        };
      },
    };
  }
}

/**
 * Matches JavaScript's errors for changing a frozen object, so that a hint can be added to them.
 * The resulting message is replicated state, so this pattern must never change.
 */
const FROZEN = /read only property|object is not extensible|^Cannot delete property/;

function isFrozen(error: unknown): error is TypeError {
  return error instanceof TypeError && FROZEN.test(messageOf(error));
}

function frozen(cause: TypeError): TypeError {
  const text =
    `${messageOf(cause)}. Values in the state are frozen: set a changed copy. ` +
    'New properties belong in what `state` returns';
  return new TypeError(text, { cause });
}

/**
 * Throws because the user's function returned a promise. Async functions are not deterministic:
 * each replica would resume them at a different log position.
 */
function rejectAsync(result: Promise<unknown>, name: 'apply' | 'migrate' | 'query'): never {
  // Avoid an unhandled rejection: the async function throws if it changes the state later.
  Promise.resolve(result).catch(() => undefined);
  const text = `\`${name}\` returned a promise: it must not be async`;
  if (name === 'query') throw new HoldfastError('invalid-argument', text);
  const remedy = 'Do what takes time before you propose, or in a handler of `effects`';
  throw new HoldfastError('invalid-command', `${text}. ${remedy}`);
}

/** Also true for what a compiler makes of a generator for older engines. */
const isGenerator = (value: unknown): value is Generator =>
  typeof (value as Partial<Generator> | undefined)?.throw === 'function';
const NO_RESULT: Uint8Array = new Uint8Array(0);
