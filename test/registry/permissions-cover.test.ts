/** Random logs: no command changes or returns more than its required permissions cover. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { NEWEST_LEVEL, unreachable } from '../../src/base/index.ts';
import {
  defaultLimits,
  nameIn,
  entryOfEdge,
  reservedKind,
  type ByteString,
  type RegistryCommand,
  type RegistryResult,
  type TxnBranchResult,
  type TxnCommand,
  type TxnOp,
} from '../../src/registry/index.ts';
import { lockOfQueueKey } from '../../src/registry/schema/lock-queue-keys.ts';
import type { NameKind, RequiredPermission, Verb } from '../../src/registry/schema/rights-types.ts';
import { raiseLevel } from '../../src/registry/level-upgrade.ts';
import { CurrentAuthorizationState } from '../../src/registry/authorization/authorization-state.ts';
import { permissionsForCommand } from '../../src/registry/authorization/command-permissions.ts';
import { RegistryState } from '../../src/registry/state.ts';
import { changeAt, changeCount } from '../../src/registry/store/history.ts';
import type { KeyVersion } from '../../src/registry/store/key-version.ts';
import { applyCommand } from './apply-command.ts';
import { everyLog, type Step } from './generate.ts';

const LOGS = process.env['HOLDFAST_LONG'] === undefined ? 150 : 3000;
const LEADER_ONLY: readonly RegistryCommand['type'][] = ['expireSessions', 'tick', 'setLimits'];
/** Removing an entry of a table can end the sessions that are linked to it, with their keys. */
const TABLE_COMMANDS = /^(?:dropTable|openTable|table)/;

/** A command's required permissions, as predicates on single names. */
class RequiredPermissions {
  readonly #all: readonly RequiredPermission[];

  constructor(state: RegistryState, command: RegistryCommand) {
    const required = permissionsForCommand(command, new CurrentAuthorizationState(state));
    this.#all = required.flatMap((one) => (one.type === 'either' ? one.anyOf : one));
  }

  get #readsAll(): boolean {
    return this.#all.some(
      (permission) =>
        permission.type === 'names' &&
        permission.kind === 'machines' &&
        permission.end === undefined,
    );
  }

  covers(kind: NameKind, verbs: readonly Verb[], name: ByteString): boolean {
    return this.#all.some(
      (permission) =>
        permission.type === 'names' &&
        permission.kind === kind &&
        verbs.includes(permission.verb) &&
        permission.start <= name &&
        (permission.end === undefined || name < permission.end),
    );
  }

  has(type: 'session' | 'power', which: number | string): boolean {
    return this.#all.some(
      (permission) =>
        permission.type === type &&
        which ===
          (permission.type === 'session'
            ? permission.session
            : permission.type === 'power' && permission.power),
    );
  }

  reads(key: ByteString): boolean {
    const kind = reservedKind(key);
    if (kind !== undefined && this.#readsAll) return true;
    if (kind === undefined) return this.covers('keys', ['read'], key);
    if (kind === 'mapEntry') return this.covers('maps', ['read'], nameIn(key));
    return kind === 'tableEntry' && this.covers('tables', ['read'], nameIn(key));
  }
}

