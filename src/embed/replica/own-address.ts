/** Finds the address of this replica among those that discovery lists. */
import { createServer } from 'node:net';
import { HoldfastError, messageOf } from '../../base/index.ts';
import { systemClientEnvironment } from '../../client/index.ts';
import type { Discovery } from '../../client/link/discovery.ts';
import { pause, WaitEnd } from '../../client/time/waiting.ts';
import type { Environment } from '../../node/index.ts';
import { checkNotAborted, startError } from '../../server/lifecycle/start-error.ts';
import { isAnyInterface, parseAddress } from '../../wire/index.ts';
import type { ReplicaSetup } from './options.ts';

const RETRY_MS = 500;
const DISCOVERY_TIMEOUT_MS = 10_000;
const FIRST_WARNING_MS = 8_000;
const NEXT_WARNING_MS = 30_000;

export interface OwnAddress {
  readonly listen: string;
  readonly advertise: string;
}

/**
 * Calls `open` with this replica's address. If the options name none, waits until discovery lists
 * an address at which this process can listen, and tries the next if another process binds it
 * first.
 */
export async function openAtOwnAddress<T>(
  { listen, advertise, signal }: Pick<ReplicaSetup, 'listen' | 'advertise' | 'signal'>,
  discovery: Discovery,
  environment: Environment,
  open: (own: OwnAddress) => Promise<T>,
): Promise<T> {
  const where = listen === undefined ? undefined : parseAddress(listen);
  if (advertise !== undefined) return await open({ listen: listen ?? advertise, advertise });
  if (listen !== undefined && !isAnyInterface(where!.host)) {
    return await open({ listen, advertise: listen });
  }
  let warnAtMs = environment.now() + FIRST_WARNING_MS;
  for (;;) {
    let why = 'discovery lists no free address of this machine';
    const listed = await discoverInTime(discovery, signal).catch((error: unknown) => {
      if (error instanceof HoldfastError && error.code === 'invalid-argument') throw error;
      why = `discovery fails: ${messageOf(error)}`;
      return [];
    });
    checkNotAborted(signal);
    for (const address of listed) {
      if (where !== undefined && parseAddress(address).port !== where.port) continue;
      const fault = await tryListening(address);
      // Skip an address at which this process cannot listen. But with the option `listen` the port
      // is fixed, so let `open` report that it is in use.
      if (fault !== undefined && (listen === undefined || fault !== 'EADDRINUSE')) continue;
      try {
        return await open({ listen: listen ?? address, advertise: address });
      } catch (error) {
        const isTaken = error instanceof HoldfastError && error.code === 'address-in-use';
        if (listen !== undefined || !isTaken || (await tryListening(address)) === undefined)
          throw error;
      }
    }
    if (environment.now() >= warnAtMs) {
      warnAtMs = environment.now() + NEXT_WARNING_MS;
      const remedy =
        'Discovery must list an address for each replica, ready or not: in Kubernetes, use a ' +
        'headless service with publishNotReadyAddresses. Or set advertise';
      environment.log('warn', `this replica does not know its address: ${why}. ${remedy}`);
    }
    await pause(RETRY_MS, systemClientEnvironment, signal);
    checkNotAborted(signal);
  }
}

/** Runs discovery with a timeout, since a user's function may never settle. */
async function discoverInTime(
  discovery: Discovery,
  signal: AbortSignal | undefined,
): Promise<readonly string[]> {
  const text = `no result in ${DISCOVERY_TIMEOUT_MS} ms`;
  const end = new WaitEnd()
    .onAbortOf(signal, () => startError(undefined, signal))
    .after(DISCOVERY_TIMEOUT_MS, systemClientEnvironment, () => new HoldfastError('timeout', text));
  return await end.race(discovery()).finally(() => end.dispose());
}

/** Resolves to the system's error code if this process cannot listen there. */
function tryListening(address: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', ({ code = '' }: NodeJS.ErrnoException) => resolve(code));
    server.listen({ ...parseAddress(address), exclusive: true }, () => {
      server.close(() => resolve(undefined));
    });
  });
}
