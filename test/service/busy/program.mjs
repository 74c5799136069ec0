/**
 * A replica that holds a lock, writes steadily, and prints what it sees. A number on its input sets
 * the length of its event loop's iterations, and `check` reads the keys of all replicas.
 */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { Holdfast } from 'holdfast';

const CALLERS = 10;
const WRITE_EVERY_MS = 200;
const UPDATE_PAUSE_MS = 1_000;

const node = Holdfast.service('shop');
await node.start();
const lock = await node.registry.acquire(`own/${process.pid}`, { timeout: '1m' });
lock.signal.addEventListener('abort', () => console.log('failed: the lock is lost'));

let iterationMs = 0;
/** Like a web server's pages, the work blocks the thread between reads of other sockets. */
const server = createServer((socket) =>
  socket.on('data', (request) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, iterationMs / CALLERS);
    if (iterationMs > 0) callers[request[0]].write(request);
  }),
);
await once(server.listen(0, '127.0.0.1'), 'listening');
const { port } = server.address();
const callers = Array.from({ length: CALLERS }, () => connect(port, '127.0.0.1').setNoDelay());

let writes = 0;
setInterval(() => {
  const key = `key/${process.pid}/${writes++}`;
  node.registry.put(key, '').then(
    () => console.log(`wrote ${key}`),
    (error) => console.log(`failed: ${error.message}`),
  );
  const { role, membership } = node.status().node ?? {};
  console.log(`${role} of ${membership?.voters.length ?? 0} voters`);
}, WRITE_EVERY_MS);

/** An update takes twice the round trips of a put, and more since all replicas share its key. */
function updateTotal() {
  node.registry
    .update('total', (total) => String(Number(total?.text() ?? 0) + 1))
    .then(
      () => console.log('updated'),
      (error) => console.log(`failed: ${error.message}`),
    )
    .finally(() => setTimeout(updateTotal, UPDATE_PAUSE_MS));
}
updateTotal();

for await (const line of createInterface(process.stdin)) {
  if (line === 'check') {
    const keys = [];
    for await (const { key } of node.registry.records({ prefix: 'key/' })) keys.push(key);
    console.log(`stored ${keys.join()}.`);
  } else {
    iterationMs = Number(line);
    callers.forEach((caller, at) => caller.write(Uint8Array.of(at)));
  }
}
process.exit();
