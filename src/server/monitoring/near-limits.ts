/** Finds the quotas, users and queues that are near their limits. */
import { gauge, type Metric } from '../../metrics/index.ts';
import { GUEST, type QueueUse, type RegistryView } from '../../registry/index.ts';
import { shownBytes } from '../requests/log-text.ts';
import type { UserLimiter } from '../requests/user-limits.ts';

/** The fraction of a limit from which usage is reported as near the limit. */
const NEAR = 0.9;
/** A queue is reported sooner, like the state's memory, since a burst fills it quickly. */
const QUEUE_NEAR = 0.8;
/** The maximum number of nearly reached limits in the status. The fullest come first. */
const MAX_SHOWN = 10;
const KINDS = ['keys', 'bytes', 'sessions', 'writes', 'watches', 'queue'] as const;

interface NearLimit {
  readonly kind: (typeof KINDS)[number];
  /** The key prefix of the quota, or the name of the user or queue; '' if that is hidden. */
  readonly name: string;
  readonly used: number;
  readonly limit: number;
}

type Registry = Pick<RegistryView, 'rights' | 'use' | 'jobs' | 'mayReadQueue'>;

const fullestFirst = (a: QueueUse, b: QueueUse): number => b.used / b.limit - a.used / a.limit;

export function nearlyFull(queues: readonly QueueUse[]): readonly QueueUse[] {
  const near = queues.filter(({ used, limit }) => used > 0 && used >= limit * QUEUE_NEAR);
  return near.toSorted(fullestFirst);
}

/** Returns the limits that are nearly used up, the fullest first. */
export function nearLimits(registry: Registry, shares: UserLimiter): readonly NearLimit[] {
  const { use } = registry;
  const found: NearLimit[] = [];
  const add = (kind: NearLimit['kind'], name: string, used: number, limit: number): void => {
    if (limit > 0 && used >= limit * NEAR) found.push({ kind, name, used, limit });
  };
  for (const { quota, keys, bytes } of use.quotas.all()) {
    add('keys', quota.prefix, keys, quota.maxKeys);
    add('bytes', quota.prefix, bytes, quota.maxBytes);
  }
  for (const { id, name, maxSessions } of registry.rights.records.users.values()) {
    if (maxSessions > 0) add('sessions', name, use.sessions.ownedBy(id), maxSessions);
  }
  for (const { user, used } of shares.rates()) add('writes', user.name, used, user.writesPerSecond);
  for (const { user, used, limit } of shares.watches()) add('watches', user.name, used, limit);
  for (const one of nearlyFull(registry.jobs?.use() ?? [])) found.push({ kind: 'queue', ...one });
  return found.toSorted(fullestFirst);
}

/**
 * Returns the nearly reached limits that a login may see: all with the permission `sessions`,
 * otherwise the user's own limits and quotas. Only those who may read a queue get its name.
 */
export function visibleLimits(
  registry: Registry,
  shares: UserLimiter,
  login: number,
): readonly NearLimit[] {
  const { rights } = registry;
  const seesAll = rights.may(login, { type: 'power', power: 'sessions' });
  const user = rights.records.users.get(rights.userOf(login) ?? GUEST);
  return nearLimits(registry, shares).flatMap((one) => {
    const { kind, name } = one;
    if (kind === 'queue' && registry.mayReadQueue(login, name)) return one;
    if (kind === 'queue') return seesAll ? { ...one, name: '' } : [];
    const isOwn = isQuota(kind) ? rights.seesQuota(login, name) : name === user?.name;
    return seesAll || isOwn ? one : [];
  });
}

function isQuota(kind: NearLimit['kind']): boolean {
  return kind === 'keys' || kind === 'bytes';
}

/** Formats the nearly reached limits, and truncates the list so that the status stays short. */
export function limitTexts(near: readonly NearLimit[]): readonly string[] {
  const texts = near.slice(0, MAX_SHOWN).map(limitText);
  const more = near.length - texts.length;
  return more === 0 ? texts : [...texts, `${more} more`];
}

function limitText({ kind, name, used, limit }: NearLimit): string {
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
export function nearLimitsMetric(near: readonly NearLimit[]): Metric {
  return gauge(
    'holdfast_near_limits',
    'Quotas and users that have used at least 90% of a limit, and queues from 80%.',
    KINDS.map((kind) => {
      return { value: near.filter((one) => one.kind === kind).length, labels: { limit: kind } };
    }),
  );
}
