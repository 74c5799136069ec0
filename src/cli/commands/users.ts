/** The command user: manages users, their credentials and their roles. */
import { type Command, Option } from 'commander';
import type {
  LoginDetails,
  NewUserOptions,
  RoleDetails,
  UserDetails,
  UserLimits,
} from '../../client/index.ts';
import { durationOption, numberOption, withClient, type HoldfastCommand } from '../context.ts';
import { usageError } from '../exit.ts';
import { dateText } from '../point-in-time.ts';
import { printJson, printResult, printText, table, type Row } from '../output.ts';
import { expectingNewPassword, readNewPassword } from '../logins/passwords.ts';
import { ANONYMOUS_LABEL, rightRows } from '../logins/right-text.ts';
import { newPasswordOf } from '../logins/secret-text.ts';
import { checkNewName, checkNoPassword } from '../logins/user-names.ts';

/**
 * Creates the option for the new password. Users type `--password-file`, which is also the global
 * option for their own password, so `separateOptions` renames it before parsing.
 */
function newPasswordFile(): Option {
  const text = 'file with the new password, - for stdin; otherwise the command prompts for it';
  const option = new Option('--password-file <file>', text);
  option.long = '--new-password-file';
  return option;
}

interface PasswordFlag {
  readonly newPasswordFile?: string;
}

async function newPassword(user: string, { newPasswordFile: file }: PasswordFlag): Promise<string> {
  return newPasswordOf(await readNewPassword(file, user));
}

const WHOSE = `
Here --password-file holds the new password. To log in as an admin, pass your own --password-file
directly after --user NAME, or set HOLDFAST_PASSWORD_FILE.`;

interface AddFlags extends PasswordFlag, LimitFlags {
  readonly role?: readonly string[];
  readonly certificate?: string;
  readonly password?: boolean;
}

interface LimitFlags {
  readonly maxSessions?: string;
  readonly writesPerSecond?: string;
}

function withLimits(command: HoldfastCommand): HoldfastCommand {
  return command
    .option(
      '--max-sessions <count>',
      "maximum number of the user's open sessions; none for no limit",
    )
    .option(
      '--writes-per-second <count>',
      'maximum writes per second that each node accepts from the user',
    );
}

function limitIn(name: string, text: string): number {
  return text === 'none' ? 0 : numberOption(name, text);
}

function limitsIn({ maxSessions, writesPerSecond }: LimitFlags): UserLimits {
  return {
    ...(maxSessions === undefined ? {} : { maxSessions: limitIn('--max-sessions', maxSessions) }),
    ...(writesPerSecond === undefined
      ? {}
      : { writesPerSecond: limitIn('--writes-per-second', writesPerSecond) }),
  };
}

function addAdd(user: HoldfastCommand): void {
  withLimits(user.command('add <name>'))
    .description('add a user, who logs in with a password or a certificate')
    .option('--role <role>', 'give the user this role; can be repeated', collect)
    .addOption(newPasswordFile())
    .option('--certificate <name>', 'log in by a certificate with this name (CN, DNS or URI)')
    .option('--no-password', 'log in with a token or certificate only')
    .notes(WHOSE)
    .examples(
      'holdfast user add ops --role root',
      'holdfast user add ada --role billing --password-file - --user ops --password-file ops.txt',
      'holdfast user add web --role billing --certificate web.example.com',
    )
    .action(async (name: string, flags: AddFlags, command: Command) => {
      const { role: roles = [], certificate, password } = flags;
      const needsNone = certificate !== undefined || password === false;
      const hasFile = flags.newPasswordFile !== undefined;
      if (!needsNone && !hasFile) {
        checkNoPassword(name, '--password-file, --certificate or --no-password');
      }
      checkNewName('user', name);
      const hasPassword = !needsNone || hasFile;
      const add = (): Promise<void> =>
        withClient(command, async ({ client, format }) => {
          const options: NewUserOptions = {
            roles,
            ...limitsIn(flags),
            ...(certificate === undefined ? {} : { certificate }),
            ...(hasPassword && { password: await newPassword(name, flags) }),
          };
          await client.registry.access.addUser(name, options);
          printResult(format, { user: name, roles, change: 'added' }, 'OK');
        });
      await (hasPassword ? expectingNewPassword(flags.newPasswordFile, add) : add());
    });
}

function addLimit(user: HoldfastCommand): void {
  withLimits(user.command('limit <name>'))
    .description("change a user's session limit or write rate limit; the other is unchanged")
    .examples(
      'holdfast user limit ada --max-sessions 20 --writes-per-second 500',
      'holdfast user limit ada --max-sessions none',
    )
    .action(async (name: string, flags: LimitFlags, command: Command) => {
      const limits = limitsIn(flags);
      if (Object.keys(limits).length === 0) {
        throw usageError('specify a limit: --max-sessions or --writes-per-second');
      }
      await withClient(command, async ({ client, format }) => {
        await client.registry.access.limitUser(name, limits);
        printResult(format, { user: name, ...limits, change: 'limited' }, 'OK');
      });
    });
}

function collect(role: string, roles: readonly string[] = []): readonly string[] {
  return [...roles, role];
}

