/** Reads the unacknowledged effects from their table. */
import { MIB } from '../../base/index.ts';
import { checkJson, lastSize } from '../../machine-state/json.ts';
import type { EffectTables } from '../../machine-state/state.ts';
import type { CapturedPage } from '../../machine-state/table.ts';
import { pendingEffect, type EffectNote, type ListedEffect, type PendingEffect } from './effect.ts';

/** The most pending effects that a query returns, whatever limit it asks for. */
const MAX_LISTED_EFFECTS = 10_000;
const MAX_LISTED_BYTES = 4 * MIB;

export function firstEffects(tables: EffectTables, limit: number): ListedEffect<unknown>[] {
  const pending: ListedEffect<unknown>[] = [];
  let bytes = 0;
  for (const [id, effect] of tables.effects.entries()) {
    const { length } = pending;
    if (length >= limit || length >= MAX_LISTED_EFFECTS || bytes >= MAX_LISTED_BYTES) break;
    pending.push(listedEffect(tables, String(id), effect));
    checkJson(pending.at(-1));
    bytes += lastSize();
  }
  return pending;
}

export function listedEffect(
  tables: EffectTables,
  id: string,
  effect: unknown,
): ListedEffect<unknown> {
  const stored = (tables.effectNotes.get(id) ?? {}) as Partial<EffectNote>;
  const { calls: _calls, isSuspect: _isSuspect, ...note } = stored;
  return { ...pendingEffect(id, effect), ...note };
}

/**
 * Iterates over the effects that are in the table now, except the ids in `others`. They are read
 * lazily, since there may be a million. Effects that are acknowledged in the meantime are skipped.
 */
export function openEffects<E>(
  tables: EffectTables,
  others: ReadonlySet<string>,
): Iterator<PendingEffect<E>> {
  // The tables are read now, since a restore replaces them.
  const { effects, effectNotes } = tables;
  return readEffects({ effects, effectNotes }, effects.capture(), others);
}

function* readEffects<E>(
  { effects, effectNotes }: EffectTables,
  pages: readonly CapturedPage[],
  others: ReadonlySet<string>,
): Generator<PendingEffect<E>, undefined> {
  for (const { keys, values } of pages) {
    for (let i = 0; i < keys.length; i++) {
      const id = keys[i];
      if (id === undefined || !effects.has(id) || others.has(String(id))) continue;
      yield pendingEffect(String(id), values[i], effectNotes.get(id) as EffectNote | undefined);
    }
  }
}
