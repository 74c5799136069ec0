import {
  HoldfastError,
  limitFields,
  messageOf,
  NewerFormatError,
  unreachable,
  WrongProgramError,
} from '../base/index.ts';
import type { ExecutionContext } from './execution-context.ts';
import { checkLogin } from './login-checks.ts';
import { type DecodedCommand, isReservedForLeader } from './schema/codec/command.ts';
import { atLevel } from './schema/codec/error-fields.ts';
import { expireDue } from './commands/expiry.ts';
import { checkMemoryGrowth } from './commands/growth-estimate.ts';
import { persist, put, remove } from './commands/keys.ts';
import { breakLock, lock, unlock } from './commands/locks.ts';
import { changeLimits } from './commands/change-limits.ts';
import { checkLabel, registryError } from './limit-checks.ts';
import {
  claimSessions,
  closeSession,
  expireSessions,
  openLease,
  openSession,
  unknownSession,
} from './commands/sessions.ts';
import { compact } from './commands/compact.ts';
import { fireOrSkipTimer } from './commands/skips.ts';
import { changeMachine } from './commands/machine-commands.ts';
import { changeMap } from './commands/maps.ts';
import { CurrentAuthorizationState } from './authorization/authorization-state.ts';
import { authorize } from './authorization/authorize.ts';
import { permissionsForCommand } from './authorization/command-permissions.ts';
import { changeRights } from './commands/rights.ts';
import type { ParsedCommand, RejectedCommand } from './parse-command.ts';
import type { RegistryState } from './state.ts';
import { after, type Progress, type Steps } from './steps.ts';
import type { Actor } from './store/key-version.ts';
import { GUEST, NODE, type Rights } from './store/rights.ts';
import type { Session } from './store/session-table.ts';
import { changeTable } from './commands/tables.ts';
import { changeTree } from './commands/hash-trees.ts';
import { transact } from './commands/transactions.ts';
import type { CommandHeader, RegistryCommand, RegistryResult } from './schema/types.ts';
import { checkOrder } from './write-order.ts';
import { NO_SESSION } from './schema/basics.ts';
import { sessionToActIn } from './opening.ts';

/**
 * How many compacted changes one cleanup frees while it is far behind (`hasMuchGarbage`). One
 * command makes fewer changes under the default limits, so cleanup catches up.
 */
const URGENT_CLEANUP_BATCH = 4096;

/**
 * Applies one command. It first cleans up some compacted history, then removes the keys that have
 * expired by `time` (cluster time in ms), then executes the command. Malformed commands never make
 * it throw. The result refers to versions in the store, which are valid until the next command. A
 * long-running command returns its remaining steps, which must finish before another command is
 * applied.
 */
export function beginCommand(
  state: RegistryState,
  decoded: ParsedCommand,
  index: number,
  time: number,
): Progress {
  const { store, compaction } = state;
  // Time is stored in whole ms, because it is encoded as a varint. It never decreases.
  store.time = Math.max(store.time, Math.floor(time));
  // The commands of a batch share one cleanup, unless they make many changes.
  if (index !== store.index || compaction.hasBacklog) {
    compaction.clean(state.budget.hasMuchGarbage ? URGENT_CLEANUP_BATCH : undefined);
  }
  store.index = index;
  if (state.dueEntry === undefined) return runCommand(state, decoded, index);
  const command = 'code' in decoded ? undefined : decoded.command;
  return after(expireDue(state, command, fireOrSkipTimer), () => runCommand(state, decoded, index));
}

function runCommand(state: RegistryState, decoded: ParsedCommand, index: number): Progress {
  const result = 'code' in decoded ? decoded : admit(state, decoded, index);
  if (result.type !== 'unfinished') return limitHistory(state, result);
  return after(result.steps, (done) => limitHistory(state, done));
}

function limitHistory(state: RegistryState, result: RegistryResult): Progress {
  if (state.compaction.enforceLimits(state.limits, state.budget)) return result;
  return after(limitInSteps(state), () => result);
}

