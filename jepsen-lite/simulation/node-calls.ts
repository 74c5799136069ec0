/**
 * Calls of a client to the Raft nodes themselves, with network delays, for nodes that do not serve
 * the registry.
 */
import { HoldfastError, messageOf } from '../../src/base/index.ts';
import { codec } from '../../src/gateways/etcd/api/index.ts';
import type { CallResult, Consistency } from '../../src/node/index.ts';
import { METHODS, type EtcdMethod } from '../etcd/calls.ts';
import { EtcdAtNode } from './etcd-api.ts';
import type { SimulatedProcess } from './process-clock.ts';
import type { SimulatedNetwork } from './network.ts';
import type { SimulatedNode } from './node.ts';
import type { SimulatedHost } from './host.ts';
import type { World } from './world.ts';

export type OnProposal = (node: string, command: Uint8Array, atMs: number) => void;

/** The cluster whose nodes are called. */
interface CalledCluster {
  readonly world: World;
  readonly network: SimulatedNetwork;
  readonly hosts: ReadonlyMap<string, SimulatedHost>;
  readonly onProposal: OnProposal | undefined;
}

const FRESH: CallResult = { type: 'ok', payload: new Uint8Array(0) };

/**
 * Queries the node's state machine. An error that it throws is passed to `done` as
 * `invalid-argument`.
 */
async function queryMachine(
  { application: { stateMachine } }: SimulatedNode,
  request: Uint8Array,
  done: (result: CallResult) => void,
): Promise<void> {
  try {
    const result = stateMachine.queryAsync?.(request) ?? stateMachine.query(request);
    done({ type: 'ok', payload: await result });
  } catch (error) {
    const text = messageOf(error);
    done({ type: 'error', error: new HoldfastError('invalid-argument', text, { cause: error }) });
  }
}

async function responseTo(
  { name, bytes, timeoutMs }: EtcdRequest,
  etcd: EtcdAtNode,
  done: (result: CallResult) => void,
): Promise<void> {
  try {
    done({ type: 'ok', payload: await etcd.handle(name, bytes, timeoutMs) });
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    done({ type: 'error', error });
  }
}

interface EtcdRequest {
  readonly name: EtcdMethod;
  readonly bytes: Uint8Array;
  readonly timeoutMs: number;
}

export class NodeCalls {
  readonly #cluster: CalledCluster;
  readonly #incarnation: SimulatedProcess;
  readonly #etcdApis = new WeakMap<SimulatedNode, EtcdAtNode>();

  constructor(cluster: CalledCluster, incarnation: SimulatedProcess) {
    this.#cluster = cluster;
    this.#incarnation = incarnation;
  }

  /** The ids of all nodes. */
  nodes(): readonly string[] {
    return [...this.#cluster.hosts.keys()];
  }

  /** Resolves to the state machine's result. Rejects with a `HoldfastError`, as over a network. */
  propose(id: string, command: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    const { onProposal, world } = this.#cluster;
    onProposal?.(id, command, world.now);
    return this.#call(id, timeoutMs, 'unknown', (node, done) => {
      node.raft.propose(command, done, { timeoutMs });
    });
  }

  /** Resolves once the node's state is as fresh as `consistency` demands. */
  async barrier(id: string, consistency: Consistency, timeoutMs: number): Promise<void> {
    await this.#call(id, timeoutMs, 'not-applied', (node, done) => {
      const result = (error: HoldfastError | undefined): void =>
        done(error === undefined ? FRESH : { type: 'error', error });
      node.raft.readBarrier(consistency, result, { timeoutMs });
    });
  }

  /** Queries the state machine of a node, once its state is as fresh as `consistency` demands. */
  query(
    id: string,
    request: Uint8Array,
    consistency: Consistency,
    timeoutMs: number,
  ): Promise<Uint8Array> {
    return this.#call(id, timeoutMs, 'not-applied', (node, done) => {
      const result = (error: HoldfastError | undefined): void => {
        if (error !== undefined) done({ type: 'error', error });
        else void queryMachine(node, request, done);
      };
      node.raft.readBarrier(consistency, result, { timeoutMs });
    });
  }

  /**
   * Resolves to the node's response to an etcd client. Rejects with the error that such a client
   * receives.
   */
  async callEtcd(
    id: string,
    name: EtcdMethod,
    request: object,
    timeoutMs: number,
  ): Promise<object> {
    const [, asked, responseName] = METHODS[name];
    const bytes = codec.encode(asked, request);
    const result = await this.#call(id, timeoutMs, 'unknown', (node, done) => {
      const etcd = this.#etcdApiOf(node);
      if (etcd === undefined) return;
      // The node times out first, so that clients receive the node's own error.
      void responseTo({ name, bytes, timeoutMs: timeoutMs / 2 }, etcd, done);
    });
    return codec.decode(responseName, result);
  }

  #etcdApiOf(node: SimulatedNode): EtcdAtNode | undefined {
    const known = this.#etcdApis.get(node);
    if (known !== undefined || node.etcd === undefined) return known;
    const etcd = new EtcdAtNode(node.etcd, () => this.#cluster.world.wakeFully(), node.incarnation);
    this.#etcdApis.set(node, etcd);
    return etcd;
  }

  #call(
    id: string,
    timeoutMs: number,
    outcome: 'unknown' | 'not-applied',
    begin: (node: SimulatedNode, done: (result: CallResult) => void) => void,
  ): Promise<Uint8Array> {
    const { world, network, hosts } = this.#cluster;
    const random = (): number => this.#incarnation.random();
    return new Promise((resolve, reject) => {
      const settle = (result: CallResult): void => {
        cancel();
        if (result.type === 'ok') resolve(result.payload);
        else reject(result.error);
      };
      const back = (result: CallResult): void => {
        world.after(network.latencyMs(random), () => this.#incarnation.run(() => settle(result)));
      };
      const fail = (text: string, known: 'unknown' | 'not-applied'): void => {
        const error = new HoldfastError('connection-lost', text, { outcome: known });
        settle({ type: 'error', error });
      };
      const cancel = this.#incarnation.setTimer(timeoutMs, () =>
        fail(`no response from ${id}`, outcome),
      );
      world.after(network.latencyMs(random), () => {
        const node = hosts.get(id)?.node;
        if (node?.isStarted === true) node.incarnation.run(() => begin(node, back));
        else this.#incarnation.run(() => fail(`${id} is away`, 'not-applied'));
      });
    });
  }
}
