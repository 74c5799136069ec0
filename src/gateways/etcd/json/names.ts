/**
 * Type details that JSON needs. The message table omits them, since protobuf does not encode them.
 */

const ORDERS = ['NONE', 'ASCEND', 'DESCEND'];
const SORT_TARGETS = ['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE'];
const RESULTS = ['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL'];
const TARGETS = ['VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE'];
const ALARMS = ['NONE', 'NOSPACE', 'CORRUPT'];

/** The names of enum values, by message and field. */
export const ENUMERATIONS: Readonly<Record<string, readonly string[]>> = {
  'Event.type': ['PUT', 'DELETE'],
  'RangeRequest.sort_order': ORDERS,
  'RangeRequest.sort_target': SORT_TARGETS,
  'Compare.result': RESULTS,
  'Compare.target': TARGETS,
  'WatchCreateRequest.filters': ['NOPUT', 'NODELETE'],
  'AlarmRequest.action': ['GET', 'ACTIVATE', 'DEACTIVATE'],
  'AlarmRequest.alarm': ALARMS,
  'AlarmMember.alarm': ALARMS,
  'DowngradeRequest.action': ['VALIDATE', 'ENABLE', 'CANCEL'],
  'Permission.permType': ['READ', 'WRITE', 'READWRITE'],
  'HealthCheckResponse.status': ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'],
};

/** The integer fields that are neither enums nor int64. */
export const UNSIGNED: Readonly<Record<string, 'uint32' | 'uint64'>> = {
  'HashResponse.hash': 'uint32',
  'HashKVResponse.hash': 'uint32',
  'ResponseHeader.cluster_id': 'uint64',
  'ResponseHeader.member_id': 'uint64',
  'ResponseHeader.raft_term': 'uint64',
  'Member.ID': 'uint64',
  'MemberIdRequest.ID': 'uint64',
  'MemberUpdateRequest.ID': 'uint64',
  'AlarmRequest.memberID': 'uint64',
  'AlarmMember.memberID': 'uint64',
  'StatusResponse.leader': 'uint64',
  'StatusResponse.raftIndex': 'uint64',
  'StatusResponse.raftTerm': 'uint64',
  'StatusResponse.raftAppliedIndex': 'uint64',
  'AuthStatusResponse.authRevision': 'uint64',
  'SnapshotResponse.remaining_bytes': 'uint64',
  'MoveLeaderRequest.targetID': 'uint64',
};

/**
 * Messages whose fields form a `oneof`. `Compare` may have several values, since its `target`
 * selects one.
 */
export const ONE_OF: ReadonlySet<string> = new Set(['RequestOp', 'ResponseOp', 'WatchRequest']);
