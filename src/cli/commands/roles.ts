/** The command role: manages the permissions of roles. */
import type { Command } from 'commander';
import type { RoleDetails, UserDetails } from '../../client/index.ts';
import { withClient, type HoldfastCommand } from '../context.ts';
import { printJson, printText, table, type Row, printResult } from '../output.ts';
import {
  ANONYMOUS_LABEL,
  rightIn,
  rightRows,
  rightText,
  type RightFlags,
} from '../logins/right-text.ts';
import { checkNewName } from '../logins/user-names.ts';

const RIGHTS = `
RIGHT is
  read, write, lock, readwrite           on names that begin with PREFIX; '' stands for all names
  sessions, operate, backup, admin       on the cluster, without a prefix
write includes lock. Deleting a key also requires read, since the response has the old value.
On queues and schedules, write changes jobs, read lists them, and a worker requires both.`;

function addRights(role: HoldfastCommand): void {
  const changes = [
    ['grant', 'granted', 'grant a permission to a role'],
    ['revoke', 'revoked', 'revoke a permission that was granted to a role'],
  ] as const;
  for (const [name, change, description] of changes) {
    role
      .command(`${name} <role> <right> [prefix]`)
      .description(description)
      .option(
        '--kind <kind>',
        'the kind of resource that PREFIX names: keys, maps, tables, machines or queues',
      )
      .option('--key', 'treat PREFIX as an exact name')
      .notes(RIGHTS)
      .examples(
        `holdfast role ${name} billing readwrite billing/`,
        `holdfast role ${name} billing read prices --kind maps --key`,
        `holdfast role ${name} billing write mails --kind queues --key`,
        `holdfast role ${name} ops operate`,
      )
      .action(
        async (
          to: string,
          what: string,
          prefix: string | undefined,
          flags: RightFlags,
          command: Command,
        ) => {
          const right = rightIn(what, prefix, flags);
          await withClient(command, async ({ client, format }) => {
            await client.registry.access[name](to, right);
            printResult(format, { role: to, right, change }, `OK, ${change}: ${rightText(right)}`);
          });
        },
      );
  }
}

export function addRoleCommands(program: HoldfastCommand): void {
  const role = program.command('role').description('manage roles and their permissions');
  role
    .command('add <role>')
    .description('add a role, initially without permissions')
    .option(
      '--audit-reads',
      "also record reads by the role's users in the audit log (`serve --audit`)",
    )
    .examples('holdfast role add billing')
    .action(async (name: string, flags: { auditReads?: boolean }, command: Command) => {
      checkNewName('role', name);
      const auditsReads = flags.auditReads === true;
      await withClient(command, async ({ client, format }) => {
        await client.registry.access.addRole(name, { auditsReads });
        printResult(format, { role: name, auditsReads, change: 'added' }, 'OK');
      });
    });
  addRights(role);
  role
    .command('remove <role>')
    .description('delete a role, and revoke it from all users')
    .examples('holdfast role remove billing')
    .clientAction(async ({ client, format }, name: string) => {
      await client.registry.access.removeRole(name);
      printResult(format, { role: name, change: 'removed' }, 'OK');
    });
  role
    .command('list')
    .description('list roles with their permissions and users')
    .examples('holdfast role list')
    .clientAction(async ({ client, format }) => {
      const { access } = client.registry;
      const [roles, users, { guestRoles }] = await Promise.all([
        access.roles(),
        access.users(),
        access.status(),
      ]);
      const found = roles.map((one) => ({ ...one, users: usersWith(one, users, guestRoles) }));
      if (format === 'json') printJson(found);
      else printText(table(['role', 'may', 'on', 'users'], found.flatMap(rowsOf)));
    });
}

function usersWith(
  { name }: RoleDetails,
  users: readonly UserDetails[],
  guestRoles: readonly string[],
): readonly string[] {
  const named = users.filter(({ roles }) => roles.includes(name)).map((user) => user.name);
  return guestRoles.includes(name) ? [ANONYMOUS_LABEL, ...named] : named;
}

function rowsOf(role: RoleDetails & { readonly users: readonly string[] }): readonly Row[] {
  const users = role.users.length === 0 ? null : role.users.join(', ');
  return rightRows(role).map((row, i) => (i === 0 ? [role.name, ...row, users] : ['', ...row, '']));
}
