/** Three processes of a service, each of which embeds a replica with the file store. */
import { join } from 'node:path';
import { freePorts } from '../../jepsen-lite/real/process-cluster.ts';
import { ClientProcess } from '../load/client-handle.ts';
import { cpuMsOfAll } from '../measure/usage.ts';
import { measured } from '../package.ts';
import { makeWorkspace, removeWorkspace } from '../workspace.ts';

export interface EmbeddedCluster {
  /** Returns a process whose replica leads now, or one whose replica does not. */
  processOf(role: 'leader' | 'follower'): Promise<ClientProcess>;
  /** Returns the processor time of all processes. Rejects if one has ended. */
  cpuMs(): Promise<number>;
  stop(): Promise<void>;
}

const REPLICAS = 3;

/** Resolves when all replicas are ready. */
export async function startEmbedded(): Promise<EmbeddedCluster> {
  const directory = await makeWorkspace();
  const discover = (await freePorts(REPLICAS)).map((port) => `127.0.0.1:${port}`);
  const processes = discover.map(() => new ClientProcess({ client: measured().library }));
  await Promise.all(
    processes.map((one, i) => one.embed(discover, discover[i]!, join(directory, String(i)))),
  );
  return {
    processOf: async (role) => {
      for (const one of processes) if ((await one.role()) === role) return one;
      throw new Error(`no replica is a ${role}`);
    },
    cpuMs: () => cpuMsOfAll(processes.map(({ pid }) => pid)),
    stop: async () => {
      await Promise.all(processes.map((one) => one.stop()));
      await removeWorkspace(directory);
    },
  };
}
