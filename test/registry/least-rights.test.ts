/** A command or query passes with exactly its required permissions, and fails with one less. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import {
  decodeQueryResponse,
  encodeQuery,
  type Grant,
  type ClusterPermission,
  type QueryResponse,
  type RegistryCommand,
  type RegistryQuery,
  type RegistryResult,
  type Revision,
} from '../../src/registry/index.ts';
import type { RequiredPermission } from '../../src/registry/schema/rights-types.ts';
import type { Requirements } from '../../src/registry/authorization/permissions.ts';
import { permissionsForCommand } from '../../src/registry/authorization/command-permissions.ts';
import { permissionsForQuery } from '../../src/registry/authorization/query-permissions.ts';
import { COMMANDS, LEASE, NOW, QUERIES, SESSION, TOKEN, USER } from './permission-tables.ts';
import { idOf, RightsRig } from './rights-rig.ts';
import { NONE, resultOf } from './rig.ts';

/** Nodes reject these from clients, so `apply` executes them only for the leader. */
const LEADERS: readonly string[] = [
  'expireSessions',
  'claimSessions',
  'tick',
  'setLimits',
  'setMemoryLimit',
  'setMachines',
  'planSchedules',
  'checkMachines',
  'migrateMachine',
  'joined',
];
const ANY = 0 as Revision;

/** A registry with authentication enabled, in the state that `NOW` describes. */
class Closed extends RightsRig {
  readonly #role: number;
  /** Has opened `SESSION`. */
  readonly #owner: number;
  /** Belongs to another user with the same role. */
  readonly #outsider: number;

  constructor() {
    super();
    this.#role = idOf(this.putRole({ name: 'r' }));
    while (this.index < USER - 1) this.tick();
    const user = idOf(this.putUser({ name: 'owner', roles: [this.#role] }));
    assert.equal(user, USER);
    this.#owner = idOf(this.putLogin({ user }));
    this.#outsider = this.userIn('stranger', this.#role);
    while (this.index < SESSION - 1) this.tick();
    const asked = { ttlMs: 600_000, label: '', metadata: NONE, trapExits: true } as const;
    const opened = this.do({ type: 'openLease', lease: LEASE, ...asked }, { login: this.#owner });
    assert.equal(resultOf(opened, 'session').session, SESSION);
    while (this.machine.view.revision < TOKEN - 1) this.put('a', '1');
    assert.equal(this.token('job', SESSION), TOKEN);
    const map = { map: 'm', created: ANY, persist: true, prune: false } as const;
    resultOf(this.do({ type: 'openMap', ...map }, { session: SESSION }), 'map');
    resultOf(this.do({ type: 'openTable', table: 't', linked: false }), 'table');
    this.closed();
  }

  /** Gives both users exactly these permissions, and returns the login that meets the rest. */
  allow(required: readonly RequiredPermission[]): number {
    const grants: Grant[] = [];
    const powers: ClusterPermission[] = [];
    for (const permission of required) {
      if (permission.type === 'power') powers.push(permission.power);
      if (permission.type !== 'names') continue;
      const { kind, verb, start, end } = permission;
      assert.ok(kind !== 'queues');
      grants.push({ kind, verbs: [verb], start, end });
    }
    idOf(this.putRole({ id: this.#role, name: 'r', powers, grants }));
    const isOwner = required.some(({ type }) => type === 'session' || type === 'user');
    return isOwner ? this.#owner : this.#outsider;
  }
}

/** Every minimal set of permissions that meets the requirements. */
function choicesOf(requirements: Requirements): readonly (readonly RequiredPermission[])[] {
  let choices: readonly (readonly RequiredPermission[])[] = [[]];
  for (const one of requirements) {
    const anyOf = one.type === 'either' ? one.anyOf : [one];
    choices = choices.flatMap((before) => anyOf.map((permission) => [...before, permission]));
  }
  return choices.filter((required) =>
    required.every(
      (one) =>
        !meets(
          requirements,
          required.filter((other) => other !== one),
        ),
    ),
  );
}

function meets(requirements: Requirements, required: readonly RequiredPermission[]): boolean {
  return requirements.every((one) => {
    const anyOf = one.type === 'either' ? one.anyOf : [one];
    return anyOf.some((permission) =>
      required.some((other) => isDeepStrictEqual(permission, other)),
    );
  });
}

function isDenied(result: RegistryResult | QueryResponse): boolean {
  return result.type === 'error' && result.code === 'denied';
}

function checkLeast(
  what: string,
  requirements: Requirements,
  ask: (rig: Closed, login: number) => RegistryResult | QueryResponse,
): void {
  for (const required of choicesOf(requirements)) {
    const rig = new Closed();
    for (const missing of required) {
      const login = rig.allow(required.filter((permission) => permission !== missing));
      const before = rig.snapshot();
      assert.ok(isDenied(ask(rig, login)), `${what} without ${JSON.stringify(missing)}`);
      assert.ok(rig.snapshot().equals(before), `${what} changed something`);
    }
    const result = ask(rig, rig.allow(required));
    assert.ok(!isDenied(result), `${what}: ${JSON.stringify(result)}`);
  }
}

test('[SM-149] a command passes with exactly its rights, and changes nothing with one less', () => {
  const lines: readonly (readonly [RegistryCommand, ...string[]])[] =
    Object.values(COMMANDS).flat();
  for (const [command] of lines) {
    if (LEADERS.includes(command.type)) continue;
    checkLeast(JSON.stringify(command), permissionsForCommand(command, NOW), (rig, login) =>
      rig.do(command, { login }),
    );
  }
});

test('[SM-149] a query passes with exactly its rights, and with no less', () => {
  const lines: readonly (readonly [RegistryQuery, ...string[]])[] = Object.values(QUERIES).flat();
  for (const [query] of lines) {
    checkLeast(JSON.stringify(query), permissionsForQuery(query, NOW), (rig, login) =>
      decodeQueryResponse(rig.machine.query(encodeQuery(query), login)),
    );
  }
});
