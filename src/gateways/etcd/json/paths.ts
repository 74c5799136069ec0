/** The paths of the JSON gateway, each below `/v3` and `/v3beta`. */

export interface JsonMethod {
  /** The path of the method in gRPC. */
  readonly path: string;
  /** Whether the response is a stream of messages. */
  readonly isStream: boolean;
}

const STREAMS: Readonly<Record<string, string>> = {
  '/watch': 'etcdserverpb.Watch/Watch',
  '/lease/keepalive': 'etcdserverpb.Lease/LeaseKeepAlive',
  '/maintenance/snapshot': 'etcdserverpb.Maintenance/Snapshot',
  '/election/observe': 'v3electionpb.Election/Observe',
};

const CALLS: Readonly<Record<string, string>> = {
  '/kv/range': 'etcdserverpb.KV/Range',
  '/kv/put': 'etcdserverpb.KV/Put',
  '/kv/deleterange': 'etcdserverpb.KV/DeleteRange',
  '/kv/txn': 'etcdserverpb.KV/Txn',
  '/kv/compaction': 'etcdserverpb.KV/Compact',

  '/lease/grant': 'etcdserverpb.Lease/LeaseGrant',
  '/lease/revoke': 'etcdserverpb.Lease/LeaseRevoke',
  '/lease/timetolive': 'etcdserverpb.Lease/LeaseTimeToLive',
  '/lease/leases': 'etcdserverpb.Lease/LeaseLeases',
  '/kv/lease/revoke': 'etcdserverpb.Lease/LeaseRevoke',
  '/kv/lease/timetolive': 'etcdserverpb.Lease/LeaseTimeToLive',
  '/kv/lease/leases': 'etcdserverpb.Lease/LeaseLeases',

  '/cluster/member/list': 'etcdserverpb.Cluster/MemberList',
  '/cluster/member/add': 'etcdserverpb.Cluster/MemberAdd',
  '/cluster/member/remove': 'etcdserverpb.Cluster/MemberRemove',
  '/cluster/member/update': 'etcdserverpb.Cluster/MemberUpdate',
  '/cluster/member/promote': 'etcdserverpb.Cluster/MemberPromote',

  '/maintenance/alarm': 'etcdserverpb.Maintenance/Alarm',
  '/maintenance/status': 'etcdserverpb.Maintenance/Status',
  '/maintenance/defragment': 'etcdserverpb.Maintenance/Defragment',
  '/maintenance/hash': 'etcdserverpb.Maintenance/Hash',
  '/maintenance/hashkv': 'etcdserverpb.Maintenance/HashKV',
  '/maintenance/transfer-leadership': 'etcdserverpb.Maintenance/MoveLeader',
  '/maintenance/downgrade': 'etcdserverpb.Maintenance/Downgrade',

  '/auth/status': 'etcdserverpb.Auth/AuthStatus',
  '/auth/enable': 'etcdserverpb.Auth/AuthEnable',
  '/auth/disable': 'etcdserverpb.Auth/AuthDisable',
  '/auth/authenticate': 'etcdserverpb.Auth/Authenticate',
  '/auth/user/add': 'etcdserverpb.Auth/UserAdd',
  '/auth/user/get': 'etcdserverpb.Auth/UserGet',
  '/auth/user/list': 'etcdserverpb.Auth/UserList',
  '/auth/user/delete': 'etcdserverpb.Auth/UserDelete',
  '/auth/user/changepw': 'etcdserverpb.Auth/UserChangePassword',
  '/auth/user/grant': 'etcdserverpb.Auth/UserGrantRole',
  '/auth/user/revoke': 'etcdserverpb.Auth/UserRevokeRole',
  '/auth/role/add': 'etcdserverpb.Auth/RoleAdd',
  '/auth/role/get': 'etcdserverpb.Auth/RoleGet',
  '/auth/role/list': 'etcdserverpb.Auth/RoleList',
  '/auth/role/delete': 'etcdserverpb.Auth/RoleDelete',
  '/auth/role/grant': 'etcdserverpb.Auth/RoleGrantPermission',
  '/auth/role/revoke': 'etcdserverpb.Auth/RoleRevokePermission',

  '/lock/lock': 'v3lockpb.Lock/Lock',
  '/lock/unlock': 'v3lockpb.Lock/Unlock',
  '/election/campaign': 'v3electionpb.Election/Campaign',
  '/election/proclaim': 'v3electionpb.Election/Proclaim',
  '/election/leader': 'v3electionpb.Election/Leader',
  '/election/resign': 'v3electionpb.Election/Resign',
};

const METHODS: ReadonlyMap<string, JsonMethod> = new Map([
  ...methodsIn(STREAMS, true),
  ...methodsIn(CALLS, false),
]);

function methodsIn(
  table: Readonly<Record<string, string>>,
  isStream: boolean,
): readonly [string, JsonMethod][] {
  return Object.entries(table).map(([path, method]) => [path, { path: `/${method}`, isStream }]);
}

const PREFIX = /^\/v3(?:beta)?(?=\/)/;

export function isJsonPath(path: string): boolean {
  return PREFIX.test(path);
}

export function jsonMethodAt(path: string): JsonMethod | undefined {
  return METHODS.get(path.replace(PREFIX, ''));
}
