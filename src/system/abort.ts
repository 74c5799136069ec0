/** The part of `AbortSignal` that listening needs. */
interface Abortable {
  addEventListener(type: 'abort', listener: () => void): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

interface Listening {
  readonly listeners: Set<() => void>;
  readonly fire: () => void;
}

const listening = new WeakMap<Abortable, Listening>();

/**
 * Calls `listener` when the signal aborts. All listeners of a signal share one native listener.
 * Otherwise Node.js would warn of a memory leak once a program passes the same signal, such as its
 * shutdown signal, to more than ten calls at a time.
 */
export function addAbortListener(signal: Abortable | undefined, listener: () => void): void {
  if (!(signal instanceof AbortSignal)) {
    signal?.addEventListener('abort', listener);
    return;
  }
  let shared = listening.get(signal);
  if (shared === undefined) {
    const listeners = new Set<() => void>();
    const fire = (): void => {
      forget(signal, fire);
      for (const each of listeners) each();
    };
    shared = { listeners, fire };
    listening.set(signal, shared);
    signal.addEventListener('abort', fire);
  }
  shared.listeners.add(listener);
}

export function removeAbortListener(signal: Abortable | undefined, listener: () => void): void {
  if (signal === undefined) return;
  const shared = listening.get(signal);
  if (shared === undefined) {
    signal.removeEventListener('abort', listener);
    return;
  }
  shared.listeners.delete(listener);
  if (shared.listeners.size === 0) forget(signal, shared.fire);
}

function forget(signal: Abortable, fire: () => void): void {
  listening.delete(signal);
  signal.removeEventListener('abort', fire);
}

/**
 * Makes the signal call `check` whenever `aborted`, `reason` or `throwIfAborted` is used, so that
 * `check` can abort it first. After the event loop was blocked, a deadline may have passed while
 * the timer that aborts the signal has not fired yet.
 */
export function checkOnRead(signal: AbortSignal, check: () => void): AbortSignal {
  const read = (name: 'aborted' | 'reason'): unknown => {
    if (!Reflect.get(AbortSignal.prototype, 'aborted', signal)) check();
    return Reflect.get(AbortSignal.prototype, name, signal);
  };
  const throwIfAborted = (): void => {
    if (signal.aborted) throw signal.reason;
  };
  return Object.defineProperties(signal, {
    aborted: { get: () => read('aborted'), configurable: true },
    reason: { get: () => read('reason'), configurable: true },
    throwIfAborted: { value: throwIfAborted, configurable: true, writable: true },
  });
}
