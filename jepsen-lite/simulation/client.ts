/** A client of a simulated cluster: the real network client, on virtual time. */
import { RetryingLink } from '../../src/client/link/retrying-link.ts';
import type { OtherNodes } from '../../src/client/link/detour.ts';
import { Endpoints } from '../../src/client/link/endpoints.ts';
import type { OpenEndpoint } from '../../src/client/link/link.ts';
import { MemberCalls } from '../../src/client/link/member-calls.ts';
import type { OwnNode } from '../../src/client/link/own-endpoint.ts';
import { registrySettings } from '../../src/client/values/settings.ts';
import { RegistryClient } from '../../src/client/registry-client.ts';
import type { RegistryOptions } from '../../src/client/index.ts';
import { HolderLink, type HolderEvents } from './holder-link.ts';
import type { SimulatedProcess } from './process-clock.ts';

export interface ClientParts {
  readonly incarnation: SimulatedProcess;
  /** The addresses of the nodes. If there is only one, the client expects it to forward calls. */
  readonly endpoints: readonly string[] | Endpoints;
  readonly open: OpenEndpoint;
  /** The nodes to use while the only endpoint is cut off from the leader. */
  readonly others?: OtherNodes | undefined;
  /** The node in the process of a replica's client. */
  readonly own?: OwnNode | undefined;
  readonly options: RegistryOptions;
  readonly connectTimeoutMs: number;
  /** While requests are pending, a connection without data for this long is considered broken. */
  readonly silenceMs: number;
  /** Receives the client's grants and releases of locks. */
  readonly holder?: HolderEvents | undefined;
}

/** Creates a registry client like the one that `connect` returns, over simulated connections. */
export function simulatedRegistry(parts: ClientParts): RegistryClient {
  const { incarnation, open, connectTimeoutMs, silenceMs } = parts;
  const link = simulatedLink(parts);
  const members = new MemberCalls(link, {
    open: ({ address }, events) => open(address, events),
    environment: incarnation,
    connectTimeoutMs,
    silenceMs,
  });
  return new RegistryClient(link, incarnation, registrySettings(parts.options), members);
}

export function simulatedLink(parts: ClientParts): RetryingLink {
  const { incarnation, endpoints, open, connectTimeoutMs, silenceMs, holder } = parts;
  const options = {
    endpoints,
    open,
    environment: incarnation,
    followLeader: endpoints instanceof Endpoints || endpoints.length > 1,
    others: parts.others,
    own: parts.own,
    maxInFlight: registrySettings(parts.options).maxInFlight,
    connectTimeoutMs,
    silenceMs,
  };
  return holder === undefined ? new RetryingLink(options) : new HolderLink(options, holder);
}
