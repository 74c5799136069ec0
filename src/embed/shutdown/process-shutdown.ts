/**
 * Takes the signals for all nodes of this process that have the option `shutdown`. They shut down
 * together, since the process ends afterwards.
 */
import cluster from 'node:cluster';
import { constants } from 'node:os';
import { inspect } from 'node:util';
import { HoldfastError, sharedByAllCopies, type ErrorCode } from '../../base/index.ts';
import { clearTimeout, MAX_TIMER_MS, printToStderr } from '../../system/index.ts';
import { SAME_REQUEST_MS, setImmediate, setTimeout } from '../../system/index.ts';
import { listenersBeside, otherListeners } from './other-listeners.ts';
import { reportEarlyExit, warnOfOtherListeners } from './other-listeners.ts';
import type { Participant, StartedNode } from './participant.ts';
import { warnOfShortStops } from './short-stops.ts';
import { hasWatcher, NODEMON_SIGNAL, stopForRestart } from './watchers.ts';
import type { Host } from '../setup/host.ts';

/**
 * `disconnect` is how the primary of `node:cluster` asks a worker to end. pm2 sends a `message` in
 * place of a signal if it has the option `shutdown_with_message`, which it needs on Windows.
 */
type Request = NodeJS.Signals | 'disconnect' | 'message';

const EXIT_FAILED = 1;
const DISCONNECT_POLL_MS = 250;
/** The errors of calls that were still waiting when the node stopped. */
const CUT_OFF: ReadonlySet<ErrorCode> = new Set(['closed', 'stopped']);

const participants = new Set<Participant>();
const listeners = new Map<Request, (message?: unknown) => void>();
/** The signals whose other listeners the exit waits for. */
const shared = new Set<Request>();
/** As the last start has found it. A participant may be of another release, and lack it. */
let host: Host;
let isShuttingDown = false;
/** Whether the first signal is so long ago that another one is no duplicate of it. */
let isNextSignalSecond = false;

/**
 * Takes the signals, and then starts the node. Once a shutdown has begun, the result never settles:
 * a node would begin to serve, and a rejection would end the process before the hand-over.
 */
export function startWithShutdown<Node extends StartedNode>(
  participant: Participant,
  on: Host,
  start: (signal: AbortSignal) => Promise<Node>,
): Promise<Node> {
  host = on;
  // One copy of the package takes the signals for all, or the quickest would end the process.
  return sharedByAllCopies('shutdown', startParticipant)(participant, start);
}

async function startParticipant<Node extends StartedNode>(
  participant: Participant,
  start: (signal: AbortSignal) => Promise<Node>,
): Promise<Node> {
  if (isShuttingDown) return await never();
  if (participants.size === 0) warnOfShortStops(participant, host);
  participants.add(participant);
  updateListeners();
  try {
    const node = await participant.start(start);
    checkListeners(participant);
    // The service may outlive a node that has failed, and still has to drain and end at a signal.
    void node.stopped.then((why) => why ?? forget(participant));
    return node;
  } catch (error) {
    forget(participant);
    throw error;
  } finally {
    if (isShuttingDown) await never();
  }
}

function never(): Promise<never> {
  return new Promise(() => undefined);
}

function forget(participant: Participant): void {
  if (isShuttingDown) return;
  participants.delete(participant);
  updateListeners();
}

/** Most programs add their listener after the start. */
function onNewListener(event: unknown): void {
  if (!listeners.has(event as Request) || isShuttingDown) return;
  setImmediate(() => participants.forEach(checkListeners));
}

function checkListeners(participant: Participant): void {
  const own = [...listeners.values()];
  warnOfOtherListeners(participant, own, host);
  // Noted now, since a listener of `once` is gone when the shutdown begins.
  const { signals, besideListeners } = participant.settings;
  for (const one of besideListeners ? signals : [])
    if (otherListeners(one, own, host).length > 0) shared.add(one);
}

function updateListeners(): void {
  process.off('newListener', onNewListener);
  if (participants.size > 0) process.on('newListener', onNewListener);
  process.off(NODEMON_SIGNAL, onNodemonSignal);
  // It comes first, so that it still sees the listeners of `once`.
  if (mayRestart()) process.prependListener(NODEMON_SIGNAL, onNodemonSignal);
  const wanted = new Set<Request>([...participants].flatMap(({ settings }) => settings.signals));
  if (cluster.isWorker && participants.size > 0) wanted.add('disconnect');
  // Only under pm2, since a listener takes the messages that wait for the program's own listener.
  const hasMessage = process.env['shutdown_with_message'] === 'true';
  if (hasMessage && participants.size > 0) wanted.add('message');
  for (const [request, listener] of listeners) {
    if (wanted.has(request)) continue;
    process.off(request, listener);
    listeners.delete(request);
  }
  for (const request of wanted) {
    if (listeners.has(request)) continue;
    const listener = (message?: unknown): void => {
      if (request !== 'message' || message === 'shutdown') requested(request);
    };
    process.on(request, listener);
    listeners.set(request, listener);
    if (request === 'disconnect') pollForDisconnect(listener);
  }
}

