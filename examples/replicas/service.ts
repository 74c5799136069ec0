/** A small web service that counts its visits. Every replica runs these same lines. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { FileLogStore, Holdfast } from 'holdfast';

const { LISTEN = '', DIRECTORY = '', DATA = '', VOTERS = '3' } = process.env;

const node = await Holdfast.start({
  // A file stands in for DNS. In Kubernetes this is 'dns:app-replicas:7400', with `secret`,
  // and without `listen`.
  discover: async () => (await readFile(DIRECTORY, 'utf8')).split('\n'),
  listen: LISTEN,
  store: new FileLogStore({ path: DATA }),
  voters: Number(VOTERS),
  log: (level, line) => level === 'error' && console.error(line),
  shutdown: true,
});

const server = createServer((request, response) => {
  response.setHeader('connection', 'close');
  if (request.url === '/role') {
    response.end(node.status().replica?.role);
    return;
  }
  node.registry.increment('visits').then(
    (visits) => response.end(String(visits)),
    (error: unknown) => response.writeHead(503).end(String(error)),
  );
});
// At SIGTERM the open requests finish, while the replica hands its role over.
node.onShutdown(() => server.close());
await once(server.listen(0, '127.0.0.1'), 'listening');
// The orchestrator sends requests from now on, and may stop an older replica.
process.send?.(server.address()!);

process.once('disconnect', () => process.exit());
