/** The options by which every command logs in. */
import type { Command } from 'commander';
import { HoldfastError } from '../../base/index.ts';
import type { ConnectOptions, LoginOptions } from '../../client/index.ts';
import { usageError } from '../exit.ts';
import { readSecret } from './passwords.ts';
import { pathInVariable } from '../paths.ts';
import { encodingFault, type Secret } from './secret-text.ts';
import { checkNoPassword } from './user-names.ts';

interface LoginFlags {
  readonly user?: string;
  readonly passwordFile?: string;
  readonly userTokenFile?: string;
}

export function withLoginOptions<Program extends Command>(program: Program): Program {
  return program
    .option('--user <name>', 'log in as this user; or set HOLDFAST_USER')
    .option(
      '--password-file <file>',
      "file with the user's password, - for stdin; or set HOLDFAST_PASSWORD_FILE; otherwise " +
        'the command prompts for it',
    )
    .option(
      '--user-token-file <file>',
      'log in with the token in this file, created by `user token`; or set ' +
        'HOLDFAST_USER_TOKEN_FILE',
    );
}

/**
 * Returns the credentials for a command: reads the token or password from its file, or prompts for
 * the password. With `--user` or `--user-token-file`, the variables of both options are ignored.
 */
export async function readLogin(command: Command, target: ConnectOptions): Promise<LoginOptions> {
  const flags = command.optsWithGlobals<LoginFlags>();
  if (flags.user !== undefined && flags.userTokenFile !== undefined) {
    throw usageError('--user and --user-token-file are two ways to log in: give one of them');
  }
  const isGiven = flags.user !== undefined || flags.userTokenFile !== undefined;
  const { user, userTokenFile } = isGiven ? flags : fromEnvironment();
  if (userTokenFile !== undefined) return { token: (await readSecret(userTokenFile)).text };
  if (user === undefined) {
    if (flags.passwordFile === undefined) return {};
    throw usageError('--password-file requires --user');
  }
  const file = flags.passwordFile ?? pathInVariable('HOLDFAST_PASSWORD_FILE');
  if (file === undefined) checkNoPassword(user, '--password-file');
  const secret = await readSecret(file, user);
  return { user, password: await storedForm(secret, { ...target, user }) };
}

/**
 * Returns the password to log in with. Release 0.3.0 stored some passwords wrongly decoded, and
 * these must keep working. If the input could be affected, trial logins find the decoding that the
 * cluster has stored.
 */
async function storedForm(secret: Secret, target: ConnectOptions): Promise<string> {
  const { text, undecoded, origin } = secret;
  const fault = encodingFault(secret);
  if (fault === undefined && undecoded === text) return text;
  let rejection = '';
  for (const password of new Set([text, undecoded])) {
    const error = await loginError({ ...target, password });
    if (error === undefined) {
      if (password !== text || fault !== undefined) warnOfMisreading(origin);
      return password;
    }
    // Leave other errors, such as an unreachable cluster, for the command's own connection to
    // report.
    if (error.code !== 'not-logged-in') return text;
    rejection = error.message;
  }
  throw new HoldfastError(
    'not-logged-in',
    fault === undefined ? rejection : `${fault}; ${rejection}`,
  );
}

async function loginError(options: ConnectOptions): Promise<HoldfastError | undefined> {
  const { connect } = await import('../../client/index.ts');
  try {
    await (await connect({ ...options, exactlyOnce: false })).close();
    return undefined;
  } catch (error) {
    if (error instanceof HoldfastError) return error;
    throw error;
  }
}

function warnOfMisreading(origin: string): void {
  const rule = 'works, but the cluster has it with a byte order mark or in a wrong encoding';
  const remedy = 'set it again with `holdfast user password`';
  process.stderr.write(`warning: the password ${origin} ${rule}: ${remedy}\n`);
}

/**
 * Reads the login options from variables. An empty variable counts as unset. The trailing CR that a
 * Windows env file leaves is removed.
 */
function fromEnvironment(): LoginFlags {
  const userTokenFile = pathInVariable('HOLDFAST_USER_TOKEN_FILE');
  if (userTokenFile !== undefined) return { userTokenFile };
  const user = (process.env['HOLDFAST_USER'] ?? '').replace(/\r$/, '');
  return user === '' ? {} : { user };
}
