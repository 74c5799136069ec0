/** Probes which permissions one node enforces, while it restarts, lags, or resyncs. */
import { prefixEnd } from '../../src/base/index.ts';
import { ROOT, type RegistryQuery, type Revision } from '../../src/registry/index.ts';
import { below, pick } from './random-choice.ts';
import { AREAS, QUOTA } from './rights-setup.ts';
import { anyKey } from './rights-user.ts';
import { SingleNode, type Caller } from './single-nodes.ts';
import type { OperationResult, LoginContext, TokenLogin } from './workload.ts';

const OWN_RIGHTS = { type: 'rights', all: false } as const;
const VALUE = Uint8Array.of(1);
/**
 * The history's description of a fully privileged caller, whose calls require no particular
 * permission.
 */
const PRIVILEGED = { user: 'a node', needs: [] } as const;

export class RightsProbe {
  readonly #context: LoginContext;
  readonly #node: string;

  constructor(context: LoginContext, node: string) {
    this.#context = context;
    this.#node = node;
  }

  /** Reads the revision of the node's local permissions, and then reads keys anonymously. */
  async askAsGuest(): Promise<void> {
    const guest = this.#as('guest');
    await this.#observe(
      'enforced-rights',
      () => guest.query('rights', OWN_RIGHTS, 'local'),
      ({ rights }) => ({ at: rights.at, isOpen: rights.guest.includes(ROOT.id) }),
    );
    await this.#observe(
      'guest-read',
      () => guest.query('range', keysUnder(AREAS[0]), 'local'),
      () => ({}),
    );
  }

  /** Logs in and makes a local read. Resolves to whether that succeeded. */
  async useToken({ id, token }: TokenLogin): Promise<boolean> {
    const what = { key: this.#node, value: { token: id } };
    const result = await this.#context.invoke('use-token', what, () =>
      this.#as({ token }).query('rights', OWN_RIGHTS, 'local'),
    );
    return result !== undefined;
  }

  /**
   * Puts a random key under the prefix. These writes expose a watch that wrongly outlives its
   * permission.
   */
  put(caller: Caller, prefix: string = pick(this.#context, AREAS)): Promise<boolean> {
    return this.#put(caller, anyKey(this.#context, prefix));
  }

  /** Puts and deletes more keys than the quota allows, and counts them. */
  async fillQuota(caller: Caller): Promise<void> {
    const context = this.#context;
    const key = `${QUOTA.prefix}${below(context, 2 * QUOTA.maxKeys)}`;
    const node = this.#as(caller);
    if (context.random() < 0.75) await this.#put(caller, key);
    else {
      await context.invoke('delete', { key, value: PRIVILEGED }, () =>
        node.propose('key', { type: 'delete', key }),
      );
    }
    await context.invoke(
      'count-quota',
      { key: this.#node, value: { maxKeys: QUOTA.maxKeys } },
      () => node.query('range', keysUnder(QUOTA.prefix), 'local'),
      ({ views }) => ({ output: views.length }),
    );
  }

  /** Resolves to whether the put succeeded. */
  async #put(caller: Caller, key: string): Promise<boolean> {
    const put = {
      type: 'put',
      key,
      value: VALUE,
      ttlMs: 0,
      ephemeral: false,
      lock: false,
    } as const;
    const result = await this.#context.invoke(
      'put',
      { key, value: PRIVILEGED },
      () => this.#as(caller).propose('key', put),
      ({ revision }): OperationResult => ({ output: null, revision }),
    );
    return result !== undefined;
  }

  /**
   * Records a call with the node's number of disk rollbacks before and after it, since one may
   * happen meanwhile.
   */
  async #observe<T>(f: string, call: () => Promise<T>, seen: (result: T) => object): Promise<void> {
    const rollbacks = (): number => this.#context.connections.rollbacksOf(this.#node);
    const what = { key: this.#node, value: { rollbacks: rollbacks() } };
    await this.#context.invoke(f, what, call, (result) => ({
      output: { ...seen(result), rollbacks: rollbacks() },
    }));
  }

  #as(caller: Caller): SingleNode {
    return new SingleNode(this.#context.connections, this.#node, caller);
  }
}

function keysUnder(start: string): RegistryQuery {
  const page = { limit: 0, keysOnly: true, revision: 0 as Revision };
  return { type: 'range', start, end: prefixEnd(start), ...page };
}
