/** The link with which a process of one machine calls the holder of its store. */
import { SILENCE_MS } from '../../../client/link/connection.ts';
import type { Link, OpenEndpoint } from '../../../client/link/link.ts';
import { RetryingLink } from '../../../client/link/retrying-link.ts';
import type { ClientEnvironment } from '../../../client/time/environment.ts';

const CONNECT_TIMEOUT_MS = 1_000;
/** Bounds the time from a new holder's start to the others' next call. */
const REDIAL = { firstMs: 10, maxMs: 50 };

export interface SharedLinkOptions {
  /** The data directory, for messages. */
  readonly path: string;
  readonly environment: ClientEnvironment;
  readonly maxInFlight: number;
  readonly renewOffline?: Link['renewOffline'];
}

export function sharedLink(options: SharedLinkOptions, open: OpenEndpoint): RetryingLink {
  const { path, environment, maxInFlight, renewOffline } = options;
  const link = new RetryingLink({
    endpoints: [path],
    open,
    environment,
    followLeader: false,
    maxInFlight,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    silenceMs: SILENCE_MS,
    redial: REDIAL,
  });
  return Object.assign(link, { renewOffline });
}
