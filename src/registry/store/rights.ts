import { ByteWriter, crc32, prefixEnd, unreachable } from '../../base/index.ts';
import { writeRights } from '../schema/codec/rights.ts';
import { GUEST, NODE, ROOT } from '../schema/built-in-rights.ts';
import { NameIndex } from '../schema/name-lookup.ts';
import { FIRST_CLIENT_KEY } from '../schema/reserved-keys.ts';
import type {
  Login,
  RequiredPermission,
  RightsRecords,
  Role,
  User,
} from '../schema/rights-types.ts';
import type { ByteString, Revision, SessionId } from '../schema/basics.ts';
import { Access } from './role-access.ts';

export { GUEST, NODE, ROOT };

const INITIAL: RightsRecords = {
  at: 0 as Revision,
  lastId: NODE,
  secret: new Uint8Array(0),
  guest: [ROOT.id],
  roles: new Map(),
  users: new Map(),
  logins: new Map(),
  quotas: new Map(),
};

interface Size {
  readonly bytes: number;
  readonly crc: number;
}

/** The user of a login, with that user's permissions. */
interface Holder {
  readonly login: number;
  readonly user: number;
  readonly access: Access;
}

/** The user to whom an open session belongs; undefined if it is not open. */
type OwnerOf = (session: SessionId) => number | undefined;

/**
 * The permissions at one revision: each change creates a new object. Decisions depend only on the
 * replicated state, so all replicas agree.
 */
export class Rights {
  readonly records: RightsRecords;
  /** Whether access is open: anonymous clients have the role `root`, so nothing is denied. */
  readonly isOpen: boolean;
  readonly #ownerOf: OwnerOf;
  /** Each user's combined permissions by user id, cached on first use. */
  readonly #accesses: Map<number, Access>;
  /** The users by name. Like `#certificates` and `#known`, it is computed on first use. */
  #usersByName: NameIndex<User> | undefined;
  #certificates: NameIndex<Login> | undefined;
  #known: Size | undefined;
  /**
   * Caches the last login lookup: a command makes several checks, and usually has the same login as
   * the previous command.
   */
  #lastHolder: Holder | undefined = undefined;

  constructor(ownerOf: OwnerOf, records: RightsRecords = INITIAL, accesses?: Map<number, Access>) {
    this.records = records;
    this.isOpen = records.guest.includes(ROOT.id);
    this.#ownerOf = ownerOf;
    this.#accesses = accesses ?? new Map<number, Access>();
  }

  with(changes: Partial<RightsRecords>): Rights {
    const records = { ...this.records, ...changes };
    const { guest, roles, users } = this.records;
    const isSame = records.guest === guest && records.roles === roles && records.users === users;
    return new Rights(this.#ownerOf, records, isSame ? this.#accesses : undefined);
  }

  /** The revision of the last permission change; 0 before the first. */
  get at(): Revision {
    return this.records.at;
  }

  /** Whether a login has a permission. A login that has ended has none. */
  may(login: number, permission: RequiredPermission): boolean {
    if (this.isOpen || login === NODE) return true;
    const holder = this.#holderOf(login);
    if (holder === undefined) return false;
    const { user, access } = holder;
    switch (permission.type) {
      case 'names':
        return access.gap(permission) === undefined;
      case 'power':
        return access.powers.has(permission.power);
      case 'user':
        return permission.user === user || access.powers.has('admin');
      case 'session':
        return this.#isOwn(user, permission.session) || access.powers.has('operate');
      default:
        return unreachable(permission);
    }
  }

  /**
   * Whether a login may see a quota. Its usage reveals how many keys are under the prefix, so the
   * login must be allowed to read them all.
   */
  seesQuota(login: number, prefix: ByteString): boolean {
    const [start, end] = [prefix === '' ? FIRST_CLIENT_KEY : prefix, prefixEnd(prefix)];
    return this.may(login, { type: 'names', kind: 'keys', verb: 'read', start, end });
  }

  /**
   * A fast path of `may` for one client key, with authentication enabled. Puts and gets try this
   * first: building their lists of required permissions made puts a fifth slower in the state
   * machine, and gets a third.
   */
  mayUseKey(login: number, verb: 'read' | 'write', key: ByteString): boolean {
    return this.#holderOf(login)?.access.allowsKey(verb, key) === true;
  }

  /**
   * Whether the user owns the session. Also true if it is not open, so that the command itself
   * reports it as ended.
   */
  #isOwn(user: number, session: SessionId): boolean {
    const owner = this.#ownerOf(session);
    return owner === undefined || owner === user;
  }

