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

interface Content {
  readonly data: object;
  /** The expiry as `Date.now()` counts. On an idle follower, a record's `ttlMs` is too high. */
  readonly expires: number;
}

const PART_BYTES = KIB;
/** A transaction can write so many parts, and one page can hold them. */
const MAX_PARTS = 512;
/** From this share of `maxKeys` on, a new session lasts `TRIAL_MS` unless it is used again. */
const TRIAL_SHARE = 0.75;
const TRIAL_MS = 60_000;
/** Existing sessions may grow up to this share, so that a flood of new ones does not break them. */
const GROWTH_SHARE = 1.25;
/** A touch writes nothing while the session has this share of its TTL left. */
const FRESH_SHARE = 0.99;

export class StoredSessions {
  readonly #registry: Registry;
  readonly #prefix: string;
  readonly #maxKeys: number;
  readonly #count: KeyCount;

  constructor(registry: Registry, prefix: string, maxKeys: number) {
    this.#registry = registry;
    this.#prefix = prefix;
    this.#maxKeys = maxKeys;
    this.#count = new KeyCount(registry, prefix);
  }

  /** Returns a session, with the record of its first part. */
  async read(id: string): Promise<(Content & { readonly first: RegistryRecord }) | undefined> {
    const parts: RegistryRecord[] = [];
    for await (const part of this.#registry.records({ prefix: this.#prefixOf(id) }))
      parts.push(part);
    const [first] = parts;
    if (first === undefined) return undefined;
    const content: Content = JSON.parse(Buffer.concat(parts.map(({ value }) => value)).toString());
    return { ...content, first };
  }

  /** Resolves to the session's `createRevision`; undefined if an empty one was not stored. */
  async create(id: string, data: object, ttlMs: number): Promise<number | undefined> {
    await this.#count.refresh();
    const isNearlyFull = this.#count.value >= TRIAL_SHARE * this.#maxKeys;
    if (isNearlyFull) {
      warnOnce('HOLDFAST_SESSIONS_FULL', `new sessions end early: ${this.#advice()}`);
      if (Object.keys(data).every((name) => name === 'cookie')) return undefined;
    }
    const grantedMs = isNearlyFull ? Math.min(ttlMs, TRIAL_MS) : ttlMs;
    const parts = partsOf(data, grantedMs);
    this.#checkRoom(parts.length, 1);
    return this.#count.add(parts.length, this.#write(id, parts, grantedMs));
  }

  /** Replaces the session that was created at this revision, unless it has ended. */
  async replace(id: string, createRevision: number, data: object, ttlMs: number): Promise<void> {
    const parts = partsOf(data, ttlMs);
    const before =
      parts.length > 1 ? await this.#registry.count({ prefix: this.#prefixOf(id) }) : 1;
    const growth = Math.max(parts.length - before, 0);
    if (growth > 0) {
      await this.#count.refresh();
      this.#checkRoom(growth, GROWTH_SHARE);
    }
    const isSame = compare.createRevision(this.#keyOf(id, 0)).equals(createRevision);
    await this.#count.add(growth, this.#write(id, parts, ttlMs, isSame));
  }

  /** Extends a session's TTL. It does without `expire`, so it also works during an upgrade. */
  async touch(id: string, ttlMs: number): Promise<void> {
    const stored = await this.read(id);
    if (stored === undefined) return;
    const { first, data, expires } = stored;
    if (Math.min(first.ttlMs ?? 0, expires - Date.now()) >= FRESH_SHARE * ttlMs) return;
    const isUnchanged = compare.modRevision(first.key).equals(first.modRevision);
    await this.#write(id, partsOf(data, ttlMs), ttlMs, isUnchanged);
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
      if (key.endsWith('/000')) length++;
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
    const { succeeded, results } = await this.#registry
      .txn()
      .if(...conditions)
      .then(op.deleteRange(this.#keyOf(id, parts.length), this.#keyOf(id, MAX_PARTS + 1)))
      .then(...parts.map((part, at) => op.put(this.#keyOf(id, at), part, { ttl: `${ttlMs}ms` })))
      .commit();
    return succeeded ? results[1]?.createRevision : undefined;
  }

  #checkRoom(keys: number, share: number): void {
    if (this.#count.value + keys <= share * this.#maxKeys) return;
    throw new HoldfastError('state-full', `the session was not saved: ${this.#advice()}`);
  }

  #advice(): string {
    const use = `${this.#prefix} has ${this.#count.value} of ${this.#maxKeys} keys`;
    return `${use}; raise maxKeys of sessionStore, or save fewer sessions of anonymous callers`;
  }

  #prefixOf(id: string): string {
    return `${this.#prefix}${keyPart(id)}/`;
  }

  #keyOf(id: string, part: number): string {
    return this.#prefixOf(id) + String(part).padStart(3, '0');
  }
}

function partsOf(data: object, ttlMs: number): Uint8Array[] {
  const bytes = Buffer.from(
    JSON.stringify({ data, expires: Date.now() + ttlMs } satisfies Content),
  );
  const length = Math.ceil(bytes.length / PART_BYTES);
  if (length > MAX_PARTS) {
    throw new HoldfastError('too-large', `a session may have ${MAX_PARTS} KiB, not ${length} KiB`);
  }
  return Array.from({ length }, (_, at) => bytes.subarray(at * PART_BYTES, (at + 1) * PART_BYTES));
}
