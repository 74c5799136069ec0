/**
 * Frees the locks of functions that a watcher's restart has cut off. Their process cannot release
 * them while they run, so it notes their sessions at its exit, and the next one closes those.
 */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Registry } from '../../client/index.ts';
import { holderFolder } from '../../log-store/lock/holder-file.ts';

export function noteEndedSessions(data: string, sessions: readonly number[]): void {
  try {
    for (const id of sessions) writeFileSync(join(holderFolder(data), `ended-${id}`), '');
  } catch {
    // The sessions expire.
  }
}

export function closeEndedSessions(data: string, registry: Registry): void {
  const folder = holderFolder(data);
  try {
    for (const name of readdirSync(folder)) {
      const id = /^ended-(\d+)$/.exec(name)?.[1];
      if (id === undefined) continue;
      rmSync(join(folder, name), { force: true });
      registry.closeSession(Number(id)).catch(() => undefined);
    }
  } catch {
    // The sessions expire.
  }
}
