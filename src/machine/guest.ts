import {
  FIRST_LEVEL,
  HoldfastError,
  isPromise,
  messageOf,
  type StateEntry,
} from '../base/index.ts';
import type { ApplyContext } from '../node/index.ts';
import type { Guest, GuestCall, GuestReader } from '../registry/index.ts';
import { CommandDecoder } from './command-decoder.ts';
import { OpenKeys } from './command-keys.ts';
import { OpenTimers } from './command-timers.ts';
import { effectId, storedEffect, type PendingEffect } from './effects/effect.ts';
import { firstEffects, openEffects } from './effects/pending.ts';
import {
  CommandKind,
  decodeQuery,
  encodeAnswer,
  encodeApplied,
  QueryKind,
  refuseUnlessJson,
} from './messages.ts';
import { OpenCommand } from './open-command.ts';
import type { CommandContext, StateMachineOptions, StateOf } from './options.ts';
import { lastSize, notKept, sealed } from './state/json.ts';
import { keepDecoded, QUERY_KEPT_BYTES } from './state/off-heap.ts';
import { State, type StateReader } from './state/state.ts';
import { resetSources } from './state/strings.ts';

/** Holds where the context names none. */
const FIRST_VERSION = 1;

type Listener<E> = (made: readonly PendingEffect<E>[]) => void;

/** A state machine made of the functions of a definition. */
export class DefinedGuest<S extends object, I, C, R, Q, A, E, V> implements Guest {
  readonly version: number;
  readonly options: StateMachineOptions<S, I, C, R, Q, A, E, V>;
  /** The cluster's level, for a machine in place of the registry. A `GuestCall` has its own. */
  level: number = FIRST_LEVEL;
  readonly #state: State<S>;
  readonly #decoder: CommandDecoder<C>;
  /** Whether there are changes to commit or to take back. */
  #isOpen = false;
  /** The effects of the commands that are open. */
  #made: PendingEffect<E>[] = [];
  #listener: Listener<E> | undefined = undefined;
  #onDropped: () => void = ignore;
  /** The index of the command under way, and the number of its effects. */
  #index = 0;
  #effects = 0;
  readonly #command = new OpenCommand();
  readonly #keys: OpenKeys;
  readonly #timers: OpenTimers<C, V>;

  constructor(options: StateMachineOptions<S, I, C, R, Q, A, E, V>) {
    this.options = options;
    this.version = options.version ?? FIRST_VERSION;
    this.#state = new State(options.state);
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
    if (this.#listener !== undefined) return undefined;
    const [oldest] = this.#state.effects.keys();
    return oldest as string | undefined;
  }

  /** Unless `isAwaited`, the encoding of the result is saved. The state comes out the same. */
  run(command: Uint8Array, context: ApplyContext | GuestCall, isAwaited = true): Uint8Array {
    const state = this.#state;
    this.#command.context = context;
    if (!this.#isOpen) this.#decoder.reset();
    resetSources(command.length);
    state.begin();
    this.#isOpen = true;
    try {
      const result = this.#execute(command, context);
      if (result !== undefined) refuseUnlessJson(result, 'the result');
      const answered = isAwaited ? encodeApplied(context.index, result) : NO_ANSWER;
      state.check();
      return answered;
    } catch (error) {
      throw isFrozen(error) ? frozen(error) : error;
    } finally {
      this.#command.context = undefined;
      state.end();
    }
  }

  commit(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#state.commit();
    if (this.#made.length > 0) this.#tellMade();
  }

  takeBack(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#state.takeBack();
    this.#made = [];
  }

  #execute(command: Uint8Array, context: ApplyContext | GuestCall): unknown {
    const level = 'level' in context ? context.level : this.level;
    if (command[0] === CommandKind.acknowledgement) {
      for (const id of this.#decoder.acknowledgement(command, level))
        this.#state.effects.delete(id);
      return undefined;
    }
    if (command[0] !== CommandKind.own) {
      throw new HoldfastError('invalid-command', 'propose commands through `use(node)`');
    }
    const decoded = this.#decoder.command(command, level);
    this.#index = context.index;
    this.#effects = 0;
    const result = this.options.apply(this.#fields, decoded, this.#contextOf(context));
    if (isPromise(result)) refuseAsync(result, 'apply');
    return result;
  }

  get #fields(): StateOf<S> {
    return this.#state.fields as StateOf<S>;
  }

  #contextOf(context: ApplyContext): CommandContext<E, C, V> {
    const { index, term, time, version = FIRST_VERSION } = context;
    const { emit, after, cancel } = this.#timers;
    const [effect, keys] = [this.#effect, this.#keys];
    return { index, term, time, version, effect, keys, emit, after, cancel };
  }

  readonly #effect = (effect: E): void => {
    const index = this.#index;
    const number = this.#effects;
    const id = effectId(index, number);
    let kept: E;
    try {
      kept = sealed(effect) as E;
    } catch (cause) {
      throw notKept('the effect', cause);
    }
    const stored = this.#state.effects.set(id, kept, lastSize() + id.length);
    // Release 0.2.0 does not count those that it refuses either.
    this.#effects += 1;
    this.#made.push(storedEffect(id, index, number, stored));
  };

  #tellMade(): void {
    const made = this.#made;
    this.#made = [];
    this.#listener?.(made);
  }

  drop(): void {
    this.takeBack();
    this.#state.first()();
    this.#onDropped();
  }

  /** See `EffectSource`. The listener gets those of open commands, once these are kept. */
  follow(listener: Listener<E>, onDropped: () => void = ignore): Iterator<PendingEffect<E>> {
    this.#listener = listener;
    this.#onDropped = onDropped;
    return openEffects(this.#state.effects, new Set(this.#made.map(({ id }) => id)));
  }

  unfollow(): void {
    this.#listener = undefined;
    this.#onDropped = ignore;
  }

  query(request: Uint8Array): Uint8Array {
    const asked = decodeQuery(request);
    const [kind] = request;
    if (kind === QueryKind.own) return encodeAnswer(this.#ask(asked as Q));
    if (kind === QueryKind.pending)
      return encodeAnswer(firstEffects(this.#state.effects, Number(asked)));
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
      if (isPromise(found)) refuseAsync(found, 'query');
      return found;
    } finally {
      keepDecoded(0);
    }
  }

  cut(): Iterable<Uint8Array> {
    return this.#state.snapshot();
  }

  entries(): Iterable<StateEntry> {
    return this.#state.entries();
  }

  reader(): GuestReader {
    let reader: StateReader | undefined;
    return {
      push: (piece) => (reader ??= this.#state.reader()).push(piece),
      finish: () => {
        const replace = reader?.finish() ?? this.#state.first();
        return () => {
          this.takeBack();
          replace();
        };
      },
    };
  }
}

/**
 * JavaScript's own errors at a change of a frozen object do not say what to do instead. A match
 * only adds a hint to the message, which is replicated state: the pattern must not change.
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

/** Replicas would continue such a command at different places of the log. */
function refuseAsync(result: Promise<unknown>, name: 'apply' | 'query'): never {
  // What it still does is refused by the state, and must not end the process.
  Promise.resolve(result).catch(() => undefined);
  const text = `\`${name}\` returned a promise: it must not be async`;
  if (name === 'query') throw new HoldfastError('invalid-argument', text);
  const remedy = 'Do what takes time before you propose, or in a handler of `effects`';
  throw new HoldfastError('invalid-command', `${text}. ${remedy}`);
}

const NO_ANSWER: Uint8Array = new Uint8Array(0);

function ignore(): void {}
