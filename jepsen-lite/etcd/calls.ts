/** A client of etcd's API, independent of the transport. */
import { HoldfastError } from '../../src/base/index.ts';
import type { Draft, Message } from '../../src/gateways/etcd/api/index.ts';
import { StatusCode, type Status } from '../../src/gateways/etcd/grpc/index.ts';

/**
 * The etcd methods that workloads call: the path in the JSON gateway, and the request and response
 * types.
 */
export const METHODS = {
  Range: ['/v3/kv/range', 'RangeRequest', 'RangeResponse'],
  Put: ['/v3/kv/put', 'PutRequest', 'PutResponse'],
  DeleteRange: ['/v3/kv/deleterange', 'DeleteRangeRequest', 'DeleteRangeResponse'],
  Txn: ['/v3/kv/txn', 'TxnRequest', 'TxnResponse'],
  LeaseGrant: ['/v3/lease/grant', 'LeaseGrantRequest', 'LeaseGrantResponse'],
  LeaseRevoke: ['/v3/lease/revoke', 'LeaseRevokeRequest', 'HeaderResponse'],
  LeaseTimeToLive: ['/v3/lease/timetolive', 'LeaseTimeToLiveRequest', 'LeaseTimeToLiveResponse'],
  /**
   * In simulation only: a watch that ends at its first progress notification. The response has all
   * its events, and the header of that notification.
   */
  Watch: ['/v3/watch', 'WatchCreateRequest', 'WatchResponse'],
} as const;

export type EtcdMethod = keyof typeof METHODS;
export type RequestOf<Name extends EtcdMethod> = Draft<(typeof METHODS)[Name][1]>;
export type ResponseOf<Name extends EtcdMethod> = Message<(typeof METHODS)[Name][2]>;

export interface EtcdCalls {
  /**
   * Calls a method. Rejects with a `HoldfastError` whose `outcome` is what an etcd client may
   * assume from the status.
   */
  call<Name extends EtcdMethod>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>>;
}

const PREFIX = 'etcdserver: ';
/** The error messages by which a node reports that it has not accepted a call. */
const NOT_TAKEN: ReadonlySet<string> = new Set(['no leader', 'leader changed', 'not capable']);

/** Converts a call's status into a registry error, which checkers understand. */
export function errorOf({ code, message }: Status): HoldfastError {
  const isPassing = code === StatusCode.unavailable || code === StatusCode.resourceExhausted;
  if (NOT_TAKEN.has(message.replace(PREFIX, ''))) {
    return new HoldfastError('no-leader', message, { outcome: 'not-applied' });
  }
  if (isPassing || code === StatusCode.unknown || code === StatusCode.internal) {
    return new HoldfastError('timeout', message, { outcome: 'unknown' });
  }
  return new HoldfastError('invalid-argument', message, { outcome: 'not-applied' });
}

/** Tries a call on one node after another, until one accepts it. */
export class EtcdClient implements EtcdCalls {
  readonly #nodes: () => readonly string[];
  readonly #ask: AskNode;
  readonly #pause: () => Promise<void>;
  #at: number;

  /**
   * @param nodes returns the names or addresses of the nodes
   * @param first the index of the node that is tried first
   * @param pause waits before a retry on the next node
   */
  constructor(
    nodes: () => readonly string[],
    first: number,
    { ask, pause }: { readonly ask: AskNode; readonly pause: () => Promise<void> },
  ) {
    this.#nodes = nodes;
    this.#at = first;
    this.#ask = ask;
    this.#pause = pause;
  }

  async call<Name extends EtcdMethod>(
    name: Name,
    request: RequestOf<Name>,
  ): Promise<ResponseOf<Name>> {
    const nodes = this.#nodes();
    for (let left = ROUNDS * nodes.length; ; left--) {
      try {
        return (await this.#ask(
          nodes[this.#at % nodes.length]!,
          name,
          request,
        )) as ResponseOf<Name>;
      } catch (error) {
        if (!(error instanceof HoldfastError) || error.code === 'invalid-argument') throw error;
        this.#at += 1;
        const mayRepeat = error.outcome !== 'unknown' || name === 'Range' || name === 'Watch';
        if (!mayRepeat || left <= 0) throw error;
      }
      await this.#pause();
    }
  }
}

type AskNode = (node: string, name: EtcdMethod, request: object) => Promise<object>;

/** How often each node is tried before a call fails. */
const ROUNDS = 3;
