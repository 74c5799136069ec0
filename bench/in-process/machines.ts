/**
 * Three embedded nodes in this process that keep a map of keys: with a state machine of
 * `defineStateMachine`, with a raw one, or in the registry. A key and its value take 100 bytes. The
 * calls are those of the leader, or of a client that is connected to the nodes.
 */
import { join } from 'node:path';
import { SqliteLogStore } from '../../adapters/sqlite/index.ts';
import { freePorts } from '../../jepsen-lite/real/process-cluster.ts';
import {
  connect,
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  StateMap,
  type HoldfastNode,
  type StateMachine,
  type StateMachineNode,
  type StartOptions,
} from '../../src/index.ts';
import { unreachable } from '../../src/base/index.ts';
import { keyOf, KEYS } from '../load/load-spec.ts';
import { makeWorkspace, removeWorkspace } from '../workspace.ts';
import type { Nodes, Operate, MachineKind } from './spec.ts';

const IDS = ['a', 'b', 'c'];
const KEY_BYTES = 14;
const TEXT = 'a'.repeat(100 - KEY_BYTES);
const VALUE = Buffer.from(TEXT);

const map = defineStateMachine({
  name: 'map',
  state: () => ({ values: new StateMap<string, string>() }),
  apply({ values }, { key, value }: { key: string; value: string }) {
    values.set(key, value);
  },
});

/** The cheapest possible map of bytes: the first bytes of a command are the key. */
class RawMap implements StateMachine {
  readonly #result: Uint8Array = new Uint8Array(0);
  #commands = new Map<string, Uint8Array>();

  apply(command: Uint8Array): Uint8Array {
    const { buffer, byteOffset } = command;
    this.#commands.set(Buffer.from(buffer, byteOffset, KEY_BYTES).toString('latin1'), command);
    return this.#result;
  }

  query(): Uint8Array {
    return this.#result;
  }

  async *snapshot(): AsyncIterable<Uint8Array> {
    for (const command of Array.from(this.#commands.values())) yield command;
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#commands = new Map();
    for await (const chunk of chunks) this.apply(chunk.slice());
  }
}

/** With a directory, the nodes keep their data there with SQLite. */
export async function startMachines(kind: MachineKind, isDurable: boolean): Promise<Nodes> {
  const directory = isDurable ? await makeWorkspace() : undefined;
  const ports = await freePorts(IDS.length);
  const peers = Object.fromEntries(IDS.map((id, i) => [id, `127.0.0.1:${ports[i]}`]));
  const options = IDS.map((id): StartOptions => {
    const store =
      directory === undefined
        ? new MemoryLogStore()
        : new SqliteLogStore({ path: join(directory, `${id}.db`) });
    return { id, listen: peers[id] ?? '', peers, store };
  });
  const { nodes, operate, disconnect } = await startKind(kind, options);
  return {
    operate,
    stop: async () => {
      await disconnect?.();
      await Promise.all(nodes.map((node) => node.stop()));
      if (directory !== undefined) await removeWorkspace(directory);
    },
  };
}

type Node = HoldfastNode | StateMachineNode;

interface Started {
  readonly nodes: readonly Node[];
  readonly operate: Operate;
  readonly disconnect?: () => Promise<void>;
}

async function startKind(kind: MachineKind, options: readonly StartOptions[]): Promise<Started> {
  switch (kind) {
    case 'typed map': {
      const nodes = await startAll(options, map.create);
      const calls = map.use(await leaderOf(nodes));
      return { nodes, operate: calling((key) => calls.propose({ key, value: TEXT })) };
    }
    case 'raw map': {
      const nodes = await startAll(options, () => new RawMap());
      const leader = await leaderOf(nodes);
      const operate = calling((key) => leader.propose(Buffer.from(key + TEXT, 'latin1')));
      return { nodes, operate };
    }
    case 'registry put': {
      const nodes = await Promise.all(options.map((one) => Holdfast.start(one)));
      const { registry } = await leaderOf(nodes);
      return { nodes, operate: calling((key) => registry.put(key, VALUE)) };
    }
    case 'client command':
    case 'client put': {
      const machines = { map };
      const nodes = await Promise.all(options.map((one) => Holdfast.start({ ...one, machines })));
      const client = await connect({ endpoints: nodes.map(({ address }) => address) });
      const calls = client.machine(map);
      const write = (key: string): Promise<unknown> =>
        kind === 'client put'
          ? client.registry.put(key, VALUE)
          : calls.propose({ key, value: TEXT });
      return { nodes, operate: calling(write), disconnect: () => client.close() };
    }
    default:
      return unreachable(kind);
  }
}

function startAll(
  options: readonly StartOptions[],
  create: () => StateMachine,
): Promise<StateMachineNode[]> {
  return Promise.all(options.map((one) => Holdfast.start({ ...one, stateMachine: create() })));
}

async function leaderOf<N extends Node>(nodes: readonly N[]): Promise<N> {
  const id = await nodes[0]!.waitForLeader();
  return nodes.find((node) => node.id === id)!;
}

function calling(write: (key: string) => Promise<unknown>): Operate {
  return (sequence, done) => void reportWhenDone(write(keyOf(sequence, KEYS)), done);
}

async function reportWhenDone(
  written: Promise<unknown>,
  done: (failed: boolean) => void,
): Promise<void> {
  try {
    await written;
    done(false);
  } catch {
    done(true);
  }
}
