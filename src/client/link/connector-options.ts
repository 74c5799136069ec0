/** What a `Connector` needs, and what it reports. */
import type { Backoff } from '../../base/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import type { ClusterPin } from './cluster-pin.ts';
import type { Connection } from './connection.ts';
import type { Endpoints } from './endpoints.ts';
import type { OpenEndpoint } from './link.ts';

export interface ConnectorOptions {
  readonly endpoints: Endpoints;
  readonly open: OpenEndpoint;
  /**
   * Ties the client to one cluster; `open` checks each node against the same pin. Absent for the
   * clients that an embedded node creates, which never move to a restored cluster.
   */
  readonly pin?: ClusterPin;
  readonly environment: ClientEnvironment;
  /** Whether to move the main connection to the leader. False for an embedded node's registry. */
  readonly followLeader: boolean;
  readonly connectTimeoutMs: number;
  readonly silenceMs: number;
  readonly redial?: Backoff;
  readonly events: ConnectorEvents;
}

interface ConnectorEvents {
  /** Called when `connection` has become the main connection, which carries all new calls. */
  ready(connection: Connection): void;
  /** Called when all endpoints were tried without success. The connector keeps trying. */
  unreachable(): void;
  /** Called when the main connection's node reports that it knows no leader. */
  leaderless?(): void;
  /** See `ConnectionEvents.deposed`. */
  deposed?(connection: Connection): void;
  arrival(): void;
  /** Called while the transfer of a large value delays the other responses on the connection. */
  slow(connection: Connection): void;
  /**
   * Called when a former main connection is unresponsive or cut off. Its pending calls should move
   * to the current main connection.
   */
  superseded(connection: Connection): void;
  /**
   * Called when the client switches to a cluster that was restored from a backup of its previous
   * cluster.
   */
  restored(clusterId: string): void;
}
