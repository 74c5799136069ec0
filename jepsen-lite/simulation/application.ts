/**
 * The state machine that the nodes of a simulated cluster replicate: the registry, or a user's own.
 */
import { createHash } from 'node:crypto';
import { invariant } from '../../src/base/index.ts';
import type { EtcdNode } from '../../src/gateways/etcd/index.ts';
import { JobsMachine } from '../../src/jobs/index.ts';
import type {
  DatedState,
  LogNoteKeeper,
  RaftNode,
  ServiceUpgrades,
  StateMachine,
} from '../../src/node/index.ts';
import { ETCD_VERSION, type Channel, type ChannelEvents } from '../../src/protocol/index.ts';
import {
  decodeQueryResponse,
  encodeQuery,
  levelForCommand,
  RegistryStateMachine,
  shedding,
} from '../../src/registry/index.ts';
import type { RegistryLimits, Revision, Rights } from '../../src/registry/index.ts';
import type { RegistryView } from '../../src/registry/registry-view.ts';
import { RegistryService, type ServiceLimits } from '../../src/server/index.ts';
import {
  checkMachines,
  hostedMachinesOf,
  type Machines,
} from '../../src/server/lifecycle/machine-options.ts';
import { Maintenance } from '../../src/server/lifecycle/maintenance.ts';
import { runTreeWork } from '../../src/server/lifecycle/hash-tree-scheduler.ts';
import { serviceUpgrades } from '../../src/server/lifecycle/service-upgrades.ts';
import { datedState, WallClock } from '../../src/server/lifecycle/wall-clock.ts';
import type { SimulatedProcess } from './process-clock.ts';

export const CLUSTER_NAME = 'simulated';

/** A node's application, from one start of the node to its end. */
export interface Application {
  readonly stateMachine: StateMachine;
  /** See `NodeOptions`. True for a user's machine. */
  readonly mayAwaitSnapshot?: boolean;
  /** See `NodeOptions`. */
  readonly shedding?: typeof shedding;
  /** The state of the registry; absent if the application has none. */
  readonly registry?: RegistryView;
  /**
   * Creates the keeper of the notes that a leader adds to log entries, such as its wall-clock time.
   * Absent if the application has none.
   */
  notes?(incarnation: Pick<SimulatedProcess, 'date'>): LogNoteKeeper;
  /** Lets the node of a replica count its downtime. */
  readonly downtime?: DatedState;
  /** Lets the node of a replica put upgrades off until they are used. */
  readonly upgrades?: ServiceUpgrades;
  /** Hashes the application's state. Two hashes are equal if and only if the states are equal. */
  hash(): Promise<string>;
  /**
   * Starts to serve clients; absent if clients call the node itself.
   * @param restartEmpty ends the node, and starts it with an empty store
   */
  serve?(node: RaftNode, incarnation: SimulatedProcess, restartEmpty: () => void): Service;
  /**
   * The contents that a backup taken now would have; undefined while a command is unfinished.
   * Absent without support for backups.
   */
  backup?(): ApplicationBackup | undefined;
  /** Absent if the application does not depend on the cluster's level. */
  readonly levels?: ApplicationLevels;
}

export interface ApplicationBackup {
  readonly revision: number;
  /** Cluster time in ms. */
  readonly time: number;
  /** A short fingerprint of the users' permissions. */
  readonly rights: string;
  chunks(): Iterable<Uint8Array>;
}

/** The parts of an application that depend on the cluster's level. */
export interface ApplicationLevels {
  /** The cluster level that the application's state has reached. */
  now(): number;
  /** The lowest level at which the command may be in the log. */
  neededFor(command: Uint8Array): number;
  /** Whether any lock is held. */
  hasLocks(): boolean;
}

/**
 * Opens a client's channel to the node. `login` is the credential that the client acts under.
 * Without a login, the client has a node's full permissions.
 */
export type OpenClientChannel = (events: ChannelEvents, login?: number) => Channel;

export interface Service {
  readonly openChannel: OpenClientChannel;
  readonly openOwn: RegistryService['openOwnChannel'];
  /** The node's interface for etcd clients. */
  readonly etcd: EtcdNode;
  /** Called after a batch was applied, or a snapshot restored. */
  applied(): void;
  /** See `NodeOptions.isObserved`. */
  isObserved(): boolean;
  leaderChanged(): void;
  /** Reinstalls the node, as an operator would. */
  reinstall(timeoutMs: number): Promise<void>;
  /** Ends the channels of all clients. */
  close(): void;
  end(): void;
}

/** Creates the application at each start of a node; `id` is the node's id. */
export type CreateApplication = (id?: string) => Application;

