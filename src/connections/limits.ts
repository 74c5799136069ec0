import { descriptorLimit } from './descriptors.ts';

/**
 * Resource limits for all connections of one node. `ServiceLimits` documents the configurable ones.
 */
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
   * The most connections that are neither admitted clients nor peers. At this limit, each new
   * connection closes an old one.
   */
  readonly maxPendingConnections: number;
  /**
   * The timeout of a TLS handshake on the node's port, and separately of the hello that follows.
   */
  readonly handshakeTimeoutMs: number;
}

const MAX_PENDING_CONNECTIONS = 2048;
/**
 * The share of the process's file descriptors that pending connections may use. The rest is for
 * admitted clients, peers and the store.
 */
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
