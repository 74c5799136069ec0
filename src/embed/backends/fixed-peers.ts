/** The backend of a node with fixed peers. All calls go through it, unless it is cut off. */
import { embeddedRoute, openMembers, othersOverTcp, type Peers } from '../../client/embedded.ts';
import type { RecoveredLog } from '../../log-store/index.ts';
import { systemEnvironment, type NodeLogger, type RaftNode } from '../../node/index.ts';
import type { OpenChannel } from '../../protocol/index.ts';
import { openBackups } from '../open-backups.ts';
import { checkRestoredStore } from '../restored-store.ts';
import { startRegistry, type ServedRegistry } from '../serving/served-registry.ts';
import type { FixedSetup } from '../setup/setup.ts';
import type { OpenBackend } from './backend.ts';
import { onOwnStore } from './own-store.ts';

export async function openFixed(
  setup: FixedSetup,
  log: NodeLogger,
  signal: AbortSignal,
): Promise<OpenBackend> {
  const backups = await openBackups(setup, systemEnvironment(log));
  const checkOrigin = backups && ((found: RecoveredLog) => checkRestoredStore(backups, found));
  const started = onOwnStore(setup, log, (store) =>
    startRegistry(setup, { log, backups }, { store, signal, checkOrigin }),
  );
  const close = (): void => backups?.close();
  started.then(({ server }) => server.stopped).then(close, close);
  return backendOn(await started, setup.server.routes);
}

function backendOn(served: ServedRegistry, routes: ReadonlyMap<string, string>): OpenBackend {
  const { node, server, dialing } = served;
  const openChannel: OpenChannel = (events) => server.service.openChannel(events);
  const others = othersOverTcp(dialing, () => peersOf(server.node, routes));
  const route = embeddedRoute(openMembers({ ...node, openChannel }, dialing), dialing, others);
  const failed = server.stopped.then((why) => {
    if (why !== undefined) route.link.giveUp(`its node stopped: ${why.message}`);
    return why;
  });
  return { ...route, node, others, failed, leave: served.stop };
}

function peersOf(node: RaftNode, routes: ReadonlyMap<string, string>): Peers {
  const { clusterId, membership } = node.status();
  const members = clusterId === '' ? [] : Object.entries(membership?.members ?? {});
  const others = members.filter(([id]) => id !== node.id);
  return { clusterId, addresses: others.map(([id, { address }]) => routes.get(id) ?? address) };
}
