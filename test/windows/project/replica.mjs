/** A replica with a worker of jobs. It runs the functions below for its parent. */
import { FileLogStore, Holdfast } from 'holdfast';

const [listen, discover] = process.argv.slice(2);
process.once('disconnect', () => process.exit(1));
const node = await Holdfast.start({
  discover,
  listen,
  voters: 1,
  store: new FileLogStore({ path: `data/replica-${listen.split(':')[1]}` }),
  shutdown: true,
  handOver: '2m',
});
const queue = node.jobs.queue('greetings');
queue.work((name) => node.registry.put('greeted', name));

const calls = {
  add: () => queue.add('Ada'),
  greeted: async () => (await node.registry.get('greeted'))?.text(),
};
async function respond(name) {
  process.send({ result: await Promise.resolve(calls[name]()).catch(() => undefined) });
}
process.on('message', (name) => void (name === 'shutdown' || respond(name)));
process.send('started');
