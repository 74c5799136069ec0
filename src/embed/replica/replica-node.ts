/**
 * Implements `Holdfast.start` with `discover`. The returned node has the same API whether the
 * replica is a voter, a standby or a spare.
 */
import { hostname } from 'node:os';
import type { AutoBackups } from '../../backups/index.ts';
import { HoldfastError, type StopPlan } from '../../base/index.ts';
import { connectWith, routeOf } from '../../client/connect.ts';
import type { Route } from '../../client/link/link.ts';
import type { OwnNode } from '../../client/link/own-endpoint.ts';
import {
  systemClientEnvironment,
  type BackupOptions,
  type HoldfastClient,
} from '../../client/index.ts';
import { registrySettings, type RegistrySettings } from '../../client/values/settings.ts';
import type { Metric } from '../../metrics/index.ts';
import { NodeLogger, pollForLeader, systemEnvironment } from '../../node/index.ts';
import type { Environment, LogLevel, NodeStatus } from '../../node/index.ts';
import { IdleStore, readStoredMember } from '../../replica/index.ts';
import { checkNotAborted, startError } from '../../server/lifecycle/start-error.ts';
import { onAbort, systemTimers } from '../../system/index.ts';
import type { CertificateTexts } from '../../transport/index.ts';
import { loggingTo } from '../client-log.ts';
import { openBackups } from '../open-backups.ts';
import { ClientNode } from '../client-node.ts';
import { callOptions, renewCertificates, type WaitOptions } from '../embedded-node.ts';
import { LocalMachines } from '../local-machines.ts';
import { openListeners, type Listeners } from '../registry-node.ts';
import {
  replicaTls,
  resolveDiscovery,
  type ReplicaSetup,
  type ResolvedDiscovery,
} from './options.ts';
import { openAtOwnAddress } from './address-search.ts';
import { ReplicaProcess } from './replica-process.ts';

const LEADER_POLL_MS = 20;
/** A storage that is away holds a start up for no longer. */
const CHECK_STORAGE_MS = 1_000;
const MAX_HOST_CHARS = 50;
const RANDOM_CHARS = 8;

export interface ReplicaRoute extends Route {
  readonly replica: { readonly own: OwnNode; readonly addresses: () => readonly string[] };
}

export async function startReplica(
  given: ReplicaSetup,
): Promise<ClientNode & { route: ReplicaRoute }> {
  const { signal } = given;
  const discovery = resolveDiscovery(given);
  const registry = registrySettings(given.registry ?? {});
  const log = new NodeLogger(given);
  const environment = systemEnvironment(log);
  const tls = replicaTls(given, log);
  const idle = new IdleStore(given.store, environment);
  const backups = await openBackups(given, discovery.node, environment);
  let node: ReplicaNode | undefined;
  let ignoreAbort: (() => void) | undefined;
  try {
    checkNotAborted(signal);
    const stored = await readStoredMember(idle, environment);
    if (backups !== undefined && stored.log === undefined) await checkStorage(backups);
    const id = stored.id ?? newId(environment);
    const common = { ...given, id, peers: {}, listen: given.listen ?? '', ...(tls && { tls }) };
    // Open the HTTP port first: the probes must not depend on discovery.
    const listeners = {
      ...(await openListeners(common, discovery.node.serviceLimits, log)),
      backups,
    };
    const isAdvertised = given.advertise !== undefined;
    const around = { discovery, environment, listeners, idle, stored, isAdvertised };
    const search = { discovery: discovery.discovery, environment, http: listeners.http, backups };
    node = await openAtOwnAddress(given, search, async (own) => {
      checkNotAborted(signal);
      const process = new ReplicaProcess({ ...around, node: { ...common, ...own }, registry });
      await process.open();
      return new ReplicaNode(process, listeners, discovery, registry);
    }).catch((error: unknown) => {
      listeners.http.close();
      throw error;
    });
    checkNotAborted(signal);
    ignoreAbort = onAbort(signal, () => void node?.stop());
    await node.becomeReady();
    checkNotAborted(signal);
    return node;
  } catch (error) {
    await node?.stop();
    backups?.close();
    await idle.release();
    throw startError(error, signal);
  } finally {
    ignoreAbort?.();
  }
}

/** Fails the rollout that adds an unusable storage, since no recovery would work with that. */
async function checkStorage({ checked }: AutoBackups): Promise<void> {
  const error = await new Promise<HoldfastError | undefined>((resolve) => {
    const cancel = systemTimers.setTimer(CHECK_STORAGE_MS, () => resolve(undefined));
    void checked.then(resolve).then(cancel);
  });
  if (error !== undefined) throw error;
}

/** Creates a replica id from the host name, which operators recognize, and a random suffix. */
function newId(environment: Environment): string {
  const [name = ''] = /[A-Za-z0-9][\w-]*/.exec(hostname()) ?? ['replica'];
  return `${name.slice(0, MAX_HOST_CHARS)}-${environment.newId().slice(0, RANDOM_CHARS)}`;
}

