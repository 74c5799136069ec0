/** A TCP proxy for one port, which applies link conditions to each direction of its connections. */
import { connect, createServer, type Server, type Socket } from 'node:net';
import { parseAddress } from '../../src/wire/index.ts';
import { LinkConditions } from './link-conditions.ts';
import { Pipe, type StreamFault } from './pipe.ts';

/** The conditions of one connection. */
export interface DuplexConditions {
  /** From the connecting side to the target. */
  readonly forth: LinkConditions;
  /** From the target back. */
  readonly back: LinkConditions;
}

/** Chooses the conditions for a new connection. */
export type ConditionsOf = (near: Socket) => DuplexConditions;

interface ProxiedConnection {
  readonly pipes: readonly [forth: Pipe, back: Pipe];
  readonly breakOff: () => void;
}

export class ProxyPort implements DuplexConditions {
  readonly forth: LinkConditions = new LinkConditions();
  readonly back: LinkConditions = new LinkConditions();
  #target: string;
  readonly #random: () => number;
  readonly #conditionsOf: ConditionsOf;
  readonly #server: Server;
  readonly #connections = new Set<ProxiedConnection>();
  /** The number of connections that were ever opened. */
  opened = 0;

  private constructor(target: string, random: () => number, conditionsOf?: ConditionsOf) {
    this.#target = target;
    this.#random = random;
    this.#conditionsOf = conditionsOf ?? (() => this);
    this.#server = createServer((socket) => this.#connected(socket));
  }

  /**
   * @param target `host:port`, which need not be open yet
   * @param conditionsOf chooses each connection's conditions; by default the port's `forth` and
   * `back`
   */
  static async open(
    target: string,
    random: () => number,
    conditionsOf?: ConditionsOf,
  ): Promise<ProxyPort> {
    const proxy = new ProxyPort(target, random, conditionsOf);
    await new Promise<void>((resolve, reject) => {
      proxy.#server.once('error', reject);
      proxy.#server.listen(0, '127.0.0.1', resolve);
    });
    return proxy;
  }

  get port(): number {
    const address = this.#server.address();
    if (address === null || typeof address === 'string') throw new Error('no port is open');
    return address.port;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Forwards to another port from now on, and breaks the connections to the former one. */
  retarget(target: string): void {
    this.#target = target;
    this.breakAll();
  }

  get connections(): number {
    return this.#connections.size;
  }

  /** Breaks every connection now. */
  breakAll(): void {
    for (const { breakOff } of this.#connections) breakOff();
  }

  /** Breaks every connection, and counts each as hit by a fault. */
  reset(): void {
    this.forth.hits.spoiled += this.connections;
    this.breakAll();
  }

  /** Corrupts every connection: it ends in the middle of the next chunk, or after a flipped bit. */
  spoilAll(how: StreamFault): void {
    for (const { pipes } of this.#connections) {
      for (const pipe of pipes) pipe.spoiling = how;
    }
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
    });
    this.breakAll();
    await closed;
  }

  #connected(near: Socket): void {
    this.opened += 1;
    const far = connect({ ...parseAddress(this.#target), noDelay: true });
    near.setNoDelay(true);
    const breakOff = (): void => {
      this.#connections.delete(connection);
      for (const pipe of connection.pipes) pipe.end();
      for (const socket of [near, far]) socket.destroySoon();
      // Destroy the sockets after a grace period, in case the other side never reads the remaining
      // data.
      setTimeout(() => [near, far].map((socket) => socket.destroy()), LINGER_MS).unref();
    };
    const random = this.#random;
    const conditions = this.#conditionsOf(near);
    const forth = { source: near, sink: far, conditions: conditions.forth, random, breakOff };
    const back = { source: far, sink: near, conditions: conditions.back, random, breakOff };
    const connection: ProxiedConnection = { pipes: [new Pipe(forth), new Pipe(back)], breakOff };
    this.#connections.add(connection);
    // Every error is followed by a close, which the pipes handle.
    for (const socket of [near, far]) socket.on('error', () => undefined);
  }
}

const LINGER_MS = 200;
