/**
 * Renews sessions through files while the holder of a store is blocked or paused. A process writes
 * a note before its session's deadline, and any node reads the notes before it expires a session.
 * A note is named after the date until which it holds, and never changes.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { holderFolder } from '../../../log-store/lock/holder-file.ts';
import { dateNow } from '../../../system/index.ts';

const READ_AGAIN_MS = 1_000;

/** Returns whether the note was written. */
export function noteRenewal(data: string, sessions: readonly number[], ttlMs: number): boolean {
  const name = `renewal-${Math.ceil(dateNow() + ttlMs)}-${sessions[0]}`;
  try {
    const outdated = notesIn(data).filter(({ leftMs }) => leftMs <= 0);
    for (const { file } of outdated) rmSync(file, { force: true });
    writeFileSync(join(holderFolder(data), name), sessions.join());
    return true;
  } catch {
    return false;
  }
}

/** Returns the ms that each session has left by the notes. */
export function notedRenewals(data: string): (session: number) => number {
  const left = new Map<number, number>();
  try {
    for (const { file, leftMs } of notesIn(data).filter((one) => one.leftMs > 0))
      for (const id of readFileSync(file, 'utf8').split(',')) left.set(Number(id), leftMs);
    return (session) => left.get(session) ?? 0;
  } catch {
    // A note that cannot be read may name any session.
    return () => READ_AGAIN_MS;
  }
}

/** The latest note comes last. */
function notesIn(data: string): { readonly file: string; readonly leftMs: number }[] {
  const folder = holderFolder(data);
  return readdirSync(folder)
    .toSorted()
    .flatMap((name) => {
      const until = /^renewal-(\d+)-/.exec(name)?.[1];
      return until ? { file: join(folder, name), leftMs: Number(until) - dateNow() } : [];
    });
}
