import { HoldfastError } from '../../base/index.ts';
import { type ByteString, MAP_PREFIX } from '../../registry/schema/index.ts';
import { knownOptions } from '../values/option-names.ts';
import { checkSchema } from '../values/schemas.ts';
import { detailsIn, MapAccess } from './map-access.ts';
import { MapHandle } from './map-handle.ts';
import { encodeMapName } from './map-changes.ts';
import { MapOpening } from './map-opening.ts';
import { RawMapClient } from './map-raw.ts';
import { MapValues } from './map-values.ts';
import { registryClosed, throwAsUnknown } from '../link/errors.ts';
import { recordsUnder } from '../calls/reads.ts';
import { abortError, sharedController, WaitEnd } from '../time/waiting.ts';
import type { AnyMapOptions, ValueRules } from '../api/any-map-options.ts';
import type { CallOptions } from '../api/common.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { InvalidMapEntry, MapDetails, RawMap } from '../api/maps.ts';
import type { SessionRef } from '../api/sessions.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';

/**
 * The settings of an open map. Every call that opens it in this process must pass the same ones.
 */
interface Settings extends ValueRules {
  readonly persist: boolean;
  readonly prune: boolean;
  readonly session: SessionRef | undefined;
  readonly onInvalid: ((entry: InvalidMapEntry) => void) | undefined;
}

/** A map that is open or being opened. */
interface Opened {
  readonly settings: Settings;
  readonly controller: AbortController;
  readonly handle: Promise<MapHandle<unknown, unknown>>;
}

const SETTINGS = [
  'persist',
  'prune',
  'session',
  'schema',
  'validate',
  'codec',
  'onInvalid',
] as const satisfies readonly (keyof Settings)[];

/**
 * Error codes that concern only the call that began to open a map: its own signal or timeout. Other
 * calls that wait for the same map retry instead of failing.
 */
const ENDED_BY_CALLER: ReadonlySet<string> = new Set(['aborted', 'timeout']);

