import { messageOf } from '../../base/index.ts';
import type { StatusReport } from '../../protocol/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { settledWithin } from '../time/waiting.ts';
import { type OpenEndpoint, statusIn } from './link.ts';
import { NodeLink } from './node-link.ts';
import { fixedDeadline } from '../time/call-deadline.ts';

/** The status of one endpoint, or why it could not be reached. */
export interface EndpointStatus {
  readonly endpoint: string;
  /** The node's status; undefined when it cannot be reached, and `error` then has the reason. */
  readonly status: StatusReport | undefined;
  readonly error: string | undefined;
  /** Why the login failed. `status` then has only what a client without a login may see. */
  readonly loginError?: string;
}

/** Ends the wait for one node early, once the others that were asked have shown their pace. */
interface Lag {
  /** Resolves once any node has responded. Until then, the nodes may all be busy. */
  readonly firstResponse: Promise<void>;
  /** How much longer a node may take than the first one. */
  readonly maxMs: number;
}

/** Asks one node for its status, once, over a separate connection. */
export async function probe(
  endpoint: string,
  open: OpenEndpoint,
  environment: ClientEnvironment,
  timeoutMs: number,
  lag?: Lag,
): Promise<EndpointStatus> {
  const node = { address: endpoint, open, environment };
  const link = new NodeLink({ ...node, connectTimeoutMs: timeoutMs, silenceMs: 0 });
  try {
    const deadline = fixedDeadline(environment, timeoutMs);
    const result = link.call({ request: { type: 'status' }, repeatable: false, deadline });
    if (lag !== undefined) {
      await Promise.race([result, lag.firstResponse]);
      await settledWithin(result, lag.maxMs, environment);
      link.giveUp(lag.maxMs);
    }
    return { endpoint, status: statusIn(await result), error: undefined };
  } catch (error) {
    return { endpoint, status: undefined, error: messageOf(error) };
  } finally {
    link.close();
  }
}
