/** fast-check generators of roles, users and logins. Few names and ids, so that they collide. */
import * as fc from 'fast-check';
import type {
  Grant,
  LoginMethod,
  ClusterPermission,
  RightsCommand,
  Revision,
  Verb,
} from '../../src/registry/index.ts';

export const NAMES: readonly string[] = ['', 'a', 'a\0', 'ab', 'b', 'b\0', 'c', 'd'];

const id = fc.oneof({ weight: 2, arbitrary: fc.constant(0) }, fc.integer({ min: 1, max: 20 }));
const at = fc
  .oneof({ weight: 5, arbitrary: fc.constant(0) }, fc.integer({ min: 1, max: 20 }))
  .map((revision) => revision as Revision);
const name = fc.constantFrom('a', 'b', 'root', '', 'with\0zero');
const ids = fc.uniqueArray(fc.integer({ min: 1, max: 12 }), { maxLength: 3 });
const bytes = fc.uint8Array({ maxLength: 3 });
const hash = fc.uint8Array({ minLength: 32, maxLength: 32 });
const verifier = { stored: hash, server: hash };

export const anyGrant: fc.Arbitrary<Grant> = fc.record({
  kind: fc.constantFrom('keys', 'maps', 'tables', 'machines'),
  verbs: fc.subarray<Verb>(['read', 'write', 'lock']),
  start: fc.constantFrom(...NAMES),
  end: fc.constantFrom(undefined, ...NAMES),
});

const method: fc.Arbitrary<LoginMethod> = fc.oneof(
  fc.record({ type: fc.constant('certificate' as const), name }),
  fc.record({ type: fc.constant('token' as const), ...verifier }),
  fc.record({
    type: fc.constant('password' as const),
    salt: bytes,
    log2N: fc.integer({ min: 1, max: 18 }),
    blockSize: fc.constant(8),
    parallelism: fc.constant(1),
    ...verifier,
  }),
);

export const anyRightsCommand: fc.Arbitrary<RightsCommand> = fc.oneof(
  fc.record({
    type: fc.constant('putRole' as const),
    at,
    role: fc.record({
      id,
      name,
      powers: fc.subarray<ClusterPermission>(['sessions', 'operate', 'backup', 'admin']),
      auditsReads: fc.boolean(),
      grants: fc.array(anyGrant, { maxLength: 3 }),
    }),
  }),
  fc.record({
    type: fc.constant('putUser' as const),
    at,
    user: fc.record({ id, name, roles: ids, maxSessions: id, writesPerSecond: id }),
  }),
  fc.record({
    type: fc.constant('putLogin' as const),
    at,
    login: fc.record({ id, user: id, endsAt: id, method }),
  }),
  fc.record({ type: fc.constantFrom('dropRole', 'dropUser', 'dropLogin'), at, id }),
  fc.record({ type: fc.constant('setGuest' as const), at, roles: ids, secret: bytes }),
  fc.record({
    type: fc.constant('putQuota' as const),
    at,
    quota: fc.record({
      prefix: fc.constantFrom('', 'a', 'a/', 'a/b', 'b', 'j', '\0'),
      maxKeys: fc.nat({ max: 3 }),
      maxBytes: fc.constantFrom(0, 0, 10, 70, 130),
    }),
  }),
);