/** Opens maps, and caches the open maps of one registry client by name. */
export class Maps {
  readonly #calls: RegistryCalls;
  readonly #opened = new Map<ByteString, Opened>();
  /**
   * Maps that are being detached. Reopening one waits for the detach, which could otherwise undo
   * the new open.
   */
  readonly #leaving = new Map<ByteString, Promise<void>>();
  #closed = false;

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
  }

  /**
   * Opens a map, or returns the one that is open. The caller makes sure that `Out` and `In` are the
   * types of the options' schema or codec.
   */
  async open<Out, In>(name: string, options: AnyMapOptions): Promise<MapHandle<Out, In>> {
    const map = encodeMapName(name);
    const settings = settingsOf(options);
    for (;;) {
      if (this.#closed) throw registryClosed();
      const known = this.#opened.get(map);
      if (known !== undefined) checkSameSettings(name, known.settings, settings);
      if (known === undefined) {
        return (await this.#open(map, settings, options).handle) as MapHandle<Out, In>;
      }
      const found = (await this.#join(known, options)) as MapHandle<Out, In> | undefined;
      // Confirm that the cached map still exists: another client may have just dropped it.
      if (found !== undefined && (await found.exists(callOptions(options)))) return found;
    }
  }

  /**
   * Waits for a map that another call opens. Resolves to undefined when that call gave up because
   * of its own signal or timeout.
   */
  async #join(
    { handle }: Opened,
    call: CallOptions,
  ): Promise<MapHandle<unknown, unknown> | undefined> {
    const joined = handle.catch((error: unknown) => {
      if (error instanceof HoldfastError && ENDED_BY_CALLER.has(error.code)) return undefined;
      throw error;
    });
    return await this.#within(call, joined);
  }

  raw(name: string): RawMap {
    return new RawMapClient(new MapAccess(this.#calls, encodeMapName(name), 0));
  }

  async list(options: ReadOptions): Promise<readonly MapDetails[]> {
    return (await recordsUnder(this.#calls, MAP_PREFIX, options)).map(detailsIn);
  }

  close(): void {
    this.#closed = true;
    const error = registryClosed();
    for (const { controller } of this.#opened.values()) controller.abort(error);
  }

  #open(map: ByteString, settings: Settings, options: CallOptions): Opened {
    const controller = sharedController();
    const opened = { settings, controller, handle: this.#load(map, settings, controller, options) };
    this.#opened.set(map, opened);
    const forget = (): void => {
      if (this.#opened.get(map) === opened) this.#opened.delete(map);
    };
    controller.signal.addEventListener('abort', forget, { once: true });
    opened.handle.catch((error: unknown) => {
      forget();
      controller.abort(error);
    });
    return opened;
  }

  async #load(
    map: ByteString,
    settings: Settings,
    controller: AbortController,
    call: CallOptions,
  ): Promise<MapHandle<unknown, unknown>> {
    const { persist, prune, session } = settings;
    const closed = (error: HoldfastError): void => controller.abort(error);
    const { signal } = controller;
    const leaving = (left: Promise<void>): void => this.#leave(map, left);
    const wanted = { options: { persist, prune }, session, signal, closed, leaving };
    await this.#within(call, this.#leaving.get(map) ?? Promise.resolve());
    const opening = await MapOpening.open(this.#calls, map, wanted, callOptions(call));
    const onInvalid = settings.onInvalid ?? ((): void => undefined);
    const values = new MapValues<unknown, unknown>(settings);
    const parts = { opening, values, onInvalid, prune, session, controller };
    try {
      const handle = await MapHandle.load(parts, callOptions(call));
      if (signal.aborted) throw signal.reason as HoldfastError;
      return handle;
    } catch (error) {
      // Loading failed, so undo the open on the cluster. If that fails too, the map is detached
      // when the session ends.
      opening.detach(undefined).catch(() => undefined);
      // The outcome is `unknown`, because the open may have created the map.
      return throwAsUnknown(error);
    }
  }

  #leave(map: ByteString, left: Promise<void>): void {
    const forget = (): void => {
      if (this.#leaving.get(map) === settled) this.#leaving.delete(map);
    };
    const settled = left.then(forget, forget);
    this.#leaving.set(map, settled);
  }

  /**
   * Waits for a promise, at most until the call's signal aborts or its `timeout` passes. Without an
   * explicit `timeout` no timer is set: the awaited work has its own, with a more informative
   * error.
   */
  async #within<T>(call: CallOptions, promise: Promise<T>): Promise<T> {
    const deadline = this.#calls.deadline(callOptions(call));
    const { signal } = deadline;
    const end = new WaitEnd().onAbortOf(signal, () => abortError(signal!, 'opening the map'));
    if (deadline.kind === 'given') deadline.limit(end, lateError);
    try {
      return await end.race(promise);
    } finally {
      end.dispose();
    }
  }
}

function lateError(): HoldfastError {
  return new HoldfastError(
    'timeout',
    'opening the map, or an earlier detach() of it, timed out: try again, or raise `timeout`',
  );
}

function callOptions({ timeout, signal }: CallOptions): CallOptions {
  return {
    ...(timeout === undefined ? {} : { timeout }),
    ...(signal === undefined ? {} : { signal }),
  };
}

function settingsOf(options: AnyMapOptions): Settings {
  knownOptions('map', options);
  const { session, schema, validate, codec, onInvalid } = options;
  const [persist, prune] = [options.persist ?? true, options.prune ?? false];
  if (schema !== undefined && validate !== undefined) {
    throw invalid('a map takes schema or validate, not both');
  }
  if (schema !== undefined) checkSchema('map options: schema', schema);
  return { persist, prune, session, schema, validate, codec, onInvalid };
}

function invalid(rule: string): HoldfastError {
  return new HoldfastError('invalid-argument', `map options: ${rule}`);
}

function checkSameSettings(name: string, has: Settings, wanted: Settings): void {
  for (const setting of SETTINGS) {
    if (has[setting] === wanted[setting]) continue;
    const [there, asked] = [has[setting], wanted[setting]];
    const values =
      typeof there === 'boolean' && typeof asked === 'boolean'
        ? `${setting} ${there}, not ${asked}`
        : `another ${setting}: open it once and share it`;
    throw new HoldfastError(
      'map-conflict',
      `map '${name}' is already open in this client with ${values}`,
    );
  }
}
