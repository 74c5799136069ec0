/** Identifies the processes that share loopback ports and name locks with this one. */
import { randomUUID } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';

/**
 * Returns an id for the scope in which this process's name lock is visible: the boot, the network
 * namespace, and the form of the socket name (`padded`). If two processes have the same id, a free
 * name proves that the other has ended. Releases before 0.4.0 record no form, since theirs depends
 * on the version of Node.js, so their id never matches.
 */
function ownNetwork(): string {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    return `${boot} ${readlinkSync('/proc/self/ns/net')} padded`;
  } catch {
    // On Windows, all processes of a machine see the same name locks. On Linux the network
    // namespace could not be read, so return an id that matches no other.
    return process.platform === 'linux' ? randomUUID() : `${process.platform} ${hostname()}`;
  }
}

export const NETWORK: string = ownNetwork();

/** On Linux, whether the `NETWORK` of another process has the same boot. */
export function isOfThisMachine(network: string): boolean {
  return network.split(' ')[0] === NETWORK.split(' ')[0];
}
