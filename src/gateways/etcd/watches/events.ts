/** Events of the registry as etcd's clients see them. */
import { byteStringToBytes } from '../../../base/index.ts';
import type { KeyEvent } from '../../../registry/schema/index.ts';
import type { Draft } from '../api/index.ts';
import { bytesOf, keyValue } from '../kv/records.ts';
import type { LeaseNames } from '../node/index.ts';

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

export function bytesOfEvent({ kv, prev_kv: previous }: Draft<'Event'>): number {
  return bytesOf(kv) + bytesOf(previous);
}
