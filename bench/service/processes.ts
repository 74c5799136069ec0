/** Starts the processes of a service. */
import { fork, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../jepsen-lite/real/process-cluster.ts';
import { cachedPackage } from '../cached-packages.ts';
import { initFor } from '../first-deploy.ts';
import { startRedis } from '../peers/redis.ts';
import { responseOf } from '../run-program.ts';
import { adopt, end } from '../workspace.ts';
import type { ServiceRequest, ServiceSpec } from './spec.ts';

const PROGRAM = fileURLToPath(new URL('process.js', import.meta.url));
const REPLICAS = 3;

export function forkProgram(
  program: string,
  spec: object,
  variables: NodeJS.ProcessEnv,
): ChildProcess {
  // It inherits no variables, which could name a real cluster or bucket.
  const env = { HOLDFAST_LOG_LEVEL: 'error', ...variables };
  return adopt(fork(program, [JSON.stringify(spec)], { env }));
}

/**
 * Begins a cluster of three replicas. `start` gets the variables of each.
 * @param directory has the disks; without it the replicas keep their data in memory
 */
export async function startReplicas<T>(
  library: string,
  start: (variables: NodeJS.ProcessEnv) => Promise<T>,
  directory?: string,
): Promise<T[]> {
  const addresses = (await freePorts(REPLICAS)).map((port) => `127.0.0.1:${port}`);
  const secret = randomBytes(32).toString('hex');
  const variablesOf = (address: string, at: number): NodeJS.ProcessEnv => ({
    HOLDFAST_DISCOVER: addresses.join(),
    HOLDFAST_LISTEN: address,
    HOLDFAST_SECRET: secret,
    ...(directory === undefined
      ? { HOLDFAST_MAY_LOSE_DATA: 'true' }
      : { HOLDFAST_DATA: join(directory, `replica-${at}`) }),
  });
  const [replicas] = await Promise.all([
    Promise.all(addresses.map((address, at) => start(variablesOf(address, at)))),
    initFor(library, { discover: addresses, cluster: 'bench', secret }),
  ]);
  return replicas;
}

export function ask<T>(child: ChildProcess, request: ServiceRequest): Promise<T> {
  child.send(request);
  return responseOf(child);
}

/** Processes that run `process.ts`, with the server that they call. */
export class Deployment {
  readonly processes: ChildProcess[] = [];

  async start(spec: ServiceSpec, variables: NodeJS.ProcessEnv = {}): Promise<ChildProcess> {
    const child = forkProgram(PROGRAM, spec, variables);
    this.processes.push(child);
    await responseOf(child);
    return child;
  }

  async withRole(role: string, among: ChildProcess[] = this.processes): Promise<ChildProcess> {
    for (const child of among) if ((await ask(child, 'role')) === role) return child;
    throw new Error(`no replica is a ${role}`);
  }

  async stop(): Promise<void> {
    await Promise.all(this.processes.map(end));
  }
}

/** Starts Redis, and resolves to a process that calls it. */
export async function startRedisClient(all: Deployment, directory: string): Promise<ChildProcess> {
  const library = cachedPackage('ioredis', 5);
  const port = (await freePorts(1))[0]!;
  all.processes.push(startRedis(directory, port));
  return await all.start({ system: 'redis', library, port });
}
