import { once } from 'node:events';
import { createServer } from 'node:net';
import type { HoldfastError } from '../../base/index.ts';
import { onAbort, dateNow } from '../../system/index.ts';
import {
  systemEnvironment,
  type Environment,
  type NodeId,
  type NodeOptions,
  type RaftNode,
} from '../../node/index.ts';
import type { RegistryStateMachine } from '../../registry/index.ts';
import { AuditFile } from '../audit/audit-file.ts';
import { AuditLog } from '../audit/audit-log.ts';
import { Maintenance } from './maintenance.ts';
import type { RegistryService } from '../registry-service.ts';
import { checkNotAborted, startError } from './start-error.ts';
import { StartLog } from './start-log.ts';
import {
  assembleInstance,
  stopInstance,
  type ServerHooks,
  type ServerInstance,
} from './server-instance.ts';
import { withPort, type ResolvedOptions } from './server-options.ts';

/**
 * A running node of the locking registry. A reinstall replaces `node`, `service` and `registry`.
 */
export interface RunningServer extends AsyncDisposable {
  readonly node: RaftNode;
  readonly service: RegistryService;
  readonly registry: RegistryStateMachine;
  /** Where other nodes and clients reach this node, `host:port`. */
  readonly address: string;
  /**
   * Resolves when the server has ended: to undefined after `stop`, or to the error that stopped it.
   */
  readonly stopped: Promise<HoldfastError | undefined>;
  /** Transfers leadership, responds to open requests, and closes everything. Idempotent. */
  stop(): Promise<void>;
}

/**
 * Starts a node and serves its registry. Resolves when the node takes part in its cluster. A
 * bootstrap waits for all initial members. Rejects with `HoldfastError`:
 *
 * - `data-directory`, `data-in-use`, `corrupt-data` when the store cannot be opened,
 * - `address-in-use` when another process listens on the address,
 * - `configuration-mismatch` when peers or the stored membership disagree with the options,
 * - `aborted` when `signal` was aborted.
 */
export async function startServer(
  options: ResolvedOptions,
  hooks: ServerHooks,
): Promise<RunningServer> {
  const { log, signal } = hooks;
  checkNotAborted(signal);
  const resolved = await resolvePort(options);
  checkNotAborted(signal);
  const environment = options.environment ?? hooks.environment ?? systemEnvironment(log);
  const { audit: path } = options;
  const audit = path === undefined ? undefined : await AuditFile.open(path, environment);
  let server: Server;
  try {
    // The constructor may throw, since it calls the `state` function of the user's state machines.
    server = new Server(resolved, { ...hooks, environment, audit });
  } catch (error) {
    await audit?.close();
    throw error;
  }
  // Explain a slow start only for a node with fixed peers: a replica logs its own reasons for not
  // being ready.
  const startLog = hooks.replica ? undefined : new StartLog(resolved, log);
  const abort = (): void => void server.stop();
  const ignoreAbort = onAbort(signal, abort);
  try {
    await server.start();
  } catch (error) {
    await server.stop();
    throw startError(error, signal);
  } finally {
    startLog?.end();
    ignoreAbort();
  }
  return server;
}

interface ServerContext extends ServerHooks {
  readonly environment: Environment;
  readonly audit: AuditFile | undefined;
}

class Server implements RunningServer {
  readonly address: string;
  readonly #end = Promise.withResolvers<HoldfastError | undefined>();
  readonly stopped: Promise<HoldfastError | undefined> = this.#end.promise;
  readonly #resolved: ResolvedOptions;
  readonly #environment: Environment;
  readonly #hooks: ServerHooks;
  readonly #audit: AuditFile | undefined;
  readonly #auditLog: AuditLog | undefined;
  readonly #maintenance: Maintenance;
  #instance: ServerInstance;
  #restartingEmpty: Promise<void> = Promise.resolve();
  #stopping: Promise<void> | undefined;