function* limitInSteps({ compaction, limits, budget }: RegistryState): Steps<void> {
  while (!compaction.enforceLimits(limits, budget)) yield;
}

/**
 * Checks the header and the login, and deduplicates: a retry gets the cached result of the first
 * attempt. A new command that arrives in order is authorized and executed.
 */
function admit(
  state: RegistryState,
  decoded: DecodedCommand | RejectedCommand,
  index: number,
): Progress {
  const { header, command } = decoded;
  const { login = GUEST } = header;
  const { rights } = state;
  // Commands that only the leader proposes have no caller to authorize.
  const isChecked =
    !rights.isOpen && login !== NODE && (command === undefined || !isReservedForLeader(command));
  const session = state.store.sessions.get(header.session);
  const rejection =
    checkHeader(state, header, session) ??
    (isChecked ? checkLogin(rights, login, session) : undefined);
  if (rejection !== undefined) return rejection;
  const context: ExecutionContext = {
    state,
    session: header.session,
    node: state.store.nodeNames.shared(header.node),
    login,
    index,
    keepsResult: header.sequence !== 0,
  };
  state.store.actor = header.session === NO_SESSION ? userActing(rights, login) : header.session;
  if (header.opening !== undefined) return admitOpening(context, decoded);
  if (session === undefined || header.sequence === 0) {
    return checkOrder(state, header) ?? permitted(context, decoded, isChecked);
  }
  const { memory } = state.store;
  const window = session.writableWindow();
  const before = window.heapBytes;
  window.acknowledge(header.acknowledged);
  memory.results(window.heapBytes - before);
  const disorder = checkOrder(state, header, window);
  if (disorder !== undefined) return disorder;
  const verdict = session.window.classify(header.sequence, state.limits);
  if (verdict.type === 'answered') return verdict.result;
  if (verdict.type === 'refused')
    return registryError(verdict.code, verdict.message, verdict.fields);
  if (header.sequence > window.floor + 1 && !state.budget.admitsConcurrentWrites) {
    // The message is part of the replicated result, so it never changes.
    const rule = 'a session has one unacknowledged write at a time (maxWindowBytes)';
    return registryError(
      'overloaded',
      `the nodes are short of memory for results, so ${rule}`,
      limitFields('maxStateBytes', state.budget.limit!.heapBytes),
    );
  }
  const result = permitted(context, decoded, isChecked);
  if (result.type !== 'unfinished') return keepResult(state, session, header, result);
  return after(result.steps, (done) => keepResult(state, session, header, done));
}

/** Admits an opening command as number 1 of its session, which deduplicates it from then on. */
function admitOpening(
  context: ExecutionContext,
  decoded: DecodedCommand | RejectedCommand,
): Progress {
  const { opening, ...header } = decoded.header;
  const session = sessionToActIn(context, header, opening!);
  if (typeof session !== 'number') return session;
  const numbered = { ...decoded, header: { ...header, session, sequence: 1 } };
  return admit(context.state, numbered, context.index);
}

function userActing(rights: Rights, login: number): Actor {
  return login <= NODE ? 0 : 0 - (rights.userOf(login) ?? GUEST);
}

function permitted(
  context: ExecutionContext,
  decoded: DecodedCommand | RejectedCommand,
  isChecked: boolean,
): Progress {
  if (decoded.command === undefined) return decoded.rejection;
  const { command } = decoded;
  const denial = isChecked ? authorizeCommand(context, command) : undefined;
  return denial ?? checkMemoryGrowth(context.state, command) ?? execute(context, command);
}

/**
 * Returns an error if the login lacks a permission for the command. The check reads no client keys
 * or values, so a denial reveals none.
 */
function authorizeCommand(
  { state, login = GUEST }: ExecutionContext,
  command: RegistryCommand,
): RegistryResult | undefined {
  const isAllowedPut =
    command.type === 'put' && state.rights.mayUseKey(login, 'write', command.key);
  if (isAllowedPut) return undefined;
  const required = permissionsForCommand(command, new CurrentAuthorizationState(state));
  return authorize(state.rights, login, required);
}

