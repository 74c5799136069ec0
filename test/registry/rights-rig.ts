/** A registry at the newest level, with short helpers for changing permissions. */
import type {
  CommandHeader,
  Grant,
  Login,
  LoginMethod,
  ClusterPermission,
  RegistryCommand,
  RegistryResult,
  Revision,
  Rights,
  Role,
  User,
} from '../../src/registry/index.ts';
import { resultOf, Rig } from './rig.ts';

const AT_ANY = 0 as Revision;
export const ROOT_ROLE = 1;
/** The login of nodes. */
const NODE = 1;

export function keys(verbs: Grant['verbs'], start: string, end?: string): Grant {
  return { kind: 'keys', verbs, start, end };
}

export class RightsRig extends Rig {
  constructor() {
    super();
    this.raise();
  }

  get rights(): Rights {
    return this.machine.view.rights;
  }

  /** Commands are a node's, unless the header names another login. */
  override do(command: RegistryCommand, header: Partial<CommandHeader> = {}): RegistryResult {
    return super.do(command, { login: NODE, ...header });
  }

  putRole(role: Partial<Role>, at: number = AT_ANY): RegistryResult {
    const whole = { id: 0, name: 'r', powers: [], auditsReads: false, grants: [], ...role };
    return this.do({ type: 'putRole', at: at as Revision, role: whole });
  }

  putUser(user: Partial<User>, at: number = AT_ANY): RegistryResult {
    const whole = { id: 0, name: 'u', roles: [], maxSessions: 0, writesPerSecond: 0, ...user };
    return this.do({ type: 'putUser', at: at as Revision, user: whole });
  }

  putLogin(login: Partial<Login>, at: number = AT_ANY): RegistryResult {
    const method: LoginMethod = { type: 'certificate', name: `cn ${login.user}` };
    return this.do({
      type: 'putLogin',
      at: at as Revision,
      login: { id: 0, user: 0, endsAt: 0, method, ...login },
    });
  }

  guests(...roles: readonly number[]): RegistryResult {
    return this.do({ type: 'setGuest', at: AT_ANY, roles, secret: new Uint8Array(0) });
  }

  quota(prefix: string, maxKeys: number, maxBytes = 0): RegistryResult {
    return this.do({ type: 'putQuota', at: AT_ANY, quota: { prefix, maxKeys, maxBytes } });
  }

  /** Makes a user with one role, and returns the login. */
  userWith(
    name: string,
    grants: readonly Grant[],
    powers: readonly ClusterPermission[] = [],
  ): number {
    const role = idOf(this.putRole({ name, grants, powers }));
    return this.userIn(name, role);
  }

  userIn(name: string, ...roles: readonly number[]): number {
    const user = idOf(this.putUser({ name, roles }));
    return idOf(this.putLogin({ user }));
  }

  /** Creates an admin, revokes all roles from guests, and returns the admin's login. */
  closed(): number {
    const admin = this.userIn('admin', ROOT_ROLE);
    resultOf(this.guests(), 'rights');
    return admin;
  }
}

export function idOf(result: RegistryResult): number {
  return resultOf(result, 'rights').id;
}
