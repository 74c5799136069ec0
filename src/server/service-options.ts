/** What a `RegistryService` takes from the code that assembles a node. */
import type { ConnectionTracker } from '../connections/index.ts';
import type { Environment, NodeStatus } from '../node/index.ts';
import type { StatusReport } from '../protocol/index.ts';
import type { RegistryStateMachine } from '../registry/index.ts';
import type { PeerCertificates, RenewableTls } from '../transport/index.ts';
import type { ServiceLimits } from './limits.ts';
import type { AuditLog } from './audit/audit-log.ts';
import type { MachineActivity } from './monitoring/machine-activity.ts';
import type { UnhandledEffects } from './monitoring/unhandled-effects.ts';
import type { Diagnose, Maintain, ServedNode } from './requests/handler-context.ts';
import type { NodeCapacity } from './requests/user-limits.ts';

interface Exposure {
  readonly isOnLoopback: boolean;
  /** Whether the operator accepts that others can get in. */
  readonly isInsecure: boolean;
}

export interface RegistryServiceOptions {
  readonly node: ServedNode;
  readonly registry: RegistryStateMachine;
  readonly clusterName: string;
  readonly environment: Pick<
    Environment,
    'now' | 'date' | 'defer' | 'setTimer' | 'log' | 'logsDebug'
  >;
  readonly limits?: Partial<ServiceLimits>;
  /** The connection counts for the metrics; undefined if the node has no network port. */
  readonly connections?: Pick<ConnectionTracker, 'clients' | 'rejectedCount'>;
  /** The node's capacity for pending commands; the default settings if omitted. */
  readonly capacity?: NodeCapacity;
  readonly maintain: Maintain;
  readonly diagnose?: Diagnose | undefined;
  /** Which certificates are accepted from nodes; undefined when none are required. */
  readonly peerRule?: PeerCertificates | undefined;
  /** Undefined if the node has no network port. */
  readonly exposure?: Exposure;
  /**
   * The cluster level that the node had applied before a reinstall; undefined without a reinstall.
   */
  readonly previousLevel?: number | undefined;
  readonly tls?: Pick<RenewableTls, 'warning' | 'cert' | 'peerCertificates'> | undefined;
  /**
   * Returns the status of the replica that runs this node; undefined if the node is not a
   * replica's.
   */
  readonly replica?: (() => Pick<NodeStatus, 'replica' | 'missing'>) | undefined;
  readonly backups?: (() => StatusReport['backups']) | undefined;
  /** The audit log; undefined without the option `audit`. */
  readonly audit?: AuditLog | undefined;
  /** Collects the metrics of users' state machines. Without it, `metrics` omits them. */
  readonly activity?: MachineActivity;
  /** The state machines that have pending effects but no handler for them. */
  readonly unhandled?: Pick<UnhandledEffects, 'has'>;
}
