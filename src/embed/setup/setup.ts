/**
 * What a start has made of its options, its variables and its host. Every default is filled in, and
 * nothing below `resolve.ts` reads an option. It is plain data, except where an option is a
 * function or an instance, so a Worker can get a copy.
 */
import type { StopSettings } from '../../base/index.ts';
import type { ConnectSettings, RegistrySettings } from '../../client/values/settings.ts';
import type { StateMachine } from '../../node/index.ts';
import type { ResolvedOptions } from '../../server/lifecycle/server-options.ts';
import type { Start } from '../../stores/start-rule.ts';
import type { ReleaseCommand } from '../backends/one-machine/release-command.ts';
import type { BackupSetup } from './backup-options.ts';
import type { DiscoverySetup } from './discovery.ts';
import type { Ports } from './ports.ts';
import type { Host } from './host.ts';
import type { Storage } from './storage.ts';

export type Setup = ClientSetup | FixedSetup | ReplicaSetup | LocalSetup;

/** A service that stores nothing. */
export interface ClientSetup {
  readonly mode: 'client';
  readonly client: ConnectSettings;
}

/** What every process has that may run a node. */
export interface NodeSetup {
  readonly host: Host;
  /** A replica's id and address are placeholders until it has found its own. */
  readonly server: ResolvedOptions;
  /** Those of the process's own client. */
  readonly registry: RegistrySettings;
  readonly ports: Ports;
  readonly storage: Storage;
  readonly backups: BackupSetup | undefined;
  readonly restore: string | undefined;
  /** What `start-rule.ts` asks about this start. */
  readonly start: Start;
  readonly stop: StopSettings;
}

export interface FixedSetup extends NodeSetup {
  readonly mode: 'fixed';
  /** The user's own, in place of the registry. */
  readonly stateMachine: StateMachine | undefined;
}

export interface ReplicaSetup extends NodeSetup {
  readonly mode: 'replica';
  readonly discovery: DiscoverySetup;
}

/** A service that shares a store with the other processes of its machine. */
export interface LocalSetup extends NodeSetup {
  readonly mode: 'local';
  readonly storage: Storage & { readonly data: string };
  /** How it reaches the process that holds the store. */
  readonly client: ConnectSettings;
  /** Set by `admit` for a command that a platform runs without the service's volume. */
  readonly command?: ReleaseCommand | undefined;
}
