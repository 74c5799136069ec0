import type { Authors } from './authors.ts';
import type { Headers } from './node-identity.ts';
import type { EtcdEnvironment } from './environment.ts';
import type { ClientConnection, EtcdNode } from './etcd-node.ts';
import type { LeaseNames } from './lease-names.ts';
import type { NodeCalls } from './node-calls.ts';

/** What all clients of a node share. */
export interface SharedByClients {
  readonly node: EtcdNode;
  readonly environment: EtcdEnvironment;
  /** The node's own calls. They have all permissions, and their reads wait while the node lags. */
  readonly own: NodeCalls;
  readonly headers: Headers;
  readonly leases: LeaseNames;
  readonly authors: Authors;
}

/** The caller of an API method: its identity, its connection and its access to the node. */
export interface Client extends SharedByClients {
  /** Calls with the permissions of this client. */
  readonly calls: NodeCalls;
  readonly connection: ClientConnection;
  /** The client's software, for example `etcd client grpc-go/1.60.1`. */
  readonly software: string;
  /** The client's IP address. */
  readonly address: string;
  /** Runs cleanup with the client's permissions, even after the client has disconnected. */
  cleanUp<T>(work: (client: Client) => Promise<T>): Promise<T>;
}
