/**
 * The command member token: creates a join token, for a node whose certificate does not name the
 * node.
 */
import type { Command } from 'commander';
import { clientTarget, type HoldfastCommand } from '../context.ts';
import { printResult } from '../output.ts';

export function addMemberToken(member: HoldfastCommand): void {
  member
    .command('token')
    .description('create a join token for one node, valid for an hour')
    .requiredOption('--id <id>', 'id of the node that may join with the token')
    .notes(`
A node needs a token if its certificate does not name it. The token is signed with the certificate
and key of a member, so run this on a machine that has them. Anyone with the token and a certificate
from the cluster's CA can join as that node.`)
    .examples(
      'holdfast member token --id d --tls-ca ca.pem --tls-cert a.pem --tls-key a.key',
      'holdfast serve --id d --join --token TOKEN ...                                # elsewhere',
      'holdfast member add d=10.0.0.4:7400 --tls-ca ca.pem --tls-cert a.pem --tls-key a.key',
    )
    .action(async ({ id }: { readonly id: string }, command: Command) => {
      const { format, target } = await clientTarget(command);
      const { joinToken } = await import('../../client/index.ts');
      const token = await joinToken(id, target);
      printResult(format, { id, token }, token);
    });
}
