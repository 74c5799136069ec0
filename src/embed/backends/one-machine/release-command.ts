/**
 * A command that a platform runs with the variables of one machine, but without its volume. It is
 * a client of the running instance. If none runs, the backups carry its writes to the next one.
 */
import { HoldfastError } from '../../../base/index.ts';
import { endpointsOf } from '../../../client/cluster-route.ts';
import { probe } from '../../../client/link/probe.ts';
import type { ConnectSettings } from '../../../client/values/settings.ts';
import type { NodeLogger } from '../../../node/index.ts';
import { formatAddress, parseAddress } from '../../../wire/index.ts';
import { isLocalOnly } from '../../setup/ports.ts';
import type { Host } from '../../setup/host.ts';
import { AS_CLIENT } from '../../setup/platforms.ts';
import type { BackendEvents, OpenBackend } from '../backend.ts';
import { asClient } from '../client.ts';
import { HOSTS } from '../../setup/hosting.ts';
import { backgroundEnvironment } from '../../service/lifetime.ts';

/** A script's first call waits for the start, so there is one try, which a closed port ends. */
const PROBE_MS = 3_000;
const TO_OPEN = 'Restart that with HOLDFAST_LISTEN=[::]:7400 and HOLDFAST_SECRET';

export interface ReleaseCommand {
  /** Undefined if the running instance has no port that this process could reach. */
  readonly endpoint: string | undefined;
  /** What to report if it is not reached. */
  readonly problem: string;
}

/** Call it for a process whose data directory is on no volume. */
export function releaseCommandOf(
  { deployedOn: platform }: Host,
  { data, listen }: { readonly data?: string | undefined; readonly listen?: string },
  isServer: boolean,
): ReleaseCommand | undefined {
  const { privateName: host, isCommand } = platform ?? {};
  if (!(isCommand ?? (host !== undefined && data !== undefined && !isServer))) return undefined;
  const fact = 'this command has no volume, and does not reach the instance with the data';
  if (host === undefined) return { endpoint: undefined, problem: `${fact}. ${AS_CLIENT}` };
  const own = listen === undefined ? undefined : parseAddress(listen);
  if (!own?.port || isLocalOnly(own.host)) {
    return { endpoint: undefined, problem: `${fact}. ${TO_OPEN}` };
  }
  const endpoint = formatAddress({ host, port: own.port });
  const remedy = 'If that is down, or lacks this HOLDFAST_LISTEN, deploy once without this command';
  return { endpoint, problem: `${fact} at ${endpoint}. ${remedy}` };
}

/** Resolves to undefined if the instance does not respond, as before the first deploy. */
export async function reachInstance(
  { endpoint }: ReleaseCommand,
  settings: ConnectSettings,
  log: NodeLogger,
  events: BackendEvents,
): Promise<OpenBackend | undefined> {
  if (endpoint === undefined) return undefined;
  const open = endpointsOf(settings, undefined, PROBE_MS);
  const { status } = await probe(endpoint, open, backgroundEnvironment, PROBE_MS);
  if (status === undefined) return undefined;
  return await asClient({ ...settings, endpoints: [endpoint] }, log).open(events);
}

/** The error for backups that are not final. A start from them would supersede the volume. */
export function unreachedError({ problem }: ReleaseCommand): HoldfastError {
  return new HoldfastError('data-in-use', `${problem}. ${HOSTS}`);
}

/** See `Place.loss`. */
export function lostWrites({ problem }: ReleaseCommand): string {
  return `${problem}. Without HOLDFAST_BACKUPS, its writes would end with it. ${HOSTS}`;
}
