/** Makes the calls of a client on any route: over the network, or to a node in this process. */
import type { BackupOptions } from './api/backup.ts';
import { streamBackup } from './backup/backup-stream.ts';
import type { ClientProcess } from './jobs/host.ts';
import { SILENCE_MS } from './link/connection.ts';
import type { Route } from './link/link.ts';
import { MemberCalls } from './link/member-calls.ts';
import { RegistryClient } from './registry-client.ts';
import type { ClientEnvironment } from './time/environment.ts';
import { parseDuration } from './values/arguments.ts';
import { knownOptions } from './values/option-names.ts';
import type { RegistrySettings } from './values/settings.ts';

const CONNECT_TIMEOUT_MS = 1_000;

export interface RoutedClient {
  /** Closing it closes the route's link. */
  readonly registry: RegistryClient;
  readonly members: MemberCalls;
}

export function clientOn(
  route: Route,
  environment: ClientEnvironment,
  settings: RegistrySettings,
  process?: ClientProcess,
): RoutedClient {
  const members = new MemberCalls(route.link, {
    open: ({ address }, events) => route.open(address, events),
    environment,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    silenceMs: SILENCE_MS,
  });
  const registry = new RegistryClient(route.link, environment, settings, members, process);
  return { registry, members };
}

export function backupOver(
  route: Route,
  environment: ClientEnvironment,
  { requestTimeoutMs }: RegistrySettings,
  options: BackupOptions = {},
): AsyncIterable<Uint8Array> {
  knownOptions('backup', options);
  const { timeout } = options;
  const startTimeoutMs =
    timeout === undefined ? requestTimeoutMs : parseDuration(timeout, 'timeout');
  return streamBackup({ ...route.backupSource!(), environment, startTimeoutMs }, options);
}
