import type { PeerMessage } from './contract.ts';

/**
 * The largest response, in bytes, that shares the connection with heartbeats. It delays a heartbeat
 * by less than a tick, even at 3 Mbit/s.
 */
const MAX_QUICK_RESPONSE = 4 * 1024;

const BULK: ReadonlySet<PeerMessage['type']> = new Set([
  'appendRequest',
  'snapshotChunkRequest',
  'stateDetail',
]);

/**
 * Whether a message belongs on the bulk connection to its peer. The other connection carries
 * latency-sensitive messages, such as heartbeats, votes and acknowledgements, so that these never
 * wait behind a large value on a slow link.
 *
 * Messages whose order matters share a connection, whatever their size: an append that overtakes
 * the one before it is rejected, and forwarded commands take effect in the order in which they were
 * sent.
 */
export function isBulk(message: PeerMessage): boolean {
  const { type } = message;
  if (type === 'forwardRequest') return message.kind === 'propose';
  if (type !== 'forwardResponse') return BULK.has(type);
  return message.result.type === 'ok' && message.result.payload.length > MAX_QUICK_RESPONSE;
}
