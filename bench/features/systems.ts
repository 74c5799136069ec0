/** The systems of one feature. Each is a single node on loopback that syncs every write. */
import { execFile, spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { freePorts } from '../../jepsen-lite/real/process-cluster.ts';
import type * as Library from '../../src/index.ts';
import { cachedPackage } from '../cached-packages.ts';
import { measured } from '../package.ts';
import { Etcd, type EtcdProgram } from '../peers/etcd.ts';
import { GrpcChannel } from '../peers/grpc-channel.ts';
import { startRedis } from '../peers/redis.ts';
import { adopt, end } from '../workspace.ts';

const START_TIMEOUT = '30s';

/** A server with etcd's API, and its command line. */
export interface Server {
  readonly address: string;
  readonly channel: GrpcChannel;
  command(...words: string[]): Promise<string>;
}

/** The part of ioredis that the baselines use. */
export interface Redis {
  call<T = string>(command: string, ...words: (string | number)[]): Promise<T>;
  hgetall(name: string): Promise<Record<string, string>>;
  multi(commands: readonly (readonly string[])[]): { exec(): Promise<unknown> };
  subscribe(channel: string): Promise<unknown>;
  on(event: 'message', listener: () => void): unknown;
  duplicate(): Redis;
  disconnect(): void;
}

/** Resolves to the output of a program, which sees no variable that could name a real cluster. */
export async function run(program: string, ...words: string[]): Promise<string> {
  const options = { env: {}, maxBuffer: Infinity };
  return (await promisify(execFile)(program, words, options)).stdout;
}

export function holdfast(...words: string[]): Promise<string> {
  return run(process.execPath, measured().cli, ...words);
}

export class Systems {
  readonly library: typeof Library;
  readonly #directory: string;
  readonly #etcd: EtcdProgram | undefined;
  readonly #stops = new AsyncDisposableStack();

  private constructor(library: typeof Library, directory: string, etcd: EtcdProgram | undefined) {
    this.library = library;
    this.#directory = directory;
    this.#etcd = etcd;
  }

  static async in(directory: string, etcd: EtcdProgram | undefined): Promise<Systems> {
    return new Systems(await import(pathToFileURL(measured().library).href), directory, etcd);
  }

  newFolder(): string {
    return mkdtempSync(join(this.#directory, 'data-'));
  }

  /** A service on one machine, whose store is in this process. */
  async embedded(options: Library.ServiceOptions = {}): Promise<Library.HoldfastService> {
    const data = this.newFolder();
    const all = { ...options, discover: 'local', data, log: () => undefined } as const;
    const service = this.library.Holdfast.service('bench', all);
    this.#stops.defer(() => service.stop());
    await service.start();
    return service;
  }

  /** `holdfast serve`, and a client of it. */
  async server(): Promise<Server & { readonly registry: Library.Registry }> {
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    const flags = ['--id', 'a', '--listen', address, '--store', 'file', '--data', this.newFolder()];
    const words = [measured().cli, 'serve', ...flags];
    const server = adopt(spawn(process.execPath, words, { env: {}, stdio: 'ignore' }));
    this.#stops.defer(() => end(server));
    const command = (...more: string[]): Promise<string> =>
      holdfast('--endpoints', address, ...more);
    await command('put', 'ready', 'yes', '--timeout', START_TIMEOUT);
    const client = await this.library.connect({ endpoints: [address] });
    this.#stops.defer(() => client.close());
    return { address, channel: this.#channelTo(address), command, registry: client.registry };
  }

  async etcd(): Promise<Server> {
    const program = this.#etcd!;
    const etcd = await Etcd.launch(program, { members: 1 });
    this.#stops.defer(() => etcd.stop());
    const address = await etcd.leader();
    const etcdctl = join(dirname(program.path), 'etcdctl');
    const command = (...words: string[]): Promise<string> =>
      run(etcdctl, '--endpoints', address, ...words);
    return { address, channel: this.#channelTo(address), command };
  }

  async redis(): Promise<Redis> {
    const { Redis: Client } = createRequire(import.meta.url)(cachedPackage('ioredis', 5));
    const port = (await freePorts(1))[0]!;
    const server = startRedis(this.newFolder(), port);
    this.#stops.defer(() => end(server));
    // It retries until the server listens.
    return this.closing(new Client({ host: '127.0.0.1', port }).on('error', () => undefined));
  }

  /** Disconnects a client of Redis before its server stops. */
  closing(client: Redis): Redis {
    this.#stops.defer(() => client.disconnect());
    return client;
  }

  #channelTo(address: string): GrpcChannel {
    return this.#stops.adopt(new GrpcChannel(address), (channel) => channel.close());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stops.disposeAsync();
  }
}
