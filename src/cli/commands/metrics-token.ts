/** The command metrics-token: prints the bearer token that a scraper of `/metrics` needs. */
import type { Command } from 'commander';
import { givenSecret, globalFormat, type HoldfastCommand } from '../context.ts';
import { usageError } from '../exit.ts';
import { printResult } from '../output.ts';

export function addMetricsTokenCommand(program: HoldfastCommand): void {
  program
    .command('metrics-token')
    .description('print the bearer token for /metrics of a cluster with a secret')
    .notes(`
The token is derived from the secret, so the command needs no running node. It allows only reading
/metrics, and lasts as long as the secret. Of several secrets, this is the token of the first, and
nodes accept the tokens of all.`)
    .examples('holdfast metrics-token --secret-file secret.txt > holdfast.token')
    .action(async (_flags: unknown, command: Command) => {
      const format = globalFormat(command);
      const secret = await givenSecret(command.optsWithGlobals());
      if (secret === undefined) {
        const other = 'Nodes without a secret require no token';
        throw usageError(`metrics-token needs HOLDFAST_SECRET or --secret-file. ${other}`);
      }
      const { metricsTokensOf } = await import('../../protocol/index.ts');
      const token = metricsTokensOf(secret)[0]!;
      printResult(format, { token }, token);
    });
}
