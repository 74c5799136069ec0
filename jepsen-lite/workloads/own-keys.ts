/** Keys that each client writes alone, so that it knows exactly what they must contain. */
import { HoldfastError, op, type PutOptions, type RegistryRecord } from '../../src/client/index.ts';
import { revisions } from '../checkers/revisions.ts';
import { below, pick } from './random-choice.ts';
import { OwnKey, type Change } from './own-key.ts';
import { readResult, writeResult } from './records.ts';
import type { OperationResult, CreateWorkload, Invocation, WorkloadContext } from './workload.ts';

const PREFIX = 'own/';
const KEYS_PER_CLIENT = 3;
const MAX_PAUSE_MS = 25;
/** The TTLs that puts choose from: none, one that expires soon, and one that outlasts the run. */
const TTLS_MS = [undefined, undefined, 300, 600_000];
/** The share of puts that tie their key to the session. */
const EPHEMERAL = 0.15;
/** The share of puts that keep the TTL of their key. */
const KEEP_TTL = 0.2;

export const ownKeysWorkload: CreateWorkload = (first = 0) => {
  let named = first;
  const nextKey = (): OwnKey => new OwnKey(`${PREFIX}${named++}`);
  return {
    name: 'own-keys',
    promise: 'a key that only one client writes is always exactly as that client left it',
    checkers: [revisions],
    async run(context) {
      const owner = new Owner(context, nextKey);
      while (!context.stopped()) {
        await owner.act();
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
    },
    async finish(context) {
      const owner = new Owner(context, nextKey);
      for (let i = 0; i < KEYS_PER_CLIENT; i++) await owner.putAndRead(i);
    },
  };
};

type Put = Extract<Change, { type: 'put' }>;
type Increment = Extract<Change, { type: 'increment' }>;

function ttlOf({ ttlMs }: Put | Increment): Pick<PutOptions, 'ttl'> {
  return ttlMs === undefined ? {} : { ttl: `${ttlMs}ms` };
}

function optionsOf(put: Put): Pick<PutOptions, 'ttl' | 'keepTtl' | 'ephemeral'> {
  return { ...ttlOf(put), keepTtl: put.keepTtl === true, ephemeral: put.ephemeral === true };
}

/** The result of a call. A key whose change has an unknown outcome is not used again. */
type Outcome<T> = { readonly result: T } | 'refused' | 'unknown';

class Owner {
  readonly #context: WorkloadContext;
  readonly #nextKey: () => OwnKey;
  readonly #keys: OwnKey[];
  #written = 0;
  /** Whether the cluster has accepted `keepTtl`. Below that level, an update moves the expiry. */
  #hasKeptTtl = false;
  /** Cluster time of the latest write. */
  #time = 0;

  constructor(context: WorkloadContext, nextKey: () => OwnKey) {
    this.#context = context;
    this.#nextKey = nextKey;
    this.#keys = Array.from({ length: KEYS_PER_CLIENT }, nextKey);
  }

  async act(): Promise<void> {
    const at = below(this.#context, KEYS_PER_CLIENT);
    const chance = this.#context.random();
    if (chance < 0.3) await this.#put(at);
    else if (chance < 0.5) await this.#read(at);
    else if (chance < 0.58) await this.#readBefore(at);
    else if (chance < 0.66) await this.#persist(at);
    else if (chance < 0.74) await this.#expire(at);
    else if (chance < 0.82) await this.#update(at);
    else if (chance < 0.9) await this.#remove(at);
    else await this.#changeTwo(at);
  }

  async putAndRead(at: number): Promise<void> {
    await this.#put(at);
    await this.#read(at);
  }

  async #put(at: number): Promise<void> {
    const { registry } = this.#context;
    const { name } = this.#keys[at]!;
    const put = this.#newPut();
    const { value } = put;
    const call = (): Promise<RegistryRecord> => registry.put(name, value, optionsOf(put));
    const done = await this.#call('put', { key: name, value }, call, writeResult);
    if (this.#isKnown(done, at)) this.#wrote(at, done.result, put);
  }

  /** Puts one key and increments another, in one revision. */
  async #changeTwo(at: number): Promise<void> {
    const other = (at + 1) % KEYS_PER_CLIENT;
    const put = this.#newPut();
    const increment = this.#newIncrement();
    const [key, counter] = [this.#keys[at]!.name, this.#keys[other]!.name];
    const done = await this.#call(
      'change-two',
      { value: { [key]: put, [counter]: increment } },
      () =>
        this.#context.registry
          .txn()
          .then(
            op.put(key, put.value, optionsOf(put)),
            op.increment(counter, increment.by, ttlOf(increment)),
          )
          .commit(),
    );
    if (!this.#isKnown(done, at, other)) return;
    const [changed, sum] = done.result.results as readonly RegistryRecord[];
    this.#wrote(at, changed!, put);
    this.#wrote(other, sum!, increment);
  }

  /** An update that adds to the value must do exactly what an increment does. */
  async #update(at: number): Promise<void> {
    const { name, expires } = this.#keys[at]!;
    if (expires && !this.#hasKeptTtl) return;
    const increment = this.#newIncrement();
    const add = (record?: RegistryRecord): number => Number(record?.text() ?? 0) + increment.by;
    const done = await this.#call('update', { key: name, value: increment }, () =>
      this.#context.registry.update(name, add, ttlOf(increment)),
    );
    if (this.#isKnown(done, at)) this.#wrote(at, done.result, increment);
  }

  async #expire(at: number): Promise<void> {
    const key = this.#keys[at]!;
    const ttlMs = pick(
      this.#context,
      TTLS_MS.filter((one) => one !== undefined),
    );
    const done = await this.#call('expire', { key: key.name, value: ttlMs }, () =>
      this.#context.registry
        .txn()
        .then(op.expire(key.name, `${ttlMs}ms`), op.get(key.name))
        .commit(),
    );
    if (!this.#isKnown(done, at)) return;
    const [exists, record] = done.result.results;
    if (exists !== (record !== undefined)) throw new Error(`expire of ${key.name} gave ${exists}`);
    if (record === undefined) key.read(record, this.#time);
    else this.#wrote(at, record, { type: 'expire', ttlMs });
  }

  async #read(at: number): Promise<void> {
    const key = this.#keys[at]!;
    const call = (): Promise<RegistryRecord | undefined> => this.#context.registry.get(key.name);
    const done = await this.#call('get', { key: key.name }, call, readResult);
    if (typeof done === 'object') key.read(done.result, this.#time);
  }

  async #readBefore(at: number): Promise<void> {
    const key = this.#keys[at]!;
    if (key.before === undefined) return;
    const { modRevision: revision } = key.before;
    const call = (): Promise<RegistryRecord | undefined> =>
      this.#context.registry.get(key.name, { revision });
    const done = await this.#call('get-before', { key: key.name, value: revision }, call);
    if (typeof done === 'object') key.readBefore(done.result);
  }

  /**
   * Removes the key's TTL. For a key without one, `persist` changes nothing and is checked as a
   * read.
   */
  async #persist(at: number): Promise<void> {
    const key = this.#keys[at]!;
    const { expires } = key;
    const call = (): Promise<RegistryRecord | undefined> =>
      this.#context.registry.persist(key.name);
    const done = await this.#call('persist', { key: key.name }, call);
    if (!this.#isKnown(done, at)) return;
    const { result } = done;
    if (result === undefined || !expires) key.read(result, this.#time);
    else this.#wrote(at, result, { type: 'persist' });
  }

  async #remove(at: number): Promise<void> {
    const key = this.#keys[at]!;
    const call = (): Promise<RegistryRecord | undefined> => this.#context.registry.delete(key.name);
    const done = await this.#call('delete', { key: key.name }, call);
    if (this.#isKnown(done, at)) key.removed(done.result);
  }

  /** Draws a put. Its value is a number, so that it can be incremented. */
  #newPut(): Put {
    const ephemeral = this.#context.random() < EPHEMERAL;
    const ttlMs = pick(this.#context, TTLS_MS);
    const keepTtl = this.#context.random() < KEEP_TTL;
    return { type: 'put', value: String(this.#written++), ttlMs, keepTtl, ephemeral };
  }

  #newIncrement(): Increment {
    const by = 1 + below(this.#context, 5);
    return { type: 'increment', by, ttlMs: pick(this.#context, TTLS_MS) };
  }

  #wrote(at: number, record: RegistryRecord, change: Change): void {
    this.#keys[at]!.wrote(record, change);
    this.#hasKeptTtl ||= change.type === 'put' && change.keepTtl === true;
    this.#time = Math.max(this.#time, record.clusterTime);
  }

  #isKnown<T>(done: Outcome<T>, ...changed: number[]): done is { readonly result: T } {
    if (done === 'unknown') for (const at of changed) this.#keys[at] = this.#nextKey();
    return typeof done === 'object';
  }

  async #call<T>(
    f: string,
    what: Invocation,
    call: () => Promise<T>,
    output?: (result: T) => OperationResult,
  ): Promise<Outcome<T>> {
    let outcome: Outcome<T> = 'refused';
    const reported = async (): Promise<T> => {
      try {
        const result = await call();
        outcome = { result };
        return result;
      } catch (error) {
        if (error instanceof HoldfastError && error.outcome === 'unknown') outcome = 'unknown';
        throw error;
      }
    };
    await this.#context.invoke(f, what, reported, output);
    return outcome;
  }
}
