/**
 * The command config: validates and shows the settings that `serve` would use with the same flags.
 */
import { withServeFlags } from '../config/flags.ts';
import type { EffectiveSetting } from '../config/effective-settings.ts';
import { globalFormat, type HoldfastCommand } from '../context.ts';
import { printRows, type Format } from '../output.ts';
import { checkHasData } from '../store-choice.ts';
import { errorWithFileNames, tlsFiles, withFileNames } from '../logins/tls-files.ts';

export function addConfigCommand(program: HoldfastCommand): void {
  const command = program
    .command('config')
    .description('show the settings that `serve` would use, and where each comes from')
    .option('--check', 'only validate the settings and certificates: exit 0 if `serve` can start');
  withServeFlags(command)
    .notes(`
Give it the flags and the environment of \`serve\`. Limits of the cluster, such as maxKeyBytes, are
the initial limits of a new cluster; \`holdfast limits\` shows those of a running one.`)
    .examples('holdfast config --config node.yaml', 'holdfast config --config node.yaml --check')
    .configureHelp({ showGlobalOptions: false })
    .action(async ({ check = false }: { readonly check?: boolean }) => {
      const format = globalFormat(command);
      // Imported lazily, since these modules load the node.
      const { loadConfig } = await import('../config/load.ts');
      const { effectiveSettings } = await import('../config/effective-settings.ts');
      const config = await loadConfig(command);
      for (const notice of config.notices) process.stderr.write(`${program.name()}: ${notice}\n`);
      checkHasData(config.values);
      if (!check) {
        print(effectiveSettings(config), format);
        return;
      }
      const { secretOption, tlsOptions } = await import('../config/start-options.ts');
      const files = tlsFiles(config.values);
      const log = (_level: string, line: string): void =>
        void process.stderr.write(`warning: ${withFileNames(line, files)}\n`);
      try {
        const access = { ...secretOption(config.given), ...(await tlsOptions(config.values)) };
        effectiveSettings(config, { ...access, log });
      } catch (error) {
        throw errorWithFileNames(error, files);
      }
    });
}

function print(settings: readonly EffectiveSetting[], format: Format): void {
  const rows = settings.map(({ name, value, place }) => [name, shown(value), place ?? 'default']);
  printRows(format, settings, ['setting', 'value', 'from'], rows);
}

/** Formats a value in the syntax of its flag. */
function shown(value: EffectiveSetting['value']): string {
  if (value === null) return '-';
  if (typeof value !== 'object') return String(value);
  const pairs = Object.entries(value).map(([id, address]) => `${id}=${address}`);
  return pairs.length === 0 ? '-' : pairs.join(',');
}
