/** Finds the quotas and users that are near their limits. */
import { gauge, type Metric } from '../../metrics/index.ts';
import { GUEST, type RegistryView } from '../../registry/index.ts';
import { shownBytes } from '../requests/log-text.ts';
import type { UserLimiter } from '../requests/user-limits.ts';

/** The fraction of a limit from which usage is reported as near the limit. */
const NEAR = 0.9;
/** The maximum number of nearly reached limits in the status. The fullest come first. */
const MAX_SHOWN = 10;
const KINDS = ['keys', 'bytes', 'sessions', 'writes', 'watches'] as const;

interface NearLimit {
  readonly kind: (typeof KINDS)[number];
  /** The key prefix of the quota, or the name of the user. */
  readonly name: string;
  readonly used: number;
  readonly limit: number;
}

type Registry = Pick<RegistryView, 'rights' | 'use'>;

/** Returns the quotas and user limits that are nearly used up, the fullest first. */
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
  return found.toSorted((a, b) => b.used / b.limit - a.used / a.limit);
}

/**
 * Returns the nearly reached limits that a login may see: all with the permission `sessions`,
 * otherwise the user's own limits and quotas.
 */
export function visibleLimits(
  registry: Registry,
  shares: UserLimiter,
  login: number,
): readonly NearLimit[] {
  const { rights } = registry;
  const near = nearLimits(registry, shares);
  if (rights.may(login, { type: 'power', power: 'sessions' })) return near;
  const user = rights.records.users.get(rights.userOf(login) ?? GUEST);
  return near.filter(({ kind, name }) =>
    isQuota(kind) ? rights.seesQuota(login, name) : name === user?.name,
  );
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
  const of = isQuota(kind) ? `under ${shownBytes(name)}` : `of ${shownBytes(name)}`;
  const what = kind === 'writes' ? 'writes a second' : kind;
  return `${what} ${of}: ${used} of ${limit}`;
}

/**
 * Counts the nearly reached limits by kind. It omits user names and prefixes, since reading metrics
 * requires no authentication.
 */
export function nearLimitsMetric(near: readonly NearLimit[]): Metric {
  return gauge(
    'holdfast_near_limits',
    'Quotas and users that have used at least 90% of a limit.',
    KINDS.map((kind) => {
      return { value: near.filter((one) => one.kind === kind).length, labels: { limit: kind } };
    }),
  );
}
