/** Sets options of V8 for a process that only runs a node. */
import { setFlagsFromString } from 'node:v8';

/** Later releases lack the option. What takes its place gained nothing on Node.js 24. */
const RELEASE_TO_HASTEN = 20;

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

/**
 * Call this after all modules are loaded: earlier, it delays them. Much of a node runs once for
 * each batch, a few hundred times a second. On Node.js 20, V8 takes a quarter of a minute to
 * optimize that, and a node with few calls takes minutes. With a twentieth of the usual budget, the
 * main thread needs half the time for the first 500 puts, and the compiler's threads work sooner.
 */
export function tuneCompiler(): void {
  if (Number.parseInt(process.versions.node, 10) !== RELEASE_TO_HASTEN) return;
  setFlagsFromString('--interrupt-budget=3000');
}
