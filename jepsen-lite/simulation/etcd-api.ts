/** etcd's API at one simulated node: the real method handlers, without HTTP. */
import { supports } from '../../src/base/index.ts';
import { codec, etcdError, statusOf } from '../../src/gateways/etcd/api/index.ts';
import type { EtcdNode } from '../../src/gateways/etcd/index.ts';
import { KV } from '../../src/gateways/etcd/kv/kv.ts';
import { LEASE } from '../../src/gateways/etcd/leases/leases.ts';
import {
  Authors,
  Headers,
  inScope,
  LeaseNames,
  NodeCalls,
  type Client,
  type ClientConnection,
  type EtcdEnvironment,
} from '../../src/gateways/etcd/node/index.ts';
import type { UnaryMethod } from '../../src/gateways/etcd/services/index.ts';
import type { OpenChannel } from '../../src/protocol/index.ts';
import { errorOf, METHODS, type EtcdMethod } from '../etcd/calls.ts';
import { watchOnce } from './etcd-watch.ts';
import type { SimulatedProcess } from './process-clock.ts';

const SERVICES = { ...KV, ...LEASE };

/** A connection without deadlines or memory limits. */
const UNLIMITED: ClientConnection = {
  maxResponseHeapBytes: Infinity,
  work: { run: (_bytes, work) => work() },
  count: () => undefined,
  awaitAdmission: (response) => {
    response.begin();
    return () => undefined;
  },
};

/** The etcd API of one node, for one client. */
export class EtcdAtNode {
  readonly #client: Client;
  readonly #wake: () => void;

  /** @param wake makes the simulation run pending promise callbacks before its next event */
  constructor(node: EtcdNode, wake: () => void, incarnation: SimulatedProcess) {
    const environment: EtcdEnvironment = {
      now: () => incarnation.now(),
      setTimer: (delayMs, callback) =>
        incarnation.setTimer(delayMs, () => {
          wake();
          callback();
        }),
      randomBytes: (count) => incarnation.randomBytes(count),
    };
    const open: OpenChannel = (events) =>
      node.openChannel({
        response: (response) => {
          wake();
          events.response(response);
        },
        closed: (reason) => {
          wake();
          events.closed(reason);
        },
      });
    const calls = new NodeCalls(open, node.status().id, environment);
    this.#wake = wake;
    const client: Client = {
      node,
      environment,
      calls,
      own: calls,
      headers: new Headers(node, environment),
      leases: new LeaseNames(node),
      authors: new Authors(environment, () => Promise.resolve()),
      connection: UNLIMITED,
      software: 'jepsen-lite',
      address: 'simulated',
      cleanUp: (work) => work(client),
    };
    this.#client = client;
  }

  /** Handles one encoded request. Rejects with the error that an etcd client would see. */
  async handle(name: EtcdMethod, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    this.#wake();
    const method = SERVICES[name] as UnaryMethod;
    try {
      if (!supports(this.#client.node.level(), 'etcdApi')) throw etcdError('notCapable');
      const asked = codec.decode(METHODS[name][1], request);
      if (name === 'Watch') {
        const response = await watchOnce(this.#client, asked, timeoutMs);
        return codec.encode('WatchResponse', response);
      }
      return await inScope(UNLIMITED, async (scope) =>
        codec.encode(METHODS[name][2], await method.handle(this.#client, asked, timeoutMs, scope)),
      );
    } catch (error) {
      throw errorOf(statusOf(error));
    }
  }
}
