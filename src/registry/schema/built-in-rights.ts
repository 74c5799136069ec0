import type { Role } from './rights-types.ts';

/** The login of those who have not logged in, and the id of their user. */
export const GUEST = 0;
/** The login of nodes and of programs around embedded nodes, and the id of their user. */
export const NODE = 1;
/** A certificate login whose name begins with this matches common names only. */
export const COMMON_NAME_PREFIX = 'CN=';
/** The role that has all rights. It is built in and never changes. */
export const ROOT: Role = {
  id: 1,
  name: 'root',
  powers: ['sessions', 'operate', 'backup', 'admin'],
  auditsReads: false,
  grants: (['keys', 'maps', 'tables', 'machines'] as const).map((kind) => {
    return { kind, verbs: ['read', 'write', 'lock'], start: '', end: undefined };
  }),
};
