/** Determines whether `session-expired` can refer to a session other than the command's own. */
import { unreachable } from '../../base/index.ts';
import type { RegistryCommand, TxnOp } from '../../registry/schema/index.ts';

/**
 * Whether the registry rejects this command with `session-expired` when a session that it names has
 * ended. Such an error does not prove that the command's own session has ended.
 */
export function dependsOnOtherSession(command: RegistryCommand | TxnOp): boolean {
  switch (command.type) {
    case 'leasePut':
      return command.lease !== undefined;
    case 'closeSession':
      return true;
    case 'txn':
      return [...command.success, ...command.failure].some(dependsOnOtherSession);
    case 'expire':
    case 'increment':
    case 'get':
    case 'range':
    case 'deleteRange':
    case 'put':
    case 'delete':
    case 'persist':
    case 'lock':
    case 'unlock':
    case 'breakLock':
    case 'joined':
    case 'openSession':
    case 'openLease':
    case 'expireSessions':
    case 'claimSessions':
    case 'tick':
    case 'compact':
    case 'setLimits':
    case 'setMemoryLimit':
    case 'changeLimits':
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
    case 'dropMachine':
    case 'planSchedules':
    case 'checkMachines':
    case 'migrateMachine':
    case 'acceptMachine':
    case 'resetMachineDate':
    case 'putRole':
    case 'dropRole':
    case 'putUser':
    case 'dropUser':
    case 'putLogin':
    case 'dropLogin':
    case 'setGuest':
    case 'putQuota':
      return false;
    default:
      return unreachable(command);
  }
}
