/** A small client of etcd's API over the HTTP/2 of Node.js. */
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import type { Duplex } from 'node:stream';
import { codec, type Draft, type Message } from '../../../src/gateways/etcd/api/index.ts';
import { frameMessage, MessageReader } from '../../../src/gateways/etcd/grpc/messages.ts';
import { StatusError } from '../../../src/gateways/etcd/grpc/index.ts';

const MAX_MESSAGE_BYTES = 256 * 1024 * 1024;

/** The service of each method, by default of `etcdserverpb`, and what it takes and returns. */
const METHODS = {
  Range: ['KV', 'RangeRequest', 'RangeResponse'],
  RangeStream: ['KV', 'RangeRequest', 'RangeStreamResponse'],
  Put: ['KV', 'PutRequest', 'PutResponse'],
  DeleteRange: ['KV', 'DeleteRangeRequest', 'DeleteRangeResponse'],
  Txn: ['KV', 'TxnRequest', 'TxnResponse'],
  Compact: ['KV', 'CompactionRequest', 'HeaderResponse'],
  LeaseGrant: ['Lease', 'LeaseGrantRequest', 'LeaseGrantResponse'],
  LeaseRevoke: ['Lease', 'LeaseRevokeRequest', 'HeaderResponse'],
  LeaseKeepAlive: ['Lease', 'LeaseKeepAliveRequest', 'LeaseKeepAliveResponse'],
  LeaseTimeToLive: ['Lease', 'LeaseTimeToLiveRequest', 'LeaseTimeToLiveResponse'],
  LeaseLeases: ['Lease', 'EmptyRequest', 'LeaseLeasesResponse'],
  Watch: ['Watch', 'WatchRequest', 'WatchResponse'],
  MemberList: ['Cluster', 'MemberListRequest', 'MembersResponse'],
  Status: ['Maintenance', 'EmptyRequest', 'StatusResponse'],
  Alarm: ['Maintenance', 'AlarmRequest', 'AlarmResponse'],
  Authenticate: ['Auth', 'AuthenticateRequest', 'AuthenticateResponse'],
  AuthStatus: ['Auth', 'EmptyRequest', 'AuthStatusResponse'],
  AuthEnable: ['Auth', 'EmptyRequest', 'HeaderResponse'],
  AuthDisable: ['Auth', 'EmptyRequest', 'HeaderResponse'],
  UserAdd: ['Auth', 'AuthUserAddRequest', 'HeaderResponse'],
  UserGet: ['Auth', 'AuthUserNameRequest', 'AuthUserGetResponse'],
  UserList: ['Auth', 'EmptyRequest', 'AuthUserListResponse'],
  UserDelete: ['Auth', 'AuthUserNameRequest', 'HeaderResponse'],
  UserChangePassword: ['Auth', 'AuthUserChangePasswordRequest', 'HeaderResponse'],
  UserGrantRole: ['Auth', 'AuthUserGrantRoleRequest', 'HeaderResponse'],
  UserRevokeRole: ['Auth', 'AuthUserRevokeRoleRequest', 'HeaderResponse'],
  RoleAdd: ['Auth', 'AuthRoleAddRequest', 'HeaderResponse'],
  RoleGet: ['Auth', 'AuthRoleNameRequest', 'AuthRoleGetResponse'],
  RoleList: ['Auth', 'EmptyRequest', 'AuthRoleListResponse'],
  RoleDelete: ['Auth', 'AuthRoleNameRequest', 'HeaderResponse'],
  RoleGrantPermission: ['Auth', 'AuthRoleGrantPermissionRequest', 'HeaderResponse'],
  RoleRevokePermission: ['Auth', 'AuthRoleRevokePermissionRequest', 'HeaderResponse'],
  MemberAdd: ['Cluster', 'MemberAddRequest', 'MembersResponse'],
  MemberRemove: ['Cluster', 'MemberIdRequest', 'MembersResponse'],
  MemberPromote: ['Cluster', 'MemberIdRequest', 'MembersResponse'],
  MemberUpdate: ['Cluster', 'MemberUpdateRequest', 'MembersResponse'],
  Defragment: ['Maintenance', 'EmptyRequest', 'HeaderResponse'],
  Hash: ['Maintenance', 'EmptyRequest', 'HashResponse'],
  HashKV: ['Maintenance', 'HashKVRequest', 'HashKVResponse'],
  Snapshot: ['Maintenance', 'EmptyRequest', 'SnapshotResponse'],
  MoveLeader: ['Maintenance', 'MoveLeaderRequest', 'HeaderResponse'],
  Downgrade: ['Maintenance', 'DowngradeRequest', 'DowngradeResponse'],
  Check: ['grpc.health.v1.Health', 'HealthCheckRequest', 'HealthCheckResponse'],
  HealthWatch: ['grpc.health.v1.Health/Watch', 'HealthCheckRequest', 'HealthCheckResponse'],
  Lock: ['v3lockpb.Lock', 'LockRequest', 'LockResponse'],
  Unlock: ['v3lockpb.Lock', 'UnlockRequest', 'HeaderResponse'],
  Campaign: ['v3electionpb.Election', 'CampaignRequest', 'CampaignResponse'],
  Proclaim: ['v3electionpb.Election', 'ProclaimRequest', 'HeaderResponse'],
  Leader: ['v3electionpb.Election', 'LeaderRequest', 'LeaderResponse'],
  Observe: ['v3electionpb.Election', 'LeaderRequest', 'LeaderResponse'],
  Resign: ['v3electionpb.Election', 'ResignRequest', 'HeaderResponse'],
} as const;

