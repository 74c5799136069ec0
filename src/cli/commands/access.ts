/** The commands auth and whoami: whether clients have to log in, and this client's identity. */
import type { Identity, Registry, SessionDetails } from '../../client/index.ts';
import { nodeStatuses } from '../status/cluster-status.ts';
import type { ClientContext, HoldfastCommand } from '../context.ts';
import { rejected } from '../exit.ts';
import { printJson, printLine, printResult, printText, table } from '../output.ts';
import { agrees } from '../logins/passwords.ts';
import { ANONYMOUS_LABEL, rightRows } from '../logins/right-text.ts';

const NO_CERTIFICATES =
  'nodes do not authenticate each other: anyone who reaches their ports can act as a node';

/**
 * Returns a warning if an untrusted client could pose as a node; undefined if certificates identify
 * the nodes.
 */
async function nodeWarning({ target }: ClientContext): Promise<string | undefined> {
  const found = await nodeStatuses(target);
  const statuses = found.flatMap(({ status }) => status ?? []);
  if (statuses.some(({ plainNodes }) => plainNodes === true)) return NO_CERTIFICATES;
  return statuses.find(({ open }) => open !== undefined)?.open;
}

function warn(text: string): void {
  process.stderr.write(`warning: ${text}; see docs/operators/how-to/tls.md\n`);
}

/**
 * Throws unless the caller is logged in as an admin. While access is open, the cluster would let
 * any client close it, even a client that is locked out afterwards.
 */
function checkAuthenticated({ user, login, roles }: Identity): void {
  const isAdmin = roles.some(({ powers }) => powers.includes('admin'));
  if (isAdmin) return;
  const make = '`holdfast user add ops --role root` creates one';
  if (login === 'guest') {
    throw rejected(
      'denied',
      `log in as an admin to enable authentication: add --user NAME; ${make}`,
    );
  }
  const remedy = `\`holdfast user grant ${user} root\`, or log in as another user`;
  throw rejected('denied', `user ${user} is not an admin, and would be locked out: ${remedy}`);
}

/** The open sessions of clients that have not logged in. */
async function guestSessions(registry: Registry): Promise<readonly SessionDetails[]> {
  const sessions = await registry.sessions();
  const owners = await registry.access.ownersOf(sessions.map(({ id }) => id));
  return sessions.filter((_, i) => owners[i]?.isGuest);
}

function showSessions(sessions: readonly SessionDetails[]): void {
  const rows = sessions.map(({ id, client, label, keys }) => {
    return [id, client?.name, client?.host, client?.pid || undefined, label, keys];
  });
  const intro = 'These clients have not logged in, and lose sessions, locks and ephemeral keys:';
  const lines = table(['id', 'client', 'host', 'pid', 'label', 'keys'], rows);
  process.stderr.write(`${intro}\n${lines}\n`);
}

interface EnableFlags {
  readonly yes?: boolean;
  readonly guestRole?: readonly string[];
}

async function enable(context: ClientContext, { yes, guestRole }: EnableFlags): Promise<void> {
  const { client, format } = context;
  const { access } = client.registry;
  checkAuthenticated(await access.whoami());
  const warning = await nodeWarning(context);
  if (warning !== undefined) warn(warning);
  const { isOpen } = await access.status();
  const sessions = isOpen ? await guestSessions(client.registry) : [];
  if (sessions.length > 0) {
    showSessions(sessions);
    if (yes !== true && !(await agrees('Enable authentication? [y/N] '))) {
      throw rejected(
        'aborted',
        'authentication stays disabled; pass --yes to skip the confirmation',
      );
    }
  }
  const guestRoles = guestRole ?? [];
  await access.enableAuth({ guestRoles });
  const ended = sessions.map(({ id }) => id);
  printResult(format, { isOpen: false, guestRoles, sessions: ended }, 'OK');
}

function addEnable(parent: HoldfastCommand): void {
  parent
    .command('enable')
    .description('require clients to log in; you must be logged in as an admin')
    .option('--yes', 'do not ask for confirmation before ending the sessions of anonymous clients')
    .option('--guest-role <role...>', 'roles that anonymous clients keep')
    .notes(`
Clients that have not logged in get an error on their next call, which explains how to log in. Their
sessions end within their TTL. Have them log in first, which works with authentication disabled.
Several nodes need certificates first (--tls-ca), since any process could join them otherwise.`)
    .examples('holdfast auth enable --user ops', 'holdfast auth enable --guest-role reader')
    .clientAction(enable);
}

function addStatus(parent: HoldfastCommand): void {
  parent
    .command('status')
    .description('show whether clients have to log in')
    .examples('holdfast auth status')
    .clientAction(async (context) => {
      const { isOpen, guestRoles } = await context.client.registry.access.status();
      const warning = (await nodeWarning(context)) ?? null;
      if (context.format === 'json') return printJson({ isOpen, guestRoles, warning });
      const left =
        guestRoles.length === 0 ? 'nothing' : `what these roles permit: ${guestRoles.join(', ')}`;
      printLine(
        isOpen
          ? 'authentication is disabled: every client has all permissions'
          : `authentication is enabled: anonymous clients may do ${left}`,
      );
      if (warning !== null) warn(warning);
    });
}

const LOGIN_METHODS: Readonly<Record<Identity['login'], string>> = {
  guest: 'not logged in',
  node: 'a node of the cluster, by its certificate',
  password: 'logged in with a password',
  token: 'logged in with a token',
  certificate: 'logged in with a certificate',
};

function addWhoami(program: HoldfastCommand): void {
  program
    .command('whoami')
    .description('show the user that you are logged in as, and your permissions')
    .examples('holdfast whoami --user ada')
    .clientAction(async ({ client, format }) => {
      const identity = await client.registry.access.whoami();
      if (format === 'json') return printJson(identity);
      const { user, login, roles, guestRoles } = identity;
      printLine(user === undefined ? LOGIN_METHODS[login] : `${user}, ${LOGIN_METHODS[login]}`);
      const rows = [
        ...roles.flatMap((role) => rightRows(role).map((row) => [role.name, ...row])),
        ...guestRoles.flatMap((role) => {
          return rightRows(role).map((row) => [`${role.name} ${ANONYMOUS_LABEL}`, ...row]);
        }),
      ];
      if (rows.length === 0) printLine('you have no permissions');
      else printText(table(['role', 'may', 'on'], rows));
    });
}

function addDisable(parent: HoldfastCommand): void {
  parent
    .command('disable')
    .description('give every client all permissions again, even without logging in')
    .examples('holdfast auth disable')
    .clientAction(async ({ client, format }) => {
      await client.registry.access.disableAuth();
      printResult(format, { isOpen: true }, 'OK');
    });
}

export function addAccessCommands(program: HoldfastCommand): void {
  const auth = program.command('auth').description('enable or disable authentication');
  addEnable(auth);
  addDisable(auth);
  addStatus(auth);
  addWhoami(program);
}
