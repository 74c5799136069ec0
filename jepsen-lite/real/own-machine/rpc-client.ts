/** The harness's side of the IPC calls into the nodes' processes. */
import { HoldfastError, type Outcome } from '../../../src/base/index.ts';
import type { ProcessCluster } from '../process-cluster.ts';
import type { RpcResponse, RpcOpened, NodeRpc } from './node-rpc.ts';

/**
 * A call to a node that is down fails after this delay, so that a retrying client does not spin.
 */
const AWAY_MS = 5;

type Result<K extends keyof NodeRpc> = Awaited<ReturnType<NodeRpc[K]>>;

interface OpenCall {
  readonly id: string;
  readonly settle: (response: Pick<RpcResponse, 'result' | 'error'>) => void;
  /** Ends the call without a response. */
  readonly lose: () => void;
}

export interface CallTimeout {
  readonly timeoutMs: number;
  /** The outcome of a call without a response. */
  readonly outcome: Outcome;
}

export class RpcClient {
  readonly #cluster: Pick<ProcessCluster, 'send'>;
  /** The nodes whose present processes can be called. */
  readonly #opened = new Set<string>();
  readonly #calls = new Map<number, OpenCall>();
  #lastNumber = 0;
  #isOver = false;

  constructor(cluster: Pick<ProcessCluster, 'send'>) {
    this.#cluster = cluster;
  }

  /**
   * Calls a method in a node's process. Rejects with a `HoldfastError` if it fails, times out, or
   * the process ends.
   */
  ask<K extends keyof NodeRpc>(
    id: string,
    { timeoutMs, outcome }: CallTimeout,
    name: K,
    ...given: Parameters<NodeRpc[K]>
  ): Promise<Result<K>> {
    if (this.#isOver) return new Promise(() => {});
    const number = ++this.#lastNumber;
    const isThere = this.#opened.has(id);
    return new Promise((resolve, reject) => {
      const settle: OpenCall['settle'] = ({ error, result }) => {
        clearTimeout(timer);
        if (!this.#calls.delete(number)) return;
        if (error === undefined) resolve(result as Result<K>);
        else reject(new HoldfastError(error.code, error.message, { outcome: error.outcome }));
      };
      const lose = (): void => {
        const error = { code: 'connection-lost', message: `no response from ${id}` } as const;
        settle({ error: { ...error, outcome: isThere ? outcome : 'not-applied' } });
      };
      const timer = setTimeout(lose, isThere ? timeoutMs : AWAY_MS);
      this.#calls.set(number, { id, settle, lose });
      if (isThere) this.#cluster.send(id, { type: 'call', number, name, given });
    });
  }

  /** Must be called with each message of the node's process. */
  received(id: string, message: RpcOpened | RpcResponse): void {
    if (message.type === 'opened') this.#opened.add(id);
    else this.#calls.get(message.number)?.settle(message);
  }

  /** Fails the pending calls of a process that has ended. They may have taken effect. */
  ended(id: string): void {
    this.#opened.delete(id);
    for (const call of this.#calls.values()) if (call.id === id) call.lose();
  }

  /** Fails the pending calls. Later calls never settle. */
  end(): void {
    this.#isOver = true;
    for (const call of this.#calls.values()) call.lose();
  }
}
