/** Clients that leave a node in each possible way while they wait for it. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HoldfastClient } from '../../src/client/index.ts';
import { unreachable } from '../../src/base/index.ts';
import type { LockHolder } from '../../src/registry/index.ts';
import {
  BACKPRESSURE,
  endlessWaits,
  HELD,
  JSON_LOCK,
  WITHOUT_QUORUM,
  type Wait,
} from './connection-cases.ts';
import { SmallCluster } from './small-cluster.ts';

/** `vanishes` drops all packets to the client, and needs a network namespace of its own. */
type Departure = 'resets' | 'closes' | 'half-closes' | 'vanishes';

interface Waiter {
  readonly name: string;
  /** Each client has an address of its own, by which the node's report lists it. */
  readonly from: string;
  readonly socket: Socket;
  readonly departure: Departure | 'stays';
}

/** Every deadline of the node is at most this long. */
const DEADLINE_MS = 3_000;
/** TCP keep-alive takes up to 25 s. The rest is for a busy machine. */
const PATIENCE_MS = 50_000;
const TRICKLE_MS = 100;
/** Ample time for the node to take all the requests of a client. */
const SETTLE_MS = 1_000;

export class Departures implements AsyncDisposable {
  readonly #cluster: SmallCluster;
  readonly #hasOwnNetwork: boolean;
  /** Each test cluster in a network needs other addresses, since a dropped route stays. */
  readonly #subnet: string;
  #hosts = 0;

  private constructor(cluster: SmallCluster, hasTls: boolean, hasOwnNetwork: boolean) {
    this.#cluster = cluster;
    this.#hasOwnNetwork = hasOwnNetwork;
    this.#subnet = hasTls ? '127.0.1' : '127.0.2';
  }

  static async start(hasTls: boolean, hasOwnNetwork: boolean): Promise<Departures> {
    const cluster = await SmallCluster.start({
      hasTls,
      page: 'node',
      electionTimeoutMs: 2_000,
      serviceLimits: {
        clientStallMs: DEADLINE_MS,
        clientIdleMs: DEADLINE_MS,
        maxBacklogBytes: 2 ** 29,
      },
    });
    return new Departures(cluster, hasTls, hasOwnNetwork);
  }

  /** Checks that the node closes the connections of clients that leave, and only those. */
  async checkEndlessWaits(): Promise<void> {
    await using client = await this.#cluster.connect();
    const holder = await this.#cluster.dial();
    holder.write(JSON_LOCK);
    await once(holder, 'data');
    const waiters: Waiter[] = [];
    for (const wait of endlessWaits(await queueBehindHolder(client))) {
      for (const departure of [...this.#departuresOf(wait), 'stays'] as const) {
        const waiter = await this.#dial(wait, departure);
        waiters.push(waiter);
        // Unread input would turn the client's FIN into a reset.
        waiter.socket.resume();
      }
    }
    await sleep(DEADLINE_MS + SETTLE_MS);
    assert.deepEqual(await this.#open(waiters), namesOf(waiters), 'no deadline ends a wait');
    await this.#leave(waiters);
    const staying = waiters.filter(({ departure }) => departure === 'stays');
    assert.deepEqual(await this.#open(waiters), namesOf(staying));
    for (const { socket } of staying) this.#cluster.reset(socket);
  }

  async checkBackpressure(): Promise<void> {
    await this.#leave(await this.#dialAll(BACKPRESSURE));
  }

  /** Also checks that the node closes the connections of its silent peers. */
  async checkWithoutQuorum(): Promise<void> {
    this.#cluster.freezeFollowers();
    await this.#leave(await this.#dialAll(WITHOUT_QUORUM));
    await assertEmpties(async () => (await this.#cluster.leader.report()).openFrom);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cluster[Symbol.asyncDispose]();
  }

  /**
   * The node does not read the FIN of a paused connection. So a client that half-closes it is still
   * there, and one that closes it is gone once its operating system has forgotten the socket.
   */
  #departuresOf({ isPaused = false }: Wait): Departure[] {
    const departures: Departure[] = ['resets'];
    if (!isPaused) departures.push('half-closes');
    if (!isPaused || this.#hasOwnNetwork) departures.push('closes');
    if (this.#hasOwnNetwork) departures.push('vanishes');
    return departures;
  }

  async #dialAll(waits: readonly Wait[]): Promise<Waiter[]> {
    const waiters: Waiter[] = [];
    // One handshake after another, or some would miss their deadline on a busy machine.
    for (const wait of waits) {
      for (const one of this.#departuresOf(wait)) waiters.push(await this.#dial(wait, one));
    }
    await sleep(SETTLE_MS);
    return waiters;
  }

  async #dial(wait: Wait, departure: Waiter['departure']): Promise<Waiter> {
    const from = `${this.#subnet}.${++this.#hosts}`;
    const socket = await this.#cluster.dial({ from });
    const { sends, trickles } = wait;
    socket.write(sends);
    if (trickles !== undefined) {
      const timer = setInterval(() => socket.writable && socket.write(trickles), TRICKLE_MS);
      timer.unref();
      socket.once('close', () => clearInterval(timer));
    }
    return { name: `${wait.name}: the client ${departure}`, from, socket, departure };
  }

  /** Makes the clients leave, and waits until the node has closed their connections. */
  async #leave(waiters: readonly Waiter[]): Promise<void> {
    for (const waiter of waiters) this.#depart(waiter);
    const gone = waiters.filter(({ departure }) => departure !== 'stays');
    await assertEmpties(() => this.#open(gone));
  }

  #depart({ departure, socket, from }: Waiter): void {
    switch (departure) {
      case 'stays':
        return;
      case 'resets':
        return this.#cluster.reset(socket);
      case 'closes':
        return void socket.destroy();
      case 'half-closes':
        return void socket.end();
      case 'vanishes':
        execFileSync('ip', ['route', 'add', 'blackhole', from, 'table', 'local']);
        // Whatever the client writes from now on stays in its process.
        return socket.cork();
      default:
        return unreachable(departure);
    }
  }

  /** The names of the clients whose sockets the node has not closed. */
  async #open(waiters: readonly Waiter[]): Promise<string[]> {
    const { openFrom } = await this.#cluster.leader.report();
    return namesOf(waiters.filter(({ from }) => openFrom.includes(from)));
  }
}

function namesOf(waiters: readonly Waiter[]): string[] {
  return waiters.map(({ name }) => name);
}

async function assertEmpties(list: () => Promise<readonly string[]>): Promise<void> {
  const deadline = performance.now() + PATIENCE_MS;
  while ((await list()).length > 0 && performance.now() < deadline) await sleep(TRICKLE_MS);
  assert.deepEqual(await list(), []);
}

/** Takes the lock `HELD`, and returns the entry of a second session that waits for it. */
async function queueBehindHolder({ registry }: HoldfastClient): Promise<LockHolder> {
  const open = () => registry.openSession({ ttl: '5m' });
  await registry.lock(HELD, { session: await open() });
  // The wait fails when the client closes.
  registry.lock(HELD, { session: await open(), wait: '5m' }).catch(() => undefined);
  for (;;) {
    const [, queued] = await registry.lockQueue(HELD);
    if (queued !== undefined) return { session: queued.session, token: queued.token } as LockHolder;
  }
}