type Method = keyof typeof METHODS;
/** A call with what it sends. */
export type AnyCall = {
  [Name in Method]: { readonly name: Name; readonly request: RequestOf<Name> };
}[Method];
type RequestOf<Name extends Method> = Draft<(typeof METHODS)[Name][1]>;
type ResponseOf<Name extends Method> = Message<(typeof METHODS)[Name][2]>;

type Metadata = Readonly<Record<string, string>>;

export class EtcdClient {
  readonly #session: ClientHttp2Session;

  /** @param createConnection by default one without TLS */
  constructor(address: string, createConnection?: () => Duplex) {
    const own = createConnection === undefined ? {} : { createConnection };
    this.#session = connect(`http://${address}`, own);
    this.#session.on('error', () => undefined);
  }

  /** Whether the node has ended the connection, or will after the pending calls. */
  get isClosed(): boolean {
    return this.#session.closed;
  }

  /** Rejects with a `StatusError` if the status is not 0. */
  async call<Name extends Method>(
    name: Name,
    request: RequestOf<Name>,
    headers: Metadata = {},
  ): Promise<ResponseOf<Name>> {
    const stream = this.open(name, headers);
    stream.send(request);
    stream.halfClose();
    const response = await stream.next();
    await stream.ended;
    return response;
  }

  open<Name extends Method>(name: Name, headers: Metadata = {}): EtcdStream<Name> {
    const [service] = METHODS[name];
    const whole = service.includes('.') ? service : `etcdserverpb.${service}`;
    const path = whole.includes('/') ? whole : `${whole}/${name}`;
    return new EtcdStream(name, this.begin(`/${path}`, headers));
  }

  /** Begins a call of any path. */
  begin(path: string, headers: Metadata = {}): ClientHttp2Stream {
    const common = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
    return this.#session.request({ ...common, te: 'trailers', ...headers });
  }

  close(): void {
    this.#session.destroy();
  }
}

/** The messages of one call. */
export class EtcdStream<Name extends Method> {
  /** Fulfilled when the call has ended with status 0; rejects with any other one. */
  readonly ended: Promise<void>;
  readonly #name: Name;
  readonly #stream: ClientHttp2Stream;
  readonly #messages: ResponseOf<Name>[] = [];
  readonly #waiting: ((message: ResponseOf<Name>) => void)[] = [];

  constructor(name: Name, stream: ClientHttp2Stream) {
    this.#name = name;
    this.#stream = stream;
    this.ended = statusOf(stream);
    this.ended.catch(() => undefined);
    const reader = new MessageReader(MAX_MESSAGE_BYTES);
    let isGrpc = false;
    stream.on('response', (headers) => (isGrpc = headers[':status'] === 200));
    stream.on('data', (chunk: Uint8Array) => {
      if (!isGrpc) return;
      reader.push(chunk);
      for (let bytes = reader.next(); bytes !== undefined; bytes = reader.next()) {
        const message = codec.decode(METHODS[name][2], bytes) as ResponseOf<Name>;
        const taker = this.#waiting.shift();
        if (taker === undefined) this.#messages.push(message);
        else taker(message);
      }
    });
  }

  send(request: RequestOf<Name>): void {
    this.#stream.write(frameMessage(codec.encode(METHODS[this.#name][1], request)));
  }

  /** The next message. Rejects if the call ends before with another status than 0. */
  next(): Promise<ResponseOf<Name>> {
    const message = this.#messages.shift();
    if (message !== undefined) return Promise.resolve(message);
    return new Promise((resolve, reject) => {
      this.#waiting.push(resolve);
      this.ended.catch(reject);
    });
  }

  halfClose(): void {
    this.#stream.end();
  }

  cancel(): void {
    this.#stream.close(8);
  }
}

/** Waits for the status of a call, which stands in its headers or its trailers. */
export function statusOf(stream: ClientHttp2Stream): Promise<void> {
  return new Promise((resolve, reject) => {
    const read = (headers: Readonly<Record<string, unknown>>): void => {
      const code = headers['grpc-status'];
      if (code === undefined) return;
      const message = decodeURIComponent(textOf(headers['grpc-message']));
      if (code === '0') resolve();
      else reject(new StatusError(Number(code), message));
    };
    stream.on('response', read).on('trailers', read);
    stream.on('error', (error) => reject(error));
    stream.on('close', () => reject(new Error('the stream ended without a status')));
    stream.resume();
  });
}

function textOf(header: unknown): string {
  return typeof header === 'string' ? header : '';
}