function keepResult(
  { store, level }: RegistryState,
  session: Session,
  { sequence }: CommandHeader,
  result: RegistryResult,
): RegistryResult {
  const kept = session.window.heapBytes;
  session.window.record(sequence, atLevel<RegistryResult>(result, level));
  // If the command ended its own session, the session's cached results are already released.
  if (store.sessions.get(session.id) === session) {
    store.memory.results(session.window.heapBytes - kept);
  }
  return result;
}

/** Validates a command's header. `acting` is the session that the header names, if it is open. */
function checkHeader(
  state: RegistryState,
  header: CommandHeader,
  acting: Session | undefined,
): RegistryResult | undefined {
  const { session, sequence, acknowledged } = header;
  if (session !== 0 && acting === undefined) return unknownSession(session);
  if (sequence !== 0 && session === 0) {
    return registryError('invalid-argument', 'a sequence number needs a session');
  }
  if (sequence !== 0 && acknowledged >= sequence) {
    return registryError(
      'invalid-argument',
      `acknowledged ${acknowledged} must be below the command's own sequence ${sequence}`,
    );
  }
  return checkLabel('node name', header.node, state.limits);
}

// oxlint-disable-next-line max-lines-per-function -- one case for each command
function execute(context: ExecutionContext, command: RegistryCommand): Progress {
  switch (command.type) {
    case 'put':
      return put(context, command);
    case 'delete':
      return remove(context, command);
    case 'persist':
      return persist(context, command);
    case 'lock':
      return lock(context, command);
    case 'unlock':
      return unlock(context, command);
    case 'breakLock':
      return breakLock(context, command);
    case 'openSession':
      return openSession(context, command);
    case 'openLease':
      return openLease(context, command);
    case 'closeSession':
      return closeSession(context, command);
    case 'expireSessions':
      return expireSessions(context, command);
    case 'claimSessions':
      return claimSessions(context, command);
    case 'tick':
      return { type: 'done', revision: context.state.commit() };
    case 'setLimits':
    case 'setMemoryLimit':
    case 'changeLimits':
      return changeLimits(context, command);
    case 'compact':
      return compact(context, command);
    case 'joined':
      return registryError('invalid-command', 'joined commands cannot be joined again');
    case 'txn':
      return transact(context, command);
    case 'machine':
    case 'setMachines':
    case 'dropMachine':
    case 'planSchedules':
    case 'checkMachines':
    case 'migrateMachine':
    case 'acceptMachine':
    case 'resetMachineDate':
      return changeMachine(context, command);
    case 'openTable':
    case 'dropTable':
    case 'tableStore':
    case 'tableErase':
    case 'tableConnect':
    case 'tableDisconnect':
    case 'tableDisconnectAll':
    case 'acknowledgeNotices':
      return changeTable(context, command);
    case 'openMap':
    case 'detachMap':
    case 'dropMap':
    case 'mapPut':
    case 'mapRemove':
      return changeMap(context, command);
    case 'lockTree':
    case 'updateTree':
    case 'releaseTree':
      return changeTree(context, command);
    case 'putRole':
    case 'dropRole':
    case 'putUser':
    case 'dropUser':
    case 'putLogin':
    case 'dropLogin':
    case 'setGuest':
    case 'putQuota':
      return changeRights(context, command);
    default:
      return unreachable(command);
  }
}

/**
 * Converts an exception from applying a command into an `internal` error, which stops the node. No
 * command makes the registry throw, so the cause is local to this replica: a lack of memory, or a
 * bug that left its state incomplete. Errors that call for a newer program are returned unchanged.
 */
export function notApplied(error: unknown): Error {
  if (error instanceof NewerFormatError || error instanceof WrongProgramError) return error;
  if (error instanceof HoldfastError && error.code === 'internal') return error;
  return new HoldfastError('internal', messageOf(error), { outcome: 'unknown', cause: error });
}
