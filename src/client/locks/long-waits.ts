/** Warns of calls that wait long for a lock. A deadlock has no other sign. */
import type { ByteString } from '../../registry/schema/index.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { resultOf } from '../calls/results.ts';
import { sessionWithKeys } from '../sessions/session-keys.ts';
import type { WaitEnd } from '../time/waiting.ts';
import { textOf } from '../values/records.ts';
import type { Locks } from './locks.ts';

const LONG_MS = 10_000;
/** After a warning, other waits for that lock cause none for this time. */
const QUIET_MS = 60_000;
/** At most so many locks are named in that time. */
const MAX_NAMED = 10;
const REMEDY =
  'If the holder waits for this call, neither ends: set `wait`, ' +
  'and take several locks with withLock([a, b], fn)';

export class LongWaits {
  readonly #locks: Locks;
  /** By lock, the earliest first. */
  readonly #quietUntilMs = new Map<ByteString, number>();
  /** The long waits without a warning since the last one. */
  #suppressed = 0;

  constructor(locks: Locks) {
    this.#locks = locks;
  }

  watch(name: ByteString, end: WaitEnd): void {
    const { environment } = this.#locks.calls;
    if (environment.warn === undefined) return;
    end.whenLasting(LONG_MS, environment, () => void this.#warn(name));
  }

  async #warn(name: ByteString): Promise<void> {
    const { calls, turns } = this.#locks;
    const { environment } = calls;
    const nowMs = environment.now();
    for (const [one, untilMs] of this.#quietUntilMs) {
      if (untilMs > nowMs) break;
      this.#quietUntilMs.delete(one);
    }
    if (this.#quietUntilMs.has(name) || this.#quietUntilMs.size >= MAX_NAMED) {
      this.#suppressed++;
      return;
    }
    this.#quietUntilMs.set(name, nowMs + QUIET_MS);
    const lock = textOf(name);
    const holder = await holderOf(calls, name).catch(() => undefined);
    const held = holder === undefined ? 'whose holder is unknown' : `held by ${holder}`;
    const fact = `a call has waited ${LONG_MS / 1_000} s for lock '${lock}'`;
    const isLost = turns.phaseOf(name) === 'lost';
    const text = isLost ? `${fact}: ${turns.obstacle(name)}` : `${fact}, ${held}. ${REMEDY}`;
    const suppressed = this.#suppressed;
    this.#suppressed = 0;
    const note = suppressed === 0 ? '' : ` (${suppressed} more like it suppressed)`;
    environment.warn?.(text + note, {
      lock,
      ...(suppressed > 0 && { suppressed }),
    });
  }
}

/** Describes the earliest holder. A caller may lack the permission to read its session. */
async function holderOf(calls: RegistryCalls, name: ByteString): Promise<string | undefined> {
  const query = { type: 'lockQueue', name, limit: 1, after: 0 } as const;
  const result = await calls.query(query, 'linearizable', calls.deadline(undefined));
  const [holder] = resultOf(result, 'lockQueue').queue;
  if (holder === undefined) return undefined;
  const session = `session ${holder.session}`;
  if (calls.sessions.find(holder.session) !== undefined) return `${session} of this client`;
  const details = await sessionWithKeys(calls, holder.session, { limit: 1 }).catch(() => undefined);
  const client = details?.client;
  return client ? `${session} of ${client.name} (pid ${client.pid} on ${client.host})` : session;
}