  constructor(resolved: ResolvedOptions, { environment, audit, ...hooks }: ServerContext) {
    this.address = resolved.address;
    this.#resolved = resolved;
    this.#environment = environment;
    this.#hooks = hooks;
    this.#audit = audit;
    this.#auditLog = audit && new AuditLog(audit, () => environment.date?.() ?? dateNow());
    this.#instance = this.#assemble(resolved.peers, hooks.replica?.joins);
    const instance = (): ServerInstance => this.#instance;
    this.#maintenance = new Maintenance({
      get instance() {
        return instance();
      },
      environment,
      restartEmpty: () => {
        // Defer the restart, so that the operator's request gets its response before the node
        // stops.
        const responded = new Promise<void>((resolve) => environment.defer(resolve));
        this.#restartingEmpty = responded.then(() => this.#restartEmpty());
      },
    });
  }

  get node(): RaftNode {
    return this.#instance.node;
  }

  get service(): RegistryService {
    return this.#instance.service;
  }

  get registry(): RegistryStateMachine {
    return this.#instance.registry;
  }

  async start(): Promise<void> {
    await this.#instance.node.start();
    this.#maintenance.watch();
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #stop(): Promise<void> {
    this.#maintenance.stop();
    await stopInstance(this.#instance);
    await this.#restartingEmpty;
    await stopInstance(this.#instance);
    this.#auditLog?.close();
    await this.#audit?.close();
    this.#end.resolve(undefined);
  }

  async #restartEmpty(): Promise<void> {
    try {
      await stopInstance(this.#instance);
      await this.#reinstall();
    } catch (error) {
      // Ignore the error if `stop` has interrupted the start.
      if (this.#stopping !== undefined) return;
      const why = startError(error, undefined);
      const text = `this node could not be wiped and resynced: ${why.message}`;
      const remedy = 'The other nodes have all data. Remove the cause, and start this node again';
      this.#environment.log('error', `${text}. It stops. ${remedy}`);
      this.#instance.service.close();
      this.#fail(why);
    }
  }

  /** Ends the server after a fatal error, and resolves `stopped` with that error. */
  #fail(why: HoldfastError): void {
    this.#maintenance.stop();
    this.#auditLog?.close();
    void this.#audit?.close();
    this.#end.resolve(why);
  }

  /**
   * Destroys the store, which must be closed, and starts a new instance. That instance never
   * bootstraps a cluster, and joins only its former one.
   */
  async #reinstall(): Promise<void> {
    await this.#hooks.store.destroy();
    if (this.#stopping !== undefined) return;
    this.#environment.log(
      'info',
      'the store is empty, as the repair requires: waiting for the leader to send the data again',
    );
    const { clusterId, membership } = this.#instance.node.status();
    const known = Object.entries(membership?.members ?? {});
    const members = new Map(known.map(([id, { address }]) => [id as NodeId, address]));
    const joins = clusterId === '' ? undefined : { clusterId, members };
    const { level } = this.#instance.registry.view;
    this.#instance = this.#assemble(new Map(), joins, level);
    await this.#instance.node.start();
  }

  #assemble(
    peers: ReadonlyMap<NodeId, string>,
    joins?: NodeOptions['joins'],
    previousLevel?: number,
  ): ServerInstance {
    return assembleInstance({
      resolved: this.#resolved,
      environment: this.#environment,
      peers,
      joins,
      previousLevel,
      maintain: (action, options) => this.#maintenance.maintain(action, options),
      fatal: (error) => this.#fail(error),
      hooks: this.#hooks,
      audit: this.#auditLog,
    });
  }
}

/**
 * Replaces port 0 by a free port. The port is needed before this node listens, since it is part of
 * the initial membership. If another process takes the port in between, the start fails with
 * `address-in-use`.
 */
export async function resolvePort(options: ResolvedOptions): Promise<ResolvedOptions> {
  if (options.listen.port !== 0) return options;
  const probe = createServer();
  try {
    const { host } = options.listen;
    probe.listen({ port: 0, ...(host !== '::' && { host }), exclusive: true });
    await once(probe, 'listening');
    const address = probe.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    return withPort(options, port);
  } catch (error) {
    throw startError(error, undefined);
  } finally {
    probe.close();
  }
}
