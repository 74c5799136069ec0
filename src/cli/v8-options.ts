/** Sets options of V8 for a process that only runs a node. */
import { setFlagsFromString } from 'node:v8';

/**
 * The only major version of Node.js on which `tuneCompiler` acts. Later versions lack V8's
 * `--interrupt-budget`, and its successor gained nothing on Node.js 24.
 */
const TUNED_NODE_VERSION = 20;

/**
 * Turns off V8's pretenuring. Call it before the first request. V8 records which allocation sites
 * produce long-lived objects, and from then on allocates their objects in the old generation. Under
 * heavy load at a node's start, requests wrongly look long-lived. Each later request then keeps its
 * receive buffer until the next major collection, and major collections become several times as
 * frequent (an eighth of all CPU time).
 */
export function tuneCollector(): void {
  setFlagsFromString('--no-allocation-site-pretenuring');
}

/**
 * Makes V8 optimize code earlier. Call it after all modules are loaded, or it slows their loading.
 * Much of a node's code runs only once per batch, so Node.js 20 takes long to optimize it. With
 * this option the main thread needs a quarter less time for the first 500 puts. The compiler's
 * threads use more than that, but the total is lower after 2,500 puts.
 */
export function tuneCompiler(): void {
  if (Number.parseInt(process.versions.node, 10) !== TUNED_NODE_VERSION) return;
  setFlagsFromString('--interrupt-budget=3000');
}
