/** A server that counts or ends as its input says. With BECOMES it runs as that user. */
import { createInterface } from 'node:readline';
import { Holdfast } from 'holdfast';

if (process.env.BECOMES) {
  // A first start loads the code, which that user may be unable to read.
  await Holdfast.service('shop').start();
  await Holdfast.service('shop').stop();
  process.setuid(Number(process.env.BECOMES));
}
const node = Holdfast.service('shop', { registry: { requestTimeout: '1m' } });
const COMMANDS = {
  count: async () => console.log(`count ${await node.registry.increment('count')}`),
  async probe() {
    const { status } = await fetch(`http://${process.env.HOLDFAST_HTTP}/readyz`);
    console.log(`probe ${status}`);
  },
  SIGTERM: () => process.kill(process.pid, 'SIGTERM'),
  exit: () => process.exit(),
};
await node.start();
for await (const line of createInterface(process.stdin)) await COMMANDS[line]();
process.exit();
