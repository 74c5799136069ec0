/** Converts lease ids: signed 64-bit integers for etcd's clients, text in the registry. */
import type { LeaseId } from '../../../registry/schema/index.ts';

const BITS = 64;
const DIGITS = 16;

export function leaseIdOf(number: bigint): LeaseId {
  return BigInt.asUintN(BITS, number).toString(16).padStart(DIGITS, '0') as LeaseId;
}

export function leaseNumber(lease: LeaseId): bigint {
  return BigInt.asIntN(BITS, BigInt(`0x${lease}`));
}

/** Derives an integer in [2^62, 2^63) from the first eight bytes. */
export function positiveId(bytes: Buffer): bigint {
  return (bytes.readBigUInt64LE() >> 2n) | (1n << 62n);
}
