/** A service whose guests have no rights. */
import assert from 'node:assert/strict';
import { NEWEST_LEVEL } from '../../../src/base/index.ts';
import {
  decodeResult,
  NODE,
  withLogin,
  type Grant,
  type ClusterPermission,
  type Revision,
  type RightsCommand,
  type User,
} from '../../../src/registry/index.ts';
import { encoded } from './registry.ts';
import { TestChannel, TestService, type ServiceSetup } from './service.ts';

export const ROOT_ROLE = 1;
const ANY = 0 as Revision;

type UserLimits = Partial<Pick<User, 'maxSessions' | 'writesPerSecond'>>;

export class ClosedService extends TestService {
  readonly #roles = new Map<string, number>();

  constructor(setup: ServiceSetup = {}) {
    super(setup);
    this.node.registry.levelRaised(NEWEST_LEVEL, { index: 0, term: 1, time: 0 });
    this.user('admin', [ROOT_ROLE]);
    this.change({ type: 'setGuest', at: ANY, roles: [], secret: new Uint8Array(0) });
    // The service learns of the level, which ends the watches of lock queues.
    this.node.turn();
  }

  /** Writes as a node, without notifying the service. */
  write(command: Uint8Array): Uint8Array {
    return this.node.apply(withLogin(NODE, command));
  }

  /** Changes rights without notifying the service, and returns the id of the record. */
  change(command: RightsCommand): number {
    const result = decodeResult(this.write(encoded(command)));
    assert.equal(result.type, 'rights', JSON.stringify(result));
    return result.type === 'rights' ? result.id : 0;
  }

  /** Makes a user and returns its login. */
  user(name: string, roles: readonly number[], limits: UserLimits = {}): number {
    const record = { id: 0, name, roles, maxSessions: 0, writesPerSecond: 0, ...limits };
    const user = this.change({ type: 'putUser', at: ANY, user: record });
    const method = { type: 'certificate', name } as const;
    return this.change({ type: 'putLogin', at: ANY, login: { id: 0, user, endsAt: 0, method } });
  }

  /** Gives the role of this name these rights, and no others. */
  role(name: string, grants: readonly Grant[], powers: readonly ClusterPermission[] = []): number {
    const id = this.#roles.get(name) ?? 0;
    const role = { id, name, powers, auditsReads: false, grants };
    const made = this.change({ type: 'putRole', at: ANY, role });
    this.#roles.set(name, made);
    return made;
  }

  /** Opens a channel for a user with one role, which has the same name. */
  client(
    name: string,
    grants: readonly Grant[],
    powers: readonly ClusterPermission[] = [],
  ): TestChannel {
    return new TestChannel(this.service, this.user(name, [this.role(name, grants, powers)]));
  }
}

export function toRead(start: string, end: string | undefined): Grant {
  return { kind: 'keys', verbs: ['read'], start, end };
}
