/** Formats permissions for people, and parses them from arguments. */
import type { GrantDetails, ClusterPermission, RoleDetails, Verb } from '../../client/index.ts';
import { usageError } from '../exit.ts';
import type { Row } from '../output.ts';
import { choiceOption } from '../option-values.ts';

type NameKind = GrantDetails['kind'];

/** The name of the anonymous user in lists. Every client has its roles. */
export const ANONYMOUS_LABEL = '(everybody)';
/** The description of each cluster-wide permission, for the column ON. */
const POWERS: Readonly<Record<ClusterPermission, string>> = {
  sessions: 'sessions and clients (to see them)',
  operate: 'the cluster (to operate it)',
  backup: 'backups',
  admin: 'permissions and members',
};
const VERBS: Readonly<Record<string, readonly Verb[]>> = {
  read: ['read'],
  write: ['write'],
  lock: ['lock'],
  readwrite: ['read', 'write'],
};
const KINDS: readonly NameKind[] = ['keys', 'maps', 'tables', 'machines', 'queues'];
const SINGULAR: Readonly<Record<NameKind, string>> = {
  keys: 'key',
  maps: 'map',
  tables: 'table',
  machines: 'machine',
  queues: 'queue',
};

/** What a role may do, and where: one row for each permission. */
export function rightRows({ name, powers, grants }: RoleDetails): readonly Row[] {
  if (name === 'root') return [['everything', 'everywhere']];
  const rows = [
    ...grants.map((grant): Row => [grant.to.join(', '), namesText(grant)]),
    ...powers.map((power): Row => [power, POWERS[power]]),
  ];
  return rows.length === 0 ? [['nothing yet', null]] : rows;
}

function namesText({ kind, key, prefix, start, end }: GrantDetails): string {
  if (key !== undefined) return `${SINGULAR[kind]} ${key}`;
  if (prefix === '') return `all ${kind}`;
  if (prefix !== undefined) return `${kind} that begin with ${prefix}`;
  return end === undefined ? `${kind} from ${start} on` : `${kind} from ${start} to before ${end}`;
}

/** Spells out a permission's scope, since many users expect one key where a prefix is meant. */
export function rightText(right: GrantDetails | ClusterPermission): string {
  return typeof right === 'string' ? right : `${right.to.join(' and ')} ${namesText(right)}`;
}

export interface RightFlags {
  readonly kind?: string;
  readonly key?: boolean;
}

/**
 * The permission that the arguments of `role grant` and `role revoke` name.
 *
 * @throws ExitError for an unknown one
 */
export function rightIn(
  what: string,
  name: string | undefined,
  flags: RightFlags,
): GrantDetails | ClusterPermission {
  const { kind = 'keys', key = false } = flags;
  if (Object.hasOwn(POWERS, what)) {
    if (name === undefined && flags.kind === undefined && !key) return what as ClusterPermission;
    throw usageError(`'${what}' is a cluster permission: it takes no prefix, --key or --kind`);
  }
  const to = Object.hasOwn(VERBS, what) ? VERBS[what] : undefined;
  if (to === undefined) {
    const all = [...Object.keys(VERBS), ...Object.keys(POWERS)].join(', ');
    throw usageError(`unknown permission '${what}': ${all}`);
  }
  if (name === undefined) {
    throw usageError(`${what} takes a prefix, such as jobs/, or '' for all ${kind}`);
  }
  const names = { to, kind: choiceOption('--kind', KINDS, kind) };
  if (key) return { ...names, key: name };
  if (!name.endsWith('*')) return { ...names, prefix: name };
  const prefix = name.slice(0, -1);
  const all = prefix === '' ? 'all names' : 'all names that begin with it';
  throw usageError(
    `prefixes do not support wildcards: '${prefix}' stands for ${all}, so remove the *`,
  );
}
