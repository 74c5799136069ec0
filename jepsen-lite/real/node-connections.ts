/** Direct connections to single processes, and a cluster restored from their backup. */
import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createChosenStore } from './store-module.ts';
import { connect } from '../../src/client/index.ts';
import type { EndpointEvents } from '../../src/client/link/link.ts';
import { tcpEndpoints } from '../../src/client/link/tcp-endpoint.ts';
import {
  systemClientEnvironment,
  type ClientEnvironment,
} from '../../src/client/time/environment.ts';
import { restoreBackup } from '../../src/embed/index.ts';
import type { Channel } from '../../src/protocol/index.ts';
import type { NodeConnections } from '../workloads/single-nodes.ts';
import type { OldDisks } from './old-disks.ts';
import { ProcessCluster } from './process-cluster.ts';

const CONNECT_TIMEOUT_MS = 1_000;
const RESTORED = 'restored';
const TIMEOUT = '30s';

export class RealNodeConnections implements NodeConnections {
  readonly ids: readonly string[];
  readonly environment: ClientEnvironment = systemClientEnvironment;
  /** False, since no program embeds these nodes: they are processes of `holdfast serve`. */
  readonly hasPrograms = false;
  readonly hasTrueDates = true;
  readonly #cluster: ProcessCluster;
  readonly #oldDisks: OldDisks;
  #restored: ProcessCluster | undefined = undefined;

  constructor(cluster: ProcessCluster, initialMembers: readonly string[], oldDisks: OldDisks) {
    this.ids = initialMembers;
    this.#cluster = cluster;
    this.#oldDisks = oldDisks;
  }

  open(id: string, events: EndpointEvents): Channel {
    const address = id === RESTORED ? this.#restored!.endpoints[0]! : this.#cluster.endpoint(id);
    const { environment } = this;
    const { clusterName } = this.#cluster;
    const how = { clusterName, pin: undefined, tls: undefined, environment };
    return tcpEndpoints({ ...how, connectTimeoutMs: CONNECT_TIMEOUT_MS })(address, events);
  }

  rollbacksOf(id: string): number {
    return id === RESTORED ? 0 : this.#oldDisks.rollbacksOf(this.#cluster.directory(id));
  }

  async restore(): Promise<string> {
    const { clusterName, options } = this.#cluster;
    const { guard } = options;
    const file = join(options.directory, 'backup');
    const endpoints = this.ids.map((id) => this.#cluster.endpoint(id));
    await using old = await connect({ endpoints, clusterName, requestTimeout: TIMEOUT });
    await pipeline(old.backup(), createWriteStream(file));

    const directory = join(options.directory, RESTORED);
    const one = { nodes: 1, store: 'file', isDetached: true } as const;
    const cluster = await ProcessCluster.prepare({
      ...one,
      clusterName,
      directory,
      ...(guard && { guard }),
    });
    this.#restored = cluster;
    const [id] = cluster.ids as [string];
    const store = await createChosenStore(one.store, cluster.directory(id));
    await restoreBackup({ file, store, id, peers: { [id]: cluster.endpoint(id) } });
    cluster.startNode(id);
    const patient = { clusterName, requestTimeout: TIMEOUT };
    await using restored = await connect({ endpoints: cluster.endpoints, ...patient });
    await restored.registry.revision();
    return RESTORED;
  }

  async stop(): Promise<void> {
    await this.#restored?.stop();
  }
}
