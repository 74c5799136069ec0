/** One session of a round, with its holds. */
import type { HoldfastError } from '../../../src/base/index.ts';
import type { Lock, LockOptions, RegistryRecord, Session } from '../../../src/client/index.ts';
import type { Call, Grant, LockTerms } from '../../checkers/registry/calls.ts';
import type { WorkloadContext } from '../workload.ts';
import { callInvalid } from './invalid-calls.ts';
import { callKeys } from './key-calls.ts';

const POLL_MS = 5;
/** A call that timed out after its step would leave the queue without another. */
const JOIN_TIMEOUT = '1h';

export class Actor {
  /** Undefined for the client's own session. */
  readonly session: Session | undefined;
  readonly id: number;
  /** By key, the function that ends the hold or the wait. */
  readonly holds: Map<string, () => Promise<void>> = new Map();
  readonly #context: WorkloadContext;
  readonly #onGrant: (grant: Grant) => void;
  /** Whether a node's limit has ended a wait after its step. The client then leaves the queue. */
  #hasLostWait = false;

  constructor(context: WorkloadContext, onGrant: (grant: Grant) => void, session?: Session) {
    this.#context = context;
    this.#onGrant = onGrant;
    this.session = session;
    this.id = session?.id ?? 0;
  }

  get isDoubted(): boolean {
    return this.session?.signal.aborted === true || this.#hasLostWait;
  }

  async call(call: Call): Promise<unknown> {
    const { registry } = this.#context;
    const { session, id } = this;
    const acting = session === undefined ? {} : { session };
    // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- the rest are calls on keys
    switch (call.type) {
      case 'openSession':
        // `keepTtl` fails until the cluster has the level whose rules the model has.
        return await registry.put(call.key, '', { ...acting, ephemeral: true, keepTtl: true });
      case 'closeSession':
        return await registry.closeSession(id);
      case 'invalid':
        return await callInvalid(call.mistake, { registry, session: session!, key: call.key });
      case 'lock':
        return await this.#lock(call.key, call.options);
      case 'unlock':
        if (call.token === undefined) return await this.#unlock(call.key);
        return await registry.unlock(call.key, { session: id, token: call.token });
      case 'breakLock':
        return await registry.breakLock(call.key, call.token, 'a test');
      case 'lockQueue':
        return await registry.lockQueue(call.key, call.options);
      default: {
        const result = await callKeys(registry, call, acting);
        if (call.type === 'put' && call.options.lock) this.#lockedByPut(result as RegistryRecord);
        return result;
      }
    }
  }

  #lockedByPut({ key, lock }: RegistryRecord): void {
    if (lock === undefined) return;
    this.#onGrant({ key, session: lock.session, token: lock.token });
    this.holds.set(key, () => this.#context.registry.unlock(key, lock));
  }

  async #granted(key: string, options: LockOptions): Promise<Lock> {
    const lock = await this.session!.lock(key, options);
    this.#onGrant({ key, session: lock.session, token: lock.token });
    return lock;
  }

  async #lock(key: string, terms: LockTerms): Promise<void> {
    if (terms.try !== true) return await this.#join(key, terms);
    const lock = await this.#granted(key, terms);
    // The end of a second hold leaves the lock to the first.
    if (this.holds.has(key)) await lock.unlock();
    else this.holds.set(key, () => lock.unlock());
  }

  /** Resolves once the session is in the queue, while the call may go on waiting. */
  async #join(key: string, terms: LockTerms): Promise<void> {
    const wait = new AbortController();
    const locked = this.#granted(key, { ...terms, signal: wait.signal, timeout: JOIN_TIMEOUT });
    locked.catch(({ code }: HoldfastError) => (this.#hasLostWait ||= code === 'overloaded'));
    const hasJoined = async (): Promise<boolean> => {
      await this.#context.pause(POLL_MS);
      return await this.#isQueued(key);
    };
    while (!(await Promise.race([locked, hasJoined()])));
    this.holds.set(key, async () => {
      wait.abort();
      const lock = await locked.catch(() => undefined);
      if (lock !== undefined) return await lock.unlock();
      while (!this.isDoubted && (await this.#isQueued(key))) await this.#context.pause(POLL_MS);
    });
  }

  async #isQueued(key: string): Promise<boolean> {
    const queue = await this.#context.registry.lockQueue(key);
    return queue.some(({ session, delayed }) => session === this.id && !delayed);
  }

  #unlock(key: string): Promise<void> {
    const end = this.holds.get(key)!;
    this.holds.delete(key);
    return end();
  }
}
