/** `logStoreOn`: a log store on any storage that keeps bytes under keys. */
import { BackedLogStore } from '../backed-log-store.ts';
import type { AwaitedMedium } from '../awaited-medium.ts';
import { BlockBackend } from '../block-backend.ts';
import type { BlockMedium } from '../block-medium.ts';
import type { LogStore } from '../contract.ts';
import { DRIVER_SETTERS } from '../driver-access.ts';
import { ByteMedium } from './byte-medium.ts';
import { ByteStoreCalls } from './byte-store-calls.ts';
import type { ByteStore } from './contract.ts';

/**
 * Makes a log store of six asynchronous methods. It adds checksums and the recovery after a crash,
 * and keeps no copy of the values in memory.
 *
 * @example
 * function startOn(bytes: ByteStore) {
 *   return Holdfast.start({ id: 'a', peers, store: logStoreOn(bytes) });
 * }
 */
export function logStoreOn(bytes: ByteStore): LogStore {
  const medium: AwaitedMedium = new ByteMedium(new ByteStoreCalls(bytes));
  const backend = new BlockBackend(medium as BlockMedium);
  // The conformance suite names the methods of a driver, and the user has not written this one.
  DRIVER_SETTERS.delete(backend);
  return new BackedLogStore(backend);
}
