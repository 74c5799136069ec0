/** A process of a service. For each message it writes a key, and responds with its version. */
import { Holdfast } from 'holdfast';

const node = Holdfast.service('shop', { registry: { requestTimeout: '2m', sessionTtl: '2m' } });
await node.start();
process.on('message', (message) => {
  if (message !== 'write') return;
  void node.registry.put('count', '').then(({ version }) => process.send(version));
});
process.send('ready');
