import {
  Holdfast,
  MemoryLogStore,
  type StateMachine,
  type StateMachineNode,
  type StateMachineNodeOptions,
} from '../../../src/index.ts';
import { until } from '../../support/until.ts';
import { freeAddresses } from '../../support/ports.ts';
import { SETTINGS } from './cluster.ts';

export interface MachineCluster extends AsyncDisposable {
  readonly nodes: readonly StateMachineNode[];
  /** The lines that all nodes logged, with the node's id and the level in front. */
  readonly log: readonly string[];
  leader(): Promise<StateMachineNode>;
  follower(): Promise<StateMachineNode>;
}

/** Three nodes in this process, each with a state machine of its own. */
export async function startMachines(
  make: (id: string) => StateMachine,
  options: Partial<StateMachineNodeOptions> = {},
): Promise<MachineCluster> {
  const ids = ['a', 'b', 'c'];
  const endpoints = await freeAddresses(ids.length);
  const peers = Object.fromEntries(ids.map((id, i) => [id, endpoints[i] ?? '']));
  const log: string[] = [];
  const nodes = await Promise.all(
    ids.map((id) =>
      Holdfast.start({
        id,
        listen: peers[id] ?? '',
        peers,
        store: new MemoryLogStore(),
        stateMachine: make(id),
        log: (level, line) => void log.push(`${id} ${level} ${line}`),
        ...options,
        settings: { ...SETTINGS, ...options.settings },
      }),
    ),
  );
  const find = async (role: string): Promise<StateMachineNode> => {
    let found: StateMachineNode | undefined;
    await until(`a ${role}`, () => {
      // All agree, so the role does not change at the next message.
      const leaders = new Set(nodes.map((node) => node.status().leader));
      found = nodes.find((node) => node.status().role === role);
      return leaders.size === 1 && found !== undefined;
    });
    if (found === undefined) throw new Error(`no ${role}`);
    return found;
  };
  return {
    nodes,
    log,
    leader: () => find('leader'),
    follower: () => find('follower'),
    [Symbol.asyncDispose]: async () => {
      await Promise.all(nodes.map((node) => node.stop()));
    },
  };
}

/** Stores the texts it was given, and returns their number. */
export class Texts implements StateMachine {
  readonly texts: string[] = [];

  apply(command: Uint8Array): Uint8Array {
    this.texts.push(Buffer.from(command).toString());
    return Buffer.from(String(this.texts.length));
  }

  query(): Uint8Array {
    return Buffer.from(this.texts.join(' '));
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    const texts = [...this.texts];
    for (const text of texts) yield Buffer.from(`${text}\n`);
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const parts: Uint8Array[] = [];
    for await (const chunk of chunks) parts.push(chunk);
    const lines = Buffer.concat(parts).toString().split('\n').slice(0, -1);
    this.texts.splice(0, this.texts.length, ...lines);
  }
}
