import { readFileSync } from 'node:fs';

/**
 * How many file descriptors this process may have; undefined where the system does not show it.
 * Node.js has raised the soft limit to the hard one when it started.
 */
export function descriptorLimit(): number | undefined {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8');
    const limit = /^Max open files\s+(\d+)/m.exec(limits)?.[1];
    return limit === undefined ? undefined : Number(limit);
  } catch {
    return undefined;
  }
}
