/** Sets options of V8 for a process that only runs a node. */
import { setFlagsFromString } from 'node:v8';

/**
 * Call this before the first request. V8 records which allocation sites produce long-lived objects,
 * and from then on allocates their objects in the old generation. For a node that prediction is
 * wrong: under heavy load at the start, requests look long-lived. Each then keeps its receive
 * buffer until the next major collection, and there are several times as many of those (an eighth
 * of all CPU time).
 */
export function tuneCollector(): void {
  setFlagsFromString('--no-allocation-site-pretenuring');
}
