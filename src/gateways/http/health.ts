/** Liveness and readiness probes. */
import type { Check } from './http-node.ts';
import { json, text, type Reply } from './reply.ts';
import type { Call } from './route.ts';

const WAITS_FOR_CLUSTER = 'it waits for the other initial members, or to be added to a cluster';
/** The names of the readiness checks that depend on other members. */
const CLUSTER_CHECKS: readonly string[] = ['leader', 'log', 'machines'];

/**
 * The state that a probe checks: the node, or its startup work while it does not take part in its
 * cluster yet.
 */
type Asked = Pick<Call, 'node' | 'preparing'>;

/**
 * The liveness probe. It always succeeds, since a restart would not help a node that waits for
 * peers.
 */
export function livez(): Reply {
  return text(200, 'ok');
}

/**
 * The readiness probe. As in Kubernetes, `verbose` lists all checks, and `exclude` skips one, such
 * as `leader` where local reads are enough.
 */
export function readyz({ query, ...asked }: Asked & Pick<Call, 'query'>): Reply {
  const excluded = query.getAll('exclude');
  const checks = checksOf(asked).filter(({ name }) => !excluded.includes(name));
  const isReady = checks.every((check) => check.fault === undefined);
  const advice = checks.flatMap((check) => check.advice ?? []);
  if (isReady && !query.has('verbose')) return text(200, ['ok', ...advice].join('\n'));
  const lines = checks.map(({ name, fault }) =>
    fault === undefined ? `[+]${name} ok` : `[-]${name} failed: ${fault}`,
  );
  return text(
    isReady ? 200 : 503,
    [...lines, ...advice, isReady ? 'ready' : 'not ready'].join('\n'),
  );
}

/**
 * Serves etcd's `/health`, for existing probes. With `serializable=true` it checks only this
 * member, so that a lost quorum does not fail a liveness probe. A quarantine does not fail it
 * either: a restart would end the quarantine, and the node would serve its diverged data.
 */
export function health({ query, ...asked }: Asked & Pick<Call, 'query'>): Reply {
  const all = asked.node?.health?.() ?? checksOf(asked);
  const checks = query.get('serializable') === 'true' ? ofLiveness(all) : all;
  const reason = checks.find((check) => check.fault !== undefined)?.fault;
  if (reason === undefined) return json({ health: 'true', reason: '' });
  return json({ health: 'false', reason }, 503);
}

function ofLiveness(checks: readonly Check[]): readonly Check[] {
  if (checks.some(({ name, fault }) => name === 'quarantine' && fault !== undefined)) return [];
  return checks.filter(({ name }) => !CLUSTER_CHECKS.includes(name));
}

function checksOf({ node, preparing }: Asked): readonly Check[] {
  if (node !== undefined) return node.readiness();
  const fault = preparing === undefined ? WAITS_FOR_CLUSTER : `it ${preparing}`;
  return [{ name: 'started', fault }];
}
