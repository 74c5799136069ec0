/** Keeps the function of `update` from taking its record for the value, which would lose data. */
import type { RegistryRecord } from '../api/keys.ts';
import { usedAsValue } from '../values/records.ts';

const REMEDY = 'read the value with record.json(), and return a new one';
const OF_REVISION = new Set<unknown>(['modRevision', 'version', 'clusterTime', 'node', 'toJSON']);

/**
 * Returns a view that throws if it is changed, or asked for a member of the stored object.
 * @param onRevision is called if the function reads what only a stored change has
 */
export function guarded(record: RegistryRecord, onRevision?: () => void): RegistryRecord {
  const fail = (): never => {
    throw usedAsValue(record.key, REMEDY);
  };
  return new Proxy(record, {
    get(_, name) {
      if (OF_REVISION.has(name)) onRevision?.();
      if (!(name in record)) return name !== 'then' && hasMember(record, name) ? fail() : undefined;
      const member: unknown = Reflect.get(record, name);
      return typeof member === 'function' && name !== 'constructor' ? member.bind(record) : member;
    },
    set: fail,
    deleteProperty: fail,
  });
}

function hasMember(record: RegistryRecord, name: string | symbol): boolean {
  try {
    return typeof name === 'string' && name in Object(record.json());
  } catch {
    return false;
  }
}
