/** Generators for the fields that several commands and queries have. */
import type {
  KeyRange,
  LeaseId,
  PutRequest,
  RangeQuery,
  Revision,
  SessionId,
} from '../../../src/registry/index.ts';
import type { Source } from './source.ts';

const KEYS: readonly string[] = ['k', 'k/1', 'k/2', 'k/5000', 'l', 'n'];
const VALUES: readonly string[] = ['', '1', '{"a":[1]}', 'out of memory', 'v'.repeat(300)];

export const key = (s: Source): string => s.text(KEYS, s.known.limits.maxKeyBytes);
export const name = (s: Source): string => s.text(['a'], 255);
export const label = (s: Source): string => s.text(['', 'label'], s.known.limits.maxLabelBytes);
export const metadata = (s: Source): Uint8Array => Buffer.from(label(s), 'latin1');
export const value = (s: Source): Uint8Array => s.bytes(VALUES, s.known.limits.maxValueBytes);
export const session = (s: Source): SessionId =>
  s.whole(s.pick(s.known.sessions.slice(-3))) as SessionId;
export const id = (s: Source): number => s.whole(s.pick(s.known.ids.slice(-3)));
export const limit = (s: Source): number => s.whole(s.pick([0, 1, 100]));

export function revision(s: Source): Revision {
  const latest = s.known.revision;
  return s.whole(s.pick([0, 0, latest, 1 + s.below(latest)]), latest) as Revision;
}

export function lease(s: Source): LeaseId {
  const digits = s.isWild() ? s.pick(['f', '8', '0']).repeat(16) : session(s).toString(16);
  return digits.padStart(16, '0') as LeaseId;
}

export function range(s: Source): KeyRange {
  const start = key(s);
  return { start, end: s.pick([undefined, `${start}\0`, `${start}\xff`, key(s)]) };
}

export function putRequest(s: Source): PutRequest {
  const ttlMs = s.float(s.pick([0, 0, 50]), s.known.limits.maxTtlMs);
  return { key: key(s), value: value(s), ttlMs, ephemeral: s.below(4) === 0 };
}

export function rangeQuery(s: Source): RangeQuery {
  const keysOnly = s.flag();
  const plain = {
    type: 'range',
    ...range(s),
    limit: limit(s),
    keysOnly,
    revision: revision(s),
  } as const;
  if (s.flag()) return plain;
  const select = {
    countOnly: s.flag(),
    sortBy: s.pick(['key', 'version', 'createRevision', 'modRevision', 'value', 'number'] as const),
    descending: s.flag(),
    minModRevision: s.whole(0) as Revision,
    maxModRevision: revision(s),
    minCreateRevision: s.whole(0) as Revision,
    maxCreateRevision: s.whole(0) as Revision,
  };
  return { ...plain, select };
}