/** A hash of the application's whole state, computed from its snapshot. */
export async function snapshotHash(machine: Pick<StateMachine, 'snapshot'>): Promise<string> {
  const hash = createHash('sha1');
  for await (const chunk of machine.snapshot()) hash.update(chunk);
  return hash.digest('hex');
}

const ANY_LOCK = { type: 'locks', start: '', end: undefined, limit: 1 } as const;

/**
 * A registry that fails an assertion if it is queried or snapshotted while a command is partly
 * applied.
 */
class WatchedRegistry extends RegistryStateMachine {
  override query(request: Uint8Array, login?: number): Uint8Array {
    invariant(this.view.isWhole, 'no query is served from the middle of a command');
    return super.query(request, login);
  }

  override snapshotChunks(): IterableIterator<Uint8Array> {
    invariant(this.view.isWhole, 'no snapshot is taken in the middle of a command');
    return super.snapshotChunks();
  }
}

/**
 * Summarizes users, roles and logins, for comparison with a restored cluster. Logins that expire
 * are left out, since the restored cluster removes them when they are due.
 */
function rightsText(rights: Rights): string {
  if (rights.isOpen) return 'everybody may do everything';
  const { users, roles, logins } = rights.records;
  const lasting = new Map([...logins].filter(([, { endsAt }]) => endsAt === 0));
  const { digest } = rights.with({ logins: lasting, at: 0 as Revision });
  return `guests have few rights, with ${users.size} users and ${roles.size} roles (${digest})`;
}

function etcdNodeOf(registry: WatchedRegistry, service: RegistryService): EtcdNode {
  return {
    usesTls: false,
    version: ETCD_VERSION,
    condition: () => 'current',
    isQuarantined: false,
    limits: () => ({ ...registry.view.limits, ...service.limits }),
    stateBytes: () => 0,
    openReader: (revisions) => registry.view.openReader(revisions),
    watchWindowBytes: service.limits.watchWindowBytes,
    level: () => registry.view.level,
    revision: () => registry.view.revision,
    compactRevision: () => registry.view.compactRevision,
    takeoverRevision: () => registry.view.takeoverRevision,
    status: () => service.statusReport(),
    shownLease: (session) => registry.view.shownLease(session),
    logins: service.webLogins,
    openChannel: service.openChannel,
    admit: () => 'there are no sockets',
  };
}

/** The registry, with these limits and users' state machines on every node. */
export function registryApplication(
  limits: Partial<RegistryLimits>,
  machines: Machines = {},
  serviceLimits: Partial<ServiceLimits> = {},
): Application {
  const registry = new WatchedRegistry({
    limits,
    machines: hostedMachinesOf(checkMachines(machines)),
    jobs: new JobsMachine(),
  });
  return {
    stateMachine: registry,
    shedding,
    registry: registry.view,
    notes: (incarnation) => new WallClock(() => incarnation.date(), registry),
    downtime: datedState(registry),
    upgrades: serviceUpgrades(registry, { stage: 'production', levelDelayMs: 0 }),
    hash: () => {
      const hash = createHash('sha1');
      for (const chunk of registry.snapshotChunks()) hash.update(chunk);
      return Promise.resolve(hash.digest('hex'));
    },
    backup: () => {
      const { revision, time } = registry.view;
      if (!registry.view.isWhole) return undefined;
      const rights = rightsText(registry.view.rights);
      return { revision, time, rights, chunks: () => registry.snapshotChunks() };
    },
    levels: {
      now: () => registry.view.level,
      neededFor: levelForCommand,
      hasLocks: () => {
        const result = decodeQueryResponse(registry.query(encodeQuery(ANY_LOCK)));
        return result.type === 'locks' && result.locks.length > 0;
      },
    },
    serve(node, incarnation, restartEmpty) {
      const service = new RegistryService({
        node,
        registry,
        limits: serviceLimits,
        clusterName: CLUSTER_NAME,
        environment: incarnation,
        maintain: (action, options) => maintenance.maintain(action, options),
      });
      const endTreeWork = runTreeWork(registry, incarnation);
      const maintained = { node, service, registry, stopBackgroundTasks: endTreeWork };
      const maintenance = new Maintenance({
        instance: maintained,
        environment: incarnation,
        restartEmpty,
      });
      maintenance.watch();
      return {
        openChannel: service.openChannel,
        openOwn: (events) => service.openOwnChannel(events),
        etcd: etcdNodeOf(registry, service),
        applied: () => service.applied(),
        isObserved: () => service.isObserved,
        leaderChanged: () => service.leaderChanged(),
        reinstall: (timeoutMs) => maintenance.maintain('reinstall', { timeoutMs }),
        close: () => service.close(),
        end: () => {
          maintenance.stop();
          endTreeWork();
        },
      };
    },
  };
}
