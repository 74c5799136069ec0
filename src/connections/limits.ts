import { descriptorLimit } from './descriptors.ts';

/** What the connections of one node may use. `ServiceLimits` describes those that users set. */
export interface ConnectionLimits {
  readonly maxClients: number;
  readonly maxClientsPerAddress: number;
  readonly clientStallMs: number;
  readonly clientIdleMs: number;
  readonly maxOutputBytes: number;
  readonly maxBacklogBytes: number;
  /** The heap that streams, open requests and watches of all connections may take. */
  readonly maxHeapBytes: number;
  /**
   * The most connections that are neither admitted clients nor peers. Beyond it, old ones are
   * closed.
   */
  readonly maxPendingConnections: number;
  /** For a TLS handshake on the node's port, and again for the hello. */
  readonly handshakeTimeoutMs: number;
}

const MAX_PENDING_CONNECTIONS = 2048;
/** The other descriptors are for admitted clients, peers and the store. */
const PENDING_SHARE_OF_DESCRIPTORS = 1 / 4;

export function withDefaults(limits: Partial<ConnectionLimits>): ConnectionLimits {
  const descriptors = (descriptorLimit() ?? Infinity) * PENDING_SHARE_OF_DESCRIPTORS;
  return {
    maxClients: Infinity,
    maxClientsPerAddress: Infinity,
    clientStallMs: Infinity,
    clientIdleMs: Infinity,
    maxOutputBytes: Infinity,
    maxBacklogBytes: Infinity,
    maxHeapBytes: Infinity,
    maxPendingConnections: Math.min(MAX_PENDING_CONNECTIONS, Math.floor(descriptors)),
    handshakeTimeoutMs: 2_000,
    ...limits,
  };
}
