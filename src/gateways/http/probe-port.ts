/** The probes of a process without a node: it uses that of another container, or waits. */
import { createServer, type IncomingMessage } from 'node:http';
import type { HostAndPort } from '../../wire/index.ts';
import { mayReadMetrics, NEEDS_METRICS_TOKEN } from './rights.ts';

const PROBES = ['/livez', '/readyz', '/health'];
const ELSEWHERE = 'this port has only probes, while another container holds the store';
const MAX_CONNECTIONS = 100;
const SILENCE_MS = 5_000;

/**
 * Returns a function that frees the port for this process's own node.
 * @param beforeProbe each response waits for its result
 */
export function serveProbes(where: HostAndPort, beforeProbe?: () => Promise<void>): () => void {
  return serve(where, beforeProbe, (path) => {
    if (!PROBES.includes(path)) return [404, ELSEWHERE];
    return [200, path === '/health' ? '{"health":"true"}' : 'ok'];
  });
}

/**
 * Like `serveProbes`, for a process that lives, but needs a person before its node can start.
 * @param metricsTokens as in `HttpApiOptions`
 */
export function serveAdvice(
  where: HostAndPort,
  advice: string,
  metrics: string,
  metricsTokens: readonly string[] | undefined,
): () => void {
  return serve(where, undefined, (path, request) => {
    if (path !== '/metrics') return path === '/livez' ? [200, 'ok'] : [503, advice];
    return mayReadMetrics(request, metricsTokens) ? [200, metrics] : [401, NEEDS_METRICS_TOKEN];
  });
}

function serve(
  where: HostAndPort,
  before: (() => Promise<void>) | undefined,
  responseTo: (path: string, request: IncomingMessage) => readonly [status: number, text: string],
): () => void {
  const server = createServer((request, response) => {
    const { url = '' } = request;
    const respond = (): void => {
      const [status, text] = responseTo(url.split('?')[0]!, request);
      if (status === 401) response.setHeader('www-authenticate', 'Bearer');
      response.writeHead(status, { connection: 'close', 'content-type': 'text/plain' }).end(text);
    };
    Promise.resolve(before?.()).then(respond, () => response.destroy());
  });
  server.maxConnections = MAX_CONNECTIONS;
  server.setTimeout(SILENCE_MS);
  // Another process of this container may serve them already.
  server.on('error', () => undefined);
  server.listen({ ...where, exclusive: true }).unref();
  return () => void server.close();
}
