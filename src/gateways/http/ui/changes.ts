import type {
  ChangesOptions,
  ChangesPage,
  Registry,
  RegistryChange,
  RevisionChanges,
} from '../../../client/index.ts';
import type { KeyRange } from '../http-node.ts';
import type { ChangesView, ChangeView } from '../page/data.ts';
import { foldersOf, type Part } from './readable-ranges.ts';
import { namesOf } from './known-sessions.ts';
import { LOCAL, pointInTimeIn } from './point-in-time.ts';
import { limitIn, numberIn, plainText, textOf } from './parameters.ts';

const PREVIEW_CHARS = 120;

export async function changesView(
  registry: Registry,
  query: URLSearchParams,
  reads: readonly KeyRange[],
): Promise<ChangesView> {
  const pointInTime = query.has('at') ? await pointInTimeIn(query, registry) : undefined;
  const before =
    pointInTime?.revision === undefined ? numberIn(query, 'before') : pointInTime.revision + 1;
  const after = numberIn(query, 'after');
  const options = {
    ...LOCAL,
    limit: limitIn(query),
    ...(before === undefined ? {} : { before }),
    ...(after === undefined ? {} : { after }),
  };
  const page = await changesIn(registry, options, foldersOf(reads));
  return {
    revision: page.revision,
    changes: page.revisions.flatMap((one) => one.changes.map((change) => viewOf(change, one))),
    ...(page.next === undefined ? {} : { next: page.next }),
  };
}

type Found = Pick<ChangesPage, 'revision' | 'revisions' | 'next'>;

/** Merges the changes under several prefixes. */
async function changesIn(
  registry: Registry,
  options: ChangesOptions,
  parts: readonly Part[],
): Promise<Found> {
  const pages = await Promise.all(
    parts.map(({ name }) => {
      return registry.changes(name.length === 0 ? options : { ...options, prefix: name });
    }),
  );
  const [first, ...others] = pages;
  if (first !== undefined && others.length === 0) return first;
  // Keep only the revisions that the pages of all prefixes cover. Older ones may be incomplete.
  const next = Math.max(0, ...pages.map((page) => page.next ?? 0));
  const revisions = pages
    .flatMap((page) => page.revisions)
    .filter(({ revision }) => revision >= next)
    .toSorted((a, b) => b.revision - a.revision);
  const revision = Math.max(...pages.map((page) => page.revision));
  return { revision, revisions, next: next === 0 ? undefined : next };
}

function viewOf(change: RegistryChange, revision: RevisionChanges): ChangeView {
  const { type, cause, keyBytes, record, reason, session: owner } = change;
  const home = homeOf(change);
  const { omitted, session } = revision;
  const value = record === undefined ? '' : (plainText(record.value) ?? '');
  return {
    revision: revision.revision,
    at: revision.date.getTime(),
    type,
    key: textOf(keyBytes),
    ...(home === undefined ? {} : { home }),
    ...(value === '' ? {} : { preview: value.slice(0, PREVIEW_CHARS) }),
    cause,
    ...(reason === '' ? {} : { reason }),
    ...(session === undefined ? {} : { session: session.id }),
    ...namesOf({ label: '', ...session }),
    ...(owner === undefined
      ? {}
      : { owner: { session: owner.id, ...namesOf({ label: '', ...owner }) } }),
    ...(revision.node === '' ? {} : { node: revision.node }),
    ...(omitted > 0 && change === revision.changes.at(-1) ? { omitted } : {}),
  };
}

function homeOf({ map, table, eventsOf, timerOf }: RegistryChange): string | undefined {
  if (map !== undefined) return `map ${map}`;
  if (table !== undefined) return `table ${table}`;
  if (eventsOf !== undefined) return `the events of ${eventsOf}`;
  return timerOf === undefined ? undefined : `the timers of ${timerOf}`;
}
