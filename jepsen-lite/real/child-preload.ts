/**
 * Loaded into a node's process before anything else (`--import`). It replaces the platform's clock
 * and timers, so that the harness can skew them. It also redirects connections to proxies, but only
 * those made to a peer's current address.
 */
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';
import os from 'node:os';
import timers from 'node:timers';
import { unreachable } from '../../src/base/index.ts';
import { ROUTES_VARIABLE, type ChildCommand, type Routes } from './child-command.ts';
import { beginLoad, block } from './child-load.ts';

const platformNow = performance.now.bind(performance);
const platformTimeout = globalThis.setTimeout;

let rate = 1;
/** The time that the clock showed at platform time `sinceMs`; the rate has not changed since. */
let shownMs = platformNow();
let sinceMs = shownMs;
/** Whether a host suspend is simulated next: the monotonic clock then skips the next long gap. */
let isFallingAsleep = false;
let asleepMs = 0;
let readAtMs = shownMs;
let endLoad: (() => void) | undefined;

/** A shorter gap between two readings is not a sleep. A node reads the clock with every tick. */
const MIN_SLEEP_MS = 100;

/** The time since the start, including time spent asleep. */
function now(): number {
  return shownMs + (platformNow() - sinceMs) * rate;
}

function monotonicNow(): number {
  const gapMs = now() - readAtMs;
  readAtMs += gapMs;
  if (isFallingAsleep && gapMs >= MIN_SLEEP_MS) {
    isFallingAsleep = false;
    asleepMs += gapMs;
  }
  return readAtMs - asleepMs;
}

function begin(fromMs: number, newRate: number): void {
  shownMs = fromMs;
  sinceMs = platformNow();
  rate = newRate;
}

function obey(command: ChildCommand): void {
  switch (command.type) {
    case 'clockRate':
      begin(now(), command.rate);
      return;
    case 'clockJump':
      begin(now() + command.byMs, rate);
      return;
    case 'fallAsleep':
      isFallingAsleep = true;
      return;
    case 'routes':
      ({ routes } = command);
      return;
    case 'stall':
      block(command.forMs);
      return;
    case 'beginLoad':
      endLoad?.();
      endLoad = beginLoad(command.iterationMs, command.forMs);
      return;
    case 'endLoad':
      endLoad?.();
      return;
    case 'call':
      return;
    default:
      unreachable(command);
  }
}

function setTimeoutAtRate(
  callback: (...given: unknown[]) => void,
  delayMs = 0,
  ...given: unknown[]
): NodeJS.Timeout {
  return platformTimeout(callback, delayMs / rate, ...given);
}

let routes = JSON.parse(process.env[ROUTES_VARIABLE] ?? '{}') as Routes;
const connectDirectly = Reflect.get(Socket.prototype, 'connect') as (...given: unknown[]) => Socket;

function connectByRoute(this: Socket, ...given: unknown[]): Socket {
  // `net.connect` passes the options and the callback in an array.
  const [options, connected] = (Array.isArray(given[0]) ? given[0] : given) as [object, unknown];
  const port = routes[`${Reflect.get(options, 'host')}:${Reflect.get(options, 'port')}`];
  const routed = port === undefined ? given : [{ ...options, port }, connected];
  return Reflect.apply(connectDirectly, this, routed);
}

Object.defineProperty(Socket.prototype, 'connect', { value: connectByRoute });
Object.defineProperty(performance, 'now', { value: monotonicNow });
Object.defineProperty(globalThis, 'setTimeout', { value: setTimeoutAtRate });
Object.defineProperty(timers, 'setTimeout', { value: setTimeoutAtRate });
Object.defineProperty(os, 'uptime', { value: () => now() / 1_000 });
syncBuiltinESMExports();
process.on('message', obey);
