/** Adds, removes and retries the effects in a machine's state, and notifies their listener. */
import { byteStringToUtf8, utf8ToByteString } from '../../base/index.ts';
import type { MachineCall, TimerRecord } from '../../registry/index.ts';
import { decodeQueryResponse } from '../messages.ts';
import { addChange, Change, countEntry } from '../../machine-state/digest.ts';
import { lastHash, lastSize, notJsonError, sealed } from '../../machine-state/json.ts';
import type { EffectTables } from '../../machine-state/state.ts';
import {
  effectId,
  pendingEffect,
  storedEffect,
  unfinishedCalls,
  type CallCount,
  type EffectFailure,
  type EffectNote,
  type EffectSource,
  type PendingEffect,
} from './effect.ts';
import { openEffects } from './pending.ts';

type Listener<E> = (made: readonly PendingEffect<E>[]) => void;

export class StoredEffects<E> implements EffectSource<E> {
  readonly #tables: EffectTables;
  /** The effects that uncommitted commands have requested. `#listener` gets them at `commit`. */
  #made: PendingEffect<E>[] = [];
  #listener: Listener<E> | undefined = undefined;
  #onDropped: (() => void) | undefined = undefined;

  constructor(tables: EffectTables) {
    this.#tables = tables;
  }

  /** The id of the oldest pending effect; undefined while this process has a handler. */
  get unhandled(): string | undefined {
    if (this.#listener !== undefined) return undefined;
    const [oldest] = this.#tables.effects.keys();
    return oldest as string | undefined;
  }

  get oldestDate(): number | undefined {
    const [oldest] = this.#tables.effectNotes.keys();
    return oldest === undefined ? undefined : this.noteOf(String(oldest))?.date;
  }

  has(id: string): boolean {
    return this.#tables.effects.has(id);
  }

  noteOf(id: string): EffectNote | undefined {
    return this.#tables.effectNotes.get(id) as EffectNote | undefined;
  }

  /**
   * Stores an effect that the command at `index` has requested.
   * @param date undefined if no `EffectNote` is stored: below level 4, and without the registry
   * @param origin replaces the index in the effect's id; see `originOf`
   */
  add(index: number, number: number, effect: E, date: number | undefined, origin?: string): void {
    const id = effectId(origin ?? index, number);
    this.#made.push(storedEffect(id, index, number, this.#store(id, effect, index, date)));
  }

  #store(id: string, effect: unknown, index: number, date: number | undefined): unknown {
    let kept: unknown;
    try {
      kept = sealed(effect);
    } catch (cause) {
      throw notJsonError('the effect', cause);
    }
    addChange(Change.effect, lastHash());
    countEntry(Change.effect, id, kept, 1);
    const stored = this.#tables.effects.set(id, kept, lastSize() + id.length);
    if (date !== undefined) this.#note(id, /^\d/.test(id) ? { date } : { date, index });
    return stored;
  }

  #note(id: string, note: EffectNote): void {
    const kept = sealed(note);
    this.#tables.effectNotes.set(id, kept, lastSize() + id.length);
  }

  remove(id: string): void {
    this.#tables.effects.delete(id);
    this.#tables.effectNotes.delete(id);
  }

  /**
   * Records failed attempts. After its last attempt an effect becomes a dead letter, or stays
   * pending if the registry has no capacity for one.
   */
  fail(failures: readonly EffectFailure[], call: MachineCall): void {
    for (const { id, attempts, error, isLast, isSuspect } of failures) {
      if (!this.has(id)) continue;
      const { isSuspect: _before, ...note } = this.noteOf(id) ?? { date: call.date };
      const due = note.date;
      // Only a counted call is suspect, so nothing changes below level 5.
      const suspicion = isSuspect === true && note.calls === attempts && { isSuspect };
      const header = { isEffect: true, due, attempts, error: utf8ToByteString(error) } as const;
      if (isLast && call.addDeadLetter(id, { header, body: this.#jsonOf(id) })) this.remove(id);
      else this.#note(id, { ...note, attempts, error, ...suspicion });
    }
  }

  /** Counts calls. A refund is ignored if a later call has begun. */
  count(counts: readonly CallCount[], { date }: MachineCall): void {
    for (const [id, call] of counts) {
      const { calls: before = 0, isSuspect: _before, ...note } = this.noteOf(id) ?? { date };
      const calls = call === -before ? before - 1 : Math.max(before, call);
      if (this.has(id)) this.#note(id, calls > 0 ? { ...note, calls } : note);
    }
  }

  unfinished(): readonly string[] {
    const ids: string[] = [];
    for (const [id, note] of this.#tables.effectNotes.entries()) {
      if (unfinishedCalls(note as EffectNote) > 0) ids.push(String(id));
    }
    return ids;
  }

  #jsonOf(id: string): Uint8Array {
    return Buffer.from(JSON.stringify(this.#tables.effects.get(id)));
  }

  /** Turns a dead letter back into an effect, with the same id and an attempt count of 0. */
  restore(id: string, { body }: TimerRecord, { index, date }: MachineCall): void {
    const text = byteStringToUtf8(id);
    const stored = this.#store(text, decodeQueryResponse(body), index, date);
    this.#made.push(pendingEffect(text, stored, this.noteOf(text)));
  }

  /** Passes the new effects to the listener, since their commands can no longer be rolled back. */
  commit(): void {
    if (this.#made.length === 0) return;
    const made = this.#made;
    this.#made = [];
    this.#listener?.(made);
  }

  rollBack(): void {
    this.#made = [];
  }

  dropped(): void {
    this.#onDropped?.();
  }

  /** Returns the pending effects. The listener gets later ones at each `commit`. */
  follow(listener: Listener<E>, onDropped?: () => void): Iterator<PendingEffect<E>> {
    this.#listener = listener;
    this.#onDropped = onDropped;
    return openEffects(this.#tables, new Set(this.#made.map(({ id }) => id)));
  }

  unfollow(): void {
    this.#listener = undefined;
    this.#onDropped = undefined;
  }
}
