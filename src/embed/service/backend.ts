/** What a service needs from the place where its data live. */
import type { ErrorCode, HoldfastError, StopPlan, StopSettings } from '../../base/index.ts';
import type { Route } from '../../client/link/link.ts';
import type { NodeStatus } from '../../node/index.ts';
import type { ReplicaRoute } from '../replica/replica-node.ts';
import type { StartedRegistry } from '../registry-node.ts';
import type { WatchedNode } from '../thread/handler-watch.ts';
import type { ServiceStatus } from './api.ts';

/** What a service uses of a node that runs in its process. */
export interface NodeView extends Pick<
  StartedRegistry,
  'metrics' | 'renewCertificates' | 'leading'
> {
  /** Returns undefined if the node is in a Worker, and that runs none at present. */
  status(): NodeStatus | undefined;
  readonly localMachines: Pick<StartedRegistry['localMachines'], 'registry'>;
}

export type HostedNode = Omit<NodeView, 'status'> &
  Pick<StartedRegistry, 'address' | 'status' | 'stop' | 'stopped'>;

export interface BackendEvents {
  /** Aborts a start that still waits. */
  readonly signal: AbortSignal;
  /** Whether the program has called `start`. */
  readonly isServer?: boolean;
  /** This process runs that node from now on, or none. */
  readonly hosts: (node: NodeView | undefined) => void;
}

export interface OpenBackend extends Route {
  /** Resolves if the backend ends for good without `leave`. Its link is closed by then. */
  readonly failed?: Promise<HoldfastError | undefined>;
  /** Names this process in the list of workers, in place of its program and pid. */
  readonly nodeId?: string;
  /** What a replica's client on another thread needs. */
  readonly replica?: ReplicaRoute['replica'];
  /** A replica's node, which can give its leadership away. */
  readonly node?: WatchedNode;
  readonly announceLeaving?: (handOverMs: number) => void;
  readonly hurryBackups?: () => void;
  /** Hands the data over, and closes everything. */
  readonly leave: (plan: StopPlan) => Promise<void>;
}

export interface Backend {
  readonly mode: NonNullable<ServiceStatus['mode']>;
  /** For the log: what the process is, and where the data are. */
  readonly description: string;
  /** The data directory, if the processes of this machine share one. */
  readonly shared?: string;
  /** Set for a release command that becomes a client if the service's instance runs. */
  readonly mayBeClient?: boolean;
  /** Whether the data are gone once all processes have ended. */
  readonly isEphemeral: boolean;
  readonly hasBackups?: boolean;
  readonly stop: StopSettings;
  /** The errors of `open` that end without a change of this process. */
  readonly passing?: readonly ErrorCode[];
  /** Resolves when calls can be served. Leaves nothing open if it rejects. */
  readonly open: (events: BackendEvents) => Promise<OpenBackend>;
}
