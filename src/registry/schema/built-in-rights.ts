import type { Role } from './rights-types.ts';

/** The login and the user id of anonymous clients. */
export const GUEST = 0;
/** The login and the user id of nodes, and of the programs that embed them. */
export const NODE = 1;
/** A certificate login whose name begins with this matches common names only. */
export const COMMON_NAME_PREFIX = 'CN=';
/** The role that has all permissions. It is built in and never changes. */
export const ROOT: Role = {
  id: 1,
  name: 'root',
  powers: ['sessions', 'operate', 'backup', 'admin'],
  auditsReads: false,
  grants: (['keys', 'maps', 'tables', 'machines'] as const).map((kind) => {
    return { kind, verbs: ['read', 'write', 'lock'], start: '', end: undefined };
  }),
};
