/** Finds the limits that are nearly used up, for the status and for one metric. */
import { gauge, type Metric } from '../../metrics/index.ts';
import type { NodeStatus } from '../../node/index.ts';
import { GUEST, JOB_LIMITS, type QueueUse, type RegistryView } from '../../registry/index.ts';
import { shownBytes } from '../requests/log-text.ts';
import type { UserLimiter } from '../requests/user-limits.ts';

/** The fraction from which the limit of a quota or a user is reported. */
const NEAR = 0.9;
/** Other limits are reported sooner, since a burst reaches them quickly, and affects everyone. */
const SHARED_NEAR = 0.8;
/** The maximum number of nearly reached limits in the status. The fullest come first. */
const MAX_SHOWN = 10;
const OF_MACHINE = ['maxMachineBytes', 'maxMachineTimers'] as const;
/** The limits of the cluster and the node. Anyone may see their use. */
const SHARED = ['state', 'heap', 'maxSessions', 'maxClients', 'queues', ...OF_MACHINE] as const;
const KINDS = ['keys', 'bytes', 'sessions', 'writes', 'watches', 'queue', ...SHARED] as const;

interface NearLimit {
  readonly kind: (typeof KINDS)[number];
  /** The key prefix of the quota, or the name of the user, queue or machine; otherwise ''. */
  readonly name: string;
  readonly used: number;
  readonly limit: number;
}

interface LimitSources {
  readonly registry: { readonly view: RegistryView };
  readonly node: { status(): NodeStatus };
  readonly connections?: { readonly clients: number } | undefined;
  readonly limits?: { readonly maxClients?: number };
}

const isShared = (kind: string): boolean => SHARED.some((one) => one === kind);

const fullestFirst = (a: QueueUse, b: QueueUse): number => b.used / b.limit - a.used / a.limit;

export function nearlyFull(queues: readonly QueueUse[]): readonly QueueUse[] {
  const near = queues.filter(({ used, limit }) => used > 0 && used >= limit * SHARED_NEAR);
  return near.toSorted(fullestFirst);
}

/** Returns the limits that are nearly used up, the fullest first. */
function nearLimits(sources: LimitSources, shares: UserLimiter): readonly NearLimit[] {
  const registry = sources.registry.view;
  const { use, limits, counts, machineSizes } = registry;
  const { state, fullHeap: heap } = sources.node.status();
  const queues = registry.jobs?.use() ?? [];
  const found: NearLimit[] = [];
  const add = (kind: NearLimit['kind'], name: string, used: number, limit: number): void => {
    const share = isShared(kind) ? SHARED_NEAR : NEAR;
    if (limit > 0 && used >= limit * share) found.push({ kind, name, used, limit });
  };
  if (state) add('state', '', state.usedBytes, state.limitBytes);
  if (heap) found.push({ kind: 'heap', name: '', used: heap.usedBytes, limit: heap.limitBytes });
  add('maxSessions', '', counts.sessions, limits.maxSessions);
  add('maxClients', '', sources.connections?.clients ?? 0, sources.limits?.maxClients ?? 0);
  add('queues', '', queues.length, JOB_LIMITS.queues);
  for (const { name, bytes, timers, deadLetters } of machineSizes) {
    add('maxMachineBytes', name, bytes, limits.maxMachineBytes);
    add('maxMachineTimers', name, Math.max(timers, deadLetters), limits.maxMachineTimers);
  }
  for (const { quota, keys, bytes } of use.quotas.all()) {
    add('keys', quota.prefix, keys, quota.maxKeys);
    add('bytes', quota.prefix, bytes, quota.maxBytes);
  }
  for (const { id, name, maxSessions } of registry.rights.records.users.values()) {
    if (maxSessions > 0) add('sessions', name, use.sessions.ownedBy(id), maxSessions);
  }
  for (const { user, used } of shares.rates()) add('writes', user.name, used, user.writesPerSecond);
  for (const { user, used, limit } of shares.watches()) add('watches', user.name, used, limit);
  for (const one of nearlyFull(queues)) found.push({ kind: 'queue', ...one });
  return found.toSorted(fullestFirst);
}

/**
 * Formats the nearly reached limits that a login may see: all with the permission `sessions`,
 * otherwise the user's own limits and quotas. Only those who may read a queue get its name.
 */
export function visibleLimits(
  sources: LimitSources,
  shares: UserLimiter,
  login: number,
): readonly string[] {
  const registry = sources.registry.view;
  const { rights } = registry;
  const seesAll = rights.may(login, { type: 'power', power: 'sessions' });
  const user = rights.records.users.get(rights.userOf(login) ?? GUEST);
  const near = nearLimits(sources, shares).flatMap((one) => {
    const { kind, name } = one;
    // The status has a field of its own for the state.
    if (isShared(kind)) return kind === 'state' ? [] : one;
    if (kind === 'queue' && registry.mayReadQueue(login, name)) return one;
    if (kind === 'queue') return seesAll ? { ...one, name: '' } : [];
    const isOwn = isQuota(kind) ? rights.seesQuota(login, name) : name === user?.name;
    return seesAll || isOwn ? one : [];
  });
  const texts = near.slice(0, MAX_SHOWN).map(limitText);
  const more = near.length - texts.length;
  return more === 0 ? texts : [...texts, `${more} more`];
}

function isQuota(kind: NearLimit['kind']): boolean {
  return kind === 'keys' || kind === 'bytes';
}

function limitText({ kind, name, used, limit }: NearLimit): string {
  if (kind === 'heap') return `bytes of the heap: ${used} of ${limit}`;
  if (isShared(kind)) return `${kind}${name && ` of ${name}`}: ${used} of ${limit}`;
  const queue = name === '' ? 'a queue that you may not read' : `queue ${shownBytes(name)}`;
  if (kind === 'queue') return `bytes of ${queue}: ${used} of ${limit}`;
  const of = isQuota(kind) ? `under ${shownBytes(name)}` : `of ${shownBytes(name)}`;
  const what = kind === 'writes' ? 'writes a second' : kind;
  return `${what} ${of}: ${used} of ${limit}`;
}

/**
 * Counts the nearly reached limits by kind. It omits all names and prefixes, since reading metrics
 * requires no authentication.
 */
export function nearLimitsMetric(sources: LimitSources, shares: UserLimiter): Metric {
  const near = nearLimits(sources, shares);
  return gauge(
    'holdfast_near_limits',
    'Nearly reached limits: quotas and users from 90%, the heap from 75%, others from 80%.',
    KINDS.map((kind) => {
      return { value: near.filter((one) => one.kind === kind).length, labels: { limit: kind } };
    }),
  );
}
