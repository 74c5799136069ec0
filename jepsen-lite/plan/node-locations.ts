/** Ports and folders for the nodes of a plan. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '../real/process-cluster.ts';
import type { PlanNetwork } from './network.ts';
import type { PlanNode } from './plan.ts';

export type NodeLocation = Pick<PlanNode, 'id' | 'port' | 'peerPort' | 'data'>;

export async function findLocations(
  count: number,
  directory: string,
): Promise<readonly NodeLocation[]> {
  const ports = await freePorts(2 * count);
  return await Promise.all(
    Array.from({ length: count }, async (_, i) => {
      const id = `n${i + 1}`;
      const data = join(directory, id);
      await mkdir(data);
      return { id, port: ports[2 * i]!, peerPort: ports[2 * i + 1]!, data };
    }),
  );
}

/** Builds the node descriptions that the plan's `start` receives. */
export function nodesOf(
  locations: readonly NodeLocation[],
  network: PlanNetwork,
): readonly PlanNode[] {
  const nodes = locations.map((location) => ({ ...location, ...network.addresses(location.id) }));
  return nodes.map((node) => ({ ...node, nodes }));
}

/** The path of the file with the node's output, next to its data directory. */
export function logOf({ data }: NodeLocation): string {
  return `${data}.log`;
}
