/** A client process, as the measuring process controls it. */
import { fork, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Figures } from '../measure/figures.ts';
import { latencyFigures } from '../measure/figures.ts';
import { cpuMsOf } from '../measure/usage.ts';
import { measured } from '../package.ts';
import { adopt, end } from '../workspace.ts';
import type { LoadReply, LoadRequest, LoadSpec } from './load-spec.ts';

const PROGRAM = fileURLToPath(new URL('client-process.js', import.meta.url));

/** Reads the CPU time of the servers, in ms. */
export type ReadCpu = () => Promise<number | undefined>;

/** CPU time of the servers, and of the client process. */
type CpuMs = Promise<readonly (number | undefined)[]>;

export class ClientProcess {
  readonly #child: ChildProcess;
  #listener: (reply: LoadReply) => void = () => {};

  /** @param build has the module from which the process takes Holdfast */
  constructor({ client }: { readonly client: string } = measured()) {
    this.#child = adopt(
      fork(PROGRAM, [client], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] }),
    );
    this.#child.on('message', (reply: LoadReply) => this.#listener(reply));
    this.#child.on('exit', () => {
      this.#listener({ type: 'failed', message: 'the client process is gone' });
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Starts a replica in the process, through which it makes all calls from now on. */
  async embed(discover: readonly string[], listen: string, path: string): Promise<void> {
    await this.#ask({ type: 'embed', discover, listen, path });
  }

  /** Returns the Raft role of the process's replica. */
  async role(): Promise<string | undefined> {
    const reply = await this.#ask({ type: 'role' });
    return reply.type === 'role' ? reply.role : undefined;
  }

  /** Puts the first `keys` keys. */
  async fill(endpoints: readonly string[], keys: number): Promise<void> {
    await this.#ask({ type: 'fill', endpoints, keys });
  }

  /** @param serverCpuMs if given, the CPU time of the servers for each operation is measured too */
  async load(spec: LoadSpec, serverCpuMs: ReadCpu = async () => undefined): Promise<Figures> {
    const clientCpuMs: ReadCpu = () => cpuMsOf([this.#child.pid]);
    const read = (): CpuMs => Promise.all([serverCpuMs(), clientCpuMs()]);
    const marks: CpuMs[] = [];
    const reply = await this.#ask({ type: 'load', spec }, () => void marks.push(read()));
    const [before = [], after = []] = await Promise.all(marks);
    if (reply.type !== 'result') throw new Error(`the client process responded with ${reply.type}`);
    const { perSecond, latency, calls } = reply.result;
    return {
      perSecond,
      ...latencyFigures(latency),
      ...microsEach('serverMicros', before[0], after[0], calls),
      ...microsEach('clientMicros', before[1], after[1], calls),
      ...reply.figures,
    };
  }

  async stop(): Promise<void> {
    await end(this.#child);
  }

  #ask(request: LoadRequest, onMark?: () => void): Promise<LoadReply> {
    return new Promise((resolve, reject) => {
      this.#listener = (reply) => {
        if (reply.type === 'begun' || reply.type === 'over') onMark?.();
        else if (reply.type === 'failed') reject(new Error(reply.message));
        else resolve(reply);
      };
      this.#child.send(request);
    });
  }
}

/** The CPU time of one operation in microseconds, under the given name; empty if unknown. */
export function microsEach(
  name: string,
  beforeMs: number | undefined,
  afterMs: number | undefined,
  operations: number,
): Figures {
  if (beforeMs === undefined || afterMs === undefined || operations === 0) return {};
  return { [name]: ((afterMs - beforeMs) * 1000) / operations };
}
