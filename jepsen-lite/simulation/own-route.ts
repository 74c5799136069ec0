import { embeddedRoute, openMembers, type ClientSide } from '../../src/client/embedded.ts';
import type { EmbeddedRoute } from '../../src/client/embedded.ts';
import type { OtherNodes } from '../../src/client/link/detour.ts';
import type { OpenChannel } from '../../src/protocol/index.ts';
import { CLUSTER_NAME } from './application.ts';

/** Returns the route of a program to the node in its process. */
export function routeTo(
  { id, address }: { readonly id: string; readonly address: string },
  openChannel: OpenChannel,
  client: ClientSide,
  others?: OtherNodes,
): EmbeddedRoute {
  const dialing = { ...client, clusterName: CLUSTER_NAME, tls: undefined };
  return embeddedRoute(openMembers({ id, address, openChannel }, dialing), client, others);
}
