/** Annotates sessions with the users that own them. */
import type { Registry, RevisionChanges, SessionOwner } from '../../client/index.ts';

/** The name of the user who opened the session; absent for guests and nodes. */
export interface OfUser {
  readonly user?: string;
}

type Users = ReadonlyMap<number, OfUser>;

async function usersOf(registry: Registry, ids: readonly (number | undefined)[]): Promise<Users> {
  const known = [...new Set(ids)].filter((id) => id !== undefined);
  return await found(known, () => registry.access.ownersOf(known));
}

async function found(
  asked: readonly number[],
  ask: () => Promise<readonly SessionOwner[]>,
): Promise<Users> {
  if (asked.length === 0) return new Map();
  // Show no users on failure: the caller may lack the permission `sessions`.
  const owners = await ask().catch(() => []);
  return new Map(owners.map(({ user }, i) => [asked[i]!, user === undefined ? {} : { user }]));
}

export async function withUsers<Session extends { readonly id: number }>(
  registry: Registry,
  sessions: readonly Session[],
): Promise<readonly (Session & OfUser)[]> {
  const ids = sessions.map(({ id }) => id);
  const users = await usersOf(registry, ids);
  return sessions.map((session) => ({ ...session, ...users.get(session.id) }));
}

/**
 * Adds user names to revisions: the owner of each session, and the author of each write made
 * without a session.
 */
export async function changesWithUsers(
  registry: Registry,
  revisions: readonly RevisionChanges[],
): Promise<readonly (RevisionChanges & OfUser)[]> {
  const users = await usersOf(
    registry,
    revisions.flatMap(({ session, changes }) => [
      session?.id,
      ...changes.map((change) => change.session?.id),
    ]),
  );
  const authors = await authorsOf(registry, revisions);
  const named = <One extends Pick<RevisionChanges, 'session'>>(one: One): One => {
    const { session } = one;
    return session === undefined
      ? one
      : { ...one, session: { ...session, ...users.get(session.id) } };
  };
  return revisions.map((one) => {
    const changes = one.changes.map(named);
    return { ...named({ ...one, changes }), ...authors.get(one.revision) };
  });
}

/** The authors of the changes that were made without a session, by revision. */
async function authorsOf(
  registry: Registry,
  revisions: readonly RevisionChanges[],
): Promise<Users> {
  const asked = revisions.filter(({ session }) => session === undefined);
  const numbers = asked.map(({ revision }) => revision);
  return await found(numbers, () => registry.access.authorsOf(numbers));
}
