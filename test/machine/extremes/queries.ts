/** A generator for each query. The compiler requires one for every new query type. */
import { QueryKind } from '../../../src/machine/messages.ts';
import { encodeLeaseQuery, encodeQuery, type RegistryQuery } from '../../../src/registry/index.ts';
import { key, lease, limit, range, rangeQuery, revision, session } from './fields.ts';
import type { Source } from './source.ts';
import { machine } from './transactions.ts';

type Type = RegistryQuery['type'];
type Generators = {
  readonly [One in Type]: (s: Source) => Omit<Extract<RegistryQuery, { type: One }>, 'type'>;
};

const page = (s: Source) => ({ after: s.whole(0), limit: limit(s) });
const revisions = (s: Source) => s.list(1000, 3, () => revision(s));
const sessions = (s: Source) => s.list(1000, 2, () => session(s));
const tree = (s: Source) => ({ path: s.list(2, 8, () => key(s)), after: s.maybe(() => key(s)) });

const GENERATORS: Generators = {
  get: (s) => ({ key: key(s) }),
  range: rangeQuery,
  lockQueue: (s) => ({ name: key(s), ...page(s) }),
  lockPlace: (s) => ({ name: key(s), session: session(s), token: revision(s) as never }),
  locks: (s) => ({ ...range(s), limit: limit(s) }),
  sessions: page,
  session: (s) => ({ session: session(s), lease: lease(s), after: key(s), limit: limit(s) }),
  stats: () => ({}),
  limits: () => ({}),
  rights: (s) => ({ all: s.flag() }),
  machine: (s) => {
    const { machine: name, body } = machine(s);
    body[0] = s.pick(Object.values(QueryKind));
    return { machine: name, body };
  },
  pastLocks: (s) => ({ ...range(s), revision: revision(s), limit: limit(s) }),
  pastQueue: (s) => ({ name: key(s), revision: revision(s), ...page(s) }),
  pastSessions: (s) => ({ revision: revision(s), ...page(s) }),
  timeline: (s) => ({ time: s.maybe(() => s.whole(1000)) }),
  changes: (s) => ({ ...range(s), before: revision(s), after: revision(s), limit: limit(s) }),
  authors: (s) => ({ revisions: revisions(s) }),
  grants: (s) => ({ holders: s.list(1000, 3, () => GENERATORS.lockPlace(s)) }),
  owners: (s) => ({ sessions: sessions(s), revisions: revisions(s) }),
  treeHash: tree,
  treeBucket: (s) => ({ ...tree(s), level: s.whole(0), bucket: s.whole(0) }),
  treeKeys: (s) => ({ ...tree(s), segment: s.whole(0) }),
  resetTree: () => ({}),
};

export function anyQuery(s: Source): Uint8Array {
  const type = s.pick(Object.keys(GENERATORS) as Type[]);
  return encodeQuery({ ...GENERATORS[type](s), type } as RegistryQuery);
}

export function anyLeaseQuery(s: Source): Uint8Array {
  if (s.flag()) return encodeLeaseQuery({ type: 'keepAlive', sessions: sessions(s) });
  const leases = s.list(1000, 8, () => lease(s));
  return encodeLeaseQuery({ type: 'leases', renew: s.flag(), areSessions: s.flag(), leases });
}
