/** Backups in S3, for programs that are bundled or configure the client themselves. */
import * as sdk from '@aws-sdk/client-s3';
import type { BackupStorage } from '../../src/backups/index.ts';
import { S3Storage } from './s3-storage.ts';

/**
 * Returns the storage at `s3://bucket/prefix`, for the option `backups`. Without a `client`, the
 * variables of AWS configure one.
 * @throws HoldfastError `invalid-argument`
 */
export function s3Storage(address: string, client?: sdk.S3Client): BackupStorage {
  return new S3Storage(sdk, address, client);
}
