/** What jobs need from a client. `testJobs` provides the same without a cluster. */
import { HoldfastError, levelFor, releaseOf, supports } from '../../base/index.ts';
import { JOBS, type JobCommand, type JobQuery } from '../../registry/schema/index.ts';
import type { MachineAnswer, RawMachine, RawMachineCommand } from '../api/machines.ts';
import type { Session } from '../api/sessions.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { statusIn } from '../link/link.ts';
import { machineCalls } from '../machines/raw-machine.ts';
import { programNamed, type ClientEnvironment } from '../time/environment.ts';

/** How a cluster without jobs rejects them: it takes them for a user's machine that it lacks. */
const BELOW_LEVEL: ReadonlySet<string> = new Set(['no-such-machine', 'invalid-command', 'denied']);

export type WorkerSession = Pick<Session, 'id' | 'signal' | 'close'>;

export interface JobsHost {
  readonly environment: ClientEnvironment;
  /** Names this process to operators. */
  readonly label: string;
  /** How long a stopping worker tries to record its results. */
  readonly requestTimeoutMs: number;
  readonly machine: Pick<RawMachine, 'propose' | 'query' | 'operation'>;
  /** Yields the events of a machine name, from a revision on. */
  watch(name: string, from: number, signal: AbortSignal): AsyncIterable<{ event: unknown }>;
  openSession(label: string): Promise<WorkerSession>;
  /** Whether a node has reported a level with jobs. */
  hasLevel(): boolean;
  /** Whether the connected node keeps its log in memory only. */
  isInMemory(): Promise<boolean>;
}

export function hostOf(calls: RegistryCalls): JobsHost {
  const { environment, settings, link } = calls;
  const machine = (name: string): RawMachine => machineCalls(calls, { name, callsOver: (m) => m });
  const program = programNamed(settings.name, environment);
  const { requestTimeoutMs } = settings;
  return {
    environment,
    requestTimeoutMs,
    label: program ? `${program.name} (pid ${program.pid} on ${program.host})` : settings.name,
    machine: machine(JOBS),
    watch: (name, from, signal) => machine(name).watch({ topic: '', from, signal }),
    openSession: (label) => calls.sessions.open({ label }),
    hasLevel: () => supports(link.level ?? 0, 'jobs'),
    async isInMemory() {
      const call = { repeatable: true, timeoutMs: requestTimeoutMs, signal: undefined };
      return statusIn(await link.call({ ...call, request: { type: 'status' } })).store === 'memory';
    },
  };
}

export function encodeRequest(request: JobCommand | JobQuery): RawMachineCommand {
  return { needs: 1, body: Buffer.from(JSON.stringify(request)) };
}

export function decodeResult({ buffer, byteOffset, length }: Uint8Array): unknown {
  return JSON.parse(Buffer.from(buffer, byteOffset, length).toString());
}

export function resultOf<T>(host: JobsHost, response: Promise<MachineAnswer>): Promise<T> {
  return response.then(
    ({ payload }) => decodeResult(payload) as T,
    (error: unknown) => explainLevel(host, error),
  );
}

/** Rethrows an error, in terms of jobs if the cluster's level is too low for them. */
export function explainLevel(host: JobsHost, error: unknown): never {
  if (!(error instanceof HoldfastError) || !BELOW_LEVEL.has(error.code)) throw error;
  if (host.hasLevel() && error.code !== 'no-such-machine') throw error;
  const level = levelFor('jobs');
  const rule = `jobs need cluster level ${level}: every node must run ${releaseOf(level)} or later`;
  const text = `${rule}. \`holdfast level\` shows what the cluster waits for`;
  throw new HoldfastError('wrong-version', text, { outcome: error.outcome });
}
