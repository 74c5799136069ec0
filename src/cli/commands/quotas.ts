/** The command quota: limits the number and size of the keys under a prefix. */
import type { Command } from 'commander';
import type { QuotaDetails, QuotaLimits } from '../../client/index.ts';
import { changeAccess } from '../change-access.ts';
import { numberOption, withClient } from '../context.ts';
import { usageError } from '../exit.ts';
import { examples } from '../help.ts';
import { printJson, printText, table, type Row } from '../output.ts';

interface SetFlags {
  readonly keys?: string;
  readonly bytes?: string;
}

function addSet(quota: Command): void {
  quota
    .command('set <prefix>')
    .description('limit the keys that begin with PREFIX, for everybody')
    .option('--keys <count>', 'how many there may be')
    .option('--bytes <count>', 'what they and their values may take together')
    .addHelpText(
      'after',
      `
Writes that would let them grow beyond it are refused with state-full; deletes go on. '' stands for
all keys. Maps and tables are not counted.
${examples('holdfast quota set billing/ --keys 10000 --bytes 50000000')}`,
    )
    .action(async (prefix: string, flags: SetFlags, command: Command) => {
      const { keys, bytes } = flags;
      if (keys === undefined && bytes === undefined) {
        throw usageError('say what to limit: --keys, --bytes or both');
      }
      const limits: QuotaLimits = {
        ...(keys === undefined ? {} : { keys: numberOption('--keys', keys) }),
        ...(bytes === undefined ? {} : { bytes: numberOption('--bytes', bytes) }),
      };
      await changeAccess(command, { prefix, ...limits, change: 'set' }, (access) =>
        access.setQuota(prefix, limits),
      );
    });
}

function rowOf({ prefix, keys, maxKeys, bytes, maxBytes }: QuotaDetails): Row {
  const name = prefix === '' ? '(all keys)' : prefix;
  return [name, keys, maxKeys ?? null, bytes, maxBytes ?? null];
}

export function addQuotaCommands(program: Command): void {
  const quota = program.command('quota').description('how much the keys under a prefix may take');
  addSet(quota);
  quota
    .command('remove <prefix>')
    .description('take a quota away')
    .addHelpText('after', examples('holdfast quota remove billing/'))
    .action(async (prefix: string, _flags: object, command: Command) => {
      await changeAccess(command, { prefix, change: 'removed' }, (access) =>
        access.removeQuota(prefix),
      );
    });
  quota
    .command('list')
    .description('each quota that you may see, and what its keys take now')
    .addHelpText('after', examples('holdfast quota list'))
    .action(async (_flags: object, command: Command) => {
      await withClient(command, async ({ client, options: { format } }) => {
        const quotas = await client.registry.access.quotas();
        if (format === 'json') printJson(quotas);
        else printText(table(['prefix', 'keys', 'of', 'bytes', 'of'], quotas.map(rowOf)));
      });
    });
}
