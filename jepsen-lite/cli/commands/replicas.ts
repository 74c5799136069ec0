/** The `replicas` command: identical replicas on virtual time, under an orchestrator and faults. */
import type { Command } from 'commander';
import { runBackups } from '../../replicas/backups/run.ts';
import { runReplicas } from '../../replicas/run.ts';
import { addServiceCommand } from '../service-command.ts';

export function addReplicasCommand(program: Command): void {
  addServiceCommand(program, {
    name: 'replicas',
    description: 'simulate identical replicas through deploys, scaling and faults',
    log: 'print the steps, the faults and the log lines of all replicas',
    run: runReplicas,
    runWithBackups: runBackups,
  });
}
