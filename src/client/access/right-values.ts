/** Converts rights between the API's keys and prefixes and the registry's byte ranges. */
import { invalid, prefixEnd } from '../../base/index.ts';
import { grantedQueues, storedQueues } from '../../registry/schema/index.ts';
import type {
  ByteString,
  Grant,
  NameKind,
  ClusterPermission,
  Role,
  Verb,
} from '../../registry/schema/index.ts';
import type {
  GrantDetails,
  NamedRange,
  NamesRight,
  Permission,
  RoleDetails,
} from '../api/access.ts';
import { encodeKey, encodePrefix, textOf } from '../values/records.ts';

const KINDS: readonly NameKind[] = ['keys', 'maps', 'tables', 'machines', 'queues'];
const VERBS: readonly Verb[] = ['read', 'write', 'lock'];
const POWERS: readonly ClusterPermission[] = ['sessions', 'operate', 'backup', 'admin'];

/** The permissions of a role. */
export type RoleRights = Pick<Role, 'powers' | 'grants'>;

/**
 * Returns a role's permissions with `right` added.
 * @throws HoldfastError `invalid-argument` for an unknown right
 */
export function withRight({ powers, grants }: RoleRights, right: Permission): RoleRights {
  if (typeof right === 'string') {
    return { grants, powers: POWERS.filter((one) => one === power(right) || powers.includes(one)) };
  }
  const added = grantOf(right);
  const same = grants.find((grant) => isSameRange(grant, added));
  if (same === undefined) return { powers, grants: [...grants, added] };
  const verbs = VERBS.filter((verb) => [...same.verbs, ...added.verbs].includes(verb));
  return { powers, grants: grants.map((grant) => (grant === same ? { ...same, verbs } : grant)) };
}

/** Returns a role's permissions with `right` removed; undefined if the role does not have it. */
export function withoutRight(
  { powers, grants }: RoleRights,
  right: Permission,
): RoleRights | undefined {
  if (typeof right === 'string') {
    const left = powers.filter((one) => one !== power(right));
    return left.length === powers.length ? undefined : { powers: left, grants };
  }
  const taken = grantOf(right);
  const same = grants.find((grant) => isSameRange(grant, taken));
  if (same === undefined || !taken.verbs.every((verb) => same.verbs.includes(verb))) {
    return undefined;
  }
  const verbs = same.verbs.filter((verb) => !taken.verbs.includes(verb));
  const changed = grants.map((grant) => (grant === same ? { ...same, verbs } : grant));
  return { powers, grants: changed.filter((grant) => grant.verbs.length > 0) };
}

function power(given: ClusterPermission): ClusterPermission {
  if (POWERS.includes(given)) return given;
  throw invalid(
    `unknown permission '${given}': use ${POWERS.join(', ')}, ` +
      "or an object like { prefix: 'app/', to: 'read' }",
  );
}

function isSameRange(one: Grant, other: Grant): boolean {
  return one.kind === other.kind && one.start === other.start && one.end === other.end;
}

function grantOf(right: NamesRight): Grant {
  const { to, kind = 'keys' } = right;
  const given = typeof to === 'string' ? [to] : to;
  const verbs = VERBS.filter((verb) => given?.includes(verb));
  if (verbs.length === 0 || verbs.length !== new Set(given).size) {
    throw invalid(`\`to\` is '${String(to)}': use ${VERBS.join(', ')}, or a list of these`);
  }
  if (!KINDS.includes(kind)) throw invalid(`kind is '${kind}': use one of ${KINDS.join(', ')}`);
  if (kind === 'queues') return { kind: 'machines', verbs, ...storedQueues(rangeOf(right)) };
  return { kind, verbs, ...rangeOf(right) };
}

function rangeOf({ key, prefix, start, end }: NamedRange): Pick<Grant, 'start' | 'end'> {
  if ([key, prefix, start].filter((one) => one !== undefined).length !== 1) {
    throw invalid(
      "a permission takes exactly one of key, prefix ('' for all names), or start with end",
    );
  }
  if (end !== undefined && start === undefined) throw invalid('end requires start');
  if (key !== undefined) {
    const only = encodeKey(key);
    return { start: only, end: `${only}\0` };
  }
  if (prefix !== undefined) {
    const first = encodePrefix(prefix);
    return { start: first, end: prefixEnd(first) };
  }
  const first = encodePrefix(start);
  return { start: first, end: end === undefined ? undefined : encodeKey(end, 'end') };
}

export function roleDetails({ name, powers, auditsReads, grants }: Role): RoleDetails {
  return { name: textOf(name), powers, grants: grants.map(grantDetails), auditsReads };
}

function grantDetails(grant: Grant): GrantDetails {
  const queues = grantedQueues(grant);
  const { start, end } = queues ?? grant;
  return { kind: queues ? 'queues' : grant.kind, to: grant.verbs, ...namesIn(start, end) };
}

function namesIn(
  start: ByteString,
  end: ByteString | undefined,
): Pick<GrantDetails, 'key' | 'prefix' | 'start' | 'end'> {
  if (end === `${start}\0`) return { key: textOf(start) };
  if (end === prefixEnd(start)) return { prefix: textOf(start) };
  return { start: textOf(start), ...(end === undefined ? {} : { end: textOf(end) }) };
}
