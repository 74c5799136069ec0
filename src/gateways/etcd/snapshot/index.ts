/** Reads the snapshots that `etcdctl snapshot save` takes of etcd 3.4 to 3.6. */
import { HoldfastError } from '../../../base/index.ts';
import type { ImportedLease, ImportedState } from '../../../registry/schema/index.ts';
import { leaseRequest } from '../leases/lease-request.ts';
import type { BoltDatabase } from './bolt.ts';
import { readKeys } from './keys.ts';
import { records } from './records.ts';
import { withDatabase } from './snapshot-file.ts';
import { lostPasswords, readAccess, withLogins } from './users.ts';

/** The supported values of `storageVersion`, which etcd records from release 3.6 on. */
const KNOWN_SCHEMA = /^3\.[0-6]\./;
const IMPORTER = { name: 'etcd snapshot', host: '', pid: 0 };

export interface EtcdSnapshot {
  readonly state: ImportedState;
  /** The users whose etcd password could not be imported, and who were given no new one. */
  readonly lostPasswords: readonly string[];
}

/**
 * Reads an etcd snapshot as a registry state. The same arguments always give the same state.
 * @param source the name of a regular file, or the bytes
 * @param passwords new passwords, by user name
 * @throws MalformedBytesError for a damaged file; HoldfastError `wrong-version`, `invalid-argument`
 */
export async function readEtcdSnapshot(
  source: string | AsyncIterable<Uint8Array>,
  passwords: ReadonlyMap<string, string>,
): Promise<EtcdSnapshot> {
  const { access, ...data } = await withDatabase(source, (database, hash) => {
    checkSchema(database);
    const leases = readLeases(database);
    return { access: readAccess(database, hash), leases, ...readKeys(database) };
  });
  return {
    state: { ...data, ...(await withLogins(access, passwords)) },
    lostPasswords: lostPasswords(access, passwords),
  };
}

function checkSchema(database: BoltDatabase): void {
  if (!database.has('key') || !database.has('meta')) {
    const text = "it is a bbolt database without etcd's buckets: use `etcdctl snapshot save`";
    throw new HoldfastError('corrupt-data', text);
  }
  const version = database.get('meta', 'storageVersion')?.toString('latin1', 0, 32);
  if (version === undefined || KNOWN_SCHEMA.test(version)) return;
  const remedy = 'downgrade etcd to 3.6 first, or copy its keys with `etcdctl make-mirror`';
  throw new HoldfastError(
    'wrong-version',
    `it was written by etcd ${version}, not 3.4 to 3.6: ${remedy}`,
  );
}

function readLeases(database: BoltDatabase): ImportedLease[] {
  return Array.from(database.entries('lease'), ({ value }) => {
    const { ID, TTL } = records.decode('Lease', value);
    return leaseRequest(ID, TTL, IMPORTER);
  });
}
