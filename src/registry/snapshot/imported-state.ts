/** Builds a state from the data of another system, by the rules of the registry's commands. */
import { finish, KIB, MIB, NEWEST_LEVEL } from '../../base/index.ts';
import type { ExecutionContext } from '../execution-context.ts';
import { changeRights } from '../commands/rights.ts';
import { openLease } from '../commands/sessions.ts';
import { NO_SESSION, type LeaseId, type Revision, type SessionId } from '../schema/basics.ts';
import { defaultLimits, type RegistryLimits } from '../schema/cluster-limits.ts';
import { MAX_KEY_BYTES } from '../schema/reserved-keys.ts';
import type { RightsCommand } from '../schema/rights-types.ts';
import type { ImportedState } from '../schema/snapshot-types.ts';
import type { RegistryResult } from '../schema/types.ts';
import { raiseLevel } from '../level-upgrade.ts';
import { checkKey, show } from '../limit-checks.ts';
import { RegistryState } from '../state.ts';
import { ROOT } from '../store/rights.ts';

const REMEDY = 'change that in etcd, and take another snapshot';
/** Objects grow, so a raised limit is at least a tenth above the largest key or value. */
const above = (bytes: number, unit: number): number => Math.ceil((1.1 * bytes) / unit) * unit;

export interface Imported {
  readonly state: RegistryState;
  /** The log index: at least the highest session, user or login id. Later ids are log indexes. */
  readonly index: number;
  readonly raisedLimits: Partial<RegistryLimits>;
}

/** @throws RangeError for data that the registry cannot hold */
export function importedState(data: ImportedState): Imported {
  const raisedLimits = limitsFor(data);
  const state = new RegistryState({ ...defaultLimits, ...raisedLimits }, data.revision);
  raiseLevel(state, NEWEST_LEVEL);
  // With the defaults as configured limits, those that `limitsFor` raised count as an operator's
  // changes. So nodes started with default options do not lower them again.
  state.configuredLimits = defaultLimits;
  const context: ExecutionContext = { state, session: NO_SESSION, node: '', index: 0 };
  const sessions = new Map<LeaseId | undefined, SessionId>();
  for (const request of data.leases) {
    const index = sessions.size + 1;
    const ttlMs = Math.min(request.ttlMs, state.limits.maxTtlMs);
    check(`lease ${request.lease}`, openLease({ ...context, index }, { ...request, ttlMs }));
    sessions.set(request.lease, index as SessionId);
  }
  for (const { lease, ...record } of data.keys.toSorted((a, b) => (a.key < b.key ? -1 : 1))) {
    check(`key ${show(record.key)}`, checkKey(record.key, state));
    // Like etcd, keep a key whose lease is missing.
    const session = sessions.get(lease) ?? NO_SESSION;
    state.store.load({ ...record, session, expiresAt: undefined, node: '', time: 0 });
  }
  importRights(context, data);
  return { state, index: Math.max(sessions.size, state.rights.records.lastId), raisedLimits };
}

/** The limits for which the data need more than the default. */
function limitsFor({ keys, leases }: ImportedState): Partial<RegistryLimits> {
  const keyBytes = keys.reduce((most, { key }) => Math.max(most, key.length), 0);
  const valueBytes = keys.reduce((most, { value }) => Math.max(most, value.length), 0);
  // Allow twice the imported leases: clients open new ones before those have expired.
  const maxSessions = 2 * leases.length;
  // A transaction that updates a value may also read it.
  const maxTxnReadBytes = above(valueBytes, MIB);
  return {
    ...(keyBytes > defaultLimits.maxKeyBytes && {
      maxKeyBytes: Math.min(above(keyBytes, KIB), MAX_KEY_BYTES),
    }),
    ...(valueBytes > defaultLimits.maxValueBytes && { maxValueBytes: above(valueBytes, MIB) }),
    ...(maxTxnReadBytes > defaultLimits.maxTxnReadBytes && { maxTxnReadBytes }),
    ...(maxSessions > defaultLimits.maxSessions && { maxSessions }),
  };
}

function importRights(
  context: ExecutionContext,
  { roles, users, closedWith }: ImportedState,
): void {
  const at = 0 as Revision;
  const change = (what: string, command: RightsCommand): number => {
    const progress = changeRights(context, command);
    check(what, progress.type === 'unfinished' ? finish(progress.steps) : progress);
    return context.state.rights.records.lastId;
  };
  const roleIds = new Map([[ROOT.name, ROOT.id]]);
  for (const { name, grants } of roles) {
    const role = { id: 0, name, powers: [], auditsReads: false, grants };
    roleIds.set(name, change(`role ${show(name)}`, { type: 'putRole', at, role }));
  }
  for (const { name, logins, roles: names } of users) {
    const what = `user ${show(name)}`;
    const own = names.flatMap((role) => roleIds.get(role) ?? []);
    const user = { id: 0, name, roles: own, maxSessions: 0, writesPerSecond: 0 };
    const id = change(what, { type: 'putUser', at, user });
    for (const method of logins) {
      change(what, { type: 'putLogin', at, login: { id: 0, user: id, endsAt: 0, method } });
    }
  }
  if (closedWith === undefined) return;
  change('authentication', { type: 'setGuest', at, roles: [], secret: closedWith });
}

function check(what: string, result: RegistryResult | undefined): void {
  if (result === undefined || !('code' in result)) return;
  throw new RangeError(`${what} cannot be imported: ${result.message}; ${REMEDY}`);
}
