import { byteStringToBytes } from '../../base/index.ts';
import {
  suffixAfterName,
  dateOf,
  decodeSessionMetadata,
  KIND_LENGTH,
  MAX_ASKED,
  nameIn,
  reservedKind,
  type ClockStep,
  type PastChange,
  type PastRevision,
  type PastSession,
  type ReservedKind,
  type Revision,
  type SessionId,
} from '../../registry/schema/index.ts';
import type {
  ChangesOptions,
  ChangesPage,
  KnownSession,
  RegistryChange,
  RevisionChanges,
} from '../api/history.ts';
import type { ReadOptions } from '../api/keys.ts';
import { queryLimit } from '../calls/reads.ts';
import { resultOf } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { list, wholeNumber } from '../values/arguments.ts';
import { prefixRange, textOf, toReadRecord } from '../values/records.ts';
import { reader } from './past-reads.ts';
import { withReadableJson } from '../values/readable-json.ts';

export async function changes(calls: RegistryCalls, options: ChangesOptions): Promise<ChangesPage> {
  const deadline = calls.deadline(options, 'changes');
  const read = reader(calls, options, deadline);
  const limit = queryLimit(options.limit);
  const after = wholeNumber(options.after ?? 0, 'after') as Revision;
  const range = prefixRange(options.prefix);
  const revisions: RevisionChanges[] = [];
  let before = wholeNumber(options.before ?? 0, 'before') as Revision;
  let revision: number;
  let knownAfter: number;
  do {
    const left = limit === 0 ? 0 : limit - revisions.length;
    const query = { type: 'changes', ...range, before, after, limit: left } as const;
    const result = resultOf(await read(query), 'changes');
    const page = new ChangeReader(result.clock, result.sessions);
    for (const one of result.revisions) revisions.push(page.revision(one));
    ({ next: before, revision, knownAfter } = result);
  } while (before !== 0 && revisions.length < (limit || Infinity));
  // For `limit: 0` one revision was read, with which the next page begins.
  if (options.limit === 0 && revisions.length > 0)
    before = (revisions.pop()!.revision + 1) as Revision;
  return { revisions, revision, next: before === 0 ? undefined : before, knownAfter };
}

/** Returns the session that wrote each revision, if the responding node knows it. */
export async function authors(
  calls: RegistryCalls,
  revisions: readonly number[],
  options: ReadOptions,
): Promise<(KnownSession | undefined)[]> {
  const read = reader(calls, options, calls.deadline(options, 'read'));
  const asked = list(revisions, 'revisions').map(
    (revision) => wholeNumber(revision, 'revision') as Revision,
  );
  const found: (KnownSession | undefined)[] = [];
  while (found.length < asked.length) {
    const some = asked.slice(found.length, found.length + MAX_ASKED);
    const result = resultOf(await read({ type: 'authors', revisions: some }), 'authors');
    const sessions = byId(result.sessions);
    for (const id of result.authors) found.push(knownSession(id, sessions));
  }
  return found;
}

type Sessions = ReadonlyMap<SessionId, PastSession>;

function byId(sessions: readonly PastSession[]): Sessions {
  return new Map(sessions.map((session) => [session.id, session]));
}

/** Returns what the response knows about the session `id`; undefined for id 0 (no session). */
function knownSession(id: SessionId, sessions: Sessions): KnownSession | undefined {
  if (id === 0) return undefined;
  const known = sessions.get(id);
  if (known === undefined) return { id };
  const { client } = decodeSessionMetadata(known.metadata);
  return {
    id,
    label: textOf(known.label),
    ...(client === undefined ? {} : { client }),
    ...(known.end === undefined ? {} : { end: known.end.why }),
  };
}

/** Converts the changes in one response to their public types. */
class ChangeReader {
  readonly #clock: readonly ClockStep[];
  readonly #sessions: Sessions;

  constructor(clock: readonly ClockStep[], sessions: readonly PastSession[]) {
    this.#clock = clock;
    this.#sessions = byId(sessions);
  }

  revision({
    revision,
    time,
    node,
    session,
    changes: all,
    omitted,
  }: PastRevision): RevisionChanges {
    return {
      revision,
      date: new Date(dateOf(this.#clock, time)),
      clusterTime: time,
      node: textOf(node),
      session: this.#session(session),
      changes: all.map((change) => this.#change(change)),
      omitted,
    };
  }

  #session(id: SessionId): KnownSession | undefined {
    return knownSession(id, this.#sessions);
  }

  #change({ type, cause, key, session, token, reason, record }: PastChange): RegistryChange {
    const { name, ...owners } = ownersOf(key);
    return withReadableJson({
      type,
      cause,
      key: textOf(name),
      keyBytes: byteStringToBytes(name),
      ...owners,
      record: record === undefined ? undefined : toReadRecord({ ...record, key: name }, undefined),
      session: this.#session(session),
      token,
      reason: textOf(reason),
    });
  }
}

type Owners = Pick<
  RegistryChange,
  'map' | 'table' | 'eventsOf' | 'timerOf' | 'droppedMachine' | 'skippedEntry'
>;

const OWNERS: ReadonlyMap<ReservedKind | undefined, keyof Owners> = new Map([
  ['mapEntry', 'map'],
  ['tableEntry', 'table'],
  ['events', 'eventsOf'],
  ['timer', 'timerOf'],
]);

/** Returns the key's name as clients see it, and the map, table or machine that it belongs to. */
function ownersOf(key: string): Owners & { readonly name: string } {
  const kind = reservedKind(key);
  if (kind === 'dropped') {
    const machine = key.slice(KIND_LENGTH);
    return { name: `machine ${machine}`, droppedMachine: textOf(machine) };
  }
  if (kind === 'skipped') {
    const token = key.slice(KIND_LENGTH);
    return { name: `skipped entry ${token}`, skippedEntry: token };
  }
  const owner = OWNERS.get(kind);
  if (owner === undefined) return { name: key };
  return { name: suffixAfterName(key), [owner]: textOf(nameIn(key)) };
}
