/** The flags of `serve`, which `config` takes too. */
import { Option, type Command } from 'commander';
import { REMOVED_SETTINGS, removedError } from '../../settings/removed.ts';
import { FLAG_NAMES, FLAGS } from '../../settings/table.ts';

/**
 * Adds all flags of `serve`. The parser gets no defaults: they would look like typed flags, and
 * override the environment and the file.
 */
export function withServeFlags<Given extends Command>(command: Given): Given {
  command.option('--config <file>', 'file with settings, in YAML or JSON; or set HOLDFAST_CONFIG');
  for (const name of FLAG_NAMES) {
    const { flag, help } = FLAGS[name];
    command.addOption(new Option(flag, [help].flat().join(' ')));
    if (name === 'route') {
      command.option(
        '--set <name=value...>',
        'settings of the node, such as electionTimeoutMs=1000, limits for its clients, such as ' +
          'maxClients=500, and initial limits of a new cluster, such as maxKeyBytes=8192',
      );
    }
  }
  for (const removed of REMOVED_SETTINGS) {
    const flag = `--${removed.name}`;
    command.addOption(new Option(`${flag} [value]`).hideHelp());
    command.on(`option:${removed.name}`, () => {
      throw removedError(flag, removed);
    });
  }
  return command;
}
