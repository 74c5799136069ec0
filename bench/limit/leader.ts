/** The leader of the bare pipeline. */
import { connect, createServer, type Socket } from 'node:net';
import { openDisk, type Disk } from './disks.ts';
import { FrameCutter, framesOf, HEADER_BYTES } from './frames.ts';
import type { LimitSpec } from './limit-spec.ts';

/** A batch that waits for a majority: the clients to respond to, and their frame numbers. */
interface Batch {
  readonly number: number;
  readonly responses: ReadonlyMap<Socket, number[]>;
}

export class Leader {
  readonly #spec: LimitSpec;
  readonly #disk: Disk;
  readonly #followers: Socket[] = [];
  /** The last batch that each follower, and the leader's own disk, has. */
  readonly #acknowledged: number[] = [];
  #own = 0;
  #number = 0;
  #entries: Uint8Array[] = [];
  #results = new Map<Socket, number[]>();
  #unwritten: Uint8Array[] = [];
  #isWriting = false;
  #isScheduled = false;
  readonly #waiting: Batch[] = [];

  constructor(spec: LimitSpec, directory: string) {
    this.#spec = spec;
    this.#disk = openDisk(spec.disk, directory);
  }

  follow(port: number): void {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    const position = this.#followers.push(socket) - 1;
    this.#acknowledged.push(0);
    const cutter = new FrameCutter((number) => {
      this.#acknowledged[position] = number;
      this.#respond();
    });
    socket.on('data', (chunk: Buffer) => cutter.push(chunk));
  }

  listen(onPort: (port: number) => void): void {
    const server = createServer({ noDelay: true }, (socket) => {
      const cutter = new FrameCutter((number, bytes) => this.#take(socket, number, bytes));
      socket.on('data', (chunk: Buffer) => cutter.push(chunk));
      socket.on('error', () => socket.destroy());
    });
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      if (address !== null && typeof address === 'object') onPort(address.port);
    });
  }

  #take(socket: Socket, number: number, bytes: Uint8Array): void {
    this.#entries.push(bytes);
    const numbers = this.#results.get(socket);
    if (numbers === undefined) this.#results.set(socket, [number]);
    else numbers.push(number);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => this.#flush());
  }

  /** Sends everything that arrived in this event loop iteration as one batch. */
  #flush(): void {
    this.#isScheduled = false;
    const [entries, responses] = [this.#entries, this.#results];
    [this.#entries, this.#results] = [[], new Map()];
    const number = ++this.#number;
    this.#waiting.push({ number, responses });
    const size = entries.reduce((sum, entry) => sum + entry.length, 0);
    const header = Buffer.allocUnsafe(HEADER_BYTES);
    header.writeUInt32LE(size, 0);
    header.writeUInt32LE(number, 4);
    const bytes = Buffer.concat([header, ...entries]);
    for (const follower of this.#followers) follower.write(bytes);
    this.#unwritten.push(...entries);
    if (!this.#isWriting) this.#write();
  }

  #write(): void {
    const [entries, number] = [this.#unwritten, this.#number];
    this.#unwritten = [];
    this.#isWriting = true;
    this.#disk(entries, () => {
      this.#isWriting = false;
      this.#own = number;
      this.#respond();
      if (this.#unwritten.length > 0) this.#write();
    });
  }

  /** Responds to all batches that a majority has. */
  #respond(): void {
    const known = [this.#own, ...this.#acknowledged].toSorted((a, b) => b - a);
    const through = known[Math.floor(known.length / 2)] ?? 0;
    while ((this.#waiting[0]?.number ?? Infinity) <= through) {
      for (const [socket, numbers] of this.#waiting.shift()!.responses) {
        socket.write(framesOf(numbers, this.#spec.replyBytes));
      }
    }
  }
}
