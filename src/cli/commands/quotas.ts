/** The command quota: limits the number and size of the keys under a prefix. */
import type { Command } from 'commander';
import type { QuotaDetails, QuotaLimits } from '../../client/index.ts';
import { numberOption, withClient, type HoldfastCommand } from '../context.ts';
import { usageError } from '../exit.ts';
import { printJson, printText, table, type Row, printResult } from '../output.ts';

interface SetFlags {
  readonly keys?: string;
  readonly bytes?: string;
}

function addSet(quota: HoldfastCommand): void {
  quota
    .command('set <prefix>')
    .description('set a quota on the keys that begin with PREFIX, for all users')
    .option('--keys <count>', 'maximum number of keys')
    .option('--bytes <count>', 'maximum total size of the keys and their values')
    .notes(`
Writes that would exceed the quota are rejected with state-full; deletes still work. '' stands for
all keys. Maps and tables are not counted.`)
    .examples('holdfast quota set billing/ --keys 10000 --bytes 50000000')
    .action(async (prefix: string, flags: SetFlags, command: Command) => {
      const { keys, bytes } = flags;
      if (keys === undefined && bytes === undefined) {
        throw usageError('specify a limit: --keys, --bytes or both');
      }
      const limits: QuotaLimits = {
        ...(keys === undefined ? {} : { keys: numberOption('--keys', keys) }),
        ...(bytes === undefined ? {} : { bytes: numberOption('--bytes', bytes) }),
      };
      await withClient(command, async ({ client, format }) => {
        await client.registry.access.setQuota(prefix, limits);
        printResult(format, { prefix, ...limits, change: 'set' }, 'OK');
      });
    });
}

function rowOf({ prefix, keys, maxKeys, bytes, maxBytes }: QuotaDetails): Row {
  const name = prefix === '' ? '(all keys)' : prefix;
  return [name, keys, maxKeys ?? null, bytes, maxBytes ?? null];
}

export function addQuotaCommands(program: HoldfastCommand): void {
  const quota = program
    .command('quota')
    .description('manage quotas on the number and size of the keys under a prefix');
  addSet(quota);
  quota
    .command('remove <prefix>')
    .description('remove a quota')
    .examples('holdfast quota remove billing/')
    .clientAction(async ({ client, format }, prefix: string) => {
      await client.registry.access.removeQuota(prefix);
      printResult(format, { prefix, change: 'removed' }, 'OK');
    });
  quota
    .command('list')
    .description('list the quotas that you may see, with their current usage')
    .examples('holdfast quota list')
    .clientAction(async ({ client, format }) => {
      const quotas = await client.registry.access.quotas();
      if (format === 'json') printJson(quotas);
      else printText(table(['prefix', 'keys', 'of', 'bytes', 'of'], quotas.map(rowOf)));
    });
}
