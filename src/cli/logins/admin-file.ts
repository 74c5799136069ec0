/** `serve --admin-file`: restores access for an admin who has lost all other credentials. */
import { statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { composed, HoldfastError, messageOf } from '../../base/index.ts';
import type { HoldfastNode } from '../../index.ts';
import { usageError } from '../exit.ts';
import { newPasswordOf } from './secret-text.ts';
import { readText } from '../streams/text-file.ts';
import { checkNewName } from './user-names.ts';

export interface Admin {
  readonly name: string;
  readonly password: string;
}

/** The mode bits for group and others. */
const OTHERS = 0o077;
const PAUSE_MS = 1_000;
const ROOT = 'root';

/**
 * Reads the user name and the password from the two lines of an admin file.
 * @throws ExitError if the group or other users have access to the file, or if it has another form
 */
export async function readAdmin(file: string): Promise<Admin> {
  const text = await readText(file, 'admin file');
  // Skipped on Windows, where Node.js does not report a file's real permissions.
  if (process.platform !== 'win32' && (statSync(file).mode & OTHERS) !== 0) {
    throw usageError(
      `other users can access the admin file '${file}': run \`chmod 600\` on it first`,
    );
  }
  const [name = '', password = '', ...more] = text.split(/\r\n?|\n/);
  if (name === '' || password === '' || more.some((line) => line !== '')) {
    throw usageError(`the admin file '${file}' must have two lines: a user name, and a password`);
  }
  checkNewName('user', name);
  return { name, password: newPasswordOf({ text: password, origin: `in '${file}'` }) };
}

/**
 * Gives the admin user all permissions and the file's password, and retries until the cluster
 * accepts writes. This needs no login, since the operator who starts a node could also read its
 * data.
 */
export async function restoreAdmin(node: HoldfastNode, admin: Admin): Promise<void> {
  let reason = '';
  for (;;) {
    try {
      await makeAdmin(node, admin);
      const remedy = 'stop using --admin-file, and remove the file';
      node.log(
        'warn',
        `user ${admin.name} was given all permissions and the password in --admin-file: ${remedy}`,
      );
      return;
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      // Stop retrying: `closed` means that the node has stopped.
      if (error.code === 'closed') return;
      if (error.message !== reason)
        node.log('warn', `--admin-file cannot be applied yet; retrying: ${messageOf(error)}`);
      reason = error.message;
    }
    await sleep(PAUSE_MS, undefined, { ref: false });
  }
}

async function makeAdmin(node: HoldfastNode, { name, password }: Admin): Promise<void> {
  const { access } = node.registry;
  const exists = (await access.users()).some((one) => composed(one.name) === composed(name));
  if (!exists) {
    await access.addUser(name, { password, roles: [ROOT] });
    return;
  }
  await access.grantRole(name, ROOT);
  await access.setPassword(name, password);
}
