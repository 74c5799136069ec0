/** The program in each container. `platform.mjs` writes the README's listing beside it. */
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Holdfast } from 'holdfast';
import { run } from './readme.mjs';

const JOB_MS = 30_000;

const node = Holdfast.service('shop');
const { registry } = node;
const exports = node.jobs.queue('exports');
exports.work(async (name, { signal }) => {
  console.log('exports', name);
  await sleep(JOB_MS, undefined, { signal });
});
await node.start();

const routes = {
  run: () => run(registry),
  put: (name) => registry.put(`orders/${name}`, 'paid').then(() => name),
  export: (name) => exports.add(name).then(() => name),
  async orders() {
    const names = [];
    for await (const record of registry.records({ prefix: 'orders/' }))
      names.push(record.key.split('/')[1]);
    return names;
  },
  // The connection of this response stays open through the stop, as that of a proxy does.
  slow: () => sleep(1_000, true),
};

const server = createServer({ keepAliveTimeout: 72_000 }, (request, response) => {
  const [, route, name] = request.url.split('/');
  routes[route](name).then(
    (result) => response.end(JSON.stringify(result)),
    (error) => response.writeHead(500).end(error.message),
  );
});
server.listen(8080, () => console.log('listens'));
node.onShutdown(() => server.close());
