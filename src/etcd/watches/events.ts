/** Events of the registry as etcd's clients see them. */
import { byteStringToBytes } from '../../base/index.ts';
import type { KeyEvent } from '../../registry/language/index.ts';
import type { Draft } from '../api/index.ts';
import { keyValue } from '../kv/records.ts';
import { bytesOf, type LeaseNames } from '../node/index.ts';

const DELETE = 1;

export function eventOf(
  { type, record, previous }: KeyEvent,
  withPrevious: boolean,
  leases: LeaseNames,
): Draft<'Event'> {
  const before =
    withPrevious && previous !== undefined ? { prev_kv: keyValue(previous, leases) } : {};
  if (type === 'put') return { kv: keyValue(record, leases), ...before };
  const kv = { key: byteStringToBytes(record.key), mod_revision: record.modRevision };
  return { type: DELETE, kv, ...before };
}

/** Cuts events into messages of about this size, for clients that asked for it. */
export function fragments(
  events: readonly Draft<'Event'>[],
  maxBytes: number,
): readonly (readonly Draft<'Event'>[])[] {
  const parts: Draft<'Event'>[][] = [[]];
  let bytes = 0;
  for (const event of events) {
    const size = bytesOf(event.kv) + bytesOf(event.prev_kv);
    if (bytes > 0 && bytes + size > maxBytes) {
      parts.push([]);
      bytes = 0;
    }
    parts.at(-1)!.push(event);
    bytes += size;
  }
  return parts;
}
