/** A small client of etcd's API over the HTTP/2 of Node.js. */
import { type ClientHttp2Stream } from 'node:http2';
import type { Duplex } from 'node:stream';
import { type Draft, type Message } from '../../../src/etcd/api/index.ts';
/** The service of each method, by default of `etcdserverpb`, and what it takes and returns. */
declare const METHODS: {
  readonly Range: readonly ['KV', 'RangeRequest', 'RangeResponse'];
  readonly RangeStream: readonly ['KV', 'RangeRequest', 'RangeStreamResponse'];
  readonly Put: readonly ['KV', 'PutRequest', 'PutResponse'];
  readonly DeleteRange: readonly ['KV', 'DeleteRangeRequest', 'DeleteRangeResponse'];
  readonly Txn: readonly ['KV', 'TxnRequest', 'TxnResponse'];
  readonly Compact: readonly ['KV', 'CompactionRequest', 'HeaderResponse'];
  readonly LeaseGrant: readonly ['Lease', 'LeaseGrantRequest', 'LeaseGrantResponse'];
  readonly LeaseRevoke: readonly ['Lease', 'LeaseRevokeRequest', 'HeaderResponse'];
  readonly LeaseKeepAlive: readonly ['Lease', 'LeaseKeepAliveRequest', 'LeaseKeepAliveResponse'];
  readonly LeaseTimeToLive: readonly ['Lease', 'LeaseTimeToLiveRequest', 'LeaseTimeToLiveResponse'];
  readonly LeaseLeases: readonly ['Lease', 'EmptyRequest', 'LeaseLeasesResponse'];
  readonly Watch: readonly ['Watch', 'WatchRequest', 'WatchResponse'];
  readonly MemberList: readonly ['Cluster', 'MemberListRequest', 'MembersResponse'];
  readonly Status: readonly ['Maintenance', 'EmptyRequest', 'StatusResponse'];
  readonly Alarm: readonly ['Maintenance', 'AlarmRequest', 'AlarmResponse'];
  readonly Authenticate: readonly ['Auth', 'AuthenticateRequest', 'AuthenticateResponse'];
  readonly AuthStatus: readonly ['Auth', 'EmptyRequest', 'AuthStatusResponse'];
  readonly AuthEnable: readonly ['Auth', 'EmptyRequest', 'HeaderResponse'];
  readonly AuthDisable: readonly ['Auth', 'EmptyRequest', 'HeaderResponse'];
  readonly UserAdd: readonly ['Auth', 'AuthUserAddRequest', 'HeaderResponse'];
  readonly UserGet: readonly ['Auth', 'AuthUserNameRequest', 'AuthUserGetResponse'];
  readonly UserList: readonly ['Auth', 'EmptyRequest', 'AuthUserListResponse'];
  readonly UserDelete: readonly ['Auth', 'AuthUserNameRequest', 'HeaderResponse'];
  readonly UserChangePassword: readonly ['Auth', 'AuthUserChangePasswordRequest', 'HeaderResponse'];
  readonly UserGrantRole: readonly ['Auth', 'AuthUserGrantRoleRequest', 'HeaderResponse'];
  readonly UserRevokeRole: readonly ['Auth', 'AuthUserRevokeRoleRequest', 'HeaderResponse'];
  readonly RoleAdd: readonly ['Auth', 'AuthRoleAddRequest', 'HeaderResponse'];
  readonly RoleGet: readonly ['Auth', 'AuthRoleNameRequest', 'AuthRoleGetResponse'];
  readonly RoleList: readonly ['Auth', 'EmptyRequest', 'AuthRoleListResponse'];
  readonly RoleDelete: readonly ['Auth', 'AuthRoleNameRequest', 'HeaderResponse'];
  readonly RoleGrantPermission: readonly [
    'Auth',
    'AuthRoleGrantPermissionRequest',
    'HeaderResponse',
  ];
  readonly RoleRevokePermission: readonly [
    'Auth',
    'AuthRoleRevokePermissionRequest',
    'HeaderResponse',
  ];
  readonly MemberAdd: readonly ['Cluster', 'MemberAddRequest', 'MembersResponse'];
  readonly MemberRemove: readonly ['Cluster', 'MemberIdRequest', 'MembersResponse'];
  readonly MemberPromote: readonly ['Cluster', 'MemberIdRequest', 'MembersResponse'];
  readonly MemberUpdate: readonly ['Cluster', 'MemberUpdateRequest', 'MembersResponse'];
  readonly Defragment: readonly ['Maintenance', 'EmptyRequest', 'HeaderResponse'];
  readonly Hash: readonly ['Maintenance', 'EmptyRequest', 'HashResponse'];
  readonly HashKV: readonly ['Maintenance', 'HashKVRequest', 'HashKVResponse'];
  readonly Snapshot: readonly ['Maintenance', 'EmptyRequest', 'SnapshotResponse'];
  readonly MoveLeader: readonly ['Maintenance', 'MoveLeaderRequest', 'HeaderResponse'];
  readonly Downgrade: readonly ['Maintenance', 'DowngradeRequest', 'DowngradeResponse'];
  readonly Check: readonly ['grpc.health.v1.Health', 'HealthCheckRequest', 'HealthCheckResponse'];
  readonly HealthWatch: readonly [
    'grpc.health.v1.Health/Watch',
    'HealthCheckRequest',
    'HealthCheckResponse',
  ];
  readonly Lock: readonly ['v3lockpb.Lock', 'LockRequest', 'LockResponse'];
  readonly Unlock: readonly ['v3lockpb.Lock', 'UnlockRequest', 'HeaderResponse'];
  readonly Campaign: readonly ['v3electionpb.Election', 'CampaignRequest', 'CampaignResponse'];
  readonly Proclaim: readonly ['v3electionpb.Election', 'ProclaimRequest', 'HeaderResponse'];
  readonly Leader: readonly ['v3electionpb.Election', 'LeaderRequest', 'LeaderResponse'];
  readonly Observe: readonly ['v3electionpb.Election', 'LeaderRequest', 'LeaderResponse'];
  readonly Resign: readonly ['v3electionpb.Election', 'ResignRequest', 'HeaderResponse'];
};
type Method = keyof typeof METHODS;
/** A call with what it sends. */
export type AnyCall = {
  [Name in Method]: {
    readonly name: Name;
    readonly request: RequestOf<Name>;
  };
}[Method];
type RequestOf<Name extends Method> = Draft<(typeof METHODS)[Name][1]>;
type ResponseOf<Name extends Method> = Message<(typeof METHODS)[Name][2]>;
type Metadata = Readonly<Record<string, string>>;
export declare class EtcdClient {
  #private;
  /** @param createConnection by default one without TLS */
  constructor(address: string, createConnection?: () => Duplex);
  /** Whether the node has ended the connection, or will after the calls under way. */
  get isClosed(): boolean;
  /** Rejects with a `StatusError` if the status is not 0. */
  call<Name extends Method>(
    name: Name,
    request: RequestOf<Name>,
    headers?: Metadata,
  ): Promise<ResponseOf<Name>>;
  open<Name extends Method>(name: Name, headers?: Metadata): EtcdStream<Name>;
  /** Begins a call of any path. */
  begin(path: string, headers?: Metadata): ClientHttp2Stream;
  close(): void;
}
/** The messages of one call. */
export declare class EtcdStream<Name extends Method> {
  #private;
  /** Fulfilled when the call has ended with status 0; rejects with any other one. */
  readonly ended: Promise<void>;
  constructor(name: Name, stream: ClientHttp2Stream);
  send(request: RequestOf<Name>): void;
  /** The next message. Rejects if the call ends before with another status than 0. */
  next(): Promise<ResponseOf<Name>>;
  halfClose(): void;
  cancel(): void;
}
/** Waits for the status of a call, which stands in its headers or its trailers. */
export declare function statusOf(stream: ClientHttp2Stream): Promise<void>;
export {};
