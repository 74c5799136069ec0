/** Constants that both ends of a client connection rely on without negotiating them. */
import { MIB } from '../base/index.ts';

/** The longest timeout of a request, in ms: one day. Longer ones are reduced to it. */
export const MAX_REQUEST_TIMEOUT_MS = 86_400_000;

/** The longest `durationMs` of a `Diagnostic`. */
export const MAX_DIAGNOSTIC_MS = 60_000;

/** Bytes of watch events that a server sends before it waits for `watchCredit`. */
export const WATCH_WINDOW_BYTES: number = MIB;

/**
 * The longest frame between a client and a node. It exceeds the default limit on what one
 * transaction may read.
 */
export const MAX_FRAME_BYTES: number = 32 * MIB;
/** The longest frame of watch events. */
export const MAX_EVENTS_FRAME_BYTES: number = 16 * MIB;

/**
 * Maximum number of bytes that a request's own fields add to the command or query that it carries.
 */
export const REQUEST_OVERHEAD_BYTES = 64;

/** Maximum size of a request that carries no command or query. Valid ones are far shorter. */
export const MAX_PLAIN_REQUEST_BYTES: number = MIB;

export const MAX_NODE_ID_BYTES = 64;
export const MAX_ADDRESS_BYTES = 320;
/** The longest name of a user in a login. The registry allows no longer ones. */
export const MAX_LOGIN_NAME_CHARS = 255;
/**
 * Maximum length of a watch's `start` and `end`, and of a lock name. It is one byte more than the
 * longest possible key, since a watch on one key ends at that key plus a zero byte.
 */
export const MAX_WATCH_BOUND_BYTES = 65_536;
