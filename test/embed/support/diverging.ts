/** Three nodes, some of which store altered commands, and so diverge after a restart. */
import {
  Holdfast,
  MemoryLogStore,
  type HoldfastNode,
  type RegistryNodeOptions,
  type WriteBatch,
} from '../../../src/index.ts';
import { until } from '../../support/until.ts';
import { freeAddresses } from '../../support/ports.ts';
import { SETTINGS } from './cluster.ts';

/** Texts to find in a command, and their replacements of the same length. */
export type Tampering = Readonly<Record<string, string>>;

/** A store whose checksums are right and whose log is complete, but differs from its peers'. */
class TamperingStore extends MemoryLogStore {
  readonly #tampering: Tampering;
  /** A slow node saves its state when it stops, and would not replay the changed commands. */
  rejectsSnapshots = false;

  constructor(tampering: Tampering) {
    super();
    this.#tampering = tampering;
  }

  override write(batch: WriteBatch): Promise<void> {
    const entries = batch.entries?.map((entry) => {
      return { ...entry, data: this.#tamper(entry.data), recorded: undefined };
    });
    return super.write({ ...batch, entries });
  }

  override saveSnapshot(
    ...given: Parameters<MemoryLogStore['saveSnapshot']>
  ): ReturnType<MemoryLogStore['saveSnapshot']> {
    if (this.rejectsSnapshots) return Promise.reject(new Error('the log is to be replayed'));
    return super.saveSnapshot(...given);
  }

  #tamper(data: Uint8Array): Uint8Array {
    let text = Buffer.from(data).toString('latin1');
    for (const [from, to] of Object.entries(this.#tampering)) text = text.replaceAll(from, to);
    return Uint8Array.from(Buffer.from(text, 'latin1'));
  }
}

export interface DivergingCluster extends AsyncDisposable {
  readonly endpoints: readonly string[];
  readonly node: (id: string) => HoldfastNode;
  readonly ids: readonly string[];
  /** Replays what its store kept. */
  readonly restart: (id: string) => Promise<HoldfastNode>;
  /** Waits until this one leads. */
  readonly lead: (id: string) => Promise<void>;
}

export async function divergingCluster(
  tampering: Readonly<Record<string, Tampering>> = {},
): Promise<DivergingCluster> {
  const ids = ['a', 'b', 'c'];
  const endpoints = await freeAddresses(ids.length);
  const peers = Object.fromEntries(ids.map((id, i) => [id, endpoints[i] ?? '']));
  const options = new Map<string, RegistryNodeOptions>();
  for (const id of ids) {
    const store = new TamperingStore(tampering[id] ?? {});
    options.set(id, { id, listen: peers[id] ?? '', peers, store, settings: SETTINGS });
  }
  const nodes = new Map<string, HoldfastNode>();
  const start = async (id: string): Promise<HoldfastNode> => {
    const given = options.get(id);
    if (given === undefined) throw new Error(`no node ${id}`);
    const started = await Holdfast.start(given);
    nodes.set(id, started);
    return started;
  };
  await Promise.all(ids.map(start));
  const node = (id: string): HoldfastNode => {
    const found = nodes.get(id);
    if (found === undefined) throw new Error(`no node ${id}`);
    return found;
  };
  await node('a').waitForLeader({ timeout: '20s' });
  return {
    endpoints,
    ids,
    node,
    restart: async (id) => {
      // A follower on the leader's machine may get the newest entries some ms later.
      const last = Math.max(...[...nodes.values()].map((one) => one.status().lastIndex));
      await until(`${id} has the whole log`, () => node(id).status().lastIndex >= last);
      const store = options.get(id)!.store as TamperingStore;
      store.rejectsSnapshots = true;
      await node(id).stop();
      store.rejectsSnapshots = false;
      return await start(id);
    },
    lead: async (id) => {
      await until(`${id} leads`, async () => {
        if (node(id).status().role === 'leader') return true;
        await node(id)
          .transfer(id)
          .catch(() => undefined);
        return false;
      });
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all([...nodes.values()].map((one) => one.stop()));
    },
  };
}
