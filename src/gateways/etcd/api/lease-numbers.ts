/** Lease ids: signed numbers of 64 bits for etcd's clients, text in the registry. */
import type { LeaseId } from '../../../registry/schema/index.ts';

const BITS = 64;
const DIGITS = 16;

export function leaseIdOf(number: bigint): LeaseId {
  return BigInt.asUintN(BITS, number).toString(16).padStart(DIGITS, '0') as LeaseId;
}

export function leaseNumber(lease: LeaseId): bigint {
  return BigInt.asIntN(BITS, BigInt(`0x${lease}`));
}

/** Makes a number from 2^62 to below 2^63 of the first eight bytes. */
export function positiveId(bytes: Buffer): bigint {
  return (bytes.readBigUInt64LE() >> 2n) | (1n << 62n);
}
