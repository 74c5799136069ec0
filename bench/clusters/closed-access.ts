import { connect } from '../../src/client/index.ts';
import { KEY_PREFIX, type Login } from '../load/load-spec.ts';

/** Adds a user who may read and write the keys of the loads only, and takes all from guests. */
export async function closeAccess(endpoints: readonly string[], login: Login): Promise<void> {
  const { user, password } = login;
  const client = await connect({ endpoints });
  try {
    const { access } = client.registry;
    await access.addUser('admin', { password, roles: ['root'] });
    await access.addRole(user);
    await access.grant(user, { to: ['read', 'write'], prefix: KEY_PREFIX });
    await access.addUser(user, { password, roles: [user] });
    await access.close();
  } finally {
    await client.close();
  }
}
