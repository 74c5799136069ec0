/** Explains why a call has reached its deadline. */
import { HoldfastError, type ErrorCode } from '../../base/index.ts';
import { withRemedy } from './limit-remedy.ts';
import type { Connector } from './connector.ts';
import { NO_LEADER_CODES } from './errors.ts';
import type { PendingCall } from './pending-call.ts';
import { withFaults, type DialFault } from './dial-faults.ts';

/** The next step if no endpoint was reached. The first fault that any endpoint has decides. */
const REMEDIES: readonly (readonly [DialFault, string])[] = [
  [
    'restored-cluster',
    'once the original is stopped for good, open a new client to use the restored one',
  ],
  ['secret', 'check HOLDFAST_SECRET or TLS, then the endpoints, and that the nodes run'],
  ['password-callback', 'correct the function that is given as `password`'],
  ['slow-lookup', 'check the name servers, or raise `requestTimeout`'],
  ['discovery', 'check `discover`, and that the nodes run'],
];

/** @param connector given if the call still waits for a connection */
export function timeoutError(call: PendingCall, connector: Connector | undefined): HoldfastError {
  const within = `within ${Math.ceil(call.call.deadline.timeoutMs)} ms`;
  if (connector !== undefined) {
    const tried = withRemedy(connector.describe(), ...connector.rejections());
    const faults = connector.faults();
    const remedy =
      REMEDIES.find(([known]) => faults.some(({ fault }) => fault === known))?.[1] ??
      'check the endpoints, and that the nodes run';
    const text = `no endpoint reached ${within}: ${tried}; ${remedy}`;
    return withFaults(new HoldfastError('connection-lost', text), faults);
  }
  const rejection = call.lastRejection;
  if (rejection === undefined) {
    const remedy = 'see `holdfast status`, or raise `timeout`';
    return new HoldfastError('timeout', `no response ${within}: ${remedy}`);
  }
  const code = finalCode(rejection);
  const options = { cause: rejection, fields: rejection.fields };
  return new HoldfastError(
    code,
    `the request was not served ${within}: ${rejection.message}`,
    options,
  );
}

/** Returns the error code for a call that reached its deadline, given its last rejection. */
function finalCode({ code }: HoldfastError): ErrorCode {
  const isOfNode = code === 'quarantined' || code === 'removed-node' || code === 'wiped-node';
  if (isOfNode) return code;
  return NO_LEADER_CODES.has(code) ? 'no-quorum' : 'timeout';
}
