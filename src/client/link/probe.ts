import { messageOf } from '../../base/index.ts';
import type { StatusReport } from '../../protocol/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { type OpenEndpoint, statusIn } from './link.ts';
import { callOnce } from './node-link.ts';

/** The status of one endpoint, or why it could not be reached. */
export interface EndpointStatus {
  readonly endpoint: string;
  /** The node's status; undefined when it cannot be reached, and `error` then has the reason. */
  readonly status: StatusReport | undefined;
  readonly error: string | undefined;
  /** Why the login failed. `status` then has only what a client without a login may see. */
  readonly loginError?: string;
}

/** Asks one node for its status, once, over a separate connection. */
export async function probe(
  endpoint: string,
  open: OpenEndpoint,
  environment: ClientEnvironment,
  timeoutMs: number,
): Promise<EndpointStatus> {
  const node = { address: endpoint, open, environment };
  try {
    const result = await callOnce(node, { type: 'status' }, timeoutMs);
    return { endpoint, status: statusIn(result), error: undefined };
  } catch (error) {
    return { endpoint, status: undefined, error: messageOf(error) };
  }
}
