import { HoldfastError } from '../../base/index.ts';
import { onAbort } from '../../system/index.ts';
import { ClientSession } from '../sessions/client-session.ts';
import { MapAccess } from './map-access.ts';
import type { ByteString, MapOptions as StoredOptions } from '../../registry/schema/index.ts';
import type { CallOptions } from '../api/common.ts';
import type { SessionRef } from '../api/sessions.ts';
import type { ActingSession } from '../calls/acting-session.ts';
import { retryWithBackoff } from '../calls/retry-with-backoff.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';

const FINAL: ReadonlySet<string> = new Set(['no-such-map', 'map-conflict', 'closed']);

/** How to open the map, and the callbacks for when it closes or is detached. */
interface Wanted {
  readonly options: StoredOptions;
  /** The session that opens the map; undefined for the registry's own. */
  readonly session: SessionRef | undefined;
  /** Aborts when the map closes. */
  readonly signal: AbortSignal;
  /** Called with the reason when the map can no longer be kept open. */
  readonly closed: (error: HoldfastError) => void;
  /** Called when the map is being detached, with a promise that settles afterwards. */
  readonly leaving: (left: Promise<void>) => void;
}

/**
 * Keeps a map open for a session. When the registry's own session ends, the map is reopened in the
 * replacement session, unless it was dropped meanwhile. When a user-supplied session ends, the map
 * closes.
 */
export class MapOpening {
  readonly access: MapAccess;
  readonly #wanted: Wanted;
  #acting: ActingSession;

  /** Opens the map of this name, creating it if it does not exist. */
  static async open(
    calls: RegistryCalls,
    map: ByteString,
    wanted: Wanted,
    call: CallOptions,
  ): Promise<MapOpening> {
    const deadline = calls.deadline(call);
    return await calls.inSession(wanted.session, deadline, true, async (acting) => {
      const created = await new MapAccess(calls, map, 0).open(wanted.options, acting, deadline);
      return new MapOpening(new MapAccess(calls, map, created), wanted, acting);
    });
  }

  private constructor(access: MapAccess, wanted: Wanted, acting: ActingSession) {
    this.access = access;
    this.#wanted = wanted;
    this.#acting = acting;
    this.#guard(acting);
  }

  /** Closes the map if the deadline of a user-supplied session has passed. */
  check(): void {
    const isOfUser = this.#wanted.session !== undefined;
    if (isOfUser && this.#acting instanceof ClientSession) this.#acting.check();
  }

  detach(options: CallOptions | undefined): Promise<void> {
    const left = this.access.detach(this.#acting, this.access.calls.deadline(options));
    this.#wanted.leaving(left);
    return left;
  }

  /**
   * Reopens or closes the map when the session `acting` ends. A session that is known only by its
   * id has no signal, so its end is noticed only when a write fails.
   */
  #guard(acting: ActingSession): void {
    this.#acting = acting;
    if (!(acting instanceof ClientSession)) return;
    const { signal } = acting;
    const { session, signal: keeping, closed } = this.#wanted;
    const ended = (): void => {
      if (keeping.aborted) return;
      if (session === undefined) void this.#openAgain();
      else closed(reasonOf(signal));
    };
    if (signal.aborted) ended();
    else onAbort(keeping, onAbort(signal, ended));
  }

  async #openAgain(): Promise<void> {
    const { calls } = this.access;
    const { options, signal, closed } = this.#wanted;
    const open = async (): Promise<void> => {
      const deadline = calls.deadline({ signal });
      const acting = await calls.sessions.sessionFor(undefined, deadline, true);
      if (signal.aborted) return;
      // Record the session before sending the open, so that a concurrent `detach` uses it.
      this.#acting = acting;
      await this.access.open(options, acting, deadline);
      this.#guard(acting);
    };
    try {
      await retryWithBackoff(open, calls.environment, signal, (error) => !isFinal(error));
    } catch (error) {
      if (isFinal(error)) closed(error);
    }
  }
}

/** Whether the error is permanent, so that no retry can succeed. */
function isFinal(error: unknown): error is HoldfastError {
  return error instanceof HoldfastError && FINAL.has(error.code);
}

function reasonOf(signal: AbortSignal): HoldfastError {
  const reason: unknown = signal.reason;
  return reason instanceof HoldfastError
    ? reason
    : new HoldfastError(
        'session-expired',
        'the session that opened the map has ended: open the map again',
      );
}
