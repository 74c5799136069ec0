/** Connects the upgrades of a service to its registry and its clients. */
import { NEWEST_LEVEL } from '../../base/index.ts';
import type { ServiceUpgrades } from '../../node/index.ts';
import type { RegistryStateMachine } from '../../registry/index.ts';
import type { ClientConnection } from '../../transport/index.ts';
import { clientAt, describeClient } from '../requests/connected-client.ts';

const DAY_MS = 86_400_000;

export type ServiceStage = 'development' | 'production';

interface UpgradeOptions {
  readonly stage: ServiceStage;
  /** The setting, if the program has given it. It then replaces the day. */
  readonly levelDelayMs?: number | undefined;
  readonly sharers?: StoreSharers | undefined;
}

/** Returns the option `service` for the node of this registry. */
export function serviceUpgrades(
  registry: RegistryStateMachine,
  { stage, levelDelayMs, sharers }: UpgradeOptions,
): ServiceUpgrades {
  return {
    keepsRollback: stage === 'production',
    // The stage is a guess, and a raise is permanent. A call that needs the level still raises it.
    unusedLevelMs: levelDelayMs ?? DAY_MS,
    stateLevel: () => registry.view.level,
    unmetNeeds: (command, level) => registry.leaderSide.unmetNeeds(command, level),
    olderProcess: () => sharers?.older,
  };
}

/** The other processes of a service on one machine. Each is a client until it takes the store. */
export class StoreSharers {
  readonly #older = new Map<ClientConnection, string>();

  connected(connection: ClientConnection): void {
    const { hello, socket } = connection;
    if (hello.newestLevel >= NEWEST_LEVEL || socket.destroyed) return;
    this.#older.set(connection, describeClient(clientAt(connection)));
    socket.once('close', () => this.#older.delete(connection));
  }

  /** Names one that could not read the store at this release's level. */
  get older(): string | undefined {
    return this.#older.values().next().value;
  }
}
