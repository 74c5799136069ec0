/** Dispatches the commands that concern users' state machines. */
import { unreachable } from '../../base/index.ts';
import type { Act, CommandOf } from '../execution-context.ts';
import type { MachineUpkeepCommand } from '../schema/machine-types.ts';
import type { Progress } from '../steps.ts';
import { acceptMachine, checkMachines } from './machine-checks.ts';
import { resetMachineDate } from './machine-date.ts';
import { dropMachine } from './machine-drop.ts';
import { migrateMachine } from './machine-migration.ts';
import { setMachines } from './machine-versions.ts';
import { callMachine } from './machines.ts';
import { planSchedules } from './timer-firing.ts';

export function changeMachine(
  act: Act,
  command: CommandOf<'machine' | 'setMachines' | 'dropMachine'> | MachineUpkeepCommand,
): Progress {
  switch (command.type) {
    case 'machine':
      return callMachine(act, command);
    case 'setMachines':
      return setMachines(act, command);
    case 'dropMachine':
      return dropMachine(act, command);
    case 'planSchedules':
      return planSchedules(act, command);
    case 'checkMachines':
      return checkMachines(act, command);
    case 'migrateMachine':
      return migrateMachine(act, command);
    case 'acceptMachine':
      return acceptMachine(act, command);
    case 'resetMachineDate':
      return resetMachineDate(act, command);
    default:
      return unreachable(command);
  }
}
