/**
 * A key that only one client writes. The writer therefore knows its exact state: each change, and
 * when it expires, from the cluster time in every write's result.
 */
import { unreachable } from '../../src/base/index.ts';
import type { RegistryRecord } from '../../src/client/index.ts';

type Shown = Pick<RegistryRecord, 'createRevision' | 'modRevision' | 'version' | 'session'> & {
  readonly value: string;
  readonly expiresAt: number | undefined;
  readonly time: number;
};

/** What a write does to a key. */
export type Change =
  | {
      readonly type: 'put';
      readonly value: string;
      /** The key's TTL; undefined if it does not expire. */
      readonly ttlMs?: number | undefined;
      /** Whether an existing key keeps its expiry time. */
      readonly keepTtl?: boolean;
      /** Whether it ends with the session of its writer. */
      readonly ephemeral?: boolean;
    }
  /** Adds to the value, and keeps the key's TTL and session. Only a new key gets `ttlMs`. */
  | { readonly type: 'increment'; readonly by: number; readonly ttlMs?: number | undefined }
  /** Sets the TTL of an existing key, and changes nothing else. */
  | { readonly type: 'expire'; readonly ttlMs: number }
  /** Removes the TTL, and changes nothing else. */
  | { readonly type: 'persist' };

function shownOf(record: RegistryRecord): Shown {
  const { createRevision, modRevision, version, session } = record;
  const { untilClusterTime: expiresAt, clusterTime: time } = record;
  return { value: record.text(), createRevision, modRevision, version, session, expiresAt, time };
}

/** JSON text with the fields in a fixed order. */
function textOf(shown: Shown | undefined): string {
  if (shown === undefined) return 'absent';
  return JSON.stringify(shown, Object.keys(shown).toSorted());
}

type Content = Pick<Shown, 'value' | 'session' | 'expiresAt'>;

/** The content after a change. */
function contentAfter(
  change: Change,
  last: Shown | undefined,
  { clusterTime: time, session }: RegistryRecord,
): Content {
  const { value = '0', expiresAt, session: owner } = last ?? {};
  const endOf = (ttlMs: number | undefined, isKept = false): number | undefined => {
    if (isKept && last !== undefined) return expiresAt;
    return ttlMs === undefined ? undefined : time + ttlMs;
  };
  switch (change.type) {
    case 'put':
      return {
        value: change.value,
        // The writer does not know its session's id, so take it from the returned record.
        session: change.ephemeral === true ? (session ?? 0) : undefined,
        expiresAt: endOf(change.ttlMs, change.keepTtl),
      };
    case 'increment': {
      const sum = String(Number(value) + change.by);
      return { value: sum, session: owner, expiresAt: endOf(change.ttlMs, true) };
    }
    case 'expire':
      return { value, session: owner, expiresAt: endOf(change.ttlMs) };
    case 'persist':
      return { value, session: owner, expiresAt: undefined };
    default:
      return unreachable(change);
  }
}

export class OwnKey {
  readonly name: string;
  /** The last known content; undefined if the key is absent. */
  #now: Shown | undefined = undefined;
  #before: Shown | undefined = undefined;

  constructor(name: string) {
    this.name = name;
  }

  /** The content before the last change, which can be read at its revision. */
  get before(): Shown | undefined {
    return this.#before;
  }

  get expires(): boolean {
    return this.#now?.expiresAt !== undefined;
  }

  /** Checks the record that a write returned against the expected content, and remembers it. */
  wrote(record: RegistryRecord, change: Change): void {
    const { clusterTime: time, modRevision, version } = record;
    // An ephemeral key may have ended with its session at any time.
    const isGone = this.#isDueAt(time) || (this.#now?.session !== undefined && version === 1);
    const last = isGone ? undefined : this.#now;
    if (isGone && change.type === 'expire') this.#complain('expire has revived it');
    this.#compare('after a write', shownOf(record), {
      ...contentAfter(change, last, record),
      createRevision: last?.createRevision ?? modRevision,
      modRevision,
      version: (last?.version ?? 0) + 1,
      time,
    });
    if (this.#now !== undefined && modRevision <= this.#now.modRevision) {
      this.#complain(`revision ${modRevision} follows ${this.#now.modRevision}`);
    }
    this.#before = this.#now;
    this.#now = shownOf(record);
  }

  /**
   * Checks the result of a read. `time` is the cluster time of a write that returned before the
   * read began.
   */
  read(record: RegistryRecord | undefined, time: number): void {
    if (record === undefined) this.#isGone();
    else if (this.#isDueAt(time)) this.#complain(`it is there at ${time}, and was due before`);
    else this.#compare('in a read', shownOf(record), this.#now);
  }

  /** Checks the result of a historical read at the revision of `before`. */
  readBefore(record: RegistryRecord | undefined): void {
    this.#compare('in the past', record && shownOf(record), this.#before);
  }

  /** Checks the record that a delete returned, and marks the key as absent. */
  removed(record: RegistryRecord | undefined): void {
    if (record === undefined) this.#isGone();
    else this.#compare('when it was deleted', shownOf(record), this.#now);
    this.#before = undefined;
    this.#now = undefined;
  }

  #isDueAt(time: number): boolean {
    return this.#now?.expiresAt !== undefined && this.#now.expiresAt <= time;
  }

  /**
   * Checks that the key may be absent, because it has a TTL or a session. Its content is kept: the
   * next write shows whether it was really due to expire.
   */
  #isGone(): void {
    const mayGo = this.expires || this.#now?.session !== undefined;
    if (this.#now !== undefined && !mayGo)
      this.#complain('the key is gone, though it was not removed');
  }

  #compare(when: string, found: Shown | undefined, expected: Shown | undefined): void {
    const [is, has] = [found, expected].map(textOf);
    if (is !== has) this.#complain(`${when} it is ${is}, and has to be ${has}`);
  }

  #complain(text: string): never {
    throw new Error(`${this.name}, which one client writes alone: ${text}`);
  }
}
