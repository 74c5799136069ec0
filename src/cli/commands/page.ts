/** The command page: the live page of a cluster with a secret, on this machine. */
import { once } from 'node:events';
import type { Command } from 'commander';
import { clientTarget, numberOption, withClient, type HoldfastCommand } from '../context.ts';
import { CHECK_NODES, rejected, usageError } from '../exit.ts';
import { printResult } from '../output.ts';

export function addPageCommand(program: HoldfastCommand): void {
  program
    .command('page')
    .description('serve the live page of a service, or of a cluster with a secret, on 127.0.0.1')
    .option('--port <number>', 'port to listen on', '7480')
    .notes(`
The address that it prints has a random token. Whoever knows it can use the page from this machine
with your permissions, until you end the command.
Nodes whose option http turns HTTP or the page off do not serve it.`)
    .examples('holdfast page --secret-file secret.txt --endpoints 10.0.0.1:7400')
    .action(async (flags: { readonly port: string }, command: Command) => {
      const port = numberOption('--port', flags.port);
      const { format, target } = await clientTarget(command);
      const { hasPortKey } = await import('../../protocol/index.ts');
      if (target.tls === undefined && !target.endpoints.some(hasPortKey)) {
        const other = "Without a secret, open a node's HTTP address in the browser";
        throw usageError(`page needs HOLDFAST_SECRET or --secret-file. ${other}`);
      }
      const { onDemand } = await import('../../embed/on-demand.ts');
      const { openPageProxy } = await onDemand.http();
      const { server, url } = await openPageProxy(port, target.tls, () => findMember(command));
      printResult(format, { url }, url);
      await once(server, 'close');
    });
}

async function findMember(command: Command): Promise<string> {
  const statuses = await withClient(command, ({ client }) => client.status());
  const member = statuses.find(({ status }) => status !== undefined && status.role !== 'spare');
  if (member !== undefined) return member.endpoint;
  throw rejected('connection-lost', `no member responds: ${CHECK_NODES}`);
}
