/** Checks that the ports of the development cluster are free before any node starts. */
import { createServer } from 'node:net';
import { rejected } from '../exit.ts';

/**
 * Throws `address-in-use` if a port is taken. Waiting for the node to fail is not enough: meanwhile
 * the port's owner, most likely another development cluster, could respond and make this cluster
 * look ready.
 */
export async function checkPortsFree(endpoints: readonly string[]): Promise<void> {
  for (const endpoint of endpoints) {
    const reason = await listenError(endpoint);
    if (reason === undefined) continue;
    const text = `cannot listen on ${endpoint} (${reason}): is another 'holdfast dev' running?`;
    throw rejected('address-in-use', `${text} Stop it, or choose other ports with --port`);
  }
}

/** The reason why the endpoint cannot be listened on; undefined when it can. */
function listenError(endpoint: string): Promise<string | undefined> {
  const at = endpoint.lastIndexOf(':');
  const address = { host: endpoint.slice(0, at), port: Number(endpoint.slice(at + 1)) };
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error) => resolve(error.message));
    server.listen({ ...address, exclusive: true }, () => server.close(() => resolve(undefined)));
  });
}
