/**
 * The slowest network link that timeouts allow for, about 0.5 Mbit/s. A message counts as lost only
 * after the time it would take at this speed.
 */
export const SLOWEST_LINK_BYTES_PER_MS = 64;
