/** The `one-machine` command: processes that share one store, on virtual time and under faults. */
import type { Command } from 'commander';
import { runOneMachine } from '../../one-machine/run.ts';
import { addServiceCommand } from '../service-command.ts';

export function addOneMachineCommand(program: Command): void {
  addServiceCommand(program, {
    name: 'one-machine',
    description: 'simulate processes that share one store through kills, stops and faults',
    log: 'print the faults and the log lines of all processes',
    run: runOneMachine,
  });
}
