/** What the processes of one machine share: a disk, a lock, the holder's file and the ports. */
import { messageOf } from '../../src/base/index.ts';
import type { EndpointEvents } from '../../src/client/link/link.ts';
import type { Holder } from '../../src/log-store/lock/holder-file.ts';
import type { Channel } from '../../src/protocol/index.ts';
import type { Seal } from '../../src/raft/index.ts';
import { SimulatedStorage } from '../replicas/backups/storage.ts';
import { ClientConnection, type ConnectionHost } from '../simulation/client-connection.ts';
import { SimulatedDisk } from '../simulation/disk.ts';
import type { SimulatedNode } from '../simulation/node.ts';
import type { SimulatedProcess } from '../simulation/process-clock.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';
import { ignore } from '../simulation/unobserved.ts';
import { Violations } from '../simulation/violations.ts';
import { World } from '../simulation/world.ts';

export class Machine {
  readonly world: World;
  readonly dice: RandomSource;
  readonly violations: Violations;
  readonly disk: SimulatedDisk;
  /** The storage of backups, if the service has one. */
  readonly storage: SimulatedStorage | undefined;
  /** The data directory, whose name is new with each disk. */
  path = '.holdfast';
  readonly situations: Record<string, number> = {};
  /** The process that has the store's lock. */
  lockedBy: SimulatedProcess | undefined = undefined;
  /** The contents of the holder's file, which outlast a killed process. */
  holder: Holder | undefined = undefined;
  /** The process with backups that has last started a node. */
  servedLast: SimulatedProcess | undefined = undefined;
  /** The contents of the seal's file. */
  seal: Seal | undefined = undefined;
  /** The node at each address. `foreign` is one of another cluster. */
  readonly #ports = new Map<string, SimulatedNode | 'foreign'>();
  /** Each open connection, with the process of its client. */
  readonly #connections = new Map<ClientConnection, SimulatedProcess>();

  constructor(seed: number, hasBackups: boolean) {
    this.world = new World(seed, { wakesOnly: true });
    this.dice = new RandomSource(randomFor(seed, 'machine'));
    this.violations = new Violations(() => this.world.now);
    const latency = { minLatencyMs: 0.1, maxLatencyMs: this.dice.magnitude(0.5, 20) };
    this.disk = new SimulatedDisk({ ...latency, isSynchronous: false }, this.dice);
    this.storage = hasBackups ? new SimulatedStorage(this, false) : undefined;
  }

  /** Call it when no process runs. */
  replaceDisk(): void {
    this.disk.replace(undefined);
    this.holder = undefined;
    this.seal = undefined;
    this.path = `.holdfast-${this.world.count()}`;
  }

  /** Runs until the reads of a check have ended. */
  async audit(reads: Promise<void>): Promise<void> {
    let isDone = false;
    void reads
      .catch((error: unknown) => this.violations.report('calls-succeed', messageOf(error)))
      .then(() => (isDone = true));
    await this.world.until('the reads of a check', () => isDone);
  }

  met(situation: string): void {
    this.situations[situation] = (this.situations[situation] ?? 0) + 1;
  }

  note(line: string): void {
    this.world.logged(`${this.world.now.toFixed(1)} ${line}`);
  }

  /** Returns the address of a new port. */
  listen(node: SimulatedNode): string {
    const address = `127.0.0.1:${this.world.count()}`;
    this.#ports.set(address, node);
    return address;
  }

  /** Closes the port and the store of a process's node. Another cluster may take the port. */
  closeNodeOf(process: SimulatedProcess): void {
    for (const [address, node] of this.#ports) {
      if (node === 'foreign' || node.incarnation !== process) continue;
      if (this.dice.chance(0.5)) this.#ports.set(address, 'foreign');
      else this.#ports.delete(address);
    }
    for (const connection of this.#connections.keys()) {
      if (connection.node?.incarnation === process) connection.reset('connection reset');
    }
    if (this.disk.owner === process) this.disk.owner = undefined;
  }

  /** Ends a process, and frees what the system frees. */
  end(process: SimulatedProcess, isPowerLost: boolean): void {
    process.end();
    if (this.disk.owner === process) this.disk.crash(isPowerLost);
    this.closeNodeOf(process);
    for (const [connection, client] of this.#connections) {
      if (client === process) connection.close();
    }
    if (this.lockedBy === process) this.lockedBy = undefined;
  }

  dial(client: SimulatedProcess, address: string, events: EndpointEvents): Channel {
    const { world, dice } = this;
    const latencyMs = (): number => dice.magnitude(0.05, 2);
    if (this.#ports.get(address) === 'foreign') {
      this.met('foreignNodeDialed');
      const reject = (): void => events.closed('this is another cluster', 'wrong-cluster');
      return { send: ignore, close: client.setTimer(latencyMs(), reject) };
    }
    const host: ConnectionHost = {
      world,
      random: world.random,
      latencyMs,
      isWelcomeFirst: true,
      nodeAt: () => {
        const node = this.#ports.get(address);
        return node === 'foreign' ? undefined : node;
      },
      respondsAt: () => true,
      opened: (connection) => this.#connections.set(connection, client),
      closed: (connection) => this.#connections.delete(connection),
      broken: ignore,
      acceptedDamage: ignore,
    };
    return new ClientConnection(host, client, address, events);
  }
}
