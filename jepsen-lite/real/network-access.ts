/** Reaches the nodes of `holdfast serve` as a network client does, bypassing the proxies. */
import { connect, HoldfastError, statusOf } from '../../src/client/index.ts';
import type { HoldfastClient, StatusReport } from '../../src/client/index.ts';
import type { Comparison, MemberChanges, NodeAccess } from './node-access.ts';
import type { ProcessCluster } from './process-cluster.ts';

const STATUS_MS = 1_000;
const VERIFY_MS = 20_000;
const REINSTALL_MS = 10_000;
const PROGRESS_KEY = 'jepsen-lite/progress';

export class NetworkAccess implements NodeAccess {
  readonly #cluster: ProcessCluster;
  readonly #isUpgraded: () => boolean;
  #admin: Promise<HoldfastClient> | undefined = undefined;

  /** @param isUpgraded whether the newest versions of all machines have to become active */
  constructor(cluster: ProcessCluster, isUpgraded = (): boolean => false) {
    this.#cluster = cluster;
    this.#isUpgraded = isUpgraded;
  }

  async status(id: string): Promise<StatusReport | undefined> {
    const { clusterName } = this.#cluster;
    const endpoints = [this.#cluster.endpoint(id)];
    const [response] = await statusOf({ endpoints, clusterName, requestTimeout: STATUS_MS });
    return response?.status;
  }

  /**
   * Returns the client for membership changes. It connects once, and concurrent callers share it.
   */
  members(): Promise<MemberChanges> {
    const { endpoints, clusterName } = this.#cluster;
    const connecting = this.#admin ?? connect({ endpoints, clusterName });
    this.#admin = connecting;
    connecting.catch(() => {
      if (this.#admin === connecting) this.#admin = undefined;
    });
    return connecting;
  }

  async reinstall(id: string): Promise<void> {
    const { endpoints, clusterName } = this.#cluster;
    await using client = await connect({ endpoints, clusterName, requestTimeout: '3s' });
    await client.reinstall(id, { timeout: REINSTALL_MS });
  }

  /** Closes the client for membership changes, so that it reconnects to the new addresses. */
  addressesChanged(): void {
    void this.close();
  }

  async serves(ids: readonly string[]): Promise<boolean> {
    const made = await this.#withClient(ids, async ({ registry }) => {
      await registry.put(PROGRESS_KEY, ids.join());
      await registry.get(PROGRESS_KEY);
      return true;
    });
    return made === true;
  }

  async compare(ids: readonly string[]): Promise<Comparison> {
    const members = await this.#withClient(ids, async (client) => {
      return (await client.verify({ timeout: VERIFY_MS })).members;
    });
    if (members === undefined) return { type: 'open', why: 'the replicas could not be compared' };
    const diverged = members.filter(({ state }) => state === 'diverged');
    if (diverged.length > 0) {
      const texts = diverged.map(({ id, differences }) => {
        return `${id} (${differences.map(({ name, kind }) => `${name} ${kind}`).join(', ')})`;
      });
      return {
        type: 'diverged',
        text: `at one log index: ${texts.join('; ')}`,
        nodes: diverged.map(({ id }) => id),
      };
    }
    const others = members.filter(({ state }) => state !== 'equal');
    if (others.length === 0) return await this.#versionsOf(ids);
    const why = others.map(({ id, state, note }) => `${id} is ${state} ${note}`).join('; ');
    return { type: 'open', why };
  }

  async #versionsOf(ids: readonly string[]): Promise<Comparison> {
    if (!this.#isUpgraded()) return { type: 'equal' };
    for (const id of ids) {
      const status = await this.status(id);
      if (status === undefined) return { type: 'open', why: `${id} does not respond` };
      const old = status.machines?.find(({ version, newest }) => version < newest);
      if (old === undefined) continue;
      return {
        type: 'open',
        why: `the newer version of ${old.name} is not active: ${old.waitsFor}`,
      };
    }
    return { type: 'equal' };
  }

  /**
   * Runs `use` with a temporary client of these nodes. Returns undefined on a `HoldfastError`, such
   * as a timeout.
   */
  async #withClient<T>(
    ids: readonly string[],
    use: (client: HoldfastClient) => Promise<T>,
  ): Promise<T | undefined> {
    const { clusterName } = this.#cluster;
    const endpoints = ids.map((id) => this.#cluster.endpoint(id));
    try {
      await using client = await connect({ endpoints, clusterName, requestTimeout: '3s' });
      return await use(client);
    } catch (error) {
      if (error instanceof HoldfastError) return undefined;
      throw error;
    }
  }

  async close(): Promise<void> {
    const admin = this.#admin;
    this.#admin = undefined;
    await admin?.then((client) => client.close()).catch(() => undefined);
  }
}
