/** The commands level and limits, which concern the whole cluster. */
import type { Command } from 'commander';
import { FIRST_LEVEL } from '../../base/index.ts';
import type { MemberStatus, StatusReport } from '../../client/index.ts';
import { newestStatus } from '../status/cluster-status.ts';
import { withClient, type HoldfastCommand } from '../context.ts';
import { parseSettings } from '../node-settings.ts';
import { printJson, printLine, printText, table, type Format, printRows } from '../output.ts';

/** Shown while no node is in a cluster yet. */
const FIRST = {
  release: '',
  level: FIRST_LEVEL,
  newestLevel: FIRST_LEVEL,
  waitsFor: '',
} as const;

function printLevel(format: Format, { level = FIRST, members }: StatusReport): void {
  const { newestLevel, waitsFor } = level;
  const shown = members.map(({ id, release, newestLevel: knows }: MemberStatus) => {
    return { id, release: release ?? null, newestLevel: knows ?? null };
  });
  if (format === 'json') {
    printJson({
      level: level.level,
      newestLevel,
      waitsFor: waitsFor === '' ? null : waitsFor,
      members: shown,
    });
    return;
  }
  const next = level.level < newestLevel ? `; it can be raised to ${newestLevel}` : '';
  printLine(`the cluster is at level ${level.level}${next}`);
  if (waitsFor !== '') printLine(`waits: ${waitsFor}`);
  const rows = shown.map((one) => [one.id, one.release, one.newestLevel]);
  printText(table(['id', 'release', 'max level'], rows));
}

function addLevel(program: HoldfastCommand): void {
  program
    .command('level')
    .description(
      "show the cluster's level (its format version), and what keeps it from being raised",
    )
    .option('--raise', 'raise the level now to the highest that all members support; see below')
    .notes(`
The level determines which formats the log may use. When all nodes are upgraded, the cluster raises
its level to that of the new release automatically, a minute after the last node has joined; with
\`serve --hold-level\` it waits for --raise. Until then any node can be downgraded to the previous
release. Afterwards none can: the log holds entries that the previous release cannot read.`)
    .examples('holdfast level', 'holdfast level --raise')
    .clientAction(async ({ client, target, format }, { raise }: { raise?: boolean }) => {
      if (raise === true) await client.raiseLevel();
      printLevel(format, await newestStatus(target));
    });
}

function addLimits(program: HoldfastCommand): void {
  const limits = program
    .command('limits')
    .description(
      'show or change the cluster-wide limits on keys, values, transactions and history',
    );
  limits
    .command('list', { isDefault: true })
    .description('list the active limits')
    .examples('holdfast limits list', 'holdfast limits -w json')
    .clientAction(async ({ client, format }) => {
      printLimits(format, await client.registry.limits.get());
    });
  limits
    .command('set <name=value...>')
    .description('change the named limits of the running cluster')
    .examples('holdfast limits set maxValueBytes=4194304 maxTxnOps=2048')
    .action(async (pairs: readonly string[], _flags: object, command: Command) => {
      const changes = parseSettings(pairs, 'limits set');
      await withClient(command, async ({ client, format }) => {
        const active = Object.entries(await client.registry.limits.set(changes));
        printLimits(format, Object.fromEntries(active.filter(([name]) => name in changes)));
      });
    });
}

function printLimits(format: Format, limits: object): void {
  printRows(format, limits, ['limit', 'value'], Object.entries(limits));
}

export function addLevelCommands(program: HoldfastCommand): void {
  addLevel(program);
  addLimits(program);
}
