import type { HoldfastError, StateVerification } from '../base/index.ts';
import {
  systemClientEnvironment,
  type BackupOptions,
  type CallOptions,
  type Registry,
  type RegistryOptions,
  type ReplicaCare,
  type Verification,
  type VerifyOptions,
} from '../client/index.ts';
import { embeddedRegistry, type EmbeddedParts } from '../client/embedded.ts';
import { registrySettings } from '../client/values/settings.ts';
import type { Metric } from '../metrics/index.ts';
import type { OpenChannel } from '../protocol/index.ts';
import type { LoginKeys } from '../wire/index.ts';
import { shownConfiguration } from './configuration.ts';
import {
  NodeControls,
  type EmbeddedNode,
  type NodeSurroundings,
  renewableTls,
} from './embedded-node.ts';
import { examinationOf } from './examination.ts';
import type { EtcdDoor } from '../etcd/index.ts';
import { etcdDoor, etcdView } from './etcd-front.ts';
import { openFront, type FrontOptions } from './http-front.ts';
import { KeptLog, type RaftNode } from '../node/index.ts';
import { recordDigests } from './last-digests.ts';
import { registryView } from './http-view.ts';
import { Leaderships } from './leaderships.ts';
import { LocalMachines, type LocalDefinition } from './local-machines.ts';
import { PageRegistries } from './page-registries.ts';
import { processMetrics } from './process-metrics.ts';
import {
  startServer,
  type RunningServer,
  type ServerHooks,
  type ServerOptions,
} from '../server/index.ts';

/** A node of the locking registry in this process. */
export interface HoldfastNode extends EmbeddedNode, ReplicaCare {
  /** The registry, used through this node. Work for the leader is forwarded. */
  readonly registry: Registry;
  /**
   * Returns the calls of one of the state machines in `machines`, used through this node. Beside
   * those of clients they have `effects`.
   *
   * @throws HoldfastError `invalid-argument` for a definition without a name
   */
  machine<Calls>(definition: LocalDefinition<Calls>): Calls;
  /**
   * A backup of the whole registry, taken from this node: the bytes that `saveBackup` writes into a
   * file and `restoreBackup` reads. Rejects like `HoldfastClient.backup` when it is interrupted.
   */
  backup(options?: BackupOptions): AsyncIterable<Uint8Array>;
}

const NOTHING_COMPARED: StateVerification = { index: 0, diverged: false, members: [] };

export async function startRegistryNode(
  given: ServerOptions &
    FrontOptions & {
      readonly registry?: RegistryOptions;
      readonly etcd?: boolean;
    },
): Promise<HoldfastNode> {
  const tls = renewableTls(given.tls);
  const log = new KeptLog(given);
  const options = { ...given, ...(tls && { tls }) };
  const settings = registrySettings(options.registry ?? {});
  const leaderships = new Leaderships(options.id);
  const etcd = etcdDoor(options.etcd);
  const front = await openFront(options, log, etcd);
  /** Both are there once the node takes part in its cluster. */
  let started: { readonly node: RegistryNode; readonly server: RunningServer } | undefined;
  const { connections } = front;
  const hooks: ServerHooks = {
    log,
    connections,
    examine: examinationOf({
      log,
      metrics: () => started?.node.metrics() ?? processMetrics(tls?.expiresAt),
      configuration: () => ({
        ...shownConfiguration(options),
        address: started?.server.address,
        limits: started?.server.registry.limits,
        logLevel: log.level,
      }),
      compareMachines: async (asked) => {
        const server = started?.server;
        if (server === undefined || server.registry.machines.inForce.size === 0) {
          return NOTHING_COMPARED;
        }
        return await server.node.compareStates({ ...asked, onlyEntries: true });
      },
    }),
    onLeadership: (term: number | undefined) => leaderships.changed(term),
    onHttp: front.onHttp,
    onStarting: (node: RaftNode) => front.starting(node),
  };
  const server = await startServer(options, hooks).catch((error: unknown) => {
    front.close();
    throw error;
  });
  void server.stopped.then(() => front.close());
  void server.stopped.then(() => etcd?.close());
  const environment = options.environment ?? systemClientEnvironment;
  const { clusterName = '' } = options;
  const common = { nodeId: server.node.id, clusterName, environment, settings, tls: options.tls };
  // Uses the present service, since the registry outlives a re-installation.
  const openChannel: OpenChannel = (events) => server.service.openChannel(events);
  const nodeKeys = (): LoginKeys | undefined => server.service.nodeKeys;
  const parts = embeddedRegistry({ ...common, openChannel, nodeKeys });
  const node = new RegistryNode(server, parts, { leaderships, tls, log, connections }, etcd);
  started = { node, server };
  const pages = new PageRegistries(server, common);
  etcd?.started(etcdView(server, tls !== undefined, options.etcdVersion));
  front.started({ ...registryView(server, parts, pages), metrics: () => node.metrics() });
  return node;
}

class RegistryNode extends NodeControls implements HoldfastNode {
  readonly registry: Registry;
  readonly address: string;
  readonly stopped: Promise<HoldfastError | undefined>;
  readonly #server: RunningServer;
  readonly #parts: EmbeddedParts;
  readonly #machines: LocalMachines;
  readonly #etcd: EtcdDoor | undefined;

  constructor(
    server: RunningServer,
    parts: EmbeddedParts,
    around: NodeSurroundings,
    etcd: EtcdDoor | undefined,
  ) {
    super(() => server.node, around);
    this.#etcd = etcd;
    this.registry = parts.registry;
    this.address = server.address;
    this.#server = server;
    this.#parts = parts;
    this.#machines = new LocalMachines(
      () => server.registry,
      around.leaderships,
      (text) => around.log.write('warn', text),
    );
    this.stopped = this.#closeRegistryWhenOver();
    void this.stopped.then(() => around.leaderships.end());
  }

  override metrics(): readonly Metric[] {
    return [...super.metrics(), ...this.#server.service.metrics()];
  }

  machine<Calls>(definition: LocalDefinition<Calls>): Calls {
    return this.#parts.registry.machine(this.#machines.withLocal(definition));
  }

  backup(options?: BackupOptions): AsyncIterable<Uint8Array> {
    return this.#parts.backup(options);
  }

  verify(options?: VerifyOptions): Promise<Verification> {
    return this.#parts.replicas.verify(options);
  }

  quarantine(id: string, options?: CallOptions): Promise<void> {
    return this.#parts.replicas.quarantine(id, options);
  }

  endQuarantine(id: string, options?: CallOptions): Promise<void> {
    return this.#parts.replicas.endQuarantine(id, options);
  }

  reinstall(id: string, options?: CallOptions): Promise<void> {
    return this.#parts.replicas.reinstall(id, options);
  }

  /** Ends the registry's session first, while the cluster can still be reached. */
  protected async shutDown(): Promise<void> {
    const finishing = this.#machines.stop();
    // Without this condition, calls that come right after `stop` would still be taken.
    if (finishing !== undefined) await finishing;
    await this.registry.close();
    await recordDigests(this.#server);
    await this.#server.node.saveForRestart();
    await this.#etcd?.stopping();
    await this.#server.stop();
  }

  async #closeRegistryWhenOver(): Promise<HoldfastError | undefined> {
    const why = await this.#server.stopped;
    if (why !== undefined) this.#parts.nodeFailed(why.message);
    await this.registry.close();
    return why;
  }
}
