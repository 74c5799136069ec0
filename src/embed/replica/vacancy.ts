/** When an address with a closed port counts as having no replica, with ephemeral stores. */
import { isLocalhost, isLoopback, parseAddress, type HostAndPort } from '../../wire/index.ts';
import { thisHost } from '../host.ts';

export const VACANT_AFTER_MS = {
  /** No data can return. The wait lets replicas that start together find each other. */
  memory: 10_000,
  /** A container that restarts keeps its disk. Docker waits a minute at most before it does. */
  disk: 75_000,
  /** The back-off of Kubernetes grows to five minutes. */
  pod: 360_000,
} as const;

/** Returns the time for which a port must be closed; undefined if that would prove nothing. */
export function vacantAfterMs(
  storeKind: string,
  own: { readonly listen: HostAndPort; readonly address: string },
): number | undefined {
  // Replicas that listen on loopback by mistake all find each other's ports closed.
  if (isOnLoopback(own.listen) && !isOnLoopback(parseAddress(own.address))) return undefined;
  if (storeKind === 'memory') return VACANT_AFTER_MS.memory;
  return VACANT_AFTER_MS[thisHost().isPod ? 'pod' : 'disk'];
}

function isOnLoopback({ host }: HostAndPort): boolean {
  return isLoopback(host) || isLocalhost(host);
}
