/** What each user was allowed to do, derived from the permission changes in a history. */
import type { Operation } from '../history/operation.ts';
import { endOf, fieldOf, numberOf } from './values.ts';

/** The permissions of all users from one revision on, until the next change. */
interface Known {
  readonly revision: number;
  readonly source: Operation;
}

/** What one user may have been allowed to do, and the change that decided it. */
export interface Allowed {
  readonly rights: ReadonlySet<string>;
  readonly source: Operation;
}

/**
 * `change-rights` has the permissions of all users in its value. It takes effect only if `at` is
 * the revision of the previous change. `read-rights` has the permissions in its output. Both carry
 * the revision from which these permissions apply.
 */
export class RightsOverTime {
  /** The known versions of the permissions, sorted by revision. */
  readonly known: readonly Known[];
  /** The `change-rights` calls of unknown outcome. */
  readonly #open: readonly Operation[];

  constructor(history: readonly Operation[]) {
    const known = new Map<number, Known>();
    for (const source of history) {
      const { f, type, revision } = source;
      if (type !== 'ok' || revision === undefined) continue;
      if (f === 'change-rights' || (f === 'read-rights' && !known.has(revision))) {
        known.set(revision, { revision, source });
      }
    }
    this.known = [...known.values()].toSorted((a, b) => a.revision - b.revision);
    this.#open = history.filter(({ f, type }) => f === 'change-rights' && type === 'info');
  }

  /** The revision of the last change that was acknowledged before the call. */
  before({ call }: Operation): number {
    return this.known.findLast(({ source }) => endOf(source) < call)?.revision ?? 0;
  }

  /** What the user may have been allowed to do in the state with exactly this revision. */
  at(user: string, revision: number): readonly Allowed[] {
    const known = this.known.findLast((one) => one.revision <= revision);
    if (known === undefined) return [];
    const open = this.#open.filter((one) => numberOf(one.value, 'at') === known.revision);
    return [known.source, ...open].map((source) => allowedBy(source, user));
  }

  /** What the user may have been allowed to do from this revision on, until a time in ns. */
  during(user: string, from: number, untilNs: number): readonly Allowed[] {
    const first = this.known.findLast(({ revision }) => revision <= from);
    if (first === undefined) return [];
    const later = this.known.filter(({ revision }) => revision > from);
    const open = this.#open.filter(({ value }) => (numberOf(value, 'at') ?? 0) >= first.revision);
    const begun = [...later.map(({ source }) => source), ...open].filter((one) => {
      return one.call <= untilNs;
    });
    return [first.source, ...begun].map((source) => allowedBy(source, user));
  }
}

function allowedBy(source: Operation, user: string): Allowed {
  const all = source.f === 'read-rights' ? source.output : fieldOf(source.value, 'rights');
  const rights = fieldOf(all, user);
  return { rights: new Set(Array.isArray(rights) ? rights : []), source };
}
