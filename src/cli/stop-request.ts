/** The signals, and the end of the parent process, that ask `serve` to stop. */
import { once } from 'node:events';
import { SAME_REQUEST_MS, STOP_SIGNALS } from '../system/index.ts';
import { ignoresHangUp } from './nohup.ts';

export interface StopRequest {
  /** Resolves to the reason to stop: a signal, or the end of the parent process. */
  readonly asked: Promise<string>;
  /** Aborted when `asked` resolves. */
  readonly signal: AbortSignal;
  /**
   * Resolves when a second stop signal arrives. If this is never called, a second signal kills the
   * process.
   */
  askedAgain(): Promise<NodeJS.Signals>;
  /** Restores the default handling of signals. */
  end(): void;
}

export function listenForStop(): StopRequest {
  const abort = new AbortController();
  let askedAtMs = Infinity;
  const stop = (why: string): void => {
    askedAtMs = Math.min(askedAtMs, performance.now());
    abort.abort(why);
  };
  let resolveAgain: ((signal: NodeJS.Signals) => void) | undefined;
  const repeated = (signal: NodeJS.Signals): void => {
    if (performance.now() - askedAtMs > SAME_REQUEST_MS) resolveAgain?.(signal);
  };
  const disconnected = (): void => stop('its parent process has exited');
  // Under `nohup`, ignore SIGHUP.
  const hangUp = ignoresHangUp() ? (): void => undefined : stop;
  for (const signal of STOP_SIGNALS) process.once(signal, stop);
  process.on('SIGHUP', hangUp);
  if (process.connected) process.once('disconnect', disconnected);
  return {
    asked: once(abort.signal, 'abort').then(() => String(abort.signal.reason)),
    signal: abort.signal,
    askedAgain: () => {
      for (const signal of STOP_SIGNALS) process.on(signal, repeated);
      return new Promise((resolve) => (resolveAgain = resolve));
    },
    end: () => {
      for (const signal of STOP_SIGNALS) process.off(signal, stop).off(signal, repeated);
      process.off('SIGHUP', hangUp);
      process.off('disconnect', disconnected);
    },
  };
}
