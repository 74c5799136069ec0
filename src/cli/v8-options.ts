/** Sets options of V8 for a process that only runs a node. */
import { setFlagsFromString } from 'node:v8';

/** Makes major garbage collections rarer. Call it before the first request. */
export function tuneCollector(): void {
  // V8 records which allocation sites produce long-lived objects, and from then on allocates their
  // objects in the old generation. Under heavy load at a node's start, requests wrongly look
  // long-lived. Each later request then keeps its receive buffer until the next major collection,
  // and major collections become several times as frequent (an eighth of all CPU time).
  setFlagsFromString('--no-allocation-site-pretenuring');
}
