/** The `holdfast` program with all its commands. */
import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { checkSpelling } from '../settings/spelling.ts';
import { FLAG_NAMES, OTHER_VARIABLES } from '../settings/table.ts';
import { ownVariables, variableOf } from '../settings/variable-names.ts';
import { addAccessCommands } from './commands/access.ts';
import { addChangesCommand } from './commands/changes.ts';
import { addChangeStoreCommand } from './commands/change-store.ts';
import { addClusterCommands } from './commands/cluster.ts';
import { addConfigCommand } from './commands/config.ts';
import { addDebugCommand } from './commands/debug.ts';
import { addDevCommand } from './commands/dev.ts';
import { addExportCommand } from './commands/export.ts';
import { addImportCommand } from './commands/import.ts';
import { addJobCommands } from './commands/jobs.ts';
import { addKeyCommands } from './commands/keys.ts';
import { addDumpCommand } from './commands/dump.ts';
import { addElectCommand } from './commands/elect.ts';
import { addLevelCommands } from './commands/level.ts';
import { addLogLevelCommand } from './commands/log-level.ts';
import { addLockListCommands } from './commands/locks-list.ts';
import { addLockCommands } from './commands/locks.ts';
import { addMachineCommands } from './commands/machines.ts';
import { addMapCommands } from './commands/map.ts';
import { addMetricsTokenCommand } from './commands/metrics-token.ts';
import { addPageCommand } from './commands/page.ts';
import { addQuotaCommands } from './commands/quotas.ts';
import { addRoleCommands } from './commands/roles.ts';
import { addInitCommand } from './commands/init.ts';
import { addServeCommand } from './commands/serve.ts';
import { addRecoverCommand } from './commands/recover.ts';
import { addSnapshotCommands } from './commands/snapshot.ts';
import { addSessionCommands } from './commands/sessions.ts';
import { addStatusCommand } from './commands/status.ts';
import { addTableCommands } from './commands/table.ts';
import { addTxnCommands } from './commands/txn.ts';
import { addUserCommands } from './commands/users.ts';
import { addVerifyCommand } from './commands/verify.ts';
import { addWatchCommand } from './commands/watch.ts';
import { withGlobalOptions, HoldfastCommand } from './context.ts';

const FIRST_HEADING = 'Start here:';
/** The commands that the help lists first, instead of in their groups. */
const FIRST = new Set(['dev', 'put', 'get', 'delete', 'list', 'watch', 'lock', 'status']);

/** The headings of the help, in its order, each with the functions that add its commands. */
const GROUPS: Readonly<Record<string, readonly ((program: HoldfastCommand) => void)[]>> = {
  [FIRST_HEADING]: [addDevCommand],
  'Keys and their history:': [addKeyCommands, addTxnCommands, addWatchCommand, addChangesCommand],
  'Locks and sessions:': [
    addLockCommands,
    addLockListCommands,
    addElectCommand,
    addSessionCommands,
  ],
  'Jobs and shared state:': [addJobCommands, addMapCommands, addTableCommands, addMachineCommands],
  'Run a cluster:': [
    addServeCommand,
    addInitCommand,
    addConfigCommand,
    addClusterCommands,
    addLevelCommands,
  ],
  'Users and permissions:': [addAccessCommands, addUserCommands, addRoleCommands, addQuotaCommands],
  'Back up and restore:': [addSnapshotCommands, addRecoverCommand],
  'Move data:': [addImportCommand, addExportCommand, addChangeStoreCommand],
  'Diagnose:': [
    addStatusCommand,
    addPageCommand,
    addMetricsTokenCommand,
    addVerifyCommand,
    addDebugCommand,
    addDumpCommand,
    addLogLevelCommand,
  ],
};

function packageVersion(): string {
  const file = new URL('../../../package.json', import.meta.url);
  const parsed: { version?: string } = JSON.parse(readFileSync(file, 'utf8'));
  return parsed.version ?? 'unknown';
}

/** The tables of all settings load slowly, so only an unusual variable needs them. */
async function checkVariables(): Promise<void> {
  const usual = new Set([...FLAG_NAMES.map(variableOf), ...Object.keys(OTHER_VARIABLES)]);
  if ([...ownVariables(process.env).keys()].every((variable) => usual.has(variable))) return;
  const { SETTING_NAMES } = await import('../settings/setting-tables.ts');
  checkSpelling(process.env, SETTING_NAMES);
}

export function createProgram(): Command {
  const program = withGlobalOptions(new HoldfastCommand('holdfast'))
    .description(
      'A replicated locking registry: keys, locks with fencing tokens, sessions, watches.',
    )
    .version(packageVersion())
    .hook('preAction', checkVariables)
    .configureHelp({ showGlobalOptions: true }).notes(`
Exit codes: 0 done; 1 rejected (locked, not found, no quorum); 2 bad usage;
3 the outcome is unknown; 4 a member is missing (status --all).
With -w json an error is JSON too, as the last line on stderr: {"error":{"code":...}}.

Examples:
  holdfast dev                               a three-node cluster on this machine
  holdfast put greeting hello
  holdfast lock jobs/nightly -- ./backup.sh  run a command under a lock`);
  for (const [heading, adders] of Object.entries(GROUPS)) {
    program.commandsGroup(heading);
    for (const add of adders) add(program);
  }
  for (const command of program.commands) {
    if (FIRST.has(command.name())) command.helpGroup(FIRST_HEADING);
  }
  return program.helpCommand(true);
}
