/** A node with little memory, clients that demand too much of it, and an ordinary client. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { connect as connectTcp, type Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { connect, type ConnectOptions, type HoldfastClient } from '../../src/client/index.ts';
import {
  decodeResponse,
  frameRequest,
  type Request,
  type Response,
} from '../../src/protocol/index.ts';
import {
  CLIENT_PROTOCOL_VERSION,
  encodeClientHello,
  FrameWriter,
  offerHello,
  parseAddress,
  PROTOCOL_VERSION,
  receiveFrames,
} from '../../src/wire/index.ts';
import { until } from '../support/until.ts';
import type { Report, SmallOptions } from './small-node.ts';

const PATIENCE_MS = 30_000;
/** On a busy machine calls may take long; only the results matter. */
const PATIENT = { timeout: PATIENCE_MS };
const MAX_FRAME_BYTES = 32 * 1024 * 1024;

function setTimer(delayMs: number, callback: () => void): () => void {
  const timer = setTimeout(callback, delayMs);
  return () => clearTimeout(timer);
}

type Reported = Partial<{ address: string; line: string; report: Report }>;

/** The node's process, as its parent controls it. */
export class SmallNode implements AsyncDisposable {
  readonly #process: ChildProcess;
  readonly log: string[] = [];
  address = '';
  #report: Report | undefined = undefined;

  private constructor(heapMiB: number, options: readonly SmallOptions[]) {
    const file = fileURLToPath(new URL('small-node.js', import.meta.url));
    this.#process = fork(file, [JSON.stringify(options)], {
      execArgv: [`--max-old-space-size=${heapMiB}`],
    });
    this.#process.on('message', ({ address, line, report }: Reported) => {
      this.address = address ?? this.address;
      this.#report = report ?? this.#report;
      if (line !== undefined) this.log.push(line);
    });
  }

  static async start(heapMiB: number, options: readonly SmallOptions[] = [{}]): Promise<SmallNode> {
    const node = new SmallNode(heapMiB, options);
    try {
      await until('the node to start', () => node.address !== '' || !node.lives, {
        withinMs: 30_000,
      });
    } catch (error) {
      // This process could not end while its child runs.
      node.#process.kill();
      throw error;
    }
    return node;
  }

  get lives(): boolean {
    return this.#process.exitCode === null && this.#process.signalCode === null;
  }

  async memory(): Promise<NodeJS.MemoryUsage> {
    return (await this.report()).memory;
  }

  /** With `lead`, the node also asks for leadership. With `time`, it begins to time stalls. */
  async report(wish: 'report' | 'lead' | 'time' = 'report'): Promise<Report> {
    this.#report = undefined;
    if (this.lives) this.#process.send(wish);
    await until('an answer of the node', () => this.#report !== undefined || !this.lives, {
      withinMs: 30_000,
    });
    if (this.#report === undefined) throw new Error('the node is dead');
    return this.#report;
  }

  /** Suspends the process until it is disposed. Its sockets stay open. */
  freeze(): void {
    this.#process.kill('SIGSTOP');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.lives) return;
    this.#process.kill('SIGCONT');
    this.#process.disconnect();
    await once(this.#process, 'exit');
  }
}

/** Sends protocol frames directly, and ignores every rule except their format. */
export class GreedyClient implements Disposable {
  readonly socket: Socket;
  readonly responses: Response[] = [];
  readonly #frames: FrameWriter;

  private constructor(socket: Socket) {
    this.socket = socket.on('error', () => undefined);
    this.#frames = new FrameWriter(socket, { maxFrameBytes: MAX_FRAME_BYTES });
  }

  /** Rejects with the node's message if the node rejects the connection. */
  static async connect(address: string): Promise<GreedyClient> {
    const { host, port } = parseAddress(address);
    const socket = connectTcp(port, host);
    await once(socket, 'connect');
    const hello = {
      clientProtocolVersion: CLIENT_PROTOCOL_VERSION,
      newestLevel: NEWEST_LEVEL,
      clusterName: '',
    };
    const offer = { streamKind: 'client', version: PROTOCOL_VERSION } as const;
    const payload = encodeClientHello(hello);
    return new Promise((resolve, reject) => {
      offerHello(socket, { ...offer, payload }, { timeoutMs: PATIENCE_MS, setTimer }, (result) => {
        if (result.type !== 'accepted') {
          reject(new Error(result.type === 'refused' ? result.reason : result.error.message));
          return;
        }
        const client = new GreedyClient(socket);
        result.decoder.maxFrameBytes = MAX_FRAME_BYTES;
        receiveFrames(socket, result.decoder, {
          frame: ({ head }) => void client.responses.push(decodeResponse(head)),
          closed: () => undefined,
        });
        resolve(client);
      });
    });
  }

  send(requests: Iterable<Request>): void {
    for (const request of requests) frameRequest(this.#frames, request);
    this.#frames.flush();
  }

  [Symbol.dispose](): void {
    this.socket.destroy();
  }
}

/** An ordinary client, which puts and gets one key after another until it is stopped. */
export class Bystander {
  readonly #client: HoldfastClient;
  readonly #done: Promise<void>;
  #stopped = false;
  served = 0;
  longestMs = 0;

  private constructor(client: HoldfastClient) {
    this.#client = client;
    this.#done = this.#run();
    // `stop` reports the error.
    this.#done.catch(() => undefined);
  }

  static async connect(address: string, more: Partial<ConnectOptions> = {}): Promise<Bystander> {
    return new Bystander(await connect({ endpoints: [address], ...more }));
  }

  /** Rejects when one of its calls failed. */
  async stop(): Promise<void> {
    this.#stopped = true;
    try {
      await this.#done;
    } finally {
      await this.#client.close();
    }
  }

  async #run(): Promise<void> {
    const { registry } = this.#client;
    while (!this.#stopped) {
      const begun = performance.now();
      const text = `${this.served}`;
      await registry.put('bystander', text, PATIENT);
      const record = await registry.get('bystander', PATIENT);
      if (record?.text() !== text) throw new Error(`put ${text}, got ${record?.text()}`);
      this.longestMs = Math.max(this.longestMs, performance.now() - begun);
      this.served++;
    }
  }
}
