/** Describes operator actions for the log. */
import { oneLine, unreachable } from '../../base/index.ts';
import type { Diagnostic, MaintainAction, MemberChange, Request } from '../../protocol/index.ts';
import {
  decodeSessionMetadata,
  type RegistryCommand,
  type Rights,
  type SessionId,
  type SessionInfo,
} from '../../registry/index.ts';
import type { ConnectedClient } from './connected-client.ts';
import { readCommand } from './read-command.ts';
import { rightsAction } from './rights-actions.ts';
import { shownBytes } from './log-text.ts';

const MAINTAIN: Readonly<Record<MaintainAction, string>> = {
  quarantine: 'put this node into quarantine',
  endQuarantine: 'end the quarantine of this node',
  reinstall: 'reinstall this node',
};

type CommandOf<Type extends RegistryCommand['type']> = Extract<RegistryCommand, { type: Type }>;

/** The label and metadata with which a session was opened. */
type SessionOrigin = Pick<SessionInfo, 'label' | 'metadata'>;

/** The registry before the request is applied. */
interface Before {
  openedWith(session: SessionId): SessionOrigin | undefined;
  readonly rights: Rights;
}

/**
 * Returns the description of an operator action; undefined for ordinary requests. Called before the
 * request is applied, since a closed session can no longer be described.
 */
export function operatorAction(
  request: Request,
  client: ConnectedClient,
  before: Before,
): string | undefined {
  if (request.type === 'propose') return commandAction(request.command, client, before);
  return nodeAction(request);
}

/** Like `operatorAction`, for requests that are not commands. */
export function nodeAction(request: Request): string | undefined {
  if (request.type === 'member') return memberChange(request.change);
  if (request.type === 'maintain') return MAINTAIN[request.action];
  if (request.type === 'examine') return diagnostic(request.diagnostic);
  if (request.type !== 'transfer') return undefined;
  return request.to === '' ? 'transfer leadership' : `transfer leadership to ${request.to}`;
}

/**
 * Describes a diagnostic that has side effects. Returns undefined for the rest, which are not
 * logged.
 */
function diagnostic(asked: Diagnostic): string | undefined {
  if (asked.type === 'profile') return `profile this node for ${asked.durationMs / 1000} s`;
  if (asked.type !== 'logLevel' || asked.level === undefined) return undefined;
  return `set the log level to ${asked.level}`;
}

function memberChange(change: MemberChange): string {
  if (change.type === 'raiseLevel') return 'raise the cluster level, which rules out a rollback';
  if (change.type !== 'add') return `${change.type} member ${change.id}`;
  const role = change.promote ? '' : ' as a learner';
  return `add member ${change.id} at ${change.address}${role}`;
}

// oxlint-disable-next-line max-lines-per-function -- one case for each command
function commandAction(
  bytes: Uint8Array,
  client: ConnectedClient,
  before: Before,
): string | undefined {
  const command = readCommand(bytes)?.command;
  if (command === undefined) return undefined;
  switch (command.type) {
    case 'breakLock':
      return breaking(command);
    case 'closeSession':
      return closing(command.session, client, before);
    case 'changeLimits': {
      const limits = Object.entries(command.limits).map(([name, value]) => `${name}=${value}`);
      return `set limits ${limits.join(' ')}`;
    }
    case 'dropMachine':
      return `drop machine ${shownBytes(command.machine)}`;
    case 'acceptMachine':
      return `accept machine ${shownBytes(command.machine)}`;
    case 'resetMachineDate':
      return "set the date of all state machines to the leader's clock";
    case 'putRole':
    case 'dropRole':
    case 'putUser':
    case 'dropUser':
    case 'putLogin':
    case 'dropLogin':
    case 'setGuest':
    case 'putQuota':
      return rightsAction(command, before.rights);
    case 'put':
    case 'delete':
    case 'persist':
    case 'lock':
    case 'unlock':
    case 'txn':
    case 'joined':
    case 'openSession':
    case 'openLease':
    case 'expireSessions':
    case 'claimSessions':
    case 'tick':
    case 'compact':
    case 'setLimits':
    case 'setMemoryLimit':
    case 'openMap':
    case 'detachMap':
    case 'dropMap':
    case 'mapPut':
    case 'mapRemove':
    case 'openTable':
    case 'dropTable':
    case 'tableStore':
    case 'tableErase':
    case 'tableConnect':
    case 'tableDisconnect':
    case 'tableDisconnectAll':
    case 'acknowledgeNotices':
    case 'lockTree':
    case 'updateTree':
    case 'releaseTree':
    case 'machine':
    case 'setMachines':
    case 'planSchedules':
    case 'checkMachines':
    case 'migrateMachine':
      return undefined;
    default:
      return unreachable(command);
  }
}

function breaking({ name, token, reason }: CommandOf<'breakLock'>): string {
  const why = reason === '' ? '' : `, reason: ${shownBytes(reason)}`;
  return `break lock ${shownBytes(name)} (token ${token}${why})`;
}

/**
 * Describes closing another client's session. Returns undefined if the client closes its own, which
 * is routine.
 */
function closing(id: SessionId, client: ConnectedClient, before: Before): string | undefined {
  if (client.program === undefined) return undefined;
  const session = before.openedWith(id);
  if (session === undefined) return undefined;
  const owner = decodeSessionMetadata(session.metadata).client;
  if (owner === undefined) {
    // An embedding program's sessions may lack client metadata, so assume that it closes its own.
    if (client.address === undefined) return undefined;
    return `close session ${id} (${shownBytes(session.label)})`;
  }
  const { name, host, pid } = owner;
  if (host === client.program.host && pid === client.program.pid) return undefined;
  return `close session ${id} of ${oneLine(name)} on ${oneLine(host)} (pid ${pid})`;
}
