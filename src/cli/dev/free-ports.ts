/** Checks that the ports of the development cluster are free before any node starts. */
import { createServer } from 'node:net';
import { rejected } from '../exit.ts';

/**
 * A node that cannot listen exits at once. But by then the process that owns its port, most likely
 * a node of another development cluster, may have responded in its stead.
 */
export async function checkPortsFree(endpoints: readonly string[]): Promise<void> {
  for (const endpoint of endpoints) {
    const reason = await whyNot(endpoint);
    if (reason === undefined) continue;
    const text = `cannot listen on ${endpoint} (${reason}): is another 'holdfast dev' running?`;
    throw rejected('address-in-use', `${text} Stop it, or choose other ports with --port`);
  }
}

/** The reason why the endpoint cannot be listened on; undefined when it can. */
function whyNot(endpoint: string): Promise<string | undefined> {
  const at = endpoint.lastIndexOf(':');
  const address = { host: endpoint.slice(0, at), port: Number(endpoint.slice(at + 1)) };
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error) => resolve(error.message));
    server.listen({ ...address, exclusive: true }, () => server.close(() => resolve(undefined)));
  });
}
