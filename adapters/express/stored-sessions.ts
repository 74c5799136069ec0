/**
 * Keeps the sessions of express-session in the registry. A session is JSON in parts of 1 KiB, under
 * `PREFIX/ID/000` and so on. The count of keys, which is cheap to read, thus bounds the bytes too.
 * One transaction writes all parts, so they expire together.
 */
import { KIB } from '../../src/base/index.ts';
import {
  compare,
  HoldfastError,
  op,
  type Comparison,
  type Registry,
  type RegistryRecord,
} from '../../src/client/index.ts';
import { warnOnce } from '../../src/system/index.ts';
import { keyPart } from './arguments.ts';
import { KeyCount } from './key-count.ts';
import { FIRST_PART, OldestSessions } from './oldest-sessions.ts';
import { GROWTH_SHARE, SessionBound } from './session-bound.ts';

/** A session as JSON has it. */
export type Fields = Record<string, unknown>;

interface Stored {
  /** Undefined if the key has only its hash, and the last write was by release 0.7.0. */
  readonly id: string | undefined;
  readonly data: Fields;
  readonly first: RegistryRecord;
  readonly partCount: number;
}

/** The property of the JSON that has the id, if the key has only its hash. */
const ID_FIELD = '#id';
const PART_BYTES = KIB;
/** A transaction can write so many parts, and one page can hold them. */
const MAX_PARTS = 512;
/** From this share of `maxKeys` on, the store warns, and saves no empty session. */
const WARNING_SHARE = 0.75;
/** With room for so many keys, a recent count is good enough. That saves a login a round trip. */
const AMPLE_KEYS = 2_500;
const RECENT_MS = 100;
/** A touch writes nothing while the session has this share of its TTL left. */
const FRESH_SHARE = 0.99;

export class StoredSessions {
  readonly #registry: Registry;
  readonly #prefix: string;
  readonly #bound: SessionBound;
  readonly #count: KeyCount;
  readonly #oldest: OldestSessions;

  constructor(registry: Registry, prefix: string, maxKeys: number | undefined) {
    this.#registry = registry;
    this.#prefix = prefix;
    this.#bound = new SessionBound(registry, maxKeys);
    this.#count = new KeyCount(registry, prefix);
    this.#oldest = new OldestSessions(registry, prefix, this.#bound);
  }

