/** Starts the processes of a service. */
import { fork, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { freePorts } from '../../jepsen-lite/real/process-cluster.ts';
import { adopt } from '../workspace.ts';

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

/** Returns the variables of each of three replicas in memory. */
export async function replicaVariables(): Promise<NodeJS.ProcessEnv[]> {
  const addresses = (await freePorts(REPLICAS)).map((port) => `127.0.0.1:${port}`);
  const secret = randomBytes(32).toString('hex');
  return addresses.map((address) => ({
    HOLDFAST_DISCOVER: addresses.join(),
    HOLDFAST_SECRET: secret,
    HOLDFAST_LISTEN: address,
  }));
}
