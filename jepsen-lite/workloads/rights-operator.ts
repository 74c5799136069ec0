/**
 * An operator who grants and revokes permissions. It sends raw registry commands, because their
 * results include the revision of the change.
 */
import { HoldfastError } from '../../src/base/index.ts';
import type {
  Grant,
  RightsResponse,
  RightsCommand,
  RightsRecords,
  RightsResult,
  Role,
  User,
} from '../../src/registry/index.ts';
import { pick } from './random-choice.ts';
import {
  AREAS,
  firstMissing,
  grantOn,
  loginsIn,
  rightsIn,
  roleOf,
  tokenOf,
  tokenMethodOf,
  userOf,
  USERS,
} from './rights-setup.ts';
import { SingleNode } from './single-nodes.ts';
import type { LoginContext, TokenLogin } from './workload.ts';

const AGAIN_AFTER_MS = 20;
const ALL_RIGHTS = { type: 'rights', all: true } as const;
const VERBS: readonly Grant['verbs'][] = [
  [],
  ['read'],
  ['lock'],
  ['write'],
  ['read', 'write'],
  ['read', 'write'],
  ['read', 'lock'],
];

export class RightsOperator {
  readonly #context: LoginContext;
  /** The node that served the last read. A new one is drawn once it fails. */
  #serving: string | undefined = undefined;

  constructor(context: LoginContext) {
    this.#context = context;
  }

  /**
   * Creates the users and closes access, unless already done. Returns the logins by user; undefined
   * if something is still missing.
   */
  async prepare(): Promise<ReadonlyMap<string, TokenLogin> | undefined> {
    const { hasPrograms } = this.#context.connections;
    const records = await this.#read();
    const missing = records && firstMissing(records, !hasPrograms);
    if (records !== undefined && missing === undefined) return loginsIn(records);
    if (records !== undefined && missing !== undefined) {
      const code = await failureOf(this.#send({ ...missing, at: records.at }));
      if (code === undefined) return undefined;
      // The cluster level is too low for this command. On real processes it is raised here; a
      // simulation raises it as a fault.
      if (code === 'invalid-command' && !hasPrograms) {
        const raise = { type: 'member', change: { type: 'raiseLevel' } } as const;
        await this.#context.invoke('raise-level', {}, () => this.#node().call(raise));
      }
    }
    await this.#context.pause(AGAIN_AFTER_MS);
    return undefined;
  }

  /** Creates a token for the first user, which expires after `lifetimeMs`. */
  async createToken(lifetimeMs: number): Promise<TokenLogin | undefined> {
    const [name] = USERS;
    return await this.#context.invoke(
      'create-token',
      { value: { lifetimeMs } },
      async () => {
        const { rights, time } = await this.#allRights();
        const { id: user } = userOf(rights, name)!;
        const login = { id: 0, user, endsAt: time + lifetimeMs, method: tokenMethodOf(name) };
        return tokenOf(name, (await this.#send({ type: 'putLogin', at: rights.at, login })).id);
      },
      ({ id }) => ({ output: { token: id } }),
    );
  }

  /** Restores a backup, if the harness can. Resolves to the node of the new cluster. */
  async restore(): Promise<string | undefined> {
    const { connections } = this.#context;
    const records = connections.restore && (await this.#read());
    if (records === undefined) return undefined;
    const restored = await this.#context.invoke(
      'restore',
      { value: rightsIn(records) },
      async () => {
        const node = await connections.restore!();
        return { node, ...(await this.#allRights(node)) };
      },
      ({ rights }) => ({ output: rightsIn(rights) }),
    );
    return restored?.node;
  }

  /** Replaces one user's permissions, by editing the role or by granting or revoking the role. */
  async change(): Promise<void> {
    const records = await this.#read();
    if (records === undefined) return;
    const name = pick(this.#context, USERS);
    const role = roleOf(records, name)!;
    const user = userOf(records, name)!;
    const isOfUser = user.roles.length === 0 || this.#context.random() < 0.3;
    if (isOfUser) {
      const roles = user.roles.length === 0 ? [role.id] : [];
      await this.#change(records, { type: 'putUser', user: { ...user, roles } });
    } else {
      await this.#change(records, { type: 'putRole', role: { ...role, grants: this.#grants() } });
    }
  }

  /** Grants one user all permissions, or revokes them. */
  async set(name: string, hasRights: boolean): Promise<void> {
    const records = await this.#read();
    if (records === undefined) return;
    const role = roleOf(records, name)!;
    const grants = hasRights ? AREAS.map((start) => grantOn(start, ['read', 'write'])) : [];
    await this.#change(records, { type: 'putRole', role: { ...role, grants } });
    const user = userOf(records, name)!;
    const changed = hasRights && user.roles.length === 0 ? await this.#read() : undefined;
    if (changed === undefined) return;
    await this.#change(changed, { type: 'putUser', user: { ...user, roles: [role.id] } });
  }

  #grants(): readonly Grant[] {
    return AREAS.map((start) => grantOn(start, pick(this.#context, VERBS))).filter(
      ({ verbs }) => verbs.length > 0,
    );
  }

  async #change(
    records: RightsRecords,
    change: { type: 'putRole'; role: Role } | { type: 'putUser'; user: User },
  ): Promise<void> {
    const { at } = records;
    const next =
      change.type === 'putRole'
        ? { ...records, roles: new Map(records.roles).set(change.role.id, change.role) }
        : { ...records, users: new Map(records.users).set(change.user.id, change.user) };
    await this.#context.invoke(
      'change-rights',
      { value: { at, rights: rightsIn(next) } },
      () => this.#send({ ...change, at }),
      ({ revision }) => ({ output: null, revision }),
    );
  }

  async #read(): Promise<RightsRecords | undefined> {
    this.#serving ??= pick(this.#context, this.#context.connections.ids);
    const result = await this.#context.invoke(
      'read-rights',
      {},
      () => this.#allRights(),
      ({ rights }) => ({ output: rightsIn(rights), revision: rights.at }),
    );
    if (result === undefined) this.#serving = undefined;
    return result?.rights;
  }

  #allRights(node?: string): Promise<RightsResponse> {
    return this.#node(node).query('rights', ALL_RIGHTS, 'linearizable');
  }

  #send(command: RightsCommand): Promise<RightsResult> {
    return this.#node().propose('rights', command);
  }

  #node(node: string | undefined = this.#serving): SingleNode {
    const { connections } = this.#context;
    const id = node ?? pick(this.#context, connections.ids);
    return new SingleNode(connections, id, connections.hasPrograms ? 'program' : 'guest');
  }
}

/** Resolves to the code with which a call failed; undefined if it succeeded. */
async function failureOf(call: Promise<unknown>): Promise<string | undefined> {
  try {
    await call;
    return undefined;
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    return error.code;
  }
}
