/** The command that opens the session of a lease. */
import { utf8ToByteString } from '../../../base/index.ts';
import {
  encodeSessionMetadata,
  type ClientInfo,
  type ImportedLease,
} from '../../../registry/schema/index.ts';
import { leaseIdOf } from '../api/index.ts';

/** The label prefix of sessions that were opened as leases. `LeaseLeases` lists only these. */
export const LEASE_LABEL = 'etcd lease ';
export const SECOND_MS = 1_000;
const MIN_TTL_S = 2;

export function leaseRequest(id: bigint, ttlSeconds: number, client: ClientInfo): ImportedLease {
  const lease = leaseIdOf(id);
  return {
    type: 'openLease',
    lease,
    ttlMs: Math.max(MIN_TTL_S, ttlSeconds) * SECOND_MS,
    label: utf8ToByteString(`${LEASE_LABEL}${lease}`),
    metadata: encodeSessionMetadata({ client, metadata: new Uint8Array(0) }),
    trapExits: false,
  };
}
