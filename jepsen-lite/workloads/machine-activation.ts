/** State machines beside the registry become active once every node was started with them. */
import { HoldfastError } from '../../src/client/index.ts';
import type { Machines } from '../../src/server/lifecycle/machine-options.ts';
import type { WorkloadContext } from './workload.ts';

const ATTEMPTS = 400;
/**
 * The few polls during a workload's setup. A cluster that starts on an older release has no
 * machines for a long time, so setup does not wait for them.
 */
export const STARTUP_ATTEMPTS = 5;
const PAUSE_MS = 100;
const NOTHING = new Uint8Array(0);

/**
 * Polls until all of the state machines are active, which may need the upgrade of the last node. If
 * one never becomes active, the calls that follow fail, and the run tests nothing.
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
