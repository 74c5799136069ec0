import type { RegistryCommand } from '../../registry/schema/index.ts';
import type { ActingSession } from './acting-session.ts';

const RELEASES: ReadonlySet<string> = new Set<RegistryCommand['type']>([
  'unlock',
  'breakLock',
  'closeSession',
  'detachMap',
  'tableDisconnect',
  'acknowledgeNotices',
]);

/** The sessions in which workers report the results of jobs. */
export const WORKER_SESSIONS: WeakSet<ActingSession> = new WeakSet();

/** Whether a write frees or keeps something, so that rejecting it would only cause more work. */
export function isEssential({ type }: RegistryCommand, session: ActingSession): boolean {
  return RELEASES.has(type) || WORKER_SESSIONS.has(session);
}
