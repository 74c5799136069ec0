/** Dispatches the commands that concern users' state machines. */
import { unreachable } from '../../base/index.ts';
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import type { MachineMaintenanceCommand } from '../schema/machine-types.ts';
import type { Progress } from '../steps.ts';
import { acceptMachine, checkMachines } from './machine-checks.ts';
import { resetMachineDate } from './machine-date.ts';
import { dropMachine } from './machine-drop.ts';
import { migrateMachine } from './machine-migration.ts';
import { setMachines } from './machine-versions.ts';
import { callMachine } from './machines.ts';
import { planSchedules } from './timer-firing.ts';

export function changeMachine(
  context: ExecutionContext,
  command: CommandOf<'machine' | 'setMachines' | 'dropMachine'> | MachineMaintenanceCommand,
): Progress {
  switch (command.type) {
    case 'machine':
      return callMachine(context, command);
    case 'setMachines':
      return setMachines(context, command);
    case 'dropMachine':
      return dropMachine(context, command);
    case 'planSchedules':
      return planSchedules(context, command);
    case 'checkMachines':
      return checkMachines(context, command);
    case 'migrateMachine':
      return migrateMachine(context, command);
    case 'acceptMachine':
      return acceptMachine(context, command);
    case 'resetMachineDate':
      return resetMachineDate(context, command);
    default:
      return unreachable(command);
  }
}
