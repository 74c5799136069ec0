/** The command init: begins the cluster of replicas that wait for one. */
import type { Command } from 'commander';
import { clientTarget, clusterNameOf, type HoldfastCommand } from '../context.ts';
import { printResult } from '../output.ts';

export function addInitCommand(program: HoldfastCommand): void {
  program
    .command('init')
    .description('begin a new cluster of replicas, at their first deploy')
    .option('--cluster <name>', 'name of the service; or set HOLDFAST_CLUSTER (default: holdfast)')
    .notes(`
Start the replicas first: they wait until this command has run. It needs their secret or
certificate. The cluster begins empty, or from the backup in their HOLDFAST_RESTORE.

If a replica has a cluster already, the command changes nothing, and exits with 1. Run it by hand,
and never in a deploy script: after the loss of all disks it would begin an empty cluster
unnoticed.`)
    .examples('holdfast init --discover dns:shop-replicas:7400 --cluster shop')
    .action(async (flags: { readonly cluster?: string }, command: Command) => {
      const { format, discover, target } = await clientTarget(command);
      const clusterName = clusterNameOf(flags);
      const { initReplicas } = await import('../../embed/backends/replica/init.ts');
      const { leader, clusterId } = await initReplicas({ ...target, clusterName, discover, waits });
      printResult(format, { clusterId, leader }, `${leader} leads the new cluster ${clusterId}`);
    });
}

function waits(reason: string): void {
  process.stderr.write(`waiting: ${reason}\n`);
}