function addLogins(user: HoldfastCommand): void {
  user
    .command('password <name>')
    .description('set or replace a password, your own or that of another user')
    .addOption(newPasswordFile())
    .notes(WHOSE)
    .examples('holdfast user password ada --user ada')
    .action(async (name: string, flags: PasswordFlag, command: Command) => {
      await expectingNewPassword(flags.newPasswordFile, () =>
        withClient(command, async ({ client, format }) => {
          await client.registry.access.setPassword(name, await newPassword(name, flags));
          printResult(format, { user: name, change: 'password' }, 'OK');
        }),
      );
    });
  user
    .command('token <name>')
    .description('create and print a token with which a program logs in as this user')
    .option(
      '--expires <duration>',
      'lifetime of the token, such as 30d; by default it never expires',
    )
    .examples('holdfast user token reports --expires 30d > reports.token')
    .action(async (name: string, { expires }: { expires?: string }, command: Command) => {
      const ends = expires === undefined ? {} : { expires: durationOption('--expires', expires) };
      await withClient(command, async ({ client, format }) => {
        const { id, token } = await client.registry.access.createToken(name, ends);
        printResult(format, { user: name, id, token }, token);
      });
    });
  user
    .command('certificate <name> <certificate>')
    .description(
      'authenticate clients as this user if their certificate has this name (CN, DNS or URI)',
    )
    .examples(
      'holdfast user certificate ada ada.example.com',
      'holdfast user certificate ada CN=ada',
    )
    .clientAction(async ({ client, format }, name: string, certificate: string) => {
      await client.registry.access.addCertificate(name, certificate);
      printResult(format, { user: name, certificate, change: 'added' }, 'OK');
    });
  user
    .command('remove-login <id>')
    .description('revoke one password, token or certificate; `user list` shows the ids')
    .examples('holdfast user remove-login 17')
    .action(async (id: string, _flags: object, command: Command) => {
      const login = numberOption('<id> (see `holdfast user list`)', id);
      await withClient(command, async ({ client, format }) => {
        await client.registry.access.removeLogin(login);
        printResult(format, { login, change: 'removed' }, 'OK');
      });
    });
}

function addRoles(user: HoldfastCommand): void {
  const changes = [
    ['grant', 'grantRole', 'granted', 'give a user a role'],
    ['revoke', 'revokeRole', 'revoked', 'revoke a role from a user, with immediate effect'],
  ] as const;
  for (const [name, method, change, description] of changes) {
    user
      .command(`${name} <user> <role>`)
      .description(description)
      .examples(`holdfast user ${name} ada billing`)
      .clientAction(async ({ client, format }, to: string, role: string) => {
        await client.registry.access[method](to, role);
        printResult(format, { user: to, role, change }, 'OK');
      });
  }
}

function addList(user: HoldfastCommand): void {
  user
    .command('list')
    .description('list users with their credentials and permissions')
    .examples('holdfast user list')
    .clientAction(async ({ client, format }) => {
      const { access } = client.registry;
      const [users, roles, { guestRoles }] = await Promise.all([
        access.users(),
        access.roles(),
        access.status(),
      ]);
      if (format === 'json') return printJson(users);
      const everybody = { name: ANONYMOUS_LABEL, roles: guestRoles, logins: [] };
      const shown = guestRoles.length === 0 ? users : [everybody, ...users];
      const rows = shown.flatMap((one) => rowsOf(one, roles));
      printText(table(['user', 'logs in by', 'role', 'may', 'on', 'sessions', 'writes/s'], rows));
    });
}

type Shown = Pick<UserDetails, 'name' | 'roles' | 'logins'> & Partial<UserDetails>;

function rowsOf(user: Shown, roles: readonly RoleDetails[]): readonly Row[] {
  const rights = user.roles.flatMap((name) => {
    const role = roles.find((one) => one.name === name);
    const rows = role === undefined ? [] : rightRows(role);
    return rows.map((row, i): Row => [i === 0 ? name : '', ...row]);
  });
  const logins = user.logins.map(loginText);
  const { sessions, maxSessions, writesPerSecond } = user;
  const limitText = maxSessions === undefined ? '' : ` of ${maxSessions}`;
  const use = [sessions === undefined ? null : `${sessions}${limitText}`, writesPerSecond ?? null];
  return Array.from({ length: Math.max(1, rights.length, logins.length) }, (_, i): Row => {
    const first = i === 0 ? null : '';
    return [
      i === 0 ? user.name : '',
      logins[i] ?? first,
      ...(rights[i] ?? [first, first, first]),
      ...(i === 0 ? use : ['', '']),
    ];
  });
}

function loginText({ id, type, certificate, endsInMs }: LoginDetails): string {
  const what = certificate === undefined ? type : `${type} ${certificate}`;
  if (endsInMs === undefined) return `${what} (id ${id})`;
  return `${what} (id ${id}, until ${dateText(new Date(Date.now() + endsInMs))})`;
}

export function addUserCommands(program: HoldfastCommand): void {
  const user = program
    .command('user')
    .description('manage users, their credentials and their roles');
  addAdd(user);
  user
    .command('remove <name>')
    .description("remove a user; the user's sessions end within their TTL")
    .examples('holdfast user remove ada')
    .clientAction(async ({ client, format }, name: string) => {
      await client.registry.access.removeUser(name);
      printResult(format, { user: name, change: 'removed' }, 'OK');
    });
  addLogins(user);
  addRoles(user);
  addLimit(user);
  addList(user);
}
