/** The commands member and transfer. */
import type { Command } from 'commander';
import { withClient, type HoldfastCommand } from '../context.ts';
import { usageError } from '../exit.ts';
import { listReplicas } from '../status/replica-list.ts';
import { addMemberToken } from './member-token.ts';
import { printResult, printRows } from '../output.ts';

function addMembers(program: HoldfastCommand): void {
  const member = program
    .command('member')
    .description('list, add, promote, demote or remove nodes');

  member
    .command('list')
    .description('list voters and learners with their addresses, or replicas with their roles')
    .examples('holdfast member list -w table')
    .clientAction(async ({ client, target, format }) => {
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

  member
    .command('add <id=host:port>')
    .description('add a node; it becomes a voter automatically once it has caught up')
    .option('--learner', 'keep the node a learner until `member promote`')
    .examples(
      'holdfast serve --id d --listen 127.0.0.1:7403 --data data/d --join   # elsewhere',
      'holdfast member add d=127.0.0.1:7403',
    )
    .action(async (spec: string, flags: { learner?: boolean }, command: Command) => {
      const [id, address] = splitMember(spec);
      await withClient(command, async ({ client, format }) => {
        await client.addMember({ id, address, promote: flags.learner !== true });
        printResult(format, { id, change: 'added' }, 'OK');
      });
    });

  addMemberToken(member);

  const simple = [
    ['promote', 'promote', 'promote a learner that has caught up to voter'],
    ['demote', 'demote', 'demote a voter to learner'],
    ['remove', 'removeMember', 'remove a node from the cluster'],
  ] as const;
  for (const [name, method, description] of simple) {
    member
      .command(`${name} <id>`)
      .description(description)
      .examples(`holdfast member ${name} d`)
      .clientAction(async ({ client, format }, id: string) => {
        await client[method](id);
        printResult(format, { id, change: `${name}d` }, 'OK');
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

function addTransfer(program: HoldfastCommand): void {
  program
    .command('transfer [node]')
    .description('transfer leadership to the given node, or by default to the best follower')
    .examples('holdfast transfer b', 'holdfast transfer')
    .clientAction(async ({ client, format }, node: string | undefined) => {
      await client.transfer(node);
      printResult(format, { id: node ?? null, change: 'transferred' }, 'OK');
    });
}

export function addClusterCommands(program: HoldfastCommand): void {
  addMembers(program);
  addTransfer(program);
}