  /** Returns a session, with the record of its first part. */
  async read(id: string): Promise<Stored | undefined> {
    const parts: RegistryRecord[] = [];
    for await (const part of this.#registry.records({ prefix: this.#prefixOf(id) }))
      parts.push(part);
    return parts.length === 0 ? undefined : this.#storedIn(parts);
  }

  /** Yields all sessions as of one revision. */
  async *all(): AsyncGenerator<Stored> {
    const parts: RegistryRecord[] = [];
    for await (const part of this.#registry.records({ prefix: this.#prefix })) {
      const isNext = parts.length > 0 && part.key.endsWith(`/${FIRST_PART}`);
      if (isNext) yield this.#storedIn(parts.splice(0));
      parts.push(part);
    }
    if (parts.length > 0) yield this.#storedIn(parts);
  }

  #storedIn(parts: readonly RegistryRecord[]): Stored {
    const first = parts[0]!;
    const json = Buffer.concat(parts.map(({ value }) => value)).toString();
    const { [ID_FIELD]: storedId, ...data } = JSON.parse(json);
    const name = first.key.slice(this.#prefix.length, first.key.lastIndexOf('/'));
    return { id: keyPart(name) === name ? name : storedId, data, first, partCount: parts.length };
  }

  /** Resolves to the session's `createRevision`; undefined if an empty one was not stored. */
  async create(id: string, data: Fields, ttlMs: number): Promise<number | undefined> {
    const parts = partsOf(id, data);
    if (await this.#refresh()) {
      warnOnce('HOLDFAST_SESSIONS_FULL', `old sessions will soon end early: ${this.#advice()}`);
      if (Object.keys(data).every((name) => name === 'cookie')) return undefined;
    }
    // Above a lowered bound, a login only has to leave the store smaller than it has found it.
    const maxKeys = Math.max(this.#bound.maxKeys, this.#count.value - 1);
    while (this.#count.value + parts.length > maxKeys && (await this.#oldest.endSome())) {
      await this.#count.refresh();
    }
    this.#checkRoom(parts.length, maxKeys);
    return this.#count.add(parts.length, this.#write(id, parts, ttlMs));
  }

  /** Changes the session that was created at this revision, unless it has ended. */
  async change(
    id: string,
    createRevision: number,
    apply: (stored: Fields) => { readonly data: Fields; readonly ttlMs: number },
  ): Promise<void> {
    for (;;) {
      const stored = await this.read(id);
      if (stored?.first.createRevision !== createRevision) return;
      const { data, ttlMs } = apply(stored.data);
      const parts = partsOf(id, data);
      const growth = Math.max(parts.length - stored.partCount, 0);
      if (growth > 0) {
        await this.#refresh();
        this.#checkRoom(growth, GROWTH_SHARE * this.#bound.maxKeys);
      }
      const write = this.#write(id, parts, ttlMs, isUnchanged(stored));
      if ((await this.#count.add(growth, write)) !== undefined) return;
    }
  }

  /** Extends a session's TTL. A put comes first, since `op.expire` fails during an upgrade. */
  async touch(
    id: string,
    cookie: object | undefined,
    ttlMs: number,
    isOutdated: (stored: Fields) => boolean,
  ): Promise<void> {
    const stored = await this.read(id);
    if (stored === undefined || isOutdated(stored.data)) return;
    const { first } = stored;
    // The first touch always writes: see `OldestSessions`.
    if (first.version > 1 && (first.ttlMs ?? 0) >= FRESH_SHARE * ttlMs) return;
    const data = withExpiryOf(cookie, stored.data);
    try {
      await this.#write(id, partsOf(id, data), ttlMs, isUnchanged(stored));
    } catch (error) {
      if (!(error instanceof HoldfastError && error.code === 'state-full')) throw error;
      await this.#expire(id, stored, ttlMs);
    }
  }

  async #expire(id: string, stored: Stored, ttlMs: number): Promise<void> {
    const prefix = this.#prefixOf(id);
    const keys = Array.from({ length: stored.partCount }, (_, at) => keyOf(prefix, at));
    await this.#registry
      .txn()
      .if(isUnchanged(stored))
      .then(...keys.map((key) => op.expire(key, `${ttlMs}ms`)))
      .commit();
  }

  async destroy(id: string): Promise<void> {
    await this.#registry.deletePrefix(this.#prefixOf(id));
  }

  async clear(): Promise<void> {
    await this.#registry.deletePrefix(this.#prefix);
  }

  async length(): Promise<number> {
    let length = 0;
    for await (const { key } of this.#registry.records({ prefix: this.#prefix, keysOnly: true })) {
      if (key.endsWith(`/${FIRST_PART}`)) length++;
    }
    return length;
  }

  /** Resolves to the session's `createRevision`, if the conditions hold. */
  async #write(
    id: string,
    parts: readonly Uint8Array[],
    ttlMs: number,
    ...conditions: readonly Comparison[]
  ): Promise<number | undefined> {
    const prefix = this.#prefixOf(id);
    const options = { ttl: `${ttlMs}ms` } as const;
    const { succeeded, results } = await this.#registry
      .txn()
      .if(...conditions)
      .then(op.deleteRange(keyOf(prefix, parts.length), keyOf(prefix, MAX_PARTS + 1)))
      .then(...parts.map((part, at) => op.put(keyOf(prefix, at), part, options)))
      .commit();
    return succeeded ? results[1]?.createRevision : undefined;
  }

  /** Resolves to whether the store is nearly full. Only then does it need the current bound. */
  async #refresh(): Promise<boolean> {
    const isAmple = this.#count.value + AMPLE_KEYS < this.#bound.maxKeys;
    if (!isAmple || this.#count.ageMs > RECENT_MS) await this.#count.refresh();
    if (!this.#isNearlyFull) return false;
    await this.#bound.refresh(this.#count.value);
    return this.#isNearlyFull;
  }

  get #isNearlyFull(): boolean {
    return this.#count.value >= WARNING_SHARE * this.#bound.maxKeys;
  }

  #checkRoom(keys: number, maxKeys: number): void {
    if (this.#count.value + keys <= maxKeys) return;
    throw new HoldfastError('state-full', `the session was not saved: ${this.#advice()}`);
  }

  #advice(): string {
    const use = `${this.#prefix} has ${this.#count.value} of ${this.#bound.maxKeys} keys`;
    return `${use}; raise maxKeys of sessionStore, or save fewer sessions of anonymous callers`;
  }

  #prefixOf(id: string): string {
    return `${this.#prefix}${keyPart(id)}/`;
  }
}

function keyOf(sessionPrefix: string, part: number): string {
  return sessionPrefix + String(part).padStart(3, '0');
}

function isUnchanged({ first }: Stored): Comparison {
  return compare.modRevision(first.key).equals(first.modRevision);
}

/** express-session computes `maxAge` from the stored `expires`, so a touch must move that too. */
function withExpiryOf(cookie: object | undefined, data: Fields): Fields {
  if (!cookie || !('expires' in cookie) || !cookie.expires) return data;
  return { ...data, cookie: { ...(data['cookie'] as object), expires: cookie.expires } };
}

function partsOf(id: string, data: Fields): Uint8Array[] {
  const named = keyPart(id) === id ? data : { ...data, [ID_FIELD]: id };
  const bytes = Buffer.from(JSON.stringify(named));
  const length = Math.ceil(bytes.length / PART_BYTES);
  if (length > MAX_PARTS) {
    throw new HoldfastError('too-large', `a session may have ${MAX_PARTS} KiB, not ${length} KiB`);
  }
  return Array.from({ length }, (_, at) => bytes.subarray(at * PART_BYTES, (at + 1) * PART_BYTES));
}
