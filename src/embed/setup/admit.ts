/** Asks `start-rule.ts` about a setup, before anything is opened or created. */
import { locationOf } from '../../log-store/store-location.ts';
import type { NodeLogger } from '../../node/index.ts';
import { hasFiles, viewDirectory } from '../../stores/directory-view.ts';
import { admit } from '../../stores/start-rule.ts';
import { storeBeside } from '../../stores/store-beside.ts';
import { releaseCommandOf } from '../backends/one-machine/release-command.ts';
import { containerLaunchers, lacksVolume } from './container.ts';
import { checkLocal, type LocalPlace } from './hosting.ts';
import type { LocalSetup, NodeSetup, Setup } from './setup.ts';
import { instanceOutside, placeAt, usesOf } from './start-facts.ts';
import { isInMemory, isInstance } from './storage.ts';

/**
 * Returns the setup with what the disk has shown.
 * @param isServer whether the program has called `start`
 * @throws HoldfastError `configuration-mismatch`
 */
export function admitSetup(setup: Setup, log: NodeLogger, isServer: boolean): Setup {
  if (setup.mode === 'local') return admitShared(setup, log, isServer);
  if (setup.mode !== 'client') admitOwn(setup);
  return setup;
}

/** Checks the data of a node that has them to itself. */
function admitOwn({ host, storage, start }: NodeSetup): void {
  const { data, givenData } = storage;
  admit(start, { uses: usesOf(storage) });
  if (data === undefined) {
    const location = instanceOutside(storage);
    if (location === undefined || hasFiles(location)) return;
    admit({ store: { ...location, isEmpty: true } }, { beside: storeBeside(location) });
  } else if (isInMemory(storage)) {
    admit({ store: 'memory' }, { folder: viewDirectory(data) });
  } else if (host.isSurelyProduction) {
    // A secret alone does not show production here, since a laptop needs one to try several nodes.
    admit(start, { place: { path: data, missingVolume: placeAt(data, givenData).missingVolume } });
  }
}

function admitShared(setup: LocalSetup, log: NodeLogger, isServer: boolean): LocalSetup {
  const { host, storage, start, ports } = setup;
  const disk = host.isTest ? undefined : diskOf(setup);
  const given = { data: storage.givenData, listen: ports.listen };
  const command = disk?.lacksVolume ? releaseCommandOf(host, given, isServer) : undefined;
  const { loss, warning } = disk && !command ? checkLocal(host, disk) : {};
  const place = command ? undefined : { ...placeAt(storage.data, storage.givenData), loss };
  admit({ ...start, isGuest: !isServer }, { place, uses: usesOf(storage) });
  if (warning !== undefined) log.write('warn', warning);
  // Outside production, a container may be a developer's.
  if (loss && start.stage === undefined && !start.mayLoseData) log.write('warn', loss);
  return { ...setup, command };
}

function diskOf({ storage: { data, store }, backups }: LocalSetup): LocalPlace {
  // An instance of a store keeps its data elsewhere, and only a built-in one shows where.
  const kept = isInstance(store) ? locationOf(store)?.path : data;
  return {
    path: kept ?? data,
    lacksVolume: kept !== undefined && lacksVolume(kept),
    hasBackups: backups !== undefined,
    isContainer: containerLaunchers() !== undefined,
  };
}
