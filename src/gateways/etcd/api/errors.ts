/** etcd's errors. Its clients compare the message texts, so each must match etcd's exactly. */
import {
  HoldfastError,
  MalformedBytesError,
  messageOf,
  type ErrorCode,
} from '../../../base/index.ts';
import { StatusCode, StatusError, type Status } from '../grpc/index.ts';

const TEXTS = {
  emptyKey: ['invalidArgument', 'key is not provided'],
  keyNotFound: ['invalidArgument', 'key not found'],
  valueProvided: ['invalidArgument', 'value is provided'],
  leaseProvided: ['invalidArgument', 'lease is provided'],
  duplicateKey: ['invalidArgument', 'duplicate key given in txn request'],
  tooManyOps: ['invalidArgument', 'too many operations in txn request'],
  invalidSortOption: ['invalidArgument', 'invalid sort option'],
  requestTooLarge: ['invalidArgument', 'request is too large'],
  compacted: ['outOfRange', 'mvcc: required revision has been compacted'],
  futureRevision: ['outOfRange', 'mvcc: required revision is a future revision'],
  leaseNotFound: ['notFound', 'requested lease not found'],
  leaseExists: ['failedPrecondition', 'lease already exists'],
  leaseTtlTooLarge: ['outOfRange', 'too large lease TTL'],
  notCapable: ['failedPrecondition', 'not capable'],
  noSpace: ['resourceExhausted', 'mvcc: database space exceeded'],
  tooManyRequests: ['resourceExhausted', 'too many requests'],
  noLeader: ['unavailable', 'no leader'],
  leaderChanged: ['unavailable', 'leader changed'],
  timeout: ['unavailable', 'request timed out'],
  stopped: ['unavailable', 'server stopped'],
  memberNotFound: ['notFound', 'member not found'],
  notLearner: ['failedPrecondition', 'can only promote a learner member'],
  notLeader: ['failedPrecondition', 'not leader'],
  badTransferee: ['failedPrecondition', 'bad leader transferee'],
  noDowngrade: ['failedPrecondition', 'no inflight downgrade job'],
  permissionDenied: ['permissionDenied', 'permission denied'],
  userEmpty: ['invalidArgument', 'user name is empty'],
  invalidToken: ['unauthenticated', 'invalid auth token'],
  invalidAuthManagement: ['invalidArgument', 'invalid auth management'],
  rootUserMissing: ['failedPrecondition', 'root user does not exist'],
  rootRoleMissing: ['failedPrecondition', 'root user does not have root role'],
  userExists: ['failedPrecondition', 'user name already exists'],
  userNotFound: ['failedPrecondition', 'user name not found'],
  roleEmpty: ['invalidArgument', 'role name is empty'],
  roleExists: ['failedPrecondition', 'role name already exists'],
  roleNotFound: ['failedPrecondition', 'role name not found'],
  roleNotGranted: ['failedPrecondition', 'role is not granted to the user'],
  permissionMissing: ['invalidArgument', 'permission not given'],
  permissionNotGranted: ['failedPrecondition', 'permission is not granted to the role'],
  authNotEnabled: ['failedPrecondition', 'authentication is not enabled'],
  authFailed: ['invalidArgument', 'authentication failed, invalid user ID or password'],
} as const;

export type EtcdFault = keyof typeof TEXTS;

export function etcdError(fault: EtcdFault): StatusError {
  const [code, text] = TEXTS[fault];
  return new StatusError(StatusCode[code], `etcdserver: ${text}`);
}

/** The default etcd error for each Holdfast error code. A method may throw a more specific one. */
const FAULTS: Readonly<Partial<Record<ErrorCode, EtcdFault>>> = {
  'too-large': 'requestTooLarge',
  'not-found': 'keyNotFound',
  compacted: 'compacted',
  'session-expired': 'leaseNotFound',
  'lease-taken': 'leaseExists',
  'state-full': 'noSpace',
  'disk-full': 'noSpace',
  overloaded: 'tooManyRequests',
  'no-leader': 'noLeader',
  'no-quorum': 'noLeader',
  quarantined: 'noLeader',
  'removed-node': 'noLeader',
  'wiped-node': 'noLeader',
  'not-leader': 'leaderChanged',
  transferring: 'leaderChanged',
  timeout: 'timeout',
  stopped: 'stopped',
  closed: 'stopped',
  'connection-lost': 'stopped',
  denied: 'permissionDenied',
  'not-logged-in': 'invalidToken',
};

/** Converts an error thrown by a method to the gRPC status of its call. */
export function statusOf(error: unknown): Status {
  if (error instanceof StatusError) return error;
  if (error instanceof MalformedBytesError) {
    const remedy = "check that the client sends valid protobuf messages of etcd's v3 API";
    const message = `grpc: error unmarshalling request: ${error.message}; ${remedy}`;
    return { code: StatusCode.internal, message };
  }
  if (!(error instanceof HoldfastError)) {
    return { code: StatusCode.unknown, message: messageOf(error) };
  }
  // Report a definite failure only if the write was certainly not applied.
  const fault = error.outcome === 'unknown' ? 'timeout' : FAULTS[error.code];
  if (fault !== undefined) return etcdError(fault);
  const code = error.code.startsWith('invalid-')
    ? StatusCode.invalidArgument
    : StatusCode.failedPrecondition;
  return { code, message: `etcdserver: ${error.message}` };
}

/**
 * A watch's cancel reason, formatted like a Go error. Clients match it to decide to log in again.
 */
export function reasonOf({ code, message }: Status): string {
  const [name = 'unknown'] = Object.entries(StatusCode).find(([, known]) => known === code) ?? [];
  return `rpc error: code = ${name[0]!.toUpperCase()}${name.slice(1)} desc = ${message}`;
}
