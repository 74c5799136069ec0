/** Encodes the value of the record that lists the active hosted state machines. */
import type { ByteString } from './schema/basics.ts';
import type { ActiveMachines } from './schema/machine-types.ts';

export const NONE_ACTIVE: ActiveMachines = { versions: new Map(), mayGrow: true };

/**
 * Encodes `mayGrow` and the machine versions as fields that each end with a zero byte, which no
 * name contains. The fields are sorted, so equal inputs give the same text.
 */
export function activeText({ versions, mayGrow }: ActiveMachines): ByteString {
  const parts = Array.from(versions, ([name, version]) => `${version} ${name}\0`);
  return `${mayGrow ? 'growing' : 'full'}\0${parts.toSorted().join('')}`;
}

export function readActive(stored: ByteString): ActiveMachines {
  const [growth, ...parts] = stored.split('\0').slice(0, -1);
  const versions = parts.map((part): [ByteString, number] => {
    const end = part.indexOf(' ');
    return [part.slice(end + 1), Number(part.slice(0, end))];
  });
  return { versions: new Map(versions), mayGrow: growth !== 'full' };
}
