/** Checks that the ports of the development cluster are free before any node starts. */
import { rejected } from '../exit.ts';

/**
 * Throws `address-in-use` if a port is taken. Waiting for the node to fail is not enough: meanwhile
 * the port's owner, most likely another development cluster, could respond and make this cluster
 * look ready.
 */
export async function checkPortsFree(endpoints: readonly string[]): Promise<void> {
  const { listenError } = await import('../../protocol/index.ts');
  for (const endpoint of endpoints) {
    const reason = (await listenError(endpoint))?.message;
    if (reason === undefined) continue;
    const text = `cannot listen on ${endpoint} (${reason}): is another 'holdfast dev' running?`;
    throw rejected('address-in-use', `${text} Stop it, or choose other ports with --port`);
  }
}
