import { HoldfastError, type RegistryOptions } from '../../../src/client/index.ts';
import { RetryingLink } from '../../../src/client/link/retrying-link.ts';
import type { OpenEndpoint } from '../../../src/client/link/link.ts';
import { MemberCalls } from '../../../src/client/link/member-calls.ts';
import { registrySettings, type RegistrySettings } from '../../../src/client/values/settings.ts';
import { RegistryClient } from '../../../src/client/registry-client.ts';
import { FakeCluster } from './fake-cluster.ts';
import { VirtualTime } from './virtual-time.ts';

export const ADDRESSES: readonly string[] = ['a:1', 'b:1', 'c:1'];

export interface Harness {
  readonly time: VirtualTime;
  readonly cluster: FakeCluster;
  readonly link: RetryingLink;
  readonly registry: RegistryClient;
  /** Makes another client of the same cluster. */
  readonly another: (options?: RegistryOptions) => RegistryClient;
}

export interface HarnessOptions extends RegistryOptions {
  readonly seed?: number;
  readonly endpoints?: readonly string[];
  readonly followLeader?: boolean;
  readonly silenceMs?: number;
  /** Wraps the way in which the client connects. */
  readonly through?: (open: OpenEndpoint) => OpenEndpoint;
}

/** A client and a cluster of three nodes, led by the first, in virtual time. */
export function harness({ silenceMs = 500, ...options }: HarnessOptions = {}): Harness {
  const { seed = 1, endpoints = ADDRESSES, followLeader = true, through, ...registry } = options;
  const time = new VirtualTime(seed);
  const cluster = new FakeCluster(time, ADDRESSES);
  const open = through?.(cluster.open) ?? cluster.open;
  const newLink = (settings: { maxInFlight: number }): RetryingLink =>
    new RetryingLink({
      endpoints,
      open,
      environment: time,
      followLeader,
      maxInFlight: settings.maxInFlight,
      connectTimeoutMs: 500,
      silenceMs,
    });
  const newRegistry = (over: RetryingLink, settings: RegistrySettings): RegistryClient => {
    const members = new MemberCalls(over, {
      open: ({ address }, events) => open(address, events),
      environment: time,
      connectTimeoutMs: 500,
      silenceMs,
    });
    return new RegistryClient(over, time, settings, members);
  };
  const another = (other: RegistryOptions = {}): RegistryClient => {
    const settings = registrySettings({ ...registry, ...other });
    return newRegistry(newLink(settings), settings);
  };
  const settings = registrySettings(registry);
  const link = newLink(settings);
  return { time, cluster, link, another, registry: newRegistry(link, settings) };
}

/** A harness whose cluster is at a level, by default the newest. */
export function raisedHarness(
  options?: HarnessOptions,
  level?: number,
): Harness & { readonly run: <T>(promise: Promise<T>) => Promise<T> } {
  const made = harness(options);
  made.cluster.raise(level);
  return { ...made, run: (promise) => made.time.until(promise) };
}

/** Returns the error with which a promise rejects. */
export async function failure(promise: Promise<unknown>): Promise<HoldfastError> {
  try {
    await promise;
  } catch (error) {
    if (error instanceof HoldfastError) return error;
    throw error;
  }
  throw new Error('it did not fail');
}
