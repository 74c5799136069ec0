/** Determines whether `session-expired` can refer to a session other than the command's own. */
import type { RegistryCommand, TxnOp } from '../../registry/schema/index.ts';

/**
 * Whether the registry rejects this command with `session-expired` when a session that it names has
 * ended. Such an error does not prove that the command's own session has ended.
 */
export function dependsOnOtherSession(command: RegistryCommand | TxnOp): boolean {
  if (command.type !== 'txn') return command.type === 'leasePut' || command.type === 'closeSession';
  return command.success.some(dependsOnOtherSession) || command.failure.some(dependsOnOtherSession);
}