  /** The id of the login's user; undefined if the login has ended. */
  userOf(login: number): number | undefined {
    return login <= NODE ? login : this.#holderOf(login)?.user;
  }

  #holderOf(login: number): Holder | undefined {
    if (this.#lastHolder?.login === login) return this.#lastHolder;
    const user = login <= NODE ? login : this.records.logins.get(login)?.user;
    if (user === undefined) return undefined;
    this.#lastHolder = { login, user, access: this.accessOf(user) };
    return this.#lastHolder;
  }

  /** A user's permissions, including those of the guest. */
  accessOf(user: number): Access {
    const known = this.#accesses.get(user);
    if (known !== undefined) return known;
    const { guest, users } = this.records;
    const own = user === NODE ? [ROOT.id] : (users.get(user)?.roles ?? []);
    const access = new Access([...new Set([...guest, ...own])].map((id) => this.role(id)!));
    this.#accesses.set(user, access);
    return access;
  }

  role(id: number): Role | undefined {
    return id === ROOT.id ? ROOT : this.records.roles.get(id);
  }

  /** Finds a user by name. It accepts both Unicode forms of a name, so `apply` must not use it. */
  userNamed(name: ByteString): User | undefined {
    this.#usersByName ??= new NameIndex(
      Array.from(this.records.users.values(), (one) => [one.name, one] as const),
    );
    return this.#usersByName.find(name);
  }

  /** A user's logins; none if there is no such user. */
  loginsOf(name: ByteString): readonly Login[] {
    const user = this.userNamed(name)?.id;
    return [...this.records.logins.values()].filter((login) => login.user === user);
  }

  /** The login of clients with a certificate that has this name, in either Unicode form. */
  certificateLogin(name: ByteString): Login | undefined {
    this.#certificates ??= certificatesOf(this.records.logins.values());
    return this.#certificates.find(name);
  }

  /**
   * Whether permissions can still be changed: guests or a login without expiry have `admin`.
   * Checked to prevent a permanent lockout.
   */
  get canChange(): boolean {
    const { guest, logins, users } = this.records;
    const isAdmin = (role: number): boolean => this.role(role)!.powers.includes('admin');
    if (guest.some(isAdmin)) return true;
    const unchecked = new Map(users);
    for (const { user, endsAt } of logins.values()) {
      if (endsAt !== 0) continue;
      if (unchecked.get(user)?.roles.some(isAdmin) === true) return true;
      unchecked.delete(user);
    }
    return false;
  }

  /** Equal permissions have equal digests, on all replicas. */
  get digest(): string {
    return `${this.at} ${this.#size.crc}`;
  }

  /** The size of all permissions in a snapshot. */
  get bytes(): number {
    return this.#size.bytes;
  }

  get #size(): Size {
    if (this.#known === undefined) {
      const writer = new ByteWriter();
      writeRights(writer, this.records);
      this.#known = { bytes: writer.length, crc: crc32(writer.finish()) };
    }
    return this.#known;
  }
}

function certificatesOf(logins: Iterable<Login>): NameIndex<Login> {
  const found = new Map<ByteString, Login>();
  for (const login of logins) {
    if (login.method.type === 'certificate') found.set(login.method.name, login);
  }
  return new NameIndex(found);
}
