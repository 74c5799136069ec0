/** What a handle needs from the place where its data live. A backend builds no client. */
import type { ErrorCode, HoldfastError, StopPlan, StopSettings } from '../../base/index.ts';
import type { OtherNodes } from '../../client/link/detour.ts';
import type { Route } from '../../client/link/link.ts';
import type { OwnNode } from '../../client/link/own-endpoint.ts';
import type { Metric } from '../../metrics/index.ts';
import type { CallOptions, NodeLogger, NodeStatus } from '../../node/index.ts';
import type { MemberChange } from '../../protocol/index.ts';
import type { CertificateTexts } from '../../transport/index.ts';
import type { Leaderships } from '../leaderships.ts';
import type { HostRegistry, NodeThread } from '../local-machines.ts';

/** What a handle uses of a node that runs in its process. */
export interface NodeView {
  readonly leading: Leaderships;
  /** Returns undefined if the node is in a Worker, and that runs none at present. */
  readonly status: () => NodeStatus | undefined;
  readonly metrics: () => readonly Metric[];
  readonly renewCertificates: (tls: CertificateTexts) => void;
  /** Absent if the state machines live on another thread. */
  readonly registry?: () => HostRegistry;
}

/** The calls of a node that only its own process can make: see `EmbeddedNode`. */
export interface NodeControls extends NodeView {
  readonly id: string;
  readonly address: string;
  readonly log: Pick<NodeLogger, 'level' | 'write'>;
  readonly status: () => NodeStatus;
  readonly certificateExpiresAt: () => number | undefined;
  readonly change: (change: MemberChange, options: CallOptions) => Promise<unknown>;
  readonly transfer: (to: string | undefined, options: CallOptions) => Promise<unknown>;
  readonly waitForLeader: (options: CallOptions) => Promise<string>;
  readonly saveSnapshot: () => Promise<number>;
}

export interface BackendEvents {
  /** Aborts a start that still waits. */
  readonly signal: AbortSignal;
  /** Whether the program has called `start`. */
  readonly isServer?: boolean;
  /** On one machine: this process runs that node from now on, or none. */
  readonly hosts: (node: NodeView | undefined) => void;
}

export interface OpenBackend extends Route {
  /** The node that this process runs until `leave`, as a replica or with fixed peers. */
  readonly node?: NodeControls | undefined;
  /** Resolves to the reason if the backend fails for good. Its link is closed by then. */
  readonly failed?: Promise<HoldfastError | undefined>;
  /** Present if the node runs in a Worker. */
  readonly thread?: NodeThread;
  /** What a client on another thread needs beside `open`: of fixed peers, or of a replica. */
  readonly others?: OtherNodes | undefined;
  readonly replica?: { readonly own: OwnNode; readonly addresses: () => readonly string[] };
  readonly announceLeaving?: (handOverMs: number) => void;
  readonly hurryBackups?: () => void;
  /** Hands the data over, and closes everything. A later call can shorten the plan. */
  readonly leave: (plan: StopPlan) => Promise<void>;
}

export interface BackendFacts {
  /** Whether the data are gone once all processes have ended. */
  readonly isEphemeral: boolean;
  readonly hasBackups?: boolean;
  readonly stop: StopSettings;
}

export interface Backend extends BackendFacts {
  readonly mode: 'local' | 'replica' | 'client' | 'fixed';
  /** For the log of a service: what the process is, and where the data are. */
  readonly description: string;
  /** The data directory, if the processes of this machine share one. */
  readonly shared?: string;
  /** The errors of `open` that end without a change of this process. */
  readonly passing?: readonly ErrorCode[];
  /** Resolves when calls can be served. Leaves nothing open if it rejects. */
  readonly open: (events: BackendEvents) => Promise<OpenBackend>;
}
