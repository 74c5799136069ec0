/** Replicas in processes of their own, each of which is reached only through a relay. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeStatus } from '../../src/index.ts';
import { freePorts } from '../../test/support/ports.ts';
import { adopt, makeWorkspace, removeWorkspace } from '../workspace.ts';
import type { ReplicaSpec } from './process.ts';
import { relay, type Link } from './relay.ts';

export const VOTERS = 3;
const PROGRAM = new URL('./process.js', import.meta.url);
const TIMEOUT_MS = 300_000;

export class RelayedReplicas {
  /** The addresses of the relays, with that of the first leader first. */
  readonly addresses: string[] = [];
  readonly #library: string;
  readonly #directory: string;
  readonly #links: readonly [Link, Link];
  readonly #signal = AbortSignal.timeout(TIMEOUT_MS);
  readonly #cleanUps: (() => unknown)[] = [];

  /** The directions of the links are those of the first replica. */
  static async create(library: string, uplink: Link, downlink: Link): Promise<RelayedReplicas> {
    return new RelayedReplicas(library, await makeWorkspace(), [uplink, downlink]);
  }

  private constructor(library: string, directory: string, links: readonly [Link, Link]) {
    this.#library = library;
    this.#directory = directory;
    this.#links = links;
  }

  /** Starts the voters with a state of this size. Resolves to the leader's status. */
  async bootstrap(megabytes: number): Promise<NodeStatus> {
    const leader = await this.start({ megabytes });
    for (let i = 1; i < VOTERS; i++) await this.start();
    return await this.until(
      leader,
      ({ role, membership }) => role === 'leader' && membership?.voters.length === VOTERS,
    );
  }

  async start(state: Pick<ReplicaSpec, 'megabytes'> = {}): Promise<ChildProcess> {
    const [outer, inner] = (await freePorts(2)) as [number, number];
    const [advertise, listen] = [`127.0.0.1:${outer}`, `127.0.0.1:${inner}`];
    const discover = this.addresses;
    const [there, back] = discover.push(advertise) === 1 ? this.#links.toReversed() : this.#links;
    this.#cleanUps.push(await relay(outer, inner, there, back));
    const path = join(this.#directory, String(inner));
    const spec: ReplicaSpec = {
      library: this.#library,
      advertise,
      listen,
      discover,
      path,
      ...state,
    };
    const child = adopt(fork(PROGRAM, [JSON.stringify(spec)]));
    this.#cleanUps.push(() => child.kill('SIGKILL') && once(child, 'exit'));
    await once(child, 'message', { signal: this.#signal });
    return child;
  }

  async until(child: ChildProcess, isMet: (status: NodeStatus) => boolean): Promise<NodeStatus> {
    for (; ; await sleep(50)) {
      child.send('status');
      const [status] = await once(child, 'message', { signal: this.#signal });
      if (isMet(status)) return status;
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#cleanUps.map((cleanUp) => cleanUp()));
    await removeWorkspace(this.#directory);
  }
}
