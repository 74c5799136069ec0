/** Checks all records against the limits of the cluster, before the first is put. */
import type { RegistryLimits } from '../../index.ts';
import type { ImportRecord } from './record.ts';
import type { RecordList } from './record-list.ts';

/** @throws ExitError that names the line of the first record that the cluster would reject */
export function checkLimits(list: RecordList, limits: RegistryLimits): void {
  for (const record of list.records) {
    const fault = faultOf(record, limits);
    if (fault !== undefined) throw list.rejection(fault, record.at);
  }
}

function faultOf({ key, value, ttlMs }: ImportRecord, limits: RegistryLimits): string | undefined {
  if (key[0] === '\0' || key[0] === 0) return 'keys that begin with a zero byte are reserved';
  const above = (name: keyof RegistryLimits, amount: number, what: string): string | undefined => {
    if (amount <= limits[name]) return undefined;
    const remedy = `\`holdfast limits set ${name}=N\` changes it`;
    return `${what} is ${amount}, and the limit is ${limits[name]}: ${remedy}`;
  };
  return (
    above('maxKeyBytes', Buffer.byteLength(key), 'the size of the key') ??
    above('maxValueBytes', Buffer.byteLength(value), 'the size of the value') ??
    above('maxTtlMs', ttlMs ?? 0, 'the TTL in milliseconds')
  );
}
