/** Warns of other listeners of the shutdown's signals, which may end the process too early. */
import type { Host } from '../setup/host.ts';
import type { Participant } from './participant.ts';

/** Matches the source text of the listeners that need no warning. */
const HARMLESS = [
  // signal-exit and its like count the listeners, and end the process only if there is no other.
  /\.(?:listeners|listenerCount)\(/,
  // SvelteKit's server only closes its port.
  /sveltekit:shutdown/,
];
const isHarmless = (one: unknown): boolean => HARMLESS.some((known) => known.test(String(one)));

/** Matches the listener of Nuxt's server, which closes its port, and by default exits. */
const NITRO = /^function call\(\)/;

const named = new WeakSet<object>();

/** The development servers of Next.js and Vite exit at a signal, and have nothing to hand over. */
function isDevelopment(host: Host): boolean {
  return host.isDevelopment || host.server === 'local-preview';
}

/** Returns what the user can do about a listener that exits. */
function exitRemedy({ server }: Host): string {
  const remedy =
    'Close your server in node.onShutdown() and your databases in node.afterShutdown(), and ' +
    'leave the exit to Holdfast';
  if (server === 'nitro' && !process.env['NITRO_SHUTDOWN_NO_FORCE_EXIT'])
    return 'Start Nuxt with NITRO_SHUTDOWN_NO_FORCE_EXIT=1, which leaves the exit to Holdfast';
  if (process.env['NEXT_RUNTIME'] === undefined) return remedy;
  return `Start Next.js with NEXT_MANUAL_SIG_HANDLE=true, which .env sets too late. ${remedy}`;
}

/** Returns the listeners that may do work of their own, or end the process. */
export function otherListeners(
  signal: NodeJS.Signals,
  own: unknown[],
  host: Host,
): NodeJS.SignalsListener[] {
  return isDevelopment(host) ? [] : listenersBeside(signal, own);
}

/** Like `otherListeners`, but also in development. */
export function listenersBeside(signal: NodeJS.Signals, own: unknown[]): NodeJS.SignalsListener[] {
  const listeners = process.listeners(signal) as NodeJS.SignalsListener[];
  return listeners.filter((one) => !own.includes(one) && !isHarmless(one));
}

/** Names each listener once, except those in `own`. */
export function warnOfOtherListeners(
  { settings, log }: Participant,
  own: unknown[],
  host: Host,
): void {
  for (const signal of settings.signals) {
    for (const listener of otherListeners(signal, own, host)) {
      const source = String(listener).replaceAll(/\s+/g, ' ');
      const onlyDrains = process.env['NITRO_SHUTDOWN_NO_FORCE_EXIT'] && NITRO.test(source);
      if (onlyDrains || named.has(listener)) continue;
      named.add(listener);
      const found = `${signal} has another listener, \`${listener.name || source.slice(0, 60)}\``;
      const risk = 'If it ends the process, running jobs and the hand-over are cut off';
      log.write('warn', `${found}. ${risk}. ${exitRemedy(host)}`);
    }
  }
}

export function reportEarlyExit({ log }: Participant, code: number, host: Host): void {
  const text = `process.exit(${code}) has cut the shutdown short, which acts like a crash`;
  if (!isDevelopment(host)) log.write('error', `${text}. ${exitRemedy(host)}`);
}
