/** State machines beside the registry begin once every node was started with them. */
import { HoldfastError } from '../../src/client/index.ts';
import type { Machines } from '../../src/server/lifecycle/machine-options.ts';
import type { WorkloadContext } from './workload.ts';

const ATTEMPTS = 400;
/** For new clusters. Those that begin with an older release have no machines for some time. */
export const AT_FIRST = 5;
const PAUSE_MS = 100;
const NOTHING = new Uint8Array(0);

/**
 * Waits while the cluster lacks one of the machines, as before the upgrade of its last node. If one
 * never comes in force, the calls that follow fail, and the run shows nothing.
 */
export async function whenActive(
  context: WorkloadContext,
  machines: Machines,
  attempts: number = ATTEMPTS,
): Promise<void> {
  for (const name of Object.keys(machines)) {
    const machine = context.machine({ name, callsOver: (raw) => raw });
    for (let attempt = 0; attempt < attempts; attempt++) {
      // Any other answer is one of the machine, which cannot read this query.
      const code = await machine.query(NOTHING).then(() => undefined, codeOf);
      if (code !== 'no-such-machine') break;
      await context.pause(PAUSE_MS);
    }
  }
}

function codeOf(error: unknown): string {
  if (error instanceof HoldfastError) return error.code;
  throw error;
}
