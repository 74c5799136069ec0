/** Reports the columns and fields that an import leaves out. */
import { printable } from '../../base/index.ts';
import { isAbsent, type Numbered, type Parsed } from './record.ts';

/** Matches names such as `ttl`, `TTL (s)`, `expires_at` and `lease`. */
const EXPIRY_NAME = /^(?:p?ttl|expir|time.?to.?live|max.?age|lease$)/i;
/** Bounds the warnings for a file in which every record has fields of its own. */
const MAX_NAMES = 100;

/** Notes on a record which of these unread fields have content. */
export function leavingOut(
  parsed: Parsed,
  unread: readonly (readonly [name: string, content: unknown])[],
): Parsed {
  const leftOut = unread.filter(([, content]) => !isAbsent(content)).map(([name]) => name);
  return parsed.type === 'record' && leftOut.length > 0 ? { ...parsed, leftOut } : parsed;
}

/** Returns a function that takes each record, and warns once of each name that is left out. */
export function leftOutReporter(warn: (text: string) => void): (one: Numbered) => void {
  const reported = new Set<string>();
  return ({ line, parsed }) => {
    if (parsed.type !== 'record' || reported.size >= MAX_NAMES) return;
    const names = parsed.leftOut?.filter((name) => !reported.has(name)) ?? [];
    if (names.length === 0) return;
    for (const name of names) reported.add(name);
    const losesTtl =
      parsed.record.ttlMs === undefined && names.some((one) => EXPIRY_NAME.test(one));
    const remedy = losesTtl ? '; keys expire only by "ttlMs", in milliseconds, or by --ttl' : '';
    const list = names.map((name) => `"${printable(name)}"`).join(', ');
    warn(`line ${line}: the import leaves out ${list}${remedy}`);
    if (reported.size >= MAX_NAMES) warn('further fields that are left out are not listed');
  };
}