/** Node.js emits the event only once the worker's servers have lost all their connections. */
function pollForDisconnect(listener: () => void): void {
  if (listeners.get('disconnect') !== listener) return;
  if (cluster.worker?.exitedAfterDisconnect === true) listener();
  else setTimeout(() => pollForDisconnect(listener), DISCONNECT_POLL_MS).unref();
}

function requested(request: Request): void {
  if (request !== 'disconnect' && request !== 'message') countSignal(request);
  if (isShuttingDown) return;
  if (mayRestart() && hasWatcher()) return restart(0);
  isShuttingDown = true;
  void shutDown(request, [...participants]);
}

/** On Windows, watchers kill without a signal. */
function mayRestart(): boolean {
  if (process.platform === 'win32' || participants.size === 0) return false;
  return [...participants].every(({ settings }) => settings.returnWork);
}

/** nodemon sends its signal twice. A program that listens to it may mean something else by it. */
function onNodemonSignal(): void {
  if (isShuttingDown || listenersBeside(NODEMON_SIGNAL, [onNodemonSignal]).length > 0) return;
  restart(128 + constants.signals[NODEMON_SIGNAL]);
}

function restart(exitCode: number): void {
  isShuttingDown = true;
  process.on('uncaughtException', (error) => {
    if (!isCutOff(error)) printToStderr(inspect(error));
  });
  // Many programs exit once their server has closed, which is before the jobs have returned.
  const exitNow = process.exit.bind(process);
  Object.assign(process, { exit: () => undefined });
  void stopForRestart([...participants]).then(() => exitNow(exitCode));
}

function countSignal(signal: NodeJS.Signals): void {
  if (isNextSignalSecond) exit(128 + constants.signals[signal]);
  // A drain may block the event loop, so signals that have arrived meanwhile are read first.
  setTimeout(() => setImmediate(() => (isNextSignalSecond = true)), SAME_REQUEST_MS);
}

async function shutDown(request: Request, all: readonly Participant[]): Promise<void> {
  process.on('exit', onEarlyExit);
  let hasThrown = false;
  // Node.js would end the process at once, and with it the hand-over.
  process.on('uncaughtException', (error) => {
    if (isCutOff(error)) return;
    hasThrown = true;
    printToStderr(inspect(error));
  });
  // No node stops before all drains have ended, since a drain may use any of them.
  const drainMs = Math.max(...all.map(({ settings }) => settings.drainTimeoutMs));
  const limitMs = Math.min(Math.max(...all.map((one) => one.limitMs(drainMs))), MAX_TIMER_MS);
  const othersDone = new Promise((resolve) => {
    if (!shared.has(request)) resolve(undefined);
    setTimeout(resolve, Math.min(drainMs, MAX_TIMER_MS)).unref();
    process.once('beforeExit', resolve);
  });
  const limit = setTimeout(() => {
    const text = `the shutdown has not ended in ${limitMs} ms, so the process exits now`;
    for (const { log } of all) log.write('error', `${text}. Check for a hung disk or handler`);
    exit(EXIT_FAILED);
  }, limitMs);
  for (const { log } of all) log.write('info', `the process is shutting down: ${request}`);
  const beside = shared.has(request)
    ? all.flatMap((one) => one.settings.besideListeners?.(drainMs) ?? [])
    : [];
  await Promise.all([...all.map((one) => one.drain(drainMs)), ...beside]);
  await Promise.all(all.map((one) => one.stop()));
  await Promise.all(all.map((one) => one.cleanUp()));
  // Lets the program's own reactions to `node.stopped` run.
  await new Promise((resolve) => setImmediate(resolve));
  clearTimeout(limit);
  process.off('exit', onEarlyExit);
  await othersDone;
  const hasFailed = hasThrown || all.some((one) => one.hasFailed);
  const isScript = all.every(({ settings }) => settings.isScript?.() === true);
  if (isScript && request !== 'disconnect' && request !== 'message')
    exit(128 + constants.signals[request]);
  exit(hasFailed ? EXIT_FAILED : (process.exitCode ?? 0));
}

function exit(code: number | string): never {
  process.off('exit', onEarlyExit);
  process.exit(code);
}

function onEarlyExit(code: number): void {
  for (const one of participants) reportEarlyExit(one, code, host);
}

/** An `AbortError` has the reason of its signal, such as that of a lock, as its cause. */
function isCutOff(error: unknown): boolean {
  const errors = [error, error instanceof Error ? error.cause : undefined];
  return errors.some((one) => one instanceof HoldfastError && CUT_OFF.has(one.code));
}
