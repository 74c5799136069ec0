/** The command log-level: shows and changes what running nodes log. */
import { Argument, type Command } from 'commander';
import { LOG_LEVELS, messageOf, type LogLevel } from '../../base/index.ts';
import type { EndpointStatus } from '../../client/index.ts';
import { isSpare, nodesIn, reachedStatuses, checkNoneMissing } from '../status/cluster-status.ts';
import type { KnownNode } from '../status/cluster-status.ts';
import { loginTarget, type HoldfastCommand } from '../context.ts';
import { rejected, usageError } from '../exit.ts';
import { printRows } from '../output.ts';

interface NodeLevel extends KnownNode {
  readonly level: string | null;
  readonly problem: string | null;
}

export function addLogLevelCommand(program: HoldfastCommand): void {
  program
    .command('log-level')
    .addArgument(new Argument('[level]', 'the lowest level to log from now on').choices(LOG_LEVELS))
    .description('show the log level of the running nodes, or change it until they restart')
    .option('--node <id>', 'one node only; by default every member')
    .notes(`
A node that restarts returns to its configured level. Exit code: 4 when a node did not respond.`)
    .examples('holdfast log-level', 'holdfast log-level debug --node b', 'holdfast log-level info')
    .action(async (level: LogLevel | undefined, { node }: { node?: string }, command: Command) => {
      const { format, target } = await loginTarget(command);
      const known = chosen(await reachedStatuses(target), node);
      const { diagnoseNode } = await import('../../client/connect.ts');
      const levels = await Promise.all(
        known.map(async (one): Promise<NodeLevel> => {
          const here = { ...target, endpoints: [one.endpoint] };
          try {
            const response = await diagnoseNode(here, { type: 'logLevel', level });
            return { ...one, level: Buffer.from(response).toString(), problem: null };
          } catch (error) {
            return { ...one, level: null, problem: messageOf(error) };
          }
        }),
      );
      const rows = levels.map((one) => [one.id, one.endpoint, one.level, one.problem]);
      const lines = levels.map((one) => [one.id, one.level]);
      printRows(format, levels, ['id', 'endpoint', 'level', 'note'], rows, lines);
      checkAllResponded(levels);
    });
}

function chosen(statuses: readonly EndpointStatus[], id: string | undefined): readonly KnownNode[] {
  const spares = statuses.filter(isSpare).map(({ status }) => status?.id);
  const nodes = nodesIn(statuses).filter((one) => !spares.includes(one.id));
  if (spares.includes(id) || nodes.length === 0) {
    const remedy = 'to change its log level, restart it with --log-level (`logLevel`)';
    const text = 'is a spare, which holds no data, so it cannot check your permissions';
    throw rejected('failed', `${id ?? spares[0]} ${text}: ${remedy}`);
  }
  const found = nodes.filter((one) => id === undefined || one.id === id);
  if (found.length > 0) return found;
  throw usageError(
    `--node: there is no node ${id}: the nodes are ${nodes.map((one) => one.id).join(', ')}`,
  );
}

function checkAllResponded(levels: readonly NodeLevel[]): void {
  const silent = levels.flatMap(({ id, problem }) => (problem === null ? [] : `${id}: ${problem}`));
  if (silent.length === levels.length) throw rejected('failed', silent.join('; '));
  checkNoneMissing(silent);
}
