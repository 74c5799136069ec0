/** The commands member and transfer. */
import type { Command } from 'commander';
import type { HoldfastClient } from '../../client/index.ts';
import { withClient } from '../context.ts';
import { usageError } from '../exit.ts';
import { examples } from '../help.ts';
import { listReplicas } from '../status/replica-list.ts';
import { addMemberToken } from './member-token.ts';
import { type Format, printResult, printRows } from '../output.ts';

function addMembers(program: Command): void {
  const member = program
    .command('member')
    .description('list, add, promote, demote or remove nodes');

  member
    .command('list')
    .description('list voters and learners with their addresses, or replicas with their roles')
    .addHelpText('after', examples('holdfast member list -w table'))
    .action(async (_flags: object, command: Command) => {
      await withClient(command, async ({ client, target, options: { format } }) => {
        const members = await client.members();
        if (await listReplicas(target, members, format)) return;
        const rows = members.map((one) => [
          one.id,
          one.address,
          one.role,
          one.release,
          one.newestLevel,
        ]);
        const lines = rows.map((row) => row.slice(0, 3));
        printRows(format, members, ['id', 'address', 'role', 'release', 'max level'], rows, lines);
      });
    });

  member
    .command('add <id=host:port>')
    .description('add a node; it becomes a voter automatically once it has caught up')
    .option('--learner', 'keep the node a learner until `member promote`')
    .addHelpText(
      'after',
      examples(
        'holdfast serve --id d --listen 127.0.0.1:7403 --data data/d --join   # elsewhere',
        'holdfast member add d=127.0.0.1:7403',
      ),
    )
    .action(async (spec: string, flags: { learner?: boolean }, command: Command) => {
      const [id, address] = splitMember(spec);
      await change(command, { id, change: 'added' }, (client) =>
        client.addMember({ id, address, promote: flags.learner !== true }),
      );
    });

  addMemberToken(member);

  const simple: readonly [string, string, (client: HoldfastClient, id: string) => Promise<void>][] =
    [
      [
        'promote',
        'promote a learner that has caught up to voter',
        (client, id) => client.promote(id),
      ],
      ['demote', 'demote a voter to learner', (client, id) => client.demote(id)],
      ['remove', 'remove a node from the cluster', (client, id) => client.removeMember(id)],
    ];
  for (const [name, description, call] of simple) {
    member
      .command(`${name} <id>`)
      .description(description)
      .addHelpText('after', examples(`holdfast member ${name} d`))
      .action(async (id: string, _flags: object, command: Command) => {
        await change(command, { id, change: `${name}d` }, (client) => call(client, id));
      });
  }
}

function splitMember(spec: string): [id: string, address: string] {
  const at = spec.indexOf('=');
  if (at <= 0 || at === spec.length - 1) {
    throw usageError(`'${spec}' is not id=host:port, for example d=127.0.0.1:7403`);
  }
  return [spec.slice(0, at), spec.slice(at + 1)];
}

function addTransfer(program: Command): void {
  program
    .command('transfer [node]')
    .description('transfer leadership to the given node, or by default to the best follower')
    .addHelpText('after', examples('holdfast transfer b', 'holdfast transfer'))
    .action(async (node: string | undefined, _flags: object, command: Command) => {
      await change(command, { id: node ?? null, change: 'transferred' }, (client) =>
        client.transfer(node),
      );
    });
}

async function change(
  command: Command,
  report: Record<string, unknown>,
  call: (client: HoldfastClient) => Promise<void>,
): Promise<void> {
  await withClient(command, async ({ client, options: { format } }) => {
    await call(client);
    printChange(format, report);
  });
}

function printChange(format: Format, report: Record<string, unknown>): void {
  printResult(format, report, 'OK');
}

export function addClusterCommands(program: Command): void {
  addMembers(program);
  addTransfer(program);
}
