/** Decides what a client may ask of this node, beside commands and queries. */
import type { HoldfastError } from '../../base/index.ts';
import type { RaftNode } from '../../node/index.ts';
import type { Request } from '../../protocol/index.ts';
import { authorize, NODE, RIGHTS_LEVEL, type RegistryStateMachine } from '../../registry/index.ts';
import { permissionsForRequest } from './request-permissions.ts';
import { errorOfRejection } from './request-rules.ts';

/** How long an operator waits who asks something of a node that is cut off. */
const CUT_OFF_MS = 500;

/**
 * Whether the node may authorize a request by its own state, without a read barrier. Commands and
 * renewals are authorized in the order of the log, and by the leader.
 */
export function isAuthorizedLocally(request: Request): boolean {
  if (request.type === 'query') return request.consistency === 'local';
  if (request.type === 'examine') return request.diagnostic.type !== 'metrics';
  return request.type !== 'propose' && request.type !== 'leaderQuery' && request.type !== 'status';
}

/** Why a login may not do this, by the rights that this node knows. */
export function denialOf(
  registry: RegistryStateMachine,
  login: number,
  request: Request,
): HoldfastError | undefined {
  const { rights } = registry;
  if (rights.isOpen || login === NODE) return undefined;
  const required = permissionsForRequest(request, {
    isOpen: (session) => registry.openedWith(session) !== undefined,
    keyOfPlace: (name, from) => registry.keyOfPlace(name, from),
  });
  const rejection = authorize(rights, login, required);
  return rejection && errorOfRejection(rejection);
}

/**
 * Rejects unless a login may do what an operator asks for. Members and leadership change elsewhere,
 * where nobody knows who asked. So this node first learns all that is committed, rights included.
 * What concerns this node alone is decided without a quorum, too, by the rights that it knows.
 */
export function demandLatest(
  node: Pick<RaftNode, 'level' | 'readBarrier'>,
  registry: RegistryStateMachine,
  login: number,
  request: Extract<Request, { type: 'member' | 'transfer' | 'maintain' }>,
): Promise<void> | undefined {
  // A node that was just started may have yet to apply what its log says.
  const level = Math.max(registry.level, node.level ?? 0);
  if (login === NODE || level < RIGHTS_LEVEL) return undefined;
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
