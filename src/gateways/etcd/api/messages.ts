/** The messages of etcd's v3 API, with etcd's field names and numbers. */
import {
  MessageCodec,
  type Draft as DraftIn,
  type Message as MessageIn,
} from '../protobuf/index.ts';

/**
 * Each message's fields, as `'NUMBER TYPE'`: see `MessageTable`. Lease ids have the exact 64-bit
 * type `long`, since clients may choose any value.
 */
const MESSAGES = {
  ResponseHeader: {
    cluster_id: '1 long',
    member_id: '2 long',
    revision: '3 int',
    raft_term: '4 int',
  },
  /** A response with only a header, shared by several methods. */
  HeaderResponse: { header: '1 ResponseHeader' },
  EmptyRequest: {},
  KeyValue: {
    key: '1 bytes',
    create_revision: '2 int',
    mod_revision: '3 int',
    version: '4 int',
    value: '5 bytes',
    lease: '6 long',
  },
  Event: { type: '1 int', kv: '2 KeyValue', prev_kv: '3 KeyValue' },

  RangeRequest: {
    key: '1 bytes',
    range_end: '2 bytes',
    limit: '3 int',
    revision: '4 int',
    sort_order: '5 int',
    sort_target: '6 int',
    serializable: '7 bool',
    keys_only: '8 bool',
    count_only: '9 bool',
    min_mod_revision: '10 int',
    max_mod_revision: '11 int',
    min_create_revision: '12 int',
    max_create_revision: '13 int',
  },
  RangeResponse: {
    header: '1 ResponseHeader',
    kvs: '2 KeyValue*',
    more: '3 bool',
    count: '4 int',
  },
  RangeStreamResponse: { range_response: '1 RangeResponse' },
  PutRequest: {
    key: '1 bytes',
    value: '2 bytes',
    lease: '3 long',
    prev_kv: '4 bool',
    ignore_value: '5 bool',
    ignore_lease: '6 bool',
  },
  PutResponse: { header: '1 ResponseHeader', prev_kv: '2 KeyValue' },
  DeleteRangeRequest: { key: '1 bytes', range_end: '2 bytes', prev_kv: '3 bool' },
  DeleteRangeResponse: { header: '1 ResponseHeader', deleted: '2 int', prev_kvs: '3 KeyValue*' },
  Compare: {
    result: '1 int',
    target: '2 int',
    key: '3 bytes',
    version: '4 int',
    create_revision: '5 int',
    mod_revision: '6 int',
    value: '7 bytes',
    lease: '8 long',
    range_end: '64 bytes',
  },
  RequestOp: {
    request_range: '1 RangeRequest',
    request_put: '2 PutRequest',
    request_delete_range: '3 DeleteRangeRequest',
    request_txn: '4 TxnRequest',
  },
  ResponseOp: {
    response_range: '1 RangeResponse',
    response_put: '2 PutResponse',
    response_delete_range: '3 DeleteRangeResponse',
    response_txn: '4 TxnResponse',
  },
  TxnRequest: { compare: '1 Compare*', success: '2 RequestOp*', failure: '3 RequestOp*' },
  TxnResponse: { header: '1 ResponseHeader', succeeded: '2 bool', responses: '3 ResponseOp*' },
  CompactionRequest: { revision: '1 int', physical: '2 bool' },

  WatchRequest: {
    create_request: '1 WatchCreateRequest',
    cancel_request: '2 WatchCancelRequest',
    progress_request: '3 EmptyRequest',
  },
  WatchCreateRequest: {
    key: '1 bytes',
    range_end: '2 bytes',
    start_revision: '3 int',
    progress_notify: '4 bool',
    filters: '5 int*',
    prev_kv: '6 bool',
    watch_id: '7 long',
    fragment: '8 bool',
  },
  WatchCancelRequest: { watch_id: '1 long' },
  WatchResponse: {
    header: '1 ResponseHeader',
    watch_id: '2 long',
    created: '3 bool',
    canceled: '4 bool',
    compact_revision: '5 int',
    cancel_reason: '6 string',
    fragment: '7 bool',
    events: '11 Event*',
  },

  LeaseGrantRequest: { TTL: '1 int', ID: '2 long' },
  LeaseGrantResponse: { header: '1 ResponseHeader', ID: '2 long', TTL: '3 int', error: '4 string' },
  LeaseRevokeRequest: { ID: '1 long' },
  LeaseKeepAliveRequest: { ID: '1 long' },
  LeaseKeepAliveResponse: { header: '1 ResponseHeader', ID: '2 long', TTL: '3 int' },
  LeaseTimeToLiveRequest: { ID: '1 long', keys: '2 bool' },
  LeaseTimeToLiveResponse: {
    header: '1 ResponseHeader',
    ID: '2 long',
    TTL: '3 int',
    grantedTTL: '4 int',
    keys: '5 bytes*',
  },
  LeaseStatus: { ID: '1 long' },
  LeaseLeasesResponse: { header: '1 ResponseHeader', leases: '2 LeaseStatus*' },

  Member: {
    ID: '1 long',
    name: '2 string',
    peerURLs: '3 string*',
    clientURLs: '4 string*',
    isLearner: '5 bool',
  },
  MemberListRequest: { linearizable: '1 bool' },
  /** The response of all member methods. */
  MembersResponse: { header: '1 ResponseHeader', members: '2 Member*' },

  MemberAddRequest: { peerURLs: '1 string*', isLearner: '2 bool' },
  MemberIdRequest: { ID: '1 long' },
  MemberUpdateRequest: { ID: '1 long', peerURLs: '2 string*' },

  AlarmRequest: { action: '1 int', memberID: '2 long', alarm: '3 int' },
  AlarmMember: { memberID: '1 long', alarm: '2 int' },
  AlarmResponse: { header: '1 ResponseHeader', alarms: '2 AlarmMember*' },
  StatusResponse: {
    header: '1 ResponseHeader',
    version: '2 string',
    dbSize: '3 int',
    leader: '4 long',
    raftIndex: '5 int',
    raftTerm: '6 int',
    raftAppliedIndex: '7 int',
    errors: '8 string*',
    dbSizeInUse: '9 int',
    isLearner: '10 bool',
    storageVersion: '11 string',
    dbSizeQuota: '12 int',
  },

  AuthStatusResponse: { header: '1 ResponseHeader', enabled: '2 bool', authRevision: '3 int' },
  AuthenticateRequest: { name: '1 string', password: '2 string' },
  AuthenticateResponse: { header: '1 ResponseHeader', token: '2 string' },
  AuthUserAddRequest: {
    name: '1 string',
    password: '2 string',
    options: '3 UserAddOptions',
    hashedPassword: '4 string',
  },
  UserAddOptions: { no_password: '1 bool' },
  AuthUserNameRequest: { name: '1 string' },
  AuthUserGetResponse: { header: '1 ResponseHeader', roles: '2 string*' },
  AuthUserListResponse: { header: '1 ResponseHeader', users: '2 string*' },
  AuthUserChangePasswordRequest: { name: '1 string', password: '2 string' },
  AuthUserGrantRoleRequest: { user: '1 string', role: '2 string' },
  AuthUserRevokeRoleRequest: { name: '1 string', role: '2 string' },
  AuthRoleAddRequest: { name: '1 string' },
  AuthRoleNameRequest: { role: '1 string' },
  AuthRoleGetResponse: { header: '1 ResponseHeader', perm: '2 Permission*' },
  AuthRoleListResponse: { header: '1 ResponseHeader', roles: '2 string*' },
  AuthRoleGrantPermissionRequest: { name: '1 string', perm: '2 Permission' },
  AuthRoleRevokePermissionRequest: { role: '1 string', key: '2 bytes', range_end: '3 bytes' },
  Permission: { permType: '1 int', key: '2 bytes', range_end: '3 bytes' },

  HashResponse: { header: '1 ResponseHeader', hash: '2 int' },
  HashKVRequest: { revision: '1 int' },
  HashKVResponse: {
    header: '1 ResponseHeader',
    hash: '2 int',
    compact_revision: '3 int',
    hash_revision: '4 int',
  },
  SnapshotResponse: {
    header: '1 ResponseHeader',
    remaining_bytes: '2 int',
    blob: '3 bytes',
    version: '4 string',
  },
  MoveLeaderRequest: { targetID: '1 long' },
  DowngradeRequest: { action: '1 int', version: '2 string' },
  DowngradeResponse: { header: '1 ResponseHeader', version: '2 string' },

  HealthCheckRequest: { service: '1 string' },
  HealthCheckResponse: { status: '1 int' },

  LockRequest: { name: '1 bytes', lease: '2 long' },
  LockResponse: { header: '1 ResponseHeader', key: '2 bytes' },
  UnlockRequest: { key: '1 bytes' },

  LeaderKey: { name: '1 bytes', key: '2 bytes', rev: '3 int', lease: '4 long' },
  CampaignRequest: { name: '1 bytes', lease: '2 long', value: '3 bytes' },
  CampaignResponse: { header: '1 ResponseHeader', leader: '2 LeaderKey' },
  ProclaimRequest: { leader: '1 LeaderKey', value: '2 bytes' },
  LeaderRequest: { name: '1 bytes' },
  LeaderResponse: { header: '1 ResponseHeader', kv: '2 KeyValue' },
  ResignRequest: { leader: '1 LeaderKey' },
} as const;

export type MessageName = keyof typeof MESSAGES;
/** A decoded message from a client. Absent scalar fields have their default values. */
export type Message<Name extends MessageName> = MessageIn<typeof MESSAGES, Name>;
/** A message to encode for a client. Any field may be omitted. */
export type Draft<Name extends MessageName> = DraftIn<typeof MESSAGES, Name>;

export const codec: MessageCodec<typeof MESSAGES> = new MessageCodec(MESSAGES);
