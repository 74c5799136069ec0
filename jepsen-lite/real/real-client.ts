/** A client of a cluster of real processes: the network client, behind proxies of its own. */
import { RetryingLink } from '../../src/client/link/retrying-link.ts';
import { ClusterPin } from '../../src/client/link/cluster-pin.ts';
import { tcpEndpoints } from '../../src/client/link/tcp-endpoint.ts';
import {
  type ClientEnvironment,
  systemClientEnvironment,
} from '../../src/client/time/environment.ts';
import type { NamedMachine, RegistryOptions } from '../../src/client/index.ts';
import type { OpenEndpoint } from '../../src/client/link/link.ts';
import { credentialsOf, type Credentials } from '../../src/client/auth/credentials.ts';
import { withLogin } from '../../src/client/auth/login-channel.ts';
import { MemberCalls, type OpenMember } from '../../src/client/link/member-calls.ts';
import { registrySettings } from '../../src/client/values/settings.ts';
import { RegistryClient } from '../../src/client/registry-client.ts';
import type { ClientCutFault } from '../faults/fault.ts';
import type { OperatorEffect } from './operator-effect.ts';
import { ClientProxies } from './proxies.ts';
import type { CallingClient } from './recorder.ts';

const CONNECT_TIMEOUT_MS = 1_000;
const SILENCE_MS = 1_000;

/** The platform's clock and timers, which can be stopped as if the event loop were blocked. */
class StallableEnvironment implements ClientEnvironment {
  readonly random: () => number;
  #stalledUntilMs = 0;

  constructor(random: () => number) {
    this.random = random;
  }

  stall(forMs: number): void {
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, this.now() + forMs);
  }

  now(): number {
    return systemClientEnvironment.now();
  }

  setTimer(delayMs: number, callback: () => void): () => void {
    let cancel = systemClientEnvironment.setTimer(delayMs, () => {
      const leftMs = this.#stalledUntilMs - this.now();
      if (leftMs <= 0) callback();
      else cancel = this.setTimer(leftMs, callback);
    });
    return () => cancel();
  }

  /** Resolves after `ms`, once all other timers that are due by then have run. */
  pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.setTimer(ms, () => this.setTimer(0, resolve));
    });
  }
}

export interface RealClientParts {
  /** The nodes' own addresses; the client connects to the first one first. */
  readonly endpoints: readonly string[];
  readonly clusterName: string;
  readonly options: RegistryOptions;
  readonly random: () => number;
}

export class RealClient implements CallingClient {
  readonly registry: RegistryClient;
  readonly #environment: StallableEnvironment;
  readonly #proxies: ClientProxies;
  #credentials: Credentials | undefined = undefined;

  private constructor(parts: RealClientParts, proxies: ClientProxies) {
    this.#environment = new StallableEnvironment(parts.random);
    this.#proxies = proxies;
    const environment = this.#environment;
    const settings = registrySettings(parts.options);
    const connectTimeoutMs = CONNECT_TIMEOUT_MS;
    const { clusterName } = parts;
    const pin = new ClusterPin('');
    const reach = tcpEndpoints({
      clusterName,
      pin,
      connectTimeoutMs,
      environment,
      tls: undefined,
    });
    const asGuest: OpenEndpoint = (address, events) => reach(proxies.addressOf(address), events);
    const open: OpenEndpoint = (address, events) =>
      (this.#credentials ? withLogin(asGuest, this.#credentials) : asGuest)(address, events);
    const options = { environment, connectTimeoutMs, silenceMs: SILENCE_MS };
    const link = new RetryingLink({
      ...options,
      endpoints: parts.endpoints,
      open,
      followLeader: true,
      maxInFlight: settings.maxInFlight,
    });
    const openMember: OpenMember = ({ address }, events) => open(address, events);
    const members = new MemberCalls(link, { ...options, open: openMember });
    this.registry = new RegistryClient(link, environment, settings, members);
  }

  static async create(parts: RealClientParts): Promise<RealClient> {
    return new RealClient(parts, await ClientProxies.open(parts.endpoints, parts.random));
  }

  machine<Calls>(definition: NamedMachine<Calls>): Calls {
    return this.registry.machine(definition);
  }

  /** Logs in with this token on the connections that it opens from now on. */
  useToken(token: string): void {
    this.#credentials = credentialsOf({ token });
  }

  pause(ms: number): Promise<void> {
    return this.#environment.pause(ms);
  }

  /** Stops all timers and received data, like a stopped process. */
  stall(forMs: number): () => void {
    this.#environment.stall(forMs);
    this.#proxies.silence();
    return () => this.#proxies.endSilence();
  }

  cut(how: ClientCutFault['how']): Pick<OperatorEffect, 'undo' | 'evidence'> {
    return this.#proxies.cut(how);
  }

  /** Retargets the client's proxy after a node has moved to a new address. */
  moved(from: string, to: string): void {
    this.#proxies.moved(from, to);
  }

  heal(): void {
    this.#proxies.healAll();
  }

  async close(): Promise<void> {
    await this.registry.close();
    await this.#proxies.close();
  }
}
