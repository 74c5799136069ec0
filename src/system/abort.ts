/** The part of `AbortSignal` that listening needs. */
interface Abortable {
  addEventListener(type: 'abort', listener: () => void): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

/**
 * A listener in a ring, which costs less than a `Set` when listeners come and go: see `IdTable`.
 */
class Listening {
  readonly listener: () => void;
  previous: Listening = this;
  next: Listening = this;

  constructor(listener: () => void) {
    this.listener = listener;
  }
}

/**
 * The property of a signal that holds its ring, which begins at the native listener. With a
 * `WeakMap`, a flood of calls with a signal each kept a fifth less of its rate, or none of it.
 */
const RING = Symbol('listeners');
type Ringed = Abortable & { readonly [RING]?: Listening };

/**
 * Calls `listener` when the signal aborts, and returns a function that removes it. All listeners of
 * a signal share one native listener. Otherwise Node.js would warn of a memory leak once a program
 * passes the same signal, such as its shutdown signal, to more than ten calls at a time.
 */
export function onAbort(signal: Abortable | undefined, listener: () => void): () => void {
  if (!(signal instanceof AbortSignal)) {
    signal?.addEventListener('abort', listener);
    return () => signal?.removeEventListener('abort', listener);
  }
  const ring = (signal as Ringed)[RING] ?? newRing(signal);
  const own = new Listening(listener);
  own.previous = ring.previous;
  own.next = ring;
  ring.previous = ring.previous.next = own;
  return () => {
    if (own.next === own) return;
    own.previous.next = own.next;
    own.next.previous = own.previous;
    own.previous = own.next = own;
    if (ring.next === ring) forget(signal, ring);
  };
}

function newRing(signal: Abortable): Listening {
  const ring = new Listening(() => {
    forget(signal, ring);
    const listeners: (() => void)[] = [];
    for (let one = ring.next; one !== ring; one = one.next) listeners.push(one.listener);
    for (const listener of listeners) listener();
  });
  Reflect.set(signal, RING, ring);
  signal.addEventListener('abort', ring.listener);
  return ring;
}

function forget(signal: Ringed, ring: Listening): void {
  if (signal[RING] === ring) Reflect.set(signal, RING, undefined);
  signal.removeEventListener('abort', ring.listener);
}

/**
 * Makes the signal call `check` whenever `aborted`, `reason` or `throwIfAborted` is used, so that
 * `check` can abort it first. After the event loop was blocked, a deadline may have passed while
 * the timer that aborts the signal has not fired yet. `onRead` follows, also after the abort.
 */
export function checkOnRead(
  signal: AbortSignal,
  check: () => void,
  onRead?: () => void,
): AbortSignal {
  Object.defineProperty(signal, CHECKS, { value: { check, onRead }, configurable: true });
  return Object.defineProperties(signal, CHECKED);
}

const CHECKS = Symbol('checks');
type Checked = AbortSignal & { readonly [CHECKS]: { check(): void; onRead?(): void } };

/** All signals share these functions. With its own, each would take about 1 KB more. */
const CHECKED: PropertyDescriptorMap = {
  aborted: {
    get(this: Checked) {
      return read(this, 'aborted');
    },
    configurable: true,
  },
  reason: {
    get(this: Checked) {
      return read(this, 'reason');
    },
    configurable: true,
  },
  throwIfAborted: {
    value(this: Checked) {
      if (this.aborted) throw this.reason;
    },
    configurable: true,
    writable: true,
  },
};

function read(signal: Checked, name: 'aborted' | 'reason'): unknown {
  if (!Reflect.get(AbortSignal.prototype, 'aborted', signal)) signal[CHECKS].check();
  signal[CHECKS].onRead?.();
  return Reflect.get(AbortSignal.prototype, name, signal);
}
