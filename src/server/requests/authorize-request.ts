/** Authorizes the requests that are neither commands nor queries. */
import { supports, type HoldfastError } from '../../base/index.ts';
import type { RaftNode } from '../../node/index.ts';
import type { Request } from '../../protocol/index.ts';
import { authorize, NODE, type RegistryView } from '../../registry/index.ts';
import { permissionsForRequest } from './request-permissions.ts';
import { errorOfRejection } from './request-rules.ts';

/**
 * How long a quarantine or reinstall request (`maintain`) waits for a read barrier. After that it
 * is authorized from this node's local state.
 */
const CUT_OFF_MS = 500;

/**
 * Whether the node may authorize a request from its own state, without a read barrier. Commands are
 * authorized in log order, and session renewals by the leader.
 */
export function isAuthorizedLocally(request: Request): boolean {
  if (request.type === 'query') return request.consistency === 'local';
  if (request.type === 'examine') return request.diagnostic.type !== 'metrics';
  return request.type !== 'propose' && request.type !== 'leaderQuery' && request.type !== 'status';
}

/** Returns an error unless this node's applied permissions allow `login` to make the request. */
export function denialOf(
  registry: RegistryView,
  login: number,
  request: Request,
): HoldfastError | undefined {
  const { rights } = registry;
  if (rights.isOpen || login === NODE) return undefined;
  const required = permissionsForRequest(request, {
    isOpen: (session) => registry.openedWith(session) !== undefined,
    keyOfQueueEntry: (name, from) => registry.keyOfQueueEntry(name, from),
  });
  const rejection = authorize(rights, login, required);
  return rejection && errorOfRejection(rejection);
}

/**
 * Rejects unless the login is authorized for an operator action. Membership and leadership change
 * on the leader, which does not know the caller. So this node first applies all committed entries,
 * including permission changes. Actions on this node alone also work without a quorum: they are
 * then authorized from its local state.
 */
export function authorizeLatest(
  node: Pick<RaftNode, 'level' | 'readBarrier'>,
  registry: RegistryView,
  login: number,
  request: Extract<Request, { type: 'member' | 'transfer' | 'maintain' }>,
): Promise<void> | undefined {
  // A freshly started node's log may hold a higher cluster level than it has applied so far.
  const level = Math.max(registry.level, node.level ?? 0);
  if (login === NODE || !supports(level, 'authorization')) return undefined;
  const isOwn = request.type === 'maintain';
  const timeoutMs = isOwn ? CUT_OFF_MS : request.timeoutMs;
  return new Promise((resolve, reject) => {
    const learnt = (error: HoldfastError | undefined): void => {
      const rejection = (isOwn ? undefined : error) ?? denialOf(registry, login, request);
      if (rejection === undefined) resolve();
      else reject(rejection);
    };
    node.readBarrier('linearizable', learnt, timeoutMs === 0 ? {} : { timeoutMs });
  });
}
