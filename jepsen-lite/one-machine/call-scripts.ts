/**
 * Short series of calls whose results are known, since each has its keys and locks to itself. They
 * take the calls and their options through a service, while its store moves between processes.
 */
import { isDeepStrictEqual } from 'node:util';
import { op, type Registry, type RegistryRecord } from '../../src/client/index.ts';

const HOUR_MS = 3_600_000;
/** No run has so many revisions. */
const FAR_REVISION = 2 ** 52;

export class CallScripts {
  readonly #registry: Registry;
  readonly #report: (text: string) => void;

  /** Each script takes a prefix that no other one has. */
  readonly all: readonly ((prefix: string) => Promise<void>)[] = [
    (prefix) => this.#ttls(prefix),
    (prefix) => this.#pages(prefix),
    (prefix) => this.#watches(prefix),
    (prefix) => this.#locks(prefix),
  ];

  constructor(registry: Registry, report: (text: string) => void) {
    this.#registry = registry;
    this.#report = report;
  }

  async #ttls(key: string): Promise<void> {
    const registry = this.#registry;
    const leaves = async (call: string, text: string, hours: number): Promise<void> => {
      const record = await registry.get(key);
      const found = [record?.text(), Math.round((record?.ttlMs ?? 0) / HOUR_MS)];
      this.#expect(`the value and hours after ${call}`, found, [text, hours]);
    };
    this.#expect('expire without a key', await registry.expire(key, '1h'), false);
    await registry.increment(key, 1, { ttl: '3h' });
    await registry.increment(key, 1, { ttl: '9h' });
    await leaves('increment', '2', 3);
    await registry.expire(key, '2h');
    await registry.put(key, 'a', { keepTtl: true });
    await registry.compareAndSwap(key, 'a', 'b', { keepTtl: true });
    await registry.update(key, (record) => `${record?.text()}c`, { ttl: '9h' });
    await leaves('expire, keepTtl and update', 'bc', 2);
    await registry.txn().then(op.expire(key, '4h')).commit();
    await leaves('op.expire', 'bc', 4);
    await registry.persist(key);
    await leaves('persist', 'bc', 0);
    await registry.update(`${key}new`, () => 'a', { persist: true });
    const created = await registry.get(`${key}new`, { consistency: 'local' });
    this.#expect('a key from update', [created?.text(), created?.ttlMs], ['a', undefined]);
  }

  /** Passes each page's revision on to the next, while a key of the last page changes. */
  async #pages(prefix: string): Promise<void> {
    const registry = this.#registry;
    await Promise.all(['a', 'b', 'c', 'd', 'e'].map((name) => registry.put(prefix + name, name)));
    const bounds = { prefix, start: `${prefix}b`, end: `${prefix}e` };
    const options = { ...bounds, descending: true, limit: 1 };
    let page = await registry.list(options);
    const paged = [...page.records];
    while (page.more) {
      await registry.put(bounds.start, 'B');
      page = await registry.list({ ...options, after: paged.at(-1)?.key, revision: page.revision });
      paged.push(...page.records);
    }
    this.#expect('the pages of a list', textOf(paged), 'dcb');
    const all: RegistryRecord[] = [];
    for await (const record of registry.records({ ...bounds, descending: true })) all.push(record);
    this.#expect('records', textOf(all), 'dcB');
    this.#expect('count', await registry.count(bounds), 3);
  }

  async #watches(key: string): Promise<void> {
    const registry = this.#registry;
    await using early = registry.watch({ key, from: FAR_REVISION });
    await early.started;
    await using watch = registry.watch({ key });
    const { revision } = await watch.started;
    const { modRevision } = await registry.put(key, '');
    this.#expect('whether a watch begins before the next write', revision < modRevision, true);
    const { done, value: event } = await watch[Symbol.asyncIterator]().next();
    if (done !== true) this.#expect('the revision of an event', event.revision, modRevision);
  }

  async #locks(prefix: string): Promise<void> {
    const registry = this.#registry;
    const [a, b, c] = [`${prefix}a`, `${prefix}b`, `${prefix}c`];
    const tokensOf = async (name: string): Promise<number[]> =>
      (await registry.lockQueue(name)).flatMap(({ held, token }) => (held ? token : []));
    await registry.lock(a);
    await registry.unlock(a);
    await registry.put(b, '', { lock: true });
    await registry.unlock(b);
    this.#expect('the locks after unlock', (await registry.locks({ prefix })).locks, []);
    // `withLock` rejects if its lock was lost, so these results are from the time of the hold.
    const [listed, given] = await registry.withLock([b, a], async ({ tokens }) => [
      [...(await tokensOf(b)), ...(await tokensOf(a))],
      tokens,
    ]);
    this.#expect('the tokens of a list of locks', listed, given);
    const holders = await registry.withLock(c, { limit: 2 }, () =>
      registry.withLock(c, { limit: 3, try: true }, () => tokensOf(c)),
    );
    this.#expect('the holders with different limits', holders.length, 2);
  }

  #expect(what: string, found: unknown, expected: unknown): void {
    if (isDeepStrictEqual(found, expected)) return;
    this.#report(`gets ${JSON.stringify(found)} for ${what}, not ${JSON.stringify(expected)}`);
  }
}

function textOf(records: readonly RegistryRecord[]): string {
  return records.map((record) => record.text()).join('');
}