class ReplicaNode extends ClientNode {
  readonly stopped: Promise<HoldfastError | undefined>;
  readonly #process: ReplicaProcess;
  readonly #listeners: Listeners;
  readonly #discovery: ResolvedDiscovery;
  readonly #settings: RegistrySettings;

  constructor(
    process: ReplicaProcess,
    listeners: Listeners,
    discovery: ResolvedDiscovery,
    settings: RegistrySettings,
  ) {
    const { leaderships, resolved } = process;
    const machines = new LocalMachines(
      () => (process.served?.server.registry ?? process.emptyRegistry).view,
      leaderships,
      listeners.log.warn,
      systemTimers,
    );
    const { id, address } = resolved;
    const environment = { client: loggingTo(listeners.log), connect: connectWith };
    const stop = {
      handOverMs: discovery.handOverMs,
      stopTimeoutMs: resolved.settings.stopTimeoutMs,
    };
    super({ environment, id, address, leaderships, machines, stop });
    this.#process = process;
    this.#listeners = listeners;
    this.#discovery = discovery;
    this.#settings = settings;
    this.stopped = process.replica.ended.then(async (why) => {
      await process.close();
      await this.ended(why);
      return why;
    });
  }

  async becomeReady(): Promise<void> {
    const { replica, resolved } = this.#process;
    await replica.ready;
    if (this.stopper.isClosing) throw new HoldfastError('stopped', 'it was stopped');
    const client = this.connect(() => replica.members, {
      clusterName: resolved.clusterName,
      clusterId: replica.clusterId,
      tls: this.#listeners.tls,
      registry: this.#settings,
      own: this.#own,
    });
    this.jobs.hasBackups = this.#listeners.backups !== undefined;
    this.jobs.isEphemeral = this.#discovery.isEphemeral;
    await this.#checkAccess(client);
  }

  /**
   * Throws if the cluster requires authentication but this replica has no CA. Any process could
   * then join the cluster, and this replica's own `registry` would be denied access.
   */
  async #checkAccess(client: HoldfastClient): Promise<void> {
    if (this.#listeners.tls?.ca !== undefined) return;
    const statuses = await client.status();
    if (!statuses.some(({ status }) => status?.open !== undefined)) return;
    const rule = 'this cluster has authentication enabled, but this replica has no tls.ca';
    throw new HoldfastError(
      'configuration-mismatch',
      `${rule}: give all replicas the same tls.key, tls.cert and tls.ca`,
    );
  }

  get #own(): OwnNode {
    const open: OwnNode['open'] = (events, program) =>
      this.#process.served?.server.service.openOwnChannel(events, program);
    return { address: this.address, open };
  }

  get route(): ReplicaRoute {
    const addresses = () => this.addressesOf(this.#process.replica.members);
    return { ...routeOf(this.client), replica: { own: this.#own, addresses } };
  }

  status(): NodeStatus {
    return this.#process.status();
  }

  metrics(): readonly Metric[] {
    return this.#process.metrics();
  }

  get logLevel(): LogLevel {
    return this.#listeners.log.level;
  }

  set logLevel(level: LogLevel) {
    this.#listeners.log.level = level;
  }

  log(level: LogLevel, line: string): void {
    this.#listeners.log.write(level, line);
  }

  override backup(options?: BackupOptions): AsyncIterable<Uint8Array> {
    return (this.#process.served?.node ?? this.client).backup(options);
  }

  async waitForLeader(options?: WaitOptions): Promise<string> {
    const { requestTimeoutMs } = this.#discovery.node.settings;
    const environment = systemClientEnvironment;
    return await pollForLeader({
      id: this.id,
      environment,
      deadlineMs: environment.now() + (callOptions(options).timeoutMs ?? requestTimeoutMs),
      intervalMs: LEADER_POLL_MS,
      leader: () => {
        const { leader, role } = this.status();
        if (role === 'stopped') throw new HoldfastError('stopped', `${this.id} is not running`);
        return leader;
      },
    });
  }

  async saveSnapshot(): Promise<number> {
    const node = this.#process.served?.node;
    if (node !== undefined) return await node.saveSnapshot();
    throw new HoldfastError(
      'invalid-argument',
      `${this.id} is a spare replica, with no data to save: use a voter (see \`holdfast status\`)`,
    );
  }

  get certificateExpiresAt(): number | undefined {
    return this.#listeners.tls?.expiresAt;
  }

  renewCertificates(tls: CertificateTexts): void {
    const { id, address } = this;
    const known = [...this.members(), ...this.#process.replica.status().replicas];
    const isAlone = known.every((one) => one.address === address);
    renewCertificates(this.#listeners.tls, tls, { id, address, isReplica: true, isAlone });
  }

  hurryBackups(): void {
    this.#listeners.backups?.hurry(Infinity);
  }

  announceLeaving(handOverMs: number): void {
    this.#process.replica.announceLeaving(handOverMs);
  }

  protected leave({ handOverMs }: StopPlan): void {
    this.#process.leave(handOverMs);
  }
}
