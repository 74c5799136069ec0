/** A local cluster of etcd, for comparison. */
import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../jepsen-lite/real/process-cluster.ts';
import { keyAt, KEYS } from '../load/load-spec.ts';
import { setApart } from '../measure/cores.ts';
import { cpuMsOf } from '../measure/usage.ts';
import { adopt, end, makeWorkspace, removeWorkspace } from '../workspace.ts';
import { ETCD_PATHS, fieldOf, grpcMessage, putRequest } from './etcd-messages.ts';
import { GrpcChannel } from './grpc-channel.ts';

const READY_PATIENCE_MS = 30_000;
const FILL_IN_FLIGHT = 256;

export interface EtcdProgram {
  readonly path: string;
  readonly version: string;
}

export interface EtcdOptions {
  readonly members: number;
  /** Flags without their dashes, in addition to those for names, addresses and the log. */
  readonly flags?: Readonly<Record<string, string>>;
  /** With `https`, the flags must name the certificates, and `leader` cannot be used. */
  readonly scheme?: 'http' | 'https';
}

interface Member {
  process: ChildProcess;
  readonly endpoint: string;
  readonly start: () => ChildProcess;
}

/** The interval between two checks for a leader. */
const POLL_MS = 5;

export class Etcd {
  readonly #members: Member[];
  readonly #directory: string;

  private constructor(members: Member[], directory: string) {
    this.#members = members;
    this.#directory = directory;
  }

  /**
   * Starts three members with default settings. Resolves when they have a leader and the keys that
   * gets read.
   */
  static async start(program: EtcdProgram): Promise<Etcd> {
    const etcd = await Etcd.launch(program, { members: 3 });
    await etcd.#fill();
    return etcd;
  }

  /** Starts an empty cluster, without waiting for a leader. */
  static async launch(
    program: EtcdProgram,
    { members: count, flags: more, scheme = 'http' }: EtcdOptions,
  ): Promise<Etcd> {
    const directory = await makeWorkspace();
    const ports = await freePorts(2 * count);
    const peer = (i: number): string => `${scheme}://127.0.0.1:${ports[count + i]}`;
    const names = Array.from({ length: count }, (_, i) => `m${i}`);
    const cluster = names.map((name, i) => `${name}=${peer(i)}`).join(',');
    const members = names.map((name, i): Member => {
      const endpoint = `127.0.0.1:${ports[i]}`;
      const options = {
        name,
        'data-dir': join(directory, name),
        'listen-client-urls': `${scheme}://${endpoint}`,
        'advertise-client-urls': `${scheme}://${endpoint}`,
        'listen-peer-urls': peer(i),
        'initial-advertise-peer-urls': peer(i),
        'initial-cluster': cluster,
        logger: 'zap',
        'log-level': 'fatal',
        ...more,
      };
      const flags = Object.entries(options).map(([flag, value]) => `--${flag}=${value}`);
      // Its log about connections that h2load closes is not needed.
      const start = (): ChildProcess => adopt(spawn(program.path, flags, { stdio: 'ignore' }));
      return { process: start(), endpoint, start };
    });
    return new Etcd(members, directory);
  }

  get endpoints(): readonly string[] {
    return this.#members.map(({ endpoint }) => endpoint);
  }

  /** A member that does not run has no pid. */
  get pids(): readonly (number | undefined)[] {
    return this.#members.map((member) => (isRunning(member) ? member.process.pid : undefined));
  }

  /** The endpoint of the leader; waits until there is one. */
  async leader(): Promise<string> {
    const deadline = performance.now() + READY_PATIENCE_MS;
    while (performance.now() < deadline) {
      for (const { endpoint } of this.#members.filter(isRunning)) {
        if (await isLeader(endpoint)) return endpoint;
      }
      await sleep(POLL_MS);
    }
    throw new Error('etcd has no leader');
  }

  /** CPU time of all members that run. */
  cpuMs(): Promise<number | undefined> {
    return cpuMsOf(this.pids.filter((pid) => pid !== undefined));
  }

  /** Stops a follower, and gives each of the other members a core of its own. */
  async setApart(): Promise<void> {
    const leader = this.#at(await this.leader());
    const [spare, ...followers] = this.#members.filter((one) => one !== leader);
    await end(spare!.process);
    await setApart([leader, ...followers].map(({ process: child }) => child.pid));
  }

  /** Resolves when the member has ended. */
  async kill(endpoint: string, signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    const member = this.#at(endpoint);
    if (!isRunning(member)) return;
    const { process: child } = member;
    const gone = new Promise<void>((resolve) => child.once('exit', () => resolve()));
    child.kill(signal);
    await gone;
  }

  restart(endpoint: string): void {
    const member = this.#at(endpoint);
    member.process = member.start();
  }

  #at(endpoint: string): Member {
    const member = this.#members.find((one) => one.endpoint === endpoint);
    if (member === undefined) throw new Error(`there is no member at ${endpoint}`);
    return member;
  }

  async stop(): Promise<void> {
    await Promise.all(this.endpoints.map((endpoint) => this.kill(endpoint)));
    await removeWorkspace(this.#directory);
  }

  async #fill(): Promise<void> {
    const channel = new GrpcChannel(await this.leader());
    const value = new Uint8Array(256).fill(97);
    let next = 0;
    const worker = async (): Promise<void> => {
      while (next < KEYS) {
        await channel.call(ETCD_PATHS.put, grpcMessage(putRequest(keyAt(next++), value)));
      }
    };
    try {
      await Promise.all(Array.from({ length: FILL_IN_FLIGHT }, worker));
    } finally {
      channel.close();
    }
  }
}

function isRunning({ process: child }: Member): boolean {
  return child.exitCode === null && child.signalCode === null;
}

/** Calls `Maintenance.Status`: the member's own id is in the header, the leader's in field 4. */
async function isLeader(endpoint: string): Promise<boolean> {
  const channel = new GrpcChannel(endpoint);
  try {
    const empty = grpcMessage(new Uint8Array(0));
    const status = await channel.call('/etcdserverpb.Maintenance/Status', empty);
    const header = fieldOf(status, 1);
    const leader = fieldOf(status, 4);
    return header instanceof Uint8Array && leader !== undefined && fieldOf(header, 2) === leader;
  } catch {
    return false;
  } finally {
    channel.close();
  }
}
