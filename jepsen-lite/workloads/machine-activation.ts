/** State machines beside the registry become active once every node was started with them. */
import { HoldfastError } from '../../src/client/index.ts';
import type { Machines } from '../../src/server/lifecycle/machine-options.ts';
import type { WorkloadContext } from './workload.ts';

const ATTEMPTS = 400;
/**
 * The attempts for a new cluster. One that starts on an older release has no machines for a while.
 */
export const STARTUP_ATTEMPTS = 5;
const PAUSE_MS = 100;
const NOTHING = new Uint8Array(0);

/**
 * Waits while the cluster lacks one of the machines, as before the upgrade of its last node. If one
 * never becomes active, the calls that follow fail, and the run shows nothing.
 */
export async function whenActive(
  context: WorkloadContext,
  machines: Machines,
  attempts: number = ATTEMPTS,
): Promise<void> {
  for (const name of Object.keys(machines)) {
    const machine = context.machine({ name, callsOver: (raw) => raw });
    for (let attempt = 0; attempt < attempts; attempt++) {
      // Any other result comes from the machine itself, which cannot parse this query.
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
