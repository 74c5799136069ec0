import type {
  Grant,
  NameKind,
  RequiredPermission,
  ClusterPermission,
  Role,
  Verb,
} from '../schema/rights-types.ts';
import type { ByteString } from '../schema/basics.ts';
import { ROOT } from '../schema/built-in-rights.ts';
import { grantedQueues } from '../schema/job-types.ts';
import type { KeyRange } from '../schema/types.ts';
import { NameRanges } from './name-ranges.ts';

type NamesNeeded = Extract<RequiredPermission, { type: 'names' }>;
type Uses = Readonly<Record<Verb, NameRanges>>;

/** The combined permissions of a set of roles. */
export class Access {
  readonly powers: ReadonlySet<ClusterPermission>;
  readonly auditsReads: boolean;
  readonly #names: Readonly<Record<NameKind, Uses>>;

  constructor(roles: readonly Role[]) {
    this.powers = new Set(roles.flatMap((role) => role.powers));
    this.auditsReads = roles.some((role) => role.auditsReads);
    const grants = roles.flatMap((role) => role.grants);
    const usesOf = (kind: NameKind): Uses => usesIn(grants.filter((grant) => grant.kind === kind));
    this.#names = {
      keys: usesOf('keys'),
      maps: usesOf('maps'),
      tables: usesOf('tables'),
      machines: usesOf('machines'),
      queues: usesIn(roles.flatMap(queueGrants)),
    };
  }

  /** The ranges of names that at least one of these verbs is allowed for, in order. */
  rangesOf(kind: NameKind, ...verbs: readonly Verb[]): readonly KeyRange[] {
    return new NameRanges(verbs.flatMap((verb) => this.#names[kind][verb].all)).all;
  }

  allowsKey(verb: 'read' | 'write', key: ByteString): boolean {
    const { read, write } = this.#names.keys;
    return (verb === 'read' ? read : write).has(key);
  }

  /** The first name in the range for which the verb is not allowed; undefined if there is none. */
  gap({ kind, verb, start, end }: NamesNeeded): ByteString | undefined {
    return this.#names[kind][verb].gap(start, end);
  }
}

/** A grant on all machines covers no queue, so that no role from before jobs can read them. */
function queueGrants({ id, grants }: Role): readonly Grant[] {
  if (id === ROOT.id) return grants;
  return grants.flatMap((grant) => {
    const names = grantedQueues(grant);
    return names === undefined ? [] : { ...grant, ...names };
  });
}

function usesIn(grants: readonly Grant[]): Uses {
  const rangesWith = (...verbs: readonly Verb[]): NameRanges =>
    new NameRanges(grants.filter((grant) => grant.verbs.some((verb) => verbs.includes(verb))));
  return {
    read: rangesWith('read'),
    write: rangesWith('write'),
    lock: rangesWith('lock', 'write'),
  };
}
