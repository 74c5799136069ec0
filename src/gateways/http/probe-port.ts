/** The probes of a process that has started, and uses the node of another container. */
import { createServer } from 'node:http';
import type { HostAndPort } from '../../wire/index.ts';

const PROBES = /^\/(livez|readyz|health)(\?|$)/;
const ELSEWHERE = 'this port has only probes, while another container holds the store';
const MAX_CONNECTIONS = 100;
const SILENCE_MS = 5_000;

/**
 * Returns a function that frees the port for this process's own node.
 * @param beforeProbe each response waits for its result
 */
export function serveProbes(where: HostAndPort, beforeProbe?: () => Promise<void>): () => void {
  const server = createServer(({ url = '' }, response) => {
    const [, probe] = PROBES.exec(url) ?? [];
    const respond = (): void => {
      response.writeHead(probe ? 200 : 404, { connection: 'close' });
      if (probe === undefined) response.end(ELSEWHERE);
      else response.end(probe === 'health' ? '{"health":"true"}' : 'ok');
    };
    Promise.resolve(beforeProbe?.()).then(respond, () => response.destroy());
  });
  server.maxConnections = MAX_CONNECTIONS;
  server.setTimeout(SILENCE_MS);
  // Another process of this container may serve them already.
  server.on('error', () => undefined);
  server.listen({ ...where, exclusive: true }).unref();
  return () => void server.close();
}
