/** Records who held each lock, as the replicated state had it, for the report. */
import { textOf } from '../../src/client/values/records.ts';
import type { RegistryView } from '../../src/registry/registry-view.ts';
import type { QueueEntryRef, SessionId } from '../../src/registry/schema/index.ts';
import { partsOf } from './retry-safety.ts';
import type { HoldEnd, LockHold } from './run-record.ts';

interface SessionLife {
  readonly id: SessionId;
  readonly ttlMs: number;
  readonly fromMs: number;
  toMs?: number;
}

interface Hold {
  readonly lock: string;
  readonly token: number;
  readonly session: SessionLife;
  readonly delayMs: number;
  readonly fromMs: number;
  toMs?: number;
  end: HoldEnd;
}

/** How long a lock stays with a holder that has stopped: its session's TTL, then its delay. */
export interface HoldTerms {
  readonly lock: string;
  readonly ttlMs: number;
  readonly delayMs: number;
}

export class HoldLog {
  readonly #holds: Hold[] = [];
  /** The holds that have not ended, by their tokens and locks. */
  readonly #open = new Map<string, Hold>();
  readonly #sessions = new Map<SessionId, SessionLife>();
  /** The sessions that are open, and have held a lock. */
  readonly #watched = new Set<SessionLife>();
  #revision = 0;

  /** Call it once for each command, with the state of the first node that has applied it. */
  applied(view: RegistryView, index: number, command: Uint8Array, nowMs: number): void {
    // The id of a session is the index of the command that opened it.
    const opened = view.sessions.get(index as SessionId);
    if (opened !== undefined) {
      this.#sessions.set(opened.id, { id: opened.id, ttlMs: opened.ttlMs, fromMs: nowMs });
    }
    for (const session of this.#watched) {
      if (view.sessions.get(session.id) !== undefined) continue;
      session.toMs = nowMs;
      this.#watched.delete(session);
    }
    if (view.revision === this.#revision) return;
    this.#revision = view.revision;
    const held = this.#noteHolders(view, nowMs);
    for (const [key, hold] of this.#open) {
      if (held.has(key)) continue;
      hold.toMs = nowMs;
      hold.end = endOf(hold, command);
      this.#open.delete(key);
    }
  }

  /** Begins a hold for each new holder, and returns the keys of all present holds. */
  #noteHolders(view: RegistryView, nowMs: number): ReadonlySet<string> {
    const held = new Set<string>();
    if (view.counts.locksHeld === 0) return held;
    view.locks.scan('', ({ key: name, granted }) => {
      for (const { session: id, token, entry, terms } of granted.values()) {
        const session = this.#sessions.get(id);
        // An entry that expires has lost its session, and stays only for its lock-delay.
        if (session === undefined || entry.latest.expiresAt !== undefined) continue;
        const key = keyOf({ name, session: id, token });
        held.add(key);
        if (this.#open.has(key)) continue;
        const { delayMs } = terms;
        const hold: Hold = {
          lock: textOf(name),
          token,
          session,
          delayMs,
          fromMs: nowMs,
          end: 'held',
        };
        this.#holds.push(hold);
        this.#open.set(key, hold);
        this.#watched.add(session);
      }
      return true;
    });
    return held;
  }

  /** Undefined unless the queue entry holds its lock now. */
  termsOf(entry: QueueEntryRef): HoldTerms | undefined {
    const hold = this.#open.get(keyOf(entry));
    return hold && { lock: hold.lock, ttlMs: hold.session.ttlMs, delayMs: hold.delayMs };
  }

  /**
   * Until when a waiter may be kept by a holder that has stopped: by the lock-delay of an expired
   * session, or by a session that expires within `maxTtlMs` after the cluster was healed.
   */
  blockedUntilMs(healedAtMs: number, maxTtlMs: number): number {
    return this.#holds.reduce((latest, { end, toMs = 0, delayMs, session: { ttlMs } }) => {
      if (end === 'expired') return Math.max(latest, toMs + delayMs);
      return end === 'held' && ttlMs <= maxTtlMs ? Math.max(latest, healedAtMs + ttlMs) : latest;
    }, 0);
  }

  /** @param clientOf the name of the client that has written in a session, if one has */
  toRecord(endMs: number, clientOf: (session: number) => string | undefined): LockHold[] {
    return this.#holds.map(({ lock, token, session, fromMs, toMs = endMs, end }) => {
      const holder = clientOf(session.id) ?? 'another client';
      return { lock, holder, token, session: { toMs: endMs, ...session }, fromMs, toMs, end };
    });
  }
}

function keyOf({ name, session, token }: QueueEntryRef): string {
  return `${token} ${session} ${name}`;
}

/** How the command ended the hold. */
function endOf({ token }: Hold, bytes: Uint8Array): HoldEnd {
  for (const { command } of partsOf(bytes)) {
    if (command.type === 'expireSessions') return 'expired';
    if (command.type === 'breakLock' && command.token === token) return 'broken';
  }
  return 'released';
}
