/** What jobs need from a client. `testJobs` provides the same without a cluster. */
import { HoldfastError, levelFor, releaseOf, supports, type Feature } from '../../base/index.ts';
import { JOB_REQUESTS, JOBS, type JobRequest } from '../../registry/schema/index.ts';
import { WORKER_SESSIONS } from '../calls/essential-writes.ts';
import type { CallOptions } from '../api/common.ts';
import type { RawMachine, RawMachineCommand } from '../api/machines.ts';
import type { Session } from '../api/sessions.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { RunningFunctions } from '../calls/running-functions.ts';
import { statusIn } from '../link/link.ts';
import { machineCalls } from '../machines/raw-machine.ts';
import { programNamed, type ClientEnvironment } from '../time/environment.ts';

/** How a cluster rejects a request of a later level. Without jobs it lacks their machine. */
const BELOW_LEVEL: ReadonlySet<string> = new Set(['no-such-machine', 'invalid-command', 'denied']);

export type WorkerSession = Pick<Session, 'id' | 'signal' | 'close'>;

/** What a client knows of the process around it. The members may change until its first call. */
export interface ClientProcess {
  /**
   * In a service, handlers and candidates wait for its start, so that a script or a build runs
   * none. One that a reloaded module declares again replaces the earlier one.
   */
  readonly isService: boolean;
  /** The node that this process runs for good; '' if none. */
  nodeId(): string;
  /** Whether the cluster saves backups, which outlast its nodes. */
  hasBackups(): boolean;
  /** Whether the nodes keep their data in memory, as far as this process's own shows. */
  isEphemeral(): boolean;
}

export interface JobsHost {
  /** Absent in a plain client. */
  readonly process?: ClientProcess | undefined;
  readonly environment: ClientEnvironment;
  /** Absent where no process shuts down. */
  readonly functions?: RunningFunctions;
  /** Names this process to operators. */
  readonly label: string;
  /** How long a stopping worker tries to record its results. */
  readonly requestTimeoutMs: number;
  readonly machine: Pick<RawMachine, 'propose' | 'query' | 'operation'>;
  /** Rejects a new write if it could not finish behind the backlog. */
  rejection?(options: CallOptions): Promise<never> | undefined;
  /** Returns a number that grows for as long as the client rejects calls. */
  rejections?(): number;
  /** Yields the events of a machine name, from a revision on. */
  watch(name: string, from: number, signal: AbortSignal): AsyncIterable<{ event: unknown }>;
  openSession(label: string): Promise<WorkerSession>;
  /** The highest level that a node has reported. */
  level(): number;
  /** Whether the connected node keeps its log in memory only. */
  isInMemory(): Promise<boolean>;
}

export function hostOf(calls: RegistryCalls, process: ClientProcess | undefined): JobsHost {
  const { environment, settings, link, functions } = calls;
  const machine = (name: string): RawMachine => machineCalls(calls, { name, callsOver: (m) => m });
  const program = programNamed(settings.name, environment);
  const { requestTimeoutMs } = settings;
  return {
    process,
    environment,
    functions,
    requestTimeoutMs,
    label: program ? `${program.name} (pid ${program.pid} on ${program.host})` : settings.name,
    machine: machine(JOBS),
    rejection: (options) => calls.rejection(options),
    rejections: () => calls.outage.rejections,
    watch: (name, from, signal) => machine(name).watch({ topic: '', from, signal }),
    async openSession(label) {
      const session = await calls.sessions.open({ label });
      WORKER_SESSIONS.add(session);
      return session;
    },
    level: () => link.level ?? 0,
    async isInMemory() {
      const call = { repeatable: true, deadline: calls.deadline(undefined) };
      return statusIn(await link.call({ ...call, request: { type: 'status' } })).store === 'memory';
    },
  };
}

export function encodeRequest(request: JobRequest): RawMachineCommand {
  return { needs: 1, body: Buffer.from(JSON.stringify(request)) };
}

export function decodeResult({ buffer, byteOffset, length }: Uint8Array): unknown {
  return JSON.parse(Buffer.from(buffer, byteOffset, length).toString());
}

/** Rethrows the error of a request, in terms of levels if the cluster's is too low for it. */
export function explainLevel(host: JobsHost, type: JobRequest['type'], error: unknown): never {
  if (!(error instanceof HoldfastError) || !BELOW_LEVEL.has(error.code)) throw error;
  const feature = JOB_REQUESTS[type].type;
  if (supports(host.level(), feature) && error.code !== 'no-such-machine') throw error;
  throw tooEarly(feature, error.outcome);
}

export function tooEarly(feature: Feature, outcome: HoldfastError['outcome']): HoldfastError {
  const [what, level] = [feature === 'jobs' ? 'jobs need' : 'this call needs', levelFor(feature)];
  const rule = `${what} cluster level ${level}: every node must run ${releaseOf(level)} or later`;
  const text = `${rule}. \`holdfast level\` shows what the cluster waits for`;
  return new HoldfastError('wrong-version', text, { outcome });
}