/** Whether the command's required permissions, or the header's session, allow this change. */
function mayChange(
  required: RequiredPermissions,
  { command, header }: Step,
  change: KeyVersion,
): boolean {
  const { key } = change;
  const kind = reservedKind(key);
  const isTable = TABLE_COMMANDS.test(command.type);
  switch (kind) {
    case undefined:
      return required.covers('keys', ['write'], key);
    case 'place':
      // A session that ends with an entry may leave a lock-delay.
      return (
        isTable ||
        required.covers('keys', ['lock', 'write'], lockOfQueueKey(key)) ||
        required.has('session', Number.parseInt(key.slice(-16), 16))
      );
    case 'table':
      return required.covers('tables', ['write'], key.slice(2));
    case 'tableEntry':
      return required.covers('tables', ['write'], nameIn(key));
    case 'edge':
      return required.covers('tables', ['write'], entryOfEdge(key).table);
    case 'notice':
      // Notices report what was removed with a session or an entry.
      return (
        isTable ||
        command.type === 'closeSession' ||
        required.has('session', Number.parseInt(key.slice(2, 18), 16))
      );
    case 'map':
    case 'mapMark': {
      const name = key.slice(2);
      return required.covers('maps', command.type === 'detachMap' ? ['read'] : ['write'], name);
    }
    case 'mapEntry':
      return required.covers(
        'maps',
        command.type === 'detachMap' ? ['read'] : ['write'],
        nameIn(key),
      );
    case 'opener':
      return (change.deleted ? change.previous?.session : change.session) === header.session
        ? required.covers('maps', ['read', 'write'], nameIn(key))
        : required.covers('maps', ['write'], nameIn(key));
    case 'treeLock':
      return required.has('power', 'operate');
    case 'events':
    case 'eventOrder':
    case 'timer':
    case 'deadLetter':
    case 'level':
    case 'skipped':
    case 'machines':
      return false;
    case 'rights':
    case 'dropped':
      return required.has('power', 'admin');
    default:
      return unreachable(kind);
  }
}

/** What ended with a session: its own user ended it, or the command removed a linked entry. */
function mayEnd(required: RequiredPermissions, { command }: Step): boolean {
  if (command.type === 'closeSession') return required.has('session', command.session);
  return TABLE_COMMANDS.test(command.type);
}

/** Keys whose records or values are in a result, except for those that the command has put. */
function* shownIn(command: RegistryCommand, result: RegistryResult): Generator<ByteString> {
  if (result.type === 'key' && command.type !== 'put' && command.type !== 'mapPut') {
    if (result.view.record !== undefined) yield result.view.record.key;
  }
  if (result.type === 'stored' && !result.stored) yield result.record.key;
  if (result.type === 'txn' && command.type === 'txn') yield* shownInBranch(command, result);
}

function* shownInBranch(txn: TxnCommand, branch: TxnBranchResult): Generator<ByteString> {
  const ops: readonly TxnOp[] = branch.succeeded ? txn.success : txn.failure;
  for (const [i, result] of branch.results.entries()) {
    const op = ops[i]!;
    if (op.type === 'txn' && result.type === 'txn') yield* shownInBranch(op, result);
    if (result.type === 'range') for (const { record } of result.views) yield record!.key;
    const isWritten = op.type === 'put' || (op.type === 'leasePut' && op.value !== undefined);
    if ('view' in result && !isWritten && result.view.record !== undefined) {
      yield result.view.record.key;
    }
  }
}

function checkStep(state: RegistryState, step: Step, index: number): void {
  const { command } = step;
  const required = new RequiredPermissions(state, command);
  const { revision } = state.store;
  const header = { ...step.header, sequence: 0, acknowledged: 0 };
  const result = applyCommand(state, { header, command }, index, state.store.time + step.advanceMs);
  if (LEADER_ONLY.includes(command.type)) return;
  const what = (key: ByteString): string => `${JSON.stringify(key)} by ${JSON.stringify(command)}`;
  for (let at = revision + 1; at <= state.store.revision; at++) {
    const changes = state.store.history.at(at)!;
    for (let i = 0; i < changeCount(changes); i++) {
      const change = changeAt(changes, i);
      if (change.cause === 'expired') continue;
      const isCovered =
        change.cause === 'sessionEnded'
          ? mayEnd(required, step)
          : mayChange(required, step, change);
      assert.ok(isCovered, `changed ${what(change.key)}`);
    }
  }
  for (const key of shownIn(command, result)) assert.ok(required.reads(key), `showed ${what(key)}`);
}

test('[SM-142] no command changes or returns more than its rights cover', async () => {
  await fc.assert(
    fc.property(everyLog(60), (log) => {
      const state = new RegistryState(defaultLimits);
      raiseLevel(state, NEWEST_LEVEL);
      for (const [i, step] of log.entries()) checkStep(state, step, i + 1);
    }),
    { numRuns: LOGS },
  );
});
