/** The functions with which a service finishes its work at a shutdown. */
import type { Server as HttpServer } from 'node:http';
import { Server } from 'node:net';
import { HoldfastError } from '../../base/index.ts';

/**
 * Finishes the work of a service at a shutdown. If it returns a promise, that is awaited. If it
 * returns a server of Node.js, as `() => server.close()` does, its connections may end first.
 */
export type Drain = () => unknown;

export type ShutdownHook = 'onShutdown' | 'afterShutdown';

const drainsOfNodes = {
  onShutdown: new WeakMap<object, Drains>(),
  afterShutdown: new WeakMap<object, Drains>(),
};

/** Implements `node.onShutdown` and `node.afterShutdown`. */
export function addDrain(node: object, hook: ShutdownHook, drain: Drain): void {
  checkDrain(`the argument of ${hook}`, drain);
  const drains = drainsOfNodes[hook].get(node);
  if (drains !== undefined) return drains.add(drain);
  const rule = 'this node does not handle signals. Give Holdfast.start the option shutdown: true';
  throw new HoldfastError('invalid-argument', `${hook}: ${rule}`);
}

/** @throws HoldfastError `invalid-argument` */
export function checkDrain(what: string, drain: Drain): void {
  if (typeof drain === 'function') return;
  throw new HoldfastError('invalid-argument', `${what} must be a function, like () => app.close()`);
}

/** The functions of one hook. They run side by side, so one that hangs holds no other up. */
export class Drains {
  readonly #onError: (error: unknown) => void;
  readonly #waiting: Drain[] = [];
  /** Undefined until the shutdown begins. */
  #running: Promise<void>[] | undefined;

  constructor(node: object, hook: ShutdownHook, onError: (error: unknown) => void) {
    this.#onError = onError;
    drainsOfNodes[hook].set(node, this);
  }

  /** A drain that is added during the shutdown is called at once. */
  add(drain: Drain): void {
    if (this.#running === undefined) this.#waiting.push(drain);
    else this.#running.push(call(drain).catch(this.#onError));
  }

  /** Resolves when all drains have ended, including those that are added meanwhile. */
  async run(): Promise<void> {
    this.#running = [];
    for (const drain of this.#waiting) this.add(drain);
    for (const running of this.#running) await running;
  }
}

async function call(drain: Drain): Promise<void> {
  const result = await drain();
  if (!(result instanceof Server)) return;
  if ('keepAliveTimeout' in result && !result.listening) endKeepAlive(result as HttpServer);
  await new Promise<void>((resolve) => {
    result.once('close', resolve);
    // A server without connections may have emitted that event already.
    result.getConnections((_error, count) => count === 0 && resolve());
  });
}

/**
 * `close` ends only the connections that are idle at that moment. A proxy would go on using the
 * others until the process exits.
 */
function endKeepAlive(server: HttpServer): void {
  server.prependListener('request', (_request, response) => (response.shouldKeepAlive = false));
  // For the requests in progress. A timeout of 0 would mean none.
  server.keepAliveTimeout = 1;
}
